//! The state of an HTTP/2 client connection, without I/O. It maps requests to streams, and response
//! frames to [`Event`]s. It grants the largest possible windows, so flow control never slows the
//! server.

mod flow;
mod incoming;
mod stream;

use std::collections::{HashMap, VecDeque};
use std::hash::BuildHasherDefault;

use super::frame::{
    self, DEFAULT_FRAME_BYTES, DEFAULT_WINDOW, HEADER_BYTES, Head, MAX_WINDOW, PREFACE, code, flag,
    kind, setting,
};
use super::hpack::Encoder;
use super::parser::{MAX_BLOCK_BYTES, Parser, Piece, ProtocolError};
use crate::message::{Event, Method, Request};

use flow::write_body;
use stream::{Stream, StreamIdHasher};

/// The assumed stream limit until the server's SETTINGS arrive.
const DEFAULT_MAX_STREAMS: u32 = 100;
/// A WINDOW_UPDATE is sent after this many received bytes.
const WINDOW_UPDATE_THRESHOLD: u32 = MAX_WINDOW / 2;
/// The client's side of one connection.
#[derive(Debug)]
pub struct Client {
    parser: Parser,
    encoder: Encoder,
    streams: HashMap<u32, Stream, BuildHasherDefault<StreamIdHasher>>,
    next: u32,
    max_streams: u32,
    peer_window: u32,
    peer_frame: usize,
    /// The connection-level flow control window.
    send_window: i64,
    /// Bytes received since the last connection-level WINDOW_UPDATE.
    received_bytes: u32,
    /// Streams with a body that did not fit their windows.
    blocked: VecDeque<u32>,
    /// A header block that awaits CONTINUATION frames.
    block: Option<(Head, Vec<u8>)>,
    scratch: Vec<u8>,
    going_away: bool,
}

impl Client {
    /// Creates a client that sends `headers` with every request. Appends the connection preface to
    /// `out`.
    /// `authority` is `host:port`, and `secure` selects the scheme `https`.
    pub fn new(
        authority: &str,
        headers: &[(String, String)],
        secure: bool,
        out: &mut Vec<u8>,
    ) -> Self {
        out.extend_from_slice(PREFACE);
        let settings = [
            (setting::HEADER_TABLE_SIZE, 0),
            (setting::ENABLE_PUSH, 0),
            (setting::INITIAL_WINDOW_SIZE, MAX_WINDOW),
        ];
        frame::settings(out, &settings);
        frame::window_update(out, 0, MAX_WINDOW - DEFAULT_WINDOW);
        Self {
            parser: Parser::default(),
            encoder: Encoder::new(authority, headers, secure),
            streams: HashMap::default(),
            next: 1,
            max_streams: DEFAULT_MAX_STREAMS,
            peer_window: DEFAULT_WINDOW,
            peer_frame: DEFAULT_FRAME_BYTES,
            send_window: i64::from(DEFAULT_WINDOW),
            received_bytes: 0,
            blocked: VecDeque::new(),
            block: None,
            scratch: Vec::new(),
            going_away: false,
        }
    }

    /// Returns how many more requests can be sent now.
    pub fn capacity(&self) -> usize {
        let open_streams = u32::try_from(self.streams.len()).unwrap_or(u32::MAX);
        if self.is_closing() {
            return 0;
        }
        usize::try_from(self.max_streams.saturating_sub(open_streams)).unwrap_or(usize::MAX)
    }

    /// Whether this connection takes no more requests.
    pub const fn is_closing(&self) -> bool {
        self.going_away || self.next >= MAX_WINDOW
    }

    /// Returns the number of requests in flight.
    pub fn open_streams(&self) -> usize {
        self.streams.len()
    }

