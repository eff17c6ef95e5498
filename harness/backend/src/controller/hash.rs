//! Short content hashes, which detect changes to objects and pod templates.

use sha2::{Digest, Sha256};

/// Returns the first 16 hex digits of the SHA-256 of `value`.
pub(crate) fn hash(value: &serde_json::Value) -> String {
    let digest = Sha256::digest(value.to_string().as_bytes());
    digest.iter().take(8).map(|byte| format!("{byte:02x}")).collect()
}
