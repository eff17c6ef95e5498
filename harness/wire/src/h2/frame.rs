//! The HTTP/2 frame format (RFC 9113, sections 4 and 6): constants, the frame header, and encoders
//! that append the client's control frames to a buffer.

pub(super) const HEADER_BYTES: usize = 9;

/// The first bytes of every connection (section 3.4).
pub(super) const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

/// The largest flow control window. Also the mask for 31-bit fields, such as stream ids.
pub(super) const MAX_WINDOW: u32 = (1 << 31) - 1;
/// The initial flow control window of the connection and of each stream.
pub(super) const DEFAULT_WINDOW: u32 = 65_535;
/// The default maximum frame size. This client never raises its own limit.
pub(super) const DEFAULT_FRAME_BYTES: usize = 16_384;

/// Frame types.
pub(super) mod kind {
    pub const DATA: u8 = 0;
    pub const HEADERS: u8 = 1;
    pub const RST_STREAM: u8 = 3;
    pub const SETTINGS: u8 = 4;
    pub const PUSH_PROMISE: u8 = 5;
    pub const PING: u8 = 6;
    pub const GOAWAY: u8 = 7;
    pub const WINDOW_UPDATE: u8 = 8;
    pub const CONTINUATION: u8 = 9;
}

/// Bits of a frame's flags. Their meaning depends on the frame type.
pub(super) mod flag {
    pub const END_STREAM: u8 = 1;
    pub const ACK: u8 = 1;
    pub const END_HEADERS: u8 = 4;
    pub const PADDED: u8 = 8;
    pub const PRIORITY: u8 = 32;
}

/// Ids of the parameters in a SETTINGS frame.
pub(super) mod setting {
    pub const HEADER_TABLE_SIZE: u16 = 1;
    pub const ENABLE_PUSH: u16 = 2;
    pub const MAX_CONCURRENT_STREAMS: u16 = 3;
    pub const INITIAL_WINDOW_SIZE: u16 = 4;
    pub const MAX_FRAME_SIZE: u16 = 5;
}

/// Error codes of RST_STREAM.
pub(super) mod code {
    pub const REFUSED_STREAM: u32 = 7;
    pub const CANCEL: u32 = 8;
}

/// The nine-byte header of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Head {
    /// Bytes of payload after the header.
    pub length: usize,
    pub kind: u8,
    pub flags: u8,
    /// The stream id; 0 for the whole connection.
    pub stream: u32,
}

impl Head {
    pub(super) fn read(bytes: [u8; HEADER_BYTES]) -> Self {
        let [a, b, c, kind, flags, s0, s1, s2, s3] = bytes;
        let length = u32::from_be_bytes([0, a, b, c]);
        Self {
            length: usize::try_from(length).unwrap_or(usize::MAX),
            kind,
            flags,
            stream: u32::from_be_bytes([s0, s1, s2, s3]) & MAX_WINDOW,
        }
    }

    pub(super) const fn has(self, flag: u8) -> bool {
        self.flags & flag != 0
    }
}

/// Appends a frame header. `length` must be below 2^24.
pub(super) fn head(out: &mut Vec<u8>, length: usize, kind: u8, flags: u8, stream: u32) {
    let [_, a, b, c] = u32::try_from(length).unwrap_or(0).to_be_bytes();
    out.extend_from_slice(&[a, b, c, kind, flags]);
    out.extend_from_slice(&stream.to_be_bytes());
}

/// Appends a SETTINGS frame with these pairs of id and value.
pub(super) fn settings(out: &mut Vec<u8>, settings: &[(u16, u32)]) {
    head(out, settings.len() * 6, kind::SETTINGS, 0, 0);
    for (id, value) in settings {
        out.extend_from_slice(&id.to_be_bytes());
        out.extend_from_slice(&value.to_be_bytes());
    }
}

/// Appends a frame that lets the server send `increment` more bytes. Stream 0 is the connection.
pub(super) fn window_update(out: &mut Vec<u8>, stream: u32, increment: u32) {
    head(out, 4, kind::WINDOW_UPDATE, 0, stream);
    out.extend_from_slice(&increment.to_be_bytes());
}

/// Appends an RST_STREAM frame, which ends `stream` with the error `code`.
pub(super) fn reset(out: &mut Vec<u8>, stream: u32, code: u32) {
    head(out, 4, kind::RST_STREAM, 0, stream);
    out.extend_from_slice(&code.to_be_bytes());
}

/// Appends a PING, which the server must acknowledge.
pub(super) fn ping(out: &mut Vec<u8>) {
    head(out, 8, kind::PING, 0, 0);
    out.extend_from_slice(&[0; 8]);
}

/// Appends the acknowledgement of a PING whose payload was `data`.
pub(super) fn pong(out: &mut Vec<u8>, data: &[u8]) {
    head(out, data.len(), kind::PING, flag::ACK, 0);
    out.extend_from_slice(data);
}
