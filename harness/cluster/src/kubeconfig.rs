//! Reduces the user's kubeconfig to the one context from which all of kab's clients and
//! applications get their settings. Rejects each setting that one of them would ignore.

use std::ffi::OsString;
use std::io::{IsTerminal, stderr, stdin};

use http::Uri;
use kube::config::{AuthInfo, Cluster, ExecInteractiveMode, Kubeconfig, KubeconfigError};

use crate::credentials::ReadError;
use crate::proxy::proxy_from_environment;

/// The user's kubeconfig has no usable context of the given name.
#[derive(Debug, thiserror::Error)]
pub enum ContextError {
    #[error("reading your kubeconfig: {0}; is KUBECONFIG right?")]
    Kubeconfig(ReadError),
    #[error(
        "your kubeconfig has no context {name:?}; it has {}. Is KUBECONFIG right?",
        if there.is_empty() { "none".to_owned() } else { there.join(", ") }
    )]
    NoContext { name: String, there: Vec<String> },
    #[error("cannot use context {context:?} of your kubeconfig: {why}")]
    Setting { context: String, why: &'static str },
}

/// Reads the user's kubeconfig from `KUBECONFIG` or `~/.kube/config`, and reduces it to `context`.
pub fn select(context: &str) -> Result<Kubeconfig, ContextError> {
    resolve(
        read(std::env::var_os("KUBECONFIG"))
            .map_err(|error| ContextError::Kubeconfig(error.into()))?,
        context,
    )
}

/// Merges the files in `variable`. Like kubectl, it skips those that do not exist, unless none does.
fn read(variable: Option<OsString>) -> Result<Kubeconfig, KubeconfigError> {
    let files: Vec<_> =
        variable.iter().flat_map(std::env::split_paths).filter(|file| file.exists()).collect();
    match files.is_empty() {
        true => Kubeconfig::read(),
        false => files
            .iter()
            .try_fold(Kubeconfig::default(), |all, file| all.merge(Kubeconfig::read_from(file)?)),
    }
}

/// Returns `context` with its cluster and user, and with the proxy of the environment.
fn resolve(mut all: Kubeconfig, context: &str) -> Result<Kubeconfig, ContextError> {
    let there = all.contexts.iter().map(|context| context.name.clone()).collect();
    all.contexts.retain(|named| named.name == context);
    let Some(found) = all.contexts.first().and_then(|named| named.context.clone()) else {
        return Err(ContextError::NoContext { name: context.to_owned(), there });
    };
    all.clusters.retain(|cluster| cluster.name == found.cluster);
    all.auth_infos.retain(|user| Some(&user.name) == found.user.as_ref());
    all.current_context = Some(context.to_owned());

    let unusable = |why| ContextError::Setting { context: context.to_owned(), why };
    let cluster = all.clusters.first_mut().and_then(|named| named.cluster.as_mut());
    let cluster = cluster.ok_or("its cluster is not in `clusters`; correct the name");
    cluster.and_then(resolve_cluster).map_err(unusable)?;
    if all.auth_infos.is_empty() && found.user.is_some_and(|name| !name.is_empty()) {
        return Err(unusable("its user is not in `users`; correct the name"));
    }
    let mut users = all.auth_infos.iter_mut().filter_map(|named| named.auth_info.as_mut());
    users.try_for_each(resolve_user).map_err(unusable)?;
    Ok(all)
}

