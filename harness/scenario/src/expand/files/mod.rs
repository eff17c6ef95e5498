//! Embeds the files that a scenario refers to (CRDs, manifests, rates) in the scenario itself.
//! Reports and resumed runs have only the scenario's text, so it must be self-contained.

mod series;

use std::path::Path;

use serde_json::json;

use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::{Place, Source};
use crate::expand::parameters;
use crate::model::is_role_or_binding;
use crate::parse::anchors::AliasBudget;
use crate::parse::built_in;
use crate::parse::crd::{choose, clean, definitions, definitions_in_folder, share_schemas};
use crate::parse::objects::{NO_SUBFOLDERS, objects, sources};
use crate::parse::read::read_manifests;
use crate::parse::tree::Node;
use crate::parse::{renamed, yaml};

/// The lists in a step whose items can be file names.
const OBJECTS: [&str; 2] = ["access/objects", "apply/manifests"];

/// The expected content of a referenced file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Content {
    /// A CRD, alone or among other manifests; also a folder of them.
    Definition,
    /// Manifests to apply; also a folder of them.
    Objects,
    /// Manifests of which only the roles and bindings count.
    Roles,
    /// Rates over time, as CSV.
    Series,
}

/// Replaces each file name with the file's content, both in `root` and, as JSON, in `text`. Names
/// are relative to the scenario's `path`. Returns errors and warnings.
pub fn embed(
    root: &mut Node,
    text: &mut String,
    path: Option<&Path>,
    sets: &[String],
) -> Vec<Problem> {
    let file_references = file_references(root);
    if file_references.is_empty() {
        return Vec::new();
    }
    // `--set` can select a CRD or a column, so apply it to a copy. Its errors are reported later.
    let mut chosen = root.clone();
    renamed::normalize(&mut chosen);
    parameters::apply(&mut chosen, sets);
    let mut problems = Vec::new();
    let mut found = Vec::new();
    let mut budget = AliasBudget::default();
    for (pointer, content) in file_references {
        let Some(slot) = root.at(&pointer).map(|found| found.node.clone()) else { continue };
        // If `--set` replaces the file name itself, read the file with the scenario's own options.
        let same = chosen.at(&pointer).is_some_and(|found| found.node.text() == slot.text());
        let from = if same { &chosen } else { &*root };
        match contents(from, &pointer, &slot, content, path, &mut problems, &mut budget) {
            Ok(node) => found.push((pointer, slot, node)),
            Err(errors) => problems.extend(errors),
        }
    }
    // The tree was read from the text without its byte order mark.
    let mark = if text.starts_with('\u{feff}') { '\u{feff}'.len_utf8() } else { 0 };
    // With aliases, one file name in the text can stand for several values.
    let rewrite_all = yaml::has_anchors_or_tags(&text[mark..]);
    // Replace from the end, so that earlier offsets stay valid.
    found.sort_by_key(|(_, slot, _)| std::cmp::Reverse(slot.place.range().start));
    for (pointer, slot, node) in found {
        if !rewrite_all {
            let start = slot.place.range().start + mark;
            let name = start..start + name_len(slot.place.text());
            text.replace_range(name, &node.to_json().to_string());
        }
        if let Some(place) = root.at_mut(&pointer) {
            *place = node;
        }
    }
    if rewrite_all {
        *text = format!("{:#}\n", root.to_json());
    }
    problems
}

/// Reports file names that `--set` introduced. They cannot be embedded in the stored text.
pub fn names_from_set(root: &Node) -> Vec<Problem> {
    let file_references =
        file_references(root).into_iter().filter(|(_, content)| *content != Content::Definition);
    let problem = |(pointer, _): (String, Content)| {
        let place = root.at(&pointer)?.node.place.clone();
        let help = "write the name of the file in the scenario";
        Some(Problem::new(place, "you cannot name a file here").help(help))
    };
    file_references.filter_map(problem).collect()
}

/// Returns the JSON pointer and content type of each file name in `root`.
fn file_references(root: &Node) -> Vec<(String, Content)> {
    let is_name = |pointer: &str| root.at(pointer).is_some_and(|found| found.node.text().is_some());
    let mut all = vec![("/spec/entity/manifest".to_owned(), Content::Definition)];
    let steps = root.at("/spec/steps").map_or(0, |steps| steps.node.items().len());
    for step in 0..steps {
        let step = format!("/spec/steps/{step}");
        all.push((format!("{step}/load/arrivals/replay/series"), Content::Series));
        all.extend(
            OBJECTS.iter().flat_map(|objects| manifest_pointers(root, format!("{step}/{objects}"))),
        );
    }
    all.extend(manifest_pointers(root, "/spec/operator/manifests".to_owned()));
    let roles = manifest_pointers(root, "/spec/entity/roles".to_owned());
    all.extend(roles.map(|(pointer, _)| (pointer, Content::Roles)));
    for (index, remedy) in root.items_at("/spec/remedies").iter().enumerate() {
        for (key, _) in remedy.entries_of("set") {
            let pointer = format!("/spec/remedies/{index}/set/{}", key.name);
            let path = key.name.replace('.', "/");
            if path == "entity/manifest" {
                all.push((pointer, Content::Definition));
            } else if path == "entity" {
                all.push((format!("{pointer}/manifest"), Content::Definition));
            } else if path == "operator/manifests" || OBJECTS.iter().any(|end| path.ends_with(end))
            {
                all.extend(manifest_pointers(root, pointer));
            }
        }
    }
    all.retain(|(pointer, _)| is_name(pointer));
    all
}

