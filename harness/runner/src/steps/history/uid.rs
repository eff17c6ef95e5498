//! Shortens UIDs to the numbers that a history stores.

use std::hash::{DefaultHasher, Hasher};

/// The result has 53 bits, so that JavaScript and jq read it exactly.
pub fn hash(uid: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(uid.as_bytes());
    hasher.finish() >> 11
}