    /// Encodes `request` into `out`. Its response events carry `tag`. Requires free
    /// [`Self::capacity`].
    pub fn send(&mut self, tag: u64, request: &Request<'_>, out: &mut Vec<u8>) {
        let id = self.next;
        self.next += 2;
        let bodiless = request.body.is_empty();
        let length = (!bodiless || request.method != Method::Get).then_some(request.body.len());
        let start = out.len();
        frame::head(out, 0, kind::HEADERS, 0, id);
        self.encoder.encode(request.method, request.path, request.headers, length, out);
        self.finish_headers(out, start, bodiless, id);
        let mut stream = Stream {
            tag,
            send_window: i64::from(self.peer_window),
            received_bytes: 0,
            rest: None,
            has_response: false,
        };
        if !bodiless {
            let sent = write_body(
                id,
                request.body,
                &mut stream.send_window,
                &mut self.send_window,
                self.peer_frame,
                out,
            );
            if sent < request.body.len() {
                stream.rest = Some((request.body[sent..].to_vec(), 0));
                self.blocked.push_back(id);
            }
        }
        self.streams.insert(id, stream);
    }

    /// Fills in the length and flags of the HEADERS frame at `start`. Splits it if it exceeds the
    /// server's frame size.
    fn finish_headers(&mut self, out: &mut Vec<u8>, start: usize, ends: bool, id: u32) {
        let ends = if ends { flag::END_STREAM } else { 0 };
        let length = out.len() - start - HEADER_BYTES;
        self.scratch.clear();
        if length <= self.peer_frame {
            frame::head(&mut self.scratch, length, kind::HEADERS, flag::END_HEADERS | ends, id);
            out[start..start + HEADER_BYTES].copy_from_slice(&self.scratch);
            return;
        }
        let block = out.split_off(start + HEADER_BYTES);
        out.truncate(start);
        let mut pieces = block.chunks(self.peer_frame).peekable();
        let (mut kind, mut flags) = (kind::HEADERS, ends);
        while let Some(piece) = pieces.next() {
            let last = if pieces.peek().is_none() { flag::END_HEADERS } else { 0 };
            frame::head(out, piece.len(), kind, flags | last, id);
            out.extend_from_slice(piece);
            (kind, flags) = (kind::CONTINUATION, 0);
        }
    }

    /// Resets the stream of the request with `tag`. It produces no further events.
    pub fn cancel(&mut self, tag: u64, out: &mut Vec<u8>) {
        let found = self.streams.iter().find(|(_, stream)| stream.tag == tag);
        if let Some(id) = found.map(|(id, _)| *id) {
            self.streams.remove(&id);
            frame::reset(out, id, code::CANCEL);
        }
    }

    /// Asks the server for a sign of life.
    pub fn ping(out: &mut Vec<u8>) {
        frame::ping(out);
    }

    /// Takes the tags of all unfinished requests, after the connection has ended.
    pub fn abandon(&mut self) -> Vec<u64> {
        self.streams.drain().map(|(_, stream)| stream.tag).collect()
    }

    /// Decodes bytes from the server, passes the events to `sink`, and appends control frames to
    /// `out`. After an error, the connection is unusable.
    pub fn receive(
        &mut self,
        input: &[u8],
        out: &mut Vec<u8>,
        sink: &mut impl FnMut(u64, Event<'_>),
    ) -> Result<(), ProtocolError> {
        let mut parser = std::mem::take(&mut self.parser);
        let result = parser.feed(input, |piece| match piece {
            Piece::Data { stream, data, counted, ends } => {
                self.on_data(stream, data, counted, ends, out, sink);
                Ok(())
            }
            Piece::Frame { head, payload } => self.on_frame(head, payload, out, sink),
        });
        self.parser = parser;
        result
    }

    fn on_data(
        &mut self,
        id: u32,
        data: &[u8],
        counted: usize,
        ends: bool,
        out: &mut Vec<u8>,
        sink: &mut impl FnMut(u64, Event<'_>),
    ) {
        let counted = u32::try_from(counted).unwrap_or(u32::MAX);
        self.received_bytes += counted;
        if self.received_bytes > WINDOW_UPDATE_THRESHOLD {
            frame::window_update(out, 0, std::mem::take(&mut self.received_bytes));
        }
        // Data may still arrive for a cancelled stream.
        let Some(stream) = self.streams.get_mut(&id) else { return };
        let tag = stream.tag;
        stream.received_bytes += counted;
        if ends {
            self.streams.remove(&id);
        } else if stream.received_bytes > WINDOW_UPDATE_THRESHOLD {
            frame::window_update(out, id, std::mem::take(&mut stream.received_bytes));
        }
        if !data.is_empty() {
            sink(tag, Event::Data(data));
        }
        if ends {
            sink(tag, Event::End);
        }
    }
}
