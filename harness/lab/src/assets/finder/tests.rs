//! Tests the search order and its fallbacks, with shell scripts in place of etcd and Go.

use std::fs;
use std::io::{Read, Write};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use sha2::{Digest, Sha256};

use super::*;
use crate::assets::Asset;
use crate::assets::mirrors::Site;
use crate::assets::release_file::{Checksum, Content, ReleaseFile};
use crate::digest::hex;
use crate::progress::{Collected, Silent};

/// A finder whose search folders start empty.
struct Fixture {
    root: tempfile::TempDir,
    finder: Finder,
}

impl Fixture {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let folder = |name: &str| {
            let folder = root.path().join(name);
            fs::create_dir(&folder).unwrap();
            folder
        };
        let finder = Finder {
            may_build: true,
            given: vec![],
            kubebuilder_assets: Some(folder("kubebuilder")),
            search_path: folder("path").into_os_string(),
            cache: folder("cache"),
            mirrors: Mirrors::NONE,
            retry: RetryPolicy { attempts: 1, ..RetryPolicy::default() },
            release: Release::of("1.36").unwrap(),
            etcd_of: None,
            exact: false,
            features: vec![],
        };
        Self { root, finder }
    }

    fn script(&self, path: &str, script: &str) -> PathBuf {
        let file = self.root.path().join(path);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(&file, format!("#!/bin/sh\n{script}\n")).unwrap();
        fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).unwrap();
        file
    }

    fn search<'a>(
        &'a self,
        release: Option<ReleaseFile>,
        progress: &'a dyn Progress,
    ) -> Search<'a, Wanted<'a>> {
        Search { release, ..self.finder.search(Component::Etcd, progress) }
    }

    fn find(&self, progress: &dyn Progress) -> Result<Asset, AssetError> {
        self.search(None, progress).run()
    }
}

const ETCD: &str = "echo 'etcd Version: 3.6.18'; echo 'Git SHA: x'";
const MULTI: &str = r#"
case "$1 $2" in
    "etcd --version") echo 'etcd Version: 3.6.18' ;;
    "kube-apiserver --version") echo 'Kubernetes v1.36.8' ;;
    *) echo 'usage: ...' >&2; exit 2 ;;
esac"#;

#[test]
fn given_paths_come_first_then_kubebuilder_then_path() {
    let mut fixture = Fixture::new();
    fixture.script("path/etcd", ETCD);
    let found = fixture.find(&Silent).unwrap();
    assert_eq!((found.origin.as_str(), found.version.as_str()), ("found on PATH", "v3.6.18"));
    assert_eq!(found.sha256, hex(&Sha256::digest(fs::read(&found.program).unwrap())));
    fixture.script("kubebuilder/etcd", ETCD);
    assert_eq!(fixture.find(&Silent).unwrap().origin, "found on KUBEBUILDER_ASSETS");
    let given = fixture.script("given/etcd", ETCD);
    fixture.finder.given = vec![given.parent().unwrap().to_owned()];
    assert_eq!(fixture.find(&Silent).unwrap().program, given);
}

