//! HTTP/2 flow control for request bodies. A body that exceeds the server's windows is sent in
//! parts, as the server extends them.

use super::super::frame::{self, MAX_WINDOW, flag, kind};
use super::{Client, ProtocolError};

impl Client {
    /// Handles a WINDOW_UPDATE for stream `id`, or for the connection if `id` is 0.
    pub(super) fn on_window_update(
        &mut self,
        id: u32,
        increment: u32,
        out: &mut Vec<u8>,
    ) -> Result<(), ProtocolError> {
        let increment = i64::from(increment & MAX_WINDOW);
        let send_window = match id {
            0 => Some(&mut self.send_window),
            id => self.streams.get_mut(&id).map(|stream| &mut stream.send_window),
        };
        if let Some(send_window) = send_window {
            *send_window += increment;
            if *send_window > i64::from(MAX_WINDOW) {
                return Err(ProtocolError::Window);
            }
            self.send_blocked(out);
        }
        Ok(())
    }

    /// Continues the blocked request bodies, as far as the windows allow.
    pub(super) fn send_blocked(&mut self, out: &mut Vec<u8>) {
        for _ in 0..self.blocked.len() {
            let Some(id) = self.blocked.pop_front() else { return };
            let Some(stream) = self.streams.get_mut(&id) else { continue };
            let Some((body, at)) = &mut stream.rest else { continue };
            let rest = &body[*at..];
            *at += write_body(
                id,
                rest,
                &mut stream.send_window,
                &mut self.send_window,
                self.peer_frame,
                out,
            );
            if *at < body.len() {
                self.blocked.push_back(id);
            } else {
                stream.rest = None;
            }
        }
    }
}

/// Appends as much of `body` as both windows allow, and returns that length. The frame with the
/// last byte ends the stream.
/// `stream` and `connection` are the windows, which it reduces. `frame` is the largest payload of a
/// frame, and `id` the stream's id.
pub(super) fn write_body(
    id: u32,
    body: &[u8],
    stream: &mut i64,
    connection: &mut i64,
    frame: usize,
    out: &mut Vec<u8>,
) -> usize {
    let mut sent = 0;
    while sent < body.len() {
        let send_window = usize::try_from((*stream).min(*connection).max(0)).unwrap_or(0);
        let length = (body.len() - sent).min(send_window).min(frame);
        if length == 0 {
            break;
        }
        let flags = if sent + length == body.len() { flag::END_STREAM } else { 0 };
        frame::head(out, length, kind::DATA, flags, id);
        out.extend_from_slice(&body[sent..sent + length]);
        sent += length;
        let counted = i64::try_from(length).unwrap_or(i64::MAX);
        *stream -= counted;
        *connection -= counted;
    }
    sent
}
