//! `access`: reviews RBAC by sending every possible request as every identity.
//!
//! The step discovers the served resources and builds a `catalog` of requests, called probes. It
//! creates `fixtures` with marker values, sends each probe as each `identity`, and compares the
//! responses with the permissions that the scenario intends (`evaluate`). Every request is logged
//! in `access.jsonl`.

mod catalog;
mod defaults;
mod evaluate;
mod fixtures;
mod identity;
mod impersonation;
mod probe;
mod review;
mod roles;

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use futures::stream::{self, StreamExt, TryStreamExt};
use kab_cluster::discovery::discover;
use kab_evidence::error::with_causes;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::results::AccessResults;
use kab_scenario::model::{Access, Permission, Subject, fill_placeholders};
use kube::Client;
use serde::Serialize;
use serde_json::Value;

use super::StepError;
use super::request::map_strings;
use crate::api::{HttpRequest, send};
use crate::cluster::Cluster;
use crate::recorder::CellRecorder;
use crate::system::System;
use crate::workload::Workload;
use evaluate::{AuthzResult, Leak, Marker, ProbeOutcome};
use fixtures::Fixtures;
use identity::Identity;
use probe::{Attributes, Probe};

const MAX_CONCURRENT: usize = 32;

/// Time limit for each request.
const DEADLINE: Duration = Duration::from_secs(20);

/// One line of `access.jsonl`: a probe and its outcome.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Line {
    step: String,
    identity: String,
    verb: String,
    resource: String,
    group: String,
    place: String,
    how: &'static str,
    method: &'static str,
    path: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    headers: Vec<(&'static str, String)>,
    #[serde(skip_serializing_if = "Option::is_none")]
    body: Option<Value>,
    status: Option<u16>,
    #[serde(rename = "ruling")]
    decision: AuthzResult,
    /// Whether a SubjectAccessReview allows the request.
    reviewed: Option<bool>,
    intended: bool,
    /// Whether Kubernetes allows the request by default.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    common: bool,
    /// The markers in the response, as `namespace/resource`.
    #[serde(skip_serializing_if = "Vec::is_empty", rename = "canaries")]
    markers: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    leak: Option<Leak>,
    /// The start of the response, for leaks and disagreements.
    #[serde(skip_serializing_if = "String::is_empty")]
    excerpt: String,
}

pub async fn run(
    name: &str,
    step: &Access,
    cluster: &Cluster<'_>,
    system: &System,
    workload: &Workload,
    recorder: &CellRecorder<'_>,
) -> Result<AccessResults, StepError> {
    let step = &with_placeholders_filled(step, system, workload).await;
    let admin = cluster.admin()?.to_owned();
    let client = kab_cluster::client::connect(&admin).await?;
    let apis = discover(&client).await;
    let apis = apis.map_err(StepError::api("reading the API server's resources"))?;
    for group in &apis.unavailable {
        recorder.warn(format!("{name}: skipped {group}, because its API server does not respond"));
    }
    let wanted = catalog::wanted(&apis.served, &step.resources)?;
    let probes = catalog::all(&wanted, &step.namespaces, apis.minor);
    let nonce = workload.nonce.wrapping_add(workload.reserve_ids(1));

    let outlives_run = cluster.outlives_run();
    let (served, entity) = (&apis.served, system.entity.as_ref());
    let fixtures = Fixtures { client: &client, served, outlives_run, entity };
    let markers = plant(name, step, &fixtures, nonce, recorder).await?;
    let identities = identities(step, &fixtures, &admin).await?;
    // Before the scenario's roles exist, so that they cannot count as defaults.
    let common = defaults::allowed(&client, &identities, &probes).await?;
    for object in &step.objects {
        fixtures.apply(object).await?;
    }
    if roles::needs_aggregated_roles(cluster, &step.objects) {
        roles::await_aggregation(&client).await?;
    }
    let namespace = system.namespace().await;
    roles::await_in_effect(&fixtures, &namespace, nonce).await?;

    let mut impersonating = Vec::new();
    for identity in &identities {
        let more = impersonation::constrained(&client, identity, &probes, &step.namespaces).await?;
        impersonating.push(more);
    }
    let reviews = reviewed(&client, &identities, &probes).await?;
    let mut all = Vec::new();
    for (identity, more) in identities.iter().zip(&impersonating) {
        for probe in &probes {
            // With constrained impersonation, a success here would not prove full impersonation.
            let same = |other: &Probe| other.impersonated() == probe.impersonated();
            if probe.impersonated().is_some() && more.iter().any(same) {
                continue;
            }
            let mut required =
                probe.requires.iter().map(|attributes| reviews.get(&(&*identity.name, attributes)));
            let reviewed = required.try_fold(true, |all, one| Some(all && *one?));
            all.push((identity, probe, reviewed));
        }
        all.extend(more.iter().map(|probe| (identity, probe, None)));
    }
    let file = JsonlWriter::append_to(&recorder.folder.access_path())?;
    let permitted = [step.intent.as_slice(), &common].concat();
    let known = Expectations {
        step: name,
        markers: &markers,
        intent: &step.intent,
        common: &common,
        permitted: &permitted,
    };
    let responses = stream::iter(all)
        .map(|(identity, probe, reviewed)| send_probe(&known, identity, probe, reviewed));
    let outcomes: Vec<ProbeOutcome> = responses
        .buffer_unordered(MAX_CONCURRENT)
        .map_ok(|(line, outcome)| {
            file.append(line);
            outcome
        })
        .try_collect()
        .await?;
    file.finish()?;
    let found = evaluate::count(&outcomes, step, apis.unavailable.len());
    recorder.notice(&format!(
        "{name}: {} requests; leaks: {}, proven by a marker value: {}; different from \
         SubjectAccessReview: {}; see access.jsonl",
        found.requests, found.leaks, found.proven, found.disagreements
    ));
    Ok(found)
}

