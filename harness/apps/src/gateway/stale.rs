//! Replaces a read that failed in an outage with a stale one, and marks its response.

use std::time::Duration;

use axum::response::Response;
use http::{HeaderValue, header};

use crate::store::{Stale, StoreError, Timed};

#[derive(Clone, Copy)]
pub(super) enum Freshness {
    Current,
    Stale { age: Duration },
}

/// Other errors stay. So does this one if the cache lacks the Todo, because it may exist all the same.
pub(super) fn if_unavailable<T>(
    read: Timed<T>,
    cached: impl FnOnce() -> Option<Stale<T>>,
) -> (Timed<T>, Freshness) {
    if matches!(read.result, Err(StoreError::Unavailable(_)))
        && let Some(Stale { value, age }) = cached()
    {
        return (Timed { result: Ok(value), ..read }, Freshness::Stale { age });
    }
    (read, Freshness::Current)
}

impl Freshness {
    pub(super) fn mark(self, mut response: Response) -> Response {
        if let Self::Stale { age } = self {
            let headers = response.headers_mut();
            headers.insert("stale", HeaderValue::from_static("true"));
            // Rounded up, so that the data never look newer than they are.
            headers.insert(header::AGE, HeaderValue::from(age.as_secs() + 1));
            headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        }
        response
    }
}
