//! `transfer`: tests whether an update of two objects is atomic.
//!
//! Each client process moves amounts between its two accounts, and can be killed at a random
//! moment. If the total of the accounts has changed afterwards, a transfer was left half done.

use std::path::Path;
use std::time::Duration;

use kab_backend::app::Readiness;
use kab_backend::app::transfer::{Phase, Progress, TransferConfig, account};
use kab_evidence::attempt::{Class, Selected};
use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::results::TransferResults;
use kab_lab::process::{Child, ChildSpec};
use kab_load::draw::{Draw, Draws};
use kab_load::payload::resource_name;
use kab_scenario::model::Transfer;
use kube::Client;
use serde::Serialize;
use serde_json::json;

use super::StepError;
use crate::api::{self, HttpRequest, send};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::system::System;
use crate::workload::Workload;

/// The initial balance of each account.
const BALANCE: u64 = 1_000_000;

/// Transfers per client, if it is not killed.
const COUNT: u64 = 5;

/// Time for the requests of a killed client to complete on the server.
const SETTLE_TIME: Duration = Duration::from_secs(1);

const DEADLINE: Duration = Duration::from_secs(10);

/// One line of `transfers.jsonl`: the final state of one client's accounts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
struct AccountPair {
    step: String,
    from: String,
    to: String,
    /// The object in which the client stored each transfer first.
    #[serde(skip_serializing_if = "Option::is_none")]
    intent: Option<String>,
    killed: bool,
    /// The client's last progress message; `None` if it had not begun.
    last: Option<Progress>,
    /// `None` if an account could not be read.
    balances: Option<[u64; 2]>,
}

impl AccountPair {
    /// Returns the change in the total of the two accounts.
    fn difference(&self) -> Option<i128> {
        let [from, to] = self.balances?;
        Some(i128::from(from) + i128::from(to) - 2 * i128::from(BALANCE))
    }

    fn interrupted(&self) -> bool {
        self.killed && self.last.is_some_and(|last| last.phase != Phase::Done)
    }
}

