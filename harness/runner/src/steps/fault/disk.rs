//! Faults of the disk of etcd or PostgreSQL: fills or throttles it, reverts that, and waits for recovery.

use std::time::Duration;

use backon::{ConstantBuilder, Retryable};
use kab_cluster::client::connect;
use kab_cluster::discovery::discover;
use kab_evidence::event::EventKind;
use kab_lab::disk::Disk;
use kab_lab::kind::Kind;
use kab_lab::local::Local;
use kab_lab::servers::Postgres;
use kab_scenario::model::{NodeFault, NodeState, STORE};
use kube::api::{Api, DynamicObject, ListParams};
use tokio::task::block_in_place;

use super::Injector;
use super::error::FaultError;
use crate::steps::StepError;

/// Time limit for recovery. The kubelet's crash-loop backoff alone can take five minutes.
const TIMEOUT: Duration = Duration::from_secs(400);

pub(super) const POLLING: ConstantBuilder =
    ConstantBuilder::new().with_delay(Duration::from_millis(50)).without_max_times();

/// Uses up all free space of `disk`.
pub(super) fn fill(disk: &Disk) -> Result<(), FaultError> {
    let unfilled = |source| FaultError::NotFilled { path: disk.path().to_owned(), source };
    block_in_place(|| disk.fill()).map_err(unfilled)
}

impl Injector<'_> {
    /// The new speed applies from the end of this step.
    pub(super) fn change_disk_speed(&self, fault: &NodeFault) {
        let process = match (fault.name.as_str(), &self.cluster.servers) {
            (STORE, Some(_)) => "postgres",
            (STORE, None) => "etcd",
            (name, _) => name,
        };
        if matches!(fault.becomes, NodeState::Throttled | NodeState::Healthy) {
            self.cluster.throttle(process, fault.to);
        }
    }

    /// Fills or frees PostgreSQL's disk. Other node states do not apply to it.
    pub(super) async fn inject_into_database(
        &self,
        database: Option<&Postgres>,
        becomes: NodeState,
    ) -> Result<(), StepError> {
        let on_disk = database.and_then(|database| Some((database, database.disk()?)));
        match (on_disk, becomes) {
            (Some((_, disk)), NodeState::Full) => Ok(fill(disk)?),
            (Some(_), NodeState::Throttled) => Ok(()),
            (Some((database, disk)), NodeState::Healthy) => {
                disk.unfill();
                self.await_recovery(async { Ok(database.recover(self.cluster.supervisor).await?) })
                    .await
            }
            _ => Err(FaultError::DatabaseIsNoNode.into()),
        }
    }

    /// Frees the disk of a local etcd member, if it was filled, and restarts exited servers.
    pub(super) async fn free_member_disk(
        &self,
        local: &Local,
        name: &str,
    ) -> Result<(), StepError> {
        if !local.disk(name).is_ok_and(|disk| disk.unfill()) {
            return Ok(());
        }
        self.await_recovery(async {
            local.recover(self.cluster.supervisor).await?;
            self.await_all_resources().await
        })
        .await
    }

    /// Frees the disk of a kind node. The kubelet restarts exited servers.
    pub(super) async fn free_node_disk(&self, kind: &Kind, node: &str) -> Result<(), StepError> {
        kind.disk(node)?.unfill();
        self.await_recovery(self.await_all_resources()).await
    }

    /// Waits until the API server can list every resource. `/readyz` is not enough: each resource
    /// has its own etcd connection, which takes seconds to reconnect.
    async fn await_all_resources(&self) -> Result<(), StepError> {
        let admin = connect(self.cluster.admin()?).await?;
        let apis =
            (|| discover(&admin)).retry(POLLING).await.map_err(StepError::api("discovery"))?;
        let one = ListParams::default().limit(1);
        for kind in apis.supporting("list") {
            let all: Api<DynamicObject> = Api::all_with(admin.clone(), &kind.api());
            (|| all.list_metadata(&one)).retry(POLLING).await.map_err(StepError::api("listing"))?;
        }
        Ok(())
    }

    /// Waits for `recovery` and records it. Server exits before that event are due to the full
    /// disk.
    async fn await_recovery(
        &self,
        recovery: impl Future<Output = Result<(), StepError>>,
    ) -> Result<(), StepError> {
        let recovery = tokio::time::timeout(TIMEOUT, recovery).await;
        recovery.unwrap_or_else(|_| {
            Err(StepError::Timeout("the database responds again".to_owned()))
        })?;
        self.cluster.track_processes();
        self.recorder.event(EventKind::Ready { what: "the database".to_owned() });
        Ok(())
    }
}
