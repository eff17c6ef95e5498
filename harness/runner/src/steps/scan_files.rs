//! `scanFiles`: searches the servers' databases, backups and logs for a text, to show where data is
//! exposed or survives its deletion.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::prelude::BASE64_STANDARD_NO_PAD;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::results::{Location, ScanCounts, ScanFilesResults};
use kab_lab::apiserver::is_audit_log;
use kab_lab::servers::ContainerServer;
use kab_scenario::model::ScanFiles;
use memchr::memmem;
use serde::Serialize;
use tokio::task::block_in_place;

use super::StepError;
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;

/// How much of a file is read at a time, in bytes.
const CHUNK_BYTES: usize = 1 << 20;

/// For detecting all-zero chunks. Includes room for the overlap with the previous chunk.
static ZEROS: [u8; 2 * CHUNK_BYTES] = [0; 2 * CHUNK_BYTES];

/// Bytes of context on each side of a match.
const CONTEXT_BYTES: usize = 60;

/// One line of `canary.jsonl`: where the text was found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
struct Match {
    step: String,
    place: Location,
    file: String,
    offset: u64,
    encoding: &'static str,
    /// The surrounding bytes, as printable ASCII.
    around: String,
}

/// Files or folders to search, each with its name in the results.
type Places = Vec<(Location, PathBuf)>;

pub async fn run(
    name: &str,
    step: &ScanFiles,
    cluster: &Cluster<'_>,
    recorder: &CellRecorder<'_>,
) -> Result<ScanFilesResults, StepError> {
    let mut places = Places::new();
    let backup = recorder.folder.snapshot_path(name);
    let copies = tempfile::tempdir();
    let copies =
        copies.map_err(|source| StepError::Config { path: std::env::temp_dir(), source })?;
    // On kind, the conventional system has an etcd beside it, but stores nothing there.
    if let Some(etcd) = cluster.etcd().filter(|_| cluster.servers.is_none()) {
        // First, because a snapshot makes etcd write its pending data to disk.
        etcd.snapshot(&backup).await?;
        places.push((Location::Backup, backup.clone()));
        let mut member = cluster.local().map(|local| local.etcd_data().join("member"));
        if let Some(kind) = cluster.kind() {
            let [data, logs] = block_in_place(|| kind.fetch_files(copies.path()))?;
            member = Some(data);
            places.push((Location::Logs, logs));
        }
        let folders = [(Location::Data, "snap"), (Location::Wal, "wal")];
        places.extend(
            member
                .iter()
                .flat_map(|member| folders.map(|(place, name)| (place, member.join(name)))),
        );
        places.extend(cluster.audit_logs().map(|folder| (Location::Audit, folder.to_owned())));
    }
    if let Some(servers) = &cluster.servers {
        if let Some(data) = servers.data("postgres") {
            places.extend([
                (Location::Data, data.join("base")),
                (Location::Wal, data.join("pg_wal")),
            ]);
        }
        places.extend(servers.data("nats-server").map(|data| (Location::Broker, data.to_owned())));
        servers.containers().iter().for_each(ContainerServer::save_log);
    }
    places.push((Location::Logs, recorder.folder.logs_dir()));
    let (step_name, text) = (name.to_owned(), step.find.clone());
    let scanned = tokio::task::spawn_blocking(move || scan(&step_name, &text, &places));
    let scanned =
        scanned.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()));
    // Only the matches are evidence, not the copy of the database.
    let _ = fs::remove_file(&backup);
    let (matches, results) = scanned?;
    let counts: Vec<_> =
        results.0.iter().map(|(place, found)| format!("{place} {}", found.found)).collect();
    recorder.notice(&format!("{name}: found in {}", counts.join(", ")));
    let file = JsonlWriter::append_to(&recorder.folder.scan_matches_path())?;
    matches.into_iter().for_each(|find| file.append(find));
    file.finish()?;
    Ok(results)
}

/// Looks for `text` in all `places`.
fn scan(
    step: &str,
    text: &str,
    places: &Places,
) -> Result<(Vec<Match>, ScanFilesResults), StepError> {
    let needles = needles(text);
    let (mut all, mut results) = (Vec::new(), ScanFilesResults::default());
    for (place, path) in places {
        let (mut found, mut searched) = (0, 0);
        for file in files(path) {
            // Audit logs share a folder with other logs, but are counted separately.
            if [Location::Logs, Location::Audit].contains(place)
                && is_audit_log(&file) != (*place == Location::Audit)
            {
                continue;
            }
            let failed = |source| StepError::Unreadable { path: file.clone(), source };
            let opened = match File::open(&file) {
                // A database may delete files during the scan.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                opened => opened.map_err(failed)?,
            };
            searched += search(opened, &needles, |offset, encoding, around| {
                found += 1;
                all.push(Match {
                    step: step.to_owned(),
                    place: *place,
                    file: file.file_name().unwrap_or_default().to_string_lossy().into_owned(),
                    offset,
                    encoding,
                    around,
                });
            })
            .map_err(failed)?;
        }
        let counts = results.0.entry(*place).or_insert(ScanCounts { found: 0, searched: 0 });
        counts.found += found;
        counts.searched += searched;
    }
    Ok((all, results))
}

