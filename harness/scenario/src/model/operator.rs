//! The format of `spec.operator`: a user's operator, which kab runs and tests.

use std::collections::BTreeMap;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::model::steps::apply::Manifest;
use crate::model::unit::Span;

/// Your own operator, for the system `bare`. kab starts it as a process when your CRD is served, with
/// the permissions of the service account in its manifests. `{}` is a small operator with a CRD of
/// its own, to try a scenario.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Operator {
    /// The program and its arguments. The variable `KUBECONFIG` and the placeholder `{kubeconfig}`
    /// contain the path of its kubeconfig, `{certificates}` is the folder with the certificates of its
    /// webhooks, `{namespace}` is the namespace of kab's objects, and `{kab}` is kab. The item `{args}` stands for the arguments in its Deployment.
    #[serde(default)]
    #[schemars(length(min = 1))]
    pub command: Vec<String>,
    /// Condition on a reconciled object, in CEL [default: from the CRD's schema]. `subscribe: { when:
    /// reconciled }` waits for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub reconciled: Option<String>,
    /// Objects that it needs: CRDs, its service account, roles and webhooks, and its own custom resources.
    /// Manifests, files, or folders, which kustomize builds if they have a `kustomization.yaml`. Workloads
    /// are left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 1000))]
    pub manifests: Vec<Manifest>,
    /// Its service account, if the manifests contain several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub account: Option<String>,
    /// Maximum time until it has reconciled a first object, which kab creates before the steps [default:
    /// 60s]. Without that, the run fails.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Span")]
    pub at_most: Option<Span>,
    /// Lets the cluster run the operator, as the Deployment in its manifests, without `command`. With
    /// `provider: kind` or `existing`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_cluster: bool,
    /// Environment variables, with the same placeholders. They override those in its Deployment.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub env: BTreeMap<String, String>,
    /// The argument of `--operator`, for the commands that reports show. kab sets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub source: Option<String>,
}

impl Operator {
    /// `reconciled`, which is filled in when the scenario is loaded.
    pub fn condition(&self) -> &str {
        self.reconciled.as_deref().unwrap_or_default()
    }

    /// `at_most`, or its default.
    pub fn timeout(&self) -> Duration {
        self.at_most.map_or(Duration::from_secs(60), |span| span.duration())
    }
}
