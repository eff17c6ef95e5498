//! Removes the parts listed in `spec.optional` if the provider, or servers in containers, cannot
//! run them.
//!
//! They are removed from the document before it is checked, so the plan, the verdicts and the report all see
//! the scenario that ran.

use crate::check;
use crate::diagnostic::problem::Problem;
use crate::diagnostic::suggest::quoted;
use crate::expand::path::Path;
use crate::model::optional::MAX_GROUPS;
use crate::parse::substring;
use crate::parse::tree::{Data, Node};

/// Removes the groups that cannot run from the document `root`. Returns a warning for each, unless
/// the group is meant for other providers and has no `warn`.
pub(crate) fn leave_out(root: &mut Node) -> Vec<Problem> {
    let mut warnings = Vec::new();
    for group in groups(root) {
        let provider = root.at("/spec/cluster").and_then(|found| found.node.text_at("provider"));
        let (provider, meant_for) = (provider.unwrap_or("local"), group.items_of("providers"));
        let is_for_others =
            !meant_for.is_empty() && meant_for.iter().all(|one| one.text() != Some(provider));
        let before = if is_for_others { Vec::new() } else { unsupported(root) };
        if before.is_empty() && !is_for_others {
            continue;
        }
        let mut reduced = root.clone();
        let removed = parts(&group).filter(|(_, path)| path.remove(&mut reduced));
        let removed: Vec<_> =
            removed.filter_map(|(part, _)| part.text()).map(|text| format!("`{text}`")).collect();
        let after = if is_for_others { Vec::new() } else { unsupported(&reduced) };
        let cause = before.into_iter().find(|one| !after.contains(one));
        if cause.is_none() && !is_for_others {
            continue;
        }
        let without = group.text_at("without").unwrap_or_default();
        if is_for_others && let Some(warn) = group.get("warn").filter(|warn| warn.to_json() == true)
        {
            let message = format!(
                "with the provider `{provider}`, kab leaves out parts of this scenario. {without}"
            );
            warnings.push(warn.problem(message).unsupported().warning());
        }
        *root = reduced;
        remove_from_remedies(root, &group);
        if let Some(Node { data: Data::String(question), .. }) = root.at_mut("/spec/question") {
            question.push(' ');
            question.push_str(without);
        }
        warnings.extend(cause.map(|cause| cause.leaves_out(removed.join(", "))));
    }
    warnings
}

/// A remedy cannot change a step that is left out.
fn remove_from_remedies(root: &mut Node, group: &Node) {
    let paths = group.items_of("parts").iter().filter_map(Node::text);
    let steps: Vec<_> =
        paths.filter(|path| path.starts_with("steps.")).map(|path| format!("{path}.")).collect();
    let Some(Node { data: Data::List(remedies), .. }) = root.at_mut("/spec/remedies") else {
        return;
    };
    for remedy in remedies {
        if let Some(Node { data: Data::Map(sets), .. }) = remedy.get_mut("set") {
            sets.retain(|(path, _)| !steps.iter().any(|step| path.name.starts_with(step)));
        }
    }
}

/// Reports optional parts that do not exist. Call it before `--set`, which may remove some.
pub(crate) fn problems(root: &Node) -> Vec<Problem> {
    let groups = groups(root);
    let missing = groups.iter().flat_map(parts).filter(|(_, path)| !path.is_in(root));
    let problem = |(part, _): (&Node, Path)| {
        let message = format!("this scenario has no {}", quoted(part.text().unwrap_or_default()));
        part.problem(message).help("write a path below `spec`, such as `steps.NAME`")
    };
    missing.map(problem).collect()
}

fn groups(root: &Node) -> Vec<Node> {
    let groups = root.items_at("/spec/optional");
    groups.iter().take(MAX_GROUPS).cloned().collect()
}

fn parts(group: &Node) -> impl Iterator<Item = (&Node, Path)> {
    let parts = group.items_of("parts").iter();
    parts.filter_map(|at| Some((at, Path::parse(at.text()?, |range| substring::place(at, range)))))
}

fn unsupported(root: &Node) -> Vec<Problem> {
    check::problems(root).into_iter().filter(Problem::is_unsupported).collect()
}

#[cfg(test)]
mod tests {
    use crate::model::Start;
    use crate::{Loaded, Style, load_text};

    const K3S: &str = "cluster.provider=k3s";
    const ALL: &str = "steps.compacted, claims.fast, cluster.apiserver.flags.v";

    fn loaded(parts: &str, sets: &[&str]) -> Result<Loaded, String> {
        let text = format!(
            "
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: {{ name: a, summary: b }}
spec:
  question: Fast?
  systems: [naive]
  cluster: {{ apiserver: {{ flags: {{ v: '2' }} }} }}
  optional: [{{ parts: [{parts}], without: No compaction. }}]
  steps:
    - {{ name: fill, seed: {{ count: 1 }} }}
    - {{ name: compacted, etcd: compact }}
    - {{ name: more, parallel: true, after: 1s, seed: {{ count: 1 }} }}
  claims:
    - {{ id: ok, statement: c, confirmed: more.ops.ok == 1, refuted: more.ops.ok == 0 }}
    - {{ id: fast, statement: d, confirmed: compacted.alarms == 0, refuted: compacted.alarms > 0 }}
"
        );
        let sets: Vec<_> = sets.iter().map(|set| (*set).to_owned()).collect();
        load_text("a.yaml", text, None, &sets).map_err(|wrong| wrong.render(Style::Plain))
    }

    #[test]
    fn parts_are_left_out_only_where_they_cannot_run() {
        let whole = loaded(ALL, &[]).unwrap();
        assert_eq!((whole.scenario.spec.steps.len(), whole.warnings.len()), (3, 0));
        let reduced = loaded(ALL, &[K3S]).unwrap();
        let spec = &reduced.scenario.spec;
        assert_eq!((spec.steps.len(), spec.claims.len()), (2, 1));
        assert_eq!(spec.steps[1].start, Start::Next, "it must not join `fill`");
        assert_eq!(spec.question, "Fast? No compaction.");
        assert!(reduced.warnings[0].to_string().contains("leaves out `steps.compacted`"));
    }

    #[test]
    fn parts_for_other_providers_are_left_out_without_a_warning() {
        let parts = format!("{ALL}], providers: [kind");
        let (local, kind) = (loaded(&parts, &[]), loaded(&parts, &["cluster.provider=kind"]));
        let counts = |one: Loaded| (one.scenario.spec.steps.len(), one.warnings.len());
        assert_eq!([local, kind].map(|one| counts(one.unwrap())), [(2, 0), (3, 0)]);
    }

    #[test]
    fn with_warn_other_providers_get_a_warning() {
        let parts = format!("{ALL}], warn: true, providers: [kind");
        assert!(loaded(&parts, &[]).unwrap().warnings[0].to_string().ends_with("No compaction."));
        assert!(loaded(&parts, &["cluster.provider=kind"]).unwrap().warnings.is_empty());
    }

    #[test]
    fn other_settings_and_unknown_parts_are_errors() {
        let own_flag = loaded(ALL, &[K3S, "cluster.apiserver.flags.profiling=true"]).unwrap_err();
        assert!(own_flag.contains("does not support `cluster.apiserver.flags`"), "{own_flag}");
        assert!(loaded("steps.compact", &[]).unwrap_err().contains("has no `steps.compact`"));
    }
}
