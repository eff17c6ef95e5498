//! Selects the proxy for downloads from the environment.
//!
//! ureq's own choice prefers `ALL_PROXY`. That variable often names a SOCKS proxy, which kab does not
//! support, so ureq would connect directly although `HTTPS_PROXY` works.

use ureq::{Proxy, ProxyProtocol};

/// Returns the first HTTP proxy in the variable for the scheme of `url`, in `ALL_PROXY`, or in the
/// variable for the other scheme. `variable` reads the environment.
pub(super) fn select(url: &str, variable: impl Fn(&str) -> Option<String>) -> Option<Proxy> {
    let mut names = ["HTTPS_PROXY", "ALL_PROXY", "HTTP_PROXY"];
    if url.starts_with("http://") {
        names.reverse();
    }
    let value = |name: &str| {
        let values = [variable(name), variable(&name.to_lowercase())];
        values.into_iter().flatten().find(|value| !value.is_empty())
    };
    let proxy = names.into_iter().find_map(|name| match Proxy::new(&value(name)?) {
        Ok(proxy) if matches!(proxy.protocol(), ProxyProtocol::Http | ProxyProtocol::Https) => {
            Some(proxy)
        }
        _ => {
            // The value may contain a password.
            tracing::warn!("the download ignores {name}, which is not the URL of an HTTP proxy");
            None
        }
    })?;
    // Only the builder accepts exceptions.
    let mut builder = Proxy::builder(proxy.protocol()).host(proxy.host()).port(proxy.port());
    if let Some(username) = proxy.username() {
        builder = builder.username(username);
    }
    if let Some(password) = proxy.password() {
        builder = builder.password(password);
    }
    let exceptions = value("NO_PROXY").unwrap_or_default();
    let builder =
        exceptions.split(',').fold(builder, |builder, host| builder.no_proxy(host.trim()));
    Some(builder.build().unwrap_or(proxy))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selected(url: &str, variables: &[(&str, &str)]) -> Option<Proxy> {
        select(url, |name| variables.iter().find(|set| set.0 == name).map(|set| set.1.to_owned()))
    }

    #[test]
    fn the_variable_of_the_scheme_comes_first_and_socks_is_skipped() {
        let (https, http) = (("https_proxy", "tls.test:1"), ("HTTP_PROXY", "http://plain.test:2"));
        let (all, socks) = (("ALL_PROXY", "all.test:3"), ("ALL_PROXY", "socks5://all.test:3"));
        let host = |url, variables: &[_]| selected(url, variables).map(|to| to.host().to_owned());
        assert_eq!(host("https://a.test", &[socks, https, http]).unwrap(), "tls.test");
        assert_eq!(host("https://a.test", &[all, https]).unwrap(), "tls.test");
        assert_eq!(host("http://a.test", &[all, https, http]).unwrap(), "plain.test");
        assert_eq!(host("https://a.test", &[all, http]).unwrap(), "all.test");
        assert_eq!(host("https://a.test", &[socks, http]).unwrap(), "plain.test");
        assert_eq!(host("https://a.test", &[socks]), None);
    }

    #[test]
    fn credentials_and_exceptions_are_kept() {
        let variables =
            [("HTTPS_PROXY", "http://me:p%40ss@proxy.test:3128"), ("no_proxy", "a.test, b.test")];
        let proxy = selected("https://c.test", &variables).unwrap();
        assert_eq!((proxy.username(), proxy.password()), (Some("me"), Some("p@ss")));
        assert_eq!(proxy.port(), 3128);
        assert!(proxy.is_no_proxy(&"https://b.test".parse().unwrap()));
        assert!(!proxy.is_no_proxy(&"https://c.test".parse().unwrap()));
        let proxy = selected("https://c.test", &variables[..1]).unwrap();
        assert!(!proxy.is_no_proxy(&"https://b.test".parse().unwrap()));
    }
}
