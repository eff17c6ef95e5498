//! A minimal HTTP/1.1 client codec without I/O: it encodes requests to bytes, and decodes bytes to
//! [`Event`]s. It handles one request at a time on a keep-alive connection. Response bodies may
//! have a length, be chunked, or end with the connection.

use std::time::Duration;

use crate::message::{Event, Head, Media, Request};

const MAX_HEAD_BYTES: usize = 64 * 1024;
const MAX_HEADERS: usize = 100;
/// The limit for chunk size lines and trailer lines.
const MAX_LINE_BYTES: usize = 4096;

/// The server violated HTTP/1.1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum BadResponse {
    #[error("the response is not HTTP/1.1")]
    Head,
    #[error("the headers of the response are longer than {MAX_HEAD_BYTES} bytes")]
    LongHead,
    #[error("the length of a chunk is invalid")]
    Chunk,
    #[error("the server sent a response without a request")]
    Unsolicited,
}

/// The client's side of one connection.
#[derive(Debug)]
pub struct Client {
    /// The encoded headers that every request carries.
    common_headers: Vec<u8>,
    /// The tag of the request that is in flight.
    current: Option<u64>,
    state: State,
    /// Incomplete response headers, or an incomplete line of the chunked encoding.
    partial: Vec<u8>,
    /// The server closes the connection after this response.
    closing: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Head,
    /// The remaining bytes of a body with `content-length`.
    Length(u64),
    /// Expects the size line of a chunk.
    ChunkLine,
    /// The remaining bytes of a chunk.
    Chunk(u64),
    /// Expects the CRLF after a chunk.
    ChunkEnd,
    /// Skips trailers, up to an empty line.
    Trailer,
    /// The body ends when the connection closes.
    UntilClose,
}

impl Client {
    /// A client of `authority` that sends `headers` with every request.
    pub fn new<'a>(authority: &str, headers: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        let mut common_headers = Vec::new();
        write_header(&mut common_headers, "host", authority);
        for (name, value) in headers {
            write_header(&mut common_headers, name, value);
        }
        let (state, partial) = (State::Head, Vec::new());
        Self { common_headers, current: None, state, partial, closing: false }
    }

    /// Whether a request can be sent now.
    pub const fn is_idle(&self) -> bool {
        self.current.is_none() && !self.closing
    }

    /// Whether a request is in flight.
    pub const fn is_busy(&self) -> bool {
        self.current.is_some()
    }

    /// Whether this connection takes no more requests.
    pub const fn is_closing(&self) -> bool {
        self.closing
    }

    /// Encodes `request` into `out`. Its response events carry `tag`. Requires [`Self::is_idle`].
    pub fn send(&mut self, tag: u64, request: &Request<'_>, out: &mut Vec<u8>) {
        self.current = Some(tag);
        self.state = State::Head;
        out.extend_from_slice(request.method.as_str().as_bytes());
        out.push(b' ');
        out.extend_from_slice(request.path.as_bytes());
        out.extend_from_slice(b" HTTP/1.1\r\n");
        out.extend_from_slice(&self.common_headers);
        for (name, value) in request.headers {
            write_header(out, name, value);
        }
        let bodiless = request.body.is_empty() && request.method == crate::Method::Get;
        if !bodiless {
            let mut digits = [0; 20];
            write_header(out, "content-length", decimal(request.body.len(), &mut digits));
        }
        out.extend_from_slice(b"\r\n");
        out.extend_from_slice(request.body);
    }

    /// Takes the tag of the unfinished request, after the connection has ended.
    pub const fn abandon(&mut self) -> Option<u64> {
        self.current.take()
    }

    /// Handles a clean close of the connection. Returns true if this completed a response.
    pub fn end(&mut self, sink: &mut impl FnMut(u64, Event<'_>)) -> bool {
        self.closing = true;
        match (self.state, self.current) {
            (State::UntilClose, Some(tag)) => {
                self.current = None;
                sink(tag, Event::End);
                true
            }
            _ => false,
        }
    }

    /// Decodes bytes from the server, and passes the events to `sink`. After an error, the
    /// connection is unusable.
    pub fn receive(
        &mut self,
        mut input: &[u8],
        sink: &mut impl FnMut(u64, Event<'_>),
    ) -> Result<(), BadResponse> {
        while !input.is_empty() {
            let tag = self.current.ok_or(BadResponse::Unsolicited)?;
            match self.state {
                State::Head => input = self.read_head(tag, input, sink)?,
                State::Length(left) | State::Chunk(left) => {
                    let take = usize::try_from(left).unwrap_or(usize::MAX).min(input.len());
                    let (data, rest) = input.split_at(take);
                    input = rest;
                    let left = left - take as u64;
                    sink(tag, Event::Data(data));
                    match (self.state, left) {
                        (State::Length(_), 0) => self.finish(tag, sink),
                        (State::Length(_), left) => self.state = State::Length(left),
                        (_, 0) => self.state = State::ChunkEnd,
                        (_, left) => self.state = State::Chunk(left),
                    }
                }
                State::UntilClose => {
                    sink(tag, Event::Data(input));
                    return Ok(());
                }
                State::ChunkLine | State::ChunkEnd | State::Trailer => {
                    let Some(Line { text, rest }) = self.read_line(input)? else { return Ok(()) };
                    input = rest;
                    let empty = text.is_empty();
                    match self.state {
                        State::ChunkLine => {
                            let size = chunk_size(&text).ok_or(BadResponse::Chunk)?;
                            self.state =
                                if size == 0 { State::Trailer } else { State::Chunk(size) };
                        }
                        State::ChunkEnd if !empty => return Err(BadResponse::Chunk),
                        State::ChunkEnd => self.state = State::ChunkLine,
                        _ if empty => self.finish(tag, sink),
                        _ => {}
                    }
                }
            }
        }
        Ok(())
    }

    /// Parses the response headers, or buffers them if they are incomplete. Returns the unread
    /// input.
    fn read_head<'i>(
        &mut self,
        tag: u64,
        input: &'i [u8],
        sink: &mut impl FnMut(u64, Event<'_>),
    ) -> Result<&'i [u8], BadResponse> {
        let before = self.partial.len();
        let complete = if before == 0 {
            parse(input)?
        } else {
            self.partial.extend_from_slice(input);
            parse(&self.partial)?
        };
        let Some(parsed) = complete else {
            if before == 0 {
                self.partial.extend_from_slice(input);
            }
            return if self.partial.len() > MAX_HEAD_BYTES {
                Err(BadResponse::LongHead)
            } else {
                Ok(&[])
            };
        };
        self.partial.clear();
        let rest = input.get(parsed.length.saturating_sub(before)..).unwrap_or_default();
        // Skip informational (1xx) responses.
        if (100..200).contains(&parsed.head.status) {
            return Ok(rest);
        }
        self.closing |= parsed.close;
        sink(tag, Event::Head(parsed.head));
        self.state = match parsed.body {
            Body::None => {
                self.finish(tag, sink);
                return Ok(rest);
            }
            Body::Length(length) => State::Length(length),
            Body::Chunked => State::ChunkLine,
            Body::UntilClose => {
                self.closing = true;
                State::UntilClose
            }
        };
        Ok(rest)
    }

    /// Returns the next line, or buffers it if it is incomplete.
    fn read_line<'i>(&mut self, input: &'i [u8]) -> Result<Option<Line<'i>>, BadResponse> {
        let Some(end) = input.iter().position(|&byte| byte == b'\n') else {
            self.partial.extend_from_slice(input);
            return if self.partial.len() > MAX_LINE_BYTES {
                Err(BadResponse::Chunk)
            } else {
                Ok(None)
            };
        };
        let mut text = std::mem::take(&mut self.partial);
        text.extend_from_slice(&input[..end]);
        if text.last() == Some(&b'\r') {
            text.pop();
        }
        Ok(Some(Line { text, rest: &input[end + 1..] }))
    }

    fn finish(&mut self, tag: u64, sink: &mut impl FnMut(u64, Event<'_>)) {
        self.current = None;
        self.state = State::Head;
        sink(tag, Event::End);
    }
}

