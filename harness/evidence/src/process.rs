//! Parses process names such as `informer-0-1` and `kab02-informer-0` into an instance of the
//! system and a kind of process. Evidence identifies processes only by these names.

pub use kab_terms::{AGGREGATED_APISERVER, AGGREGATED_ETCD};

/// The kinds of processes whose exits kab counts: the application's, and the API server.
pub const KINDS: [&str; 7] =
    ["gateway", "webhook", "informer", "operator", "relay", "consumer", APISERVER];

/// The kind of `kube-apiserver`, the only one that is not part of the application.
pub const APISERVER: &str = "apiserver";

/// Returns true if a scenario's memory limit applies to this process. In a cell with API servers, it applies only
/// to these.
pub fn has_memory_limit(name: &str, has_apiserver: bool) -> bool {
    match has_apiserver {
        true => kind_of(name) == Some(APISERVER) || name == AGGREGATED_APISERVER,
        false => ["postgres", "nats-server"].contains(&name),
    }
}

/// Splits `kab02-webhook` into `(Some("kab02"), "webhook")`. Processes of the first instance have
/// no prefix.
pub fn instance_of(name: &str) -> (Option<&str>, &str) {
    let other = name.split_once('-').filter(|(instance, _)| {
        let number = instance.strip_prefix("kab").unwrap_or_default();
        number.len() >= 2 && number.bytes().all(|digit| digit.is_ascii_digit())
    });
    other.map_or((None, name), |(instance, name)| (Some(instance), name))
}

/// Returns the entry of [`KINDS`] for a process name, or `None` for other servers and kab itself.
pub fn kind_of(name: &str) -> Option<&'static str> {
    let (_, name) = instance_of(name);
    let name = name.strip_prefix("kube-").unwrap_or(name);
    KINDS.into_iter().find(|kind| {
        let rest = name.strip_prefix(kind);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_and_instances() {
        assert_eq!(kind_of("informer-0-1"), Some("informer"));
        assert_eq!(kind_of("kab02-webhook"), Some("webhook"));
        assert_eq!(kind_of("webhook"), Some("webhook"));
        assert_eq!(kind_of("kube-apiserver-1"), Some(APISERVER));
        assert_eq!((kind_of("etcd"), kind_of("informers")), (None, None));
        assert_eq!(kind_of("kube-controller-manager"), None);
        assert_eq!(instance_of("kab02-webhook-77"), (Some("kab02"), "webhook-77"));
        assert_eq!(instance_of("informer-0"), (None, "informer-0"));
        assert_eq!(instance_of("kab-webhook"), (None, "kab-webhook"));
    }
}
