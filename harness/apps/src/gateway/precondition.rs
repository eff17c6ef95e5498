//! Conditional requests (RFC 9110, 13.1): parses and evaluates `If-Match` and `If-None-Match`. The
//! ETag of a Todo is its revision.

use http::header::{IF_MATCH, IF_NONE_MATCH};
use http::{HeaderMap, HeaderName, HeaderValue};

use crate::store::Revision;

/// The preconditions of one request.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Conditions {
    if_match: Option<Tags>,
    if_none_match: Option<Tags>,
}

/// The value of a precondition header.
#[derive(Debug, PartialEq, Eq)]
enum Tags {
    /// `*`
    Any,
    Listed(Vec<Tag>),
}

#[derive(Debug, PartialEq, Eq)]
struct Tag {
    weak: bool,
    revision: Revision,
}

/// How a write must check its preconditions.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Check<'a> {
    /// No check: the write fails anyway if the Todo does not exist.
    Nothing,
    /// Pass this expected revision to the store, which compares it.
    Revision(&'a Revision),
    /// Reject the write: it has only weak tags, which never match.
    Impossible,
    /// Read the Todo first, and compare its revision in the gateway.
    ReadFirst,
}

/// Formats a revision as an ETag.
pub(super) fn etag(revision: &Revision) -> Option<HeaderValue> {
    HeaderValue::from_str(&format!("\"{revision}\"")).ok()
}

/// Parses a strong ETag.
pub(crate) fn revision(etag: &HeaderValue) -> Option<Revision> {
    let tag = etag.to_str().ok()?.strip_prefix('"')?.strip_suffix('"')?;
    Some(Revision(tag.to_owned()))
}

impl Conditions {
    /// Parses the precondition headers. The error is a message for the client.
    pub(super) fn of(headers: &HeaderMap) -> Result<Self, String> {
        Ok(Self {
            if_match: tags(headers, &IF_MATCH)?,
            if_none_match: tags(headers, &IF_NONE_MATCH)?,
        })
    }

    /// Returns the cheapest check that enforces these conditions for a write.
    pub(super) fn check(&self) -> Check<'_> {
        match (&self.if_match, &self.if_none_match) {
            (None | Some(Tags::Any), None) => Check::Nothing,
            (Some(Tags::Listed(tags)), None) => match tags.as_slice() {
                [Tag { weak: false, revision }] => Check::Revision(revision),
                tags if tags.iter().all(|tag| tag.weak) => Check::Impossible,
                _ => Check::ReadFirst,
            },
            (_, Some(_)) => Check::ReadFirst,
        }
    }

    /// Returns true if `If-Match` is absent or contains `current`.
    pub(super) fn if_match_holds(&self, current: &Revision) -> bool {
        self.if_match.as_ref().is_none_or(|tags| tags.contains(current, false))
    }

    /// Returns true if `If-None-Match` is absent or does not contain `current`.
    pub(super) fn if_none_match_holds(&self, current: &Revision) -> bool {
        !self.if_none_match.as_ref().is_some_and(|tags| tags.contains(current, true))
    }
}

impl Tags {
    /// Weak tags match only if `weak` is true.
    fn contains(&self, current: &Revision, weak: bool) -> bool {
        match self {
            Self::Any => true,
            Self::Listed(tags) => {
                tags.iter().any(|tag| tag.revision == *current && (weak || !tag.weak))
            }
        }
    }
}

/// Parses all headers called `name` as one list.
fn tags(headers: &HeaderMap, name: &HeaderName) -> Result<Option<Tags>, String> {
    let mut found = Vec::new();
    let mut any = false;
    for value in headers.get_all(name) {
        let text = value.to_str().map_err(|_| format!("{name} is not valid text"))?;
        let mut rest = text.trim();
        if rest == "*" {
            any = true;
            continue;
        }
        while !rest.is_empty() {
            let (tag, after) = tag(rest).ok_or_else(|| {
                format!("{name} must be * or a list of quoted ETags, but it contains {rest}")
            })?;
            found.push(tag);
            rest = after;
        }
    }
    match (any, found.is_empty()) {
        (true, true) => Ok(Some(Tags::Any)),
        (true, false) => Err(format!("{name} has both * and ETags; send only one of the two")),
        (false, false) => Ok(Some(Tags::Listed(found))),
        (false, true) if headers.contains_key(name) => {
            Err(format!("{name} has no ETag; send * or a list of quoted ETags"))
        }
        (false, true) => Ok(None),
    }
}

