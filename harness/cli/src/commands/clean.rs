//! `kab clean`: removes the processes, containers, files and cluster objects that a killed kab left behind.
//!
//! A lab is a test cluster that kab starts, with its folder.

use std::error::Error;
use std::path::Path;

use kab_evidence::error::with_causes;
use kab_lab::progress::Progress;
use kab_lab::state::{LabEntry, Labs, StateError, Swept};
use kab_runner::{Request, given_servers, server_of};

use super::{block_on, print};
use crate::args::Clean;
use crate::exit::{Exit, Failure, OrExit};
use crate::progress::StderrProgress;

pub fn run(args: &Clean) -> Result<Exit, Failure> {
    let labs = Labs::from_env().or_exit(Exit::Environment)?;
    for name in &args.forget {
        print_removed(&labs.forget(name).or_exit(Exit::Usage)?)?;
    }
    let Cleanup { removed, failures } =
        block_on(remove_leftovers(&labs, |_, _| true, &StderrProgress::new()))?;
    removed.iter().try_for_each(print_removed)?;
    if !failures.is_empty() {
        return Err(anyhow::anyhow!("{}", failures.join("\n"))).or_exit(Exit::Environment);
    }
    if removed.is_empty() && args.forget.is_empty() {
        anstream::eprintln!("nothing to remove");
    }
    Ok(Exit::AsExpected)
}

fn print_removed(lab: &Swept) -> Result<(), Failure> {
    print(&format!("removed {}", lab.path.display()))?;
    lab.killed
        .iter()
        .try_for_each(|pid| print(&format!("killed process {pid}, which belonged to it")))
}

struct Cleanup {
    removed: Vec<Swept>,
    /// One message for each leftover that could not be removed, with advice.
    failures: Vec<String>,
}

/// Removes the test clusters that no running kab owns. Objects in existing clusters go first, because the
/// kubeconfig to reach them is in a folder that is removed afterwards.
///
/// `may_contact` decides for the name and kubeconfig of each leftover whether kab connects to its cluster.
async fn remove_leftovers(
    labs: &Labs,
    may_contact: impl Fn(&str, &Path) -> bool,
    progress: &dyn Progress,
) -> Result<Cleanup, Failure> {
    kab_cluster::client::install_tls_provider();
    let (mut removed, mut failures) = (Vec::new(), Vec::new());
    let forget = |name: &str, why: &dyn Error| {
        let why = with_causes(why);
        format!(
            "cannot remove what {name} left behind: {why}\n  Run `kab clean` again when the \
             cause is removed. If the cluster or container engine no longer exists, run: kab clean \
             --forget {name}"
        )
    };
    let all = labs.list().or_exit(Exit::Environment)?;
    for lab in &all {
        let Some(kubeconfig) = lab.external_cluster() else { continue };
        // The objects disappear with a cluster that was deleted, or that the sweep below deletes.
        let is_doomed =
            |other: &LabEntry| other.is_removable() && kubeconfig.starts_with(&other.path);
        let remains = kubeconfig.exists() && !all.iter().any(is_doomed);
        if remains && !may_contact(&lab.name, &kubeconfig) {
            continue;
        }
        let restored = if remains { restore_cluster(&kubeconfig, progress).await } else { Ok(()) };
        match restored {
            Ok(()) => lab.clear_external_cluster(),
            Err(error) => failures.push(forget(&lab.name, &*error)),
        }
    }
    for (name, swept) in labs.sweep().or_exit(Exit::Environment)? {
        match swept {
            Ok(swept) => removed.push(swept),
            Err(error @ StateError::Containers { .. }) => failures.push(forget(&name, &error)),
            Err(error) => failures.push(format!("cannot remove {name}: {}", with_causes(&error))),
        }
    }
    Ok(Cleanup { removed, failures })
}

/// Reverts node faults in a cluster that outlives the run, and deletes the objects that kab created there.
async fn restore_cluster(kubeconfig: &Path, progress: &dyn Progress) -> anyhow::Result<()> {
    if let Some(folder) = kubeconfig.parent() {
        kab_lab::kind::recover(folder)?;
    }
    Ok(kab_runner::clean_up(kubeconfig, progress).await?)
}

/// Cleans up before a run. Failures are only warnings, because the run does not depend on it.
///
/// A run contacts only the clusters that it was given, so it merely mentions leftovers in others.
pub async fn clean_before_run(request: &Request, progress: &dyn Progress) {
    let given = given_servers(request);
    let may_contact = |name: &str, kubeconfig: &Path| {
        let server = server_of(kubeconfig);
        let is_given = server.as_ref().is_some_and(|server| given.contains(server));
        if !is_given {
            let server = server.unwrap_or_else(|| kubeconfig.display().to_string());
            progress.alert(&format!(
                "note: an earlier run ({name}) left objects in the cluster at {server}; `kab clean` removes them"
            ));
        }
        is_given
    };
    match remove_leftovers(&request.labs, may_contact, progress).await {
        Ok(Cleanup { removed, failures }) => {
            for lab in removed {
                let lab = lab.path.display();
                progress.status(&format!("removed {lab}, which an earlier run left behind"));
            }
            failures.iter().for_each(|why| progress.alert(&format!("warning: {why}")));
        }
        Err(Failure { error, .. }) => {
            let error = with_causes(&*error);
            progress
                .alert(&format!("warning: cannot remove what earlier runs left behind: {error}"));
        }
    }
}

/// Deletes the objects of the run's last cell from a cluster that outlives the run. This can take minutes, so it
/// comes after the results.
pub fn clean_after_run(request: &Request) -> Result<(), Failure> {
    if request.cleanup.is_pending() {
        block_on(async { Ok(request.clean_up(&StderrProgress::new()).await) })?;
    }
    Ok(())
}
