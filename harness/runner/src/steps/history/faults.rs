//! Injects the faults of a history in a seeded order, and proves that each took effect.
//!
//! A fault lasts until its effect is visible, and the next one waits until all servers accept writes
//! again. So a slow machine makes the step longer, but tests the same.

use std::time::Duration;

use futures::future::join_all;
use kab_backend::deploy::DeployError;
use kab_evidence::clock::Mono;
use kab_evidence::results::FaultWindow;
use kab_lab::local::{LabError, Local};
use kab_lab::process::ProcessId;
use kab_load::draw::{Draw, Draws};
use kab_scenario::model::{History, RandomFault};
use kab_scenario::plan;
use tokio::task::spawn_blocking;
use tokio::time::{sleep, timeout};

use super::session::{RETRY_DELAY, Session};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::steps::StepError;
use crate::steps::fault::Injector;

/// How many writes each server must acknowledge before and after each fault.
const WRITES_BETWEEN_FAULTS: u64 = 30;

/// The ends of a PostgreSQL backend's process title during a write.
const WRITE_TITLES: [&str; 3] = ["INSERT", "UPDATE", "DELETE"];
const BACKEND_PAUSE: Duration = Duration::from_millis(100);
const MIN_BACKEND_PAUSES: u32 = 10;
/// How often to look for the backends of new connections.
const BACKEND_SCAN_INTERVAL: Duration = Duration::from_millis(500);

pub struct Faults<'a> {
    /// The settings of the `history` step.
    pub step: &'a History,
    /// The system under test and its settings, which decide what faults are possible.
    pub planned: &'a plan::Cell,
    pub cluster: &'a Cluster<'a>,
    pub recorder: &'a CellRecorder<'a>,
    pub injector: &'a Injector<'a>,
    /// Seeded random numbers for the order and the targets of the faults.
    pub draws: Draws,
}

