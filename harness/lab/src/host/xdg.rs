//! Locates kab's cache and state folders according to the XDG Base Directory Specification.

use std::env;
use std::path::PathBuf;

/// Returns the first that is configured: `$own`, `$xdg/kab` or `$HOME/<fallback>/kab`. `own` and
/// `xdg` are variable names. The specification says to ignore a relative XDG path.
pub(crate) fn folder(own: &str, xdg: &str, fallback: &str) -> Option<PathBuf> {
    let set = |name| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let own = set(own).and_then(|path| std::path::absolute(path).ok());
    let shared = || set(xdg).filter(|path| path.is_absolute());
    let home = || set("HOME").map(|home| home.join(fallback));
    own.or_else(|| shared().or_else(home).map(|base| base.join("kab")))
}

/// Returns the cache root: `$KAB_CACHE`, `$XDG_CACHE_HOME/kab` or `$HOME/.cache/kab`, in this
/// order.
pub fn default_cache() -> Option<PathBuf> {
    folder("KAB_CACHE", "XDG_CACHE_HOME", ".cache")
}
