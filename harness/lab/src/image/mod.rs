//! Packs an executable and its libraries into an OCI image archive, without an engine or a
//! registry.
//!
//! The three JSON documents are too small to justify a dependency. See image-layout.md, manifest.md
//! and config.md in <https://github.com/opencontainers/image-spec>.

mod elf;

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::digest::{hash, hex};
use crate::host::ARCH;

/// The library folder inside the image.
const LIBRARIES: &str = "lib";

/// An image could not be packed.
#[derive(Debug, thiserror::Error)]
pub enum ImageError {
    #[error("{action} {} failed: {source}", path.display())]
    Io { action: &'static str, path: PathBuf, source: io::Error },
    #[error("cannot run {} to find the libraries of {}: {stderr}", loader.display(), program.display())]
    Libraries { program: PathBuf, loader: PathBuf, stderr: String },
}

impl ImageError {
    /// Returns a `map_err` adapter for a failure to resolve `path`.
    pub fn place(path: &Path) -> impl FnOnce(io::Error) -> Self {
        failed("finding", path)
    }
}

/// Writes an image archive to `to`, with `program` as the entrypoint `/kab`.
///
/// The image is tagged with each of `names`, such as `kab:1.0.0`.
pub fn pack(program: &Path, names: &[String], to: &Path) -> Result<(), ImageError> {
    let layer = to.with_extension("layer");
    let outcome = write_archive(program, names, to, &layer);
    let _ = std::fs::remove_file(&layer);
    outcome
}

fn write_archive(
    program: &Path,
    names: &[String],
    to: &Path,
    layer: &Path,
) -> Result<(), ImageError> {
    write_layer(program, layer)?;
    let layer_digest = File::open(layer).and_then(hash).map_err(failed("reading", layer))?;
    let layer_size = layer.metadata().map_err(failed("reading", layer))?.len();
    let config = json!({
        "architecture": ARCH,
        "os": "linux",
        "config": { "Entrypoint": ["/kab"], "Env": [format!("LD_LIBRARY_PATH=/{LIBRARIES}")] },
        "rootfs": { "type": "layers", "diff_ids": [format!("sha256:{layer_digest}")] },
    });
    let config = config.to_string();
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": descriptor("application/vnd.oci.image.config.v1+json", &config),
        "layers": [{
            "mediaType": "application/vnd.oci.image.layer.v1.tar",
            "digest": format!("sha256:{layer_digest}"),
            "size": layer_size,
        }],
    })
    .to_string();
    let named = |name: &String| {
        let mut entry = descriptor("application/vnd.oci.image.manifest.v1+json", &manifest);
        // containerd reads the first annotation; the second is the OCI standard.
        entry["annotations"] = json!({
            "io.containerd.image.name": format!("docker.io/library/{name}"),
            "org.opencontainers.image.ref.name": name.rsplit(':').next(),
        });
        entry
    };
    let index = json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.index.v1+json",
        "manifests": names.iter().map(named).collect::<Vec<_>>(),
    });
    let file = File::create(to).map_err(failed("making", to))?;
    let mut archive = tar::Builder::new(io::BufWriter::new(file));
    let mut add = |path: &str, content: &str| {
        append(&mut archive, path, 0o644, content.len() as u64, content.as_bytes())
    };
    add("oci-layout", "{\"imageLayoutVersion\":\"1.0.0\"}")
        .and_then(|()| add("index.json", &index.to_string()))
        .and_then(|()| add(&blob(&sha256(&manifest)), &manifest))
        .and_then(|()| add(&blob(&sha256(&config)), &config))
        .map_err(failed("writing", to))?;
    let content = File::open(layer).map_err(failed("reading", layer))?;
    append(&mut archive, &blob(&layer_digest), 0o644, layer_size, content)
        .and_then(|()| archive.into_inner())
        .and_then(|mut file| file.flush())
        .map_err(failed("writing", to))
}

