//! A minimal HTTP/2 client codec (RFC 9113), without I/O, server push or priorities.
//!
//! | module | purpose |
//! |---|---|
//! | [`client`] | streams, flow control, settings |
//! | `parser` | splits incoming bytes into frames |
//! | `frame` | frame constants and encoders |
//! | [`hpack`], `huffman` | header compression |

pub mod client;
mod frame;
pub mod hpack;
mod huffman;
mod parser;

pub use client::Client;
pub use parser::ProtocolError;
