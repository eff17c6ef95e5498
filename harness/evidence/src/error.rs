//! Turns an error into text for a user or a record.
//!
//! kab's errors keep their `source`, and their messages usually quote it, followed by advice. Errors
//! of libraries often do not: hyper says only `client error (Connect)`. [`with_causes`] handles both.

use std::error::Error;
use std::iter::successors;

use crate::credentials::redact;

/// Returns the message of `error` with each cause once, and without credentials.
///
/// A cause that the message lacks is inserted after the error that it caused, so advice stays last.
pub fn with_causes(error: &dyn Error) -> String {
    let causes: Vec<_> = successors(error.source(), |&cause| cause.source()).collect();
    let message = |error: &dyn Error| {
        // kube quotes a response twice, the second time as a debug dump in parentheses.
        let dumps = causes.iter().map(|cause| format!(" ({cause:?})"));
        dumps.fold(error.to_string(), |text, dump| text.replace(&dump, ""))
    };
    let messages = causes.iter().map(|&cause| message(cause));
    let messages: Vec<_> = messages.filter(|text| !text.is_empty()).collect();

    let mut text = message(error);
    let mut end = text.len();
    for (depth, cause) in messages.iter().enumerate() {
        let would_repeat = |deeper: &String| cause.contains(deeper) && text.contains(deeper);
        if let Some(start) = text.rfind(cause) {
            end = start + cause.len();
        } else if !messages[depth + 1..].iter().any(would_repeat) {
            let addition = format!(": {cause}");
            text.insert_str(end, &addition);
            end += addition.len();
        }
    }
    redact(&text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, thiserror::Error)]
    #[error("{text}")]
    struct Layer {
        text: String,
        source: Option<Box<dyn Error>>,
    }

    /// Renders a chain of errors with these messages, the outermost first.
    fn chain(texts: &[&str]) -> String {
        let wrap = |source, text: &&str| {
            Some(Box::new(Layer { text: (*text).to_owned(), source }) as Box<dyn Error>)
        };
        with_causes(&*texts.iter().rev().fold(None, wrap).unwrap())
    }

    #[test]
    fn missing_causes_are_added() {
        assert_eq!(chain(&["no file"]), "no file");
        assert_eq!(chain(&["cannot list", "", "tcp", "refused"]), "cannot list: tcp: refused");
    }

    #[test]
    fn a_quoted_cause_is_not_repeated() {
        let text = "cannot list: tcp: refused; check the address";
        assert_eq!(chain(&[text, "tcp: refused", "refused"]), text);
        // The message skips a wrapper, and quotes the cause within it.
        assert_eq!(
            chain(&["cannot list: denied", "ApiError: denied", "denied"]),
            "cannot list: denied"
        );
    }

    #[test]
    fn advice_stays_after_the_causes() {
        assert_eq!(
            chain(&["cannot log in: db error; check the password", "db error", "FATAL", "größe"]),
            "cannot log in: db error: FATAL: größe; check the password"
        );
    }

    #[test]
    fn a_debug_dump_of_a_cause_is_removed() {
        let status = Layer { text: "denied".to_owned(), source: None };
        let text = format!("ApiError: {status} ({status:?})");
        let api = Layer { text, source: Some(Box::new(status)) };
        let error =
            Layer { text: format!("cannot list: {api}; log in"), source: Some(Box::new(api)) };
        assert_eq!(with_causes(&error), "cannot list: ApiError: denied; log in");
    }
}
