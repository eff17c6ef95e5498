//! Starts a cluster and a system as a run does, and keeps them running for a user instead of running steps.

mod files;
mod subscriber;
mod upkeep;

use std::path::{Path, PathBuf};
use std::time::Duration;

use async_recursion::async_recursion as boxed;
use futures::FutureExt;
use kab_backend::controller::CertificateConfig;
use kab_backend::defect::Defect;
use kab_backend::deploy::write_json;
use kab_evidence::folder::{CellFolder, RunFolder};
use kab_lab::process::Supervisor;
use kab_lab::progress::Progress;
use kab_lab::state::{Expiry, LabDir, StateError, SystemAccess};
use serde_json::json;

use crate::cluster::Cluster;
use crate::environment::{self, CellContext, binaries};
use crate::error::{CellError, RunError};
use crate::recorder::Recorder;
use crate::request::Request;
use crate::run::new_record;
use crate::stop::Stop;
use crate::system::{NAMESPACE, System};

/// kubeadm issues certificates for 365 days.
const KIND_CERTIFICATES: Duration = Duration::from_hours(364 * 24);

/// Runs the system of the plan's first cell in `dir` until `stop` is requested. Calls `on_ready` when it serves.
#[boxed(?Send)]
pub async fn keep(
    request: &Request,
    dir: &LabDir,
    stop: &Stop,
    progress: &dyn Progress,
    on_ready: &dyn Fn(SystemAccess) -> Result<(), StateError>,
) -> Result<(), RunError> {
    let Some(binaries) = binaries::find(request, stop, progress, |_| true).await? else {
        return Ok(());
    };
    let (text, sets) = request.loaded.stored();
    let recorder =
        Recorder::begin(RunFolder::create(&request.out)?, new_record(request, 0, &text, sets))?;
    let cx = CellContext {
        request,
        binaries: &binaries,
        part: 0,
        nonce: 0,
        recorder: &recorder,
        stop,
        progress,
    };
    let supervisor = Supervisor::new().map_err(CellError::from)?;
    let folder = CellFolder::at(dir.path());
    let started = stop.interrupt(start(&cx, &supervisor, dir, &folder).boxed_local()).await;
    let Some((mut cluster, system, access)) = started.transpose()? else { return Ok(()) };
    let expiry = access.expiry;
    on_ready(access).map_err(CellError::from)?;
    stop.interrupt(upkeep::run(&cluster, &system, &folder, expiry).boxed_local()).await;
    // Pods stop with their nodes, but a database can be on the user's own server.
    if cluster.kind().is_none() || cluster.servers.is_some() {
        system.stop(&mut cluster, &[]).boxed_local().await;
    }
    cluster.stop().boxed_local().await;
    Ok(())
}

async fn start<'a>(
    cx: &CellContext<'a>,
    supervisor: &'a Supervisor,
    dir: &LabDir,
    folder: &CellFolder,
) -> Result<(Cluster<'a>, System, SystemAccess), CellError> {
    let planned = &cx.request.plan.cells[0];
    let (mut cluster, _) =
        environment::start(cx, planned, supervisor, dir, folder).boxed_local().await?;
    let notifications = folder.log_path("notifications");
    let url =
        subscriber::start(cluster.host()?, &notifications).await.map_err(CellError::Subscriber)?;

    cx.progress.status(&format!("deploying the system \"{}\"", planned.system));
    let work_dir = dir.path().join("apps");
    let deploy = System::deploy(planned, &mut cluster, folder, &work_dir, Some(url.clone()));
    let mut system = deploy.boxed_local().await?;
    let deployed = system.first.get_mut();
    if !planned.system.on_kubernetes() {
        deployed.add_informer(supervisor, 0, 1, &url).await?;
    }

    let started = cx.request.asked.wall;
    let expiry = if deployed.defects().has(Defect::MakeOnceOperator) {
        let lifetime = Duration::from_secs(CertificateConfig::default().rotate_after_seconds);
        Some(Expiry::Webhook(started + lifetime))
    } else {
        cluster.kind().map(|_| Expiry::Kind(started + KIND_CERTIFICATES))
    };
    let context = format!("kab-{}", dir.name());
    let kubeconfig = cluster.admin().ok().map(|admin| write_user_kubeconfig(admin, &context));
    let access = SystemAccess {
        gateway: deployed.gateway()?,
        kubeconfig: kubeconfig.transpose()?,
        context,
        logs: folder.logs_dir(),
        notifications,
        expiry,
    };
    Ok((cluster, system, access))
}

/// Writes a copy of `admin` whose context has the system's namespace. The name of the context is the same with each
/// provider, and a command that names it fails with any other kubeconfig.
fn write_user_kubeconfig(admin: &Path, context: &str) -> Result<PathBuf, CellError> {
    let mut config = json!(kab_cluster::client::read(admin)?);
    config["current-context"] = json!(context);
    config["contexts"][0]["name"] = json!(context);
    config["contexts"][0]["context"]["namespace"] = json!(NAMESPACE);
    let path = admin.with_file_name("user.kubeconfig");
    write_json(&path, &config)?;
    Ok(path)
}
