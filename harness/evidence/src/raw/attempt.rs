//! The format of `attempts.jsonl`: single requests that a step sends outside any load, and their
//! results. Claims use them to check how the server treats one specific request.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::clock::Mono;

/// What a client can conclude from a response, or from a missing one.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub enum Class {
    /// The request succeeded.
    Applied,
    /// Rejected: the object already exists, or has changed.
    Conflict,
    /// Rejected: the client lacks the permission.
    Denied,
    /// Rejected: the request is invalid, or breaks a rule.
    Invalid,
    /// Rejected: too large, or too many.
    TooLarge,
    /// Rejected for now: too many requests.
    Throttled,
    /// Not applied: the server is unavailable.
    Unavailable,
    /// Unknown outcome: the request may have been applied.
    Indeterminate,
}

impl Class {
    pub const ALL: [Self; 8] = [
        Self::Applied,
        Self::Conflict,
        Self::Denied,
        Self::Invalid,
        Self::TooLarge,
        Self::Throttled,
        Self::Unavailable,
        Self::Indeterminate,
    ];

    /// Returns the name that claims use for this class.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Applied => "applied",
            Self::Conflict => "conflict",
            Self::Denied => "denied",
            Self::Invalid => "invalid",
            Self::TooLarge => "tooLarge",
            Self::Throttled => "throttled",
            Self::Unavailable => "unavailable",
            Self::Indeterminate => "indeterminate",
        }
    }

    /// Describes a response for readers: `200 (succeeded)`, `403 (denied)`.
    pub fn with_status(self, status: Option<u16>) -> String {
        let words = match self {
            // A read applies nothing.
            Self::Applied => "succeeded",
            Self::TooLarge => "too large",
            Self::Indeterminate => "unknown outcome",
            other => other.name(),
        };
        let status = status.map_or_else(|| "no response".to_owned(), |status| status.to_string());
        format!("{status} ({words})")
    }

    /// Classifies an HTTP status literally (RFC 9110, section 15). If a gateway returns 400 for
    /// every error, all its errors count as `Invalid`.
    pub const fn of_status(status: u16) -> Self {
        match status {
            200..=399 => Self::Applied,
            401 | 403 => Self::Denied,
            409 | 412 => Self::Conflict,
            413 => Self::TooLarge,
            429 => Self::Throttled,
            400..=499 => Self::Invalid,
            // The gateway timed out, but its upstream request may still succeed.
            504 => Self::Indeterminate,
            _ => Self::Unavailable,
        }
    }
}

impl fmt::Display for Class {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The value that an attempt selected from a response.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Selected {
    /// The response has no value at the selected path.
    Absent,
    /// A string. A long one is stored as its prefix and its SHA-256.
    Text(String),
    Number(f64),
    Flag(bool),
    /// The length of a list or map.
    Entries(u64),
}

/// One line of `attempts.jsonl`: a request and its result.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct AttemptRecord {
    pub step: String,
    /// `gateway` or `apiserver`.
    pub via: String,
    /// The user or service account that sent the request.
    pub identity: String,
    pub method: String,
    /// Path and query.
    pub path: String,
    /// The scheduled start, if the step has a schedule.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub intended: Option<Mono>,
    /// When it was handed to the transport.
    pub sent: Mono,
    /// When the response was read, or the request failed.
    pub done: Mono,
    /// With `until`: whether the last response was the awaited one. If not, kab gave up after `atMost`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_awaited: Option<bool>,
    /// The HTTP status, if a complete response arrived.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<u16>,
    pub class: Class,
    /// Bytes of the request's body.
    pub bytes_out: u64,
    /// Bytes of the response's body.
    pub bytes_in: u64,
    /// The value extracted from the response, if the step selects one and the response is JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selected: Option<Selected>,
    /// The pointer of `select`, if it was applied to the body of an error.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pointer_in_error: Option<String>,
    /// The start of the response body, or the error if there was no response.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub excerpt: String,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn classifies_statuses() {
        for (status, class) in [
            (200, Class::Applied),
            (201, Class::Applied),
            (400, Class::Invalid),
            (403, Class::Denied),
            (404, Class::Invalid),
            (409, Class::Conflict),
            (412, Class::Conflict),
            (413, Class::TooLarge),
            (422, Class::Invalid),
            (429, Class::Throttled),
            (500, Class::Unavailable),
            (503, Class::Unavailable),
            (504, Class::Indeterminate),
        ] {
            assert_eq!(Class::of_status(status), class, "{status}");
        }
    }

    #[test]
    fn names_match_serialized_form() {
        for class in Class::ALL {
            assert_eq!(serde_json::to_value(class).unwrap(), class.name());
        }
    }

    #[test]
    fn record_round_trips() {
        let line = AttemptRecord {
            step: "dup".into(),
            via: "gateway".into(),
            identity: "anonymous".into(),
            method: "POST".into(),
            path: "/api/todo".into(),
            intended: None,
            is_awaited: None,
            sent: Mono::from_nanos(1),
            done: Mono::from_nanos(2),
            status: Some(409),
            class: Class::Conflict,
            bytes_out: 3,
            bytes_in: 4,
            selected: Some(Selected::Number(1.5)),
            pointer_in_error: None,
            excerpt: "{".into(),
        };
        let text = serde_json::to_string(&line).unwrap();
        assert_eq!(serde_json::from_str::<AttemptRecord>(&text).unwrap(), line);
    }
}
