//! The three targets of an inspection: a cluster, CRD files, and a change of CRDs.

use futures::FutureExt;
use futures::future::LocalBoxFuture;
use kab_evidence::clock::Mono;
use kab_lab::progress::Progress;
use kab_report::display::numbers::counted;

use crate::change::{self, Upgrade};
use crate::read::Snapshot;
use crate::read::files::{CrdFiles, ObjectFiles};
use crate::seen::Unseen;
use crate::trial::{self, Copies, TrialServer};
use crate::{Cluster, InspectError, Inspection, checks};

/// Inspects a cluster.
pub fn cluster<'a>(
    cluster: &'a Cluster,
    progress: &'a dyn Progress,
) -> LocalBoxFuture<'a, Result<Inspection, InspectError>> {
    async move {
        let (mut inspection, start) = (Inspection::new(cluster.context.clone()), Mono::now());
        let snapshot = Snapshot::read(cluster, progress).await?;
        checks::check_cluster(&snapshot, &mut inspection);
        inspection.storage = Some(snapshot.storage());
        inspection.scope.push(format!(
            "Read {} and {} in {} s, with {}. Nothing was changed.",
            counted(snapshot.crds.as_ref().map_or(0, Vec::len) as u64, "CRD"),
            counted(snapshot.kinds.iter().map(|kind| kind.objects.read).sum(), "object"),
            Mono::now().since(start).as_secs().max(1),
            counted(cluster.requests(), "GET request"),
        ));
        Ok(inspection)
    }
    .boxed_local()
}

/// Inspects CRDs without a cluster.
pub fn files(files: &CrdFiles) -> Inspection {
    let mut inspection = Inspection::new(files.path.clone());
    checks::check_crds(&files.crds.iter().collect::<Vec<_>>(), &mut inspection);
    inspection.scope.push(format!(
        "Read {} in {}. No API server validated the files.",
        counted(files.crds.len() as u64, "CRD"),
        files.path
    ));
    if files.others > 0 {
        let others = counted(files.others, "other object");
        inspection.scope.push(format!("In files, kab checks only CRDs, so it skipped {others}."));
    }
    inspection
}

/// The CRDs that a change replaces, and their objects.
#[derive(Clone, Copy)]
pub enum Before<'a> {
    Files { crds: &'a CrdFiles, objects: Option<&'a ObjectFiles> },
    Cluster(&'a Cluster),
}

/// Inspects the change from `before` to `new`, and tries it on `server` if there are objects.
pub fn change<'a>(
    new: &'a CrdFiles,
    before: Before<'a>,
    server: &'a mut TrialServer,
    progress: &'a dyn Progress,
) -> LocalBoxFuture<'a, Result<Inspection, InspectError>> {
    async move {
        let old_name = match before {
            Before::Files { crds, .. } => crds.path.clone(),
            Before::Cluster(cluster) => format!("context {}", cluster.context),
        };
        let mut inspection = Inspection::new(format!("{} against {old_name}", new.path));
        let mut upgrades = Vec::new();
        for crd in &new.crds {
            let old = match before {
                Before::Files { crds, .. } => Ok(crds.get(crd.name()).cloned()),
                Before::Cluster(cluster) => cluster.crd(crd.name()).await?,
            };
            upgrades.push(Upgrade::new(old, crd));
        }
        let mut dropped = Vec::new();
        if let Before::Files { crds, objects } = before {
            check_related(new, crds, objects)?;
            dropped.extend(crds.crds.iter().filter(|crd| new.get(crd.name()).is_none()));
        }
        let count = counted(upgrades.len() as u64, "CRD");
        inspection.scope.push(format!("Compared {count} in {} with {old_name}.", new.path));

        for upgrade in upgrades.iter_mut().filter(|upgrade| upgrade.differs()) {
            let Ok(Some(old)) = &upgrade.old else { continue };
            let copies = match before {
                Before::Files { objects: None, .. } => continue,
                Before::Files { objects: Some(files), .. } => Copies::from_files(old, files),
                Before::Cluster(cluster) => Copies::from_cluster(old, cluster, progress).await,
            };
            let trial = match copies {
                Ok(copies) => trial::run(server, old, upgrade.new, copies, progress).await,
                Err(why) => Err(why),
            };
            inspection.scope.extend(trial.as_ref().ok().map(|trial| trial.describe(old.name())));
            upgrade.trial = Some(trial.map_err(|why| Unseen::new(old.name(), why)));
        }
        server.stop().await;
        inspection.scope.extend(match before {
            Before::Files { objects: None, .. } => {
                Some("To try the change on objects, add `--objects` or use `--context`.".into())
            }
            Before::Files { .. } => None,
            Before::Cluster(_) => Some("Nothing was changed in the cluster.".into()),
        });

        inspection.check(change::ABOUT, |out| change::report(&upgrades, &dropped, out));
        let old = upgrades.iter().filter_map(|upgrade| upgrade.old.as_ref().ok()?.as_ref());
        let new: Vec<_> = new.crds.iter().collect();
        checks::check_changed_crds(&old.collect::<Vec<_>>(), &new, &mut inspection);
        Ok(inspection)
    }
    .boxed_local()
}

/// Rejects files that have nothing to do with each other, because they would pass every check.
fn check_related(
    new: &CrdFiles,
    old: &CrdFiles,
    objects: Option<&ObjectFiles>,
) -> Result<(), InspectError> {
    let common: Vec<_> = old.crds.iter().filter(|crd| new.get(crd.name()).is_some()).collect();
    if common.is_empty() {
        return Err(InspectError::Input(format!(
            "{} and {} have no CRD of the same name; give `--against` the old version of the same CRD",
            new.path, old.path
        )));
    }
    match objects {
        Some(files) if common.iter().all(|crd| files.of(crd).next().is_none()) => {
            Err(InspectError::Input(format!(
                "{} has no object of the compared CRDs; export some with `kubectl get {} -A -o yaml --show-managed-fields`",
                files.path,
                common[0].name()
            )))
        }
        _ => Ok(()),
    }
}
