//! The state of an HTTP/2 stream, and a fast hasher for looking it up on every frame.

use std::hash::Hasher;

/// One request and its response.
#[derive(Debug)]
pub(super) struct Stream {
    /// The caller's id of the request, which each response event carries.
    pub tag: u64,
    /// Bytes that flow control still allows to send. New SETTINGS can make it negative.
    pub send_window: i64,
    /// Bytes received since the last WINDOW_UPDATE for this stream.
    pub received_bytes: u32,
    /// The part of the request body that flow control has blocked, and how much of it was sent
    /// since.
    pub rest: Option<(Vec<u8>, usize)>,
    /// Whether the final response headers have arrived.
    pub has_response: bool,
}

/// Hashes a stream id with one multiplication. The client chooses the ids, so it needs no
/// protection against collision attacks.
#[derive(Debug, Default)]
pub(super) struct StreamIdHasher(u64);

impl Hasher for StreamIdHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        for &byte in bytes {
            self.0 = self.0.rotate_left(8) ^ u64::from(byte);
        }
    }

    fn write_u32(&mut self, number: u32) {
        // Ids are consecutive odd numbers, but hashbrown needs varied high bits.
        self.0 = u64::from(number).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }
}
