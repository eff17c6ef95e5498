//! Warns about loads whose requests would do nothing: writes of what is stored already, and deletes of deleted objects.

use serde_json::Value;

use crate::diagnostic::problem::Problem;
use crate::model::placeholder::{Form, Piece, form, pieces};
use crate::model::steps::request::placeholders;
use crate::model::{
    Load, Maintenance, Method, OpKind, Pick, Resource, ServersTask, SingleRequest, Spec, Step,
    Verb, Via,
};
use crate::parse::tree::Node;

/// Up to this rate, requests test whether writes are accepted, and are no load.
const MAX_PROBE_RATE: f64 = 2.0;

pub fn warnings(root: &Node, spec: &Spec) -> Vec<Problem> {
    let mut problems = Vec::from_iter(constant_status(root, spec));
    for (step, node) in spec.steps.iter().zip(root.items_at("/spec/steps")) {
        problems.extend(match &step.verb {
            Verb::Request(request) => constant_write(request, node),
            Verb::Load(load) => repeated_deletes(step, load, spec, node),
            _ => None,
        });
    }
    problems.into_iter().map(Problem::warning).collect()
}

/// Each write of a whole object has the id of its request in an annotation, but the API server ignores that in a status.
fn constant_status(root: &Node, spec: &Spec) -> Option<Problem> {
    let writes_status = |step: &Step| match &step.verb {
        Verb::Load(load) => {
            load.traffic.resource == Resource::Status
                && load.share_with_payload() > 0.0
                && !visits_each_once(load, spec)
        }
        _ => false,
    };
    let status = root.at("/spec/entity/status")?;
    let has_subresource = spec.entity.as_ref()?.has_status_subresource();
    (has_subresource && spec.steps.iter().any(writes_status) && !varies(&status.node.to_json()))
        .then(|| {
            status
                .problem(
                    "this status is always the same, so only the first write changes each object",
                )
                .help("put `{op}`, `{text}` or `{time}` into one of its texts")
        })
}

fn visits_each_once(load: &Load, spec: &Spec) -> bool {
    load.traffic.keys.as_ref().is_some_and(|keys| {
        keys.pick == Pick::Sequential
            && created_by(&keys.of, spec).is_some_and(|count| load.operations() <= count)
    })
}

fn created_by(name: &str, spec: &Spec) -> Option<u64> {
    spec.steps.iter().find_map(|step| match &step.verb {
        Verb::Seed(seed) if step.name == name => Some(seed.count),
        _ => None,
    })
}

/// Returns true if two writes of one object can get different values from `template`.
fn varies(template: &Value) -> bool {
    let text_varies = |text: &str| {
        pieces(text).0.iter().any(|piece| match piece {
            Piece::Plain(_) | Piece::Name => false,
            Piece::Number(range) | Piece::Digits(range) => range.low < range.high,
            Piece::Text | Piece::Time | Piece::Op => true,
        })
    };
    match template {
        Value::String(text) => text_varies(text),
        Value::Array(items) => items.iter().any(varies),
        Value::Object(fields) => match form(fields) {
            Form::OneOf(values) => values.iter().any(|value| *value != values[0] || varies(value)),
            Form::Repeat(range, item) => range.low < range.high || varies(item),
            Form::Fields(fields) => {
                fields.iter().any(|(key, value)| text_varies(key) || varies(value))
            }
        },
        _ => false,
    }
}

/// A list is a JSON patch, which can append something each time.
fn constant_write(request: &SingleRequest, step: &Node) -> Option<Problem> {
    let body = request.body.as_ref().filter(|body| !body.is_array())?.to_string();
    let is_numbered = |text: &str| placeholders(text).iter().any(|(name, _)| *name == "i");
    let is_constant = [Method::Patch, Method::Put].contains(&request.method)
        && request.via == Via::Apiserver
        && request.repeat > 1
        && request.rate.is_none_or(|rate| rate.per_second() > MAX_PROBE_RATE)
        && !(request.paired
            || request.path.contains("dryRun=")
            || is_numbered(&request.path)
            || is_numbered(&body));
    let repeat = step.at("/request/repeat").filter(|_| is_constant)?;
    let message =
        "each of these requests writes the same, so only the first one can change the object";
    Some(repeat.problem(message).help("put `{i}` into the body"))
}

