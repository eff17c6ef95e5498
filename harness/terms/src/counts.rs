//! Formats counts for readers.

/// Formats `count` with thousands separators: `1,234,567`.
pub fn grouped(count: u64) -> String {
    let digits = count.to_string();
    let mut text = String::with_capacity(digits.len() + digits.len() / 3);
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Formats a count with its noun: `1 write`, `2,000 writes`.
pub fn counted(count: u64, what: &str) -> String {
    let ending = if count == 1 { "" } else { "s" };
    // The noun comes first in `write with an unknown outcome`, and last in `acknowledged write`.
    let (noun, rest) = what.split_at(what.find(" with").unwrap_or(what.len()));
    format!("{} {noun}{ending}{rest}", grouped(count))
}
