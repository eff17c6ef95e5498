//! Tests the smallest role: the operator restarts with an account that has only this role, and must
//! handle the life of one object.
//!
//! A start with existing objects can need permissions that the first start did not. kab adds what
//! is denied to the role, and repeats the test.
//!
//! The smallest role has only the permissions that the operator needed, according to the audit log.
//! An object's life is its create, update and delete.

use std::collections::BTreeSet;
use std::time::Duration;

use kab_backend::deploy::access::write_kubeconfig;
use kab_cluster::client::connect;
use kab_evidence::clock::Mono;
use kab_evidence::error::with_causes;
use kab_scenario::model::RoleTest;
use kube::Client;
use serde_json::{Value, json};

use super::log;
use super::role::{Permission, SmallestRole, describe};
use crate::api::{HttpRequest, send};
use crate::cluster::Cluster;
use crate::cluster::restart::POLL_INTERVAL;
use crate::steps::StepError;
use crate::steps::apply::ApplyError;
use crate::steps::test_object::{TestObject, TestObjectError};
use crate::sync::locked;
use crate::system::System;
use crate::system::operator_process::OperatorProcess;
use crate::workload::Workload;

/// The name of the account, the role and its binding.
const NAME: &str = "kab-smallest-role";
const RBAC: &str = "rbac.authorization.k8s.io";

const MAX_ATTEMPTS: u32 = 3;

/// Time limit for a request, and for the role to take effect.
const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, Default)]
pub struct Outcome {
    /// Why the operator did not pass.
    pub failure: Option<String>,
    /// The permissions denied in the last attempt, except those that its own roles lack, too.
    pub lacks: BTreeSet<Permission>,
    /// What the test did not cover, as text: `updates, leader election`.
    pub untested: String,
}

pub struct Tester<'a> {
    /// The name of the `audit` step.
    pub step: &'a str,
    pub test: &'a RoleTest,
    pub operator: &'a OperatorProcess,
    pub cluster: &'a Cluster<'a>,
    pub system: &'a System,
    pub workload: &'a Workload,
}

impl Tester<'_> {
    /// Tests and completes `role`. `denied` is what the operator's own roles lack, too.
    pub async fn run(
        &self,
        role: &mut SmallestRole,
        denied: &BTreeSet<Permission>,
    ) -> Result<Outcome, StepError> {
        let OperatorProcess { account, other_kinds, .. } = self.operator;
        let user = format!("system:serviceaccount:{}:{NAME}", account.namespace);
        let admin = connect(self.cluster.admin()?).await?;
        let (mut outcome, mut saw_update) = (Outcome::default(), false);
        for attempt in 0..MAX_ATTEMPTS {
            for permission in outcome.lacks {
                role.keep(permission, "for the test of this role");
            }
            grant(&admin, role, &user).await?;
            let since = Mono::now();
            self.restart_as(NAME).await?;
            let life = self.life(&self.object(attempt).await?).await;
            let window = log::Window { since, until: Mono::now(), tracks_changes: false };
            let found = log::read(self.cluster, &user, window).await?;
            role.add(&found.used, &found.implied);
            saw_update = matches!(life, Ok(true));
            outcome.lacks = &found.refused - denied;
            outcome.failure = match (describe(&outcome.lacks), life) {
                (_, Err(TestObjectError::Step(error))) => return Err(error),
                (Some(lacks), _) => Some(format!("the API server denied {lacks}")),
                (None, Err(error)) => Some(with_causes(&error)),
                _ if found.used.is_empty() => {
                    Some("the operator did not use the new kubeconfig".to_owned())
                }
                _ => None,
            };
            if outcome.lacks.is_empty() {
                break;
            }
        }
        self.restart_as(&account.name).await?;
        // Later steps need its webhooks, and report it themselves if these do not respond.
        let _ = self.object(MAX_ATTEMPTS).await?.await_accepted().await;
        let untested = [
            (!saw_update).then(|| "updates".to_owned()),
            role.has_idle_leases().then(|| "leader election".to_owned()),
            (!other_kinds.is_empty()).then(|| format!("other kinds ({})", other_kinds.join(", "))),
            Some("other templates, error handling, periodic work".to_owned()),
        ];
        outcome.untested = untested.into_iter().flatten().collect::<Vec<_>>().join(", ");
        Ok(outcome)
    }

    async fn object(&self, attempt: u32) -> Result<TestObject<'_>, StepError> {
        let name = format!("kab-role-{attempt}");
        TestObject::new(&name, self.step, &self.test.payload, self.system, self.workload).await
    }

    /// Returns whether the operator was seen to reconcile the update.
    async fn life(&self, object: &TestObject<'_>) -> Result<bool, TestObjectError> {
        let OperatorProcess { reconciled, timeout, .. } = self.operator;
        let updated = match object.create(reconciled, *timeout).await {
            Ok(()) => object.update(reconciled, *timeout).await,
            Err(error) => Err(error),
        };
        object.delete().await?;
        let updated = updated?;
        object.await_deleted(*timeout).await?.then_some(updated).ok_or(TestObjectError::NotDeleted)
    }

    async fn restart_as(&self, name: &str) -> Result<(), StepError> {
        let OperatorProcess { account, kubeconfig, .. } = self.operator;
        // The old process must release its ports first.
        let old = locked(&self.system.operator).as_ref().map(|one| one.child.clone());
        if let Some(old) = old {
            old.kill();
            old.ended().await;
        }
        write_kubeconfig(self.cluster.admin()?, &account.namespace, name, kubeconfig).await?;
        if let Some(operator) = &mut *locked(&self.system.operator) {
            operator.restart(self.cluster)?;
        }
        Ok(())
    }
}

