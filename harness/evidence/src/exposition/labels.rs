//! The labels of a Prometheus sample. They are decoded on demand, because most are never read.

use std::borrow::Cow;
use std::fmt;

use super::{BadLine, skip_whitespace};

/// The validated text between the braces of a sample.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Labels<'a>(&'a str);

impl<'a> Labels<'a> {
    /// Parses the text after an opening brace. Returns the labels and the text after the closing
    /// brace.
    pub(super) fn parse(text: &'a str) -> Result<(Self, &'a str), BadLine> {
        let mut rest = text;
        loop {
            rest = skip_whitespace(rest);
            if let Some(after) = rest.strip_prefix('}') {
                let inside = &text[..text.len() - rest.len()];
                return Ok((Self(inside), after));
            }
            let (_, _, after) = label(rest)?;
            let after = skip_whitespace(after);
            rest = match after.strip_prefix(',') {
                Some(next) => next,
                None if after.starts_with('}') => after,
                None => return Err(BadLine::Labels),
            };
        }
    }

    /// Each label's name and value, in order.
    pub fn iter(self) -> impl Iterator<Item = (&'a str, Cow<'a, str>)> {
        let mut rest = self.0;
        std::iter::from_fn(move || {
            let (name, value, after) = label(skip_whitespace(rest)).ok()?;
            rest = skip_whitespace(after).strip_prefix(',').unwrap_or_default();
            Some((name, unescape(value)))
        })
    }

    /// The value of the label called `name`.
    pub fn get(self, name: &str) -> Option<Cow<'a, str>> {
        self.iter().find(|(found, _)| *found == name).map(|(_, value)| value)
    }
}

impl fmt::Debug for Labels<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

/// Returns the name and raw value of the first label, and the remaining text.
fn label(text: &str) -> Result<(&str, &str, &str), BadLine> {
    let is_name = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    let end = text.bytes().position(|byte| !is_name(byte)).unwrap_or(text.len());
    let (name, rest) = text.split_at(end);
    if name.is_empty() || name.as_bytes()[0].is_ascii_digit() {
        return Err(BadLine::Name);
    }
    let rest = skip_whitespace(rest).strip_prefix('=').ok_or(BadLine::Labels)?;
    let quoted = skip_whitespace(rest).strip_prefix('"').ok_or(BadLine::Labels)?;
    let end = find_closing_quote(quoted.as_bytes()).ok_or(BadLine::Labels)?;
    Ok((name, &quoted[..end], &quoted[end + 1..]))
}

/// Returns the index of the closing quote, or `None` if it is missing or an escape is invalid.
fn find_closing_quote(text: &[u8]) -> Option<usize> {
    let mut at = 0;
    loop {
        match text.get(at)? {
            b'"' => return Some(at),
            b'\\' if matches!(text.get(at + 1)?, b'\\' | b'"' | b'n') => at += 2,
            b'\\' => return None,
            _ => at += 1,
        }
    }
}

fn unescape(raw: &str) -> Cow<'_, str> {
    if !raw.contains('\\') {
        return Cow::Borrowed(raw);
    }
    let mut text = String::with_capacity(raw.len());
    let mut chars = raw.chars();
    while let Some(c) = chars.next() {
        match c {
            '\\' => match chars.next() {
                Some('n') => text.push('\n'),
                Some(other) => text.push(other),
                None => {}
            },
            _ => text.push(c),
        }
    }
    Cow::Owned(text)
}
