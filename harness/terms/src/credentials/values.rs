//! The values of a run's credentials, and their removal from text and JSON.

use std::collections::BTreeSet;
use std::hash::{BuildHasher, RandomState};
use std::net::IpAddr;
use std::ops::Range;
use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, BASE64_STANDARD_NO_PAD, Engine as _};
use serde_json::Value;

use super::{REDACTED, forms, names, spelling, without};

/// The start of a [`Credentials::fingerprint`]. Those of earlier versions lack the `#`.
pub const FINGERPRINT: &str = "[redacted] #";

/// Shorter values occur in any text by chance.
const MIN_CHARS: usize = 4;

/// Returns true if a run stored `text` in place of a value that claims can only compare.
pub fn is_fingerprint(text: &str) -> bool {
    text.strip_prefix(REDACTED).is_some_and(|rest| rest.starts_with(' '))
}

/// Returns the text that `value` encodes in base64, as the `data` of a Secret do.
pub fn decoded(value: &str) -> Option<String> {
    String::from_utf8(BASE64_STANDARD.decode(value).ok()?).ok()
}

#[derive(Clone, Default, PartialEq, Eq)]
pub struct Credentials {
    distinctive: BTreeSet<String>,
    /// Secrets also have values such as `admin` or `5432`. Removing these everywhere would corrupt the evidence.
    ordinary: BTreeSet<String>,
    /// The credentials that the scenario compares with a response, in the order of their fingerprints.
    compared: Vec<String>,
    /// Also true if each value is too short to be searched for.
    has_any: bool,
}

impl std::fmt::Debug for Credentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Credentials").finish_non_exhaustive()
    }
}

impl Credentials {
    pub const fn is_empty(&self) -> bool {
        !self.has_any
    }

    /// Adds `value`, each of its lines, the credentials inside it, and its forms with and without base64.
    pub fn add(&mut self, value: &str) {
        self.has_any = true;
        let decoded = decoded(value);
        for text in [value].into_iter().chain(decoded.as_deref()) {
            let token = ["Bearer ", "Basic "].iter().find_map(|scheme| text.strip_prefix(scheme));
            token.into_iter().for_each(|token| self.add(token));
            text.lines().chain([text]).for_each(|part| self.insert(part.trim()));
            self.add_found_in(text);
        }
    }

    /// Adds the credentials that a name or their form gives away in `text`, such as a connection string.
    pub fn add_found_in(&mut self, text: &str) {
        for range in inside(text) {
            self.has_any = true;
            let found = &text[range];
            let password = found.split_once(':').map_or(found, |(_, password)| password);
            for part in found.lines().chain([password, &percent_decoded(password)]) {
                self.insert(part.trim());
            }
        }
    }

    /// Gives `value` a fingerprint that is the same in each process, so that the stored scenario can contain it.
    pub fn add_compared(&mut self, value: &str) {
        self.has_any = true;
        if !self.compared.iter().any(|known| known == value) {
            self.compared.push(value.to_owned());
        }
    }

    /// From now on, removes `value` only where it would remove a word such as `admin`.
    pub fn treat_as_ordinary(&mut self, value: &str) {
        if self.distinctive.remove(value) {
            self.ordinary.insert(value.to_owned());
        }
    }

    fn insert(&mut self, value: &str) {
        let is_label = value.starts_with("-----");
        if value.chars().count() < MIN_CHARS || ["true", "false"].contains(&value) || is_label {
            return;
        }
        if is_ordinary(value) {
            self.ordinary.insert(value.to_owned());
            return;
        }
        self.distinctive.extend([value.to_owned(), BASE64_STANDARD.encode(value)]);
        // Inside a longer text, the encoding depends on the offset. The characters at both ends are shared.
        for (offset, shared) in [(0, 0), (1, 2), (2, 3)] {
            let encoded =
                BASE64_STANDARD_NO_PAD.encode([&b"  "[..offset], value.as_bytes()].concat());
            let own = encoded.get(shared..(offset + value.len()) * 4 / 3);
            self.distinctive.extend(own.filter(|own| own.len() >= 8).map(str::to_owned));
        }
    }

