//! `kab bench`: compares kab's load generator with other load tools.

use std::path::Path;

use kab_bench::change::{self, MIN_ROUNDS, Trend};
use kab_bench::table::{Row, render};
use kab_bench::worker::{WorkerConfig, work, work_with_hyper};
use kab_bench::{Comparison, compare};
use kab_evidence::folder::replace;
use kab_lab::state::Labs;

use super::assets::finder;
use super::{block_on, print, read_json};
use crate::args::Bench;
use crate::exit::{Exit, Failure, OrExit};
use crate::progress::StderrProgress;
use crate::signals;

/// `kab bench-worker`: runs one task in a separate process, as the other tools do, and prints JSON.
pub fn worker(config: &Path) -> Result<Exit, Failure> {
    let config: WorkerConfig = read_json(config, "a task of `kab bench`")?;
    let report = if config.hyper {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let ok = runtime.or_exit(Exit::Environment)?.block_on(work_with_hyper(&config));
        serde_json::json!({ "ok": ok.or_exit(Exit::Environment)? })
    } else {
        serde_json::json!(block_on(async { work(&config).await.or_exit(Exit::Environment) })?)
    };
    print(&report.to_string())?;
    Ok(Exit::AsExpected)
}

/// Rejects arguments that would otherwise fail only after all tasks have run.
fn check(args: &Bench) -> Result<(), Failure> {
    if args.against.is_some()
        && usize::try_from(args.rounds).is_ok_and(|rounds| rounds < MIN_ROUNDS)
    {
        return Err(Failure::usage(format!(
            "--against needs at least {MIN_ROUNDS} rounds to tell a change from noise; raise --rounds"
        )));
    }
    let Some(out) = &args.out else { return Ok(()) };
    let folder = out.parent().filter(|folder| !folder.as_os_str().is_empty());
    if out.is_dir() || folder.is_some_and(|folder| !folder.is_dir()) {
        let out = out.display();
        return Err(Failure::usage(format!(
            "cannot write {out}; name a file in an existing folder"
        )));
    }
    Ok(())
}

/// Runs the selected tasks with each installed tool, and prints one table per task.
pub fn run(args: &Bench) -> Result<Exit, Failure> {
    check(args)?;
    let read = |file| read_json::<Vec<Vec<Row>>>(file, "a result of `kab bench --out`");
    let earlier = args.against.as_deref().map(read).transpose()?;
    let progress = StderrProgress::new();
    let assets = finder(&args.assets)?.find(false, &progress).or_exit(Exit::Environment)?;
    let labs = Labs::from_env().or_exit(Exit::Environment)?;
    let dir = labs.create(None).or_exit(Exit::Environment)?;
    let path = std::env::var_os("PATH").unwrap_or_default();
    let comparison = Comparison {
        tasks: args.tasks(),
        rounds: args.rounds,
        folders: args.tools.iter().cloned().chain(std::env::split_paths(&path)).collect(),
        own: std::env::current_exe().or_exit(Exit::Environment)?,
        dir: dir.path().to_owned(),
    };
    let tables = block_on(async {
        let stop = signals::listen().or_exit(Exit::Environment)?;
        tokio::select! {
            tables = compare(&comparison, &assets, &progress) => {
                tables.or_exit(Exit::Environment).map(Some)
            }
            () = stop.wait() => Ok(None),
        }
    })?;
    let Some(tables) = tables else { return Ok(Exit::Interrupted) };
    let json = serde_json::to_string_pretty(&tables).or_exit(Exit::Environment)?;
    if args.json {
        print(&json)?;
    } else {
        tables.iter().try_for_each(|rows| print(&render(rows)))?;
    }
    if let Some(out) = &args.out {
        replace(out, json.as_bytes()).or_exit(Exit::Environment)?;
    }
    let Some(earlier) = earlier else { return Ok(Exit::AsExpected) };
    let changes = change::changes(&earlier, &tables);
    if args.json {
        anstream::eprintln!("{}", change::render(&changes));
    } else {
        print(&change::render(&changes))?;
    }
    let has = |trend| changes.iter().any(|change| change.trend() == trend);
    Ok(if has(Trend::Worse) {
        Exit::Unexpected
    } else if has(Trend::NotCompared) || changes.is_empty() {
        Exit::Inconclusive
    } else {
        Exit::AsExpected
    })
}
