//! Describes the containers of k3s, PostgreSQL and nats-server, and starts them with testcontainers.

use std::time::Duration;

use async_recursion::async_recursion as boxed;
use kab_evidence::error::with_causes;
use serde::{Deserialize, Serialize};
use testcontainers::core::error::WaitContainerError;
use testcontainers::core::logs::WaitLogError;
use testcontainers::core::wait::LogWaitStrategy;
use testcontainers::core::{Mount, WaitFor};
use testcontainers::runners::AsyncRunner;
use testcontainers::{ContainerRequest, GenericImage, ImageExt, TestcontainersError};

use crate::engine::LAB_LABEL;

/// The mount point of an anonymous volume. Each server stores its data in a subfolder.
pub(crate) const DATA: &str = "/var/lib/kab";

const NATS_CONFIG: &str = "/kab-nats.conf";

/// Does not include the time to pull the image.
const READY_TIMEOUT: Duration = Duration::from_secs(180);

/// A server to run in a container, with its settings.
#[derive(Serialize, Deserialize)]
pub(crate) enum Server {
    K3s,
    Postgres {
        /// The password of the superuser `postgres`.
        password: String,
        args: Vec<String>,
    },
    Nats {
        /// The text of its configuration file, which contains a password.
        config: String,
    },
}

impl Server {
    /// Returns the process name, which is the same as without containers.
    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::K3s => "k3s",
            Self::Postgres { .. } => "postgres",
            Self::Nats { .. } => "nats-server",
        }
    }

    /// The option of `kab run` that selects its image.
    pub(super) const fn option(&self) -> &'static str {
        match self {
            Self::K3s => "--node-image",
            Self::Postgres { .. } => "--postgres-image",
            Self::Nats { .. } => "--nats-image",
        }
    }

    fn container(self, image: GenericImage) -> ContainerRequest<GenericImage> {
        let ready_after = |line: &str, times| {
            image.with_wait_for(WaitFor::log(
                LogWaitStrategy::stdout_or_stderr(line).with_times(times),
            ))
        };
        let volume = Mount::volume_mount("", DATA);
        match self {
            Self::K3s => ready_after("Node controller sync successful", 1)
                .with_privileged(true)
                .with_userns_mode("host")
                // k3s would install these add-ons while kab measures.
                .with_cmd([
                    "server",
                    "--snapshotter=native",
                    "--disable=traefik,servicelb,metrics-server,local-storage,coredns",
                ]),
            // The image starts a temporary server first, to initialize the database.
            Self::Postgres { password, args } => {
                ready_after("database system is ready to accept connections", 2)
                    .with_mount(volume)
                    .with_env_var("PGDATA", format!("{DATA}/postgres"))
                    // The same settings as for PostgreSQL without a container.
                    .with_env_var("POSTGRES_INITDB_ARGS", "--encoding=UTF8 --locale=C")
                    .with_env_var("POSTGRES_PASSWORD", password)
                    .with_cmd(args)
            }
            Self::Nats { config } => ready_after("Server is ready", 1)
                .with_mount(volume)
                .with_copy_to(NATS_CONFIG, config.into_bytes())
                .with_cmd(["--config", NATS_CONFIG]),
        }
    }
}

/// The input of `kab start-container`.
#[derive(Serialize, Deserialize)]
pub struct Request {
    pub(super) server: Server,
    pub(super) image: String,
    /// The name of the container.
    pub(super) name: String,
    /// The value of [`LAB_LABEL`].
    pub(super) owner: String,
    /// The network to join. `None` means the engine's default.
    pub(super) network: Option<String>,
}

impl Request {
    /// Starts the container on the engine at `DOCKER_HOST`, and waits until its server is ready.
    #[boxed]
    pub async fn start(self) -> Result<(), String> {
        let (repository, tag) = split_tag(&self.image);
        let mut container = (self.server.container(GenericImage::new(repository, tag)))
            .with_container_name(self.name)
            .with_label(LAB_LABEL, self.owner)
            .with_startup_timeout(READY_TIMEOUT)
            // By default, testcontainers publishes all ports on all interfaces of the host.
            .with_host_config_modifier(|host| host.publish_all_ports = Some(false));
        if let Some(network) = self.network {
            container = container.with_network(network);
        }
        container.start().await.map(drop).map_err(|error| match error {
            TestcontainersError::WaitContainer(WaitContainerError::WaitLog(
                WaitLogError::EndOfStream(_),
            )) => "the container exited before the server was ready".to_owned(),
            TestcontainersError::WaitContainer(WaitContainerError::StartupTimeout) => {
                format!("timed out after {} s waiting for the server", READY_TIMEOUT.as_secs())
            }
            error => with_causes(&error),
        })
    }
}

/// testcontainers joins both parts with a colon again, so a digest works, too.
fn split_tag(image: &str) -> (&str, &str) {
    image.rsplit_once(':').filter(|(_, tag)| !tag.contains('/')).unwrap_or((image, "latest"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_port_of_a_registry_is_no_tag() {
        assert_eq!(split_tag("registry:5000/nats:2"), ("registry:5000/nats", "2"));
        assert_eq!(split_tag("registry:5000/nats"), ("registry:5000/nats", "latest"));
        assert_eq!(split_tag("nats:2@sha256:c0ffee"), ("nats:2@sha256", "c0ffee"));
    }
}
