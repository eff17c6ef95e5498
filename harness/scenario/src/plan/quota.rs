//! Makes the ResourceQuotas of a scenario act, or says that they cannot. The API server enforces a quota only after
//! something has written its status, which is the job of the quota controller.

use kab_terms::controllers::{self, QUOTA};
use serde_json::{Value, json};

use crate::model::{Method, Spec, Verb};
use crate::plan::Cell;

const FLAG: &str = "controllers";

/// Adds the controller to the controller manager of a local control plane, if the scenario has one and applies a quota.
pub(super) fn enable_if_needed(spec: &mut Spec) {
    if !spec.cluster.provider.is_local() || applied(spec).is_empty() {
        return;
    }
    let Some(manager) = &mut spec.cluster.controller_manager else { return };
    let list = manager.flags.entry(FLAG.to_owned()).or_insert_with(controllers::with_quota);
    if !controllers::enables(list, QUOTA) && !controllers::excludes(list, QUOTA) {
        list.push_str(&format!(",{QUOTA}"));
    }
}

impl Cell {
    /// Returns a warning for each quota that the cell applies, and whose status nothing writes.
    pub fn inactive_quotas(&self) -> Vec<String> {
        let cluster = &self.spec.cluster;
        let list = cluster.controller_manager.as_ref().and_then(|manager| manager.flags.get(FLAG));
        let remedy = match list {
            Some(list) if controllers::excludes(list, QUOTA) => {
                format!("remove `-{QUOTA}` from the flag `{FLAG}`")
            }
            Some(list) if controllers::enables(list, QUOTA) => return Vec::new(),
            _ if cluster.provider.is_local() => "add `cluster.controllerManager: {}`".to_owned(),
            _ => return Vec::new(),
        };
        let mut names = applied(&self.spec);
        names.retain(|name| !has_written_status(&self.spec, name));
        let warning = |name| {
            format!(
                "the ResourceQuota `{name}` rejects nothing, because the quota controller ({QUOTA}) does not run; {remedy}"
            )
        };
        names.iter().map(warning).collect()
    }
}

/// Returns the names of the quotas that the steps or the operator's manifests create.
fn applied(spec: &Spec) -> Vec<String> {
    let mut names = Vec::new();
    let mut add = |object: &Value| {
        if object["kind"] == "ResourceQuota" {
            names.extend(object["metadata"]["name"].as_str().map(str::to_owned));
        }
    };
    for step in &spec.steps {
        match &step.verb {
            Verb::Apply(apply) if !apply.delete => {
                let quotas = apply.manifests.iter().filter(|object| object.kind == "ResourceQuota");
                quotas.for_each(|quota| add(&json!(quota)));
            }
            Verb::Request(request) if request.method != Method::Get => {
                request.body.iter().for_each(&mut add);
            }
            _ => {}
        }
    }
    let manifests = spec.operator.iter().flat_map(|operator| &operator.manifests);
    manifests.filter(|object| object.kind == "ResourceQuota").for_each(|quota| add(&json!(quota)));
    names.sort();
    names.dedup();
    names
}

fn has_written_status(spec: &Spec, quota: &str) -> bool {
    spec.steps.iter().any(|step| {
        let Verb::Request(request) = &step.verb else { return false };
        let path = request.path.split('?').next().unwrap_or_default();
        let target =
            path.strip_suffix("/status").and_then(|path| path.split_once("/resourcequotas/"));
        // A placeholder can stand for any name.
        request.method != Method::Get
            && target.is_some_and(|(_, name)| name == quota || name.contains('{'))
    })
}

#[cfg(test)]
mod tests {
    use crate::testing::scenario;
    use crate::{Plan, load_text};

    const APPLY: &str = "{ name: a, apply: { manifests: [{ apiVersion: v1, kind: ResourceQuota, \
        metadata: { name: fans }, spec: { hard: { count/secrets: '1' } } }] } }";

    /// Returns whether the controller is in the plan's list, and the number of warnings.
    fn planned(cluster: &str, steps: &str) -> (bool, usize) {
        let text =
            scenario(&format!("systems: [bare], cluster: {{ {cluster} }}, steps: [{steps}]"));
        let plan = Plan::new(&load_text("a.yaml", text, None, &[]).unwrap(), 1).unwrap();
        let cell = &plan.cells[0];
        let manager = cell.spec.cluster.controller_manager.as_ref();
        let list = manager.and_then(|manager| manager.flags.get("controllers"));
        let runs = list.is_some_and(|list| list.ends_with(",resourcequota-controller"));
        (runs, cell.inactive_quotas().len())
    }

    #[test]
    fn a_quota_gets_the_controller_or_a_warning() {
        let own =
            |list: &str| format!("controllerManager: {{ flags: {{ controllers: '{list}' }} }}");
        assert_eq!(planned("controllerManager: {}", APPLY), (true, 0));
        assert_eq!(planned(&own("namespace-controller"), APPLY), (true, 0));
        assert_eq!(planned(&own("*,-resourcequota-controller"), APPLY), (false, 1));
        assert_eq!(planned("", APPLY), (false, 1));
        assert_eq!(planned("provider: kind", APPLY), (false, 0));
        assert_eq!(
            planned("controllerManager: {}", "{ name: a, request: { path: /a } }"),
            (false, 0)
        );
    }

    #[test]
    fn a_step_can_write_the_status_instead() {
        let with = |method: &str, name: &str| {
            let path = format!("/api/v1/namespaces/a/resourcequotas/{name}/status");
            planned(
                "",
                &format!("{APPLY}, {{ name: b, request: {{ method: {method}, path: {path} }} }}"),
            )
            .1
        };
        assert_eq!([with("PATCH", "fans"), with("PATCH", "lamps"), with("GET", "fans")], [0, 1, 1]);
    }
}
