//! Reads ELF executables to find their shared libraries and to strip their debug data.
//!
//! Supports only 64-bit little-endian files; see elf(5).

use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::{ImageError, failed};

/// The runtime dependencies of a dynamically linked executable.
#[derive(Debug)]
pub(super) struct Dependencies {
    /// The dynamic loader, such as `/lib64/ld-linux-x86-64.so.2`.
    pub(super) loader: PathBuf,
    /// The soname and path of each library.
    pub(super) libraries: Vec<(String, PathBuf)>,
}

/// Returns the dependencies of `program`, or `None` if it is statically linked.
pub(super) fn dependencies(program: &Path) -> Result<Option<Dependencies>, ImageError> {
    let Some(loader) = loader(program)? else { return Ok(None) };
    let error = |stderr: String| ImageError::Libraries {
        program: program.to_owned(),
        loader: loader.clone(),
        stderr,
    };
    // The loaders of glibc and musl both support `--list`.
    let output = Command::new(&loader).arg("--list").arg(program).output();
    let output = output.map_err(|source| error(source.to_string()))?;
    if !output.status.success() {
        return Err(error(String::from_utf8_lossy(&output.stderr).trim().to_owned()));
    }
    let libraries =
        String::from_utf8_lossy(&output.stdout).lines().filter_map(parse_library).collect();
    Ok(Some(Dependencies { loader, libraries }))
}

/// Parses `libc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x00007f...)`. Skips the vDSO and the
/// loader.
fn parse_library(line: &str) -> Option<(String, PathBuf)> {
    let (name, path) = line.trim().split_once(" => ")?;
    let path = path.rsplit_once(" (").map_or(path, |(path, _)| path);
    Some((name.to_owned(), path.into())).filter(|(_, path): &(_, PathBuf)| path.is_absolute())
}

/// Returns the path of the dynamic loader, or `None` for static and unsupported files.
fn loader(program: &Path) -> Result<Option<PathBuf>, ImageError> {
    let file = File::open(program).map_err(failed("reading", program))?;
    let segments = segments(&file).map_err(failed("reading", program))?;
    let Some((.., offset, size)) = segments.into_iter().find(|(kind, ..)| *kind == PT_INTERP)
    else {
        return Ok(None);
    };
    let mut path = vec![0; usize::try_from(size).unwrap_or_default().min(4096)];
    file.read_exact_at(&mut path, offset).map_err(failed("reading", program))?;
    Ok(Some(String::from_utf8_lossy(&path).trim_end_matches('\0').into()))
}

/// Returns the size and content of `program` up to the end of its last segment. The rest, which is
/// most of the file, is debug data.
pub(super) fn stripped(program: &Path) -> io::Result<(u64, Box<dyn Read>)> {
    let mut file = File::open(program)?;
    let whole = file.metadata()?.len();
    let end = segments(&file)?.into_iter().map(|(_, offset, size)| offset + size).max();
    let Some(end) = end else { return Ok((whole, Box::new(file))) };
    let mut header = [0; HEADER_BYTES];
    file.read_exact(&mut header)?;
    // Clear the header fields that refer to the section table.
    header[40..48].fill(0);
    header[58..64].fill(0);
    let rest = file.take(end.max(HEADER_BYTES as u64) - HEADER_BYTES as u64);
    Ok((end, Box::new(io::Cursor::new(header).chain(rest))))
}

const HEADER_BYTES: usize = 64;

/// `PT_INTERP`: the segment with the path of the loader.
const PT_INTERP: u32 = 3;

/// Returns the type, offset and size of each segment, or nothing for unsupported files.
fn segments(file: &File) -> io::Result<Vec<(u32, u64, u64)>> {
    let mut header = [0; HEADER_BYTES];
    if file.read_exact_at(&mut header, 0).is_err() || !header.starts_with(b"\x7fELF\x02\x01") {
        return Ok(Vec::new());
    }
    let (table, size, count) = (u64_at(&header, 32), u16_at(&header, 54), u16_at(&header, 56));
    let segment = |index: u16| {
        let mut entry = [0; 56];
        file.read_exact_at(&mut entry, table + u64::from(index) * u64::from(size))?;
        let kind = u32::from(u16_at(&entry, 0)) | u32::from(u16_at(&entry, 2)) << 16;
        Ok((kind, u64_at(&entry, 8), u64_at(&entry, 32)))
    };
    (0..count).map(segment).collect()
}

fn u64_at(bytes: &[u8], at: usize) -> u64 {
    bytes[at..at + 8].iter().rev().fold(0, |value, byte| value << 8 | u64::from(*byte))
}

fn u16_at(bytes: &[u8], at: usize) -> u16 {
    u16::from(bytes[at + 1]) << 8 | u16::from(bytes[at])
}
