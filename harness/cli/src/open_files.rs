//! Raises the limit of open files. A gateway needs two sockets for each request in flight, and the usual
//! soft limit of 1,024 would make its own errors look like failures of the system under test.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The kernel's default for `fs.nr_open`. Some containers allow a billion, and a child that closes
/// each possible file descriptor would then take minutes to start.
const ENOUGH: u64 = 1 << 20;

/// Raises the soft limit towards the hard one, as Go programs do. Child processes inherit it.
pub fn raise_limit() {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let wanted = maximum.map_or(ENOUGH, |maximum| maximum.min(ENOUGH));
    if current.is_some_and(|current| current < wanted)
        && let Err(error) = setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum })
    {
        tracing::warn!("cannot raise the limit of open files: {error}; run `ulimit -n {wanted}`");
    }
}
