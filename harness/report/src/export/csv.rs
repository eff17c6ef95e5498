//! Writes CSV files (RFC 4180), and prevents formula injection in spreadsheets.

use std::fs::File;
use std::io;
use std::path::Path;

/// Spreadsheets execute text that starts with one of these, so it gets the prefix `'`. Text that starts with `'`
/// gets it too, which keeps the escaping reversible.
const FORMULA_PREFIXES: [char; 7] = ['=', '+', '-', '@', '\t', '\r', '\''];

/// A CSV file with a header row.
pub(super) struct CsvWriter(csv::Writer<File>);

#[derive(Debug, Clone, Copy)]
pub(super) enum Value<'a> {
    Text(&'a str),
    Integer(u64),
    /// `None` is written as an empty field.
    Float(Option<f64>),
}

impl CsvWriter {
    pub fn create(path: &Path, columns: &[&str]) -> io::Result<Self> {
        let mut table = csv::Writer::from_writer(File::create(path)?);
        table.write_record(columns)?;
        Ok(Self(table))
    }

    pub fn row<'a>(&mut self, values: impl Iterator<Item = Value<'a>>) -> io::Result<()> {
        Ok(self.0.write_record(values.map(field))?)
    }

    /// Flushes the buffer. Unlike dropping the writer, this reports errors such as a full disk.
    pub fn finish(mut self) -> io::Result<()> {
        self.0.flush()
    }
}

fn field(value: Value<'_>) -> String {
    match value {
        Value::Text(text) if text.starts_with(FORMULA_PREFIXES) => format!("'{text}"),
        Value::Text(text) => text.to_owned(),
        Value::Integer(number) => number.to_string(),
        Value::Float(number) => number.map(|number| number.to_string()).unwrap_or_default(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(texts: &[&str]) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut table = CsvWriter::create(file.path(), &vec!["a"; texts.len()]).unwrap();
        table.row(texts.iter().map(|text| Value::Text(text))).unwrap();
        table.finish().unwrap();
        std::fs::read_to_string(file).unwrap().split_once('\n').unwrap().1.to_owned()
    }

    #[test]
    fn formulas_are_escaped_reversibly() {
        assert_eq!(row(&["=1+1", "@SUM(A1,A2)"]), "'=1+1,\"'@SUM(A1,A2)\"\n");
        assert_eq!(row(&["+1", "-1", "'a"]), "'+1,'-1,''a\n");
        assert_eq!(row(&["a=1", "", "1-2"]), "a=1,,1-2\n");
    }

    #[test]
    fn separators_are_quoted() {
        assert_eq!(row(&["a \"b\", c\nd"]), "\"a \"\"b\"\", c\nd\"\n");
    }
}
