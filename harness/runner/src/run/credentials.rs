//! Registers the credentials of a run, and removes them from the files that other processes wrote for a cell.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, BufWriter, Write};
use std::path::{Path, PathBuf};

use kab_evidence::credentials::{self, Credentials, LogFilter};
use kab_evidence::folder::CellFolder;
use kab_lab::apiserver::is_audit_log;
use kab_scenario::load::credentials::add_variables;
use serde_json::{Map, Value};

use crate::request::Request;

const BODIES: [&str; 2] = ["requestObject", "responseObject"];

/// Registers those of the scenario, and those among the variables that its operator inherits.
pub fn register(request: &Request) {
    let mut all = request.loaded.credentials.clone();
    if request.plan.cells.iter().any(|cell| cell.spec.operator.is_some()) {
        let variables = std::env::vars_os().filter_map(|(name, value)| {
            Some((name.into_string().ok()?, value.into_string().ok()?))
        });
        add_variables(&mut all, variables);
    }
    credentials::register(all);
}

/// Rewrites the logs of a finished cell without `credentials`. A snapshot of etcd cannot be rewritten, so it is
/// deleted if there are any.
pub fn remove_from(cell: &CellFolder, credentials: &Credentials) -> io::Result<()> {
    for log in files_in(&cell.logs_dir())? {
        if is_audit_log(&log) {
            rewrite(&log, |line| redact_event(line, credentials))?;
        } else if !credentials.is_empty() {
            // An ordinary word alone is no reason to change a line of a server.
            let mut filter = LogFilter::new(credentials.clone());
            rewrite(
                &log,
                |line| if credentials.occur_in(&line) { filter.line(&line) } else { line },
            )?;
        }
    }
    let is_snapshot = |file: &PathBuf| file.extension().is_some_and(|extension| extension == "db");
    let files = if credentials.is_empty() { Vec::new() } else { files_in(cell.path())? };
    files.into_iter().filter(is_snapshot).try_for_each(fs::remove_file)
}

/// A cell that did not start has no folder.
fn files_in(folder: &Path) -> io::Result<Vec<PathBuf>> {
    if !folder.exists() {
        return Ok(Vec::new());
    }
    let all =
        fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
    Ok(all.into_iter().filter(|path| path.is_file()).collect())
}

fn rewrite(file: &Path, mut change: impl FnMut(String) -> String) -> io::Result<()> {
    let folder = file.parent().unwrap_or(Path::new("."));
    let mut copy = BufWriter::new(tempfile::NamedTempFile::new_in(folder)?);
    for line in BufReader::new(File::open(file)?).split(b'\n') {
        writeln!(copy, "{}", change(String::from_utf8_lossy(&line?).into_owned()))?;
    }
    let copy = copy.into_inner()?;
    copy.as_file().set_permissions(file.metadata()?.permissions())?;
    copy.persist(file)?;
    Ok(())
}

/// With the bodies of requests, the audit log contains each Secret and each token that a client wrote or requested.
fn redact_event(line: String, credentials: &Credentials) -> String {
    let has_body = line.contains("Object\":");
    let has_secret = has_body && line.contains(r#""resource":"secrets""#);
    let is_clean = !has_secret
        && (!has_body && credentials.is_empty() || credentials.redact_words(&line) == line);
    if is_clean {
        return line;
    }
    // The API server may have been killed in the middle of the last line.
    let mut event: Map<String, Value> = serde_json::from_str(&line).unwrap_or_default();
    event.retain(|key, _| !(has_secret && BODIES.contains(&key.as_str())));
    for (key, value) in &mut event {
        let is_body = BODIES.contains(&key.as_str());
        credentials.redact_json(
            value,
            if is_body { Credentials::redact_words } else { Credentials::redact },
        );
    }
    Value::Object(event).to_string()
}

#[cfg(test)]
mod tests {
    use kab_evidence::folder::RunFolder;

    use super::*;

    #[test]
    fn secrets_and_tokens_are_removed_and_the_rest_of_an_event_stays() {
        let folder = tempfile::tempdir().unwrap();
        let cell = RunFolder::create(folder.path()).unwrap().cell("a");
        fs::create_dir_all(cell.logs_dir()).unwrap();
        let lines = r#"{"objectRef":{"resource":"secrets"},"requestObject":{"data":{"a":"YQ=="}}}
{"responseObject":{"status":{"token":"eyJhbG.eyJzdW.c2ln"}}}
{"user":"admin","responseObject":{"copy":"a\u0026bcde","owner":"admin","ssl":true,"port":5432}}
"#;
        let files =
            [(cell.log_path("audit"), lines), (cell.log_path("etcd"), "admin\nit is a&bcde\n")];
        files.iter().for_each(|(file, text)| fs::write(file, text).unwrap());
        fs::write(cell.snapshot_path("backup"), "a&bcde").unwrap();
        let mut credentials = Credentials::default();
        ["a&bcde", "admin", "true", "5432"].into_iter().for_each(|value| credentials.add(value));
        remove_from(&cell, &credentials).unwrap();
        let left = r#"{"objectRef":{"resource":"secrets"}}
{"responseObject":{"status":{"token":"[redacted]"}}}
{"user":"admin","responseObject":{"copy":"[redacted]","owner":"[redacted]","ssl":true,"port":5432}}
"#;
        assert_eq!(
            files.map(|(file, _)| fs::read_to_string(file).unwrap()),
            [left, "admin\nit is [redacted]\n"]
        );
        assert!(!cell.snapshot_path("backup").exists());
    }
}
