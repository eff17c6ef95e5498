//! Parses the placeholders in an entity's template, such as `{name}` and `{number:1..10}`. The load
//! generator fills them in for each request.

use std::ops::Range;

use serde_json::{Map, Value};

use crate::diagnostic::suggest::{quoted, suggestion};

/// An inclusive range of integers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Bounds {
    pub low: i64,
    pub high: i64,
}

/// The range of `{number}` and `{digits}` if none is given.
pub const DEFAULT_BOUNDS: Bounds = Bounds { low: 1, high: 100 };

/// A segment of a template string.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Piece<'a> {
    /// Literal text.
    Plain(&'a str),
    /// The name of the object.
    Name,
    /// A text of the size in `payload`.
    Text,
    /// A timestamp.
    Time,
    /// The id of the request.
    Op,
    /// An integer. It becomes a number if the text contains nothing else.
    Number(Bounds),
    /// An integer that is always rendered as a string.
    Digits(Bounds),
}

/// A placeholder that does not exist, or has a wrong range.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mistake {
    /// Byte range in the template string.
    pub at: Range<usize>,
    pub message: String,
    /// Advice on how to correct it.
    pub help: Option<String>,
}

const WORDS: [(&str, Piece<'static>); 6] = [
    ("name", Piece::Name),
    ("text", Piece::Text),
    ("time", Piece::Time),
    ("op", Piece::Op),
    ("number", Piece::Number(DEFAULT_BOUNDS)),
    ("digits", Piece::Digits(DEFAULT_BOUNDS)),
];

const ONE_OF: &str = "oneOf";
const REPEAT: &str = "repeat";

/// Splits `text` into literals and placeholders. Invalid placeholders are reported and kept as
/// literals.
pub fn pieces(text: &str) -> (Vec<Piece<'_>>, Vec<Mistake>) {
    let (mut found, mut mistakes) = (Vec::new(), Vec::new());
    let (mut done, mut from) = (0, 0);
    while let Some(open) = text[from..].find('{').map(|at| at + from) {
        let Some(inside) = word(&text[open + 1..]) else {
            from = open + 1;
            continue;
        };
        let end = open + inside.len() + 2;
        let literal = text[..open].ends_with('{') && open > done && text[end..].starts_with('}');
        if literal {
            // `{{id}}` is `{id}`.
            found.push(Piece::Plain(&text[done..open]));
            found.push(Piece::Plain(&text[open + 1..end]));
            (done, from) = (end + 1, end + 1);
            continue;
        }
        match piece(inside) {
            Ok(piece) => {
                found.push(Piece::Plain(&text[done..open]));
                found.push(piece);
                done = end;
            }
            Err((message, help)) => mistakes.push(Mistake { at: open..end, message, help }),
        }
        from = end;
    }
    found.push(Piece::Plain(&text[done..]));
    found.retain(|piece| *piece != Piece::Plain(""));
    (found, mistakes)
}

/// Returns the template string that is rendered as `text`.
pub fn escaped(text: &str) -> String {
    let (mut done, mut rest) = (String::new(), text);
    while let Some((before, after)) = rest.split_once('{') {
        done.extend([before, "{"]);
        rest = after;
        if let Some(inside) = word(after) {
            done.extend(["{", inside, "}"]);
            rest = &after[inside.len()..];
        }
    }
    done + rest
}

/// Returns the content up to the closing brace if `rest` starts like a placeholder.
fn word(rest: &str) -> Option<&str> {
    let inside = &rest[..rest.find('}')?];
    let name = inside.split(':').next()?;
    let is_word = name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_alphanumeric());
    // Embedded JSON has colons too, so only these names can take a range.
    let ranged = ["number", "digits", REPEAT].contains(&name);
    (is_word && (name.len() == inside.len() || ranged)).then_some(inside)
}

fn piece(inside: &str) -> Result<Piece<'_>, (String, Option<String>)> {
    let (name, range) = match inside.split_once(':') {
        Some((name, range)) => (name, Some(range)),
        None => (inside, None),
    };
    if [ONE_OF, REPEAT].contains(&name) {
        let help = match name {
            ONE_OF => "write it as the only key: { \"{oneOf}\": [a, b] }",
            _ => "write it as the only key of a list item: - \"{repeat:1..5}\": ITEM",
        };
        return Err((format!("{} is not a text", quoted(inside)), Some(help.to_owned())));
    }
    let known = WORDS.iter().find(|(word, _)| *word == name).map(|(_, piece)| *piece);
    match (known, range) {
        (Some(Piece::Number(_)), Some(range)) => bounds(range).map(Piece::Number),
        (Some(Piece::Digits(_)), Some(range)) => bounds(range).map(Piece::Digits),
        (Some(piece), _) => Ok(piece),
        (None, _) => {
            let literal = format!("for a text in brackets, write {{{{{name}}}}}");
            let help = match suggestion(name, WORDS.iter().map(|(word, _)| *word)) {
                Some(similar) if similar.ends_with('?') => similar,
                others => others.into_iter().chain([literal]).collect::<Vec<_>>().join("; "),
            };
            Err((format!("there is no placeholder {}", quoted(name)), Some(help)))
        }
    }
}