/// A load skips the objects that earlier loads have deleted, but not those that it or a parallel load deletes.
fn repeated_deletes(step: &Step, load: &Load, spec: &Spec, node: &Node) -> Option<Problem> {
    let keys = load.traffic.keys.as_ref()?;
    let place = node.at("/load/keys")?;
    let runs_beside = |other: &Step| other.systems == step.systems && other.arms == step.arms;
    let deletes_of = |other: &Step| match &other.verb {
        Verb::Load(load)
            if runs_beside(other)
                && load.traffic.keys.as_ref().is_some_and(|other| other.of == keys.of) =>
        {
            deletes(load)
        }
        _ => 0.0,
    };
    let earlier = |steps: &[Step]| -> f64 {
        let mut deleted = 0.0;
        let mut at_backup = 0.0;
        for other in steps.iter().take_while(|other| other.name != step.name) {
            match other.verb {
                Verb::Etcd(Maintenance::Backup) | Verb::Servers(ServersTask::Backup) => {
                    at_backup = deleted;
                }
                Verb::Etcd(Maintenance::Restore | Maintenance::RestoreBumped)
                | Verb::Servers(ServersTask::Restore) => deleted = at_backup,
                _ => deleted += deletes_of(other),
            }
        }
        deleted
    };
    let created = created_by(&keys.of, spec)?;
    let group = Step::groups(&spec.steps)
        .find(|group| group.iter().any(|other| other.name == step.name))?;
    if keys.rolling {
        let uses_them = |other: &Step| {
            other.name != step.name
                && runs_beside(other)
                && matches!(&other.verb, Verb::Load(load) if load.traffic.keys.as_ref().is_some_and(|other| other.of == keys.of))
        };
        return group.iter().any(uses_them).then(|| {
            place
                .problem("a parallel load does not know which objects this one creates and deletes")
                .help("put all requests into one `mix`, or give each load a `seed` step of its own")
        });
    }
    let all = earlier(&spec.steps) + deletes(load);
    let updates = load.share(|kind| [OpKind::Update, OpKind::Patch].contains(&kind));
    let (message, help) = if deletes(load) == 0.0 {
        if updates == 0.0 || all <= earlier(group) {
            return None;
        }
        (
            "these writes can pick objects that an earlier load has deleted".to_owned(),
            "give them a `seed` step of their own",
        )
    } else if all > created as f64 {
        let message = format!(
            "`{}` creates {created} objects, but the loads up to this one delete {all:.0}",
            keys.of
        );
        (message, "create more objects; a delete of a deleted object fails with 404")
    } else if earlier(group) > 0.0 {
        (
            "a parallel load deletes the same objects".to_owned(),
            "give each load a `seed` step of its own",
        )
    } else if keys.pick != Pick::Sequential
        && updates + load.share(|kind| kind == OpKind::Get) == 0.0
    {
        (
            "these deletes can pick an object twice, and then fail with 404".to_owned(),
            "add `pick: sequential`",
        )
    } else {
        return None;
    };
    Some(place.problem(message).help(help))
}

fn deletes(load: &Load) -> f64 {
    load.operations() as f64 * load.share(|kind| kind == OpKind::Delete)
}

#[cfg(test)]
mod tests {
    use crate::testing::{with_spec, with_steps};

    #[test]
    fn a_rolling_load_needs_a_schedule_enough_creates_and_its_own_objects() {
        let problems = |load: &str, more: &str| {
            with_steps(&format!(
                "{{ name: fill, seed: {{ count: 10 }} }}, \
                 {{ name: roll, load: {{ {load}, keys: {{ of: fill, rolling: true }} }} }}{more}"
            ))
        };
        let steady = "rate: 10/s, duration: 1m, mix: { create: 1, delete: 1 }";
        assert_eq!(problems(steady, ""), "");
        assert!(problems(&steady.replace("delete: 1", "delete: 2"), "").contains("deletes more"));
        let closed =
            "arrivals: { closed: { clients: 1, until: 1s } }, mix: { create: 1, delete: 1 }";
        assert!(problems(closed, "").contains("in advance"));
        let reads = ", { name: read, parallel: true, load: { rate: 1/s, duration: 1s, mix: { get: 1 }, keys: { of: fill } } }";
        assert!(problems(steady, reads).contains("a parallel load"));
    }

