//! Reads from method and URL what a request to the Kubernetes API does.

use http::{Method, Uri};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Call {
    /// As in RBAC rules, except that a delete of a collection is `delete`, too.
    pub verb: &'static str,
    /// `deployments.apps`, or `configmaps`.
    pub resource: String,
    /// The path up to the resource.
    pub collection: String,
    pub name: Option<String>,
    pub subresource: Option<String>,
}

impl Call {
    /// Returns `None` for dry runs, and for paths without a resource, such as discovery.
    pub fn parse(method: &Method, uri: &Uri) -> Option<Self> {
        let parts: Vec<_> = uri.path().split('/').filter(|part| !part.is_empty()).collect();
        let (group, rest) = match &parts[..] {
            ["api", _, rest @ ..] => (String::new(), rest),
            ["apis", group, _, rest @ ..] => (format!(".{group}"), rest),
            _ => return None,
        };
        // The deprecated form of a watch, which some clients still use.
        let (is_watch_path, rest) = match rest {
            ["watch", rest @ ..] => (true, rest),
            _ => (false, rest),
        };
        let rest = match rest {
            ["namespaces", _] | ["namespaces", _, "status" | "finalize"] => rest,
            ["namespaces", _, within @ ..] => within,
            _ => rest,
        };
        let (plural, below) = rest.split_first()?;
        let query = || uri.query().unwrap_or_default().split('&');
        let has = |pair: &str| query().any(|found| found.eq_ignore_ascii_case(pair));
        let verb = match method.as_str() {
            _ if has("dryRun=All") => return None,
            "GET" if is_watch_path || has("watch=true") || has("watch=1") => "watch",
            "GET" if below.is_empty() => "list",
            "GET" => "get",
            "POST" => "create",
            "PUT" => "update",
            "PATCH" => "patch",
            "DELETE" => "delete",
            _ => return None,
        };
        Some(Self {
            verb,
            resource: format!("{plural}{group}"),
            collection: format!("/{}", parts[..parts.len() - below.len()].join("/")),
            name: below.first().map(|&name| name.to_owned()),
            subresource: below.get(1).map(|&part| part.to_owned()),
        })
    }

    pub fn object_path(&self) -> Option<String> {
        Some(format!("{}/{}", self.collection, self.name.as_ref()?))
    }

    pub fn is_lease(&self) -> bool {
        self.resource == "leases.coordination.k8s.io"
    }

    /// Whether it changes the state that the operator manages. Events, Leases and reviews do not.
    pub fn changes_state(&self) -> bool {
        let is_review = self.resource.ends_with("reviews.authorization.k8s.io")
            || self.resource.ends_with("reviews.authentication.k8s.io");
        let is_event = ["events", "events.events.k8s.io"].contains(&self.resource.as_str());
        !(["get", "list", "watch"].contains(&self.verb) || is_review || is_event || self.is_lease())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(method: &str, url: &str) -> Option<Call> {
        Call::parse(&method.parse().unwrap(), &url.parse().unwrap())
    }

    #[test]
    fn a_namespace_is_a_scope_or_an_object() {
        let scale = call("PUT", "/apis/apps/v1/namespaces/a/deployments/b/scale").unwrap();
        assert_eq!(scale.resource, "deployments.apps");
        assert_eq!(scale.object_path().unwrap(), "/apis/apps/v1/namespaces/a/deployments/b");
        let status = call("PUT", "/api/v1/namespaces/a/status").unwrap();
        assert_eq!(status.object_path().unwrap(), "/api/v1/namespaces/a");
    }

    #[test]
    fn only_stored_objects_are_state() {
        let changes = |method, url| call(method, url).is_some_and(|call| call.changes_state());
        assert!(changes("POST", "/api/v1/namespaces/a/secrets"));
        assert!(!changes("POST", "/api/v1/namespaces/a/secrets?dryRun=All"));
        assert!(!changes("POST", "/api/v1/namespaces/a/events"));
        assert!(!changes("GET", "/apis/apps/v1"));
        assert_eq!(call("GET", "/api/v1/pods?a=b&watch=True").unwrap().verb, "watch");
        let old = call("GET", "/api/v1/watch/namespaces/a/pods").unwrap();
        assert_eq!((old.verb, old.resource.as_str()), ("watch", "pods"));
    }
}
