//! Downloads files over unreliable networks: retries, resumes, and verifies a SHA-256.

mod proxy;

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use flate2::read::GzDecoder;
use http::{StatusCode, header};
use ureq::tls::{RootCerts, TlsConfig};

use crate::digest::hash;
use crate::progress::Progress;

/// Timeouts and retries for downloads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetryPolicy {
    /// Applies to DNS and to connecting. Short, because an offline machine falls back to building.
    pub connect: Duration,
    /// The longest wait for more data.
    pub stall: Duration,
    /// The maximum number of requests per file. A retry resumes where the last attempt stopped.
    pub attempts: u32,
}

impl Default for RetryPolicy {
    fn default() -> Self {
        Self { connect: Duration::from_secs(5), stall: Duration::from_secs(30), attempts: 4 }
    }
}

/// An error from downloading or unpacking a file.
#[derive(Debug, thiserror::Error)]
pub enum DownloadError {
    #[error("cannot download {url}: {source}")]
    Unreachable { url: String, source: ureq::Error },
    /// The DNS lookup or the connection took too long.
    #[error("cannot download {url}: no connection within {connect:?}")]
    Timeout { url: String, connect: Duration },
    #[error(
        "cannot download {url}: the server returned {status}; if it is a mirror, check its base \
         address"
    )]
    Status { url: String, status: StatusCode },
    #[error("cannot download {url}: no data for {stall:?} (after {done} bytes)")]
    Stalled { url: String, stall: Duration, done: u64 },
    #[error("cannot download {url}: the connection ended after {done} bytes: {source}")]
    Disconnected { url: String, done: u64, source: io::Error },
    #[error("cannot use the download {url}: its SHA-256 is {found}, not the expected {expected}")]
    Digest { url: String, expected: String, found: String },
    #[error("cannot unpack {url}: it does not contain {member}")]
    Member { url: String, member: String },
    #[error("{action} {} failed: {source}", path.display())]
    Disk { action: &'static str, path: PathBuf, source: io::Error },
}

impl DownloadError {
    /// Whether to try again after this error ended attempt number `attempt`.
    const fn is_worth_a_retry(&self, attempt: u32, retry: RetryPolicy) -> bool {
        match self {
            _ if attempt >= retry.attempts => false,
            // A cold DNS cache is slow once. An offline machine should soon fall back to building.
            Self::Timeout { .. } => attempt == 1,
            Self::Stalled { .. } | Self::Disconnected { .. } => true,
            Self::Status { status, .. } => status.as_u16() >= 500 || status.as_u16() == 429,
            _ => false,
        }
    }
}

/// A file to download.
#[derive(Debug, Clone, Copy)]
pub(super) struct DownloadRequest<'a> {
    /// Names the download in progress messages.
    pub name: &'a str,
    pub url: &'a str,
    /// The expected digest, in hex.
    pub sha256: &'a str,
    /// The destination file. If it has content, the download resumes after it.
    pub partial: &'a Path,
}

/// Downloads a file to its `partial` path and verifies the digest.
pub(super) fn download(
    target: DownloadRequest<'_>,
    retry: RetryPolicy,
    progress: &dyn Progress,
) -> Result<(), DownloadError> {
    let http = http(target.url, retry);
    let mut resumed = length(target.partial) > 0;
    let mut attempts = 0;
    loop {
        attempts += 1;
        match fetch(&http, target, retry, progress) {
            Ok(()) => {}
            Err(error) if error.is_worth_a_retry(attempts, retry) => {
                progress.status(&format!("{error}; retrying"));
                resumed |= length(target.partial) > 0;
                continue;
            }
            Err(error) => return Err(error),
        }
        let found = File::open(target.partial).and_then(hash);
        let found = found.map_err(io_error("reading", target.partial))?;
        if found == target.sha256 {
            return Ok(());
        }
        fs::remove_file(target.partial).map_err(io_error("removing", target.partial))?;
        let (url, expected) = (target.url.to_owned(), target.sha256.to_owned());
        let error = DownloadError::Digest { url, expected, found };
        if !resumed {
            return Err(error);
        }
        // The existing bytes may have belonged to a different file.
        progress.status(&format!("{error}; retrying from the start"));
        resumed = false;
    }
}

/// Downloads a small text file, such as a list of checksums.
pub(super) fn download_text(url: &str, retry: RetryPolicy) -> Result<String, DownloadError> {
    let http = http(url, retry);
    let attempt = || {
        let mut response = get(&http, url, 0, retry)?;
        let (url, status) = (url.to_owned(), response.status());
        if status != StatusCode::OK {
            return Err(DownloadError::Status { url, status });
        }
        let text = response.body_mut().read_to_string();
        text.map_err(|source| DownloadError::Unreachable { url, source })
    };
    for number in 1..retry.attempts {
        match attempt() {
            Err(error) if error.is_worth_a_retry(number, retry) => {}
            result => return result,
        }
    }
    attempt()
}