/// Parses the first tag in `text`. Also returns the text after the next comma.
fn tag(text: &str) -> Option<(Tag, &str)> {
    let (weak, quoted) = text.strip_prefix("W/").map_or((false, text), |rest| (true, rest));
    let (revision, after) = quoted.strip_prefix('"')?.split_once('"')?;
    let after = after.trim_start();
    let after = if after.is_empty() { after } else { after.strip_prefix(',')?.trim_start() };
    Some((Tag { weak, revision: Revision(revision.to_owned()) }, after))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(name: HeaderName, values: &[&str]) -> Result<Conditions, String> {
        let mut headers = HeaderMap::new();
        for value in values {
            headers.append(&name, HeaderValue::from_str(value).unwrap());
        }
        Conditions::of(&headers)
    }

    fn at(revision: &str) -> Revision {
        Revision(revision.to_owned())
    }

    #[test]
    fn the_store_compares_a_single_etag() {
        let check =
            |values: &[&str], is: fn(Check<'_>) -> bool| is(of(IF_MATCH, values).unwrap().check());
        assert!(check(&[], |check| check == Check::Nothing));
        assert!(check(&["*"], |check| check == Check::Nothing));
        assert!(check(&[" \"17\" "], |check| check == Check::Revision(&at("17"))));
        assert!(check(&["W/\"17\", W/\"18\""], |check| check == Check::Impossible));
        assert!(check(&["\"17\", \"18\""], |check| check == Check::ReadFirst));
        assert_eq!(of(IF_NONE_MATCH, &["*"]).unwrap().check(), Check::ReadFirst);
    }

    #[test]
    fn lists_are_compared_as_the_standard_says() {
        // A tag may hold a comma, and several headers are one list.
        for values in [&["\"a,b\",W/\"2\" , \"3\""][..], &["\"a,b\"", "W/\"2\", \"3\""]] {
            let one = of(IF_MATCH, values).unwrap();
            let is = ["a,b", "2", "3", "4"].map(|revision| one.if_match_holds(&at(revision)));
            assert_eq!(is, [true, false, true, false], "weak tags never match here");
            let none = of(IF_NONE_MATCH, values).unwrap();
            let is = ["a,b", "2", "3", "4"].map(|revision| none.if_none_match_holds(&at(revision)));
            assert_eq!(is, [false, false, false, true], "and here they do");
        }
        assert!(!of(IF_NONE_MATCH, &["*"]).unwrap().if_none_match_holds(&at("1")));
    }

    #[test]
    fn malformed_lists_are_rejected() {
        for wrong in ["17", "\"17", "17\"", "\"", "W/17", "", "W/", "\"1\" \"2\"", "*, \"1\""] {
            assert!(of(IF_MATCH, &[wrong]).is_err(), "{wrong}");
        }
        assert!(of(IF_MATCH, &["*", "\"1\""]).is_err());
    }

    proptest::proptest! {
        #[test]
        fn etags_round_trip(text in "[0-9a-zA-Z._-]{1,40}") {
            let expected = Revision(text);
            let tag = etag(&expected).unwrap();
            proptest::prop_assert_eq!(revision(&tag), Some(expected.clone()));
            let conditions = Conditions::of(&HeaderMap::from_iter([(IF_MATCH, tag)])).unwrap();
            proptest::prop_assert_eq!(conditions.check(), Check::Revision(&expected));
        }

        #[test]
        fn parsing_never_panics(text in "[ -~]{0,12}") {
            if let Ok(value) = HeaderValue::from_str(&text) {
                let _ = Conditions::of(&HeaderMap::from_iter([(IF_NONE_MATCH, value)]));
            }
        }
    }
}
