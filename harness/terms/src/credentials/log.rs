//! Removes credentials from a log, line by line.

use std::sync::Arc;

use serde_json::Value;

use super::forms::KEY_LABEL;
use super::{Credentials, REDACTED, without};

/// The lines of a key have 64 characters, except for the last.
const MIN_KEY_LINE_CHARS: usize = 40;

#[derive(Debug)]
pub struct LogFilter {
    credentials: Arc<Credentials>,
    key: KeyState,
}

/// How far the lines so far are into a private key.
#[derive(Debug, PartialEq, Eq)]
enum KeyState {
    Outside,
    AfterLabel,
    AfterFullLine,
}

impl LogFilter {
    pub fn new(credentials: impl Into<Arc<Credentials>>) -> Self {
        Self { credentials: credentials.into(), key: KeyState::Outside }
    }

    /// Returns the next `line` without credentials. A line of JSON stays valid, and keeps its structure.
    pub fn line(&mut self, line: &str) -> String {
        let line = self.without_key(line);
        let as_text = self.credentials.redact_words(&line);
        if as_text == line {
            return line;
        }
        let Ok(mut json @ Value::Object(_)) = serde_json::from_str(&line) else { return as_text };
        self.credentials.redact_json(&mut json, Credentials::redact_words);
        self.redact_numbers(&mut json);
        format!("{json}{}", &line[line.trim_end().len()..])
    }

    fn redact_numbers(&self, value: &mut Value) {
        match value {
            Value::Number(number) if self.credentials.contains(&number.to_string()) => {
                *value = REDACTED.into();
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.redact_numbers(item)),
            Value::Object(fields) => {
                fields.values_mut().for_each(|field| self.redact_numbers(field));
            }
            _ => {}
        }
    }

    /// Removes a part of a private key that began in an earlier line. The logger may put its prefix before each part.
    fn without_key(&mut self, line: &str) -> String {
        if let Some(label) = line.rfind(KEY_LABEL) {
            let begins =
                line[..label].rsplit("-----").next().is_some_and(|name| name.starts_with("BEGIN"));
            self.key = if begins { KeyState::AfterLabel } else { KeyState::Outside };
            return line.to_owned();
        }
        let is_header =
            line.trim().is_empty() || line.contains("Proc-Type:") || line.contains("DEK-Info:");
        if self.key == KeyState::Outside || is_header {
            return line.to_owned();
        }
        let words = line.split(|c: char| !c.is_ascii_alphanumeric() && !"+/=".contains(c));
        let mut words = words.filter(|word| !word.is_empty());
        let full = words.clone().find(|word| word.len() >= MIN_KEY_LINE_CHARS);
        let last = words.next_back().filter(|_| self.key == KeyState::AfterFullLine);
        self.key = if full.is_some() { KeyState::AfterFullLine } else { KeyState::Outside };
        let place = full.or(last).and_then(|word| Some((line.rfind(word)?, word.len())));
        without(line, Vec::from_iter(place.map(|(at, length)| at..at + length)))
    }
}
