//! Kubernetes `Status` bodies for the null server's errors.

/// Returns the watch event for a resourceVersion that is too old (410).
pub(super) fn expired() -> Vec<u8> {
    let status = failure(410, "Expired", "too old resource version");
    [br#"{"type":"ERROR","object":"#.as_slice(), &status, b"}\n"].concat()
}

/// Returns a `Status` object as JSON. The arguments are not escaped.
pub(super) fn failure(code: u16, reason: &str, message: &str) -> Vec<u8> {
    format!(
        "{{\"kind\":\"Status\",\"apiVersion\":\"v1\",\"metadata\":{{}},\"status\":\"Failure\",\
         \"message\":\"{message}\",\"reason\":\"{reason}\",\"code\":{code}}}"
    )
    .into_bytes()
}
