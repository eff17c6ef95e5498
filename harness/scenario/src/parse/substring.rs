//! Maps a part of a YAML string back to its position in the file, so that an error can point into a
//! path or a CEL expression. Works for plain, quoted and block scalars.

use std::ops::Range;

use crate::diagnostic::source::Place;
use crate::parse::tree::Node;

/// Locates the bytes `part` of the string in `node`. Falls back to the whole first line if the
/// mapping is unclear, as with escapes.
pub fn place(node: &Node, part: Range<usize>) -> Place {
    let whole = || node.place.first_line();
    let Some(value) = node.text() else { return whole() };
    let written = node.place.text();
    // Folding and indentation change white space and nothing else.
    let in_value = non_whitespace(value);
    let same = |inner: &str| {
        non_whitespace(inner).iter().map(|(_, c)| c).eq(in_value.iter().map(|(_, c)| c))
    };
    let unquoted = written.get(1..written.len().saturating_sub(1)).unwrap_or_default();
    let (quotes, inner) = match (same(written), same(unquoted)) {
        (true, _) => (0, written),
        (false, true) => (1, unquoted),
        (false, false) => return whole(),
    };
    let in_source = non_whitespace(inner);
    let first = in_value.partition_point(|(i, _)| *i < part.start);
    let Some((start, _)) = in_source.get(first) else {
        let end = inner.trim_end().len();
        return node.place.within(quotes + end..quotes + end);
    };
    let last = in_value.partition_point(|(i, _)| *i < part.end).max(first + 1) - 1;
    let end = in_source.get(last).map_or(*start, |(i, c)| i + c.len_utf8());
    node.place.within(quotes + start..quotes + end).first_line()
}

/// Returns the non-whitespace characters with their byte offsets.
fn non_whitespace(text: &str) -> Vec<(usize, char)> {
    text.char_indices().filter(|(_, c)| !c.is_whitespace()).collect()
}
