//! Splits incoming bytes into HTTP/2 frames. Unpadded DATA is passed on as it arrives, without
//! copying. All other frames are buffered until they are complete.

use super::frame::{DEFAULT_FRAME_BYTES, HEADER_BYTES, Head, flag, kind};
use super::hpack::BadBlock;

/// The limit for a header block, including its CONTINUATION frames.
pub(super) const MAX_BLOCK_BYTES: usize = 256 * 1024;

/// The server violated HTTP/2, or exceeded a limit of this client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ProtocolError {
    #[error("the server sent a frame longer than {DEFAULT_FRAME_BYTES} bytes")]
    LongFrame,
    #[error("the server sent an invalid frame")]
    Frame,
    #[error("the server sent invalid headers")]
    Headers(#[from] BadBlock),
    #[error("the server sent more than {MAX_BLOCK_BYTES} bytes of headers")]
    LongHeaders,
    #[error("the server granted more than flow control allows")]
    Window,
}

/// An incremental frame parser. Input may be split at any byte.
#[derive(Debug, Default)]
pub(super) struct Parser {
    head: [u8; HEADER_BYTES],
    head_length: usize,
    frame: Option<Head>,
    /// The bytes of the current payload that are consumed.
    consumed: usize,
    payload: Vec<u8>,
}

/// A frame, or part of one.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Piece<'a> {
    /// Part of a DATA frame. `counted` is its size for flow control, including padding. `ends`
    /// marks the end of the stream.
    Data { stream: u32, data: &'a [u8], counted: usize, ends: bool },
    /// Any other frame, complete and without padding.
    Frame { head: Head, payload: &'a [u8] },
}

impl Parser {
    /// Consumes `input`, and calls `each` for every frame or part of a DATA frame.
    pub(super) fn feed(
        &mut self,
        mut input: &[u8],
        mut each: impl FnMut(Piece<'_>) -> Result<(), ProtocolError>,
    ) -> Result<(), ProtocolError> {
        loop {
            let Some(head) = self.frame else {
                let take = (HEADER_BYTES - self.head_length).min(input.len());
                let (bytes, rest) = input.split_at(take);
                self.head[self.head_length..self.head_length + take].copy_from_slice(bytes);
                self.head_length += take;
                input = rest;
                if self.head_length < HEADER_BYTES {
                    return Ok(());
                }
                let head = Head::read(self.head);
                if head.length > DEFAULT_FRAME_BYTES {
                    return Err(ProtocolError::LongFrame);
                }
                (self.frame, self.head_length, self.consumed) = (Some(head), 0, 0);
                continue;
            };
            let left = head.length - self.consumed;
            if input.is_empty() && left > 0 {
                return Ok(());
            }
            let (bytes, rest) = input.split_at(left.min(input.len()));
            input = rest;
            self.consumed += bytes.len();
            let is_complete = self.consumed == head.length;
            if head.kind == kind::DATA && !head.has(flag::PADDED) {
                let ends = is_complete && head.has(flag::END_STREAM);
                if is_complete {
                    self.frame = None;
                }
                each(Piece::Data { stream: head.stream, data: bytes, counted: bytes.len(), ends })?;
            } else if is_complete && self.payload.is_empty() {
                self.frame = None;
                emit_frame(head, bytes, &mut each)?;
            } else {
                self.payload.extend_from_slice(bytes);
                if is_complete {
                    self.frame = None;
                    let payload = std::mem::take(&mut self.payload);
                    emit_frame(head, &payload, &mut each)?;
                }
            }
        }
    }
}

fn emit_frame(
    head: Head,
    payload: &[u8],
    each: &mut impl FnMut(Piece<'_>) -> Result<(), ProtocolError>,
) -> Result<(), ProtocolError> {
    let padded = matches!(head.kind, kind::DATA | kind::HEADERS) && head.has(flag::PADDED);
    let mut inner = payload;
    if padded {
        let (&pad, rest) = inner.split_first().ok_or(ProtocolError::Frame)?;
        let end = rest.len().checked_sub(usize::from(pad)).ok_or(ProtocolError::Frame)?;
        inner = &rest[..end];
    }
    if head.kind == kind::DATA {
        let (stream, ends) = (head.stream, head.has(flag::END_STREAM));
        return each(Piece::Data { stream, data: inner, counted: payload.len(), ends });
    }
    if head.kind == kind::HEADERS && head.has(flag::PRIORITY) {
        inner = inner.get(5..).ok_or(ProtocolError::Frame)?;
    }
    each(Piece::Frame { head, payload: inner })
}
