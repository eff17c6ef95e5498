//! Generates the Todos that a load writes. Each depends only on (step, seed, index), so runs are
//! reproducible and workers need no coordination.

mod sizes;
mod text;

use std::io::Write;

use bytes::Bytes;
use rand::rngs::ChaCha12Rng;
use rand::{Rng, SeedableRng};

use crate::draw::Draws;
pub use sizes::{Sizes, SizesError};
pub use text::{Pool, Text};

/// An upper bound on the bytes of a body besides its code and message.
const BODY_OVERHEAD: usize = 64;

/// Leaves room for the suffix within the 253 characters of a resource name.
const MAX_STEP_CHARS: usize = 100;

/// A deterministic generator of Todos. It uses ChaCha12, whose output is stable across versions.
/// Codes are unique across all steps and indices of a run.
#[derive(Debug, Clone)]
pub struct Todos {
    /// Beginning of every code.
    prefix: String,
    /// The first 24 bytes of each entity's seed. The index fills the rest.
    seed: [u8; 24],
    sizes: Sizes,
    draws: Draws,
    text: Text,
    records: u32,
}

/// One entity, ready to be sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Todo {
    /// The business code, which becomes the resource's name.
    pub code: String,
    /// The request's body: JSON of `code`, `message` and `when`.
    pub body: Bytes,
}

/// A step name is not a valid prefix for resource names.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "cannot name objects after step {step:?}: a step name must have at most {MAX_STEP_CHARS} letters \
     and digits, starting with a lower-case letter"
)]
pub struct BadStepName {
    step: String,
}

/// Converts a step name to lower case for resource names, without collisions: `writeFast` becomes
/// `write-fast`.
pub fn resource_name(step: &str) -> String {
    let mut name = String::with_capacity(step.len() + 20);
    for c in step.chars() {
        if c.is_ascii_uppercase() {
            name.push('-');
        }
        name.push(c.to_ascii_lowercase());
    }
    name
}

/// Returns the name prefix of all objects that `step` creates with `seed`.
pub fn prefix(step: &str, seed: u64) -> String {
    format!("{}-{seed:x}-", resource_name(step))
}

impl Todos {
    /// Creates a generator of random messages of `size` bytes.
    pub fn new(step: &str, seed: u64, size: usize) -> Result<Self, BadStepName> {
        let size = u32::try_from(size).unwrap_or(u32::MAX);
        Self::with(step, seed, Sizes::Fixed(size), Text::Random)
    }

    /// Creates a generator with a size distribution and a type of text.
    pub fn with(step: &str, seed: u64, sizes: Sizes, text: Text) -> Result<Self, BadStepName> {
        let is_valid = step.len() <= MAX_STEP_CHARS
            && step.starts_with(|c: char| c.is_ascii_lowercase())
            && step.bytes().all(|b| b.is_ascii_alphanumeric());
        if !is_valid {
            return Err(BadStepName { step: step.to_owned() });
        }
        let mut mixed = [0; 24];
        mixed[..8].copy_from_slice(&seed.to_le_bytes());
        mixed[8..].copy_from_slice(&fnv1a_128(step.as_bytes()).to_le_bytes());
        let draws = Draws::new(seed, &format!("{step}/size"));
        Ok(Self { prefix: prefix(step, seed), seed: mixed, sizes, draws, text, records: 0 })
    }

    /// Gives each Todo a list of this many records.
    #[must_use]
    pub fn with_records(self, records: u32) -> Self {
        Self { records, ..self }
    }

    /// The code of Todo `index`.
    pub fn code(&self, index: u64) -> String {
        format!("{}{index}", self.prefix)
    }

    /// Generates Todo number `index`.
    pub fn todo(&self, index: u64) -> Todo {
        let code = self.code(index);
        let mut body = Vec::new();
        self.write_body(&code, index, &mut body);
        Todo { code, body: body.into() }
    }