/// Parses a range such as `1..10`.
fn bounds(range: &str) -> Result<Bounds, (String, Option<String>)> {
    let number = |text: &str| text.trim().parse::<i32>().ok().map(i64::from);
    let found = range.split_once("..").and_then(|(low, high)| Some((number(low)?, number(high)?)));
    match found {
        Some((low, high)) if low <= high => Ok(Bounds { low, high }),
        _ => {
            let help = "write the smallest and the largest integer, such as 1..10";
            Err((format!("{} is not a range", quoted(range)), Some(help.to_owned())))
        }
    }
}

/// The meaning of a mapping in a template.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Form<'a> {
    /// An object with these fields.
    Fields(&'a Map<String, Value>),
    /// One of these values: `{ "{oneOf}": [a, b] }`.
    OneOf(&'a [Value]),
    /// A list item repeated a random number of times: `{ "{repeat:1..5}": item }`.
    Repeat(Bounds, &'a Value),
}

/// Classifies a mapping in a template.
pub fn form(fields: &Map<String, Value>) -> Form<'_> {
    let mut entries = fields.iter();
    let (Some((key, value)), None) = (entries.next(), entries.next()) else {
        return Form::Fields(fields);
    };
    let inside = key.strip_prefix('{').and_then(|key| key.strip_suffix('}')).unwrap_or_default();
    if inside == ONE_OF
        && let Some(values) = value.as_array().filter(|values| !values.is_empty())
    {
        return Form::OneOf(values);
    }
    let range = inside.strip_prefix(REPEAT).and_then(|range| range.strip_prefix(':'));
    match range.and_then(|range| bounds(range).ok()).filter(|range| range.low >= 0) {
        Some(range) => Form::Repeat(range, value),
        None => Form::Fields(fields),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn texts_are_cut_at_their_placeholders() {
        use Piece::{Digits, Name, Number, Plain, Text};
        let of = |text| pieces(text).0;
        assert_eq!(of("a {name}-{text}!"), [Plain("a "), Name, Plain("-"), Text, Plain("!")]);
        assert_eq!(of("{number}"), [Number(DEFAULT_BOUNDS)]);
        assert_eq!(of("{digits:-5..7}"), [Digits(Bounds { low: -5, high: 7 })]);
        assert_eq!(of(r#"{"a":{"b":1}} { {}"#), [Plain(r#"{"a":{"b":1}} { {}"#)]);
    }

    #[test]
    fn double_braces_escape_a_placeholder() {
        let text = |text| {
            let (found, mistakes) = pieces(text);
            assert_eq!(mistakes, []);
            let plain = found.into_iter().map(|piece| match piece {
                Piece::Plain(text) => text,
                _ => "?",
            });
            plain.collect::<String>()
        };
        assert_eq!(text("/users/{{id}}/orders/{{name}}/{name}"), "/users/{id}/orders/{name}/?");
    }

    #[test]
    fn mistakes_have_a_place_and_a_remedy() {
        for (text, at, message, help) in [
            ("/{id}", 1..5, "no placeholder `id`", "{{id}}"),
            ("{nmae}", 0..6, "no placeholder `nmae`", "did you mean `name`?"),
            ("{number:9..1}", 0..13, "`9..1` is not a range", "1..10"),
            ("{oneOf}", 0..7, "`oneOf` is not a text", "only key"),
        ] {
            let mistake = pieces(text).1.remove(0);
            assert_eq!(mistake.at, at);
            assert!(mistake.message.contains(message), "{mistake:?}");
            assert!(mistake.help.as_ref().unwrap().contains(help), "{mistake:?}");
        }
    }

    #[test]
    fn recognizes_one_of_and_repeat() {
        let of = |value: Value| match value.as_object().map(form) {
            Some(Form::OneOf(values)) => values.len() as i64,
            Some(Form::Repeat(range, _)) => range.high,
            _ => 0,
        };
        assert_eq!(of(json!({ "{oneOf}": ["a", 1] })), 2);
        assert_eq!(of(json!({ "{repeat:0..5}": {} })), 5);
        for fields in [json!({ "{oneOf}": [] }), json!({ "{repeat:-1..5}": 1 }), json!({ "a": 1 })]
        {
            assert_eq!(of(fields), 0);
        }
    }
}
