//! One object from the entity's template, outside of all measurements. Its life shows whether the
//! template and the operator work: before the first step, and with the smallest role.
//!
//! The entity is the scenario's custom resource. The smallest role has only the permissions that
//! the operator needed, according to the audit log.

use std::time::Duration;

use kab_cluster::client::connect;
use kab_evidence::clock::Mono;
use kab_evidence::id::OpId;
use kab_evidence::oplog::OpKind;
use kab_load::dialect::{OpInput, RequestBuffer};
use kab_scenario::condition::Condition;
use kab_scenario::model::{Payload, Resource};
use kube::Client;

use super::StepError;
use crate::api::{HttpRequest, HttpResponse, send};
use crate::load::job::dialect;
use crate::load::todos;
use crate::sync::locked;
use crate::system::System;
use crate::workload::Workload;

/// Time limit for webhooks to become reachable.
const WEBHOOK_TIMEOUT: Duration = Duration::from_secs(60);

/// How long a request may take.
const DEADLINE: Duration = Duration::from_secs(30);

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The API server's message for a webhook with side effects.
const NO_DRY_RUN: &str = "does not support dry run";

/// The scenario's entity or operator does not work.
#[derive(Debug, thiserror::Error)]
pub enum TestObjectError {
    #[error(
        "the API server rejects the objects of step `{step}`: {why}; correct `entity.template`, or the \
         size in `payload`"
    )]
    Rejected { step: String, why: String },
    #[error(
        "`{0}` is true for a new object before the operator has reconciled it, so any operator would \
         pass; set `operator.reconciled` to a condition that only the operator's work makes true"
    )]
    TrueWithoutOperator(String),
    #[error(
        "the operator did not reconcile {what} within {} s: `{condition}` was never true; see its log",
        at_most.as_secs()
    )]
    NotReconciled { what: &'static str, condition: String, at_most: Duration },
    #[error("the operator exited before it reconciled a first object")]
    Exited,
    #[error(
        "{failure}. Its roles lack these permissions, which it has tried to use: {permissions}"
    )]
    Denied { failure: String, permissions: String },
    #[error("the deleted object still exists, because the operator did not remove its finalizer")]
    NotDeleted,
    #[error(transparent)]
    Step(#[from] StepError),
}

pub struct TestObject<'a> {
    step: &'a str,
    system: &'a System,
    client: Client,
    create: HttpRequest,
    /// Its path is that of the object.
    patch: HttpRequest,
}

impl<'a> TestObject<'a> {
    /// Prepares an object with the content that `step` writes.
    pub async fn new(
        name: &str,
        step: &'a str,
        payload: &Payload,
        system: &'a System,
        workload: &Workload,
    ) -> Result<Self, StepError> {
        let client = connect(&system.read().await.load_account(0).await?).await?;
        let todos = todos(step, workload.seed, payload)?;
        let dialect = dialect(Resource::Entity, system.entity.as_ref(), &system.namespace().await);
        let request = |index, kind, method| {
            let (mut fields, mut request) = (Vec::new(), RequestBuffer::default());
            todos.write_fields(index, &mut fields);
            let op = OpId::new(workload.nonce, workload.reserve_ids(1));
            dialect.compose(&OpInput { op, kind, name, fields: &fields }, &mut request);
            HttpRequest::new(method, &request.path).with_body(request.content_type, request.body)
        };
        let (create, patch) =
            (request(0, OpKind::Create, "POST"), request(1, OpKind::Patch, "PATCH"));
        Ok(Self { step, system, client, create, patch })
    }

    /// Creates it as a dry run with strict field validation. Retries server errors, because a
    /// webhook may not be reachable yet.
    pub async fn await_accepted(&self) -> Result<(), TestObjectError> {
        let path = format!("{}?dryRun=All&fieldValidation=Strict", self.create.path);
        match self.write(&HttpRequest { path, ..self.create.clone() }).await {
            Err(TestObjectError::Rejected { why, .. }) if why.contains(NO_DRY_RUN) => Ok(()),
            other => other.map(drop),
        }
    }

