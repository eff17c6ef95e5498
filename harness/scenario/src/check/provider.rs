//! Checks that the cluster provider supports the settings, steps and faults of a scenario, and that
//! the user allowed disruptive steps on an existing cluster.

use crate::check::disk;
use crate::check::disruption::{disruption, rate, too_fast};
use crate::check::worker_pods;
use crate::diagnostic::problem::Problem;
use crate::model::cluster::SETTINGS;
use crate::model::provider::{Support, is_control_plane_process};
use crate::model::step_view::StepView;
use crate::model::steps::VerbKind;
use crate::model::steps::fault::STORE;
use crate::model::unit::Bytes;
use crate::model::{Etcd, Provider};
use crate::parse::tree::{Data, Node};

/// Reports the settings and steps that the provider does not support, or that need
/// `--allow-disruptive`.
pub(crate) fn problems(root: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let cluster = root.at("/spec/cluster");
    let provider = cluster.and_then(|cluster| cluster.node.text_at("provider"));
    // Schema validation reports an unknown provider.
    let Some(provider) = Provider::from_name(provider.unwrap_or("local")) else {
        return Vec::new();
    };
    let name = provider.name();
    let mut problems = Vec::new();
    for &(path, support) in SETTINGS {
        let Some(found) = cluster.and_then(|cluster| cluster.node.at(path)) else { continue };
        // Every provider supports the defaults, such as one member and no tracing.
        let default = match &found.node.data {
            Data::Bool(on) => !on,
            // A larger quota only lets a test run longer, so it can be ignored.
            Data::String(quota) if path == "/etcd/quota" => {
                quota.parse().is_ok_and(|quota: Bytes| quota > Etcd::default().quota)
            }
            Data::Number(number) => {
                !["/workers", "/apiserver/cpus"].contains(&path) && number.as_u64() == Some(1)
            }
            _ => false,
        };
        if !default && !support.includes(provider) {
            let message = format!(
                "the provider `{name}` does not support `cluster{}`",
                path.replace('/', ".")
            );
            problems.push(mark_unsupported(provider, found.problem(message).help(support.help)));
        }
    }
    let mut lacking_permission = Vec::new();
    // Requests per second of the steps that run at the same time.
    let mut total_rate = 0.0;
    for step in steps {
        let Some((verb, node)) = step.verb else { continue };
        total_rate = rate(verb, node) + if step.parallel { total_rate } else { 0.0 };
        let place = || node.head();
        let support = (verb.info().support)(node);
        if !support.includes(provider) {
            let message = format!("the provider `{name}` does not support this `{verb}` step");
            problems.push(Problem::new(place(), message).help(support.help).unsupported());
        }
        let text = |key: &str| cluster.and_then(|cluster| cluster.node.text_at(key));
        if provider == Provider::Existing
            && text("allowDisruptive") != text("context")
            && let Some(why) =
                disruption(verb, node).or_else(|| step.parallel.then(|| too_fast(total_rate))?)
        {
            let context = text("context").unwrap_or("NAME");
            let message = format!("`{verb}` can disrupt your existing cluster: {why}");
            let help = format!("to allow it, add `--allow-disruptive {context}`");
            lacking_permission.push(Problem::new(place(), message).help(help));
        }
        if verb == VerbKind::Fault {
            problems.extend(unmanaged_process(node, provider));
        }
        if let Some(fault) = node.get("node").filter(|_| verb == VerbKind::Fault) {
            problems.extend(unsupported_node(fault, provider));
            problems.extend(disk::wrong_fault(fault, root));
        }
    }
    problems.extend(disk::wrong_limit(root));
    if provider == Provider::Existing {
        problems.extend(worker_pods::problems(root));
        problems.extend(root.at("/spec/writeBudget").map(|budget| {
            let problem =
                budget.problem("on your cluster, this budget could limit other clients, too");
            problem.help(Support::MANAGED.help).unsupported()
        }));
    }
    // Users must not be asked to allow a disruption for a scenario that cannot run anyway.
    if !problems.iter().any(Problem::is_unsupported) {
        problems.append(&mut lacking_permission);
    }
    let lacks_context =
        provider == Provider::Existing && cluster.is_some_and(|c| c.node.get("context").is_none());
    if let (true, Some(cluster)) = (lacks_context, cluster) {
        problems.push(cluster.problem("no cluster is selected").help(
            "select a context of your kubeconfig with `--context NAME`; `kubectl config \
             get-contexts` lists them",
        ));
    }
    problems
}

/// Marks `problem` as a provider limitation, except with the default provider: a scenario that
/// needs kind must say so.
fn mark_unsupported(provider: Provider, problem: Problem) -> Problem {
    if provider.is_local() { problem } else { problem.unsupported() }
}

