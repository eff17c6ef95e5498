//! A non-blocking TCP socket with `TCP_NODELAY`. It uses rustix, because the standard library
//! cannot connect without blocking.

use std::io;
use std::net::SocketAddr;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};

use rustix::io::Errno;
use rustix::net::{AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, sockopt};

/// A socket, connecting or connected.
#[derive(Debug)]
pub(crate) struct Socket(OwnedFd);

/// The result of a non-blocking read or write.
pub(crate) enum Transfer {
    Bytes(usize),
    WouldBlock,
}

impl Socket {
    /// Starts connecting. The socket becomes writable when the attempt has finished.
    pub(crate) fn connect(address: SocketAddr) -> io::Result<Self> {
        let family = if address.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
        let flags = SocketFlags::NONBLOCK | SocketFlags::CLOEXEC;
        let fd = rustix::net::socket_with(family, SocketType::STREAM, flags, None)?;
        sockopt::set_tcp_nodelay(&fd, true)?;
        match rustix::net::connect(&fd, &address) {
            Ok(()) | Err(Errno::INPROGRESS) => Ok(Self(fd)),
            Err(error) => Err(error.into()),
        }
    }

    /// Returns the result of connecting. Call it once the socket is writable.
    pub(crate) fn connected(&self) -> io::Result<()> {
        sockopt::socket_error(&self.0)?.map_err(io::Error::from)
    }

    /// Writes as much of `bytes` as the kernel accepts now. Never raises SIGPIPE.
    pub(crate) fn write(&self, bytes: &[u8]) -> io::Result<Transfer> {
        transfer(rustix::net::send(&self.0, bytes, SendFlags::NOSIGNAL))
    }

    /// Reads into `buffer`; 0 bytes at the end of the stream.
    pub(crate) fn read(&self, buffer: &mut [u8]) -> io::Result<Transfer> {
        transfer(rustix::net::recv(&self.0, buffer, RecvFlags::empty()).map(|(read, _)| read))
    }
}

fn transfer(result: Result<usize, Errno>) -> io::Result<Transfer> {
    match result {
        Ok(bytes) => Ok(Transfer::Bytes(bytes)),
        Err(Errno::AGAIN | Errno::INTR) => Ok(Transfer::WouldBlock),
        Err(error) => Err(error.into()),
    }
}

impl AsFd for Socket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}
