//! Creates data folders for servers that run as another user.
//!
//! That user may have no access to the lab's folder, for example below root's home. The data then
//! goes to `/var/tmp`. Its path is recorded in the lab's folder first, so that cleanup always finds
//! it.

use std::fs::{self, Permissions};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};

use super::{LabDir, StateError, failed};
use crate::process::Account;

/// Backed by a disk, and accessible to all users.
const EXTERNAL_ROOT: &str = "/var/tmp";

/// The name prefix of external folders.
const PREFIX: &str = "kab-";

/// The file in the lab's folder that lists them.
const EXTERNAL_DIRS_FILE: &str = "elsewhere";

impl LabDir {
    /// Creates a folder that `account` (by default, kab's user) can access. It is removed with the
    /// lab.
    pub fn server_dir(&self, account: Option<Account>) -> Result<PathBuf, StateError> {
        if account.is_none_or(|account| account.can_access(&self.path)) {
            let server_dir = internal_dir(&self.path);
            fs::create_dir_all(&server_dir).map_err(failed("making", &server_dir))?;
            return Ok(server_dir);
        }
        let name = format!("{PREFIX}{}-{:08x}", self.name, rand::random::<u32>());
        let server_dir = Path::new(EXTERNAL_ROOT).join(name);
        let record = self.path.join(EXTERNAL_DIRS_FILE);
        fs::OpenOptions::new()
            .create(true)
            .append(true)
            .open(&record)
            .and_then(|mut file| writeln!(file, "{}", server_dir.display()))
            .map_err(failed("writing", &record))?;
        // Fails if the folder exists, so another user cannot have prepared it.
        let made = fs::DirBuilder::new().mode(0o711).create(&server_dir);
        made.map_err(failed("making", &server_dir))?;
        fs::set_permissions(&server_dir, Permissions::from_mode(0o711))
            .map_err(failed("opening", &server_dir))?;
        Ok(server_dir)
    }
}

/// Returns the default location, inside the lab's folder.
pub(super) fn internal_dir(lab: &Path) -> PathBuf {
    lab.join("servers")
}

/// Returns the recorded folders outside the lab's folder.
pub(super) fn external_dirs(lab: &Path) -> Vec<PathBuf> {
    let record = fs::read_to_string(lab.join(EXTERNAL_DIRS_FILE)).unwrap_or_default();
    // A corrupt file must not cause unrelated folders to be removed.
    let ours = |place: &PathBuf| {
        place.parent() == Some(Path::new(EXTERNAL_ROOT))
            && place.file_name().is_some_and(|name| name.to_string_lossy().starts_with(PREFIX))
    };
    record.lines().map(PathBuf::from).filter(ours).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::Labs;

    /// A user without access to the test's folder.
    const OTHER_USER: Account = Account { uid: 54_321, gid: 54_321 };

    /// A folder that only its owner may enter.
    fn closed() -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        fs::set_permissions(folder.path(), Permissions::from_mode(0o700)).unwrap();
        folder
    }

    #[test]
    fn external_dir_is_removed_with_lab() {
        let state = closed();
        let lab = Labs::at(state.path()).create(Some("lab")).unwrap();
        let server_dir = lab.server_dir(Some(OTHER_USER)).unwrap();
        assert!(
            server_dir.starts_with(EXTERNAL_ROOT) && OTHER_USER.can_access(&server_dir),
            "{server_dir:?}"
        );
        fs::write(server_dir.join("data"), "x").unwrap();
        drop(lab);
        assert!(!server_dir.exists());
    }

    #[test]
    fn external_dir_of_killed_owner_is_swept() {
        let state = closed();
        let labs = Labs::at(state.path());
        let lab = labs.create(Some("lab")).unwrap();
        let server_dir = lab.server_dir(Some(OTHER_USER)).unwrap();
        assert!(server_dir.starts_with(EXTERNAL_ROOT), "{server_dir:?}");
        // Simulate a killed owner: skip the cleanup, but release the lock.
        let forgotten = std::mem::ManuallyDrop::new(lab);
        rustix::fs::flock(&forgotten._lock, rustix::fs::FlockOperation::Unlock).unwrap();
        assert_eq!(labs.sweep().unwrap().len(), 1);
        assert!(!server_dir.exists());
    }

    #[test]
    fn defaults_to_lab_dir_and_ignores_foreign_paths() {
        let state = tempfile::tempdir().unwrap();
        let lab = Labs::at(state.path()).create(None).unwrap();
        assert!(lab.server_dir(None).unwrap().starts_with(lab.path()));
        fs::write(
            lab.path().join(EXTERNAL_DIRS_FILE),
            "/etc\n/var/tmp/other\n/var/tmp/kab-x/../y\n",
        )
        .unwrap();
        assert_eq!(external_dirs(lab.path()), Vec::<PathBuf>::new());
    }
}