/// The items of the list of manifests at `pointer`.
fn manifest_pointers(
    root: &Node,
    pointer: String,
) -> impl Iterator<Item = (String, Content)> + use<> {
    let count = root.at(&pointer).map_or(0, |objects| objects.node.items().len());
    (0..count).map(move |at| (format!("{pointer}/{at}"), Content::Objects))
}

/// Reads and parses the file named by `slot`, the node at `pointer`.
fn contents(
    root: &Node,
    pointer: &str,
    slot: &Node,
    content: Content,
    path: Option<&Path>,
    warnings: &mut Vec<Problem>,
    budget: &mut AliasBudget,
) -> Result<Node, Vec<Problem>> {
    let place = slot.place.clone();
    let name = slot.text().unwrap_or_default();
    let Some(path) = path else {
        if let Some(text) = built_in::manifest(name) {
            let source = Source::new(name, text);
            match content {
                Content::Definition => return definition(root, slot, definitions(&source)?),
                Content::Objects | Content::Roles => {
                    return Ok(list(&objects(&source, false, budget)?, content, &place));
                }
                Content::Series => {}
            }
        }
        let message = "this scenario was not read from a folder, so kab cannot find the file";
        let help = match content {
            Content::Definition => "write the whole CRD under `manifest`",
            Content::Objects | Content::Roles => "write the whole object here",
            Content::Series => "write the points of the series here",
        };
        return Err(vec![Problem::new(place, message).help(help)]);
    };
    let folder = path.parent().unwrap_or(Path::new(""));
    let file = folder.join(name);
    let unreadable = |problem: Problem| {
        // The problem itself points at the file in the folder.
        if file.is_dir() && content != Content::Series {
            return vec![problem];
        }
        let message = format!("cannot read {}: {problem}", file.display());
        let help = "name a file relative to the folder of the scenario";
        vec![Problem::new(place.clone(), message).help(help)]
    };
    let none_in_folder = |message| vec![Problem::new(place.clone(), message).help(NO_SUBFOLDERS)];
    match content {
        Content::Definition => {
            let found = match &sources(&file).map_err(unreadable)?[..] {
                [source] if !file.is_dir() => definitions(source)?,
                sources => definitions_in_folder(sources)?,
            };
            if found.is_empty() {
                return Err(none_in_folder("there is no CRD in this folder"));
            }
            definition(root, slot, found)
        }
        Content::Objects | Content::Roles => {
            let mut found = Vec::new();
            for source in sources(&file).map_err(unreadable)? {
                found.extend(objects(&source, file.is_dir(), budget)?);
            }
            if found.is_empty() {
                return Err(none_in_folder("there are no manifests in this folder"));
            }
            Ok(list(&found, content, &place))
        }
        Content::Series => {
            let replay = pointer.strip_suffix("/series").and_then(|replay| root.at(replay));
            let text = read_manifests(&file).map_err(unreadable)?;
            let source = Source::new(file.display().to_string(), text);
            let points = series::points(&source, replay.map(|found| found.node), warnings);
            Ok(Node::from_json(&points.map_err(|problem| vec![problem])?, &place))
        }
    }
}

fn list(objects: &[Node], content: Content, place: &Place) -> Node {
    let mut items: Vec<_> = objects.iter().map(Node::to_json).collect();
    if content == Content::Roles {
        items.retain(is_role_or_binding);
    }
    Node::from_json(&json!({ "apiVersion": "v1", "kind": "List", "items": items }), place)
}

/// The CRD among `found` that the scenario's `entity` selects.
fn definition(root: &Node, slot: &Node, found: Vec<Node>) -> Result<Node, Vec<Problem>> {
    let name = root.at("/spec/entity/name").map(|found| found.node);
    let mut node =
        choose(found, name, &slot.place, "entity.name").map_err(|problem| vec![problem])?;
    clean(&mut node);
    share_schemas(&mut node);
    Ok(node)
}

/// Returns the length of the file name, with quotes. The parser's span of a quoted string can
/// include a trailing comment.
fn name_len(text: &str) -> usize {
    let quote = text.chars().next().filter(|c| ['"', '\''].contains(c));
    let end = quote.and_then(|quote| text[1..].find(quote)).map(|end| end + 2);
    end.unwrap_or(text.trim_end().len())
}
