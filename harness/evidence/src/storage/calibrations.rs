//! Saves and loads calibrations, one JSON file each, so that later runs can cite them.
//!
//! A calibration checks kab's own measurements against a test server with known behaviour.

use std::fs;
use std::path::{Path, PathBuf};

use crate::calibration::Calibration;
use crate::folder::{FolderError, io_error, write_json};

impl Calibration {
    /// Writes this calibration to a new file in `folder`, and returns its path.
    pub fn save(&self, folder: &Path) -> Result<PathBuf, FolderError> {
        fs::create_dir_all(folder)
            .map_err(io_error("creating the folder of calibrations", folder))?;
        let path = folder.join(format!("{}.json", self.at.strftime("%Y%m%dT%H%M%S%3fZ")));
        write_json(&path, self)?;
        Ok(path)
    }

    /// Loads the latest calibration in `folder` that passes `filter`. Skips unreadable files,
    /// because a newer kab may have written them.
    pub fn latest(folder: &Path, filter: impl Fn(&Self) -> bool) -> Option<Self> {
        let read = |path: PathBuf| serde_json::from_slice::<Self>(&fs::read(path).ok()?).ok();
        let files = fs::read_dir(folder).ok()?.flatten().map(|entry| entry.path());
        // Prefer a full calibration to a newer quick one.
        files.filter_map(read).filter(filter).max_by_key(|found| (!found.quick, found.at))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::HostRecord;

    fn calibration(at: &str, kab_version: &str, cores: u32) -> Calibration {
        Calibration {
            kab_version: kab_version.into(),
            optimised: true,
            at: at.parse().unwrap(),
            quick: false,
            host: HostRecord { cores, ..HostRecord::default() },
            findings: Vec::new(),
            ceiling: None,
        }
    }

    #[test]
    fn finds_latest_for_same_version_and_host() {
        let dir = tempfile::tempdir().unwrap();
        let folder = dir.path().join("calibrations");
        let host = HostRecord { cores: 2, memory_bytes: 7, ..HostRecord::default() };
        let latest = || Calibration::latest(&folder, |c| c.applies_to("1.0.0", true, &host));
        assert_eq!(latest(), None);
        let expected = calibration("2026-11-22T10:00:00Z", "1.0.0", 2);
        expected.save(&folder).unwrap();
        calibration("2026-11-21T10:00:00Z", "1.0.0", 2).save(&folder).unwrap();
        calibration("2026-11-23T10:00:00Z", "0.9.0", 2).save(&folder).unwrap();
        calibration("2026-11-24T10:00:00Z", "1.0.0", 4).save(&folder).unwrap();
        fs::write(folder.join("other.json"), "{}").unwrap();
        assert_eq!(latest(), Some(expected));
        assert_eq!(Calibration::latest(&folder, |c| c.applies_to("1.0.0", false, &host)), None);
    }
}
