//! Checks `spec.entity` and the system `bare`: the CRD must be usable, its templates valid, and no
//! step may need a gateway, a webhook or an informer.

use std::ops::Range;

use base64::prelude::{BASE64_STANDARD, Engine};

use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::Place;
use crate::diagnostic::suggest::suggestion;
use crate::model::Entity;
use crate::model::placeholder::{Form, Piece, form, pieces};
use crate::model::step_view::StepView;
use crate::model::steps::{VerbKind, load};
use crate::model::system::ProcessKind;
use crate::parse::crd::is_removed_version;
use crate::parse::substring;
use crate::parse::tree::{Data, KeyedNode, Node};

/// The system without a gateway, a webhook or an informer.
const BARE: &str = "bare";

/// Fields of `spec` that apply only to systems with applications.
const APP_SETTINGS: [&str; 4] = ["defects", "instances", "deployedBy", "toleratedExits"];

/// Checks the entity, and the settings and steps that run with `bare`.
pub fn problems(root: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let Some(spec) = root.get("spec") else { return Vec::new() };
    let systems = spec.items_of("systems");
    let bare = systems.iter().find(|system| system.text() == Some(BARE));
    let entity = spec.get("entity");
    // As a baseline, the conventional system can store its Todos beside an entity.
    let has_baseline = systems.iter().any(|system| system.text() == Some("conventional"));
    let says_which = |step: &Node| step.get("systems").is_some();
    let has_operator = spec.get("operator").is_some();
    let is_baseline = has_baseline && spec.items_of("steps").iter().all(says_which);
    let Some(bare) = bare else {
        let entity = entity.filter(|_| !is_baseline || systems.len() > 1);
        let message = "this system stores Todos, not your own objects";
        let place = |entity: &Node| spec.get("systems").map_or_else(|| entity.head(), Node::head);
        let help = "write `systems: [bare]`: only the API server, with your CRD";
        return entity.map(|e| Problem::new(place(e), message).help(help)).into_iter().collect();
    };
    let mut problems = Vec::new();
    if entity.is_none() && steps.iter().any(needs_entity) {
        problems.push(
            bare.problem("a step writes or watches objects, and there is no `entity`")
                .help("add `entity`, with the manifest of a CRD and a template"),
        );
    }
    // Without an entity, each system has only the objects that its steps create.
    if systems.len() > 1 + usize::from(is_baseline) && (entity.is_some() || has_operator) {
        let message = "the system `bare` cannot be combined with other systems";
        problems.push(
            bare.problem(message).help("the others store other objects; write a separate scenario"),
        );
    }
    // An operator and the API server may exit, too.
    let exits = spec.items_of("toleratedExits");
    let others_exit =
        has_operator || exits.iter().all(|kind| kind.text() == Some(ProcessKind::Apiserver.name()));
    let app_settings =
        APP_SETTINGS.into_iter().filter(|name| !others_exit || *name != "toleratedExits");
    for name in app_settings {
        let field =
            spec.get(name).filter(|field| field.to_json() != 1 && field.text() != Some("lab"));
        problems.extend(field.map(|field| {
            field
                .problem(format!("`{name}` needs a system with applications"))
                .help("remove it: the system `bare` is only an API server")
        }));
    }
    if let Some(entity) = entity {
        problems.extend(
            entity
                .get("manifest")
                .into_iter()
                .flat_map(|m| manifest(m, entity.get("version"), has_operator)),
        );
        let is_applied = spec.at("/cluster/useInstalledCrd").is_none();
        let applied = entity.get("manifest").filter(|_| is_applied && !has_operator);
        problems.extend(applied.and_then(invalid_ca_bundle));
        for part in ["template", "patch", "status"] {
            problems.extend(entity.get(part).into_iter().flat_map(|node| template(part, node)));
        }
        problems.extend(ignored_status(entity));
    }
    problems.extend(steps.iter().filter_map(missing_component));
    problems
}

