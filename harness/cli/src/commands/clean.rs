//! `kab clean`: removes the processes, containers, files and cluster objects that a killed kab left behind.
//!
//! A lab is a test cluster that kab starts, with its folder.

use std::fmt::Display;
use std::path::Path;

use kab_lab::progress::Progress;
use kab_lab::state::{Labs, StateError, Swept};

use super::{block_on, print};
use crate::args::Clean;
use crate::exit::{Exit, Failure, OrExit};
use crate::progress::StderrProgress;

pub fn run(args: &Clean) -> Result<Exit, Failure> {
    let labs = Labs::from_env().or_exit(Exit::Environment)?;
    for name in &args.forget {
        print_removed(&labs.forget(name).or_exit(Exit::Usage)?)?;
    }
    let Cleanup { removed, failures } = block_on(remove_leftovers(&labs, &StderrProgress::new()))?;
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
async fn remove_leftovers(labs: &Labs, progress: &dyn Progress) -> Result<Cleanup, Failure> {
    kab_cluster::client::install_tls_provider();
    let (mut removed, mut failures) = (Vec::new(), Vec::new());
    let forget = |name: &str, why: &dyn Display| {
        format!(
            "cannot remove what {name} left behind: {why}\n  If that no longer exists, run: kab clean \
             --forget {name}"
        )
    };
    for lab in labs.list().or_exit(Exit::Environment)? {
        let Some(kubeconfig) = lab.external_cluster() else { continue };
        // If a cluster of `kab up` was deleted, its objects were deleted with it.
        let restored =
            if kubeconfig.exists() { restore_cluster(&kubeconfig, progress).await } else { Ok(()) };
        match restored {
            Ok(()) => lab.clear_external_cluster(),
            Err(error) => failures.push(forget(&lab.name, &error)),
        }
    }
    for (name, swept) in labs.sweep().or_exit(Exit::Environment)? {
        match swept {
            Ok(swept) => removed.push(swept),
            Err(error @ StateError::Containers { .. }) => failures.push(forget(&name, &error)),
            Err(error) => failures.push(format!("cannot remove {name}: {error}")),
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
pub async fn clean_before_run(labs: &Labs, progress: &dyn Progress) {
    match remove_leftovers(labs, progress).await {
        Ok(Cleanup { removed, failures }) => {
            for lab in removed {
                let lab = lab.path.display();
                progress.status(&format!("removed {lab} of a kab that was killed"));
            }
            failures.iter().for_each(|why| progress.status(&format!("warning: {why}")));
        }
        Err(Failure { error, .. }) => {
            progress.status(&format!(
                "warning: cannot remove everything of a kab that was killed: {error}"
            ));
        }
    }
}
