//! Keeps a statically linked kab from loading the host's Name Service Switch (NSS) modules.
//!
//! Static glibc loads the modules that `/etc/nsswitch.conf` names, such as `myhostname`. They bring
//! the host's own glibc into the process, which can crash it. `files` and `dns` are built in since
//! glibc 2.34. `release/check-nss.sh` compiles this file on its own, so it must use only `std`.

use std::ffi::{CStr, c_char, c_int};

/// Resolves hosts and users only from `/etc` and DNS, if kab is static. Call it before any thread starts.
pub fn ignore_host_modules() {
    if cfg!(target_feature = "crt-static") {
        set_sources(c"hosts", c"files dns");
        set_sources(c"passwd", c"files");
    }
}

/// Overrides one line of `/etc/nsswitch.conf` for this process.
#[allow(unsafe_code, reason = "no crate wraps this function of glibc's <nss.h>")]
pub fn set_sources(database: &CStr, sources: &CStr) {
    unsafe extern "C" {
        fn __nss_configure_lookup(database: *const c_char, sources: *const c_char) -> c_int;
    }
    // SAFETY: both pointers are valid C strings, and glibc copies what it keeps.
    unsafe { __nss_configure_lookup(database.as_ptr(), sources.as_ptr()) };
}
