//! Handles all incoming HTTP/2 frames except DATA: response headers, resets, settings, pings,
//! window updates and GOAWAY.

use super::super::frame::{self, DEFAULT_FRAME_BYTES, Head, MAX_WINDOW, code, flag, kind, setting};
use super::super::hpack::decode;
use super::{Client, MAX_BLOCK_BYTES, ProtocolError};
use crate::message::{Aborted, Event};

impl Client {
    /// Handles one complete frame. Appends frames for the server to `out`, and passes response
    /// events to `sink` with the caller's tag of the request. An error ends the connection.
    pub(super) fn on_frame(
        &mut self,
        head: Head,
        payload: &[u8],
        out: &mut Vec<u8>,
        sink: &mut impl FnMut(u64, Event<'_>),
    ) -> Result<(), ProtocolError> {
        let expects_continuation = self.block.is_some();
        if expects_continuation != (head.kind == kind::CONTINUATION) {
            return Err(ProtocolError::Frame);
        }
        match head.kind {
            kind::HEADERS if head.has(flag::END_HEADERS) => self.on_headers(head, payload, sink),
            kind::HEADERS => {
                self.block = Some((head, payload.to_vec()));
                Ok(())
            }
            kind::CONTINUATION => self.on_continuation(head, payload, sink),
            kind::RST_STREAM => {
                let code = read_u32(payload)?;
                if let Some(stream) = self.streams.remove(&head.stream) {
                    let aborted = if code == code::REFUSED_STREAM {
                        Aborted::Unprocessed
                    } else {
                        Aborted::Reset(code)
                    };
                    sink(stream.tag, Event::Aborted(aborted));
                }
                Ok(())
            }
            kind::SETTINGS if head.has(flag::ACK) => Ok(()),
            kind::SETTINGS => self.on_settings(payload, out),
            kind::PING if payload.len() != 8 => Err(ProtocolError::Frame),
            kind::PING if head.has(flag::ACK) => Ok(()),
            kind::PING => {
                frame::pong(out, payload);
                Ok(())
            }
            kind::GOAWAY => self.on_goaway(payload, sink),
            kind::WINDOW_UPDATE => self.on_window_update(head.stream, read_u32(payload)?, out),
            kind::PUSH_PROMISE => Err(ProtocolError::Frame),
            // Unknown frame types must be ignored (RFC 9113, section 4.1).
            _ => Ok(()),
        }
    }

    fn on_continuation(
        &mut self,
        head: Head,
        payload: &[u8],
        sink: &mut impl FnMut(u64, Event<'_>),
    ) -> Result<(), ProtocolError> {
        let Some((first, mut block)) = self.block.take() else { return Err(ProtocolError::Frame) };
        if first.stream != head.stream {
            return Err(ProtocolError::Frame);
        }
        block.extend_from_slice(payload);
        if head.has(flag::END_HEADERS) {
            return self.on_headers(first, &block, sink);
        }
        if block.len() > MAX_BLOCK_BYTES {
            return Err(ProtocolError::LongHeaders);
        }
        self.block = Some((first, block));
        Ok(())
    }

    fn on_headers(
        &mut self,
        head: Head,
        block: &[u8],
        sink: &mut impl FnMut(u64, Event<'_>),
    ) -> Result<(), ProtocolError> {
        let decoded = decode(block)?;
        let ends = head.has(flag::END_STREAM);
        let Some(stream) = self.streams.get_mut(&head.stream) else { return Ok(()) };
        let tag = stream.tag;
        match decoded {
            // Skip informational (1xx) responses.
            Some(response) if (100..200).contains(&response.status) => {}
            Some(response) if !stream.has_response => {
                stream.has_response = true;
                sink(tag, Event::Head(response));
            }
            _ if stream.has_response => {}
            _ => return Err(ProtocolError::Frame),
        }
        if ends {
            self.streams.remove(&head.stream);
            sink(tag, Event::End);
        }
        Ok(())
    }

    fn on_settings(&mut self, payload: &[u8], out: &mut Vec<u8>) -> Result<(), ProtocolError> {
        let (settings, rest) = payload.as_chunks::<6>();
        if !rest.is_empty() {
            return Err(ProtocolError::Frame);
        }
        for &[i0, i1, v0, v1, v2, v3] in settings {
            let value = u32::from_be_bytes([v0, v1, v2, v3]);
            match u16::from_be_bytes([i0, i1]) {
                setting::HEADER_TABLE_SIZE => self.encoder.limit(value),
                setting::MAX_CONCURRENT_STREAMS => self.max_streams = value,
                setting::INITIAL_WINDOW_SIZE if value > MAX_WINDOW => {
                    return Err(ProtocolError::Window);
                }
                setting::INITIAL_WINDOW_SIZE => {
                    let change = i64::from(value) - i64::from(self.peer_window);
                    self.streams.values_mut().for_each(|stream| stream.send_window += change);
                    self.peer_window = value;
                }
                setting::MAX_FRAME_SIZE => {
                    self.peer_frame = usize::try_from(value).unwrap_or(DEFAULT_FRAME_BYTES);
                    if !(DEFAULT_FRAME_BYTES..1 << 24).contains(&self.peer_frame) {
                        return Err(ProtocolError::Frame);
                    }
                }
                _ => {}
            }
        }
        frame::head(out, 0, kind::SETTINGS, flag::ACK, 0);
        self.send_blocked(out);
        Ok(())
    }

    fn on_goaway(
        &mut self,
        payload: &[u8],
        sink: &mut impl FnMut(u64, Event<'_>),
    ) -> Result<(), ProtocolError> {
        self.going_away = true;
        let last = read_u32(payload.get(..4).ok_or(ProtocolError::Frame)?)? & MAX_WINDOW;
        self.streams.retain(|id, stream| {
            if *id > last {
                sink(stream.tag, Event::Aborted(Aborted::Unprocessed));
            }
            *id <= last
        });
        Ok(())
    }
}

fn read_u32(payload: &[u8]) -> Result<u32, ProtocolError> {
    payload.try_into().map(u32::from_be_bytes).map_err(|_| ProtocolError::Frame)
}
