//! Carries out `entity.skipConversion` and `entity.skipConversionUrl`.

use crate::parse::tree::{Data, Node};

pub fn has_url(crd: &Node) -> bool {
    crd.at("/spec/conversion/webhook/clientConfig/url").is_some()
}

pub fn normalize(root: &mut Node) {
    let is_set = |pointer| root.at(pointer).is_some_and(|flag| flag.node.to_json() == true);
    let skips_all = is_set("/spec/entity/skipConversion");
    let skips_url = is_set("/spec/entity/skipConversionUrl");
    let text = |pointer| Some(root.at(pointer)?.node.text()?.to_owned());
    let tested = text("/spec/entity/version");
    let name = text("/spec/entity/manifest/metadata/name");
    if let Some(crd) = root.at_mut("/spec/entity/manifest")
        && (skips_all || (skips_url && has_url(crd)))
    {
        remove_webhook(crd, tested.as_deref());
    }
    if let Some(Node { data: Data::List(manifests), .. }) = root.at_mut("/spec/operator/manifests")
        && skips_url
    {
        for crd in manifests.iter_mut().filter(|manifest| has_url(manifest)) {
            let is_tested =
                crd.at("/metadata/name").and_then(|found| found.node.text()) == name.as_deref();
            remove_webhook(crd, if is_tested { tested.as_deref() } else { None });
        }
    }
}

/// Without its webhook, the API server would drop the fields that only the `tested` version has. So that version becomes
/// the stored one.
fn remove_webhook(crd: &mut Node, tested: Option<&str>) {
    if let Some(Node { data: Data::Map(fields), .. }) = crd.get_mut("spec") {
        fields.retain(|(key, _)| key.name != "conversion");
    }
    if let Some(Node { data: Data::List(versions), .. }) = crd.at_mut("/spec/versions")
        && tested.is_some()
    {
        for version in versions {
            let is_tested = version.text_at("name") == tested;
            if let Some(storage) = version.get_mut("storage") {
                storage.data = Data::Bool(is_tested);
            }
        }
    }
}
