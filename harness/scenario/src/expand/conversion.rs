//! Carries out `entity.skipConversion` and `entity.skipConversionUrl`.

use crate::parse::tree::{Data, Node};

pub fn has_url(crd: &Node) -> bool {
    crd.at("/spec/conversion/webhook/clientConfig/url").is_some()
}

pub fn normalize(root: &mut Node) {
    let is_set = |pointer| root.at(pointer).is_some_and(|flag| flag.node.to_json() == true);
    let skips_url = is_set("/spec/entity/skipConversionUrl");
    if is_set("/spec/entity/skipConversion") {
        remove_webhook(root);
    }
    if skips_url {
        remove_urls(root);
    }
}

/// Without its webhook, the API server would drop the fields that only the tested version has. So that version becomes
/// the stored one.
fn remove_webhook(root: &mut Node) -> Option<()> {
    let entity = root.at_mut("/spec/entity")?;
    let tested = entity.text_at("version").map(str::to_owned);
    let crd = entity.get_mut("manifest")?;
    remove_conversion(crd);
    let tested = tested?;
    let Data::List(versions) = &mut crd.at_mut("/spec/versions")?.data else { return None };
    for version in versions {
        let is_tested = version.text_at("name") == Some(&tested);
        version.get_mut("storage")?.data = Data::Bool(is_tested);
    }
    Some(())
}

fn remove_conversion(crd: &mut Node) {
    if let Some(Node { data: Data::Map(fields), .. }) = crd.get_mut("spec") {
        fields.retain(|(key, _)| key.name != "conversion");
    }
}

fn remove_urls(root: &mut Node) {
    let of_operator = 0..root.items_at("/spec/operator/manifests").len();
    let pointers = of_operator.map(|index| format!("/spec/operator/manifests/{index}"));
    for pointer in pointers.chain(["/spec/entity/manifest".to_owned()]) {
        if let Some(crd) = root.at_mut(&pointer)
            && has_url(crd)
        {
            remove_conversion(crd);
        }
    }
}
