//! Runs the Go program in `porcupine/` on histories of operations on single objects.

use std::io::{BufWriter, Seek, Write};
use std::path::Path;
use std::process::Command;

use kab_history::{Operation, Precondition, Request, Response};
use serde_json::{Value, json};

/// Returns a line for each history: `Ok`, `Illegal` or `Unknown`, and the time of the check.
pub fn check(module: &Path, histories: &[Vec<Operation>]) -> Vec<String> {
    let mut input = BufWriter::new(tempfile::tempfile().unwrap());
    for history in histories {
        let calls: Vec<_> = history.iter().map(|operation| call(operation).to_string()).collect();
        writeln!(input, "[{}]", calls.join(",")).unwrap();
    }
    let mut input = input.into_inner().unwrap();
    input.rewind().unwrap();
    let output = Command::new("go").args(["run", "."]).current_dir(module).stdin(input).output();
    let output = output.expect("cannot run `go`, which builds Porcupine; install Go");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).lines().map(str::to_owned).collect()
}

fn call(operation: &Operation) -> Value {
    let verb = match operation.request {
        Request::Create { .. } => "create",
        Request::Update { .. } | Request::Patch { .. } => "update",
        Request::Delete { .. } => "delete",
        _ => "get",
    };
    let (if_revision, if_uid) = match operation.request.precondition() {
        Precondition::None => (0, 0),
        Precondition::Revision(revision) => (revision, 0),
        Precondition::Uid(uid) => (0, uid),
    };
    let (result, object) = match &operation.response {
        Response::Object(version) => (json!("object"), Some(version)),
        Response::Removed { .. } => (json!("removed"), None),
        other => (json!(other), None),
    };
    json!({
        "id": operation.id, "key": operation.key, "start": operation.start, "end": operation.end,
        "verb": verb, "ifRevision": if_revision, "ifUid": if_uid, "finalizer": operation.request.finalizer(),
        "result": result, "object": object,
    })
}
