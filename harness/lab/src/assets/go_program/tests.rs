//! Tests an empty cache against a mirror on loopback, with shell scripts in place of the programs.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::thread;

use super::*;
use crate::assets::mirrors::Mirrors;
use crate::assets::probe::make_executable;
use crate::assets::release_file::{Checksum, Content};
use crate::assets::{Missing, ServerFinder};
use crate::digest::hash;
use crate::progress::{Collected, Silent};

/// A machine with an empty cache and an empty `PATH`.
struct Fixture {
    root: tempfile::TempDir,
    finder: ServerFinder,
}

impl Fixture {
    /// Serves the folder `mirror` in place of the site of `program`.
    fn new(program: &GoProgram) -> Self {
        let root = tempfile::tempdir().unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let base = format!("http://{}", listener.local_addr().unwrap());
        let mirror = root.path().join("mirror");
        thread::spawn(move || {
            for mut stream in listener.incoming().map(Result::unwrap) {
                let lines = BufReader::new(&stream).lines().map(Result::unwrap);
                let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
                let file = fs::read(mirror.join(&head[0].split(' ').nth(1).unwrap()[1..]));
                let (status, body) = file.map_or((404, vec![]), |body| (200, body));
                let head = format!("HTTP/1.1 {status} -\r\ncontent-length: {}\r\n\r\n", body.len());
                stream.write_all(&[head.into_bytes(), body].concat()).unwrap();
            }
        });
        let finder = ServerFinder {
            postgres_bin: None,
            given: BTreeMap::new(),
            search_path: root.path().join("path").into(),
            cache: root.path().join("cache"),
            mirrors: Mirrors::only(program.file.site, &base),
            account: None,
        };
        Self { root, finder }
    }

    fn write(&self, path: &str, content: &[u8]) {
        let file = self.root.path().join(path);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(&file, content).unwrap();
        make_executable(&file).unwrap();
    }

    /// Puts a working release of `program` on the mirror, and returns its digest.
    fn publish(&self, program: &GoProgram) -> String {
        let mut content = script(program, &program.version).into_bytes();
        if let Content::Member(member) = &program.file.content {
            let mut tar = tar::Builder::new(flate2::write::GzEncoder::new(vec![], <_>::default()));
            let mut header = tar::Header::new_gnu();
            header.set_size(content.len() as u64);
            tar.append_data(&mut header, member, content.as_slice()).unwrap();
            content = tar.into_inner().unwrap().finish().unwrap();
        }
        self.write(&format!("mirror/{}", program.file.path), &content);
        hash(content.as_slice()).unwrap()
    }

    /// Writes the checksum file of the release, if `program` uses one.
    fn list_checksum(&self, program: &GoProgram, sha256: &str) {
        if let Checksum::ListedIn(list) = &program.file.checksum {
            let (_, name) = program.file.path.split_once('/').unwrap();
            self.write(&format!("mirror/{list}"), format!("{sha256}  {name}\n").as_bytes());
        }
    }

    fn error(&self, program: &GoProgram) -> String {
        program.find(&self.finder, &Silent).unwrap_err().to_string()
    }
}

fn script(program: &GoProgram, version: &str) -> String {
    let GoProgram { version_arg, version_prefix, .. } = program;
    format!("#!/bin/sh\n[ \"$*\" = {version_arg} ] && echo {version_prefix}{version} HEAD\n")
}

fn programs() -> [GoProgram; 5] {
    let (pinned, unpinned) = (GoProgram::etcdutl("v3.7.5"), GoProgram::etcdutl("v3.5.21"));
    [GoProgram::nats(), GoProgram::kine(), GoProgram::kind(), pinned, unpinned]
}

#[test]
fn downloads_once_and_needs_no_go() {
    for mut program in programs() {
        let mut fixture = Fixture::new(&program);
        let sha256 = fixture.publish(&program);
        fixture.list_checksum(&program, &sha256);
        if let Checksum::Pinned(pinned) = &mut program.file.checksum {
            *pinned = sha256;
        }
        let missing = Missing { name: program.file.name, has_download: true };
        assert_eq!(program.missing(&fixture.finder), Some(missing));
        let first = program.find(&fixture.finder, &Silent).unwrap();
        assert!(first.origin.starts_with("downloaded from http://127.0.0.1"), "{first:?}");
        assert_eq!(first.version, program.version);

        fixture.finder.mirrors = Mirrors::NONE;
        assert_eq!(program.missing(&fixture.finder), None);
        assert_eq!(program.find(&fixture.finder, &Silent).unwrap().program, first.program);
    }
}

#[test]
fn rejects_a_file_with_another_digest() {
    for program in programs() {
        let fixture = Fixture::new(&program);
        let sha256 = fixture.publish(&program);
        fixture.list_checksum(&program, &"0".repeat(64));
        let error = fixture.error(&program);
        for part in [&sha256, "not the expected", "Go is not on PATH", program.file.site.variable] {
            assert!(error.contains(part), "{part} is not in: {error}");
        }
        assert!(program.missing(&fixture.finder).is_some());
    }
}

#[test]
fn rejects_a_file_without_a_checksum() {
    let kine = GoProgram::kine();
    let fixture = Fixture::new(&kine);
    fixture.publish(&kine);
    assert!(fixture.error(&kine).contains(".txt: the server returned 404"));
    fixture.list_checksum(&kine, "<html>");
    assert!(fixture.error(&kine).contains("does not list a SHA-256 for kine-"));
}

#[test]
fn builds_if_the_download_fails_and_reuses_the_build_without_go() {
    let go = br#"#!/bin/sh
case $1 in
    env) echo go1.99 ;;
    build) until [ "$1" = -o ]; do shift; done; cp "$0.output" "$2" ;;
esac
"#;
    for program in programs() {
        let mut fixture = Fixture::new(&program);
        fixture.write("path/go", go);
        fixture.write("path/go.output", script(&program, &program.version).as_bytes());
        let built = program.find(&fixture.finder, &Silent).unwrap();
        assert!(built.origin.ends_with("with go1.99"), "{built:?}");
        fixture.finder.search_path = "/nonexistent".into();
        assert_eq!(program.find(&fixture.finder, &Silent).unwrap().program, built.program);
    }
}

#[test]
fn uses_only_suitable_versions_on_path() {
    for (program, version, reason) in [
        (GoProgram::nats(), "v2.9.10", "version v2.9.10 is too old, kab needs 2.10 or later"),
        (GoProgram::kine(), "dev", "which kine does not print"),
        (GoProgram::etcdutl("v3.7.0"), "3.5.1", "it is version v3.5.1, not v3.7.0"),
    ] {
        let (fixture, progress) = (Fixture::new(&program), Collected::default());
        let path = format!("path/{}", program.file.name);
        fixture.write(&path, script(&program, version).as_bytes());
        assert!(program.find(&fixture.finder, &progress).is_err());
        assert!(progress.messages()[0].contains(reason), "{progress:?}");

        let fixture = Fixture::new(&program);
        fixture.write(&path, script(&program, &program.version).as_bytes());
        assert_eq!(program.find(&fixture.finder, &Silent).unwrap().origin, "found on PATH");
    }
}

#[test]
fn the_build_pins_the_same_version() {
    assert!(BROKER.file("go.mod").contains(&format!("/nats-server/v2 {NATS_VERSION}\n")));
    assert!(DATASTORE.file("go.mod").contains(&format!("/k3s-io/kine {KINE_VERSION}\n")));
}