/// Returns true if `step` reads or writes the system's own objects.
fn needs_entity(step: &StepView<'_>) -> bool {
    let Some((verb, node)) = step.verb else { return false };
    match verb {
        VerbKind::Load | VerbKind::Seed | VerbKind::Subscribe => load::resource(node) == "entity",
        VerbKind::Search => node.get("load").is_none_or(|load| load::resource(load) == "entity"),
        VerbKind::Check | VerbKind::Contend | VerbKind::Transfer => true,
        _ => false,
    }
}

/// Checks a CRD for use with its storage version.
pub fn manifest_problems(manifest: &Node, has_operator: bool) -> Vec<Problem> {
    let mut problems = self::manifest(manifest, None, has_operator);
    problems.extend(invalid_ca_bundle(manifest).filter(|_| !has_operator));
    problems
}

/// Reports a placeholder that an installer should have replaced. For an operator, kab replaces it.
fn invalid_ca_bundle(manifest: &Node) -> Option<Problem> {
    let bundle = manifest.at("/spec/conversion/webhook/clientConfig/caBundle")?.node;
    BASE64_STANDARD.decode(bundle.text()?.replace(['\r', '\n'], "")).err()?;
    let problem = bundle.problem("`caBundle` is not base64, so an API server rejects this CRD");
    Some(problem.help("remove this placeholder; the stored version needs no conversion webhook"))
}

/// Checks a CRD for use with the version `wanted`, or its storage version. Only an operator can
/// serve a conversion webhook.
fn manifest(manifest: &Node, wanted: Option<&Node>, has_operator: bool) -> Vec<Problem> {
    let found = |pointer: &str| manifest.at(pointer).map(|found| found.node);
    let is = |pointer: &str, wanted: &str| found(pointer).and_then(Node::text) == Some(wanted);
    if manifest.text().is_some() {
        let help = "write the name of the file in the scenario, under `entity.manifest`";
        return vec![manifest.problem("you cannot name a file here").help(help)];
    }
    if is_removed_version(manifest) {
        let place = found("/apiVersion").map_or_else(|| manifest.head(), Node::head);
        let message = "Kubernetes 1.22 removed `apiextensions.k8s.io/v1beta1`";
        return vec![Problem::new(place, message).help(
            "use the CRD of a newer release; a cluster older than 1.22 prints it as v1: \
             `kubectl get crd NAME -o yaml`",
        )];
    }
    if !is("/kind", "CustomResourceDefinition") || !is("/apiVersion", "apiextensions.k8s.io/v1") {
        let place = found("/kind").map_or_else(|| manifest.head(), Node::head);
        return vec![Problem::new(place, "this is not a CustomResourceDefinition").help(
            "a CRD starts with `apiVersion: apiextensions.k8s.io/v1` and `kind: \
             CustomResourceDefinition`; `kubectl get crd NAME -o yaml` prints one",
        )];
    }
    let mut problems = Vec::new();
    for pointer in ["/metadata/name", "/spec/group", "/spec/names/kind", "/spec/names/plural"] {
        if found(pointer).and_then(Node::text).is_none() {
            let name = pointer.trim_start_matches('/').replace('/', ".");
            problems.push(manifest.problem(format!("the CRD has no `{name}`")));
        }
    }
    let versions = found("/spec/versions").map(Node::items).unwrap_or_default();
    let is_true = |node: &Node, key: &str| node.get(key).is_some_and(|flag| flag.to_json() == true);
    let served = || versions.iter().filter(|version| is_true(version, "served"));
    let is_selected = |version: &Node| match wanted.and_then(Node::text) {
        Some(name) => version.text_at("name") == Some(name),
        None => is_true(version, "storage"),
    };
    if !served().any(is_selected) {
        let names = served().filter_map(|version| version.text_at("name"));
        problems.push(match wanted {
            Some(wanted) => wanted
                .problem("the CRD does not serve this version")
                .maybe_help(suggestion(wanted.text().unwrap_or_default(), names)),
            None => {
                let place = found("/spec/versions").map_or_else(|| manifest.head(), Node::head);
                Problem::new(place, "the CRD does not serve the version that it stores")
                    .help("select a version with `entity.version`")
            }
        });
    }
    // The stored version needs no conversion.
    let stored = versions.iter().find(|version| is_true(version, "storage"));
    let stored = stored.and_then(|version| version.text_at("name")).unwrap_or_default();
    let other = wanted.filter(|wanted| wanted.text() != Some(stored) && !has_operator);
    if let Some(other) = other.filter(|_| is("/spec/conversion/strategy", "Webhook")) {
        let message = "this version needs the CRD's conversion webhook, which is not there";
        let help =
            format!("use the stored version, `{stored}`, or add the `operator` that serves it");
        problems.push(other.problem(message).help(help));
    }
    problems
}