    /// Creates it, and waits until the operator makes `condition` true.
    pub async fn create(&self, condition: &str, at_most: Duration) -> Result<(), TestObjectError> {
        match self.write_and_await("a first object", &self.create, condition, at_most).await? {
            true => Ok(()),
            false => Err(TestObjectError::TrueWithoutOperator(condition.to_owned())),
        }
    }

    /// Updates it, and waits for `condition`. Returns false if that shows nothing about the
    /// operator, because the update was rejected or `condition` stayed true.
    pub async fn update(
        &self,
        condition: &str,
        at_most: Duration,
    ) -> Result<bool, TestObjectError> {
        match self.write_and_await("an update", &self.patch, condition, at_most).await {
            Err(TestObjectError::Rejected { .. }) => Ok(false),
            other => other,
        }
    }

    pub async fn delete(&self) -> Result<(), StepError> {
        self.send(&HttpRequest::new("DELETE", &self.patch.path)).await.map(drop)
    }

    /// Returns false if it still exists after `at_most`.
    pub async fn await_deleted(&self, at_most: Duration) -> Result<bool, TestObjectError> {
        Ok(self.poll(|response| response.status == Some(404), at_most).await?)
    }

    /// Returns false if `condition` is already true in the response to `request`.
    async fn write_and_await(
        &self,
        what: &'static str,
        request: &HttpRequest,
        condition: &str,
        at_most: Duration,
    ) -> Result<bool, TestObjectError> {
        let when = Condition::compile(condition).map_err(StepError::Condition)?;
        // The body of an error has a `status`, too.
        let holds = |response: &HttpResponse| {
            matches!(response.status, Some(200..300))
                && str::from_utf8(&response.body).is_ok_and(|object| when.holds(object))
        };
        if holds(&self.write(request).await?) {
            Ok(false)
        } else if self.poll(holds, at_most).await? {
            Ok(true)
        } else if self.operator_has_exited() {
            Err(TestObjectError::Exited)
        } else {
            Err(TestObjectError::NotReconciled { what, condition: condition.to_owned(), at_most })
        }
    }

    async fn write(&self, request: &HttpRequest) -> Result<HttpResponse, TestObjectError> {
        let until = Mono::now().plus(WEBHOOK_TIMEOUT);
        loop {
            let response = self.send(request).await?;
            match response.status {
                Some(200..300) => return Ok(response),
                status if matches!(status, Some(400..500)) || Mono::now() > until => {
                    let (step, why) = (self.step.to_owned(), status_message(&response));
                    return Err(TestObjectError::Rejected { step, why });
                }
                _ if self.operator_has_exited() => return Err(TestObjectError::Exited),
                _ => tokio::time::sleep(POLL_INTERVAL).await,
            }
        }
    }

    /// Reads it until `is_done`. Returns false after `at_most`, or if the operator exits.
    async fn poll(
        &self,
        is_done: impl Fn(&HttpResponse) -> bool,
        at_most: Duration,
    ) -> Result<bool, StepError> {
        let until = Mono::now().plus(at_most);
        while !is_done(&self.send(&HttpRequest::new("GET", &self.patch.path)).await?) {
            if self.operator_has_exited() || Mono::now() > until {
                return Ok(false);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(true)
    }

    async fn send(&self, request: &HttpRequest) -> Result<HttpResponse, StepError> {
        Ok(send(&self.client, request, DEADLINE).await?)
    }

    fn operator_has_exited(&self) -> bool {
        locked(&self.system.operator).as_ref().is_some_and(|one| one.child.has_ended().is_some())
    }
}

/// Returns the message of a Status response, or else an excerpt.
fn status_message(response: &HttpResponse) -> String {
    let status: serde_json::Value = serde_json::from_slice(&response.body).unwrap_or_default();
    status["message"].as_str().map_or_else(|| response.excerpt.clone(), str::to_owned)
}
