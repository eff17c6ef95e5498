//! Decodes watch events cheaply, so that one thread can serve thousands of streams.
//!
//! A watch body has one JSON document per line, and arrives in arbitrary chunks ([`Lines`]). Only
//! the event type, a few metadata fields and two annotations are decoded ([`WatchEvent`]). Watchers
//! of one collection receive identical lines, so a cache ([`LineCache`]) replaces most decoding
//! with a comparison, at a tenth of the cost.

use std::borrow::Cow;
use std::fmt;

use kab_evidence::id::{OP_ANNOTATION, OpId};
use kab_evidence::watch::Revision;
use serde::Deserialize;
use serde::de::{IgnoredAny, MapAccess, Visitor};

/// Marks the bookmark after the initial events (KEP-3157).
pub const INITIAL_EVENTS_END: &str = "k8s.io/initial-events-end";

/// Far above any real event: etcd limits an object to 1.5 MiB.
pub(super) const MAX_LINE_BYTES: usize = 16 << 20;

/// Larger buffers are freed instead of reused.
const MAX_REUSED_BYTES: usize = 64 << 10;

/// The type of a watch event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum EventType {
    Added,
    Modified,
    Deleted,
    /// Only a resourceVersion.
    Bookmark,
    /// A `Status` instead of an object.
    Error,
}

/// One line of a watch stream.
#[derive(Debug, Deserialize)]
pub struct WatchEvent<'a> {
    #[serde(rename = "type")]
    pub kind: EventType,
    #[serde(borrow)]
    pub object: Object<'a>,
}

/// An object, a list, or the `Status` of an error. Only a `Status` has `code`, `reason` and `message`.
#[derive(Debug, Deserialize)]
pub struct Object<'a> {
    #[serde(borrow, default)]
    pub metadata: Metadata<'a>,
    #[serde(default)]
    pub code: Option<u16>,
    #[serde(borrow, default)]
    pub reason: Option<Cow<'a, str>>,
    #[serde(borrow, default)]
    pub message: Option<Cow<'a, str>>,
}

/// The metadata fields that the evidence needs.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Metadata<'a> {
    #[serde(borrow, default)]
    pub name: Cow<'a, str>,
    #[serde(borrow, default)]
    pub uid: Cow<'a, str>,
    #[serde(borrow, default)]
    pub resource_version: Cow<'a, str>,
    /// Only in a list.
    #[serde(borrow, default, rename = "continue")]
    pub next_page: Cow<'a, str>,
    #[serde(default)]
    pub annotations: Annotations,
}

impl Metadata<'_> {
    /// Parses the resourceVersion as a number.
    pub fn revision(&self) -> Option<Revision> {
        self.resource_version.parse().ok()
    }
}

/// The annotations that the evidence needs.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct Annotations {
    /// The operation that wrote the object.
    pub op: Option<OpId>,
    /// Whether this bookmark ends the initial events.
    pub initial_events_end: bool,
}

impl<'de> Deserialize<'de> for Annotations {
    fn deserialize<D: serde::Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        struct AnnotationsVisitor;
        impl<'de> Visitor<'de> for AnnotationsVisitor {
            type Value = Annotations;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("annotations")
            }

            fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<Annotations, M::Error> {
                let mut annotations = Annotations::default();
                while let Some(key) = map.next_key::<Text<'_>>()? {
                    match &*key.0 {
                        OP_ANNOTATION => {
                            annotations.op = map.next_value::<Text<'_>>()?.0.parse().ok();
                        }
                        INITIAL_EVENTS_END => {
                            annotations.initial_events_end =
                                map.next_value::<Text<'_>>()?.0 == "true";
                        }
                        _ => drop(map.next_value::<IgnoredAny>()?),
                    }
                }
                Ok(annotations)
            }

            fn visit_unit<E>(self) -> Result<Annotations, E> {
                Ok(Annotations::default())
            }
        }
        d.deserialize_any(AnnotationsVisitor)
    }
}

/// A string that is borrowed unless it has escapes.
#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

