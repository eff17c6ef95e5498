//! Takes an object through its phases, and waits for the operator after each.
//!
//! Waits count *idle time*, not wall time. It passes only while no object changes, the operator
//! neither needs a CPU core nor waits for a response, and the garbage collector has no work. So a
//! slow machine makes a life longer, but does not change its result.

use std::time::Duration;

use http::StatusCode;
use kab_evidence::clock::Mono;
use kab_scenario::condition::Condition;
use kab_scenario::model::Disturb;
use serde_json::{Value, json};

use super::bodies::{Bodies, PLACEHOLDER};
use super::case::Phase;
use super::compare::{Ignored, differences};
use super::error::DisturbError;
use super::process::{ProxiedOperator, REQUEST_TIMEOUT};
use super::proxy::Proxy;
use super::state::State;
use super::traffic::{LifeTraffic, NAME_PREFIX};
use crate::api::{HttpRequest, send};

const MIN_POLL_INTERVAL: Duration = Duration::from_millis(50);
const MAX_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The wall time that a wait may take in addition to twice its idle time. The garbage collector
/// needs up to 30 s to notice a new CRD.
const BUSY_TIMEOUT: Duration = Duration::from_secs(120);

/// The idle times that end a wait, from short to long.
#[derive(Debug, Clone, Copy)]
pub struct Waits {
    /// In the expected state.
    pub expected: Duration,
    /// In the expected state after a fault, or while events are held back.
    pub reaction: Duration,
    /// In an unknown state, or in a wrong one for the first time.
    pub quiet: Duration,
    /// In a wrong state for the second time, if the operator has reported that it is done.
    pub confirmation: Duration,
    /// In a wrong state for the second time, if the operator may still retry.
    pub retry: Duration,
}

impl Waits {
    pub fn of(step: &Disturb) -> Self {
        let quiet = step.quiet.duration();
        let confirmation = quiet.saturating_mul(4);
        Self {
            expected: quiet.min(Duration::from_millis(150)),
            reaction: quiet.min(Duration::from_secs(1)),
            quiet,
            confirmation,
            retry: step.retries_within.duration().max(confirmation),
        }
    }
}

/// Runs one life after another.
pub struct Lives<'a> {
    /// The name of the step, which becomes part of the objects' names.
    pub step: &'a str,
    pub operator: ProxiedOperator<'a>,
    pub bodies: Bodies,
    /// The CEL condition that a reconciled object meets.
    pub reconciled: Condition,
    pub waits: Waits,
    /// The number of lives started so far.
    pub begun: usize,
}

