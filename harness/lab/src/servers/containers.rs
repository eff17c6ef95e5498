//! Runs PostgreSQL and nats-server in containers (`--servers containers`), with the same settings
//! as the processes.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use async_recursion::async_recursion as boxed;
use kab_evidence::record::{AssetRecord, Conditions};

use super::postgres::{ADMIN, arguments};
use super::{NatsAccess, Servers, ServersError, ServersSpec, fidelity, nats, postgres};
use crate::assets::{NATS_VERSION, POSTGRES_VERSION};
use crate::container::{
    Action, Container, ContainerError, DATA, Server, Starter, measurement_limits,
};
use crate::engine::Engine;
use crate::host::host;
use crate::progress::Progress;

/// The ports inside the containers.
const POSTGRES_PORT: u16 = 5432;
const NATS_PORT: u16 = 4222;
const MONITOR_PORT: u16 = 8222;

/// The container images of both servers, with tags.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Images {
    pub postgres: String,
    pub nats: String,
}

impl Default for Images {
    /// The official images, in the versions that kab would download or build.
    fn default() -> Self {
        let postgres = POSTGRES_VERSION.strip_suffix(".0").unwrap_or(POSTGRES_VERSION);
        let nats = NATS_VERSION.trim_start_matches('v');
        Self { postgres: format!("postgres:{postgres}"), nats: format!("nats:{nats}") }
    }
}

impl Images {
    /// Returns true if a container engine is running and has both images. Blocks the thread.
    pub fn are_available(&self) -> bool {
        let both = [&self.postgres, &self.nats];
        Engine::find().is_ok_and(|engine| both.iter().all(|image| engine.has_image(image)))
    }
}

/// A server in a container. Dropping it kills the server; the container is removed with the lab.
#[derive(Debug)]
pub struct ContainerServer {
    name: &'static str,
    container: Container,
    image: AssetRecord,
    data: PathBuf,
    log: PathBuf,
}

impl ContainerServer {
    async fn start(
        server: Server,
        image: &str,
        starter: &Starter<'_>,
    ) -> Result<Self, ServersError> {
        let name = server.name();
        let container = starter.start(server, image).await?;
        let of_data = format!("if eq .Destination {DATA:?}");
        let format =
            ["{{.Image}}{{range .Mounts}}{{", &of_data, "}} {{.Source}}{{end}}{{end}}"].concat();
        let output = container.engine.inspect(&container.name, &format)?;
        let Some((digest, volume)) = output.trim().split_once(' ') else {
            return Err(ContainerError::NoVolume(container.name).into());
        };
        Ok(Self {
            name,
            container,
            image: AssetRecord {
                name: name.to_owned(),
                origin: format!("the image {image}, in a container"),
                sha256: digest.trim_start_matches("sha256:").to_owned(),
                path: PathBuf::new(),
            },
            data: Path::new(volume).join(name),
            log: starter.log(name),
        })
    }

    /// Returns `postgres` or `nats-server`.
    pub const fn name(&self) -> &'static str {
        self.name
    }

    pub const fn container(&self) -> &Container {
        &self.container
    }

    /// Saves the container's output so far in the lab's log folder. Blocks the thread.
    pub fn save_log(&self) {
        if let Err(error) = self.container.engine.save_log(&self.container.name, &self.log) {
            ::tracing::warn!(%error, "cannot save the log of {}", self.name);
        }
    }
}

impl Drop for ContainerServer {
    fn drop(&mut self) {
        self.save_log();
        // The data is no longer needed, and the engine would wait for a graceful shutdown.
        let _ = self.container.signal(self.container.init, Action::Kill);
    }
}

impl Servers {
    /// Starts the servers in containers, and waits until they are ready.
    #[boxed]
    pub async fn start_in_containers(
        spec: &ServersSpec,
        images: &Images,
        starter: &Starter<'_>,
        progress: &dyn Progress,
    ) -> Result<Self, ServersError> {
        if spec.postgres.disk.is_some() {
            return Err(ServersError::NoDisk);
        }
        let (admin, password) = (super::secret(), super::secret());
        let args = arguments(&spec.postgres, &[]);
        let server = Server::Postgres { password: admin.clone(), args: args.clone() };
        let postgres = async {
            match &spec.given {
                Some(_) => Ok(None),
                None => ContainerServer::start(server, &images.postgres, starter).await.map(Some),
            }
        };
        let listen = (format!("0.0.0.0:{NATS_PORT}"), format!("0.0.0.0:{MONITOR_PORT}"));
        let config =
            nats::config(&spec.nats, listen, &Path::new(DATA).join("nats-server"), &password);
        let server = Server::Nats { config };
        let nats = ContainerServer::start(server, &images.nats, starter);
        // Both run to their end: the engine could finish a cancelled start after the cleanup.
        let (postgres, nats) = tokio::join!(postgres, nats);
        let (postgres, nats) = (postgres?, nats?);
        let url = match (&postgres, &spec.given) {
            (Some(here), _) => {
                let address = SocketAddr::new(here.container.address, POSTGRES_PORT);
                format!("postgres://{ADMIN}:{admin}@{address}/postgres")
            }
            (None, given) => given.clone().unwrap_or_default(),
        };
        let reported = postgres::settings(&url).await?;
        let nats_settings =
            nats::settings(SocketAddr::new(nats.container.address, MONITOR_PORT)).await?;
        progress.status("PostgreSQL and nats-server are ready, in containers");
        let started = postgres.is_some();
        let which = if started { "Each runs" } else { "The latter runs" };
        let limits = measurement_limits();
        let conditions = Conditions {
            fidelity: format!(
                "{} {which} in a container, with the data in a volume.{limits}",
                fidelity(started, None, &reported, (&spec.nats, nats.container.address))
            ),
            command_lines: started.then(|| ("postgres".to_owned(), args)).into_iter().collect(),
            host: host(&nats.data),
            ..super::conditions(&reported, &nats_settings)
        };
        let address = SocketAddr::new(nats.container.address, NATS_PORT);
        let containers: Vec<_> = postgres.into_iter().chain([nats]).collect();
        let assets = containers.iter().map(|server| server.image.clone()).collect();
        Ok(Self {
            postgres: None,
            nats: None,
            data: containers.iter().map(|server| (server.name, server.data.clone())).collect(),
            containers,
            url,
            broker: NatsAccess { address, user: nats::USER.to_owned(), password },
            conditions: Conditions { assets, ..conditions },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_images_use_official_tags() {
        let Images { postgres, nats } = Images::default();
        assert_eq!((postgres.as_str(), nats.as_str()), ("postgres:18.6", "nats:2.15.4"));
    }
}
