//! Two synchronous replicas of PostgreSQL. A commit waits for one of them, as a write to etcd waits for
//! two of three members. They connect through the same kind of relay as etcd's members.

use std::fs;
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use tokio_postgres::NoTls;

use super::{ADMIN, Postgres};
use crate::process::Supervisor;
use crate::servers::error::{ServersError, failed};
use crate::servers::ready::{POLL_INTERVAL, TIMEOUT};
use kab_relay::{LinkState, Links, Relay};

const PRIMARY: &str = "postgres";
const NAMES: [&str; 2] = ["postgres-1", "postgres-2"];

/// The running replicas, and the relay through which they reach the primary.
#[derive(Debug)]
pub(super) struct Replicas {
    _servers: Vec<Postgres>,
    links: Links,
}

impl Postgres {
    /// Starts the replicas unless they run, and delays their connections by `delay` in each direction.
    ///
    /// # Errors
    /// If a replica does not start, or does not become synchronous.
    #[boxed]
    pub async fn replicate(
        &self,
        delay: Duration,
        supervisor: &Supervisor,
    ) -> Result<(), ServersError> {
        let replicas = self.replicas.get_or_try_init(|| self.start_replicas(supervisor)).await?;
        replicas.links.set(PRIMARY, LinkState::Slow(delay));
        Ok(())
    }

    async fn start_replicas(&self, supervisor: &Supervisor) -> Result<Replicas, ServersError> {
        if !self.launcher.host.is_loopback() {
            return Err(ServersError::NoLoopback);
        }
        let relay = Relay::new(PRIMARY, self.port).map_err(ServersError::Ports)?;
        let (port, password) = (relay.port(), &self.launcher.password);
        let links = Links::start(vec![relay]).map_err(ServersError::Ports)?;
        let source = format!(
            "primary_conninfo = 'host=127.0.0.1 port={port} user={ADMIN} password={password}'\n"
        );
        let mut servers = Vec::new();
        for name in NAMES {
            let data = self.data().with_file_name(name);
            self.copy_to(&data)?;
            for (file, text) in [("standby.signal", ""), ("postgresql.auto.conf", source.as_str())]
            {
                let file = data.join(file);
                fs::write(&file, text).map_err(failed("writing", &file))?;
                if let Some(account) = self.launcher.account {
                    account.own(&file).map_err(failed("changing the owner of", &file))?;
                }
            }
            servers.push(self.launcher.launch(name, data, supervisor).await?);
        }
        let timed_out = |_| ServersError::NotReady {
            name: "the replicas of PostgreSQL".to_owned(),
            after: TIMEOUT,
            log: self.child().log().to_owned(),
        };
        let synchronous = tokio::time::timeout(TIMEOUT, make_synchronous(self.url()));
        synchronous.await.map_err(timed_out)?.map_err(ServersError::Replication)?;
        Ok(Replicas { _servers: servers, links })
    }
}

async fn make_synchronous(primary: &str) -> Result<(), tokio_postgres::Error> {
    let (client, connection) = tokio_postgres::connect(primary, NoTls).await?;
    tokio::spawn(connection);
    client.batch_execute("ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'").await?;
    client.batch_execute("SELECT pg_reload_conf()").await?;
    let ready =
        "SELECT FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'";
    while client.query(ready, &[]).await?.len() < NAMES.len() {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}
