//! Checks that a scenario can run with `cluster.workerPods`, and that the user allowed them.

use crate::diagnostic::problem::Problem;
use crate::parse::tree::Node;

pub(super) fn problems(root: &Node) -> Vec<Problem> {
    let Some(spec) = root.get("spec") else { return Vec::new() };
    let Some(cluster) = spec.get("cluster") else { return Vec::new() };
    let Some(pods) = cluster.get("workerPods") else { return Vec::new() };
    let mut problems = Vec::new();
    if cluster.text_at("allowDisruptive") != cluster.text_at("context") {
        let context = cluster.text_at("context").unwrap_or("NAME");
        let message =
            "worker pods can disrupt your existing cluster: they use CPU and memory of its nodes";
        let help = format!("to allow it, add `--allow-disruptive {context}`");
        problems.push(Problem::new(pods.head(), message).help(help));
    }
    for system in spec.items_of("systems").iter().filter(|system| system.text() != Some("bare")) {
        let message =
            "worker pods cannot reach this system, because its applications run on this machine";
        let help = "use a scenario for the system `bare`, or omit `--worker-image`";
        problems.push(system.problem(message).help(help).unsupported());
    }
    let claims = spec.items_of("claims").iter();
    for claim in claims.filter(|claim| claim.to_json().to_string().contains("watch.across")) {
        let message =
            "the order of events across kinds needs one clock, and each worker pod has its own";
        problems
            .push(Problem::new(claim.head(), message).help("omit `--worker-image`").unsupported());
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load;

    fn errors(scenario: &str, sets: &[&str]) -> String {
        let pods = ["provider=existing", "context=a", "workerPods={count: 2, image: kab}"];
        let sets = pods.iter().chain(sets).map(|set| format!("cluster.{set}"));
        let loaded = load(scenario, &sets.collect::<Vec<_>>());
        loaded
            .err()
            .map(|problems| problems.iter().map(Problem::line).collect::<String>())
            .unwrap_or_default()
    }

    #[test]
    fn worker_pods_need_consent_and_the_system_bare() {
        let allowed = ["allowDisruptive=a"];
        assert_eq!(errors("threshold-watchers", &allowed), "");
        assert!(errors("threshold-watchers", &[]).contains("worker pods can disrupt"));
        assert!(errors("quickstart", &allowed).contains("cannot reach this system"));
        assert!(errors("no-cross-resource-order", &allowed).contains("needs one clock"));
    }

    #[test]
    fn each_pod_raises_the_number_of_watchers() {
        let with = |count: u32| {
            let sets = [
                "cluster={provider: existing, context: a, allowDisruptive: a, workerPods: {count: 2, image: kab}}".to_owned(),
                format!("matrix.watchers={{path: steps.listen.subscribe.count, values: [{count}]}}"),
            ];
            load("threshold-watchers", &sets)
                .err()
                .map(|problems| problems.iter().map(Problem::line).collect::<String>())
        };
        assert_eq!(with(40_000), None);
        assert!(with(40_001).unwrap().contains("at most 40000"));
    }
}