#[test]
fn a_shim_of_a_version_manager_keeps_its_name_and_is_asked_each_time() {
    let fixture = Fixture::new();
    let manager = fixture.script("manager", r#"[ "${0##*/}" = etcd ] && . "$0.version""#);
    let shim = fixture.root.path().join("path/etcd");
    std::os::unix::fs::symlink(manager, &shim).unwrap();
    for version in ["3.6.18", "3.5.21"] {
        fixture.script("path/etcd.version", &format!("echo 'etcd Version: {version}'"));
        let found = fixture.find(&Silent).unwrap();
        assert_eq!((found.program, found.version), (shim.clone(), format!("v{version}")));
    }
}

#[test]
fn one_program_can_be_given_for_all() {
    let mut fixture = Fixture::new();
    fixture.finder.given = vec![fixture.script("controlplane", MULTI)];
    let assets = fixture.finder.find(false, &Silent).unwrap();
    assert_eq!(assets.etcd.leading_args, ["etcd"]);
    assert_eq!(assets.apiserver.leading_args, ["kube-apiserver"]);
    assert_eq!(assets.apiserver.version, "v1.36.8");
    let error = fixture.finder.find(true, &Silent).unwrap_err().to_string();
    assert!(error.contains("kube-controller-manager") && error.contains("usage: ..."), "{error}");
}

#[test]
fn unusable_given_path_is_an_error() {
    let mut fixture = Fixture::new();
    fixture.script("path/etcd", ETCD);
    fixture.finder.given = vec![fixture.root.path().join("nowhere")];
    assert!(fixture.find(&Silent).unwrap_err().to_string().contains("does not exist"));
    let plain = fixture.root.path().join("plain");
    fs::write(&plain, "").unwrap();
    fixture.finder.given = vec![plain];
    assert!(fixture.find(&Silent).unwrap_err().to_string().contains("not an executable file"));
    fixture.finder.given = vec![fixture.script("given/etcd", "echo 'Kubernetes v1.36.8'")];
    assert!(matches!(fixture.find(&Silent), Err(AssetError::Given { .. })));

    // A folder without the binary is not an error.
    fixture.finder.given = vec![fixture.root.path().join("kubebuilder")];
    let progress = Collected::default();
    assert_eq!(fixture.find(&progress).unwrap().origin, "found on PATH");
    assert!(progress.messages()[0].contains("not in the given paths"), "{progress:?}");
}

#[test]
fn skips_unusable_binary_with_reason() {
    let fixture = Fixture::new();
    fixture.script("path/etcd", ETCD);
    for (script, reason) in [
        ("echo no such luck >&2; exit 4", "no such luck"),
        ("echo 'something else'", "something else"),
        ("kill -9 $$", "signal 9"),
    ] {
        fixture.script("kubebuilder/etcd", script);
        let progress = Collected::default();
        assert_eq!(fixture.find(&progress).unwrap().origin, "found on PATH");
        let first = &progress.messages()[0];
        assert!(first.contains(reason) && first.contains("KUBEBUILDER_ASSETS"), "{first}");
    }
    let file = fixture.root.path().join("kubebuilder/etcd");
    fs::set_permissions(file, fs::Permissions::from_mode(0o644)).unwrap();
    let progress = Collected::default();
    assert_eq!(fixture.find(&progress).unwrap().origin, "found on PATH");
    assert!(progress.messages()[0].contains("not an executable"), "{progress:?}");
}

#[test]
fn skips_or_rejects_old_version() {
    let mut fixture = Fixture::new();
    let old = fixture.script("kubebuilder/etcd", "echo 'etcd Version: 3.4.23'");
    fixture.script("path/etcd", ETCD);
    assert_eq!(fixture.find(&Silent).unwrap().version, "v3.4.23");
    fixture.finder.features = vec![Feature::NoFsync];
    let progress = Collected::default();
    assert_eq!(fixture.find(&progress).unwrap().version, "v3.6.18");
    let first = &progress.messages()[0];
    assert!(first.contains("version v3.4.23 is too old, kab needs 3.5 or later"), "{first}");
    fixture.finder.given = vec![old];
    assert!(fixture.find(&Silent).unwrap_err().to_string().contains("3.5 or later"));
}

#[test]
fn rejects_old_go_before_building() {
    let fixture = Fixture::new();
    fixture.script("path/go", "[ $1 = env ] && echo go1.19.8");
    let error = fixture.find(&Silent).unwrap_err().to_string();
    assert!(
        error.contains("path/go cannot build it: version go1.19.8 is too old, kab needs 1.21"),
        "{error}"
    );
}

#[test]
fn uses_untested_version_with_notice() {
    let fixture = Fixture::new();
    fixture.script("path/etcd", "echo 'etcd Version: 3.5.21'");
    let progress = Collected::default();
    assert_eq!(fixture.find(&progress).unwrap().version, "v3.5.21");
    assert!(progress.messages()[1].contains("tested with v3.6.18"), "{progress:?}");
    fixture.script("path/etcd", "echo 'etcd Version: 3.6.1'");
    let progress = Collected::default();
    fixture.find(&progress).unwrap();
    assert!(
        !progress.messages().concat().contains("tested with"),
        "a patch is no other version: {progress:?}"
    );
}

#[test]
fn an_etcd_without_progress_requests_is_skipped_unless_the_user_names_it() {
    for version in ["3.4.30", "3.5.12"] {
        let mut fixture = Fixture::new();
        fixture.script("path/etcd", &format!("echo 'etcd Version: {version}'"));
        let progress = Collected::default();
        assert!(fixture.find(&progress).is_err());
        assert!(progress.messages()[0].contains("no consistent LIST"), "{progress:?}");
        fixture.finder.given = std::env::split_paths(&fixture.finder.search_path).collect();
        assert_eq!(fixture.find(&Silent).unwrap().version, format!("v{version}"));
    }
}

#[test]
fn not_found_error_lists_remedies() {
    let error = Fixture::new().finder.find(false, &Silent).unwrap_err().to_string();
    for hint in
        ["Go 1.27", "KUBEBUILDER_ASSETS", "KAB_MIRROR_ETCD", "are disabled", "Go is not on PATH"]
    {
        assert!(error.contains(hint), "{hint} is not in: {error}");
    }
}

/// Installs a fake `go` that produces one binary for all components.
fn go(fixture: &Fixture) {
    let build =
        format!("cat > controlplane <<'END'\n#!/bin/sh\n{MULTI}\nEND\nchmod +x controlplane");
    let script = format!(
        "PATH=/usr/bin:/bin\ncase $1 in env) echo go1.99 ;; build) grep -q etcdmain main.go && \
         {build}\n;; esac"
    );
    fixture.script("path/go", &script);
}

#[test]
fn one_cached_build_provides_all_components() {
    let fixture = Fixture::new();
    go(&fixture);
    let assets = fixture.finder.find(false, &Silent).unwrap();
    assert_eq!(assets.etcd.origin, "built from controlplane/ with go1.99");
    assert_eq!(assets.apiserver.origin, "built from controlplane/ with go1.99 (cached)");
    assert_eq!(assets.etcd.program, assets.apiserver.program);
    fixture.script("path/go", "exit 1");
    assert!(fixture.find(&Silent).unwrap().origin.ends_with("(cached)"));

    // A damaged binary is detected and rebuilt.
    fs::write(&assets.etcd.program, "").unwrap();
    let progress = Collected::default();
    let error = fixture.find(&progress).unwrap_err().to_string();
    assert!(progress.messages()[0].contains("damaged"), "{progress:?}");
    assert!(error.contains("exit status 1"), "{error}");
    go(&fixture);
    assert!(!fixture.find(&Silent).unwrap().origin.ends_with("(cached)"));
}

#[test]
fn a_failed_build_shows_the_end_of_its_log_and_leaves_nothing() {
    let fixture = Fixture::new();
    fixture.script(
        "path/go",
        "[ $1 = env ] && echo go1.99 && exit; echo 'main.go:1: oh no' >&2; exit 1",
    );
    let error = fixture.find(&Silent).unwrap_err().to_string();
    assert!(error.contains("main.go:1: oh no") && error.contains("exit status 1"), "{error}");
    // A build also fails if its binary does not run.
    fixture.script("path/go", "[ $1 = env ] && echo go1.99 || echo half > controlplane");
    assert!(fixture.find(&Silent).is_err());
    assert!(fixture.search(None, &Silent).cached().is_none());
    go(&fixture);
    assert_eq!(fixture.find(&Silent).unwrap().origin, "built from controlplane/ with go1.99");
}

fn etcd_file(sha256: String) -> ReleaseFile {
    let (path, checksum) = ("v9/etcd".into(), Checksum::Pinned(sha256));
    ReleaseFile { name: "etcd", site: Site::ETCD, path, checksum, content: Content::Binary }
}

/// Serves `file`, delaying each response until `begin` receives a message. Returns the base URL and
/// a channel with one message per request.
fn server(file: Vec<u8>, begin: mpsc::Receiver<()>) -> (String, mpsc::Receiver<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let base = format!("http://{}", listener.local_addr().unwrap());
    let (requests, request_receiver) = mpsc::channel();
    thread::spawn(move || {
        for stream in listener.incoming() {
            let mut stream = stream.unwrap();
            let _ = stream.read(&mut [0; 4096]);
            requests.send(()).unwrap();
            begin.recv_timeout(Duration::from_secs(60)).unwrap();
            let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", file.len());
            stream.write_all(head.as_bytes()).unwrap();
            stream.write_all(&file).unwrap();
        }
    });
    (base, request_receiver)
}

/// Forwards progress messages to a channel.
struct Forward(mpsc::Sender<String>);

impl Progress for Forward {
    fn status(&self, message: &str) {
        let _ = self.0.send(message.to_owned());
    }
    fn bytes(&self, _: &str, _: u64, _: Option<u64>) {}
}

#[test]
fn concurrent_searches_download_once() {
    let mut fixture = Fixture::new();
    let program = format!("#!/bin/sh\n{ETCD}\n").into_bytes();
    let pin = etcd_file(hex(&Sha256::digest(&program)));
    let (begin, gate) = mpsc::channel();
    let (base, requests) = server(program, gate);
    fixture.finder.mirrors = Mirrors::only(Site::ETCD, &format!("{base}/"));
    let (sender, messages) = mpsc::channel();
    let reporters = [Forward(sender.clone()), Forward(sender)];

    let found = thread::scope(|scope| {
        // File locks belong to the open file, so two threads behave like two processes.
        let searches = [&reporters[0], &reporters[1]].map(|messages| {
            scope.spawn(|| fixture.search(Some(pin.clone()), messages).run().unwrap())
        });
        // One search is downloading, and the other waits for the lock.
        requests.recv_timeout(Duration::from_secs(60)).unwrap();
        while !messages.recv_timeout(Duration::from_secs(60)).unwrap().contains("waiting for it") {}
        begin.send(()).unwrap();
        searches.map(|search| search.join().unwrap())
    });
    assert!(requests.try_recv().is_err(), "it was downloaded twice");
    assert_eq!(found[0].program, found[1].program);
    let cached = found.iter().filter(|asset| asset.origin.ends_with("(cached)")).count();
    assert_eq!(cached, 1, "{found:?}");
    assert!(found[0].origin.starts_with(&format!("downloaded from {base}/v9/etcd")));
}

#[test]
fn a_download_that_fails_falls_back_on_the_build() {
    let mut fixture = Fixture::new();
    go(&fixture);
    let (begin, gate) = mpsc::channel();
    begin.send(()).unwrap();
    let (base, _asked) = server(b"something else".to_vec(), gate);
    fixture.finder.mirrors = Mirrors::only(Site::ETCD, &base);
    let pin = etcd_file("0".repeat(64));
    let progress = Collected::default();
    let found = fixture.search(Some(pin), &progress).run().unwrap();
    assert_eq!(found.origin, "built from controlplane/ with go1.99");
    let messages = progress.messages();
    assert!(messages.iter().any(|line| line.contains("not the expected")), "{messages:?}");
    assert!(messages.iter().any(|line| line.contains(&base)), "{messages:?}");
}

#[test]
fn exact_rejects_other_minor_version() {
    let mut fixture = Fixture::new();
    fixture.script("path/etcd", ETCD);
    fixture.finder.release = Release::of("1.37").unwrap();
    fixture.finder.exact = true;
    let progress = Collected::default();
    assert!(fixture.find(&progress).is_err());
    let messages = progress.messages().join("\n");
    assert!(messages.contains("it is version v3.6.18, not 3.7"), "{messages}");
}

#[test]
fn a_finder_that_may_not_build_still_uses_an_earlier_build() {
    let mut fixture = Fixture::new();
    go(&fixture);
    for (may_build, is_found) in [(false, false), (true, true), (false, true)] {
        fixture.finder.may_build = may_build;
        assert_eq!(fixture.find(&Silent).is_ok(), is_found);
    }
}
