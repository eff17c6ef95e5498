//! Reduces a list to what the evidence needs while it arrives, so that a watcher's memory does not grow with the size
//! of the objects. The result is still JSON: the value of every other key becomes 0.

use kab_evidence::id::OP_ANNOTATION;

use super::decode::{BadBody, INITIAL_EVENTS_END, MAX_LINE_BYTES};

const ITEMS: &str = "items";

/// The keys that the types in [`super::decode`] read.
const KEPT: [&str; 14] = [
    "type",
    "object",
    ITEMS,
    "metadata",
    "name",
    "uid",
    "resourceVersion",
    "continue",
    "annotations",
    OP_ANNOTATION,
    INITIAL_EVENTS_END,
    "code",
    "reason",
    "message",
];

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Piece<'a> {
    /// An object of a LIST response.
    Item(&'a [u8]),
    /// A watch event, or a LIST response without its objects.
    Document(&'a [u8]),
}

#[derive(Debug, Default)]
pub(super) struct Skimmer {
    kept: Vec<u8>,
    /// Where the piece that was returned last starts in `kept`.
    returned: Option<usize>,
    depth: u32,
    text: Text,
    /// Where the last string, and the current item, start in `kept`.
    string_start: usize,
    item_start: usize,
    is_in_items: bool,
    /// The depth inside the value that is being dropped.
    dropping: Option<u32>,
}

/// Tracks whether a byte belongs to a string.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum Text {
    #[default]
    Outside,
    Inside,
    Escaped,
}

impl Text {
    const fn after(self, byte: u8) -> Self {
        match (self, byte) {
            (Self::Inside, b'\\') => Self::Escaped,
            (Self::Inside, b'"') => Self::Outside,
            (Self::Outside, b'"') | (Self::Inside | Self::Escaped, _) => Self::Inside,
            (Self::Outside, _) => Self::Outside,
        }
    }
}

impl Skimmer {
    /// Consumes `chunk` up to the end of the next piece.
    pub fn next(&mut self, chunk: &mut &[u8]) -> Result<Option<Piece<'_>>, BadBody> {
        if let Some(start) = self.returned.take() {
            self.kept.truncate(start);
        }
        loop {
            self.drop_value(chunk);
            let Some((&byte, rest)) = chunk.split_first() else { return Ok(None) };
            *chunk = rest;
            if self.kept.len() > MAX_LINE_BYTES {
                return Err(BadBody::Long);
            }
            let (at, is_syntax) = (self.kept.len(), self.text == Text::Outside);
            let is_between_items = self.is_in_items && self.depth == 2;
            self.text = self.text.after(byte);
            if !(is_syntax && is_between_items && byte == b',') {
                self.kept.push(byte);
            }
            match byte {
                _ if !is_syntax => {}
                b'"' => self.string_start = at + 1,
                b':' => self.on_key(at),
                b'{' | b'[' => {
                    self.item_start = if is_between_items { at } else { self.item_start };
                    self.depth += 1;
                }
                b'}' | b']' => {
                    self.depth = self.depth.saturating_sub(1);
                    if self.depth == 0 {
                        (self.returned, self.is_in_items) = (Some(0), false);
                        return Ok(Some(Piece::Document(&self.kept)));
                    }
                    if self.is_in_items && self.depth == 2 {
                        self.returned = Some(self.item_start);
                        return Ok(Some(Piece::Item(&self.kept[self.item_start..])));
                    }
                }
                _ => {}
            }
        }
    }

    /// Handles the colon at `at`.
    fn on_key(&mut self, at: usize) {
        let key = self.kept.get(self.string_start..at).unwrap_or_default().trim_ascii_end();
        let key = key.strip_suffix(b"\"").unwrap_or(key);
        if self.depth == 1 {
            self.is_in_items = key == ITEMS.as_bytes();
        }
        if !KEPT.iter().any(|kept| kept.as_bytes() == key) {
            self.kept.push(b'0');
            self.dropping = Some(0);
        }
    }

    /// Consumes `chunk` up to the end of the value that is being dropped. Almost all bytes pass through here.
    fn drop_value(&mut self, chunk: &mut &[u8]) {
        let Some(mut depth) = self.dropping else { return };
        let mut text = self.text;
        let end = chunk.iter().position(|&byte| {
            if text == Text::Outside {
                match byte {
                    b',' | b'}' | b']' if depth == 0 => return true,
                    b'{' | b'[' => depth += 1,
                    b'}' | b']' => depth -= 1,
                    _ => {}
                }
            }
            text = text.after(byte);
            false
        });
        *chunk = &chunk[end.unwrap_or(chunk.len())..];
        (self.text, self.dropping) = (text, end.is_none().then_some(depth));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the pieces, and the most bytes that the skimmer held.
    fn skimmed(body: &str, chunk: usize) -> (Vec<String>, usize) {
        let (mut skimmer, mut pieces) = (Skimmer::default(), Vec::new());
        for mut chunk in body.as_bytes().chunks(chunk) {
            while let Some(piece) = skimmer.next(&mut chunk).unwrap() {
                pieces.push(match piece {
                    Piece::Item(json) => format!("item {}", String::from_utf8_lossy(json)),
                    Piece::Document(json) => String::from_utf8_lossy(json).trim().to_owned(),
                });
            }
        }
        (pieces, skimmer.kept.capacity())
    }

    #[test]
    fn splits_a_list_into_its_objects_wherever_the_chunks_end() {
        let list = r#"{"kind":"L","items":[{"metadata":{"name":"a,}\"","labels":{"x":"]"}},"spec":{"items":[{"name":"\\"}]}},{"spec":"}","metadata":{"uid":"b"}}],"metadata":{"continue":"c"}}"#;
        for chunk in 1..list.len() {
            let expected = [
                r#"item {"metadata":{"name":"a,}\"","labels":0},"spec":0}"#,
                r#"item {"spec":0,"metadata":{"uid":"b"}}"#,
                r#"{"kind":0,"items":[],"metadata":{"continue":"c"}}"#,
            ];
            assert_eq!(skimmed(list, chunk).0, expected);
        }
    }

    #[test]
    fn holds_no_more_for_large_objects() {
        let events = |records: usize| {
            let spec = vec![r#"{"name":"x"}"#; records].join(",");
            format!("{{\"type\":\"ADDED\",\"object\":{{\"spec\":[{spec}]}}}}\n").repeat(3)
        };
        let small = skimmed(&events(1), 4096);
        assert_eq!(small.0, [r#"{"type":"ADDED","object":{"spec":0}}"#; 3]);
        assert_eq!(skimmed(&events(50_000), 4096), small);
    }
}
