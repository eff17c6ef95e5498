//! Parses a strict subset of YAML 1.2 into a tree with source locations. Rejects anchors, aliases,
//! tags, merge keys and duplicate keys, which hide what a file really contains.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::Arc;

use granit_parser::{Event, Parser, ScalarStyle, ScanError, Span};

use crate::diagnostic::problem::Problem;
use crate::diagnostic::source::{Place, Source};
use crate::diagnostic::suggest::quoted;
use crate::parse::scalar;
use crate::parse::tree::{Data, Key, Node};

const MAX_DEPTH: usize = 64;

/// Parses a single document. Returns no tree for an empty text or after a fatal error.
pub fn parse(source: &Arc<Source>) -> (Option<Node>, Vec<Problem>) {
    parse_part(source, 0..source.text().len())
}

/// Like [`parse`], for the bytes `part` of `source`.
pub fn parse_part(source: &Arc<Source>, part: Range<usize>) -> (Option<Node>, Vec<Problem>) {
    let (mut documents, problems) = read(source, part, 1);
    (documents.pop(), problems)
}

/// Parses all documents and skips empty ones.
pub fn parse_all(source: &Arc<Source>) -> (Vec<Node>, Vec<Problem>) {
    read(source, 0..source.text().len(), usize::MAX)
}

fn read(
    source: &Arc<Source>,
    part: Range<usize>,
    max_documents: usize,
) -> (Vec<Node>, Vec<Problem>) {
    let text = &source.text()[part.clone()];
    let offsets = text.char_indices().map(|(i, _)| part.start + i).chain([part.end]).collect();
    let mut builder = Builder {
        places: Places { source: Arc::clone(source), offsets, end: part.end },
        stack: Vec::new(),
        roots: Vec::new(),
        problems: Vec::new(),
        documents: 0,
        max_documents,
    };
    for event in Parser::new_from_str(text) {
        let step = event
            .map_err(|e| builder.syntax_error(&e))
            .and_then(|(e, span)| builder.event(e, span));
        if let Err(problem) = step {
            builder.problems.push(*problem);
            return (Vec::new(), builder.problems);
        }
    }
    (builder.roots, builder.problems)
}

/// An error that ends parsing. Boxed, because it is large and rare.
type Fatal = Box<Problem>;

/// Converts the parser's character offsets to byte offsets.
struct Places {
    source: Arc<Source>,
    offsets: Vec<usize>,
    end: usize,
}

impl Places {
    fn of(&self, characters: Range<usize>) -> Place {
        let byte = |i: usize| self.offsets.get(i).copied().unwrap_or(self.end);
        Place::new(&self.source, byte(characters.start)..byte(characters.end))
    }

    fn span(&self, span: Span) -> Place {
        self.of(span.start.index()..span.end.index())
    }
}

/// A collection that is not complete yet.
enum OpenCollection {
    List { start: Span, items: Vec<Node> },
    Map { start: Span, entries: Vec<(Key, Node)>, seen: HashMap<String, Place>, key: Option<Key> },
}

/// Builds trees from the parser's events.
struct Builder {
    places: Places,
    stack: Vec<OpenCollection>,
    roots: Vec<Node>,
    problems: Vec<Problem>,
    documents: usize,
    max_documents: usize,
}

impl Builder {
    fn event(&mut self, event: Event<'_>, span: Span) -> Result<(), Fatal> {
        match event {
            Event::DocumentStart(..) => {
                self.documents += 1;
                if self.documents > self.max_documents {
                    let place = self.places.span(span);
                    let problem = Problem::new(place, "a second document starts here").help(
                        "a file contains one scenario; move the other one to a separate file",
                    );
                    return Err(problem.into());
                }
            }
            Event::Alias(_) => {
                let place = self.places.span(span);
                self.problems.push(alias(place.clone()));
                self.add(Node { place, data: Data::Null });
            }
            Event::Scalar(text, style, anchor, tag) => {
                let place = self.places.span(span);
                self.reject_anchor_or_tag(&place, anchor, tag.is_some());
                self.scalar(&text, style, place);
            }
            Event::SequenceStart(_, anchor, tag) => {
                self.reject_anchor_or_tag(&self.places.span(span), anchor, tag.is_some());
                self.open(OpenCollection::List { start: span, items: Vec::new() }, span)?;
            }
            Event::MappingStart(_, anchor, tag) => {
                self.reject_anchor_or_tag(&self.places.span(span), anchor, tag.is_some());
                let (entries, seen) = (Vec::new(), HashMap::new());
                self.open(OpenCollection::Map { start: span, entries, seen, key: None }, span)?;
            }
            Event::SequenceEnd | Event::MappingEnd => self.close(span),
            _ => {}
        }
        Ok(())
    }

    /// Reports an anchor or a tag on a value.
    fn reject_anchor_or_tag(&mut self, place: &Place, anchor: usize, tagged: bool) {
        let found = if tagged { Some('!') } else { (anchor > 0).then_some('&') };
        let Some(sign) = found else { return };
        // The span starts at the sign or at the following value, which can be lines below.
        let text = place.source().text();
        let here = place.range().start;
        let start = match text[here..].starts_with(sign) {
            true => here,
            false => {
                text[..here].rfind(sign).map_or(here, |at| text[..at].trim_end_matches(sign).len())
            }
        };
        let end = text[start..].find(|c: char| c.is_whitespace() || ",]}".contains(c));
        let place = Place::new(place.source(), start..end.map_or(text.len(), |i| start + i));
        self.problems.push(if sign == '&' {
            Problem::new(place, "anchors are not supported")
                .help("remove the anchor, and repeat the value where you need it")
        } else {
            Problem::new(place, "tags are not supported")
                .help("remove it; a number in quotes is a text, without them it is a number")
        });
    }

