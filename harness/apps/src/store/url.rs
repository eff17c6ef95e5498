//! Percent-encoding, for codes and continue tokens in URLs.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

/// Encodes `text` for use as a path segment or query value.
pub(crate) fn escaped(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reserved_characters_are_escaped() {
        assert_eq!(escaped("a-1.b_~Z"), "a-1.b_~Z");
        assert_eq!(escaped("a/b?c&d=ä +"), "a%2Fb%3Fc%26d%3D%C3%A4%20%2B");
    }
}
