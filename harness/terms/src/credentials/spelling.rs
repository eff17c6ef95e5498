//! Finds a value in a text, also if JSON, Go, Python, a URL or HTML has escaped some of its characters.

use std::ops::Range;

/// Returns each place at which `text` spells `value`.
pub(super) fn find(text: &str, value: &str) -> Vec<Range<usize>> {
    // Letters and digits are never escaped, so most texts need no closer look.
    let mut plain_parts = value.split(|c: char| !c.is_ascii_alphanumeric());
    if !plain_parts.all(|part| text.contains(part)) {
        return Vec::new();
    }
    let place = |(at, first): (usize, char)| {
        if first == '\\' && value.starts_with(|c: char| c.is_ascii_alphanumeric()) {
            return None;
        }
        // Each level of escaping adds backslashes, so their number says nothing.
        let mut wanted = value.chars().filter(|c| *c != '\\');
        let rest = wanted.try_fold(&text[at..], |rest, c| after(skip_backslashes(rest), c))?;
        Some(at..text.len() - rest.len())
    };
    text.char_indices().filter_map(place).collect()
}

fn skip_backslashes(mut text: &str) -> &str {
    while let Some(rest) = text.strip_prefix('\\').or_else(|| strip(text, "%5c")) {
        text = rest;
    }
    text
}

fn strip<'a>(text: &'a str, start: &str) -> Option<&'a str> {
    let (found, rest) = text.split_at_checked(start.len())?;
    found.eq_ignore_ascii_case(start).then_some(rest)
}

/// Returns what follows `c` at the start of `text`, whose backslashes are already skipped.
fn after(text: &str, c: char) -> Option<&str> {
    if c.is_ascii_alphanumeric() {
        return text.strip_prefix(c);
    }
    let escaped =
        text.starts_with(|first: char| first.is_ascii_alphabetic() || "%&+".contains(first));
    let in_parts = |parts: &Vec<String>| {
        parts.iter().try_fold(text, |rest, part| strip(rest.trim_start_matches('\\'), part))
    };
    escaped.then(|| escapes(c).iter().find_map(in_parts)).flatten().or_else(|| text.strip_prefix(c))
}

/// Returns each way to escape `c`, as the parts between its backslashes.
fn escapes(c: char) -> Vec<Vec<String>> {
    let (code, text) = (u32::from(c), c.to_string());
    let bytes = |prefix: char| text.bytes().map(|byte| format!("{prefix}{byte:02x}")).collect();
    let short = match c {
        '\n' => Some("n"),
        '\r' => Some("r"),
        '\t' => Some("t"),
        ' ' => Some("+"),
        '&' => Some("&amp;"),
        '<' => Some("&lt;"),
        '>' => Some("&gt;"),
        '"' => Some("&quot;"),
        _ => None,
    };
    let single = [
        format!("x{code:02x}"),
        format!("u{code:08x}"),
        format!("u{{{code:x}}}"),
        format!("&#{code};"),
        format!("&#x{code:x};"),
    ];
    let single = single.into_iter().chain(short.map(str::to_owned)).map(|whole| vec![whole]);
    let utf16 = text.encode_utf16().map(|unit| format!("u{unit:04x}")).collect();
    [utf16, bytes('%'), bytes('x')].into_iter().chain(single).collect()
}