    /// Appends the JSON of Todo `index` to `out`, but with the given `code`. It must come from
    /// [`Self::code`] of any step, because it is not escaped.
    pub fn write_body(&self, code: &str, index: u64, out: &mut Vec<u8>) {
        out.extend_from_slice(br#"{"code":""#);
        out.extend_from_slice(code.as_bytes());
        out.extend_from_slice(br#"","#);
        self.write_fields(index, out);
        out.push(b'}');
    }

    /// Appends the content of Todo `index` to `out`, as members of a JSON object
    /// without braces: `"message":"...","when":"..."`.
    pub fn write_fields(&self, index: u64, out: &mut Vec<u8>) {
        let mut seed = [0; 32];
        seed[..24].copy_from_slice(&self.seed);
        seed[24..].copy_from_slice(&index.to_le_bytes());
        let mut random = ChaCha12Rng::from_seed(seed);
        let size = self.sizes.sample(&mut self.draws.at(index));
        let size = usize::try_from(size).unwrap_or(usize::MAX);
        out.reserve(size + BODY_OVERHEAD);
        let when = random_timestamp(&mut random);
        write_records(self.records, &mut random, out);
        out.extend_from_slice(br#""message":""#);
        self.text.append(&mut random, size, out);
        out.extend_from_slice(br#"","when":""#);
        out.extend_from_slice(&when);
        out.push(b'"');
    }
}

fn write_records(count: u32, random: &mut ChaCha12Rng, out: &mut Vec<u8>) {
    for index in 0..count {
        let [sku, count, bin] = [(); 3].map(|()| random.next_u32());
        let (start, count, bin) =
            (if index == 0 { r#""records":["# } else { "," }, 10 + count % 90, bin % 100);
        // Writing to a vector cannot fail.
        let _ = write!(out, r#"{start}{{"sku":"{sku:08x}","count":{count},"bin":"{bin:02}"}}"#);
    }
    out.extend_from_slice(if count > 0 { b"]," } else { b"" });
}

/// Splits the output of [`Todos::write_fields`] into the message and the timestamp.
pub(crate) fn split_fields(fields: &[u8]) -> Option<(&[u8], &[u8])> {
    let fields = fields.strip_prefix(br#""message":""#)?.strip_suffix(b"\"")?;
    let (message, when) = fields.split_at_checked(fields.len().checked_sub(TIMESTAMP_BYTES)?)?;
    Some((message.strip_suffix(br#"","when":""#)?, when))
}

/// Bytes of `2030-01-31T12:00:00Z`.
const TIMESTAMP_BYTES: usize = 20;

/// Returns a random RFC 3339 timestamp in 2030. The real time would make bodies irreproducible.
fn random_timestamp(random: &mut ChaCha12Rng) -> [u8; TIMESTAMP_BYTES] {
    let mut day = *b"2030-00-00T00:00:00Z";
    // (offset in the text, number of values, lowest value) for month, day, hour, minute and second.
    for (at, values, first) in [(5, 12, 1), (8, 28, 1), (11, 24, 0), (14, 60, 0), (17, 60, 0)] {
        let value = random.next_u32() % values + first;
        day[at] += u8::try_from(value / 10).unwrap_or(0);
        day[at + 1] += u8::try_from(value % 10).unwrap_or(0);
    }
    day
}

/// 128-bit FNV-1a. The input is trusted, so a simple hash is enough.
fn fnv1a_128(bytes: &[u8]) -> u128 {
    bytes.iter().fold(0x6c62_272e_07bb_0142_62b8_2175_6295_c58d, |hash, &byte| {
        (hash ^ u128::from(byte)).wrapping_mul(0x0000_0000_0100_0000_0000_0000_0000_013b)
    })
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use proptest::prelude::*;

    use super::*;

    #[derive(serde::Deserialize)]
    struct Parsed {
        code: String,
        message: String,
        when: String,
    }

    fn read(todo: &Todo) -> Parsed {
        serde_json::from_slice(&todo.body).unwrap()
    }

    #[test]
    fn splits_written_fields() {
        let mut fields = Vec::new();
        Todos::new("write", 42, 16).unwrap().write_fields(7, &mut fields);
        assert_eq!(
            split_fields(&fields).unwrap(),
            (&b"eygvXTbi K4VUkVu"[..], &b"2030-03-06T23:52:48Z"[..])
        );
        assert_eq!((split_fields(b""), split_fields(br#""message":"","when":"x""#)), (None, None));
    }

    /// A change here would alter the payloads of existing seeds.
    #[test]
    fn output_is_stable_across_versions() {
        let todo = Todos::new("write", 42, 16).unwrap().todo(7);
        assert_eq!(
            String::from_utf8_lossy(&todo.body),
            r#"{"code":"write-2a-7","message":"eygvXTbi K4VUkVu","when":"2030-03-06T23:52:48Z"}"#
        );
    }

    #[test]
    fn steps_that_differ_only_in_case_do_not_share_names() {
        let code = |step| Todos::new(step, 1, 0).unwrap().code(3);
        assert_eq!(code("writeFast"), "write-fast-1-3");
        assert_eq!(code("writefast"), "writefast-1-3");
        assert_ne!(resource_name("putAll"), resource_name("putall"));
    }

    #[test]
    fn rejects_invalid_step_names() {
        for bad in ["", "Write", "write_it", "wr ite", "é", &"a".repeat(101)] {
            assert!(Todos::new(bad, 1, 1).is_err(), "{bad}");
        }
    }

    proptest! {
        #[test]
        fn name_is_valid_and_size_is_exact(step in "[a-z][a-zA-Z0-9]{0,40}", seed: u64, index: u64, size in 0usize..3000) {
            let todo = Todos::new(&step, seed, size).unwrap().todo(index);
            let read = read(&todo);
            prop_assert_eq!(&read.code, &todo.code);
            prop_assert_eq!(read.message.len(), size);
            // RFC 1123, as Kubernetes checks it for a custom resource's name.
            prop_assert!(todo.code.len() <= 253);
            prop_assert!(todo.code.bytes().all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-'));
            prop_assert!(!todo.code.starts_with('-') && !todo.code.ends_with('-'));
            let is_timestamp = read.when.len() == 20 && read.when.starts_with("2030-") && read.when.ends_with('Z');
            prop_assert!(is_timestamp, "{}", read.when);
        }

        #[test]
        fn todos_are_deterministic_and_distinct(seed: u64, other: u64, index in 0u64..1 << 40) {
            let todos = Todos::new("write", seed, 64).unwrap();
            prop_assert_eq!(todos.todo(index), todos.todo(index));
            let messages: HashSet<_> = [
                todos.todo(index),
                todos.todo(index + 1),
                Todos::new("writes", seed, 64).unwrap().todo(index),
                Todos::new("write", seed ^ (other | 1), 64).unwrap().todo(index),
            ]
            .iter()
            .flat_map(|todo| [read(todo).message, todo.code.clone()])
            .collect();
            prop_assert_eq!(messages.len(), 8);
        }
    }

    #[test]
    fn a_record_has_three_fields_and_41_bytes() {
        let body = |records| Todos::new("s", 1, 10).unwrap().with_records(records).todo(0).body;
        let todo: serde_json::Value = serde_json::from_slice(&body(250)).unwrap();
        let records = todo["records"].as_array().unwrap();
        assert_eq!((records.len(), records[249].as_object().unwrap().len()), (250, 3));
        assert_eq!(body(250).len() - body(150).len(), 4_100);
        assert!(!String::from_utf8_lossy(&body(0)).contains("records"));
    }
}
