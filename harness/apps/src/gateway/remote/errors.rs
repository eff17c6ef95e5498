//! Maps the gateway's error responses back to [`StoreError`].

use std::time::Duration;

use http::{HeaderMap, StatusCode, header};

use crate::gateway::messages::{NaiveError, ProblemView};
use crate::gateway::problem::{ProblemKind, TYPE_PREFIX};
use crate::store::StoreError;

/// Classifies an error response.
pub(super) fn classify(status: StatusCode, headers: &HeaderMap, body: &[u8]) -> StoreError {
    let media = headers.get(header::CONTENT_TYPE).and_then(|media| media.to_str().ok());
    if media.is_some_and(|media| media.starts_with("application/problem+json"))
        && let Ok(problem) = serde_json::from_slice::<ProblemView<'_>>(body)
        && let Some(error) = from_problem(&problem, retry_after(headers))
    {
        return error;
    }
    // The naive gateway uses one status for all errors, so the outcome is unknown.
    let reason = match serde_json::from_slice::<NaiveError<'_>>(body) {
        Ok(error) => error.message.into_owned(),
        Err(_) => format!("{status}: {}", String::from_utf8_lossy(body)),
    };
    StoreError::Indeterminate(reason)
}

/// Converts a problem document. Returns `None` if its type is unknown.
pub(super) fn from_problem(
    problem: &ProblemView<'_>,
    after: Option<Duration>,
) -> Option<StoreError> {
    let name = problem.kind.strip_prefix(TYPE_PREFIX)?;
    let kind = ProblemKind::ALL.into_iter().find(|kind| kind.name() == name)?;
    let reason = problem.detail.clone().into_owned();
    Some(match kind {
        ProblemKind::BadRequest | ProblemKind::Invalid => StoreError::Invalid(reason),
        ProblemKind::NoRoute | ProblemKind::NoMethod | ProblemKind::Unsupported => {
            StoreError::Unsupported(reason)
        }
        ProblemKind::NotFound => StoreError::NotFound(reason),
        ProblemKind::Conflict | ProblemKind::PreconditionFailed => StoreError::Conflict(reason),
        ProblemKind::Denied => StoreError::Denied(reason),
        ProblemKind::TooLarge => StoreError::TooLarge(reason),
        ProblemKind::Throttled => StoreError::Throttled { reason, after },
        ProblemKind::Expired => StoreError::Expired(reason),
        ProblemKind::Unavailable => StoreError::Unavailable(reason),
        ProblemKind::Indeterminate => StoreError::Indeterminate(reason),
    })
}

fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let seconds = headers.get(header::RETRY_AFTER)?.to_str().ok()?.parse().ok()?;
    Some(Duration::from_secs(seconds))
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;
    use serde_json::json;

    use super::*;

    #[test]
    fn problems_round_trip() {
        let mut headers = HeaderMap::new();
        let media = HeaderValue::from_static("application/problem+json");
        headers.insert(header::CONTENT_TYPE, media);
        headers.insert(header::RETRY_AFTER, HeaderValue::from_static("7"));
        for kind in ProblemKind::ALL {
            let body = serde_json::to_vec(&kind.view("why")).unwrap();
            let error = classify(kind.status(), &headers, &body);
            assert_eq!(error.reason(), "why");
            // Mapping the error back gives the same kind, except for kinds that share a variant.
            let again = ProblemKind::of(&error, kind == ProblemKind::PreconditionFailed);
            let same = match kind {
                ProblemKind::BadRequest => ProblemKind::Invalid,
                ProblemKind::NoRoute | ProblemKind::NoMethod => ProblemKind::Unsupported,
                kind => kind,
            };
            assert_eq!(again, same);
            if let StoreError::Throttled { after, .. } = error {
                assert_eq!(after, Some(Duration::from_secs(7)));
            }
        }
    }

    #[test]
    fn naive_errors_have_an_unknown_outcome() {
        let body = json!({ "message": "exists", "code": 409, "status": "Failure" }).to_string();
        let of = |body: &str| classify(StatusCode::BAD_REQUEST, &HeaderMap::new(), body.as_bytes());
        assert_eq!(of(&body), StoreError::Indeterminate("exists".to_owned()));
        assert!(matches!(of("<html>"), StoreError::Indeterminate(_)));
    }
}
