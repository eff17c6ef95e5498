//! Notes on a run that `kab resume` continued, whose cells may have run under different conditions.
//!
//! Conditions are the environment: cluster provider, versions, binaries and machine.

use kab_evidence::record::{Conditions, RunRecord, RunState};

/// Describes each resumption: why the run had stopped, which cells ran, and what had changed.
pub(crate) fn notes(record: &RunRecord) -> Vec<String> {
    let mut notes = Vec::new();
    for (resumption, part) in record.resumed.iter().zip(1..) {
        let found = match &resumption.found {
            RunState::Running => "was killed".to_owned(),
            RunState::Interrupted => "was interrupted".to_owned(),
            RunState::Complete => "was complete".to_owned(),
            RunState::Failed { reason } => {
                format!("failed ({})", reason.trim_end_matches('.'))
            }
        };
        let cells: Vec<&str> =
            record.cells.iter().filter(|cell| cell.part == part).map(|c| c.id.as_str()).collect();
        let ran = match cells.as_slice() {
            [] => "no cell ran then".to_owned(),
            cells => format!("cells that ran then: {}", cells.join(", ")),
        };
        notes
            .push(format!("The run {found}, and was resumed at {}; {ran}.", resumption.clock.wall));
        for unfinished in &resumption.set_aside {
            let place = unfinished.folder.as_ref();
            let place = place.map(|at| format!("; its old files are in {at}")).unwrap_or_default();
            notes.push(format!(
                "Cell {} was not finished, so it ran again from the start{place}.",
                unfinished.cell.id
            ));
        }
        if resumption.kab_version != record.kab_version {
            notes.push(format!(
                "kab {} started the run, and kab {} resumed it: their cells may not be comparable.",
                record.kab_version, resumption.kab_version
            ));
        }
        if let Some((first, later)) = record.kab_commit.as_ref().zip(resumption.kab_commit.as_ref())
            && first != later
        {
            notes.push(format!(
                "Commit {first} of kab started the run, and commit {later} resumed it."
            ));
        }
        let now = resumption.conditions.as_ref();
        for what in now.map(|now| differences(&record.conditions, now)).unwrap_or_default() {
            notes.push(format!("The cells that ran then had other conditions: {what}."));
        }
    }
    notes
}

/// Lists the conditions that changed. Ignores command lines, whose ports and folders always differ.
fn differences(then: &Conditions, now: &Conditions) -> Vec<String> {
    // A run that started no cell has recorded no conditions.
    if then.provider.is_empty() {
        return Vec::new();
    }
    let mut found = Vec::new();
    let mut compare = |what: &str, then: String, now: String| {
        if then != now {
            found.push(format!("{what} {now} instead of {then}"));
        }
    };
    let versions = |of: &Conditions| {
        of.versions.iter().map(|(name, version)| format!("{name} {version}")).collect::<Vec<_>>()
    };
    compare("provider", then.provider.clone(), now.provider.clone());
    compare("versions", versions(then).join(", "), versions(now).join(", "));
    let binaries = |of: &Conditions| {
        let mut sums: Vec<_> =
            of.assets.iter().map(|a| format!("{} {}", a.name, a.sha256)).collect();
        sums.sort();
        sums.join(", ")
    };
    compare("binaries", binaries(then), binaries(now));
    compare("CPU cores", then.host.cores.to_string(), now.host.cores.to_string());
    compare("processor", then.host.cpu.clone(), now.host.cpu.clone());
    compare(
        "bytes of memory",
        then.host.memory_bytes.to_string(),
        now.host.memory_bytes.to_string(),
    );
    compare("kernel", then.host.kernel.clone(), now.host.kernel.clone());
    compare("file system", then.host.file_system.clone(), now.host.file_system.clone());
    found
}
