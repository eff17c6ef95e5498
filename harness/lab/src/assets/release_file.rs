//! Installs a binary from a project's release into the cache.
//!
//! Nothing is unpacked or executed before its digest matches.

use std::error::Error;
use std::fs;
use std::path::{Path, PathBuf};

use super::cache::{CacheWriter, Provenance};
use super::download::{DownloadRequest, RetryPolicy, download, download_text, unpack};
use super::mirrors::{Mirrors, Site};
use super::probe::{Unusable, make_executable};
use crate::progress::Progress;

/// A published binary, or an archive that contains it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ReleaseFile {
    /// The name of the binary.
    pub name: &'static str,
    pub site: Site,
    /// Relative to the site's base URL.
    pub path: String,
    pub checksum: Checksum,
    /// The file to extract, if the download is a `.tar.gz` archive.
    pub member: Option<String>,
}

/// The expected SHA-256 of a file as it is served.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Checksum {
    /// In hex.
    Pinned(String),
    /// The path of the release's `sha256sum` output. It detects damage, but not a dishonest site.
    ListedIn(String),
}

impl ReleaseFile {
    /// Downloads the binary, and caches it if `probe` can read its version.
    pub(super) fn install(
        &self,
        mirrors: &Mirrors,
        retry: RetryPolicy,
        writer: &CacheWriter<'_>,
        probe: impl Fn(&Path) -> Result<String, Unusable>,
        progress: &dyn Progress,
    ) -> Result<(PathBuf, Provenance), Box<dyn Error>> {
        let name = self.name;
        let url = &mirrors.url(self.site, &self.path)?;
        progress.status(&format!("downloading {url}"));
        let sha256 = &self.sha256(mirrors, retry)?;
        let partial = &writer.partial(sha256);
        download(DownloadRequest { name, url, sha256, partial }, retry, progress)?;

        let work_dir = writer.work_dir()?;
        let program = work_dir.path().join(name);
        match &self.member {
            Some(member) => {
                unpack(partial, url, member, &program)?;
                fs::remove_file(partial)?;
            }
            None => fs::rename(partial, &program)?,
        }
        make_executable(&program)?;
        probe(&program).map_err(|reason| format!("cannot use the download {url}: {reason}"))?;
        Ok(writer.put(name, &program, format!("downloaded from {url}"))?)
    }

    fn sha256(&self, mirrors: &Mirrors, retry: RetryPolicy) -> Result<String, Box<dyn Error>> {
        match &self.checksum {
            Checksum::Pinned(sha256) => Ok(sha256.clone()),
            Checksum::ListedIn(list) => {
                let url = mirrors.url(self.site, list)?;
                let file = self.path.rsplit('/').next().unwrap_or_default();
                let sha256 = listed_sha256(&download_text(&url, retry)?, file);
                Ok(sha256.ok_or_else(|| format!("{url} does not list a SHA-256 for {file}"))?)
            }
        }
    }
}

/// Looks up `file` in the output of `sha256sum`.
fn listed_sha256(list: &str, file: &str) -> Option<String> {
    list.lines().find_map(|line| {
        let (sha256, name) = line.split_once(' ')?;
        let is_digest = sha256.len() == 64 && sha256.bytes().all(|byte| byte.is_ascii_hexdigit());
        let name = name.trim().trim_start_matches('*').trim_start_matches("./");
        (is_digest && name == file).then(|| sha256.to_ascii_lowercase())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn takes_only_a_digest_of_the_exact_file() {
        let (other, wanted) = ("a".repeat(64), "b".repeat(64));
        let list = format!("{other}  kine-arm64\r\n{wanted} *kine-arm\r\n../x  kine-amd64\n");
        assert_eq!(listed_sha256(&list, "kine-arm"), Some(wanted));
        assert_eq!(listed_sha256(&list, "kine-amd64"), None);
    }
}
