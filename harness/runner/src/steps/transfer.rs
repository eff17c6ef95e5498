//! `transfer`: what must be done wholly or not at all, by clients that are killed.

use std::path::Path;
use std::time::Duration;

use kab_backend::app::Readiness;
use kab_backend::app::transfer::{Phase, Progress, TransferConfig, account};
use kab_backend::system::Deployed;
use kab_evidence::attempt::{Class, Selected};
use kab_evidence::clock::Mono;
use kab_evidence::jsonl::JsonlWriter;
use kab_lab::process::{Child, ChildSpec};
use kab_load::draw::{Draw, Draws};
use kab_load::payload::resource_name;
use kab_scenario::model::Transfer;
use kube::Client;
use serde::Serialize;
use serde_json::json;

use super::{StepError, results};
use crate::ask::{self, Question, ask};
use crate::cell::Cell;
use crate::recorder::StepResults;

/// What each account has.
const BALANCE: u64 = 1_000_000;

/// How many transfers a client makes that nobody kills.
const COUNT: u64 = 5;

/// Requests of a client that is dead may still be carried out: so long they have.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(1);

const DEADLINE: Duration = Duration::from_secs(10);

/// One line of `transfers.jsonl`: what became of two accounts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
struct Ended {
    step: String,
    from: String,
    to: String,
    /// The object in which the client stored each transfer first.
    #[serde(skip_serializing_if = "Option::is_none")]
    intent: Option<String>,
    /// Whether the client was killed.
    killed: bool,
    /// What it said last; none if it had not begun.
    last: Option<Progress>,
    /// What the two have; none if that cannot be read.
    balances: Option<[u64; 2]>,
}

impl Ended {
    /// What the two have together, less what they had.
    fn difference(&self) -> Option<i128> {
        let [from, to] = self.balances?;
        Some(i128::from(from) + i128::from(to) - 2 * i128::from(BALANCE))
    }

    fn interrupted(&self) -> bool {
        self.killed && self.last.is_some_and(|last| last.phase != Phase::Done)
    }
}

pub async fn run(name: &str, step: &Transfer, cell: &Cell<'_>) -> Result<StepResults, StepError> {
    let url = cell.system().await.gateway_url()?;
    let together = matches!(&*cell.system().await, Deployed::Conventional(_));
    let client = ask::plain(&url)?;
    let draws = Draws::new(cell.seed, &format!("{name}/kill"));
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
            open(&client, code, BALANCE).await?;
        }
        if let Some(intent) = &config.intent {
            open(&client, intent, 0).await?;
        }
        let file = cell.folder().path().join(format!("{name}-{number}.json"));
        let child = start(name, number, &config, &file, cell).await?;
        let when = step.killed.then(|| draws.at(number.into()));
        let last = watch(&child, when).await;
        // What it says is in `transfers.jsonl`. If it stays, it harms nobody.
        let _ = tokio::fs::remove_file(&file).await;
        let (step_name, killed) = (name.to_owned(), step.killed);
        let TransferConfig { from, to, intent, .. } = config;
        ended.push(Ended { step: step_name, from, to, intent, killed, last, balances: None });
    }
    tokio::time::sleep(SHUTDOWN_TIMEOUT).await;
    for one in &mut ended {
        one.balances = balances(&client, one).await?;
    }
    let half_done = tally(&ended)["broken"].clone();
    for one in &mut ended {
        complete(&client, one).await?;
    }
    let mut found = tally(&ended);
    found.insert("halfDone".to_owned(), half_done);
    cell.say(&format!(
        "{name}: {} of {} clients stopped during a transfer; {} sums are wrong",
        found["interrupted"], step.clients, found["broken"]
    ));
    let file = JsonlWriter::append_to(&cell.folder().transfers_path())?;
    ended.into_iter().for_each(|one| file.append(one));
    file.finish()?;
    Ok(found)
}

/// What claims see. Accounts that could not be read leave the sums unknown.
fn tally(ended: &[Ended]) -> StepResults {
    let differences: Option<Vec<_>> = ended.iter().map(Ended::difference).collect();
    let sum = |of: fn(i128) -> i128| {
        let all = differences.as_ref()?.iter().map(|difference| of(*difference).max(0));
        u64::try_from(all.sum::<i128>()).ok()
    };
    let broken = differences.as_ref().map(|all| all.iter().filter(|d| **d != 0).count());
    let done = ended.iter().filter_map(|one| one.last).map(|last| match last.phase {
        Phase::Done => last.transfer,
        _ => last.transfer - 1,
    });
    results([
        ("clients", json!(ended.len())),
        ("transfers", json!(done.sum::<u64>())),
        ("interrupted", json!(ended.iter().filter(|one| one.interrupted()).count())),
        ("broken", json!(broken)),
        ("vanished", json!(sum(|difference| -difference))),
        ("appeared", json!(sum(|difference| difference))),
    ])
}

