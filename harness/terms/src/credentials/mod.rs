//! Keeps credentials out of text. CI systems publish logs and upload run folders, so no output of kab may contain one.
//!
//! A run collects the values in its scenario once, as [`Credentials`], and makes them known to the whole process with
//! [`register`]. From then on, [`redact`] removes them from each message, beside those that have the form of one.

mod forms;
mod log;
mod mask;
mod names;
mod spelling;
#[cfg(test)]
mod tests;
mod values;

use std::ops::Range;
use std::sync::{Arc, LazyLock, PoisonError, RwLock};

pub use log::LogFilter;
pub use mask::mask;
pub use names::{is_credential_name, is_reference};
pub use values::{Credentials, FINGERPRINT, decoded, is_fingerprint};

/// Stands in the place of a removed credential.
pub const REDACTED: &str = "[redacted]";

static REGISTERED: LazyLock<RwLock<Arc<Credentials>>> = LazyLock::new(RwLock::default);

/// Makes `credentials` those of the current run.
pub fn register(credentials: Credentials) {
    *REGISTERED.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(credentials);
}

pub fn registered() -> Arc<Credentials> {
    Arc::clone(&REGISTERED.read().unwrap_or_else(PoisonError::into_inner))
}

/// Calls [`Credentials::redact`] with the credentials of the current run.
pub fn redact(text: &str) -> String {
    registered().redact(text)
}

/// Replaces each of `ranges`, which may overlap, with [`REDACTED`].
fn without(text: &str, mut ranges: Vec<Range<usize>>) -> String {
    ranges.sort_by_key(|range| range.start);
    let (mut kept, mut end) = (String::new(), 0);
    for range in ranges.into_iter().filter(|range| !range.is_empty()) {
        if range.start >= end {
            kept.push_str(&text[end..range.start]);
            kept.push_str(REDACTED);
        }
        end = end.max(range.end);
    }
    kept + &text[end..]
}