    /// Returns what a run stores instead of `text`. Equal texts have equal fingerprints within one process.
    pub fn fingerprint(&self, text: &str) -> String {
        static KEY: LazyLock<RandomState> = LazyLock::new(RandomState::new);
        match self.compared.iter().position(|known| known == text) {
            Some(index) => format!("{FINGERPRINT}{}", index + 1),
            None => format!("{FINGERPRINT}{:016x}", KEY.hash_one(text)),
        }
    }

    /// Returns true if `text` is exactly one of the distinctive values.
    pub fn contains(&self, text: &str) -> bool {
        self.distinctive.contains(text)
    }

    pub fn occur_in(&self, text: &str) -> bool {
        self.redact(text) != text
    }

    /// Removes the distinctive values, and the credentials that their form gives away.
    pub fn redact(&self, text: &str) -> String {
        without(text, self.places(text))
    }

    /// Like [`Self::redact`], and also removes each value that follows the name of a credential.
    pub fn redact_assignments(&self, text: &str) -> String {
        without(text, [self.places(text), inside(text)].concat())
    }

    /// Like [`Self::redact`], and also removes the ordinary values where they are whole words. For text that only
    /// people read.
    pub fn redact_words(&self, text: &str) -> String {
        without(text, self.all_places(text))
    }

    /// Applies `redact`, one of the functions above, to each text in `value`. The structure stays.
    pub fn redact_json(&self, value: &mut Value, redact: fn(&Self, &str) -> String) {
        match value {
            Value::String(text) => *text = redact(self, text),
            Value::Array(items) => items.iter_mut().for_each(|item| self.redact_json(item, redact)),
            Value::Object(fields) => {
                fields.values_mut().for_each(|field| self.redact_json(field, redact));
                if fields.keys().any(|key| self.contains(key)) {
                    let all = std::mem::take(fields).into_iter();
                    *fields = all.map(|(key, field)| (self.redact(&key), field)).collect();
                }
            }
            _ => {}
        }
    }

    fn places(&self, text: &str) -> Vec<Range<usize>> {
        let known = self.distinctive.iter().flat_map(|value| {
            let is_number = value.chars().all(|c| c.is_ascii_digit());
            spelling::find(text, value)
                .into_iter()
                .filter(move |at| !is_number || is_whole_word(text, at))
        });
        known.chain(forms::find(text)).collect()
    }

    pub(super) fn all_places(&self, text: &str) -> Vec<Range<usize>> {
        let words = self.ordinary.iter().flat_map(|value| spelling::find(text, value));
        words.filter(|at| is_whole_word(text, at)).chain(self.places(text)).collect()
    }
}

fn is_ordinary(value: &str) -> bool {
    let is_word = value.starts_with(|c: char| c.is_ascii_alphabetic())
        && value.chars().skip(1).all(|c| c.is_ascii_lowercase());
    value.len() < 6 || (is_word && value.len() <= 10) || value.parse::<IpAddr>().is_ok()
}

fn is_whole_word(text: &str, at: &Range<usize>) -> bool {
    let is_in_word = |c: char| c.is_alphanumeric() || "-_".contains(c);
    !text[..at.start].ends_with(is_in_word) && !text[at.end..].starts_with(is_in_word)
}

/// Finds the credentials that are a part of `text`.
fn inside(text: &str) -> Vec<Range<usize>> {
    // The connection string of Go's MySQL driver has no scheme.
    let mysql =
        text.match_indices("@tcp(").filter_map(|(end, _)| Some(text[..end].rfind(':')? + 1..end));
    let oracle = text.match_indices("jdbc:oracle:").filter_map(|(start, _)| {
        let (account, _) = text[start..].split_once('@')?;
        Some(start + account.find('/')? + 1..start + account.len())
    });
    let mut all =
        [names::assignments(text), forms::find(text), mysql.chain(oracle).collect()].concat();
    // A URL may have a variable in place of the password.
    all.retain(|at| {
        text[at.clone()].rsplit(':').next().is_some_and(|last| !names::is_reference(last))
    });
    all
}

fn percent_decoded(text: &str) -> String {
    percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned()
}
