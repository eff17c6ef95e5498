//! The errors that end an inspection. Anything that kab merely cannot see is part of the result.

use std::path::PathBuf;

#[derive(Debug, thiserror::Error)]
pub enum InspectError {
    /// A file is not valid YAML or JSON.
    #[error(transparent)]
    File(#[from] kab_scenario::Problems),
    /// A file or an option is unusable.
    #[error("{0}")]
    Input(String),
    #[error(transparent)]
    Context(#[from] kab_cluster::kubeconfig::ContextError),
    #[error(transparent)]
    Client(#[from] kab_cluster::client::ClientError),
    #[error(
        "cannot read the cluster of context {context:?}: {why}; check it with `kubectl --context \
         {context} api-versions`"
    )]
    Unreachable { context: String, why: String },
    #[error(transparent)]
    Folder(#[from] kab_evidence::folder::FolderError),
    #[error("{} already contains an inspection; use another folder with --out, or delete this one first", .0.display())]
    Occupied(PathBuf),
    #[error("cannot write {file}: {why}")]
    Output { file: String, why: String },
}

impl InspectError {
    /// Returns true if the user must correct an argument or a file.
    pub const fn is_usage(&self) -> bool {
        use kab_evidence::folder::FolderError::Occupied;
        matches!(
            self,
            Self::File(_)
                | Self::Input(_)
                | Self::Context(_)
                | Self::Occupied(_)
                | Self::Folder(Occupied(_))
        )
    }
}
