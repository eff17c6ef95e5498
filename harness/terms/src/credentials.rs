//! Recognises credentials, and removes them from text. CI systems publish logs and upload run
//! folders, so no output of kab may contain one.

use std::ops::Range;

/// Stands in the place of a removed credential.
pub const REDACTED: &str = "[redacted]";

/// A field or variable whose name ends with one of these probably holds a credential. `secretName`
/// and `TOKEN_FILE` do not.
const NAME_ENDINGS: [&str; 16] = [
    "password",
    "passwd",
    "passphrase",
    "token",
    "secret",
    "credential",
    "credentials",
    "authorization",
    "connectionstring",
    "apikey",
    "accesskey",
    "privatekey",
    "secretkey",
    "licensekey",
    "encryptionkey",
    "signingkey",
];

/// These are too common as the end of other names, so they count only in `UPPER_CASE` variables.
const VARIABLE_ENDINGS: [&str; 6] = ["_KEY", "_PASS", "_PWD", "_PAT", "_AUTH", "_DSN"];

/// Returns true if the field or environment variable `name` probably holds a credential.
pub fn is_credential_name(name: &str) -> bool {
    let plain = name.to_lowercase().replace(['_', '-'], "");
    NAME_ENDINGS.iter().any(|ending| plain.ends_with(ending))
        || VARIABLE_ENDINGS.iter().any(|ending| name.ends_with(ending))
}

/// Removes the credentials that their form gives away: the user and password in a URL, JSON Web
/// Tokens such as those of service accounts, and private keys. Valid JSON stays valid.
pub fn redact(text: &str) -> String {
    let text = replace(text, "://", user_in_url);
    let text = replace(&text, "eyJ", web_token);
    replace(&text, "PRIVATE KEY-----", key_body)
}

/// Like [`redact`], and also removes each of `values`.
pub fn redact_values(text: &str, values: &[String]) -> String {
    let mut longest_first: Vec<_> = values.iter().filter(|value| !value.is_empty()).collect();
    longest_first.sort_by_key(|value| std::cmp::Reverse(value.len()));
    let remove = |text: String, value: &String| text.replace(value, REDACTED);
    redact(&longest_first.into_iter().fold(text.to_owned(), remove))
}

/// Hides the value after each name of a credential in YAML, JSON or `--set`, for an excerpt of a source.
/// The result has the same length and lines, so positions in `source` apply to it.
pub fn mask(source: &str) -> String {
    let is_in_name = |c: char| c.is_ascii_alphanumeric() || "_-".contains(c);
    let mut masked = source.to_owned();
    for (at, _) in source.match_indices([':', '=']) {
        let name = source[..at].trim_end_matches('"').rsplit(|c| !is_in_name(c)).next();
        let rest = source[at + 1..].trim_start_matches(' ');
        let (value, ends) = match rest.strip_prefix(['"', '\'']) {
            Some(quoted) => (quoted, &rest[..1]),
            None => (rest, ",}]"),
        };
        if name.is_some_and(is_credential_name) && !value.starts_with(['{', '[']) {
            let start = source.len() - value.len();
            let length = value.find(|c| ends.contains(c) || c == '\n').unwrap_or(value.len());
            masked.replace_range(start..start + length, &"*".repeat(length));
        }
    }
    masked
}

/// Calls `find` with the text from each occurrence of `start` on, and removes the range that it returns.
fn replace(text: &str, start: &str, find: fn(&str) -> Option<Range<usize>>) -> String {
    let (mut kept, mut rest) = (String::new(), text);
    while let Some(at) = rest.find(start) {
        let removed = find(&rest[at..]).unwrap_or(start.len()..start.len());
        kept.push_str(&rest[..at + removed.start]);
        if !removed.is_empty() {
            kept.push_str(REDACTED);
        }
        rest = &rest[at + removed.end..];
    }
    kept + rest
}