/// Completes the transfer in the stored intent, if there is one, and reads the accounts again.
/// Like a controller, it uses only stored objects, and not the progress that the client printed.
async fn complete(client: &Client, pair: &mut Ended) -> Result<(), StepError> {
    let (Some(intent), Some(stored)) = (&pair.intent, pair.balances) else { return Ok(()) };
    let Some(transfer) = balance(client, intent).await? else { return Ok(()) };
    for (code, missing) in [&pair.from, &pair.to].into_iter().zip(missing_writes(transfer, stored))
    {
        if let Some(balance) = missing {
            // A rejected write leaves a wrong total, which is a result.
            let question = write("PUT", format!("/api/todo/{code}"), code, balance);
            ask(client, &question, DEADLINE).await?;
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

fn write(method: &str, path: String, code: &str, balance: u64) -> Question {
    Question {
        method: method.to_owned(),
        path,
        headers: vec![("content-type".to_owned(), "application/json".to_owned())],
        body: account(code, balance).to_string().into_bytes(),
    }
}

async fn open(client: &Client, code: &str, balance: u64) -> Result<(), StepError> {
    let question = write("POST", "/api/todo".to_owned(), code, balance);
    let answer = ask(client, &question, DEADLINE).await?;
    match answer.class {
        Class::Applied => Ok(()),
        _ => Err(StepError::NoAccount { code: code.to_owned(), said: answer.excerpt }),
    }
}

async fn balances(client: &Client, pair: &Ended) -> Result<Option<[u64; 2]>, StepError> {
    let (from, to) = (balance(client, &pair.from).await?, balance(client, &pair.to).await?);
    Ok(from.zip(to).map(|(from, to)| [from, to]))
}

async fn balance(client: &Client, code: &str) -> Result<Option<u64>, StepError> {
    let (method, path) = ("GET".to_owned(), format!("/api/todo/{code}"));
    let question = Question { method, path, headers: Vec::new(), body: Vec::new() };
    let answer = ask(client, &question, DEADLINE).await?;
    Ok(match ask::select(&answer.body, "/message", false) {
        Some(Selected::Text(text)) => text.parse().ok(),
        _ => None,
    })
}

/// Starts a client. Its death is nobody's business but this step's.
async fn start(
    name: &str,
    number: u32,
    config: &TransferConfig,
    file: &Path,
    cell: &Cell<'_>,
) -> Result<Child, StepError> {
    let text = serde_json::to_vec(config).unwrap_or_default();
    let written = tokio::fs::write(file, text).await;
    written.map_err(|source| StepError::Config { path: file.to_owned(), source })?;
    let log = cell.folder().logs_dir().join(format!("{name}.log"));
    let child = ChildSpec::new(format!("{name}-{number}"), cell.program, log)
        .args(["app", "transfer", "--config"])
        .args([file])
        .lines()
        .unannounced();
    let child = cell.supervisor.spawn(child);
    child.map_err(|error| StepError::System(error.into()))
}

/// What `child` says last. With `when`, it is killed after its first transfer: at
/// a moment within the next two, all equally likely.
async fn watch(child: &Child, mut when: Option<Draw>) -> Option<Progress> {
    let mut lines = child.take_lines()?;
    let mut last: Option<Progress> = None;
    let mut begun = Mono::now();
    let mut killer: Option<Mono> = None;
    loop {
        let line = tokio::select! {
            line = lines.recv() => line,
            () = async {
                match killer {
                    Some(until) => tokio::time::sleep(until.since(Mono::now())).await,
                    None => std::future::pending().await,
                }
            } => {
                child.kill();
                killer = None;
                continue;
            }
        };
        // No more lines: it is dead.
        let Some(line) = line else { break };
        if serde_json::from_str::<Readiness>(&line).is_ok() {
            begun = Mono::now();
        }
        let Ok(said) = serde_json::from_str::<Progress>(&line) else { continue };
        if (said.transfer, said.phase) == (1, Phase::Done) {
            let took = Mono::now().since(begun);
            let after = when.take().map(|mut draw| took.mul_f64(2.0 * draw.unit()));
            killer = after.map(|after| Mono::now().plus(after));
        }
        last = Some(said);
    }
    child.ended().await;
    last
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ended(phase: Phase, balances: Option<[u64; 2]>) -> Ended {
        let last = Some(Progress { transfer: 3, phase });
        let (from, to) = ("a".to_owned(), "b".to_owned());
        Ended { step: "s".into(), from, to, intent: None, killed: true, last, balances }
    }

    fn found(ended: &[Ended]) -> [serde_json::Value; 4] {
        let found = tally(ended);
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
    fn a_sum_that_is_not_what_it_was_is_broken() {
        let half = ended(Phase::Debited, Some([BALANCE - 3, BALANCE + 2]));
        let more = ended(Phase::Begun, Some([BALANCE - 2, BALANCE + 4]));
        assert_eq!(found(&[half, more]), [json!(2), json!(2), json!(1), json!(2)]);
    }

    #[test]
    fn one_that_is_is_not_and_an_unread_one_leaves_it_open() {
        let whole = ended(Phase::Done, Some([BALANCE - 3, BALANCE + 3]));
        let zero = json!(0);
        assert_eq!(found(std::slice::from_ref(&whole)), [(); 4].map(|()| zero.clone()));
        let unread = ended(Phase::Debited, None);
        let null = serde_json::Value::Null;
        assert_eq!(found(&[whole, unread]), [json!(1), null.clone(), null.clone(), null]);
    }
}