fn write_header(out: &mut Vec<u8>, name: &str, value: &str) {
    for part in [name, ": ", value, "\r\n"] {
        out.extend_from_slice(part.as_bytes());
    }
}

/// Formats `number` without allocating.
fn decimal(mut number: usize, digits: &mut [u8; 20]) -> &str {
    let mut at = digits.len();
    loop {
        at -= 1;
        digits[at] = b'0' + u8::try_from(number % 10).unwrap_or(0);
        number /= 10;
        if number == 0 {
            return std::str::from_utf8(&digits[at..]).unwrap_or("0");
        }
    }
}

/// A line without its CRLF, and the input after it.
struct Line<'i> {
    text: Vec<u8>,
    rest: &'i [u8],
}

struct Parsed {
    length: usize,
    head: Head,
    body: Body,
    close: bool,
}

#[derive(PartialEq, Eq)]
enum Body {
    None,
    Length(u64),
    Chunked,
    UntilClose,
}

fn parse(bytes: &[u8]) -> Result<Option<Parsed>, BadResponse> {
    let mut headers = [httparse::EMPTY_HEADER; MAX_HEADERS];
    let mut response = httparse::Response::new(&mut headers);
    let length = match response.parse(bytes).map_err(|_| BadResponse::Head)? {
        httparse::Status::Partial => return Ok(None),
        httparse::Status::Complete(length) => length,
    };
    let status = response.code.ok_or(BadResponse::Head)?;
    let (mut body, mut close) = (Body::UntilClose, response.version == Some(0));
    let mut retry_after = None;
    let mut media = Media::Unspecified;
    for header in response.headers.iter() {
        let is = |name: &str| header.name.eq_ignore_ascii_case(name);
        let text = || std::str::from_utf8(header.value).unwrap_or_default().trim();
        if is("content-length") && body != Body::Chunked {
            body = Body::Length(text().parse().map_err(|_| BadResponse::Head)?);
        } else if is("transfer-encoding") && text().eq_ignore_ascii_case("chunked") {
            body = Body::Chunked;
        } else if is("connection") {
            close |= text().eq_ignore_ascii_case("close");
        } else if is("content-type") {
            media = Media::of(header.value);
        } else if is("retry-after") {
            retry_after = text().parse().ok().map(Duration::from_secs);
        }
    }
    if matches!(status, 204 | 304) || body == Body::Length(0) {
        body = Body::None;
    }
    Ok(Some(Parsed { length, head: Head { status, retry_after, media }, body, close }))
}

/// The length at the beginning of a chunk's line; extensions are ignored.
fn chunk_size(line: &[u8]) -> Option<u64> {
    let digits = line.split(|&byte| byte == b';').next()?;
    let text = std::str::from_utf8(digits).ok()?.trim();
    let is_hex =
        !text.is_empty() && text.len() <= 15 && text.bytes().all(|b| b.is_ascii_hexdigit());
    is_hex.then(|| u64::from_str_radix(text, 16).ok()).flatten()
}

#[cfg(test)]
mod tests;
