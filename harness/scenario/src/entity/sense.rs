//! The bare apiserver has an entity of one's own, and nothing that only the
//! reference system has.

use std::ops::Range;

use crate::inside;
use crate::problem::Problem;
use crate::source::Place;
use crate::steps::load;
use crate::suggest::suggestion;
use crate::system::ProcessKind;
use crate::tree::{Data, Found, Key, Node};
use crate::view::StepView;

use super::definitions::is_removed_version;
use super::placeholder::{Form, Piece, form, pieces};

/// The system without a gateway, a webhook or an informer.
const BARE: &str = "bare";

/// What else `spec` may say of systems, and none of it of this one.
const OF_SYSTEMS: [&str; 4] = ["defects", "instances", "deployedBy", "toleratedExits"];

/// What apps are called, and only apps may die.
const APPS: [&str; 6] = ["gateway", "webhook", "informer", "operator", "relay", "consumer"];

/// Says of each step what goes without saying where nobody but the apiserver can
/// be asked, and nothing but its watch streams can be heard.
pub fn settle(root: &mut Node) {
    let systems = root.at("/spec/systems").map(|found| found.node.items());
    if !systems.is_some_and(|all| matches!(all, [one] if one.text() == Some(BARE))) {
        return;
    }
    let steps = root.get_mut("spec").and_then(|spec| spec.get_mut("steps"));
    let Some(Data::List(steps)) = steps.map(|steps| &mut steps.data) else { return };
    for step in steps {
        for verb in ["load", "request", "boundary"] {
            step.get_mut(verb).into_iter().for_each(|node| default(node, "via", "apiserver"));
        }
        step.get_mut("subscribe").into_iter().for_each(|node| default(node, "client", "raw"));
        if let Some(search) = step.get_mut("search") {
            if search.get("load").is_none() {
                put(search, "load", Data::Map(Vec::new()));
            }
            search.get_mut("load").into_iter().for_each(|node| default(node, "via", "apiserver"));
        }
    }
}

fn default(node: &mut Node, key: &str, value: &str) {
    if node.get(key).is_none() {
        put(node, key, Data::String(value.to_owned()));
    }
}

fn put(node: &mut Node, key: &str, data: Data) {
    let place = node.place.clone();
    if let Data::Map(entries) = &mut node.data {
        let name = key.to_owned();
        entries.push((Key { name, place: place.clone() }, Node { place, data }));
    }
}

