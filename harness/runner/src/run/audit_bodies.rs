//! Removes credentials from the audit logs of a finished cell. With the bodies of requests, these
//! logs contain each Secret and each token that a client wrote or requested.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, BufWriter, Write};
use std::path::Path;

use kab_evidence::credentials::redact_values;
use kab_lab::apiserver::is_audit_log;
use serde_json::{Map, Value};

/// Rewrites the audit logs in `folder` without the bodies of Secrets, without tokens and without `credentials`.
pub fn redact(folder: &Path, credentials: &[String]) -> io::Result<()> {
    for entry in fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()? {
        if !is_audit_log(&entry.path()) {
            continue;
        }
        let mut copy = BufWriter::new(tempfile::NamedTempFile::new_in(folder)?);
        for line in BufReader::new(File::open(entry.path())?).split(b'\n') {
            let line = String::from_utf8_lossy(&line?).into_owned();
            writeln!(copy, "{}", redact_event(line, credentials))?;
        }
        let copy = copy.into_inner()?;
        copy.as_file().set_permissions(entry.metadata()?.permissions())?;
        copy.persist(entry.path())?;
    }
    Ok(())
}

fn redact_event(line: String, credentials: &[String]) -> String {
    if !line.contains("Object\":") {
        return line;
    }
    if !line.contains(r#""resource":"secrets""#) {
        return redact_values(&line, credentials);
    }
    // The API server may have been killed in the middle of the last line.
    let mut event: Map<String, Value> = serde_json::from_str(&line).unwrap_or_default();
    event.retain(|key, _| !["requestObject", "responseObject"].contains(&key.as_str()));
    Value::Object(event).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_and_tokens_are_removed_and_other_bodies_stay() {
        let folder = tempfile::tempdir().unwrap();
        let lines = r#"{"objectRef":{"resource":"secrets"},"requestObject":{"data":{"a":"YQ=="}}}
{"responseObject":{"status":{"token":"eyJhbG.eyJzdW.c2ln"}}}
{"responseObject":{"spec":{"copy":"hunter2","uses":3}}}
"#;
        let [audit, other] = ["audit.log", "etcd.log"].map(|name| folder.path().join(name));
        [&audit, &other].into_iter().for_each(|file| fs::write(file, lines).unwrap());
        redact(folder.path(), &["hunter2".to_owned()]).unwrap();
        let left = r#"{"objectRef":{"resource":"secrets"}}
{"responseObject":{"status":{"token":"[redacted]"}}}
{"responseObject":{"spec":{"copy":"[redacted]","uses":3}}}
"#;
        assert_eq!([audit, other].map(|file| fs::read_to_string(file).unwrap()), [left, lines]);
    }
}
