//! Checks `cluster.aggregated`: kab installs only the entity's CRD on the second server, and gives that server few features.

use crate::diagnostic::problem::Problem;
use crate::model::step_view::StepView;
use crate::model::steps::VerbKind;
use crate::parse::tree::Node;

/// These would apply only to the cluster's own servers, which do not have the objects.
const SETTINGS: [&str; 5] = [
    "/cluster/disk",
    "/cluster/apiserver/encryption",
    "/cluster/apiserver/tracing",
    "/cluster/useInstalledCrd",
    "/operator",
];

const MAINTENANCE: [&str; 4] = ["backup", "restore", "restoreBumped", "moveLeader"];

/// Reports the first thing that cannot work with the second server.
pub(crate) fn problem(root: &Node, steps: &[StepView<'_>]) -> Option<Problem> {
    let spec = root.get("spec")?;
    let setting = spec.at("/cluster/aggregated").filter(|found| found.node.to_json() == true)?;
    let Some(entity) = spec.get("entity") else {
        let message = "`cluster.aggregated` serves only your own CRD, in the system `bare`";
        return Some(setting.problem(message).help("add `entity`, or remove the setting"));
    };
    let is_set = |path: &&str| spec.at(path).is_some_and(|found| found.node.to_json() != false);
    let datastore = spec.get("cluster")?.text_at("datastore").filter(|name| *name != "etcd");
    let conversion = entity.at("/manifest/spec/conversion/webhook");
    let is_unsupported = |(verb, step): &(VerbKind, &Node)| {
        *verb == VerbKind::ScanFiles
            || step
                .text()
                .is_some_and(|task| *verb == VerbKind::Etcd && MAINTENANCE.contains(&task))
    };
    let step = steps.iter().filter_map(|step| step.verb).find(is_unsupported);
    let what = (SETTINGS
        .into_iter()
        .find(is_set)
        .map(|path| format!("`{}`", path[1..].replace('/', "."))))
    .or_else(|| datastore.map(|name| format!("the datastore `{name}`")))
    .or_else(|| conversion.map(|_| "a conversion webhook".to_owned()))
    .or_else(|| {
        step.map(|(verb, step)| format!("the step `{}`", step.text().unwrap_or(verb.name())))
    })?;
    Some(
        setting
            .problem(format!("`cluster.aggregated` does not work with {what}"))
            .help("remove one of them"),
    )
}

#[cfg(test)]
mod tests {
    use crate::{Plan, Style, load};

    /// Returns the errors of a scenario with its own CRD.
    fn errors(scenario: &str, sets: &[&str]) -> String {
        let sets: Vec<_> =
            ["cluster.aggregated=true"].iter().chain(sets).map(|&set| set.to_owned()).collect();
        match load(scenario, &sets) {
            Ok(loaded) => {
                Plan::new(&loaded, 1).err().map(|error| error.to_string()).unwrap_or_default()
            }
            Err(problems) => problems.render(Style::Plain),
        }
    }

    #[test]
    fn only_what_reaches_the_second_server_is_accepted() {
        let crash = "steps.crash.fault.kill=apiextensions-apiserver";
        for (sets, expected) in [
            (&[crash][..], ""),
            (&[crash, "cluster.provider=kind"], ""),
            (&[crash, "cluster.aggregated=false"], "`cluster: { aggregated: true }` adds"),
            (&["cluster.provider=k3s"], "does not support `cluster.aggregated`"),
            (
                &["cluster.apiserver.encryption=true"],
                "does not work with `cluster.apiserver.encryption`",
            ),
            (&["cluster.datastore=sqlite"], "does not work with the datastore `sqlite`"),
            (
                &["steps.others={name: others, etcd: backup}"],
                "does not work with the step `backup`",
            ),
        ] {
            let errors = errors("threshold-storm", sets);
            assert!(
                errors.contains(expected) && errors.is_empty() == expected.is_empty(),
                "{sets:?}: {errors}"
            );
        }
        assert!(errors("quickstart", &[]).contains("serves only your own CRD"));
    }
}