pub async fn run(
    name: &str,
    step: &Transfer,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<TransferResults, StepError> {
    let url = system.read().await.gateway_url()?;
    let together = system.read().await.database().is_some();
    let client = api::plain(&url)?;
    let draws = Draws::new(workload.seed, &format!("{name}/kill"));
    let mut ended = Vec::new();
    for number in 0..step.clients {
        let code = |side: &str| format!("{}-{number}-{side}", resource_name(name));
        let config = TransferConfig {
            gateway_url: url.clone(),
            from: code("from"),
            to: code("to"),
            balance: BALANCE,
            count: if step.killed { BALANCE } else { COUNT },
            together,
            intent: step.intent.then(|| code("intent")),
        };
        for code in [&config.from, &config.to] {
            create_account(&client, code, BALANCE).await?;
        }
        if let Some(intent) = &config.intent {
            create_account(&client, intent, 0).await?;
        }
        let file = recorder.folder.client_config_path(name, number);
        let child = start(name, number, &config, &file, cluster, recorder).await?;
        let when = step.killed.then(|| draws.at(number.into()));
        let last = follow_client(&child, when).await;
        // `transfers.jsonl` has the same information. A leftover file is harmless.
        let _ = tokio::fs::remove_file(&file).await;
        let (step_name, killed) = (name.to_owned(), step.killed);
        let TransferConfig { from, to, intent, .. } = config;
        ended.push(AccountPair { step: step_name, from, to, intent, killed, last, balances: None });
    }
    tokio::time::sleep(SETTLE_TIME).await;
    for one in &mut ended {
        one.balances = balances(&client, one).await?;
    }
    let half_done = tally(&ended).broken;
    for one in &mut ended {
        complete(&client, one).await?;
    }
    let found = TransferResults { half_done, ..tally(&ended) };
    recorder.notice(&format!(
        "{name}: {} of {} clients stopped during a transfer; {} sums are wrong",
        found.interrupted,
        step.clients,
        json!(found.broken)
    ));
    let file = JsonlWriter::append_to(&recorder.folder.transfers_path())?;
    ended.into_iter().for_each(|one| file.append(one));
    file.finish()?;
    Ok(found)
}

/// Sums up all pairs. An unreadable account leaves the totals unknown.
fn tally(ended: &[AccountPair]) -> TransferResults {
    let differences: Option<Vec<_>> = ended.iter().map(AccountPair::difference).collect();
    let sum = |of: fn(i128) -> i128| {
        let all = differences.as_ref()?.iter().map(|difference| of(*difference).max(0));
        u64::try_from(all.sum::<i128>()).ok()
    };
    let broken = differences.as_ref().map(|all| all.iter().filter(|d| **d != 0).count());
    let done = ended.iter().filter_map(|one| one.last).map(|last| match last.phase {
        Phase::Done => last.transfer,
        _ => last.transfer - 1,
    });
    TransferResults {
        clients: ended.len(),
        transfers: done.sum::<u64>(),
        interrupted: ended.iter().filter(|one| one.interrupted()).count(),
        broken,
        vanished: sum(|difference| -difference),
        appeared: sum(|difference| difference),
        half_done: None,
    }
}

/// Completes the transfer in the stored intent, if there is one, and reads the accounts again.
/// Like a controller, it uses only stored objects, and not the progress that the client printed.
async fn complete(client: &Client, pair: &mut AccountPair) -> Result<(), StepError> {
    let (Some(intent), Some(stored)) = (&pair.intent, pair.balances) else { return Ok(()) };
    let Some(transfer) = balance(client, intent).await? else { return Ok(()) };
    for (code, missing) in [&pair.from, &pair.to].into_iter().zip(missing_writes(transfer, stored))
    {
        if let Some(balance) = missing {
            // A rejected write leaves a wrong total, which is a result.
            let request = write("PUT", format!("/api/todo/{code}"), code, balance);
            send(client, &request, DEADLINE).await?;
        }
    }
    pair.balances = balances(client, pair).await?;
    Ok(())
}

/// The new balance of each account that lacks exactly the transfer with this number.
fn missing_writes(transfer: u64, [from, to]: [u64; 2]) -> [Option<u64>; 2] {
    let (debited, credited) = (BALANCE.saturating_sub(transfer), BALANCE.saturating_add(transfer));
    [(from == debited + 1).then_some(debited), (to == credited - 1).then_some(credited)]
}

fn write(method: &str, path: String, code: &str, balance: u64) -> HttpRequest {
    HttpRequest::new(method, &path)
        .with_body("application/json", account(code, balance).to_string())
}

async fn create_account(client: &Client, code: &str, balance: u64) -> Result<(), StepError> {
    let request = write("POST", "/api/todo".to_owned(), code, balance);
    let response = send(client, &request, DEADLINE).await?;
    match response.class {
        Class::Applied => Ok(()),
        _ => Err(StepError::NoAccount { code: code.to_owned(), message: response.excerpt }),
    }
}

async fn balances(client: &Client, pair: &AccountPair) -> Result<Option<[u64; 2]>, StepError> {
    let (from, to) = (balance(client, &pair.from).await?, balance(client, &pair.to).await?);
    Ok(from.zip(to).map(|(from, to)| [from, to]))
}

async fn balance(client: &Client, code: &str) -> Result<Option<u64>, StepError> {
    let request = HttpRequest::new("GET", &format!("/api/todo/{code}"));
    let response = send(client, &request, DEADLINE).await?;
    Ok(match api::select(&response.body, "/message", false) {
        Some(Selected::Text(text)) => text.parse().ok(),
        _ => None,
    })
}

/// Starts a client process, whose exit is not reported as unexpected.
async fn start(
    name: &str,
    number: u32,
    config: &TransferConfig,
    file: &Path,
    cluster: &Cluster<'_>,
    recorder: &CellRecorder<'_>,
) -> Result<Child, StepError> {
    let text = serde_json::to_vec(config).unwrap_or_default();
    let written = tokio::fs::write(file, text).await;
    written.map_err(|source| StepError::Config { path: file.to_owned(), source })?;
    let log = recorder.folder.log_path(name);
    let child = ChildSpec::new(format!("{name}-{number}"), cluster.program, log)
        .args(["app", "transfer", "--config"])
        .args([file])
        .lines()
        .unannounced();
    let child = cluster.supervisor.spawn(child);
    child.map_err(|error| StepError::System(error.into()))
}

/// Returns the last progress message of `child`. With `when`, kills it at a uniformly random moment
/// within the two transfers after the first.
async fn follow_client(child: &Child, mut when: Option<Draw>) -> Option<Progress> {
    let mut lines = child.take_lines()?;
    let mut last: Option<Progress> = None;
    let mut begun = Mono::now();
    let mut kill_at: Option<Mono> = None;
    loop {
        let line = tokio::select! {
            line = lines.recv() => line,
            () = async {
                match kill_at {
                    Some(until) => tokio::time::sleep(until.since(Mono::now())).await,
                    None => std::future::pending().await,
                }
            } => {
                child.kill();
                kill_at = None;
                continue;
            }
        };
        // The client has exited.
        let Some(line) = line else { break };
        if serde_json::from_str::<Readiness>(&line).is_ok() {
            begun = Mono::now();
        }
        let Ok(progress) = serde_json::from_str::<Progress>(&line) else { continue };
        if (progress.transfer, progress.phase) == (1, Phase::Done) {
            let took = Mono::now().since(begun);
            let after = when.take().map(|mut draw| took.mul_f64(2.0 * draw.unit()));
            kill_at = after.map(|after| Mono::now().plus(after));
        }
        last = Some(progress);
    }
    child.ended().await;
    last
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ended(phase: Phase, balances: Option<[u64; 2]>) -> AccountPair {
        let last = Some(Progress { transfer: 3, phase });
        let (from, to) = ("a".to_owned(), "b".to_owned());
        AccountPair { step: "s".into(), from, to, intent: None, killed: true, last, balances }
    }

    fn found(ended: &[AccountPair]) -> [serde_json::Value; 4] {
        let found = json!(tally(ended));
        ["interrupted", "broken", "vanished", "appeared"].map(|name| found[name].clone())
    }

    #[test]
    fn an_intent_gives_the_writes_that_its_transfer_lacks() {
        let (debit, credit) = (Some(BALANCE - 3), Some(BALANCE + 3));
        assert_eq!(missing_writes(3, [BALANCE - 2, BALANCE + 2]), [debit, credit]);
        assert_eq!(missing_writes(3, [BALANCE - 3, BALANCE + 2]), [None, credit]);
    }

    #[test]
    fn an_intent_neither_repeats_a_transfer_nor_hides_other_damage() {
        assert_eq!(missing_writes(3, [BALANCE - 3, BALANCE + 3]), [None, None]);
        assert_eq!(missing_writes(3, [BALANCE - 3, BALANCE]), [None, None]);
    }

    #[test]
    fn a_changed_total_counts_as_broken() {
        let half = ended(Phase::Debited, Some([BALANCE - 3, BALANCE + 2]));
        let more = ended(Phase::Begun, Some([BALANCE - 2, BALANCE + 4]));
        assert_eq!(found(&[half, more]), [json!(2), json!(2), json!(1), json!(2)]);
    }

    #[test]
    fn an_unchanged_total_is_intact_and_an_unreadable_one_is_unknown() {
        let whole = ended(Phase::Done, Some([BALANCE - 3, BALANCE + 3]));
        let zero = json!(0);
        assert_eq!(found(std::slice::from_ref(&whole)), [(); 4].map(|()| zero.clone()));
        let unread = ended(Phase::Debited, None);
        let null = serde_json::Value::Null;
        assert_eq!(found(&[whole, unread]), [json!(1), null.clone(), null.clone(), null]);
    }
}
