//! A minimal CSV writer (RFC 4180) that prevents formula injection in spreadsheets.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

/// Spreadsheets execute text that starts with one of these, so it gets the prefix `'`. Text that starts with `'`
/// gets it too, which keeps the escaping reversible.
const FORMULA_PREFIXES: [char; 7] = ['=', '+', '-', '@', '\t', '\r', '\''];

/// A CSV file with a header row.
pub(super) struct CsvWriter(BufWriter<File>);

#[derive(Debug, Clone, Copy)]
pub(super) enum Value<'a> {
    Text(&'a str),
    Integer(u64),
    /// `None` is written as an empty field.
    Float(Option<f64>),
}

impl CsvWriter {
    pub fn create(path: &Path, columns: &[&str]) -> io::Result<Self> {
        let mut table = Self(BufWriter::new(File::create(path)?));
        writeln!(table.0, "{}", columns.join(","))?;
        Ok(table)
    }

    pub fn row<'a>(&mut self, values: impl Iterator<Item = Value<'a>>) -> io::Result<()> {
        for (index, value) in values.enumerate() {
            if index > 0 {
                self.0.write_all(b",")?;
            }
            match value {
                Value::Text(text) => self.0.write_all(quoted(text).as_bytes())?,
                Value::Integer(number) => write!(self.0, "{number}")?,
                Value::Float(Some(number)) => write!(self.0, "{number}")?,
                Value::Float(None) => {}
            }
        }
        self.0.write_all(b"\n")
    }

    /// Flushes the buffer. Unlike dropping the writer, this reports errors such as a full disk.
    pub fn finish(mut self) -> io::Result<()> {
        self.0.flush()
    }
}

/// Escapes a leading formula character, and adds quotes if needed.
fn quoted(text: &str) -> String {
    let mark = if text.starts_with(FORMULA_PREFIXES) { "'" } else { "" };
    match text.contains([',', '"', '\n', '\r']) {
        true => format!("\"{mark}{}\"", text.replace('"', "\"\"")),
        false => format!("{mark}{text}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formulas_are_escaped_reversibly() {
        assert_eq!(quoted("=1+1"), "'=1+1");
        assert_eq!(quoted("@SUM(A1,A2)"), "\"'@SUM(A1,A2)\"");
        assert_eq!([quoted("+1"), quoted("-1"), quoted("'a")], ["'+1", "'-1", "''a"]);
        assert_eq!([quoted("a=1"), quoted(""), quoted("1-2")], ["a=1", "", "1-2"]);
    }

    #[test]
    fn separators_are_quoted() {
        assert_eq!(quoted("a \"b\", c\nd"), "\"a \"\"b\"\", c\nd\"");
    }
}