/// All files at `path` and below it.
fn files(path: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(path) else { return vec![path.to_owned()] };
    let mut paths: Vec<_> = entries.flatten().map(|entry| entry.path()).collect();
    paths.sort();
    paths.iter().flat_map(|path| files(path)).collect()
}

/// Returns `text` in plain form and in its three base64 alignments. Characters that also depend on
/// neighbouring bytes are left out.
fn needles(text: &str) -> Vec<(&'static str, Vec<u8>)> {
    let encoded = |before: usize| {
        let padded = [vec![0; before], text.as_bytes().to_vec()].concat();
        let all = BASE64_STANDARD_NO_PAD.encode(&padded).into_bytes();
        let end = all.len() - usize::from(padded.len() % 3 != 0);
        all[[0, 2, 3][before]..end].to_vec()
    };
    let plain = ("plain", text.as_bytes().to_vec());
    [plain].into_iter().chain((0..3).map(|before| ("base64", encoded(before)))).collect()
}

/// Calls `found` with the offset, encoding and context of each match. Returns the bytes read.
fn search(
    mut file: impl Read,
    needles: &[(&'static str, Vec<u8>)],
    mut found: impl FnMut(u64, &'static str, String),
) -> io::Result<u64> {
    let longest = needles.iter().map(|(_, needle)| needle.len()).max().unwrap_or(1);
    let (mut buffer, mut before) = (Vec::with_capacity(CHUNK_BYTES + longest), 0_u64);
    loop {
        let read = file.by_ref().take(CHUNK_BYTES as u64).read_to_end(&mut buffer)?;
        let last = read == 0;
        // Keep an overlap: a match may continue in the next chunk.
        let rest = if last { 0 } else { buffer.len().min(longest - 1) };
        let until = buffer.len() - rest;
        // Write-ahead logs are preallocated, and mostly zeros.
        let all_zeros = buffer.len() <= ZEROS.len() && buffer == ZEROS[..buffer.len()];
        for (encoding, needle) in needles.iter().filter(|_| !all_zeros) {
            for at in memmem::find_iter(&buffer, needle).filter(|at| *at < until) {
                let around = at.saturating_sub(CONTEXT_BYTES)..(at + needle.len() + CONTEXT_BYTES);
                let around = &buffer[around.start..around.end.min(buffer.len())];
                found(before + at as u64, encoding, printable(around));
            }
        }
        buffer.drain(..until);
        before += until as u64;
        if last {
            return Ok(before);
        }
    }
}

/// Replaces bytes other than printable ASCII with dots.
fn printable(bytes: &[u8]) -> String {
    let printable = |byte: &u8| if (b' '..=b'~').contains(byte) { char::from(*byte) } else { '.' };
    bytes.iter().map(printable).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "c4n4ry-of-the-test";

    fn matches(content: &[u8]) -> Vec<(u64, &'static str)> {
        let mut matches = Vec::new();
        let needles = needles(TEXT);
        let read = search(content, &needles, |at, encoding, _| matches.push((at, encoding)));
        assert_eq!(read.unwrap(), content.len() as u64);
        matches
    }

    #[test]
    fn a_text_is_found_wherever_it_begins_and_once() {
        for at in [
            0,
            1,
            CHUNK_BYTES - TEXT.len(),
            CHUNK_BYTES - 5,
            CHUNK_BYTES - 1,
            CHUNK_BYTES,
            2 * CHUNK_BYTES - 3,
        ] {
            let content = [vec![b'x'; at], TEXT.as_bytes().to_vec(), vec![0; 100]].concat();
            assert_eq!(matches(&content), [(at as u64, "plain")]);
        }
    }

    #[test]
    fn base64_is_found_at_every_alignment() {
        for before in ["", "a", "ab", "abc"] {
            let encoded = BASE64_STANDARD_NO_PAD.encode(format!("{before}{TEXT}, and more"));
            let matches = matches(encoded.as_bytes());
            assert_eq!(matches.len(), 1, "{before:?}");
            assert_eq!(matches[0].1, "base64");
        }
    }

    #[test]
    fn every_audit_log_is_searched_and_no_other_log() {
        let folder = tempfile::tempdir().unwrap();
        let rotated = "audit-2026-12-18T21-20-00.000.log";
        for (name, text) in
            [("audit.log", ""), (rotated, TEXT), ("audit-1.log", TEXT), ("etcd.log", TEXT)]
        {
            fs::write(folder.path().join(name), text).unwrap();
        }
        let places = [Location::Audit, Location::Logs]
            .map(|place| (place, folder.path().to_owned()))
            .to_vec();
        let (matches, results) = scan("s", TEXT, &places).unwrap();
        assert_eq!((results.0[&Location::Audit].found, results.0[&Location::Logs].found), (2, 1));
        assert!(matches.iter().any(|find| find.place == Location::Audit && find.file == rotated));
    }

    #[test]
    fn similar_texts_do_not_match() {
        assert_eq!(matches(b""), []);
        assert_eq!(matches(&TEXT.as_bytes()[1..]), []);
        assert_eq!(matches(&TEXT.to_uppercase().into_bytes()), []);
    }
}
