//! Operation ids. Each request carries its id through all processes, in a header or an annotation,
//! so that their spans can be joined into one trace.

use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use kab_terms::OP_ANNOTATION;

/// The header that carries the id between processes: W3C Trace Context, so
/// that the API server's own spans can be joined by the same id.
pub const TRACEPARENT: &str = "traceparent";

/// The header with the resourceVersion of the change that a notification announces. The original
/// application sends neither header. kab adds both, to match notifications to writes.
pub const RESOURCE_VERSION: &str = "kab-resource-version";

/// Identifies one operation of one run: a run-wide nonce and a sequence
/// number, together the 16-byte trace id of W3C Trace Context.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct OpId {
    nonce: u64,
    sequence: u64,
}

impl OpId {
    /// Creates the id of operation `sequence` in the run with `nonce`. Stores `sequence + 1`,
    /// because Trace Context forbids an all-zero id.
    pub const fn new(nonce: u64, sequence: u64) -> Self {
        Self { nonce, sequence: sequence.wrapping_add(1) }
    }

    /// Converts the 16 bytes of a trace id.
    pub fn from_bytes(bytes: [u8; 16]) -> Self {
        let [nonce, sequence] = [&bytes[..8], &bytes[8..]]
            .map(|half| half.iter().fold(0, |number: u64, byte| number << 8 | u64::from(*byte)));
        Self { nonce, sequence }
    }

    /// Returns the nonce of the run. Each resumed part of a run has its own.
    pub const fn nonce(self) -> u64 {
        self.nonce
    }

    /// Returns the sequence number that was passed to [`Self::new`].
    pub const fn number(self) -> u64 {
        self.sequence.wrapping_sub(1)
    }

    /// Returns the stored second half of the id: the number plus one.
    pub(crate) const fn sequence(self) -> u64 {
        self.sequence
    }

    /// The id as 32 hexadecimal digits.
    fn digits(self) -> [u8; 32] {
        let id = u128::from(self.nonce) << 64 | u128::from(self.sequence);
        let mut digits = [0; 32];
        for (pair, byte) in digits.as_chunks_mut::<2>().0.iter_mut().zip(id.to_be_bytes()) {
            pair[0] = HEX_DIGITS[usize::from(byte >> 4)];
            pair[1] = HEX_DIGITS[usize::from(byte & 0xf)];
        }
        digits
    }

    /// The value of a `traceparent` header for this operation: version 00,
    /// sampled, with the sequence number as parent id.
    pub fn traceparent(self) -> String {
        format!("00-{self}-{:016x}-01", self.sequence)
    }

    /// Like `to_string`, but does not allocate.
    pub fn text(self) -> IdText {
        IdText::default().hex(self.nonce).hex(self.sequence)
    }

    /// Like [`Self::traceparent`], but does not allocate.
    pub fn traceparent_text(self) -> IdText {
        let front = IdText::default().literal(b"00-").hex(self.nonce).hex(self.sequence);
        front.literal(b"-").hex(self.sequence).literal(b"-01")
    }

    /// Extracts the id from a `traceparent` header. Returns `None` if the header is malformed.
    pub fn from_traceparent(value: &str) -> Option<Self> {
        let mut parts = value.split('-');
        let (_version, id) = (parts.next()?, parts.next()?);
        (parts.count() == 2).then(|| id.parse().ok()).flatten()
    }
}

/// An id as text, on the stack.
#[derive(Debug, Clone, Copy)]
pub struct IdText {
    bytes: [u8; 55],
    length: usize,
}

impl Default for IdText {
    fn default() -> Self {
        Self { bytes: [0; 55], length: 0 }
    }
}

impl IdText {
    pub fn as_str(&self) -> &str {
        // The bytes are always ASCII.
        std::str::from_utf8(&self.bytes[..self.length]).unwrap_or_default()
    }