/// Reports a fault on a control plane process that kab does not manage.
fn unmanaged_process(fault: &Node, provider: Provider) -> Option<Problem> {
    let (_, process) = fault.entries().first()?;
    process
        .text()
        .filter(|name| is_control_plane_process(name) && !Support::MANAGED.includes(provider))?;
    let message = format!("with the provider `{}`, kab cannot stop this process", provider.name());
    let place = process.head();
    Some(Problem::new(place, message).help(Support::MANAGED.help).unsupported())
}

/// Reports a node fault that the provider cannot inject. With `local`, each control plane process
/// counts as a node.
fn unsupported_node(fault: &Node, provider: Provider) -> Option<Problem> {
    let member = |name: &str| name == STORE || is_control_plane_process(name);
    let name = fault.get("name")?;
    let supported = match provider {
        Provider::Kind => true,
        Provider::Local => {
            name.text().is_some_and(member) && fault.text_at("becomes") != Some("drained")
        }
        Provider::K3s | Provider::Existing => false,
    };
    (!supported).then(|| {
        let message = format!("the provider `{}` has no node with this name", provider.name());
        let help = "use `--provider kind`, or write `cluster: { provider: kind }`";
        mark_unsupported(provider, name.problem(message).help(help))
    })
}

#[cfg(test)]
mod tests {
    use crate::testing::{load_errors, scenario};

    fn errors(cluster: &str, step: &str) -> String {
        let text = scenario(&format!(
            "systems: [naive], cluster: {cluster}, steps: [{{ name: s, {step} }}]"
        ));
        load_errors(text)
    }

    #[test]
    fn rejects_what_the_provider_does_not_support() {
        let load = "load: { rate: 1/s, duration: 1s }";
        assert_eq!(errors("{ provider: kind, workers: 2 }", load), "");
        assert_eq!(errors("{ provider: kind, apiserver: { tracing: false } }", load), "");
        assert!(errors("{ workers: 2 }", load).contains("`provider: kind`"));
        assert_eq!(errors("{ provider: kind, apiserver: { tracing: true } }", load), "");
        assert!(errors("{ provider: k3s, apiserver: { tracing: true } }", load).contains("local`"));
        assert!(errors("{ provider: kind, etcd: { members: 3 } }", load).contains("`local`"));
        assert!(errors("{ provider: existing }", load).contains("--context"));
        let search = "search: { rate: { from: 1/s, upTo: 2/s }, hold: ops.failed == 0 }";
        assert!(
            errors("{ provider: existing, context: a }", search).contains("--allow-disruptive a")
        );
        assert_eq!(errors("{ provider: existing, context: a, allowDisruptive: a }", search), "");
        let deletes = |cluster| {
            let steps = "systems: [bare], operator: {}, steps: [{ name: s, disturb: {} }]";
            load_errors(scenario(&format!("{steps}, cluster: {cluster}")))
                .contains("support this `disturb` step")
        };
        assert!(
            deletes("{ provider: existing, context: a, allowDisruptive: a }")
                && !deletes("{ provider: kind }")
        );
        let copy = "copy: { of: /api/v1/nodes/a-0, count: 2000 }";
        assert!(errors("{ provider: existing, context: a }", copy).contains("more than 1000"));
        assert_eq!(errors("{ provider: existing, context: a, allowDisruptive: a }", copy), "");
        // A larger quota can be ignored, but a smaller one needs a provider that can set it.
        let quota =
            |size: &str| errors(&format!("{{ provider: k3s, etcd: {{ quota: {size} }} }}"), load);
        assert_eq!(quota("8GiB"), "");
        assert!(quota("64MiB").contains("does not support `cluster.etcd.quota`"));
        let restart = "fault: { restart: kube-apiserver }";
        assert!(errors("{ provider: k3s }", restart).contains("kab cannot stop this process"));
        assert_eq!(errors("{}", restart), "");
        let compact = "etcd: compact";
        assert!(errors("{ provider: k3s }", compact).contains("support this `etcd` step"));
        assert_eq!(errors("{ provider: kind }", compact), "");
        let freeze = "fault: { node: { name: worker, becomes: frozen } }";
        assert_eq!(errors("{ provider: kind, workers: 1 }", freeze), "");
        assert!(errors("{}", freeze).contains("--provider kind"));
        let cut = "fault: { node: { name: etcd-1, becomes: cut } }";
        assert_eq!(errors("{ etcd: { members: 3 } }", cut), "");
        assert!(errors("{ provider: k3s }", cut).contains("--provider kind"));
        let fill = "fault: { node: { name: store, becomes: full } }";
        assert_eq!(errors("{ disk: 256MiB }", fill), "");
        assert!(errors("{}", fill).contains("`cluster: { disk: 256MiB }`"));
        assert!(
            errors("{ provider: k3s, disk: 256MiB }", fill)
                .contains("does not support `cluster.disk`")
        );
    }
}
