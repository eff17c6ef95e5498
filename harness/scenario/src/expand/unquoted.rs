//! Lets users omit the quotes around versions and flag values, such as `1.36` or `false`, and around
//! a placeholder in a variable of the operator. YAML would not read these as strings.

use crate::model::version;
use crate::parse::tree::{Data, Node};

/// Converts numbers and booleans in these fields to strings.
pub fn normalize(root: &mut Node) {
    for place in version::VERSION_POINTERS {
        root.at_mut(place).into_iter().for_each(as_text);
    }
    if let Some(Node { data: Data::Map(variables), .. }) = root.at_mut("/spec/operator/env") {
        for (_, value) in variables {
            if let [(name, Node { data: Data::Null, .. })] = value.entries() {
                value.data = Data::String(format!("{{{}}}", name.name));
            }
        }
    }
    let Some(Node { data: Data::Map(parts), .. }) = root.at_mut("/spec/cluster") else { return };
    for (_, part) in parts {
        if let Some(Node { data: Data::Map(flags), .. }) = part.get_mut("flags") {
            flags.iter_mut().for_each(|(_, value)| as_text(value));
        }
    }
}

fn as_text(node: &mut Node) {
    let text = match &node.data {
        Data::Number(number) => number.to_string(),
        Data::Bool(flag) => flag.to_string(),
        _ => return,
    };
    node.data = Data::String(text);
}

#[cfg(test)]
mod tests {
    use crate::load::load;

    #[test]
    fn flags_need_no_quotes() {
        let sets = ["watch-cache=false", "max-requests-inflight=400", "v=2"];
        let sets = sets.map(|set| format!("cluster.apiserver.flags.{set}"));
        let cluster = load("quickstart", &sets).unwrap().scenario.spec.cluster;
        let flags: Vec<_> = cluster.apiserver.flags.values().map(String::as_str).collect();
        assert_eq!(flags, ["400", "2", "false"]);
    }
}
