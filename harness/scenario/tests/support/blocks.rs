//! Extracts the fenced code blocks of the manual, so that tests can run them. After the language, a
//! block has either a file name (`title="smallest.yaml"`) or the kind of fragment (`steps`).

use std::fs;
use std::path::Path;

const DOCS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs");

/// A fenced block.
pub struct Block {
    /// Page and line number.
    pub place: String,
    /// The rest of the opening line, after the language.
    pub info: String,
    pub text: String,
}

impl Block {
    /// Returns the file name, if the block is a whole file.
    pub fn title(&self) -> Option<&str> {
        self.info.strip_prefix("title=\"")?.strip_suffix('"')
    }
}

/// The file names of the manual's pages.
pub fn pages() -> Vec<String> {
    let names = fs::read_dir(DOCS).unwrap().map(|entry| entry.unwrap().file_name());
    names.map(|name| name.into_string().unwrap()).filter(|name| name.ends_with(".md")).collect()
}

/// The blocks of `language` in all pages.
pub fn examples(language: &str) -> Vec<Block> {
    pages().iter().flat_map(|page| blocks(page, language)).collect()
}

/// The blocks of `language` in the page with this file name.
pub fn blocks(page: &str, language: &str) -> Vec<Block> {
    let markdown = fs::read_to_string(format!("{DOCS}/{page}")).unwrap();
    blocks_in(&markdown, &format!("docs/{page}"), language)
}

pub fn blocks_in(markdown: &str, file: &str, language: &str) -> Vec<Block> {
    let mut found = Vec::new();
    let mut lines = markdown.lines().zip(1..);
    while let Some((line, number)) = lines.next() {
        let Some(info) = line.strip_prefix("```") else { continue };
        let text = lines.by_ref().map(|(line, _)| line).take_while(|line| *line != "```");
        let text: String = text.map(|line| format!("{line}\n")).collect();
        let (of, info) = info.split_once(' ').unwrap_or((info, ""));
        if of == language {
            found.push(Block { place: format!("{file}:{number}"), info: info.to_owned(), text });
        }
    }
    found
}

/// Adds the files that examples name without showing them, to a `folder` that has those which they show.
pub fn add_project_files(folder: &Path) {
    fs::copy(folder.join("coupon-crd.yaml"), folder.join("coupon-crd-next.yaml")).unwrap();
    let roles = folder.join("config/default");
    fs::create_dir_all(&roles).unwrap();
    let account = "apiVersion: v1\nkind: ServiceAccount\nmetadata: { name: manager }\n";
    fs::write(roles.join("account.yaml"), account).unwrap();
}

/// Default fields that complete a fragment, unless it sets them itself.
const DEFAULTS: [(&str, &str); 4] = [
    ("question", "question: Is this fragment right?\n"),
    ("systems", "systems: [naive, hardened]\n"),
    (
        "steps",
        "\
steps:
  - name: listen
    subscribe: { count: 1 }
  - name: fill
    seed: { count: 200 }
  - name: write
    load: { rate: 40/s, duration: 20s }
  - name: stored
    check: { stored: write }
",
    ),
    (
        "claims",
        "\
claims:
  - { id: some, statement: Some are written., confirmed: write.ops.ok > 0, refuted: write.ops.ok == 0 }
",
    ),
];

/// An entity whose CRD allows any field, up to its template.
const ENTITY: &str = "\
systems: [bare]
entity:
  manifest:
    apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: { name: orders.example.com }
    spec:
      group: example.com
      scope: Namespaced
      names: { plural: orders, kind: Order }
      versions:
        - name: v1
          served: true
          storage: true
          schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } }
  template:
    metadata: { annotations: { example.com/note: \"{text}\" } }
";

fn indented(text: &str) -> String {
    text.lines().map(|line| format!("  {line}\n")).collect()
}

/// Completes a fragment of `steps`, `claims`, `spec` or `template` to a whole scenario.
pub fn completed(fragment: &Block) -> String {
    let text = &fragment.text;
    let fields = match fragment.info.as_str() {
        "steps" => format!("{}{}", DEFAULTS[2].1, indented(text)),
        "claims" => format!("claims:\n{}", indented(text)),
        "spec" => text.clone(),
        "template" => format!("{ENTITY}{}", indented(&indented(text))),
        other => panic!("{}: a fragment of {other:?}; see CONTRIBUTING.md", fragment.place),
    };
    let has_field = |key: &str| fields.lines().any(|line| line.starts_with(&format!("{key}:")));
    let rest = DEFAULTS.iter().filter(|(key, _)| !has_field(key)).map(|(_, text)| *text);
    let spec: String = rest.chain([fields.as_str()]).collect();
    format!(
        "apiVersion: kab.dev/v1alpha1\nkind: Scenario\n\
         metadata: {{ name: fragment, summary: A fragment }}\nspec:\n{}",
        indented(&spec)
    )
}
