//! Carries out `entity.skipConversionUrl`.

use crate::parse::tree::{Data, Node};

pub fn has_url(crd: &Node) -> bool {
    crd.at("/spec/conversion/webhook/clientConfig/url").is_some()
}

pub fn normalize(root: &mut Node) {
    if root.at("/spec/entity/skipConversionUrl").is_none_or(|flag| flag.node.to_json() != true) {
        return;
    }
    let of_operator = 0..root.items_at("/spec/operator/manifests").len();
    let pointers = of_operator.map(|index| format!("/spec/operator/manifests/{index}"));
    for pointer in pointers.chain(["/spec/entity/manifest".to_owned()]) {
        if let Some(crd) = root.at_mut(&pointer)
            && has_url(crd)
            && let Some(Node { data: Data::Map(fields), .. }) = crd.get_mut("spec")
        {
            fields.retain(|(key, _)| key.name != "conversion");
        }
    }
}