/// The body of a watch response is malformed.
#[derive(Debug, thiserror::Error)]
pub enum BadBody {
    #[error("not a watch event: {0}")]
    Event(#[from] serde_json::Error),
    #[error("not gzip: {0}")]
    Gzip(#[from] flate2::DecompressError),
    #[error("a watch event without a numeric resourceVersion")]
    Revision,
    #[error("a line of more than {} MiB", MAX_LINE_BYTES >> 20)]
    Long,
}

/// Splits a chunked stream into lines.
#[derive(Debug, Default)]
pub struct Lines(Vec<u8>);

impl Lines {
    /// Calls `each` for every line that `chunk` completes. Only lines that span chunks are copied.
    ///
    /// # Errors
    /// If `each` fails, or a line is too long.
    pub fn feed(
        &mut self,
        mut chunk: &[u8],
        mut each: impl FnMut(&[u8]) -> Result<(), BadBody>,
    ) -> Result<(), BadBody> {
        if !self.0.is_empty() {
            let Some(end) = memchr::memchr(b'\n', chunk) else { return self.buffer(chunk) };
            self.0.extend_from_slice(&chunk[..end]);
            chunk = &chunk[end + 1..];
            let line = std::mem::take(&mut self.0);
            each(&line)?;
            if line.capacity() <= MAX_REUSED_BYTES {
                self.0 = line;
                self.0.clear();
            }
        }
        while let Some(end) = memchr::memchr(b'\n', chunk) {
            if end > 0 {
                each(&chunk[..end])?;
            }
            chunk = &chunk[end + 1..];
        }
        self.buffer(chunk)
    }

    fn buffer(&mut self, chunk: &[u8]) -> Result<(), BadBody> {
        if chunk.is_empty() {
            // Free the buffer, because thousands of streams are idle at any time.
            if self.0.is_empty() && self.0.capacity() > 0 {
                self.0 = Vec::new();
            }
            return Ok(());
        }
        if self.0.len() + chunk.len() > MAX_LINE_BYTES {
            return Err(BadBody::Long);
        }
        self.0.extend_from_slice(chunk);
        Ok(())
    }

    /// Whether the stream ended in the middle of a line.
    pub fn is_partial(&self) -> bool {
        !self.0.is_empty()
    }
}

/// A ring buffer of recently decoded lines and their results.
#[derive(Debug)]
pub struct LineCache<T> {
    lines: Vec<(Vec<u8>, T)>,
    next: usize,
}

impl<T: Copy> LineCache<T> {
    /// Creates a cache for `size` lines.
    pub fn new(size: usize) -> Self {
        Self { lines: Vec::with_capacity(size.max(1)), next: 0 }
    }

    /// Returns the cached result for `line`.
    pub fn find(&self, line: &[u8]) -> Option<T> {
        // The newest line is the most likely match.
        let (after, before) = self.lines.split_at(self.next.min(self.lines.len()));
        let mut newest_first = after.iter().rev().chain(before.iter().rev());
        newest_first.find(|(known, _)| *known == line).map(|(_, value)| *value)
    }

    /// Caches `line`, and evicts the oldest one if the cache is full.
    pub fn insert(&mut self, line: &[u8], value: T) {
        if self.lines.len() < self.lines.capacity() {
            self.lines.push((line.to_vec(), value));
            self.next = self.lines.len() % self.lines.capacity();
            return;
        }
        if let Some((known, old)) = self.lines.get_mut(self.next) {
            known.clear();
            known.extend_from_slice(line);
            *old = value;
        }
        self.next = (self.next + 1) % self.lines.len().max(1);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const LINE: &str = r#"{"type":"MODIFIED","object":{"apiVersion":"g/v1","kind":"Todo","metadata":{"annotations":{"a\"b":"x","kab.dev/op":"00000000000000070000000000000002","z":"y"},"creationTimestamp":"2026-01-01T00:00:00Z","managedFields":[{"f:metadata":{"x":[1,2]}}],"name":"milk","namespace":"n","resourceVersion":"1234","uid":"u-1"},"spec":{"name":"other","uid":"no","resourceVersion":"9"}}}"#;

    #[test]
    fn decodes_only_own_metadata() {
        let event: WatchEvent<'_> = serde_json::from_str(LINE).unwrap();
        assert_eq!(event.kind, EventType::Modified);
        let meta = &event.object.metadata;
        assert_eq!((&*meta.name, &*meta.uid, meta.revision()), ("milk", "u-1", Some(1234)));
        assert_eq!(meta.annotations.op, Some(OpId::new(7, 1)));
        assert!(matches!(meta.uid, Cow::Borrowed(_)));
    }

    #[test]
    fn decodes_bookmarks_and_errors() {
        let end = r#"{"type":"BOOKMARK","object":{"kind":"Todo","metadata":{"resourceVersion":"7","creationTimestamp":null,"annotations":{"k8s.io/initial-events-end":"true"}}}}"#;
        let event: WatchEvent<'_> = serde_json::from_str(end).unwrap();
        assert_eq!(event.kind, EventType::Bookmark);
        assert!(event.object.metadata.annotations.initial_events_end);
        let expired = r#"{"type":"ERROR","object":{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Failure","message":"too old resource version: 1 (2)","reason":"Expired","code":410}}"#;
        let event: WatchEvent<'_> = serde_json::from_str(expired).unwrap();
        assert_eq!((event.kind, event.object.code), (EventType::Error, Some(410)));
        assert_eq!(event.object.reason.as_deref(), Some("Expired"));
    }

    #[test]
    fn rejects_malformed_events() {
        for bad in ["", "{}", "[]", r#"{"type":"ADDED"}"#, r#"{"type":"X","object":{}}"#, "\u{0}"] {
            assert!(serde_json::from_str::<WatchEvent<'_>>(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn rejects_overlong_line() {
        let mut lines = Lines::default();
        let chunk = vec![b'x'; 1 << 20];
        let all = (0..=16).try_for_each(|_| lines.feed(&chunk, |_| Ok(())));
        assert!(matches!(all, Err(BadBody::Long)));
    }

    #[test]
    fn cache_evicts_oldest_line() {
        let mut cache = LineCache::new(2);
        assert_eq!(cache.find(b"a"), None);
        cache.insert(b"a", 1);
        cache.insert(b"b", 2);
        assert_eq!((cache.find(b"a"), cache.find(b"b")), (Some(1), Some(2)));
        cache.insert(b"c", 3);
        assert_eq!(
            (cache.find(b"a"), cache.find(b"b"), cache.find(b"c")),
            (None, Some(2), Some(3))
        );
    }

    proptest! {
        #[test]
        fn chunking_does_not_change_lines(
            lines in prop::collection::vec("[a-z]{1,20}", 0..20),
            cuts in prop::collection::vec(1usize..30, 1..100),
        ) {
            let body: String = lines.iter().map(|line| format!("{line}\n")).collect();
            let (mut rest, mut got) = (body.as_bytes(), Vec::new());
            let mut splitter = Lines::default();
            let mut cuts = cuts.into_iter().cycle();
            while !rest.is_empty() {
                let (chunk, after) = rest.split_at(cuts.next().unwrap().min(rest.len()));
                splitter.feed(chunk, |line| {
                    got.push(String::from_utf8(line.to_vec()).unwrap());
                    Ok(())
                }).unwrap();
                rest = after;
            }
            prop_assert_eq!(got, lines);
            prop_assert!(!splitter.is_partial());
        }
    }
}
