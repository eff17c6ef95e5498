//! Recognises a credential by the name of its field, variable or flag.

use std::ops::Range;

use super::REDACTED;

/// A field or variable whose name ends with one of these probably holds a credential. `secretName`
/// and `TOKEN_FILE` do not.
const NAME_ENDINGS: [&str; 17] = [
    "password",
    "passwd",
    "passphrase",
    "token",
    "secret",
    "credential",
    "credentials",
    "authorization",
    "cookie",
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

/// These look like a credential, but hold the name of a Secret or of a field, or something public.
const HARMLESS_ENDINGS: [&str; 9] = [
    "tlssecret",
    "certsecret",
    "existingsecret",
    "imagepullsecret",
    "sortkey",
    "partitionkey",
    "labelkey",
    "annotationkey",
    "publickey",
];

/// What can follow the ending, beside a number: `SECRET_KEY_BASE`, `passwordBase64`, `TOKEN_2`.
const SUFFIXES: [&str; 3] = ["base", "hash", "value"];

/// Returns true if the field or environment variable `name` probably holds a credential.
pub fn is_credential_name(name: &str) -> bool {
    let name = name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '_');
    let plain = name.to_lowercase().replace(['_', '-'], "");
    let plain = SUFFIXES.iter().find_map(|suffix| plain.strip_suffix(suffix)).unwrap_or(&plain);
    let has_any = |text: &str, endings: &[&str]| endings.iter().any(|end| text.ends_with(end));
    (has_any(plain, &NAME_ENDINGS) || has_any(name, &VARIABLE_ENDINGS))
        && !has_any(plain, &HARMLESS_ENDINGS)
}

/// Returns true for what a credential's name can have instead of a credential: a switch, a file, a placeholder of kab,
/// or a reference to another variable.
pub fn is_reference(value: &str) -> bool {
    let value = value.strip_prefix("Bearer ").unwrap_or(value);
    let is_placeholder = value.strip_prefix('{').and_then(|rest| rest.split_once('}')).is_some_and(
        |(name, rest)| {
            name.chars().all(char::is_alphanumeric) && (rest.is_empty() || rest.starts_with('/'))
        },
    );
    let is_variable = value.strip_prefix('$').is_some_and(|name| {
        name.starts_with(['(', '{'])
            || name.parse::<u8>().is_ok()
            || name.chars().all(|c| c.is_ascii_uppercase() || c == '_')
    });
    // A random key in base64 can start with a slash, too, but has no dot.
    let is_file = value.starts_with("./") || (value.starts_with('/') && value.contains(['.', '-']));
    ["", "true", "false"].contains(&value)
        || value.starts_with(REDACTED)
        || is_placeholder
        || is_variable
        || is_file
}

/// Returns the name at the end of `text`, which a quotation mark may follow.
pub(super) fn last_name(text: &str) -> &str {
    let is_in_name = |c: char| c.is_ascii_alphanumeric() || "_-".contains(c);
    text.trim_end_matches(['"', '\'', '\\']).rsplit(|c| !is_in_name(c)).next().unwrap_or_default()
}

/// Returns the value that follows the byte at `separator`: up to its closing quotation mark, or else to one of `ends`.
pub(super) fn value_after(text: &str, separator: usize, ends: &str) -> Range<usize> {
    let rest = text[separator + 1..].trim_start_matches(' ');
    let (value, ends, can_escape) = match rest.strip_prefix(['"', '\'']) {
        Some(quoted) => (quoted, &rest[..1], rest.starts_with('"')),
        None => (rest, ends, false),
    };
    let mut is_escaped = false;
    let is_end = |c: char| {
        let is_end = c == '\n' || (ends.contains(c) && !is_escaped);
        is_escaped = can_escape && c == '\\' && !is_escaped;
        is_end
    };
    let start = text.len() - value.len();
    start..start + value.find(is_end).unwrap_or(value.len())
}

/// Returns the value after the colon at `at`: what is in braces, or else the lines that are indented further.
pub(super) fn block(source: &str, at: usize) -> Range<usize> {
    let rest = &source[at + 1..];
    if rest.trim_start_matches(' ').starts_with('{') {
        return at + 1..at + 1 + rest.find('}').map_or(rest.len(), |end| end + 1);
    }
    let indent = |line: &str| line.len() - line.trim_start_matches([' ', '-']).len();
    let own = indent(source[..at].rsplit('\n').next().unwrap_or_default());
    let mut lines = rest.split_inclusive('\n');
    let start = at + 1 + lines.next().map_or(0, str::len);
    let is_below = |line: &&str| line.trim().is_empty() || indent(line) > own;
    start..start + lines.take_while(is_below).map(str::len).sum::<usize>()
}

/// Finds the values of credentials in a command line, a connection string, SQL or a configuration file:
/// `--token=X`, `--token X`, `?password=X&`, `PASSWORD 'X'`, `password = X`, `password: X` or `<password>X</password>`.
pub(super) fn assignments(text: &str) -> Vec<Range<usize>> {
    let value = |(at, separator): (usize, &str)| {
        let (before, rest) = (&text[..at], &text[at + 1..]);
        let name = last_name(if separator == "=" { before.trim_end_matches(' ') } else { before });
        let ends = match separator {
            "=" if !rest.starts_with('=') => " \t\r&;\"'",
            ":" if rest.starts_with([' ', '"']) => "\r,}",
            " " if (name.starts_with("--") && !rest.starts_with('-')) || rest.starts_with('\'') => {
                " "
            }
            ">" => "<",
            _ => return None,
        };
        let is_named =
            is_credential_name(name) || (separator == "=" && name.eq_ignore_ascii_case("pwd"));
        let range = is_named.then(|| value_after(text, at, ends))?;
        let (value, after) = (&text[range.clone()], &text[range.end..]);
        let line = after.lines().next().unwrap_or_default();
        let tail = line.split([' ', '"', '\'']).next().unwrap_or_default();
        match separator {
            ">" if !after.starts_with(&format!("</{name}>")) => None,
            ":" if value.starts_with(['|', '>']) => {
                let lines = block(text, at);
                Some(lines.start..lines.start + text[lines].trim_end().len())
            }
            _ if is_reference(value) || value.starts_with(['{', '[', '|', '>']) => None,
            // Unless another assignment follows, `&` and `;` belong to the value.
            "=" if tail.len() > 2 && !line.contains('=') => {
                Some(range.start..range.end + tail.len())
            }
            _ => Some(range),
        }
    };
    text.match_indices(['=', ':', ' ', '>']).filter_map(value).collect()
}