/// What makes no sense in the entity of the document `root`, whose steps are
/// `steps`, and in what is asked of it.
pub fn problems(root: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let Some(spec) = root.get("spec") else { return Vec::new() };
    let systems = spec.get("systems").map(Node::items).unwrap_or_default();
    let bare = systems.iter().find(|system| system.text() == Some(BARE));
    let entity = spec.get("entity");
    let Some(bare) = bare else {
        let message = "this system stores Todos, not your own objects";
        let place = |entity: &Node| spec.get("systems").map_or_else(|| entity.head(), Node::head);
        let help = "write `systems: [bare]`: only the API server, with your CRD";
        return entity.map(|e| Problem::new(place(e), message).help(help)).into_iter().collect();
    };
    let has_operator = spec.get("operator").is_some();
    let mut problems = Vec::new();
    if entity.is_none() && steps.iter().any(needs_entity) {
        problems.push(
            Problem::new(bare.head(), "a step writes or watches objects, and there is no `entity`")
                .help("add `entity`, with the manifest of a CRD and a template"),
        );
    }
    // Without an entity, each system has only the objects that its steps create.
    if systems.len() > 1 && (entity.is_some() || has_operator) {
        let message = "the system `bare` cannot be combined with other systems";
        problems.push(
            Problem::new(bare.head(), message)
                .help("the others store other objects; write a separate scenario"),
        );
    }
    // An operator and the API server may exit, too.
    let exits = spec.get("toleratedExits").map(Node::items).unwrap_or_default();
    let others_exit =
        has_operator || exits.iter().all(|kind| kind.text() == Some(ProcessKind::Apiserver.name()));
    let of_systems =
        OF_SYSTEMS.into_iter().filter(|name| !others_exit || *name != "toleratedExits");
    for name in of_systems {
        let said = spec.get(name).filter(|said| said.to_json() != 1 && said.text() != Some("lab"));
        problems.extend(said.map(|said| {
            Problem::new(said.head(), format!("`{name}` needs a system with applications"))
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
        for part in ["template", "patch", "status"] {
            problems.extend(entity.get(part).into_iter().flat_map(|node| template(part, node)));
        }
    }
    problems.extend(steps.iter().filter_map(|step| absent(step, has_operator)));
    problems
}

/// Whether `step` is about the system's own entity.
fn needs_entity(step: &StepView<'_>) -> bool {
    let Some((verb, node)) = step.verb else { return false };
    match verb {
        "load" | "seed" | "subscribe" => load::resource(node) == "entity",
        "search" => node.get("load").is_none_or(|load| load::resource(load) == "entity"),
        "check" | "contend" | "transfer" => true,
        _ => false,
    }
}

/// What is wrong with the CRD `manifest`, for its stored version.
pub fn manifest_problems(manifest: &Node) -> Vec<Problem> {
    self::manifest(manifest, None, false)
}

/// What is wrong with the CRD `manifest`, for the version `wanted` or the stored one. An operator may serve
/// its conversion webhook.
fn manifest(manifest: &Node, wanted: Option<&Node>, has_operator: bool) -> Vec<Problem> {
    let found = |pointer: &str| manifest.at(pointer).map(|found| found.node);
    let is = |pointer: &str, wanted: &str| found(pointer).and_then(Node::text) == Some(wanted);
    if manifest.text().is_some() {
        let help = "write the name of the file in the scenario, under `entity.manifest`";
        return vec![Problem::new(manifest.head(), "you cannot name a file here").help(help)];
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
            problems.push(Problem::new(manifest.head(), format!("the CRD has no `{name}`")));
        }
    }
    let versions = found("/spec/versions").map(Node::items).unwrap_or_default();
    let says = |node: &Node, key: &str| node.get(key).is_some_and(|flag| flag.to_json() == true);
    let served = || versions.iter().filter(|version| says(version, "served"));
    let there = |version: &Node| match wanted.and_then(Node::text) {
        Some(name) => version.text_at("name") == Some(name),
        None => says(version, "storage"),
    };
    if !served().any(there) {
        let names = served().filter_map(|version| version.text_at("name"));
        problems.push(match wanted {
            Some(wanted) => Problem::new(wanted.head(), "the CRD does not serve this version")
                .maybe_help(suggestion(wanted.text().unwrap_or_default(), names)),
            None => {
                let place = found("/spec/versions").map_or_else(|| manifest.head(), Node::head);
                Problem::new(place, "the CRD does not serve the version that it stores")
                    .help("select a version with `entity.version`")
            }
        });
    }
    // The stored version needs no conversion.
    let stored = versions.iter().find(|version| says(version, "storage"));
    let stored = stored.and_then(|version| version.text_at("name")).unwrap_or_default();
    let other = wanted.filter(|wanted| wanted.text() != Some(stored) && !has_operator);
    if let Some(other) = other.filter(|_| is("/spec/conversion/strategy", "Webhook")) {
        let message = "this version needs the CRD's conversion webhook, which is not there";
        let help =
            format!("use the stored version, `{stored}`, or add the `operator` that serves it");
        problems.push(Problem::new(other.head(), message).help(help));
    }
    problems
}

/// What cannot be written into an object by `part`, which is `node`.
fn template(part: &str, node: &Node) -> Vec<Problem> {
    let mut problems = Vec::new();
    let keys: &[&str] = if part == "status" { &[] } else { &["apiVersion", "kind", "status"] };
    for key in keys {
        problems.extend(node.get(key).map(|said| {
            let help = match *key {
                "status" => "write it into `entity.status`, for a load with `resource: status`",
                _ => "kab takes it from the manifest",
            };
            Problem::new(said.head(), format!("remove `{key}` from the {part}")).help(help)
        }));
    }
    let metadata = node.get("metadata").filter(|_| part != "status");
    for (key, said) in metadata.map(Node::entries).unwrap_or_default() {
        if !["labels", "annotations"].contains(&key.name.as_str()) {
            let message = format!("a {part} cannot contain `{}`", key.name);
            let place = Found { key: Some(key), node: said }.head();
            let help = "of the metadata, you can set only `labels` and `annotations`";
            problems.push(Problem::new(place, message).help(help));
        }
    }
    let mut sized = false;
    texts_in(node, &mut |text, place| {
        let (found, mistakes) = pieces(text);
        sized |= found.contains(&Piece::Text);
        problems.extend(mistakes.into_iter().map(|mistake| {
            Problem::new(place(mistake.at), mistake.message).maybe_help(mistake.help)
        }));
    });
    misplaced(node, false, &mut problems);
    if part == "template" && !sized {
        problems.push(
            Problem::new(node.head(), "the template has no `{text}`")
                .help("put \"{text}\" into a field or an annotation; `payload` sets its size"),
        );
    }
    problems
}

/// Hands `to` each text in `node`, with the places of its parts. A key that stands for other values
/// is no text.
fn texts_in(node: &Node, to: &mut impl FnMut(&str, &dyn Fn(Range<usize>) -> Place)) {
    match &node.data {
        Data::String(text) => to(text, &|part| inside::place(node, part)),
        Data::List(items) => items.iter().for_each(|item| texts_in(item, to)),
        Data::Map(entries) => {
            let stands_for_itself =
                node.to_json().as_object().is_some_and(|map| matches!(form(map), Form::Fields(_)));
            for (key, below) in entries {
                if stands_for_itself {
                    to(&key.name, &|_| key.place.clone());
                }
                texts_in(below, to);
            }
        }
        _ => {}
    }
}

/// Items to repeat that are in no list.
fn misplaced(node: &Node, in_list: bool, problems: &mut Vec<Problem>) {
    let json = node.to_json();
    if !in_list && matches!(json.as_object().map(form), Some(Form::Repeat(..))) {
        let message = "only an item of a list can be repeated";
        let help = "write it as a list item: - \"{repeat:1..5}\": ITEM";
        problems.push(Problem::new(node.head(), message).help(help));
    }
    node.items().iter().for_each(|item| misplaced(item, true, problems));
    node.entries().iter().for_each(|(_, below)| misplaced(below, false, problems));
}

/// What `step` asks of a part that is not there. The user's own operator may be.
fn absent(step: &StepView<'_>, has_operator: bool) -> Option<Problem> {
    let (verb, node) = step.verb?;
    let said = |node: &Node, key: &str, values: &[&str]| {
        let value = node.get(key)?;
        value.text().is_some_and(|text| values.contains(&text)).then(|| value.head())
    };
    let (place, what, help) = match verb {
        "load" | "request" | "boundary" => {
            if let Some(place) = said(node, "as", &["gateway", "informer"]) {
                (place, "app, and no account of one", "remove `as`, or write `as: load`")
            } else {
                (said(node, "via", &["gateway"])?, "gateway", "leave `via` out")
            }
        }
        "search" => (said(node.get("load")?, "via", &["gateway"])?, "gateway", "leave `via` out"),
        "subscribe" => (
            said(node, "client", &["informer"])?,
            "informer",
            "write `client: raw` for plain watches, or `client: runtime` for those of the kube-rs \
             library",
        ),
        "fault" => {
            let (key, process) = node.entries().first()?;
            let name = process.text().unwrap_or("subscriber");
            let is_app = key.name == "subscriber"
                || APPS.iter().any(|app| name.split('-').any(|part| part == *app));
            if has_operator && name == "operator" {
                return None;
            }
            let help = "this system has only `etcd` and `kube-apiserver`";
            return is_app.then(|| {
                let message = format!("the system `bare` has no `{name}`");
                Problem::new(process.head(), message).help(help)
            });
        }
        _ => return None,
    };
    Some(Problem::new(place, format!("the system `bare` has no {what}")).help(help))
}
