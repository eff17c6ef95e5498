//! Runs PostgreSQL and nats-server in containers (`--servers containers`), with the same settings
//! as the processes.

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use async_recursion::async_recursion as boxed;
use kab_evidence::record::{AssetRecord, Conditions};

use super::postgres::{ADMIN, arguments};
use super::{NatsAccess, Servers, ServersError, ServersSpec, fidelity, nats, postgres};
use crate::assets::{NATS_VERSION, POSTGRES_VERSION};
use crate::container::{ContainerError, DATA, Server, Starter};
use crate::engine::Engine;
use crate::host::host;
use crate::kind::KindError;
use crate::process::ProcessId;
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
    id: String,
    engine: Engine,
    process: ProcessId,
    address: IpAddr,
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
        let node = starter.start(&server, image).await?;
        let ended = || ServersError::ContainerExited { name, log: starter.log(name) };
        let of_data = format!("if eq .Destination {DATA:?}");
        let format =
            ["{{.Image}}{{range .Mounts}}{{", &of_data, "}} {{.Source}}{{end}}{{end}}"].concat();
        let engine = starter.engine().clone();
        let output =
            engine.run(["inspect", "--type", "container", "--format", &format, &node.name])?;
        let bad = || KindError::BadNode { node: node.name.clone(), output: output.clone() };
        let (digest, volume) =
            output.trim().split_once(' ').ok_or_else(|| ContainerError::from(bad()))?;
        Ok(Self {
            name,
            process: ProcessId::of(node.pid).ok_or_else(ended)?,
            address: node.address,
            image: AssetRecord {
                name: name.to_owned(),
                origin: format!("the image {image}, in a container"),
                sha256: digest.trim_start_matches("sha256:").to_owned(),
                path: PathBuf::new(),
            },
            data: Path::new(volume).join(name),
            log: starter.log(name),
            id: node.name,
            engine,
        })
    }

    /// Returns `postgres` or `nats-server`.
    pub const fn name(&self) -> &'static str {
        self.name
    }

    /// Returns the container's init process, as the host sees it.
    pub const fn process(&self) -> ProcessId {
        self.process
    }

    /// Saves the container's output so far in the lab's log folder. Blocks the thread.
    pub fn save_log(&self) {
        if let Err(error) = self.engine.save_log(&self.id, &self.log) {
            ::tracing::warn!(%error, "cannot save the log of {}", self.name);
        }
    }
}

impl Drop for ContainerServer {
    fn drop(&mut self) {
        self.save_log();
        // The data is no longer needed, and the engine would wait for a graceful shutdown.
        self.process.kill();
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
        if spec.postgres.disk_bytes.is_some() {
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
        let (postgres, nats) = tokio::try_join!(postgres, nats)?;
        let url = match (&postgres, &spec.given) {
            (Some(here), _) => {
                let address = SocketAddr::new(here.address, POSTGRES_PORT);
                format!("postgres://{ADMIN}:{admin}@{address}/postgres")
            }
            (None, given) => given.clone().unwrap_or_default(),
        };
        let reported = postgres::settings(&url).await?;
        let nats_settings = nats::settings(SocketAddr::new(nats.address, MONITOR_PORT)).await?;
        progress.status("PostgreSQL and nats-server are ready, in containers");
        let started = postgres.is_some();
        let which = if started { "Each runs" } else { "The latter runs" };
        let conditions = Conditions {
            fidelity: format!(
                "{} {which} in a container, with the data in a volume.",
                fidelity(started, false, &reported, (&spec.nats, nats.address))
            ),
            command_lines: started.then(|| ("postgres".to_owned(), args)).into_iter().collect(),
            host: host(&nats.data),
            ..super::conditions(&reported, &nats_settings)
        };
        let address = SocketAddr::new(nats.address, NATS_PORT);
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
        assert_eq!((postgres.as_str(), nats.as_str()), ("postgres:18.6", "nats:2.15.2"));
    }
}
