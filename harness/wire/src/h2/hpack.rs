//! A minimal implementation of HPACK header compression (RFC 7541).
//!
//! The encoder adds the headers that all requests share to the server's dynamic table once. After
//! that, each takes one byte. Other headers are literals without Huffman coding.
//!
//! The decoder is stateless, because the client sets its table size to 0. It reads only `:status`,
//! `retry-after` and `content-type`, and skips all other headers.

use std::time::Duration;

use super::huffman;
use crate::message::{Head, Media, Method};

/// Dynamic table indices start after these entries.
const STATIC_ENTRIES: usize = 61;
/// The size of a table entry in addition to its name and value (section 4.1).
const ENTRY_OVERHEAD: usize = 32;
const DEFAULT_TABLE_BYTES: usize = 4096;

const AUTHORITY: usize = 1;
const PATH: usize = 4;
const STATUS: usize = 8;
const CONTENT_TYPE: usize = 31;
const RETRY_AFTER: usize = 53;

/// Longer Huffman-coded values are not decoded.
const MAX_VALUE_BYTES: usize = 128;

/// Writes the header blocks of one connection.
#[derive(Debug)]
pub struct Encoder {
    constant: Vec<(String, String)>,
    secure: bool,
    table: Table,
}

/// The state of the server's dynamic table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Table {
    Empty,
    /// Holds the constant headers, in order of insertion.
    Constant,
    /// The server reduced the table, so the next block must set its size to 0.
    MustClear,
    /// All headers are sent as literals.
    Unused,
}

impl Encoder {
    /// An encoder of requests to `authority`, each with the headers `constant`.
    /// `secure` selects the scheme `https`.
    pub fn new(authority: &str, constant: &[(String, String)], secure: bool) -> Self {
        let mut all = vec![(":authority".to_owned(), authority.to_owned())];
        all.extend_from_slice(constant);
        let size: usize = all.iter().map(|(n, v)| n.len() + v.len() + ENTRY_OVERHEAD).sum();
        let table = if size <= DEFAULT_TABLE_BYTES { Table::Empty } else { Table::Unused };
        Self { constant: all, secure, table }
    }

    /// Applies the server's SETTINGS_HEADER_TABLE_SIZE. A size below the default disables the
    /// table.
    pub fn limit(&mut self, size: u32) {
        if usize::try_from(size).is_ok_and(|size| size < DEFAULT_TABLE_BYTES) {
            self.table = Table::MustClear;
        }
    }

    /// Appends the block of one request.
    /// `length` is the value of `content-length`; `None` omits that header.
    pub fn encode(
        &mut self,
        method: Method,
        path: &str,
        headers: &[(&str, &str)],
        length: Option<usize>,
        out: &mut Vec<u8>,
    ) {
        if self.table == Table::MustClear {
            // Dynamic table size update to 0 (section 6.3).
            integer(out, 0x20, 5, 0);
            self.table = Table::Unused;
        }
        match method {
            Method::Get => out.push(0x82),
            Method::Post => out.push(0x83),
            other => literal(out, 2, "", other.as_str()),
        }
        out.push(if self.secure { 0x87 } else { 0x86 });
        literal(out, PATH, "", path);
        for (position, (name, value)) in self.constant.iter().enumerate() {
            match self.table {
                Table::Constant => {
                    // The newest entry comes first.
                    let index = STATIC_ENTRIES + self.constant.len() - position;
                    integer(out, 0x80, 7, index);
                }
                Table::Empty => {
                    // Literal with incremental indexing (section 6.2.1).
                    let index = static_index(name);
                    integer(out, 0x40, 6, index);
                    if index == 0 {
                        text(out, name);
                    }
                    text(out, value);
                }
                _ => literal(out, static_index(name), name, value),
            }
        }
        if self.table == Table::Empty {
            self.table = Table::Constant;
        }
        for (name, value) in headers {
            literal(out, static_index(name), name, value);
        }
        if let Some(length) = length {
            literal(out, static_index("content-length"), "", &length.to_string());
        }
    }
}

/// Returns the static table index (appendix A) of a common header name, or 0.
fn static_index(name: &str) -> usize {
    match name {
        ":authority" => AUTHORITY,
        "accept" => 19,
        "authorization" => 23,
        "content-length" => 28,
        "content-type" => 31,
        "if-match" => 39,
        "user-agent" => 58,
        _ => 0,
    }
}

/// Appends a literal header without indexing (section 6.2.2).
fn literal(out: &mut Vec<u8>, index: usize, name: &str, value: &str) {
    integer(out, 0, 4, index);
    if index == 0 {
        text(out, name);
    }
    text(out, value);
}

fn text(out: &mut Vec<u8>, text: &str) {
    integer(out, 0, 7, text.len());
    out.extend_from_slice(text.as_bytes());
}