#[expect(deprecated, reason = "see rustls in Cargo.toml")]
fn http(url: &str, retry: RetryPolicy) -> ureq::Agent {
    let tls = TlsConfig::builder()
        .unversioned_rustls_crypto_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .root_certs(RootCerts::PlatformVerifier)
        .build();
    ureq::Agent::config_builder()
        .tls_config(tls)
        .proxy(proxy::select(url, |name| std::env::var(name).ok()))
        .http_status_as_error(false)
        .timeout_resolve(Some(retry.connect))
        .timeout_connect(Some(retry.connect))
        .timeout_recv_response(Some(retry.stall))
        .timeout_per_read(Some(retry.stall))
        .user_agent(concat!("kab/", env!("CARGO_PKG_VERSION")))
        .build()
        .into()
}

/// Requests a file from byte `offset` on.
fn get(
    http: &ureq::Agent,
    url: &str,
    offset: u64,
    retry: RetryPolicy,
) -> Result<http::Response<ureq::Body>, DownloadError> {
    let mut request = http.get(url);
    if offset > 0 {
        request = request.header(header::RANGE, format!("bytes={offset}-"));
    }
    let url = url.to_owned();
    request.call().map_err(|error| match error {
        ureq::Error::Timeout(ureq::Timeout::RecvResponse | ureq::Timeout::PerRead) => {
            DownloadError::Stalled { url, stall: retry.stall, done: offset }
        }
        ureq::Error::Timeout(ureq::Timeout::Resolve | ureq::Timeout::Connect) => {
            DownloadError::Timeout { url, connect: retry.connect }
        }
        ureq::Error::Io(source) if source.kind() == io::ErrorKind::UnexpectedEof => {
            DownloadError::Disconnected { url, done: offset, source }
        }
        source => DownloadError::Unreachable { url, source },
    })
}

/// Makes one attempt: requests the missing range and appends it.
fn fetch(
    http: &ureq::Agent,
    target: DownloadRequest<'_>,
    retry: RetryPolicy,
    progress: &dyn Progress,
) -> Result<(), DownloadError> {
    let url = || target.url.to_owned();
    let offset = length(target.partial);
    let response = get(http, target.url, offset, retry)?;
    let status = response.status();
    let start = match status {
        StatusCode::PARTIAL_CONTENT if begins_at(response.headers(), offset) => offset,
        StatusCode::OK => 0,
        // The file is complete, or it is a different one, which the digest check detects.
        StatusCode::RANGE_NOT_SATISFIABLE if offset > 0 => return Ok(()),
        _ => return Err(DownloadError::Status { url: url(), status }),
    };
    let total = response.body().content_length().map(|rest| start + rest);

    let mut file = OpenOptions::new()
        .create(true)
        .write(true)
        .truncate(false)
        .open(target.partial)
        .map_err(io_error("opening", target.partial))?;
    file.set_len(start).map_err(io_error("shortening", target.partial))?;
    io::Seek::seek(&mut file, io::SeekFrom::Start(start))
        .map_err(io_error("writing", target.partial))?;

    let mut body = response.into_body().into_reader();
    let (mut done, mut buffer) = (start, vec![0; 1 << 17]);
    loop {
        progress.bytes(target.name, done, total);
        match body.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(read) => {
                file.write_all(&buffer[..read]).map_err(io_error("writing", target.partial))?;
                done += u64::try_from(read).unwrap_or(0);
            }
            Err(e) if is_timeout(&e) => {
                return Err(DownloadError::Stalled { url: url(), stall: retry.stall, done });
            }
            Err(source) => return Err(DownloadError::Disconnected { url: url(), done, source }),
        }
    }
}

fn is_timeout(error: &io::Error) -> bool {
    let inner = error.get_ref().and_then(|inner| inner.downcast_ref::<ureq::Error>());
    error.kind() == io::ErrorKind::TimedOut || matches!(inner, Some(ureq::Error::Timeout(_)))
}

/// Returns true if a partial response starts at byte `offset` (RFC 9110, section 14.4).
fn begins_at(headers: &http::HeaderMap, offset: u64) -> bool {
    let range = headers.get(header::CONTENT_RANGE).and_then(|value| value.to_str().ok());
    let start = range.and_then(|range| range.strip_prefix("bytes ")?.split_once('-'));
    start.is_some_and(|(start, _)| start.parse() == Ok(offset))
}

/// Extracts the file `member` from a `.tar.gz` archive.
pub(super) fn unpack(
    archive: &Path,
    url: &str,
    member: &str,
    into: &Path,
) -> Result<(), DownloadError> {
    let file = File::open(archive).map_err(io_error("opening", archive))?;
    let mut tar = tar::Archive::new(GzDecoder::new(io::BufReader::new(file)));
    for entry in tar.entries().map_err(io_error("unpacking", archive))? {
        let mut entry = entry.map_err(io_error("unpacking", archive))?;
        if entry.path().is_ok_and(|path| path == Path::new(member)) {
            let mut program = File::create(into).map_err(io_error("making", into))?;
            io::copy(&mut entry, &mut program).map_err(io_error("unpacking", archive))?;
            return Ok(());
        }
    }
    Err(DownloadError::Member { url: url.to_owned(), member: member.to_owned() })
}

fn length(file: &Path) -> u64 {
    file.metadata().map_or(0, |found| found.len())
}

fn io_error(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> DownloadError {
    let path = path.to_owned();
    move |source| DownloadError::Disk { action, path, source }
}

#[cfg(test)]
mod slow;
