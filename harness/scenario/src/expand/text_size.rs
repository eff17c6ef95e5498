//! Carries out `entity.textSize`.

use serde_json::json;

use crate::model::steps::load;
use crate::parse::tree::{Data, Node};

pub fn normalize(root: &mut Node) {
    let Some(size) = root.at("/spec/entity/textSize").map(|found| found.node) else { return };
    let payload = Node::from_json(&json!({ "size": size.to_json() }), &size.place);
    let Some(Node { data: Data::List(steps), .. }) = root.at_mut("/spec/steps") else { return };
    for step in steps {
        for verb in ["seed", "load"] {
            if let Some(settings) = step.get_mut(verb)
                && load::resource(settings) == "entity"
            {
                settings.set_default("payload", payload.clone());
            }
        }
    }
}