/// Appends an integer with a prefix of `bits` bits (section 5.1). `high` fills the bits above.
fn integer(out: &mut Vec<u8>, high: u8, bits: u32, value: usize) {
    let prefix_max = (1_usize << bits) - 1;
    let byte = |n: usize| u8::try_from(n).unwrap_or(u8::MAX);
    if value < prefix_max {
        out.push(high | byte(value));
        return;
    }
    out.push(high | byte(prefix_max));
    let mut rest = value - prefix_max;
    while rest >= 128 {
        out.push(byte(rest % 128) | 128);
        rest /= 128;
    }
    out.push(byte(rest));
}

/// A header block that cannot be read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a block of headers is invalid")]
pub struct BadBlock;

/// Decodes response headers. Returns `None` for a block without `:status`, such as trailers.
///
/// # Errors
/// If the block is malformed, or refers to the dynamic table.
pub fn decode(mut block: &[u8]) -> Result<Option<Head>, BadBlock> {
    let mut status = None;
    let mut retry_after = None;
    let mut media = Media::Unspecified;
    while let Some(&first) = block.first() {
        if first & 0x80 != 0 {
            let index = take_integer(&mut block, 7)?;
            match index {
                0 => return Err(BadBlock),
                8..=14 => status = Some([200, 204, 206, 304, 400, 404, 500][index - 8]),
                1..=STATIC_ENTRIES => {}
                _ => return Err(BadBlock),
            }
            continue;
        }
        if first & 0xe0 == 0x20 {
            // Ignore table size updates: the size is always 0.
            take_integer(&mut block, 5)?;
            continue;
        }
        let bits = if first & 0xc0 == 0x40 { 6 } else { 4 };
        let mut index = take_integer(&mut block, bits)?;
        if index > STATIC_ENTRIES {
            return Err(BadBlock);
        }
        if index == 0 {
            index = take_text(&mut block)?.name();
        }
        let value = take_text(&mut block)?;
        match index {
            8..=14 => status = value.number().and_then(|n| u16::try_from(n).ok()),
            CONTENT_TYPE => {
                let mut buffer = [0; MAX_VALUE_BYTES];
                media = value.decode(&mut buffer).map_or(Media::Other, Media::of);
            }
            RETRY_AFTER => retry_after = value.number().map(Duration::from_secs),
            _ => {}
        }
    }
    const _: () = assert!(STATUS == 8);
    Ok(status.map(|status| Head { status, retry_after, media }))
}

/// A string literal, possibly Huffman-coded.
#[derive(Debug, Clone, Copy)]
struct Text<'b> {
    bytes: &'b [u8],
    huffman: bool,
}

impl Text<'_> {
    /// Returns `None` if the Huffman code is invalid, or the result does not fit `buffer`.
    fn decode<'a>(&'a self, buffer: &'a mut [u8]) -> Option<&'a [u8]> {
        if self.huffman { huffman::decode(self.bytes, buffer) } else { Some(self.bytes) }
    }

    /// Parses the string as a decimal number.
    fn number(&self) -> Option<u64> {
        let mut buffer = [0; MAX_VALUE_BYTES];
        let digits = self.decode(&mut buffer)?;
        let is_number = !digits.is_empty() && digits.iter().all(u8::is_ascii_digit);
        is_number.then(|| std::str::from_utf8(digits).ok()?.parse().ok()).flatten()
    }

    /// Returns the static index of this header name if the decoder needs the header, or else 0.
    /// Servers may send any name as a literal.
    fn name(&self) -> usize {
        // Fits the longest name below.
        let mut buffer = [0; 12];
        match self.decode(&mut buffer) {
            Some(b":status") => STATUS,
            Some(b"content-type") => CONTENT_TYPE,
            Some(b"retry-after") => RETRY_AFTER,
            _ => 0,
        }
    }
}

fn take_integer(block: &mut &[u8], bits: u32) -> Result<usize, BadBlock> {
    let prefix_max = (1_usize << bits) - 1;
    let mut next = || {
        let (&first, rest) = block.split_first().ok_or(BadBlock)?;
        *block = rest;
        Ok(usize::from(first))
    };
    let mut value = next()? & prefix_max;
    if value < prefix_max {
        return Ok(value);
    }
    for shift in [0, 7, 14, 21] {
        let byte = next()?;
        value += (byte & 127) << shift;
        if byte & 128 == 0 {
            return Ok(value);
        }
    }
    Err(BadBlock)
}

fn take_text<'b>(block: &mut &'b [u8]) -> Result<Text<'b>, BadBlock> {
    let huffman = block.first().ok_or(BadBlock)? & 0x80 != 0;
    let length = take_integer(block, 7)?;
    let (bytes, rest) = block.split_at_checked(length).ok_or(BadBlock)?;
    *block = rest;
    Ok(Text { bytes, huffman })
}

#[cfg(test)]
mod tests;