impl Lives<'_> {
    pub fn proxy(&self) -> &Proxy {
        &self.operator.proxy
    }

    /// Each life has its own name, so that the operator remembers nothing about its object.
    pub fn name(&self) -> String {
        format!("{NAME_PREFIX}{}-{:03}", self.step.to_lowercase(), self.begun)
    }

    fn path(&self) -> String {
        format!("{}/{}", self.bodies.collection, self.name())
    }

    /// Removes the objects of the last life, and starts the next.
    pub async fn begin(&mut self) -> Result<(), DisturbError> {
        self.clean_up().await?;
        self.begun += 1;
        self.proxy().traffic().life = LifeTraffic { name: self.name(), ..LifeTraffic::default() };
        Ok(())
    }

    /// Lets the operator delete the objects, and then deletes what is left by force.
    pub async fn clean_up(&mut self) -> Result<(), DisturbError> {
        let waits = self.waits;
        self.proxy().traffic().life.fault = None;
        self.proxy().release_events();
        if self.begun == 0 {
            return self.settle(|_| waits.reaction).await.map(drop);
        }
        self.request("DELETE", &self.path(), None).await?;
        let wait =
            |state: &State| if state.parent.is_none() { waits.expected } else { waits.reaction };
        match self.settle(wait).await {
            Ok(state) if state == State::default() => return Ok(()),
            Ok(_) | Err(DisturbError::Unsettled { .. }) => {}
            Err(error) => return Err(error),
        }
        let children = self.proxy().traffic().life.children.clone();
        let no_finalizers = json!({ "metadata": { "finalizers": null } });
        for path in [self.path()].into_iter().chain(children) {
            self.request("DELETE", &path, None).await?;
            self.request("PATCH", &path, Some(&no_finalizers)).await?;
        }
        Ok(())
    }

    /// Sends the request that starts `phase`.
    pub async fn enter(&mut self, phase: Phase) -> Result<(), DisturbError> {
        self.proxy().traffic().life.phase = phase;
        let Bodies { collection, original, patch } = &self.bodies;
        let (method, path, body) = match phase {
            Phase::Create => ("POST", collection.clone(), Some(original.clone())),
            Phase::Update => ("PATCH", self.path(), patch.clone()),
            Phase::Delete => ("DELETE", self.path(), None),
            Phase::Recreate => ("POST", collection.clone(), Some(self.bodies.updated())),
        };
        if let Some(object) = self.request(method, &path, body.as_ref()).await? {
            let status = if method == "POST" { StatusCode::CREATED } else { StatusCode::OK };
            self.proxy().traffic().life.note(&object, status);
        }
        Ok(())
    }

    /// Returns the state once it has lasted for the idle time that `wait` asks for it.
    pub async fn settle(
        &mut self,
        wait: impl Fn(&State) -> Duration,
    ) -> Result<State, DisturbError> {
        let started = Mono::now();
        let (mut last, mut idle) = (State::default(), Duration::ZERO);
        let mut cause = "the API server responded slowly".to_owned();
        loop {
            let pause = (idle / 4).clamp(MIN_POLL_INTERVAL, MAX_POLL_INTERVAL);
            tokio::time::sleep(pause).await;
            let before = self.operator.activity();
            let state = self.read().await?;
            let garbage = state.has_garbage.then_some("the garbage collector did not finish");
            if state != last {
                idle = Duration::ZERO;
                if let Some(change) = differences(&state, &last, &Ignored::default()).first() {
                    cause = format!("{} kept changing", change.place);
                }
            } else if let Some(activity) = before.or(garbage).or_else(|| self.operator.activity()) {
                activity.clone_into(&mut cause);
            } else {
                idle += pause;
                if idle >= wait(&state) {
                    return Ok(state);
                }
            }
            let elapsed = Mono::now().since(started);
            if elapsed.saturating_sub(BUSY_TIMEOUT) / 2 > wait(&state) {
                return Err(DisturbError::Unsettled { seconds: elapsed.as_secs(), cause });
            }
            last = state;
        }
    }

    async fn read(&mut self) -> Result<State, DisturbError> {
        let (mut paths, uids) = {
            let life = &self.proxy().traffic().life;
            (life.children.clone(), life.uids.clone())
        };
        paths.remove(&self.path());
        let parent = self.request("GET", &self.path(), None).await?;
        let mut children = Vec::new();
        for path in paths {
            children.extend(self.request("GET", &path, None).await?);
        }
        let is_reconciled =
            parent.as_ref().is_some_and(|one| self.reconciled.holds(&one.to_string()));
        Ok(State { is_reconciled, ..State::of(parent.as_ref(), &children, &self.name(), &uids) })
    }

    /// Returns `None` if the object does not exist. Retries server errors, because the webhooks of
    /// an operator that has just started may not respond yet.
    async fn request(
        &mut self,
        method: &str,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Option<Value>, DisturbError> {
        let mut request = HttpRequest::new(method, path);
        if let Some(body) = body {
            let media =
                if method == "PATCH" { "application/merge-patch+json" } else { "application/json" };
            request = request.with_body(media, body.to_string().replace(PLACEHOLDER, &self.name()));
        }
        let until = Mono::now().plus(REQUEST_TIMEOUT);
        loop {
            self.operator.ensure_running().await?;
            let response = send(&self.operator.admin, &request, REQUEST_TIMEOUT).await?;
            let object: Value = serde_json::from_slice(&response.body).unwrap_or_default();
            match response.status {
                Some(200..300) => return Ok(Some(object)),
                Some(404) if method != "POST" => return Ok(None),
                None | Some(429 | 500..) if Mono::now() < until => {}
                _ => {
                    let message =
                        object["message"].as_str().map_or(response.excerpt, str::to_owned);
                    return Err(DisturbError::Rejected {
                        request: format!("{method} {path}"),
                        message,
                    });
                }
            }
            tokio::time::sleep(MIN_POLL_INTERVAL).await;
        }
    }
}
