//! Files that a scenario names become part of it: a report or a resumed run has the
//! scenario's text, and nothing else.

mod kustomize;
mod series;

use std::path::Path;
use std::sync::Arc;

use serde_json::{Value, json};

use crate::entity::{choose, clean, definitions};
use crate::lists::items;
use crate::problem::Problem;
use crate::read::{read_manifests, yaml_files};
use crate::source::Source;
use crate::tree::Node;
use crate::{parameters, renamed, yaml};

/// Where a scenario may name files, below each step.
const OBJECTS: [&str; 2] = ["access/objects", "apply/manifests"];

/// What a file contains.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Content {
    /// A CRD, alone or among other manifests.
    Definition,
    /// Manifests to apply; also a folder of them.
    Objects,
    /// Rates over time, as CSV.
    Series,
}

/// Puts the files that the scenario in `text`, read from `path`, refers to in the place of their
/// names: in the tree `root` as they are, and in the text as JSON, which is YAML. What is wrong with
/// them comes back, as errors and warnings.
pub fn embed(
    root: &mut Node,
    text: &mut String,
    path: Option<&Path>,
    sets: &[String],
) -> Vec<Problem> {
    let named = named(root);
    if named.is_empty() {
        return Vec::new();
    }
    // `--set` may choose what is read from a file. What is wrong with it is told when it is applied.
    let mut chosen = root.clone();
    renamed::settle(&mut chosen);
    parameters::apply(&mut chosen, sets);
    let mut problems = Vec::new();
    let mut found = Vec::new();
    for (pointer, content) in named {
        let Some(slot) = root.at(&pointer).map(|found| found.node.clone()) else { continue };
        // Where `--set` replaces all of it, only the scenario says how to read the file.
        let same = chosen.at(&pointer).is_some_and(|found| found.node.text() == slot.text());
        let from = if same { &chosen } else { &*root };
        match contents(from, &pointer, &slot, content, path, &mut problems) {
            Ok(node) => found.push((pointer, slot, node)),
            Err(wrong) => problems.extend(wrong),
        }
    }
    // From the end on, so that the places of the others stay right.
    found.sort_by_key(|(_, slot, _)| std::cmp::Reverse(slot.place.range().start));
    for (pointer, slot, node) in found {
        // The tree was read from the text without its byte order mark.
        let mark = if text.starts_with('\u{feff}') { '\u{feff}'.len_utf8() } else { 0 };
        let start = slot.place.range().start + mark;
        let name = start..start + written(slot.place.text());
        text.replace_range(name, &node.to_json().to_string());
        if let Some(place) = root.at_mut(&pointer) {
            *place = node;
        }
    }
    problems
}

/// Files that `--set` names: a run keeps those that the scenario names.
pub fn unread(root: &Node) -> Vec<Problem> {
    let named = named(root).into_iter().filter(|(_, content)| *content != Content::Definition);
    let problem = |(pointer, _): (String, Content)| {
        let place = root.at(&pointer)?.node.place.clone();
        let help = "write the name of the file in the scenario";
        Some(Problem::new(place, "you cannot name a file here").help(help))
    };
    named.filter_map(problem).collect()
}

/// Where `root` names files.
fn named(root: &Node) -> Vec<(String, Content)> {
    let is_name = |pointer: &str| root.at(pointer).is_some_and(|found| found.node.text().is_some());
    let mut all = vec![("/spec/entity/manifest".to_owned(), Content::Definition)];
    let steps = root.at("/spec/steps").map_or(0, |steps| steps.node.items().len());
    for step in 0..steps {
        let step = format!("/spec/steps/{step}");
        all.push((format!("{step}/load/arrivals/replay/series"), Content::Series));
        all.extend(OBJECTS.iter().flat_map(|objects| each(root, format!("{step}/{objects}"))));
    }
    all.extend(each(root, "/spec/operator/manifests".to_owned()));
    all.retain(|(pointer, _)| is_name(pointer));
    all
}

