//! Generates the text of messages. The variants differ in how well they compress, and in the CPU
//! time to generate them.

use std::sync::Arc;

use rand::rngs::ChaCha12Rng;
use rand::{Rng, SeedableRng};

/// 64 characters that need no JSON escaping. A power of two lets a random byte choose without bias.
const ALPHABET: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789- ";

/// 128 words for compressible text. They average 6.1 characters, including the following space.
#[rustfmt::skip] // rustfmt would put each word on its own line
const WORDS: [&str; 128] = [
    "the", "and", "order", "customer", "of", "to", "item", "delivery", "in", "is", "address",
    "payment", "for", "that", "invoice", "status", "was", "on", "pending", "shipped", "with", "as",
    "account", "number", "at", "by", "request", "confirmed", "from", "this", "quantity", "price",
    "be", "have", "total", "amount", "or", "one", "warehouse", "location", "had", "not", "carrier",
    "tracking", "but", "what", "package", "weight", "all", "were", "received", "returned", "when",
    "we", "reason", "damaged", "there", "can", "refund", "issued", "an", "your", "contact",
    "phone", "which", "their", "email", "message", "said", "if", "reply", "question", "will",
    "each", "answer", "support", "about", "how", "ticket", "priority", "up", "out", "assigned",
    "team", "them", "then", "manager", "approved", "she", "many", "region", "country", "some",
    "so", "street", "city", "these", "would", "schedule", "date", "other", "into", "morning",
    "afternoon", "has", "more", "expected", "arrival", "her", "two", "signature", "required",
    "like", "him", "customs", "cleared", "see", "time", "document", "attached", "could", "no",
    "service", "standard", "make", "than", "express", "insured",
];

const POOL_BYTES: usize = 1 << 20;

/// The type of text in a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Text {
    /// Random characters with six bits of entropy each. gzip reduces them to 76 %.
    Random,
    /// Random words. gzip reduces 1 KiB to about 50 %, and 64 KiB to 28 %.
    Words,
    /// Like [`Self::Random`], but cheaper: copied from a random offset in a prepared pool. Messages
    /// may overlap, which compressors with a larger window than gzip (32 KiB) can exploit.
    Pooled(Pool),
}

/// 1 MiB of random characters, cheap to clone.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pool(Arc<[u8]>);

impl Pool {
    pub fn new(seed: [u8; 32]) -> Self {
        let mut bytes = vec![0; POOL_BYTES];
        ChaCha12Rng::from_seed(seed).fill_bytes(&mut bytes);
        map_to_alphabet(&mut bytes);
        Self(bytes.into())
    }
}

impl Text {
    /// Appends `size` bytes of text, drawn from `random`, to `out`.
    pub(super) fn append(&self, random: &mut ChaCha12Rng, size: usize, out: &mut Vec<u8>) {
        let begin = out.len();
        match self {
            Self::Random => {
                out.resize(begin + size, 0);
                random.fill_bytes(&mut out[begin..]);
                map_to_alphabet(&mut out[begin..]);
            }
            Self::Words => {
                let mut bytes = [0; 64];
                while out.len() < begin + size {
                    random.fill_bytes(&mut bytes);
                    for byte in bytes {
                        out.extend_from_slice(WORDS[usize::from(byte & 127)].as_bytes());
                        out.push(b' ');
                    }
                }
                out.truncate(begin + size);
            }
            Self::Pooled(Pool(pool)) => {
                // Scales 32 random bits to an offset in the pool.
                let offset = (u64::from(random.next_u32()) * pool.len() as u64) >> 32;
                let mut from = usize::try_from(offset).unwrap_or(0);
                while out.len() < begin + size {
                    let rest = begin + size - out.len();
                    let part = &pool[from..(from + rest).min(pool.len())];
                    out.extend_from_slice(part);
                    from = 0;
                }
            }
        }
        // A very short text can be blank, which the rules of a Todo forbid.
        if out[begin..].iter().all(|byte| *byte == b' ') {
            out[begin..].fill(b'-');
        }
    }
}

/// Maps each random byte to a character of [`ALPHABET`].
fn map_to_alphabet(bytes: &mut [u8]) {
    for byte in bytes {
        *byte = ALPHABET[usize::from(*byte & 63)];
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    fn text(kind: &Text, size: usize) -> Vec<u8> {
        let mut out = Vec::new();
        kind.append(&mut ChaCha12Rng::from_seed([3; 32]), size, &mut out);
        assert_eq!(out.len(), size);
        out
    }

    /// Returns the compression ratio of gzip at its default level.
    fn compressed(text: &[u8]) -> f64 {
        let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
        gzip.write_all(text).unwrap();
        gzip.finish().unwrap().len() as f64 / text.len() as f64
    }

    #[test]
    fn random_text_cannot_be_compressed_below_its_six_bits() {
        let pool = Text::Pooled(Pool::new([9; 32]));
        for kind in [Text::Random, pool] {
            let ratio = compressed(&text(&kind, 64 << 10));
            assert!((0.75..0.78).contains(&ratio), "{ratio}");
        }
    }

    #[test]
    fn words_can_be_compressed() {
        let [small, large] = [1 << 10, 64 << 10].map(|size| compressed(&text(&Text::Words, size)));
        assert!((0.45..0.60).contains(&small), "{small}");
        assert!((0.26..0.30).contains(&large), "{large}");
    }

    #[test]
    fn no_character_needs_json_escaping() {
        let plain = |b: &u8| (b' '..=b'~').contains(b) && *b != b'"' && *b != b'\\';
        assert!(ALPHABET.iter().all(plain));
        assert!(WORDS.iter().all(|word| !word.is_empty() && word.bytes().all(|b| plain(&b))));
        let distinct: std::collections::HashSet<_> = WORDS.iter().collect();
        assert_eq!(distinct.len(), WORDS.len());
    }

    #[test]
    fn the_shortest_text_is_never_blank() {
        for kind in [Text::Random, Text::Words, Text::Pooled(Pool::new([9; 32]))] {
            let (mut random, mut out) = (ChaCha12Rng::from_seed([3; 32]), Vec::new());
            for _ in 0..1000 {
                kind.append(&mut random, 1, &mut out);
            }
            assert!(out.len() == 1000 && !out.contains(&b' '));
        }
    }

    #[test]
    fn long_message_wraps_around_the_pool() {
        let out = text(&Text::Pooled(Pool::new([9; 32])), 3 * POOL_BYTES);
        assert_eq!(out[..POOL_BYTES], out[POOL_BYTES..2 * POOL_BYTES]);
    }
}