/// Errors quote no URL, because it can contain a password.
fn resolve_cluster(cluster: &mut Cluster) -> Result<(), &'static str> {
    let text = cluster.server.as_deref().unwrap_or_default();
    let server = text.parse::<Uri>().ok().filter(|url| url.scheme_str() == Some("https"));
    let server = server.ok_or(
        "`server` must start with https://; use the API server's own URL, not `kubectl proxy`",
    )?;
    if server.query().is_some()
        || server.authority().is_some_and(|host| host.as_str().contains('@'))
    {
        return Err("kab supports no user and no query in `server`; remove it");
    }
    let has_authority =
        cluster.certificate_authority.is_some() || cluster.certificate_authority_data.is_some();
    if has_authority && cluster.insecure_skip_tls_verify == Some(true) {
        return Err(
            "`insecure-skip-tls-verify` would disable `certificate-authority`; remove one of them",
        );
    }
    let named = cluster.proxy_url.take().filter(|proxy| !proxy.is_empty());
    cluster.proxy_url =
        named.or_else(|| proxy_from_environment(&server, |name| std::env::var(name).ok()));
    let is_url = |proxy: &str| proxy.parse::<Uri>().is_ok_and(|url| url.scheme().is_some());
    if !cluster.proxy_url.as_deref().is_none_or(is_url) {
        return Err("`proxy-url` or HTTPS_PROXY is not a URL; write http://HOST:PORT");
    }
    Ok(())
}

fn resolve_user(user: &mut AuthInfo) -> Result<(), &'static str> {
    if user.auth_provider.as_ref().is_some_and(|provider| {
        provider.config.contains_key("refresh-token") && !provider.config.contains_key("id-token")
    }) {
        return Err(
            "kab cannot use the `refresh-token` of an `auth-provider`; use an `exec` plugin, or a `token`",
        );
    }
    if user.username.is_some() != user.password.is_some() {
        return Err("`username` and `password` work only together; set both, or neither");
    }
    // An interactive plugin writes to kab's stderr. Without a terminal, that is a log, and no user can log in.
    if let Some(exec) =
        user.exec.as_mut().filter(|_| !stdin().is_terminal() && !stderr().is_terminal())
    {
        exec.interactive_mode = Some(ExecInteractiveMode::Never);
    }
    // kubectl prefers the file, and kube the token.
    if user.token_file.as_ref().is_some_and(|file| std::path::Path::new(file).is_file()) {
        user.token = None;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(cluster: &str, user: &str) -> String {
        let text = format!(
            "contexts: [{{ name: a, context: {{ cluster: b, user: c }} }}]\n\
             clusters: [{{ name: b, cluster: {{ {cluster} }} }}]\nusers: [{{ {user} }}]"
        );
        let resolved = resolve(Kubeconfig::from_yaml(&text).unwrap(), "a");
        resolved.err().map(|error| error.to_string()).unwrap_or_default()
    }

    #[test]
    fn a_missing_file_is_skipped_and_a_broken_one_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let [missing, good, broken] =
            ["missing", "good", "broken"].map(|name| folder.path().join(name));
        std::fs::write(&good, "current-context: a").unwrap();
        std::fs::write(&broken, "contexts: a").unwrap();
        let read = |files| read(std::env::join_paths::<[_; 2], _>(files).ok());
        assert_eq!(read([&missing, &good]).unwrap().current_context.unwrap(), "a");
        assert!(read([&broken, &good]).is_err());
    }

    #[test]
    fn a_setting_that_a_client_would_ignore_is_an_error() {
        let (server, user) = ("server: 'https://localhost/a'", "name: c, user: { token: t }");
        let insecure = format!("{server}, insecure-skip-tls-verify: true");
        assert_eq!(error(server, user) + &error(&insecure, user), "");
        let oidc = "auth-provider: { name: oidc, config: { id-token: a, refresh-token: b } }";
        assert_eq!(error(server, &format!("name: c, user: {{ {oidc} }}")), "");
        for (cluster, user, message) in [
            ("server: 'http://localhost'", user, "https://"),
            ("server: 'https://ann:secret@localhost'", user, "no user"),
            (&format!("{server}, proxy-url: 'localhost:3128'"), user, "not a URL"),
            (&format!("{insecure}, certificate-authority: ca"), user, "would disable"),
            (server, "name: other, user: {}", "not in `users`"),
            (server, "name: c, user: { username: ann }", "only together"),
            (
                server,
                "name: c, user: { auth-provider: { name: oidc, config: { refresh-token: secret } } }",
                "`exec`",
            ),
        ] {
            let error = error(cluster, user);
            assert!(error.contains(message) && !error.contains("secret"), "{message}: {error}");
        }
    }
}
