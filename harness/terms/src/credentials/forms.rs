//! Recognises a credential by its form: the user and password in a URL, a JSON Web Token such as that of a service
//! account, or a private key.

use std::ops::Range;

pub(super) const KEY_LABEL: &str = "PRIVATE KEY-----";

/// Gets the text from the start of a form on, and returns the credential in it.
type Find = fn(&str) -> Option<Range<usize>>;

pub(super) fn find(text: &str) -> Vec<Range<usize>> {
    let forms: [(&str, Find); 3] =
        [("://", user_in_url), ("eyJ", web_token), (KEY_LABEL, key_body)];
    let found = forms.into_iter().flat_map(|(start, find)| {
        text.match_indices(start).filter_map(move |(at, _)| {
            find(&text[at..]).map(|range| at + range.start..at + range.end)
        })
    });
    found.collect()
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
    let (label, rest) = from_label.split_at(KEY_LABEL.len());
    let body =
        rest.split(|c: char| !c.is_ascii_alphanumeric() && !"+/=\\ \r\n".contains(c)).next()?;
    // The backslash may escape a quotation mark.
    let body = body.trim_end_matches('\\');
    // The same label ends the key. Ordinary text, which has no line of a key's length, may follow it.
    body.split(['\\', ' ', '\r', '\n'])
        .any(|line| line.len() >= 40)
        .then(|| label.len()..label.len() + body.len())
}