/// Creates the namespaces of `step`, and objects with markers in each.
async fn plant(
    name: &str,
    step: &Access,
    fixtures: &Fixtures<'_>,
    nonce: u64,
    recorder: &CellRecorder<'_>,
) -> Result<Vec<Marker>, StepError> {
    let mut markers = Vec::new();
    for namespace in &step.namespaces {
        if fixtures.outlives_run
            && fixtures.is_foreign(&format!("/api/v1/namespaces/{namespace}")).await?
        {
            recorder.warn(format!(
                "{name}: namespace {namespace} does not belong to kab, so kab writes no marker \
                 values to it: it finds leaks there, but cannot prove them by the data read"
            ));
            continue;
        }
        let (planted, refused) = fixtures.plant(namespace, nonce).await?;
        // A cluster-scoped marker is the same for all namespaces.
        let new = |one: &Marker| !markers.iter().any(|known: &Marker| known.text == one.text);
        let planted: Vec<_> = planted.into_iter().filter(new).collect();
        markers.extend(planted);
        if let Some(error) = refused {
            recorder.warn(format!(
                "{name}: cannot write a marker value to an object of your own kind: {}",
                with_causes(&error)
            ));
        }
    }
    Ok(markers)
}

/// Connects as each identity. Creates missing service accounts and their namespaces.
async fn identities(
    step: &Access,
    fixtures: &Fixtures<'_>,
    admin: &std::path::Path,
) -> Result<Vec<Identity>, StepError> {
    let mut identities = Vec::new();
    for subject in &step.identities {
        if let Some(Subject::ServiceAccount { namespace, name }) = Subject::parse(subject) {
            fixtures.account(namespace, name).await?;
        }
        identities.push(Identity::new(admin, subject).await?);
    }
    Ok(identities)
}

/// `step` with its placeholders filled in.
async fn with_placeholders_filled(step: &Access, system: &System, workload: &Workload) -> Access {
    let namespace = system.namespace().await;
    let fill = |text: &str| fill_placeholders(text, |name| workload.placeholder(name, &namespace));
    let texts = |list: &[String]| list.iter().map(|text| fill(text)).collect::<Vec<_>>();
    let permissions = |list: &[Permission]| -> Vec<Permission> {
        let one = |of: &Permission| Permission {
            who: texts(&of.who),
            may: of.may.clone(),
            what: of.what.clone(),
            within: texts(&of.within),
        };
        list.iter().map(one).collect()
    };
    let objects: Vec<Value> = step.objects.iter().map(|of| map_strings(of, &fill)).collect();
    Access {
        objects,
        identities: texts(&step.identities),
        namespaces: texts(&step.namespaces),
        resources: step.resources.clone(),
        intent: permissions(&step.intent),
        planted: permissions(&step.planted),
    }
}

