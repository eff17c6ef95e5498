//! Splits a streaming HTTP body into lines, for watches and the gateway's stream of changes.

use bytes::{Bytes, BytesMut};
use futures::{Stream, StreamExt};
use kab_evidence::error::with_causes;

/// A line reader over a stream of chunks.
pub(crate) struct Lines<B> {
    body: B,
    buffer: BytesMut,
    /// Length of the prefix of `buffer` that is known to contain no newline.
    searched: usize,
}

impl<B, E> Lines<B>
where
    B: Stream<Item = Result<Bytes, E>> + Unpin,
    E: std::error::Error,
{
    pub(crate) fn new(body: B) -> Self {
        Self { body, buffer: BytesMut::new(), searched: 0 }
    }

    /// Returns the next non-blank line, `None` at the end of the body, or the transport error.
    pub(crate) async fn next(&mut self) -> Option<Result<Bytes, String>> {
        loop {
            while let Some(end) = self.buffer[self.searched..].iter().position(|b| *b == b'\n') {
                let line = self.buffer.split_to(self.searched + end + 1).freeze();
                self.searched = 0;
                if !line.trim_ascii().is_empty() {
                    return Some(Ok(line));
                }
            }
            self.searched = self.buffer.len();
            match self.body.next().await {
                Some(Ok(chunk)) => self.buffer.extend_from_slice(&chunk),
                Some(Err(broken)) => return Some(Err(with_causes(&broken))),
                None => {
                    let rest = std::mem::take(&mut self.buffer).freeze();
                    self.searched = 0;
                    return (!rest.trim_ascii().is_empty()).then_some(Ok(rest));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Error;

    use super::*;

    fn read_all(parts: &[&'static str], broken: bool) -> (Vec<String>, bool) {
        let mut parts: Vec<Result<Bytes, Error>> =
            parts.iter().map(|part| Ok(Bytes::from_static(part.as_bytes()))).collect();
        if broken {
            parts.push(Err(Error::other("reset")));
        }
        let mut lines = Lines::new(futures::stream::iter(parts));
        futures::executor::block_on(async {
            let mut found = Vec::new();
            loop {
                match lines.next().await {
                    Some(Ok(line)) => {
                        found.push(String::from_utf8_lossy(line.trim_ascii()).into_owned());
                    }
                    Some(Err(reason)) => return (found, reason == "reset"),
                    None => return (found, false),
                }
            }
        })
    }

    #[test]
    fn chunk_boundaries_do_not_matter() {
        let whole = (vec!["ab".to_owned(), "c".to_owned()], false);
        for parts in [&["ab\nc\n"][..], &["a", "b", "\n", "c\n"], &["ab\n\n\nc"], &["ab\r\nc"]] {
            assert_eq!(read_all(parts, false), whole);
        }
        // The incomplete line before an error is dropped.
        assert_eq!(read_all(&["ab\nc\nd"], true), (whole.0, true));
    }
}