/// With the subresource, the API server ignores the status in a write of the object.
fn ignored_status(entity: &Node) -> Vec<Problem> {
    let has_subresource = || {
        serde_json::from_value::<Entity>(entity.to_shallow_json())
            .is_ok_and(|entity| entity.has_status_subresource())
    };
    let ignored = |part| {
        let status = entity.get(part)?.get("status")?;
        let help = "the CRD has a status subresource, so write it into `entity.status`, for a load with `resource: status`";
        has_subresource()
            .then(|| status.problem(format!("remove `status` from the {part}")).help(help))
    };
    ["template", "patch"].into_iter().filter_map(ignored).collect()
}

/// Checks the fields and placeholders of `part`: `template`, `patch` or `status`.
fn template(part: &str, node: &Node) -> Vec<Problem> {
    let mut problems = Vec::new();
    let keys: &[&str] = if part == "status" { &[] } else { &["apiVersion", "kind"] };
    for key in keys {
        problems.extend(node.get(key).map(|field| {
            let help = "kab takes it from the manifest";
            field.problem(format!("remove `{key}` from the {part}")).help(help)
        }));
    }
    let metadata = node.get("metadata").filter(|_| part != "status");
    for (key, field) in metadata.map(Node::entries).unwrap_or_default() {
        if !["labels", "annotations"].contains(&key.name.as_str()) {
            let message = format!("a {part} cannot contain `{}`", key.name);
            let place = KeyedNode { key: Some(key), node: field }.head();
            let help = "of the metadata, you can set only `labels` and `annotations`";
            problems.push(Problem::new(place, message).help(help));
        }
    }
    let mut has_text = false;
    visit_strings(node, &mut |text, place| {
        let (found, mistakes) = pieces(text);
        has_text |= found.contains(&Piece::Text);
        problems.extend(mistakes.into_iter().map(|mistake| {
            Problem::new(place(mistake.at), mistake.message).maybe_help(mistake.help)
        }));
    });
    misplaced_repeats(node, false, &mut problems);
    if part == "template" && !has_text {
        problems.push(
            node.problem("the template has no `{text}`")
                .help("put \"{text}\" into a field or an annotation; `payload` sets its size"),
        );
    }
    problems
}

/// Calls `visit` with each string and key in `node`, and a function that locates its substrings.
/// Skips `{oneOf}` and `{repeat}` keys.
fn visit_strings(node: &Node, visit: &mut impl FnMut(&str, &dyn Fn(Range<usize>) -> Place)) {
    match &node.data {
        Data::String(text) => visit(text, &|part| substring::place(node, part)),
        Data::List(items) => items.iter().for_each(|item| visit_strings(item, visit)),
        Data::Map(entries) => {
            let is_plain =
                node.to_json().as_object().is_some_and(|map| matches!(form(map), Form::Fields(_)));
            for (key, below) in entries {
                if is_plain {
                    visit(&key.name, &|_| key.place.clone());
                }
                visit_strings(below, visit);
            }
        }
        _ => {}
    }
}

