//! Notes the entities that a `request` or an `apply` step deletes, so that a later `wait` does not count them as lost.

use kab_backend::app::gateway::TODO_PATH;
use kab_backend::entity::{GROUP, PLURAL};
use kab_evidence::attempt::Class;
use serde_json::Value;

use crate::api::{HttpRequest, HttpResponse};
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;

pub(super) fn note(
    request: &HttpRequest,
    response: &HttpResponse,
    system: &System,
    workload: &Workload,
) {
    if request.method != "DELETE" || response.class != Class::Applied {
        return;
    }
    let (group, plural) = match &system.entity {
        Some(entity) => (entity.group.as_str(), entity.plural.as_str()),
        None => (GROUP, PLURAL),
    };
    let options: Value = serde_json::from_slice(&request.body).unwrap_or_default();
    if options["dryRun"].as_array().is_none_or(Vec::is_empty) {
        let names = deleted_names(&request.path, &response.body, group, plural);
        locked(&workload.deleted_by_request).extend(names);
    }
}

fn deleted_names(path: &str, response: &[u8], group: &str, plural: &str) -> Vec<String> {
    let (path, query) = path.split_once('?').unwrap_or((path, ""));
    if query.split('&').any(|option| option.starts_with("dryRun=")) {
        return Vec::new();
    }
    let is_collection = |path: &str| {
        path == TODO_PATH
            || (path.starts_with(&format!("/apis/{group}/"))
                && path.ends_with(&format!("/{plural}")))
    };
    match path.rsplit_once('/') {
        Some((collection, name)) if is_collection(collection) => vec![name.to_owned()],
        _ if is_collection(path) => {
            let list: Value = serde_json::from_slice(response).unwrap_or_default();
            let items = list["items"].as_array().into_iter().flatten();
            items.filter_map(|item| Some(item["metadata"]["name"].as_str()?.to_owned())).collect()
        }
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_real_deletes_of_the_entity_count() {
        let list =
            br#"{ "items": [{ "metadata": { "name": "b" } }, { "metadata": { "name": "c" } }] }"#;
        let names = |path| deleted_names(path, list, "a.io", "fans");
        assert_eq!(names("/apis/a.io/v1/namespaces/n/fans/a?gracePeriodSeconds=0"), ["a"]);
        assert_eq!(names("/apis/a.io/v1/namespaces/n/fans?labelSelector=x"), ["b", "c"]);
        assert_eq!(names("/api/todo/a"), ["a"]);
        for path in [
            "/apis/a.io/v1/namespaces/n/fans/a?dryRun=All",
            "/apis/b.io/v1/namespaces/n/fans/a",
            "/api/v1/namespaces/n/configmaps/a",
        ] {
            assert!(names(path).is_empty(), "{path}");
        }
    }
}
