//! Authenticates requests, and keeps credentials out of the errors.
//!
//! kube's errors quote the command line, the environment and the output of a credential plugin, and
//! the lines around a mistake in a kubeconfig. kab replaces these errors where they arise.

use http::{Request, Response};
use kube::client::{AuthError, Body, ConfigExt};
use kube::config::{Config, KubeconfigError};
use tower::util::option_layer;
use tower::{BoxError, Layer, Service, ServiceExt};

use crate::route::RouteError;

/// The credential plugin of a kubeconfig gave kab no credentials.
#[derive(Debug, thiserror::Error)]
#[error(
    "the credential plugin `{program}` {failure}; kab does not show its output, which can contain \
     credentials, so run `kubectl auth whoami` with this context to see it"
)]
pub struct PluginError {
    program: String,
    failure: String,
}

/// A kubeconfig cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error("invalid YAML{}", line.map(|line| format!(" in line {line}")).unwrap_or_default())]
    Syntax { line: Option<u64> },
    #[error(transparent)]
    Other(Box<KubeconfigError>),
}

impl From<KubeconfigError> for ReadError {
    fn from(error: KubeconfigError) -> Self {
        match error {
            KubeconfigError::Parse(error) => {
                Self::Syntax { line: error.location().map(|location| location.line()) }
            }
            other => Self::Other(Box::new(other)),
        }
    }
}

/// Wraps `service` so that each request carries the credentials of `config`. A plugin runs now, and
/// again whenever its token expires.
pub fn authenticated<S, B>(
    config: &Config,
    service: S,
) -> Result<
    impl Service<Request<Body>, Response = Response<B>, Error = BoxError, Future: Send> + use<S, B>,
    RouteError,
>
where
    S: Service<Request<Body>, Response = Response<B>, Error = BoxError, Future: Send>
        + Clone
        + Send,
{
    let user = &config.auth_info;
    let exec = user.exec.as_ref().and_then(|exec| exec.command.as_ref());
    let legacy = user.auth_provider.as_ref().and_then(|provider| provider.config.get("cmd-path"));
    let program = exec.or(legacy).cloned().unwrap_or_default();
    let layer = config.auth_layer().map_err(|error| match error {
        kube::Error::Auth(error) => {
            RouteError::Credentials(without_credentials(Box::new(error), &program))
        }
        other => other.into(),
    })?;
    Ok(option_layer(layer)
        .layer(service)
        .map_err(move |error| without_credentials(error, &program)))
}

fn without_credentials(error: BoxError, program: &str) -> BoxError {
    let failure = match error.downcast_ref::<AuthError>() {
        Some(AuthError::AuthExecRun { out, .. }) => format!("failed with {}", out.status),
        Some(AuthError::AuthExecStart(why)) => format!("did not start: {why}"),
        Some(AuthError::AuthExecParse(_) | AuthError::ParseTokenKey(_)) => {
            "printed no valid ExecCredential".to_owned()
        }
        Some(AuthError::AuthExec(_)) if !program.is_empty() => "returned no token".to_owned(),
        _ => return error,
    };
    Box::new(PluginError { program: program.to_owned(), failure })
}

#[cfg(test)]
mod tests {
    use std::error::Error;
    use std::iter::successors;
    use std::path::Path;

    use kube::config::Kubeconfig;

    use crate::client::{config_of, connect_with, install_tls_provider};

    /// Everything that a caller could print.
    fn texts(error: &(dyn Error + 'static)) -> String {
        let all = successors(Some(error), |&error| error.source());
        all.map(|error| format!("{error} {error:?}\n")).collect()
    }

    /// The error of the first request with a plugin that runs `script`.
    async fn plugin_error(script: &str) -> String {
        install_tls_provider();
        let text = format!(
            "current-context: a\ncontexts: [{{ name: a, context: {{ cluster: a, user: a }} }}]\n\
             clusters: [{{ name: a, cluster: {{ server: 'https://127.0.0.1:1', insecure-skip-tls-verify: true }} }}]\n\
             users: [{{ name: a, user: {{ exec: {{ command: sh, args: [-c, {script:?}, hunter2], \
             env: [{{ name: KEY, value: hunter2 }}], interactiveMode: Never }} }} }}]"
        );
        match connect_with(Kubeconfig::from_yaml(&text).unwrap()).await {
            Ok(client) => texts(&client.apiserver_version().await.unwrap_err()),
            Err(error) => texts(&error),
        }
    }

    #[tokio::test]
    async fn a_failed_plugin_is_named_without_its_arguments_environment_and_output() {
        let folder = tempfile::tempdir().unwrap();
        let calls = folder.path().join("calls").display().to_string();
        // The token has expired, so the request calls the plugin for the third time.
        let fails_later = format!(
            "echo >> {calls}; [ $(wc -l < {calls}) -le 2 ] || {{ echo $KEY; exit 9; }}; \
             echo 'status: {{ token: a, expirationTimestamp: 2020-01-01T00:00:00Z }}'"
        );
        for (script, failure) in [
            ("echo $KEY; echo $KEY >&2; exit 7", "`sh` failed with exit status: 7"),
            ("echo \"status: [$KEY\"", "`sh` printed no valid ExecCredential"),
            (&fails_later, "ServiceError: the credential plugin `sh` failed with exit status: 9"),
        ] {
            let error = plugin_error(script).await;
            assert!(error.contains(failure) && !error.contains("hunter2"), "{error}");
        }
    }

    #[tokio::test]
    async fn a_mistake_in_a_kubeconfig_is_located_but_not_quoted() {
        let text = "users:\n- name: a\n  user: { token: hunter2, exec: hunter2 }\n";
        let error = texts(&config_of(Path::new("file"), text).await.unwrap_err());
        assert!(error.contains("in line 3") && !error.contains("hunter2"), "{error}");
    }
}
