//! Decompresses a response while it arrives. Like client-go, the watchers accept gzip, because compressing costs the
//! API server CPU time.
//!
//! A compressed watch has a gzip member for each flush. flate2's decoders keep their buffers between members, which
//! thousands of idle streams cannot afford.

use flate2::{Decompress, FlushDecompress, Status};

use super::decode::BadBody;

/// The first byte of gzip. No JSON starts with it.
const MAGIC: u8 = 0x1f;
/// Go writes none of the optional fields.
const HEADER_BYTES: usize = 10;
const TRAILER_BYTES: usize = 8;

#[derive(Debug, Default)]
pub(super) enum Gunzip {
    #[default]
    Undecided,
    Plain,
    /// The bytes until the data of the next member.
    Framing(usize),
    Member(Box<Decompress>),
}

impl Gunzip {
    /// Calls `each` with the plain content of `chunk`.
    pub fn feed(
        &mut self,
        mut chunk: &[u8],
        mut each: impl FnMut(&[u8]) -> Result<(), BadBody>,
    ) -> Result<(), BadBody> {
        while let Some(&first) = chunk.first() {
            match self {
                Self::Undecided if first == MAGIC => *self = Self::Framing(HEADER_BYTES),
                Self::Undecided => *self = Self::Plain,
                Self::Plain => return each(chunk),
                Self::Framing(0) => *self = Self::Member(Box::new(Decompress::new(false))),
                Self::Framing(left) => {
                    let skipped = chunk.len().min(*left);
                    (*left, chunk) = (*left - skipped, &chunk[skipped..]);
                }
                Self::Member(member) => {
                    if inflate(member, &mut chunk, &mut each)? {
                        *self = Self::Framing(TRAILER_BYTES + HEADER_BYTES);
                    }
                }
            }
        }
        Ok(())
    }
}

/// Consumes `chunk` up to the end of `member`, and returns true if it reached that end.
fn inflate(
    member: &mut Decompress,
    chunk: &mut &[u8],
    each: &mut impl FnMut(&[u8]) -> Result<(), BadBody>,
) -> Result<bool, BadBody> {
    let mut plain = [0; 16 << 10];
    let since = |now: u64, before: u64| usize::try_from(now - before).unwrap_or_default();
    loop {
        let (read, written) = (member.total_in(), member.total_out());
        let status = member.decompress(chunk, &mut plain, FlushDecompress::None)?;
        *chunk = &chunk[since(member.total_in(), read)..];
        let written = since(member.total_out(), written);
        each(&plain[..written])?;
        if status == Status::StreamEnd || chunk.is_empty() && written < plain.len() {
            return Ok(status == Status::StreamEnd);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use flate2::write::GzEncoder;

    use super::*;

    fn unzipped(body: &[u8], chunk: usize) -> Result<Vec<u8>, BadBody> {
        let (mut gunzip, mut plain) = (Gunzip::default(), Vec::new());
        for chunk in body.chunks(chunk) {
            gunzip.feed(chunk, |part| {
                plain.extend_from_slice(part);
                Ok(())
            })?;
        }
        Ok(plain)
    }

    fn zipped(text: &str) -> Vec<u8> {
        let mut gzip = GzEncoder::new(Vec::new(), flate2::Compression::fast());
        gzip.write_all(text.as_bytes()).unwrap();
        gzip.finish().unwrap()
    }

    #[test]
    fn reads_several_members_in_any_chunks_and_leaves_json_alone() {
        let members = ["{}".repeat(100_000), "\n".to_owned(), "{\"a\":1}\n".to_owned()];
        let body: Vec<u8> = members.iter().flat_map(|text| zipped(text)).collect();
        for chunk in [1, 7, 100_000] {
            assert!(unzipped(&body, chunk).unwrap() == members.concat().as_bytes(), "{chunk}");
            assert_eq!(unzipped(b"{\x1f}", chunk).unwrap(), b"{\x1f}");
        }
    }

    #[test]
    fn rejects_corrupt_data() {
        let body = [&zipped("{}")[..HEADER_BYTES], &[0xff; 20]].concat();
        assert!(matches!(unzipped(&body, 100), Err(BadBody::Gzip(_))));
    }
}
