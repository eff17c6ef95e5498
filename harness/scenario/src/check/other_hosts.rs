//! Names the hosts outside loopback that a scenario makes the API server call. A manifest from a cluster can name a
//! production webhook, which would get the whole load.

use std::collections::BTreeSet;
use std::net::IpAddr;

use serde_json::Value;

use crate::parse::tree::Node;

pub fn warnings(root: &Node) -> BTreeSet<String> {
    let mut spec = root.get("spec").map(Node::to_shallow_json).unwrap_or_default();
    // The user's own objects can have fields of the same names.
    if let Some(entity) = spec.get_mut("entity") {
        *entity = entity["manifest"].take();
    }
    let is_aggregated = !matches!(spec["cluster"]["aggregated"], Value::Null | Value::Bool(false));
    let mut finder = Finder { is_aggregated, warnings: BTreeSet::new() };
    finder.visit("", &spec);
    finder.warnings
}

struct Finder {
    is_aggregated: bool,
    warnings: BTreeSet<String>,
}

impl Finder {
    /// `path` has the names of the fields above `value`, each after a dot.
    fn visit(&mut self, path: &str, value: &Value) {
        match value {
            Value::String(text) => self.text(path, text),
            Value::Array(items) => items.iter().for_each(|item| self.visit(path, item)),
            Value::Object(fields) => {
                for (name, field) in fields.iter().filter(|(name, _)| *name != "openAPIV3Schema") {
                    // A JSON patch and an axis say in `path` where their values go.
                    let target = match value["path"].as_str() {
                        Some(target) if name == "value" || name == "values" => target,
                        _ => name,
                    };
                    self.visit(&format!("{path}.{}", target.replace('/', ".")), field);
                }
            }
            _ => {}
        }
    }

    fn text(&mut self, path: &str, text: &str) {
        if path.ends_with(".clientConfig.url") && !is_loopback(host(text)) {
            let remedy = if path.starts_with(".entity.") {
                "add `--set entity.skipConversionUrl=true`"
            } else {
                "remove that webhook from the manifests"
            };
            self.warnings.insert(format!(
                "the API server will send objects to the webhook at {text}; if that is not meant for tests, {remedy}"
            ));
        } else if path.ends_with(".spec.externalName") && !is_loopback(text) {
            self.warnings.insert(format!(
                "a Service has the ExternalName {text}, so the API server will call that host for each webhook or \
                 APIService with this Service"
            ));
        } else if self.is_aggregated && path.ends_with(".webhooks.clientConfig.service.name") {
            self.warnings.insert(format!(
                "the aggregated API server will look up the webhook's Service {text} in this machine's DNS"
            ));
        } else if path.ends_with(".body")
            && let Ok(body @ (Value::Object(_) | Value::Array(_))) = serde_json::from_str(text)
        {
            self.visit(path, &body);
        }
    }
}

fn host(url: &str) -> &str {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let authority = rest.split(['/', '?', '#']).next().unwrap_or(rest);
    match authority.rsplit_once(':') {
        Some((host, port)) if !port.contains([']', '@']) => host,
        _ => authority,
    }
}

fn is_loopback(host: &str) -> bool {
    let host = host.trim_matches(['[', ']', '.']);
    host.eq_ignore_ascii_case("localhost")
        || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::{host, is_loopback};

    #[test]
    fn only_the_host_of_a_url_decides() {
        for url in
            ["https://127.0.0.2:8443/a", "https://[::1]/a", "https://[::1]:1", "https://localhost"]
        {
            assert!(is_loopback(host(url)), "{url}");
        }
        for url in
            ["https://127.0.0.1.test/", "https://a.test/127.0.0.1", "https://localhost:1@a.test"]
        {
            assert!(!is_loopback(host(url)), "{url}");
        }
    }
}
