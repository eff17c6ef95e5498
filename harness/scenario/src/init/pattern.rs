//! Generates strings that match a `pattern` of a CRD. The seed is fixed, so `kab init` always
//! writes the same template, and `kab inspect` always tries the same objects.

use rand::SeedableRng;
use rand::distr::Distribution;
use rand::rngs::StdRng;
use rand_regex::Regex;

/// Strings to generate for each limit on repetitions.
const ATTEMPTS: usize = 200;

/// Nested repetitions multiply, so a short pattern can describe a huge string.
const MAX_BYTES: usize = 1 << 20;

/// Returns candidates: short ones first, then some that can reach `min_length`.
pub fn matches(pattern: &str, min_length: usize) -> impl Iterator<Item = String> + use<> {
    let pattern = simplified(pattern);
    let long = u32::try_from(min_length).unwrap_or(u32::MAX).min(1_000) * 2;
    let generators =
        [1, long].into_iter().filter_map(move |repeat| Regex::compile(&pattern, repeat).ok());
    generators.filter(|regex| regex.is_utf8() && regex.capacity() <= MAX_BYTES).flat_map(|regex| {
        let mut random = StdRng::seed_from_u64(0);
        (0..ATTEMPTS).map(move |_| Distribution::<String>::sample(&regex, &mut random))
    })
}

/// Removes anchors, which the generator rejects, and limits classes to printable ASCII.
fn simplified(pattern: &str) -> String {
    let (mut out, mut depth) = (String::new(), 0);
    let mut characters = pattern.chars();
    while let Some(character) = characters.next() {
        match (character, depth) {
            ('\\', _) => match characters.next() {
                Some('A' | 'z' | 'b') | None => {}
                Some('d') => out.push_str("[0-9]"),
                Some('w') => out.push_str("[[:word:]]"),
                Some('s') => out.push(' '),
                Some('S' | 'D') => out.push_str("[a-z]"),
                Some(other) => out.extend(['\\', other]),
            },
            ('^' | '$', 0) => {}
            ('.', 0) => out.push_str("[a-z]"),
            ('[', _) => {
                out.push_str(if depth == 0 { "[[" } else { "[" });
                depth += 1;
            }
            (']', 1..) => {
                depth -= 1;
                out.push_str(if depth == 0 { "]&&[ -~]]" } else { "]" });
            }
            _ => out.push(character),
        }
    }
    out
}
