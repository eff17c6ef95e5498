//! The variables of kab's own environment that change how a child process behaves.

use std::collections::BTreeMap;
use std::env;

pub const PROXY_VARIABLES: [&str; 6] =
    ["HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"];

const GO_VARIABLES: [&str; 3] = ["GOGC", "GOMEMLIMIT", "GOMAXPROCS"];

fn go_variables() -> impl Iterator<Item = (&'static str, String)> {
    let set = GO_VARIABLES.into_iter().filter_map(|name| Some((name, env::var(name).ok()?)));
    set.filter(|(_, value)| !value.is_empty())
}

/// Returns the settings of Go's runtime that etcd, the API server and NATS inherit, for the run record.
pub(crate) fn go_settings() -> BTreeMap<String, String> {
    go_variables().map(|(name, value)| (format!("inherited {name}"), value)).collect()
}

pub fn go_warning() -> Option<String> {
    let set: Vec<_> = go_variables().map(|(name, value)| format!("{name}={value}")).collect();
    (!set.is_empty()).then(|| {
        format!(
            "the local servers inherit {} from your environment, which changes their memory and CPU time; unset \
             that to get comparable results",
            set.join(", ")
        )
    })
}