    #[test]
    fn a_status_that_never_changes_gets_a_warning() {
        for (status, warns) in [
            ("Ready", true),
            ("'{name}-{digits:3..3}'", true),
            ("{ '{oneOf}': [a, a] }", true),
            ("{ '{oneOf}': [a, b] }", false),
            ("'at {op}'", false),
        ] {
            let message = with_spec(&format!(
                "systems: [bare], entity: {{ template: {{ spec: {{ a: '{{text}}' }} }}, status: {{ phase: {status} }}, manifest: {{ \
                   apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {{ name: fans.a.io }}, \
                   spec: {{ group: a.io, scope: Namespaced, names: {{ plural: fans, kind: Fan }}, versions: [{{ \
                     name: v1, served: true, storage: true, subresources: {{ status: {{}} }}, \
                     schema: {{ openAPIV3Schema: {{ type: object, x-kubernetes-preserve-unknown-fields: true }} }} }}] }} }} }}, \
                 steps: [{{ name: fill, seed: {{ count: 2 }} }}, \
                   {{ name: write, load: {{ rate: 5/s, duration: 1s, resource: status, mix: {{ patch: 1 }}, keys: {{ of: fill }} }} }}]"
            ));
            assert!(
                if warns { message.contains("always the same") } else { message.is_empty() },
                "{status}: {message}"
            );
        }
    }

    #[test]
    fn a_repeated_request_that_never_changes_gets_a_warning() {
        let message = |value: &str| {
            with_steps(&format!(
                "{{ name: a, request: {{ via: apiserver, method: PATCH, path: /a, body: {{ b: '{value}' }}, repeat: 9 }} }}"
            ))
        };
        assert!(message("{namespace}").contains("writes the same"));
        assert_eq!(message("{i}"), "");
    }

    #[test]
    fn writes_after_deletes_get_a_warning_but_reads_do_not() {
        let message = |kind: &str| {
            let load = |kind| {
                format!(
                    "load: {{ rate: 5/s, duration: 1s, mix: {{ {kind}: 1 }}, keys: {{ of: fill, pick: sequential }} }}"
                )
            };
            with_steps(&format!(
                "{{ name: fill, seed: {{ count: 9 }} }}, {{ name: a, {} }}, {{ name: b, {} }}",
                load("delete"),
                load(kind)
            ))
        };
        assert!(message("patch").contains("has deleted") && message("get").is_empty());
    }

    #[test]
    fn deletes_that_can_meet_a_deleted_object_get_a_warning() {
        for (count, pick, parallel, expected) in [
            (20, "sequential", false, ""),
            (19, "sequential", false, "delete 20"),
            (20, "sequential", true, "a parallel load"),
            (20, "uniform", false, "an object twice"),
        ] {
            let load = format!(
                "load: {{ rate: 5/s, duration: 2s, mix: {{ delete: 1 }}, keys: {{ of: fill, pick: {pick} }} }}"
            );
            let message = with_steps(&format!(
                "{{ name: fill, seed: {{ count: {count} }} }}, {{ name: a, {load} }}, {{ name: b, parallel: {parallel}, {load} }}"
            ));
            assert!(
                message.contains(expected) && message.is_empty() == expected.is_empty(),
                "{message}"
            );
        }
    }

    #[test]
    fn a_restore_undoes_only_the_deletes_after_its_backup() {
        let load = "load: { rate: 6/s, duration: 1s, mix: { delete: 1 }, keys: { of: fill, pick: sequential } }";
        let message = |first, second| {
            with_steps(&format!(
                "{{ name: fill, seed: {{ count: 9 }} }}, {{ name: a, {first} }}, {{ name: b, {second} }}, \
                 {{ name: c, etcd: restore }}, {{ name: d, {load} }}"
            ))
        };
        assert_eq!(message("etcd: backup", load), "");
        assert!(message(load, "etcd: backup").contains("delete 12"));
    }
}