impl Faults<'_> {
    /// Returns the faults, and whether the servers recovered from all. It stops if they do not.
    pub async fn inject_all(
        &self,
        session: &Session,
    ) -> Result<(Vec<FaultWindow>, bool), StepError> {
        let mut windows = Vec::new();
        let mut is_working = self.step.faults.is_empty() || self.await_writes(session).await;
        for (fault, mut draw) in self.schedule() {
            if !is_working {
                break;
            }
            let target = self.target(fault, session, &mut draw).await?;
            let window = match target {
                Some(target) => self.inject(fault, &target).await?,
                None => self.hold(&[], async { None }).await,
            };
            let effect = window.effect.as_deref().unwrap_or("no effect");
            self.recorder.notice(&format!("fault {}: {effect}", fault.name()));
            windows.push(FaultWindow { fault: fault.name(), ..window });
            is_working = self.await_writes(session).await;
        }
        Ok((windows, is_working))
    }

    /// Returns the faults of all rounds in a random order, each with its own random numbers.
    fn schedule(&self) -> Vec<(RandomFault, Draw)> {
        let rounds = (0..self.step.rounds).flat_map(|_| &self.step.faults);
        let faults = rounds.flat_map(|fault| fault.expand(self.planned.system, &self.planned.spec));
        let mut schedule: Vec<_> = faults.zip((1..).map(|index| self.draws.at(index))).collect();
        let mut order = self.draws.at(0);
        schedule.sort_by_cached_key(|_| order.bits());
        schedule
    }

    async fn await_writes(&self, session: &Session) -> bool {
        let before = session.acknowledged_writes();
        let is_working = poll(async || {
            let mut counts = session.acknowledged_writes().into_iter().zip(&before);
            counts.all(|(now, before)| now >= before + WRITES_BETWEEN_FAULTS).then_some(())
        });
        let is_working = is_working.await.is_some();
        if !is_working {
            self.recorder.warn(format!(
                "timed out after {} s waiting until all servers accept writes, so no more faults \
                 follow; the last error was from {}",
                History::WAIT_TIMEOUT.as_secs(),
                session.last_error()
            ));
        }
        is_working
    }

    /// Selects the process for `fault`. Returns `None` if etcd elects no leader.
    async fn target(
        &self,
        fault: RandomFault,
        session: &Session,
        draw: &mut Draw,
    ) -> Result<Option<String>, StepError> {
        use RandomFault::*;
        let candidates: Vec<String> = match fault {
            KillApiServer | PauseApiServer => session.server_names(),
            KillKine | PauseKine => vec!["kine".to_owned()],
            KillDatabase | PauseDatabase | PauseBackends => Vec::from_iter(
                RandomFault::database(self.planned.system, &self.planned.spec).map(str::to_owned),
            ),
            _ => {
                let local = self.local()?;
                let members = local.etcd().members();
                let Some(leader) = poll(async || agreed_leader(local, &members).await).await else {
                    return Ok(None);
                };
                let wants_leader = !matches!(fault, KillFollower | PauseFollower | IsolateFollower);
                members.into_iter().filter(|member| (*member == leader) == wants_leader).collect()
            }
        };
        Ok(candidates.into_iter().min_by_key(|_| draw.bits()))
    }

    async fn inject(&self, fault: RandomFault, target: &str) -> Result<FaultWindow, StepError> {
        use RandomFault::*;
        match fault {
            KillLeader | KillFollower | KillApiServer | KillKine | KillDatabase => {
                self.kill(target).await
            }
            PauseLeader | PauseFollower | PauseApiServer | PauseKine | PauseDatabase => {
                self.pause(target).await
            }
            IsolateLeader | IsolateFollower | LoseQuorum | BlockFromLeader | BlockToLeader => {
                self.partition(fault, target).await
            }
            PauseBackends => Ok(self.hold(&[target.to_owned()], self.pause_backends(target)).await),
            Compact => self.compact().await,
            All => unreachable!("the schedule has expanded it"),
        }
    }

    /// Waits for the `effect` of an active fault, and for its minimum duration.
    async fn hold(
        &self,
        targets: &[String],
        effect: impl Future<Output = Option<String>>,
    ) -> FaultWindow {
        let start = Mono::now().nanos();
        let (effect, ()) = tokio::join!(effect, sleep(self.step.fault_duration.duration()));
        FaultWindow {
            fault: String::new(),
            targets: targets.to_vec(),
            start,
            end: Mono::now().nanos(),
            effect,
        }
    }

    async fn kill(&self, name: &str) -> Result<FaultWindow, StepError> {
        let process = self.process(name);
        self.injector.kill(name).await?;
        let effect =
            process.filter(|process| !process.is_running()).map(|_| format!("{name} exited"));
        let window = self.hold(&[name.to_owned()], async { effect }).await;
        self.injector.restart(name).await?;
        Ok(window)
    }

    async fn pause(&self, name: &str) -> Result<FaultWindow, StepError> {
        self.injector.pause(name).await?;
        let effect = poll(async || {
            self.process(name)?
                .is_paused()
                .then(|| format!("the kernel reported {name} as stopped"))
        });
        let window = self.hold(&[name.to_owned()], effect).await;
        self.injector.resume(name).await?;
        Ok(window)
    }

    /// Blocks traffic between etcd members. The API servers still reach all of them, so they can
    /// read from a member that is behind.
    async fn partition(&self, fault: RandomFault, target: &str) -> Result<FaultWindow, StepError> {
        let local = self.local()?;
        let members = local.etcd().members();
        let is_target = |member: &String| member == target || fault == RandomFault::LoseQuorum;
        let (targets, others): (Vec<_>, Vec<_>) = members.iter().cloned().partition(is_target);
        let pairs =
            members.iter().flat_map(|from| members.iter().map(|to| (from.clone(), to.clone())));
        local.block(pairs.filter(|(from, to)| match fault {
            RandomFault::BlockFromLeader => is_target(from),
            RandomFault::BlockToLeader => is_target(to),
            _ => is_target(from) || is_target(to),
        }));
        let effect = poll(async || match fault {
            RandomFault::IsolateFollower | RandomFault::LoseQuorum => {
                let views =
                    join_all(targets.iter().map(|member| local.etcd().leadership(member))).await;
                let is_leaderless =
                    views.iter().all(|view| view.is_some_and(|view| view.leader.is_none()));
                is_leaderless.then(|| format!("{} had no leader", targets.join(", ")))
            }
            _ => agreed_leader(local, &others)
                .await
                .map(|leader| format!("{leader} replaced {target} as the leader")),
        });
        let window = self.hold(&targets, effect).await;
        local.block([]);
        Ok(window)
    }

    async fn compact(&self) -> Result<FaultWindow, StepError> {
        let local = self.local()?;
        let revision = local.etcd().status().await.map_err(LabError::from)?.revision;
        let effect = poll(async || {
            local.etcd().compact().await.ok()?;
            local
                .etcd()
                .is_compacted(revision)
                .await
                .then(|| format!("etcd rejected a read of revision {revision}"))
        });
        Ok(self.hold(&local.etcd().members(), effect).await)
    }

    async fn pause_backends(&self, name: &str) -> Option<String> {
        let (server, start, mut pauses) = (self.process(name)?, Mono::now(), 0);
        let is_before = |time| Mono::now().since(start) < time;
        while is_before(self.step.fault_duration.duration())
            || (pauses < MIN_BACKEND_PAUSES && is_before(History::WAIT_TIMEOUT))
        {
            let scan = move || {
                server.pause_busy_workers(&WRITE_TITLES, BACKEND_PAUSE, BACKEND_SCAN_INTERVAL)
            };
            let warn = |error: &std::io::Error| {
                self.recorder.warn(format!("cannot pause backends of {name}: {error}"));
            };
            pauses += spawn_blocking(scan).await.ok()?.inspect_err(warn).ok()?;
        }
        (pauses >= MIN_BACKEND_PAUSES).then(|| {
            format!(
                "{pauses} pauses of {} ms hit a backend during a write",
                BACKEND_PAUSE.as_millis()
            )
        })
    }

    fn process(&self, name: &str) -> Option<ProcessId> {
        ProcessId::of(*self.cluster.pids.snapshot().get(name)?)
    }

    fn local(&self) -> Result<&Local, DeployError> {
        self.cluster.local().ok_or(DeployError::NoApiserver)
    }
}

/// Returns the one of `members` that all of them report as the leader.
async fn agreed_leader(local: &Local, members: &[String]) -> Option<String> {
    let views = join_all(members.iter().map(|member| local.etcd().leadership(member))).await;
    let views: Vec<_> = views.into_iter().collect::<Option<_>>()?;
    let index =
        views.iter().position(|own| views.iter().all(|view| view.leader == Some(own.member)))?;
    members.get(index).cloned()
}

/// Repeats `look` until it finds something, or time is up.
async fn poll<T>(look: impl AsyncFn() -> Option<T>) -> Option<T> {
    let found = async {
        loop {
            match look().await {
                Some(found) => return found,
                None => sleep(RETRY_DELAY).await,
            }
        }
    };
    timeout(History::WAIT_TIMEOUT, found).await.ok()
}