fn user_in_url(from_colon: &str) -> Option<Range<usize>> {
    let rest = from_colon.strip_prefix("://")?;
    let url = rest.split(|c: char| c.is_whitespace() || "\"\\<>".contains(c)).next()?;
    let authority = url.split(['/', '?', '#']).next()?;
    // An unescaped password can contain a slash. What follows the colon is then no port.
    let has_cut_password = !authority.ends_with(']')
        && authority.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_err());
    let end = authority.rfind('@').or_else(|| url.rfind('@').filter(|_| has_cut_password))?;
    Some("://".len().."://".len() + end)
}

/// The `continue` token of a LIST starts in the same way, but has no dot.
fn web_token(text: &str) -> Option<Range<usize>> {
    let token = text.split(|c: char| !c.is_ascii_alphanumeric() && !"-_.".contains(c)).next()?;
    let token = token.trim_end_matches('.');
    token.contains(".eyJ").then_some(0..token.len())
}

fn key_body(from_label: &str) -> Option<Range<usize>> {
    let (label, rest) = from_label.split_at("PRIVATE KEY-----".len());
    let body =
        rest.split(|c: char| !c.is_ascii_alphanumeric() && !"+/=\\ \r\n".contains(c)).next()?;
    // The backslash may escape a quotation mark.
    let body = body.trim_end_matches('\\');
    // The same label ends the key. Ordinary text, which has no line of a key's length, may follow it.
    body.split(['\\', ' ', '\r', '\n'])
        .any(|line| line.len() >= 40)
        .then(|| label.len()..label.len() + body.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn credentials_are_removed_and_the_text_around_them_stays() {
        let key = "A".repeat(64);
        for (text, left) in [
            ("get https://ann:p@ss@a.test/b@c: 404", "get https://[redacted]@a.test/b@c: 404"),
            ("http://token@a.test:3128", "http://[redacted]@a.test:3128"),
            ("postgres://ann:a/b#c@db/x", "postgres://[redacted]@db/x"),
            (r#"{"a":"eyJhbG.eyJzdW.c2-_ln"}"#, r#"{"a":"[redacted]"}"#),
            ("Bearer eyJhbG.eyJz. Größe", "Bearer [redacted]. Größe"),
            (
                &format!(r#""-----BEGIN PRIVATE KEY-----\n{key}\n-----END PRIVATE KEY-----\n""#),
                r#""-----BEGIN PRIVATE KEY-----[redacted]-----END PRIVATE KEY-----\n""#,
            ),
        ] {
            assert_eq!(redact(text), left);
            assert_eq!(redact(left), left);
        }
        let values = ["abc".to_owned(), String::new(), "abcdef".to_owned()];
        assert_eq!(redact_values("abcdef, abc", &values), "[redacted], [redacted]");
    }

    #[test]
    fn other_text_is_unchanged() {
        for text in [
            "https://a.test:8443/module@v1.2?mail=ann@a.test and ann@a.test",
            "http://[::1]/a@b",
            r#"{"url":"http://a.test","mail":"ann@a.test"}"#,
            "continue=eyJ2IjoibWV0YS. Then ://",
        ] {
            assert_eq!(redact(text), text);
        }
    }

    #[test]
    fn a_masked_source_keeps_its_positions() {
        let source = "a.DB_PASSWORD=größe\n{ token: 'a, b', level: 1, \"API_KEY\":\"c\", secret: { name: d } }";
        let masked = "a.DB_PASSWORD=*******\n{ token: '****', level: 1, \"API_KEY\":\"*\", secret: { name: d } }";
        assert_eq!(mask(source), masked);
    }

    #[test]
    fn a_name_that_only_refers_to_a_credential_is_none() {
        for name in ["DB_PASSWORD", "clientSecret", "api-key", "STRIPE_KEY", "SENTRY_DSN"] {
            assert!(is_credential_name(name), "{name}");
        }
        for name in ["secretName", "TOKEN_FILE", "key", "topologyKey", "PWD", "WATCH_NAMESPACE"] {
            assert!(!is_credential_name(name), "{name}");
        }
    }
}
