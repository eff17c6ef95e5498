//! Looks up a host or a user as kab does, on a host that has an NSS module. See `check-nss.sh`.

#[path = "../harness/cli/src/nss.rs"]
mod nss;

use std::net::ToSocketAddrs;

fn main() {
    let has = |word: &str| std::env::args().any(|arg| arg == word);
    // Stands in for /etc/nsswitch.conf, which only root can change.
    nss::set_sources(c"hosts", c"trap files");
    nss::set_sources(c"passwd", c"trap files");
    if !has("control") {
        nss::ignore_host_modules();
    }
    if has("hosts") {
        ("localhost", 0).to_socket_addrs().expect("localhost is in /etc/hosts");
    } else {
        // Without HOME, this looks up the user, who need not exist.
        let _ = std::env::home_dir();
    }
}