/// Binds `role` to `user`, and waits until each permission is in effect.
async fn grant(admin: &Client, role: &SmallestRole, user: &str) -> Result<(), StepError> {
    let binding = json!({
        "kind": "ClusterRoleBinding",
        "roleRef": { "apiGroup": RBAC, "kind": "ClusterRole", "name": NAME },
        "subjects": [{ "apiGroup": RBAC, "kind": "User", "name": user }],
    });
    let rules = json!({ "kind": "ClusterRole", "rules": role.rules() });
    for (plural, mut object) in [("clusterroles", rules), ("clusterrolebindings", binding)] {
        object["apiVersion"] = format!("{RBAC}/v1").into();
        object["metadata"] = json!({ "name": NAME });
        let apply =
            HttpRequest::new("PATCH", &format!("/apis/{RBAC}/v1/{plural}/{NAME}?fieldManager=kab"));
        request(admin, &apply.with_body("application/apply-patch+yaml", object.to_string()))
            .await?;
    }
    let until = Mono::now().plus(TIMEOUT);
    for (group, resource, verb) in role.permissions() {
        let (resource, part) = resource.split_once('/').unwrap_or((resource, ""));
        let wanted =
            json!({ "group": group, "resource": resource, "subresource": part, "verb": verb });
        let body = json!({ "spec": { "user": user, "resourceAttributes": wanted } });
        let review = HttpRequest::new("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews")
            .with_body("application/json", body.to_string());
        while request(admin, &review).await?["status"]["allowed"] != true {
            if Mono::now() > until {
                return Err(StepError::Timeout("the smallest role is in effect".into()));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
    Ok(())
}

async fn request(admin: &Client, request: &HttpRequest) -> Result<Value, ApplyError> {
    let response = send(admin, request, TIMEOUT).await?;
    if !matches!(response.status, Some(200..300)) {
        let HttpRequest { method, path, .. } = request.clone();
        return Err(ApplyError::Rejected {
            method,
            path,
            status: response.status,
            why: response.excerpt,
        });
    }
    Ok(serde_json::from_slice(&response.body).unwrap_or_default())
}
