//! Checks kab's pins against the real sites. A run would hide a wrong one, because it builds or finds the
//! program instead, and it needs only one architecture.

use kab_test_needs::needs;

use super::Component::{Apiserver, ControllerManager, Etcd};
use super::download::{DownloadRequest, download, unpack};
use super::release_file::{Content, InstallError, ReleaseFile};
use super::{Mirrors, RELEASES, RetryPolicy, pins, postgres};
use crate::progress::Silent;

fn all_files() -> Vec<ReleaseFile> {
    let mut files = Vec::new();
    for (arch, rust_name) in [("amd64", "x86_64"), ("arm64", "aarch64")] {
        for release in RELEASES {
            let components = [Etcd, Apiserver, ControllerManager];
            files.extend(components.map(|component| pins::pin(release, component, arch)));
            files.push(pins::etcdutl(release.etcd, arch));
            files.push(pins::apiextensions(release.kubernetes, arch));
        }
        files.extend([pins::nats(arch), pins::kind(arch), pins::kine(arch)]);
        files.push(postgres::release(rust_name).unwrap());
    }
    files
}

fn check(file: &ReleaseFile, mirrors: &Mirrors) -> Result<(), InstallError> {
    let (folder, retry) = (tempfile::tempdir()?, RetryPolicy::default());
    let (url, sha256) = (&mirrors.url(file.site, &file.path)?, &file.sha256(mirrors, retry)?);
    let partial = &folder.path().join("download");
    download(DownloadRequest { name: file.name, url, sha256, partial }, retry, &Silent)?;
    if let Content::Member(member) = &file.content {
        unpack(partial, url, member, &folder.path().join("program"))?;
    }
    Ok(())
}

/// Leaves out the sites whose `KAB_MIRROR_*` is `none`.
#[needs(releases)]
#[test]
fn each_pinned_file_can_be_downloaded_and_has_its_digest() {
    let (mirrors, mut files) = (Mirrors::from_env(), all_files());
    files.retain(|file| mirrors.is_enabled(file.site));
    let errors: Vec<_> = files.iter().filter_map(|file| check(file, &mirrors).err()).collect();
    assert!(!files.is_empty() && errors.is_empty(), "{errors:#?}");
}
