//! Lets a run reuse a kind cluster that `kab up` started, instead of creating its own.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use serde::{Deserialize, Serialize};

use super::network::IpFamily;
use super::{Kind, KindError};
use crate::engine::{Engine, EngineKind};
use crate::state::{LabDir, Labs, RUN_LOCK};

/// The cluster settings that another process needs in order to attach.
#[derive(Debug, Serialize, Deserialize)]
struct SavedCluster {
    name: String,
    engine: String,
    tool: PathBuf,
    image: String,
    shared: PathBuf,
    #[serde(default)]
    family: IpFamily,
}

/// The subfolder of the evidence to which informers write their watch logs.
const WATCH: &str = "watch";

const CLUSTER_FILE: &str = "cluster.json";

impl Kind {
    /// Saves the settings for [`Self::attach`].
    pub(super) fn save(&self, dir: &LabDir) -> Result<(), KindError> {
        let saved = SavedCluster {
            name: self.name.clone(),
            engine: self.engine.kind().to_string(),
            tool: self.tool.clone(),
            image: self.image.clone(),
            shared: self.shared.clone(),
            family: self.family,
        };
        let path = dir.path().join(CLUSTER_FILE);
        let text = serde_json::to_vec(&saved).unwrap_or_default();
        fs::write(&path, text).map_err(KindError::io("writing", &path))
    }

    /// Fails if a run could not use the cluster `name` now. It needs no container engine.
    pub fn check_attachable(labs: &Labs, name: &str) -> Result<(), KindError> {
        Self::reserve(labs, name).map(drop)
    }

    fn reserve(labs: &Labs, name: &str) -> Result<Self, KindError> {
        let lab = labs.list()?.into_iter().find(|lab| lab.name == name && lab.held);
        if lab.as_ref().is_some_and(|lab| lab.system().is_some()) {
            return Err(KindError::HasSystem(name.to_owned()));
        }
        let path = lab.map(|lab| lab.path).ok_or_else(|| no_such_cluster(labs, name))?;
        let mut kind = Self::from_saved(&path)?.ok_or_else(|| no_such_cluster(labs, name))?;
        kind.run_lock = Some(lock(&path, name)?);
        Ok(kind)
    }

    /// Takes exclusive use of the running cluster `name`. Pods write evidence to the subfolder
    /// `run_name`.
    pub fn attach(labs: &Labs, name: &str, run_name: &str) -> Result<Self, KindError> {
        let mut kind = Self::reserve(labs, name)?;
        kind.subfolder = Some(run_name.to_owned());
        kind.find_nodes()?;
        // A killed run may have left faults in place.
        kind.revert_faults();
        kind.etcd = kind.find_etcd();
        kind.create_evidence_folders()?;
        Ok(kind)
    }

    /// Loads the saved settings from a lab's folder. Returns `None` if it has no kind cluster.
    fn from_saved(folder: &Path) -> Result<Option<Self>, KindError> {
        let saved = fs::read(folder.join(CLUSTER_FILE)).ok();
        let saved: Option<SavedCluster> =
            saved.and_then(|saved| serde_json::from_slice(&saved).ok());
        let Some(saved) = saved else { return Ok(None) };
        Ok(Some(Self {
            name: saved.name,
            engine: Engine::of(saved.engine.parse::<EngineKind>()?),
            tool: saved.tool,
            tool_origin: "as the cluster was made".to_owned(),
            kubeconfig: folder.join("kubeconfig"),
            image: saved.image,
            shared: saved.shared,
            subfolder: None,
            run_lock: None,
            family: saved.family,
            nodes: Vec::new(),
            delays: Mutex::default(),
            disk: None,
            etcd: None,
            audit_logs: None,
        }))
    }

    /// Pods run as root, so kab could not empty folders that they create.
    pub(super) fn create_evidence_folders(&self) -> Result<(), KindError> {
        let folder = self.evidence().join(WATCH);
        fs::create_dir_all(&folder).map_err(KindError::io("making", &folder))
    }

    /// Moves the informers' watch logs into the folder `watch`, and the pods' spans into `spans`.
    /// Those are already there unless the cluster is attached.
    pub fn collect(&self, spans: &Path, watch: &Path) -> Result<(), KindError> {
        move_files(&self.evidence().join(WATCH), watch)?;
        if self.subfolder.is_some() { move_files(&self.evidence(), spans) } else { Ok(()) }
    }
}

/// Moves the files of `from` into `to`, and removes `from`.
fn move_files(from: &Path, to: &Path) -> Result<(), KindError> {
    for file in fs::read_dir(from).map_err(KindError::io("reading", from))?.flatten() {
        fs::create_dir_all(to).map_err(KindError::io("making", to))?;
        let to = to.join(file.file_name());
        // Copy, because the folders may be on different file systems.
        fs::copy(file.path(), &to).map_err(KindError::io("writing", &to))?;
    }
    fs::remove_dir_all(from).map_err(KindError::io("removing", from))
}

/// Locks the cluster against other runs.
fn lock(folder: &Path, name: &str) -> Result<File, KindError> {
    let path = folder.join(RUN_LOCK);
    let file = File::create(&path).map_err(KindError::io("locking", &path))?;
    file.try_lock().map_err(|error| match error {
        fs::TryLockError::WouldBlock => KindError::InUse(name.to_owned()),
        fs::TryLockError::Error(source) => KindError::io("locking", &path)(source),
    })?;
    Ok(file)
}

/// Reverts the node faults that a killed run left, if the lab in `folder` has a kind cluster.
pub fn recover(folder: &Path) -> Result<(), KindError> {
    if let Some(mut kind) = Kind::from_saved(folder)? {
        kind.find_nodes()?;
        kind.revert_faults();
    }
    Ok(())
}

fn no_such_cluster(labs: &Labs, name: &str) -> KindError {
    let known = labs.list().unwrap_or_default().into_iter();
    let known = known.filter(|lab| lab.held && lab.path.join(CLUSTER_FILE).exists());
    let known = known.map(|lab| lab.name).collect();
    KindError::NoLab { name: name.to_owned(), known }
}
