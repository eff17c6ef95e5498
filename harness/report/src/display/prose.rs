//! Splits text into plain and `code` fragments, so that each output format can escape and style them.

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fragment {
    pub text: String,
    /// True if the text is shown as inline code.
    pub code: bool,
}

/// Text with inline code.
pub type Prose = Vec<Fragment>;

/// Splits `text` at its backticks. An unpaired backtick stays in the text.
pub fn prose(text: &str) -> Prose {
    let pieces: Vec<&str> = text.split('`').collect();
    let closed = pieces.len() - (pieces.len() + 1) % 2;
    let mut parts: Prose = Vec::with_capacity(pieces.len());
    for (i, piece) in pieces.iter().enumerate() {
        let part = match i {
            // The last backtick has no partner.
            _ if i >= closed => Fragment { text: format!("`{piece}"), code: false },
            _ => Fragment { text: (*piece).to_owned(), code: i % 2 == 1 },
        };
        if !part.text.is_empty() {
            parts.push(part);
        }
    }
    parts
}

/// Marks all of `text` as code.
pub fn code(text: &str) -> Prose {
    vec![Fragment { text: text.to_owned(), code: true }]
}

/// Joins the fragments, without marking the code.
pub fn unmarked(prose: &[Fragment]) -> String {
    prose.iter().map(|part| part.text.as_str()).collect()
}

/// Replaces each `{name}` in `sentence` with its `value`. Returns `None` if one is missing.
pub fn filled(sentence: &str, value: impl Fn(&str) -> Option<String>) -> Option<String> {
    let mut pieces = sentence.split('{');
    let mut filled = pieces.next()?.to_owned();
    for piece in pieces {
        let (name, rest) = piece.split_once('}')?;
        filled += &value(name)?;
        filled += rest;
    }
    Some(filled)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(text: &str) -> String {
        prose(text)
            .iter()
            .map(|p| if p.code { format!("<{}>", p.text) } else { p.text.clone() })
            .collect()
    }

    #[test]
    fn paired_backticks_mark_code() {
        assert_eq!(shown("`a < b` holds: 1"), "<a < b> holds: 1");
        assert_eq!(shown("no code"), "no code");
        assert_eq!(shown("`a` and `b`"), "<a> and <b>");
        assert_eq!(shown("an odd ` one"), "an odd ` one");
        assert_eq!(shown("`a` and ` one"), "<a> and ` one");
        assert_eq!(shown(""), "");
    }
}