/// Writes the root file system: the program, its dynamic loader and its libraries.
fn write_layer(program: &Path, layer: &Path) -> Result<(), ImageError> {
    let file = File::create(layer).map_err(failed("making", layer))?;
    let mut archive = tar::Builder::new(io::BufWriter::new(file));
    let mut add = |path: &str, source: &Path| {
        let (size, content) = elf::stripped(source).map_err(failed("reading", source))?;
        append(&mut archive, path, 0o755, size, content).map_err(failed("writing", layer))
    };
    add("kab", program)?;
    if let Some(linked) = elf::dependencies(program)? {
        // The loader's path is hard-coded in the executable.
        let loader = linked.loader.to_string_lossy();
        add(loader.trim_start_matches('/'), &linked.loader)?;
        for (name, path) in &linked.libraries {
            add(&format!("{LIBRARIES}/{name}"), path)?;
        }
    }
    // The applications need `/tmp`.
    let mut folder = tar::Header::new_gnu();
    folder.set_entry_type(tar::EntryType::Directory);
    folder.set_mode(0o1777);
    folder.set_size(0);
    archive
        .append_data(&mut folder, "tmp/", io::empty())
        .and_then(|()| archive.into_inner())
        .and_then(|mut file| file.flush())
        .map_err(failed("writing", layer))
}

/// Appends a file without timestamps or owners, to keep the archive reproducible.
fn append(
    archive: &mut tar::Builder<impl Write>,
    path: &str,
    mode: u32,
    size: u64,
    content: impl Read,
) -> io::Result<()> {
    let mut header = tar::Header::new_gnu();
    header.set_mode(mode);
    header.set_size(size);
    archive.append_data(&mut header, path, content)
}

fn descriptor(media_type: &str, content: &str) -> Value {
    json!({
        "mediaType": media_type,
        "digest": format!("sha256:{}", sha256(content)),
        "size": content.len(),
    })
}

fn blob(digest: &str) -> String {
    format!("blobs/sha256/{digest}")
}

fn sha256(text: &str) -> String {
    hex(&Sha256::digest(text.as_bytes()))
}

fn failed(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> ImageError {
    let path = path.to_owned();
    move |source| ImageError::Io { action, path, source }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the path and content of each file in a tar archive.
    fn contents(path: &Path) -> Vec<(String, Vec<u8>)> {
        let mut archive = tar::Archive::new(File::open(path).unwrap());
        let entries = archive.entries().unwrap().map(|entry| {
            let mut entry = entry.unwrap();
            let mut content = Vec::new();
            entry.read_to_end(&mut content).unwrap();
            (entry.path().unwrap().display().to_string(), content)
        });
        entries.collect()
    }

    #[test]
    fn a_program_is_packed_with_all_that_it_needs() {
        let dir = tempfile::tempdir().unwrap();
        let to = dir.path().join("image.tar");
        let program = std::env::current_exe().unwrap();
        pack(&program, &["kab:1".to_owned(), "kab:2".to_owned()], &to).unwrap();

        let files = contents(&to);
        let content = |path: &str| &files.iter().find(|(name, _)| name == path).unwrap().1;
        let json = |path: &str| serde_json::from_slice::<Value>(content(path)).unwrap();
        let index = json("index.json");
        let names = index["manifests"].as_array().unwrap().iter();
        let names: Vec<_> =
            names.map(|m| m["annotations"]["io.containerd.image.name"].as_str().unwrap()).collect();
        assert_eq!(names, ["docker.io/library/kab:1", "docker.io/library/kab:2"]);
        for (name, content) in files.iter().filter(|(name, _)| name.starts_with("blobs/")) {
            assert_eq!(*name, blob(&hex(&Sha256::digest(content))));
        }
        let at = |value: &Value| blob(&value["digest"].as_str().unwrap()["sha256:".len()..]);
        let manifest = json(&at(&index["manifests"][0]));
        let layer = dir.path().join("layer.tar");
        std::fs::write(&layer, content(&at(&manifest["layers"][0]))).unwrap();
        let paths: Vec<_> = contents(&layer).into_iter().map(|(name, _)| name).collect();
        assert_eq!(paths[0], "kab");
        assert!(paths.iter().any(|path| path.starts_with("lib/libc.so")), "{paths:?}");

        // The stripped binary is smaller, also without debug information, and still runs.
        let kab = &contents(&layer)[0].1;
        assert!((kab.len() as u64) < std::fs::metadata(&program).unwrap().len());
        let unpacked = dir.path().join("kab");
        std::fs::write(&unpacked, kab).unwrap();
        // Run it through the loader: a direct exec fails with ETXTBSY if another test forked while
        // the file was open for writing.
        let loader = elf::dependencies(&program).unwrap().unwrap().loader;
        let listed = std::process::Command::new(loader).arg(&unpacked).arg("--list").output();
        let listed = listed.unwrap();
        assert!(String::from_utf8_lossy(&listed.stdout).contains("a_program_is_packed"));
    }
}
