//! SHA-256 helpers for downloads, cached binaries and image layers.

use std::io::{self, Read};

use sha2::{Digest, Sha256};

/// Returns the SHA-256 of a stream, in hex.
pub(crate) fn hash(mut from: impl Read) -> io::Result<String> {
    let mut hasher = Sha256::new();
    let mut buffer = vec![0; 1 << 20];
    loop {
        match from.read(&mut buffer)? {
            0 => return Ok(hex(&hasher.finalize())),
            read => hasher.update(&buffer[..read]),
        }
    }
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
