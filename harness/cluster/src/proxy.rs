//! `HTTPS_PROXY` and `NO_PROXY` by the rules of Go, and so of kubectl. Rust's HTTP libraries follow curl, which
//! differs for ports, leading dots and loopback.

use std::net::IpAddr;

use http::Uri;
use ipnet::IpNet;

use crate::route::host;

/// The URL of the proxy for `server`, if its kubeconfig names none. `variable` reads the environment.
pub fn proxy_from_environment(
    server: &Uri,
    variable: impl Fn(&str) -> Option<String>,
) -> Option<String> {
    let first =
        |names: [&str; 2]| names.into_iter().filter_map(&variable).find(|value| !value.is_empty());
    let proxy = first(["HTTPS_PROXY", "https_proxy"])?;
    let (name, port) = (host(server).to_lowercase(), server.port_u16().unwrap_or(443));
    let exceptions = first(["NO_PROXY", "no_proxy"]).unwrap_or_default().to_lowercase();
    let is_direct = name == "localhost"
        || name.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
        || exceptions.split(',').any(|entry| matches(entry.trim(), &name, port));
    (!is_direct).then(|| if proxy.contains("://") { proxy } else { format!("http://{proxy}") })
}

fn matches(entry: &str, name: &str, port: u16) -> bool {
    let entry = entry.strip_suffix(&format!(":{port}")).unwrap_or(entry);
    match name.parse::<IpAddr>() {
        _ if entry == "*" => true,
        _ if entry.is_empty() => false,
        Ok(address) => {
            entry.trim_matches(['[', ']']).parse::<IpAddr>() == Ok(address)
                || entry.parse::<IpNet>().is_ok_and(|network| network.contains(&address))
        }
        Err(_) => {
            name == entry || name.ends_with(&format!(".{}", entry.trim_start_matches(['*', '.'])))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_and_no_proxy_bypass_the_proxy() {
        for (server, exceptions, is_direct) in [
            ("api.example.com", "", false),
            ("api.example.com", "*", true),
            ("api.example.com", "a.test, EXAMPLE.com", true),
            ("api.example.com", "*.example.com:443", true),
            ("api.example.com:6443", "example.com:443", false),
            ("example.com", ".example.com", false),
            ("badexample.com", "example.com", false),
            ("192.0.2.7:6443", "192.0.2.0/24", true),
            ("192.0.2.7:6443", "192.0.2.8,2.7", false),
            ("[2001:db8::1]:6443", "[2001:db8::1]:6443", true),
            ("127.0.0.1:6443", "", true),
            ("localhost", "", true),
        ] {
            let proxy =
                proxy_from_environment(&format!("https://{server}").parse().unwrap(), |name| {
                    match name {
                        "https_proxy" => Some("proxy.test:3128".to_owned()),
                        "NO_PROXY" => Some(exceptions.to_owned()),
                        _ => None,
                    }
                });
            assert_eq!(
                proxy.as_deref(),
                (!is_direct).then_some("http://proxy.test:3128"),
                "{server} {exceptions}"
            );
        }
    }
}