    fn literal(mut self, text: &[u8]) -> Self {
        self.bytes[self.length..self.length + text.len()].copy_from_slice(text);
        self.length += text.len();
        self
    }

    fn hex(mut self, number: u64) -> Self {
        for shift in (0..16).rev() {
            let digit = usize::try_from(number >> (4 * shift) & 15).unwrap_or(0);
            self.bytes[self.length] = b"0123456789abcdef"[digit];
            self.length += 1;
        }
        self
    }
}

impl fmt::Display for OpId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(text(&self.digits()))
    }
}

const HEX_DIGITS: &[u8; 16] = b"0123456789abcdef";

/// Marks a non-hexadecimal byte in [`HEX_VALUES`].
const NOT_HEX: u8 = 0xff;

/// A lookup table from byte to hexadecimal value, because a report parses millions of ids.
const HEX_VALUES: [u8; 256] = {
    let mut values = [NOT_HEX; 256];
    let mut digit = 0u8;
    while digit < 16 {
        let lower = HEX_DIGITS[digit as usize];
        values[lower as usize] = digit;
        values[lower.to_ascii_uppercase() as usize] = digit;
        digit += 1;
    }
    values
};

fn text(digits: &[u8; 32]) -> &str {
    std::str::from_utf8(digits).unwrap_or_default()
}

/// The text was not 32 hexadecimal digits.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("an operation id has 32 hexadecimal digits, not {0:?}")]
pub struct BadOpId(String);

impl FromStr for OpId {
    type Err = BadOpId;

    fn from_str(s: &str) -> Result<Self, Self::Err> {
        let bad = || BadOpId(s.to_owned());
        let digits: &[u8; 32] = s.as_bytes().try_into().map_err(|_| bad())?;
        let (mut id, mut invalid) = (0u128, 0u8);
        for digit in digits {
            let value = HEX_VALUES[usize::from(*digit)];
            invalid |= value & 0xf0;
            id = id << 4 | u128::from(value & 0xf);
        }
        if invalid != 0 {
            return Err(bad());
        }
        let [nonce, sequence] = [id >> 64, id & u128::from(u64::MAX)].map(|half| {
            // Each is 64 bits.
            u64::try_from(half).unwrap_or_default()
        });
        Ok(Self { nonce, sequence })
    }
}

impl Serialize for OpId {
    fn serialize<S: serde::Serializer>(&self, s: S) -> Result<S::Ok, S::Error> {
        s.serialize_str(text(&self.digits()))
    }
}

impl<'de> Deserialize<'de> for OpId {
    fn deserialize<D: serde::Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        d.deserialize_str(OpIdVisitor)
    }
}

/// Deserializes an id without allocating a string.
struct OpIdVisitor;

impl serde::de::Visitor<'_> for OpIdVisitor {
    type Value = OpId;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an operation id")
    }

    fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<OpId, E> {
        text.parse().map_err(E::custom)
    }
}

impl JsonSchema for OpId {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "OpId".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        schemars::json_schema!({ "type": "string", "pattern": "^[0-9a-f]{32}$" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn round_trips_through_text_and_header(nonce: u64, sequence: u64) {
            let id = OpId::new(nonce, sequence);
            prop_assert_eq!(id.to_string().parse::<OpId>().unwrap(), id);
            prop_assert_eq!(OpId::from_traceparent(&id.traceparent()), Some(id));
            let text = id.text();
            prop_assert_eq!(text.as_str(), id.to_string());
            let text = id.traceparent_text();
            prop_assert_eq!(text.as_str(), id.traceparent());
            let number = u128::from_str_radix(&id.to_string(), 16).unwrap();
            prop_assert_eq!(OpId::from_bytes(number.to_be_bytes()), id);
        }

        #[test]
        fn rejects_random_input(s in "\\PC*") {
            if s.len() != 32 {
                prop_assert!(s.parse::<OpId>().is_err());
            }
            let _ = OpId::from_traceparent(&s);
        }
    }
}
