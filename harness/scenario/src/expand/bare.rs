//! Fills in the step defaults of the system `bare`, which has no gateway and no informer. They are
//! written into the tree before the checks, so no other code needs to know them.

use crate::model::System;
use crate::parse::tree::{Data, Node};

/// If `bare` is the only system, makes `via: apiserver` and `client: raw` the defaults of all
/// steps.
pub fn normalize(root: &mut Node) {
    let systems = root.at("/spec/systems").map(|found| found.node.items());
    if !systems.is_some_and(|all| matches!(all, [one] if one.text() == Some(System::Bare.name()))) {
        return;
    }
    let steps = root.get_mut("spec").and_then(|spec| spec.get_mut("steps"));
    let Some(Data::List(steps)) = steps.map(|steps| &mut steps.data) else { return };
    for step in steps {
        for verb in ["load", "request", "boundary"] {
            set_default(step.get_mut(verb), "via", "apiserver");
        }
        set_default(step.get_mut("subscribe"), "client", "raw");
        if let Some(search) = step.get_mut("search") {
            let place = search.place.clone();
            search.set_default("load", Node { place, data: Data::Map(Vec::new()) });
            set_default(search.get_mut("load"), "via", "apiserver");
        }
    }
}

fn set_default(node: Option<&mut Node>, key: &str, value: &str) {
    if let Some(node) = node {
        let place = node.place.clone();
        node.set_default(key, Node { place, data: Data::String(value.to_owned()) });
    }
}