/// The items of the list of manifests at `pointer`.
fn each(root: &Node, pointer: String) -> impl Iterator<Item = (String, Content)> + use<> {
    let count = root.at(&pointer).map_or(0, |objects| objects.node.items().len());
    (0..count).map(move |at| (format!("{pointer}/{at}"), Content::Objects))
}

/// What the file contains that `slot`, at `pointer` in `root`, names.
fn contents(
    root: &Node,
    pointer: &str,
    slot: &Node,
    content: Content,
    path: Option<&Path>,
    warnings: &mut Vec<Problem>,
) -> Result<Node, Vec<Problem>> {
    let place = slot.place.clone();
    let Some(path) = path else {
        let message = "this scenario was not read from a folder, so kab cannot find the file";
        let help = match content {
            Content::Definition => "write the whole CRD under `manifest`",
            Content::Objects => "write the whole object here",
            Content::Series => "write the points of the series here",
        };
        return Err(vec![Problem::new(place, message).help(help)]);
    };
    let file = path.parent().unwrap_or(Path::new("")).join(slot.text().unwrap_or_default());
    match content {
        Content::Definition => {
            let found = definitions(&source(&file, slot)?)?;
            let name = root.at("/spec/entity/name").map(|found| found.node);
            let mut node =
                choose(found, name, &place, "entity.name").map_err(|problem| vec![problem])?;
            clean(&mut node);
            Ok(node)
        }
        Content::Objects => {
            let sources = match file.is_dir() {
                true if kustomize::is_kustomization(&file) => vec![built(&file, slot)?],
                true => {
                    let files = yaml_files(&file).into_iter().map(|name| file.join(name));
                    files.map(|file| source(&file, slot)).collect::<Result<_, _>>()?
                }
                false => vec![source(&file, slot)?],
            };
            let mut objects = Vec::new();
            for source in &sources {
                objects.extend(manifests(source)?);
            }
            if objects.is_empty() {
                return Err(vec![Problem::new(place, "there are no manifests in this folder")]);
            }
            let list = json!({ "apiVersion": "v1", "kind": "List", "items": objects });
            Ok(Node::from_json(&list, &place))
        }
        Content::Series => {
            let replay = pointer.strip_suffix("/series").and_then(|replay| root.at(replay));
            let points =
                series::points(&source(&file, slot)?, replay.map(|found| found.node), warnings);
            Ok(Node::from_json(&points.map_err(|problem| vec![problem])?, &place))
        }
    }
}

/// The file at `path`, which `slot` names.
fn source(path: &Path, slot: &Node) -> Result<Arc<Source>, Vec<Problem>> {
    let name = path.display().to_string();
    read_manifests(path).map(|text| Source::new(name.clone(), text)).map_err(|problem| {
        let message = format!("cannot read {name}: {problem}");
        let help = "name a file relative to the folder of the scenario";
        vec![Problem::new(slot.place.clone(), message).help(help)]
    })
}

/// What kustomize makes of `folder`, which `slot` names.
fn built(folder: &Path, slot: &Node) -> Result<Arc<Source>, Vec<Problem>> {
    let name = folder.display();
    let text = kustomize::build(folder).map_err(|why| {
        let message = format!("cannot build {name} with kustomize: {why}");
        vec![Problem::new(slot.place.clone(), message)]
    })?;
    Ok(Source::new(format!("{name} (kustomize)"), text))
}

/// The objects in `source`.
fn manifests(source: &Arc<Source>) -> Result<Vec<Value>, Vec<Problem>> {
    let (documents, problems) = yaml::parse_all(source);
    if !problems.is_empty() {
        return Err(problems);
    }
    Ok(documents.into_iter().flat_map(items).map(|object| object.to_json()).collect())
}

/// How many bytes of `text` are the name, quotes included: of a quoted one, the parser counts a
/// comment behind it in.
fn written(text: &str) -> usize {
    let quote = text.chars().next().filter(|c| ['"', '\''].contains(c));
    let end = quote.and_then(|quote| text[1..].find(quote)).map(|end| end + 2);
    end.unwrap_or(text.trim_end().len())
}
