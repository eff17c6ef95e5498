//! Parses the quantities of Kubernetes that are whole numbers.

const SUFFIXES: [(&str, u64); 9] = [
    ("k", 1000),
    ("M", 1_000_000),
    ("G", 1_000_000_000),
    ("T", 1_000_000_000_000),
    ("Ki", 1 << 10),
    ("Mi", 1 << 20),
    ("Gi", 1 << 30),
    ("Ti", 1 << 40),
    ("", 1),
];

/// The API server writes 2000 as `2k`, and `1.5Gi` as `1536Mi`.
pub fn parse(quantity: &str) -> Option<u64> {
    SUFFIXES.into_iter().find_map(|(suffix, factor)| {
        quantity.strip_suffix(suffix)?.parse::<u64>().ok()?.checked_mul(factor)
    })
}