/// Reports `{repeat}` outside a list.
fn misplaced_repeats(node: &Node, in_list: bool, problems: &mut Vec<Problem>) {
    let json = node.to_json();
    if !in_list && matches!(json.as_object().map(form), Some(Form::Repeat(..))) {
        let message = "only an item of a list can be repeated";
        let help = "write it as a list item: - \"{repeat:1..5}\": ITEM";
        problems.push(node.problem(message).help(help));
    }
    node.items().iter().for_each(|item| misplaced_repeats(item, true, problems));
    node.entries().iter().for_each(|(_, below)| misplaced_repeats(below, false, problems));
}

/// Reports a step that needs a component that `bare` does not have. The plan checks the targets of faults.
fn missing_component(step: &StepView<'_>) -> Option<Problem> {
    let (verb, node) = step.verb?;
    let field = |node: &Node, key: &str, values: &[&str]| {
        let value = node.get(key)?;
        value.text().is_some_and(|text| values.contains(&text)).then(|| value.head())
    };
    // Beside other systems, `via` keeps its default.
    let uses_default_gateway = node.get("via").is_none() && step.is_for(BARE);
    let (place, what, help) = match verb {
        VerbKind::Load | VerbKind::Request | VerbKind::Boundary if uses_default_gateway => {
            (node.head(), "gateway", "add `via: apiserver`")
        }
        VerbKind::Transfer if step.is_for(BARE) => {
            (node.head(), "gateway", "transfers need a system with Todos, such as `hardened`")
        }
        VerbKind::Load | VerbKind::Request | VerbKind::Boundary => {
            if let Some(place) = field(node, "as", &["gateway", "informer"]) {
                (place, "app, and no account of one", "remove `as`, or write `as: load`")
            } else {
                (field(node, "via", &["gateway"])?, "gateway", "leave `via` out")
            }
        }
        VerbKind::Search => {
            (field(node.get("load")?, "via", &["gateway"])?, "gateway", "leave `via` out")
        }
        VerbKind::Subscribe => (
            field(node, "client", &["informer"])?,
            "informer",
            "write `client: raw` for plain watches, or `client: runtime` for those of the kube-rs \
             library",
        ),
        _ => return None,
    };
    Some(Problem::new(place, format!("the system `bare` has no {what}")).help(help))
}

#[cfg(test)]
mod tests {
    use crate::testing::{load_errors, scenario};

    #[test]
    fn a_step_can_need_the_gateway_without_naming_it() {
        for (systems, step, is_rejected) in [
            ("bare", "transfer: { clients: 2 }", true),
            ("naive", "transfer: { clients: 2 }", false),
            ("bare, naive", "request: { path: /a }", true),
            ("bare, naive", "request: { path: /a }, systems: [naive]", false),
            ("bare", "request: { path: /a }", false),
        ] {
            let errors = load_errors(scenario(&format!(
                "systems: [{systems}], steps: [{{ name: s, {step} }}]"
            )));
            assert_eq!(
                errors.contains("has no gateway"),
                is_rejected,
                "{systems}, {step}: {errors}"
            );
        }
    }

    #[test]
    fn a_template_can_have_a_status_only_without_the_subresource() {
        let errors = |subresources: &str| {
            let entity = crate::testing::entity("", "")
                .replace("template: {", "template: { status: { speed: 1 },")
                .replace("storage: true,", &format!("storage: true, subresources: {subresources},"))
                .replace(
                    "openAPIV3Schema: {",
                    "openAPIV3Schema: { x-kubernetes-preserve-unknown-fields: true,",
                );
            load_errors(scenario(&format!(
                "{entity}, steps: [{{ name: s, seed: {{ count: 1 }} }}]"
            )))
        };
        assert_eq!(errors("{}"), "");
        assert!(errors("{ status: {} }").contains("remove `status` from the template"));
    }
}
