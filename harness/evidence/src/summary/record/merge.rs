//! Combines the [`Conditions`] of cells that run different servers, because the run record has only
//! one set of conditions.
//!
//! Conditions describe the environment of a run: versions, binaries, settings and machine.

use std::collections::BTreeMap;

use super::{AssetRecord, Conditions};

impl Conditions {
    /// Whether any cell ran etcd. A cell with kine records etcd's settings, too, but ignores them.
    pub fn has_etcd(&self) -> bool {
        let ran = |server: &str| self.versions.contains_key(server);
        self.etcd_members > 0 && (ran("etcd") || !ran("kine"))
    }

    /// Merges in the conditions of another cell. Maps are united, and a setting that differs lists
    /// both values. Single values, such as `fsync`, come from the latest cell that has them.
    pub fn merge(&mut self, mut newer: Self) {
        let older = std::mem::take(self);
        merge_values(&mut newer.versions, older.versions);
        for (name, line) in older.command_lines {
            newer.command_lines.entry(name).or_insert(line);
        }
        let known = |of: &[AssetRecord], asset: &AssetRecord| of.iter().any(|a| a.is_same(asset));
        let mut assets = older.assets;
        assets.extend(
            newer.assets.into_iter().filter(|asset| !known(&assets, asset)).collect::<Vec<_>>(),
        );
        newer.assets = assets;
        merge_values(&mut newer.settings, older.settings);
        if newer.fidelity != older.fidelity && !older.fidelity.contains(&newer.fidelity) {
            let both = [older.fidelity, newer.fidelity];
            newer.fidelity = both.join(" ").trim().to_owned();
        } else {
            newer.fidelity = older.fidelity;
        }
        if newer.etcd_members == 0 && newer.apiservers == 0 {
            newer.etcd_members = older.etcd_members;
            newer.apiservers = older.apiservers;
            newer.fsync = older.fsync;
            newer.etcd_quota_bytes = older.etcd_quota_bytes;
        }
        newer.apiserver_tracing |= older.apiserver_tracing;
        newer.calibration = newer.calibration.or(older.calibration);
        *self = newer;
    }
}

/// Separates the values of a setting that differs between cells.
const OR: &str = " or ";

impl AssetRecord {
    /// Whether both are the same file, serving as the same component.
    fn is_same(&self, other: &Self) -> bool {
        (&self.name, &self.sha256) == (&other.name, &other.sha256)
    }
}

/// Adds the entries of `older` to `newer`. Conflicting values become "a or b".
fn merge_values(newer: &mut BTreeMap<String, String>, older: BTreeMap<String, String>) {
    for (name, value) in older {
        let current = newer.entry(name).or_insert_with(|| value.clone());
        let lists_current = |of: &str| of.split(OR).any(|one| one == current);
        if *current != value {
            *current = if lists_current(&value) { value } else { format!("{value}{OR}{current}") };
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;
    use crate::record::CellRecord;

    fn asset(name: &str, sha256: &str) -> AssetRecord {
        let (origin, path) = (String::new(), PathBuf::new());
        AssetRecord { name: name.into(), origin, sha256: sha256.into(), path }
    }

    fn conditions(server: &str, fsync: bool, settings: &[(&str, &str)]) -> Conditions {
        let text = |(k, v): &(&str, &str)| ((*k).to_owned(), (*v).to_owned());
        Conditions {
            provider: "local".into(),
            fidelity: format!("Real {server}."),
            etcd_members: u32::from(server == "etcd"),
            fsync,
            versions: [text(&(server, "1"))].into(),
            command_lines: [(server.to_owned(), vec!["--a".to_owned()])].into(),
            assets: vec![asset(server, "ab"), asset("shared", "cd")],
            settings: settings.iter().map(text).collect(),
            ..Conditions::default()
        }
    }

    #[test]
    fn merges_cells_with_different_servers() {
        let mut all = Conditions::default();
        all.merge(conditions("etcd", true, &[("pool", "8"), ("replicas", "1")]));
        assert_eq!(all, conditions("etcd", true, &[("pool", "8"), ("replicas", "1")]));
        for _ in 0..2 {
            all.merge(conditions("postgres", false, &[("pool", "16"), ("durable", "yes")]));
        }
        // The second cell has no etcd, so it must not overwrite etcd's settings.
        assert!(all.fsync);
        assert_eq!((all.etcd_members, all.fidelity.as_str()), (1, "Real etcd. Real postgres."));
        assert_eq!(all.versions.len(), 2);
        assert_eq!(all.command_lines.len(), 2);
        let names: Vec<_> = all.assets.iter().map(|asset| asset.name.as_str()).collect();
        assert_eq!(names, ["etcd", "shared", "postgres"]);
        let settings: Vec<_> = all.settings.iter().map(|(k, v)| format!("{k}={v}")).collect();
        assert_eq!(settings, ["durable=yes", "pool=8 or 16", "replicas=1"]);
    }

    #[test]
    fn older_cell_record_round_trips() {
        let old = r#"{"id":"naive","system":"naive","steps":[],"validity":{"invalidBecause":[]}}"#;
        let cell: CellRecord = serde_json::from_str(old).unwrap();
        assert!(cell.defects.is_empty() && cell.differences.is_empty() && cell.settings.is_empty());
        assert_eq!(serde_json::to_string(&cell).unwrap(), old);
    }
}
