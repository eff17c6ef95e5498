//! A minimal netlink client for `NFQUEUE`, where the kernel holds packets until user space accepts
//! them.
//!
//! The `nfq` crate cannot wait for a packet with a deadline. The protocol is defined in
//! linux/netfilter/nfnetlink_queue.h.

use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::io::Errno;
use rustix::net::netlink::{NETFILTER, SocketAddrNetlink};
use rustix::net::{
    AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, bind, recv, sendto, socket_with,
    sockopt,
};

/// Message types: the subsystem in the high byte, the message in the low byte.
const SUBSYSTEM: u16 = 3 << 8;
const MSG_PACKET: u16 = SUBSYSTEM;
const MSG_CONFIG: u16 = SUBSYSTEM | 2;
const MSG_VERDICT_BATCH: u16 = SUBSYSTEM | 3;

/// Attribute types.
const CFG_CMD: u16 = 1;
const CFG_PARAMS: u16 = 2;
const CFG_QUEUE_MAXLEN: u16 = 3;
const CFG_MASK: u16 = 4;
const CFG_FLAGS: u16 = 5;
const VERDICT_HDR: u16 = 2;

/// Netlink message flags.
const REQUEST: u16 = 1;
const REQUEST_WITH_ACK: u16 = REQUEST | 4;
/// The message type of acknowledgements. An error code of 0 means success.
const NLMSG_ERROR: u16 = 2;

/// Accept packets when the queue is full, and do not segment GSO packets.
const FAIL_OPEN_AND_GSO: u32 = 1 | 4;

const NF_ACCEPT: u32 = 1;

/// Enough for 100 ms of 1500-byte packets at 10 Gbit/s.
const MAX_PACKETS: u32 = 100_000;

const RECEIVE_BUFFER_BYTES: usize = 8 << 20;

/// Enough for any message without packet payload.
const MAX_MESSAGE_BYTES: usize = 4096;

/// The netlink header plus the netfilter header.
const HEADER_BYTES: usize = 20;
const ATTRIBUTE_HEADER_BYTES: usize = 4;

/// A bound packet queue.
#[derive(Debug)]
pub(super) struct Queue {
    socket: OwnedFd,
    number: u16,
}

impl Queue {
    /// Binds queue `number` in the calling thread's network namespace.
    pub(super) fn open(number: u16) -> io::Result<Self> {
        let flags = SocketFlags::CLOEXEC;
        let socket = socket_with(AddressFamily::NETLINK, SocketType::RAW, flags, Some(NETFILTER))?;
        bind(&socket, &SocketAddrNetlink::new(0, 0))?;
        // As root, we may exceed the system's buffer limit.
        sockopt::set_socket_recv_buffer_size_force(&socket, RECEIVE_BUFFER_BYTES)?;
        let queue = Self { socket, number };
        let bind = [1, 0, 0, 0];
        // Copy only metadata, no payload.
        let copy = [0, 0, 0, 0, 1];
        queue.send(MSG_CONFIG, REQUEST_WITH_ACK, &[(CFG_CMD, &bind)])?;
        queue.wait_for_ack()?;
        let [max_packets, flags] = [MAX_PACKETS, FAIL_OPEN_AND_GSO].map(u32::to_be_bytes);
        let settings: [(u16, &[u8]); 4] = [
            (CFG_PARAMS, &copy),
            (CFG_QUEUE_MAXLEN, &max_packets),
            (CFG_MASK, &flags),
            (CFG_FLAGS, &flags),
        ];
        queue.send(MSG_CONFIG, REQUEST_WITH_ACK, &settings)?;
        queue.wait_for_ack()?;
        Ok(queue)
    }

    /// Returns the ID of the next packet without blocking. IDs are increasing.
    pub(super) fn next(&self) -> io::Result<Option<u32>> {
        let mut message = [0; MAX_MESSAGE_BYTES];
        loop {
            let read = match recv(&self.socket, &mut message, RecvFlags::DONTWAIT) {
                Ok((read, _)) => read,
                Err(Errno::AGAIN) => return Ok(None),
                // The socket buffer overflowed, and the kernel accepted those packets itself.
                Err(Errno::NOBUFS) => continue,
                Err(error) => return Err(error.into()),
            };
            let message = &message[..read];
            // The ID is the first field of the first attribute.
            let number =
                field(message, HEADER_BYTES + ATTRIBUTE_HEADER_BYTES).map(u32::from_be_bytes);
            if let (Some(MSG_PACKET), Some(number)) = (kind(message), number) {
                return Ok(Some(number));
            }
        }
    }

    /// Accepts all packets with IDs up to and including `last`.
    pub(super) fn release(&self, last: u32) -> io::Result<()> {
        let verdict = [NF_ACCEPT.to_be_bytes(), last.to_be_bytes()].concat();
        self.send(MSG_VERDICT_BATCH, REQUEST, &[(VERDICT_HDR, &verdict)])
    }

    fn send(&self, kind: u16, flags: u16, attributes: &[(u16, &[u8])]) -> io::Result<()> {
        let mut message = Vec::with_capacity(MAX_MESSAGE_BYTES);
        message.extend([0; 4]);
        message.extend([kind, flags].map(u16::to_ne_bytes).concat());
        // Sequence, port, address family and version are all zero.
        message.extend([0; 10]);
        message.extend(self.number.to_be_bytes());
        for (name, value) in attributes {
            let length = u16::try_from(ATTRIBUTE_HEADER_BYTES + value.len()).unwrap_or(u16::MAX);
            message.extend([length, *name].map(u16::to_ne_bytes).concat());
            message.extend(*value);
            message.resize(message.len().next_multiple_of(4), 0);
        }
        let length = u32::try_from(message.len()).unwrap_or(u32::MAX);
        message[..4].copy_from_slice(&length.to_ne_bytes());
        sendto(&self.socket, &message, SendFlags::empty(), &SocketAddrNetlink::new(0, 0))?;
        Ok(())
    }

    /// Waits for the acknowledgement of a request.
    fn wait_for_ack(&self) -> io::Result<()> {
        let mut message = [0; MAX_MESSAGE_BYTES];
        loop {
            let (read, _) = recv(&self.socket, &mut message, RecvFlags::empty())?;
            let message = &message[..read];
            if let (Some(NLMSG_ERROR), Some(error)) = (kind(message), field(message, 16)) {
                return match i32::from_ne_bytes(error) {
                    0 => Ok(()),
                    error => Err(io::Error::from_raw_os_error(-error)),
                };
            }
        }
    }
}

impl AsFd for Queue {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

/// Returns the type of a netlink message.
fn kind(message: &[u8]) -> Option<u16> {
    field(message, 4).map(u16::from_ne_bytes)
}

/// Returns `N` bytes at offset `from`, if the message is long enough.
fn field<const N: usize>(message: &[u8], from: usize) -> Option<[u8; N]> {
    message.get(from..from + N)?.try_into().ok()
}