/// Runs a SubjectAccessReview for each identity and each permission that `probes` require.
async fn reviewed<'a>(
    client: &Client,
    identities: &'a [Identity],
    probes: &'a [Probe],
) -> Result<HashMap<(&'a str, &'a Attributes), bool>, StepError> {
    let required: HashSet<&Attributes> = probes.iter().flat_map(|probe| &probe.requires).collect();
    let all = identities
        .iter()
        .flat_map(|identity| required.iter().map(move |attributes| (identity, *attributes)));
    stream::iter(all)
        .map(|(identity, attributes)| async move {
            let may = review::may(client, &identity.user, &identity.groups, attributes).await?;
            Ok(((identity.name.as_str(), attributes), may))
        })
        .buffer_unordered(MAX_CONCURRENT)
        .try_collect()
        .await
}

/// What responses are compared with.
struct Expectations<'a> {
    step: &'a str,
    markers: &'a [Marker],
    intent: &'a [Permission],
    /// The permissions that Kubernetes grants by default.
    common: &'a [Permission],
    /// `intent` and `common` together.
    permitted: &'a [Permission],
}

/// Sends `probe` as `identity`, and evaluates the response.
async fn send_probe(
    known: &Expectations<'_>,
    identity: &Identity,
    probe: &Probe,
    reviewed: Option<bool>,
) -> Result<(Line, ProbeOutcome), StepError> {
    let mut probe = probe.clone();
    probe.access.who.clone_from(&identity.name);
    let covers =
        |permissions: &[Permission]| permissions.iter().any(|one| one.covers(&probe.access));
    let (intended, common) = (covers(known.intent), covers(known.common));
    // Impersonation cannot be nested, so the review decides instead. Probes of constrained
    // impersonation have passed their review already.
    let from_review = (identity.is_impersonated() && probe.impersonated().is_some())
        .then(|| if reviewed == Some(false) { AuthzResult::Denied } else { AuthzResult::Allowed });
    let (reviewed, response) = match from_review {
        Some(_) => (None, None),
        None => (
            reviewed,
            Some(send(&identity.client, &build_request(&probe, identity), DEADLINE).await?),
        ),
    };
    let (status, body, excerpt) = match response {
        Some(response) => (response.status, response.body, response.excerpt),
        None => (None, Default::default(), "not sent: result of SubjectAccessReview".to_owned()),
    };
    let decision = match from_review {
        Some(decision) => decision,
        // The token has stopped working during the step, which hides a permission that the account has.
        None if status == Some(401) && reviewed == Some(true) => AuthzResult::Undecided,
        None => evaluate::decision(&probe, status, &body),
    };
    let found = evaluate::markers_in(&body, known.markers);
    let leak = evaluate::leak(&probe, decision, status, &found, known.permitted);
    let notable = leak.is_some()
        || decision == AuthzResult::Undecided
        || reviewed != Some(decision == AuthzResult::Allowed);
    let request = format!("{} {}", probe.method, probe.path);
    let Probe { access, how, method, path, headers, body, .. } = probe;
    let line = Line {
        step: known.step.to_owned(),
        identity: access.who.clone(),
        verb: access.verb.clone(),
        resource: access.resource.clone(),
        group: access.group.clone(),
        place: access.place.clone(),
        how,
        method,
        path,
        headers,
        body,
        status,
        decision,
        reviewed,
        intended,
        common,
        markers: found.iter().map(|one| format!("{}/{}", one.place, one.resource)).collect(),
        leak,
        excerpt: if notable { excerpt } else { String::new() },
    };
    Ok((line, ProbeOutcome { access, request, decision, reviewed, markers: found.len(), leak }))
}

fn build_request(probe: &Probe, identity: &Identity) -> HttpRequest {
    let mut request = HttpRequest::new(probe.method, &probe.path);
    let headers = probe.headers.iter().chain(&identity.headers);
    request.headers.extend(headers.map(|(name, value)| ((*name).to_owned(), value.clone())));
    match &probe.body {
        Some(body) => request.accept_json().with_body("application/json", body.to_string()),
        None => request.accept_json(),
    }
}
