//! Percent-encoding, for codes and continue tokens in URLs.

/// Encodes `text` for use as a path segment or query value.
pub(crate) fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte) {
            escaped.push(char::from(byte));
        } else {
            escaped.push_str(&format!("%{byte:02X}"));
        }
    }
    escaped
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
