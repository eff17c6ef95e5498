//! Extracts the fenced code blocks of the manual, so that tests can run them. After the language, a
//! block has either a file name (`title="smallest.yaml"`) or the kind of fragment (`steps`).

use std::fs;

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
    let mut found = Vec::new();
    let mut lines = markdown.lines().zip(1..);
    while let Some((line, number)) = lines.next() {
        let Some(info) = line.strip_prefix("```") else { continue };
        let text = lines.by_ref().map(|(line, _)| line).take_while(|line| *line != "```");
        let text: String = text.map(|line| format!("{line}\n")).collect();
        let (of, info) = info.split_once(' ').unwrap_or((info, ""));
        if of == language {
            found.push(Block {
                place: format!("docs/{page}:{number}"),
                info: info.to_owned(),
                text,
            });
        }
    }
    found
}