    fn scalar(&mut self, text: &str, style: ScalarStyle, place: Place) {
        if let Some(OpenCollection::Map { key: key @ None, seen, .. }) = self.stack.last_mut() {
            if text == "<<" && style == ScalarStyle::Plain {
                self.problems.push(
                    Problem::new(place.clone(), "merge keys are not supported")
                        .help("write all fields here"),
                );
            } else if let Some(first) = seen.get(text) {
                self.problems.push(
                    Problem::new(place.clone(), format!("{} appears twice", quoted(text)))
                        .label("again here")
                        .also(first.clone(), "first here")
                        .help("remove one of the two"),
                );
            }
            *key = Some(Key { name: text.to_owned(), place });
            return;
        }
        let data = if style == ScalarStyle::Plain {
            scalar::plain(text).unwrap_or_else(|why| {
                self.problems.push(Problem::new(place.clone(), why).help("for a text, add quotes"));
                Data::Null
            })
        } else {
            Data::String(text.to_owned())
        };
        self.add(Node { place, data });
    }

    fn open(&mut self, open: OpenCollection, span: Span) -> Result<(), Fatal> {
        if self.stack.len() >= MAX_DEPTH {
            let place = self.places.of(span.start.index()..span.start.index() + 1);
            let problem = Problem::new(place, format!("nested deeper than {MAX_DEPTH} levels"))
                .help("check the brackets and the indentation");
            return Err(problem.into());
        }
        self.stack.push(open);
        Ok(())
    }

    fn close(&mut self, end: Span) {
        let flow = |start: Span| start.end.index() > start.start.index();
        let place = |places: &Places, start: Span| {
            let from = start.start.index();
            places.of(from..if flow(start) { end.end.index() } else { from + 1 })
        };
        match self.stack.pop() {
            Some(OpenCollection::List { start, items }) => {
                let place = place(&self.places, start);
                self.add(Node { place, data: Data::List(items) });
            }
            Some(OpenCollection::Map { start, entries, .. }) => {
                let place = match entries.first() {
                    Some((key, _)) if !flow(start) => key.place.clone(),
                    _ => place(&self.places, start),
                };
                self.add(Node { place, data: Data::Map(entries) });
            }
            None => {}
        }
    }

    /// Adds a complete value to the enclosing collection.
    fn add(&mut self, node: Node) {
        match self.stack.last_mut() {
            None => self.roots.push(node),
            Some(OpenCollection::List { items, .. }) => items.push(node),
            Some(OpenCollection::Map { entries, seen, key: slot, .. }) => match slot.take() {
                // For a duplicate key, keep the first value.
                Some(key) if seen.contains_key(&key.name) => {}
                Some(key) => {
                    seen.insert(key.name.clone(), key.place.clone());
                    entries.push((key, node));
                }
                None => {
                    let place = node.place.first_line();
                    self.problems.push(
                        Problem::new(place.clone(), "a key must be a text")
                            .help("write `key: value`"),
                    );
                    *slot = Some(Key { name: place.text().to_owned(), place });
                }
            },
        }
    }

    /// Converts a parser error and adds a likely fix.
    fn syntax_error(&self, error: &ScanError) -> Fatal {
        let mut at = error.marker().index();
        let info = error.info();
        if info.contains("tab") {
            // The parser points to the start of the scalar that contains the tab.
            let here = self.places.of(at..at).range().start;
            let rest = &self.places.source.text()[here..self.places.end];
            at += rest.chars().position(|c| c == '\t').unwrap_or(0);
        }
        if info.contains("unknown anchor") {
            let place = self.places.of(at..at);
            let text = &place.source().text()[place.range().start..];
            let len =
                text.find(|c: char| c.is_whitespace() || ",]}".contains(c)).unwrap_or(text.len());
            return alias(place.within(0..len)).into();
        }
        let ended = at + 1 >= self.places.offsets.len();
        if ended {
            // Point after the last character, not at an empty last line.
            let text = &self.places.source.text()[..self.places.end];
            let written = text.trim_end().len();
            at = self.places.offsets.partition_point(|&offset| offset < written);
        }
        let place = self.places.of(at..at + usize::from(!ended));
        let place = match place.text() {
            "\t" => place,
            text if text.trim().is_empty() => self.places.of(at..at),
            _ => place,
        };
        let line = place.source().text()[..place.range().start].rsplit('\n').next().unwrap_or("");
        let help = if info.contains("tab") || line.trim_start_matches(' ').starts_with('\t') {
            "YAML is indented with spaces; replace the tab"
        } else if info.contains("unclosed") {
            "add the missing quote or bracket"
        } else if ended {
            "the file ends here; check for a missing quote or bracket"
        } else if info.contains("mapping values are not allowed") {
            "a text with `: ` in it must be quoted; or the indentation is wrong"
        } else if info.contains("unexpected character") {
            "a text that begins with this character must be quoted"
        } else {
            "check the indentation and the quotes here and in the line above"
        };
        Problem::new(place, format!("this is not YAML: {info}")).help(help).into()
    }
}

fn alias(place: Place) -> Problem {
    Problem::new(place, "aliases are not supported").help("repeat the value here")
}
