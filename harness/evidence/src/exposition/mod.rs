//! A streaming parser for the Prometheus text format 0.0.4, as the API server and etcd write it.
//!
//! An API server's `/metrics` page has megabytes, and a run keeps only a few metrics. So [`Lines`]
//! splits the page as it arrives, [`name`] finds a metric's name cheaply, and only selected lines
//! go through [`parse`]. Only label values with escapes are copied.
//!
//! Format: <https://prometheus.io/docs/instrumenting/exposition_formats/>. As in Prometheus, spaces
//! and tabs separate tokens, labels may have a trailing comma, and the escapes are `\\`, `\"` and
//! `\n`. Quoted metric names are rejected; servers send them only on request.

mod labels;
#[cfg(test)]
mod tests;

pub use labels::Labels;

/// One line of a page.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Line<'a> {
    Blank,
    /// `# HELP` or any other comment.
    Comment,
    /// `# TYPE name kind`.
    Type {
        name: &'a str,
        /// `counter`, `gauge`, `histogram`, `summary` or `untyped`.
        kind: &'a str,
    },
    Sample(Sample<'a>),
}

/// One sample of a page.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Sample<'a> {
    /// The metric's name, with `_bucket`, `_sum` or `_count` for a part of a
    /// histogram.
    pub name: &'a str,
    pub labels: Labels<'a>,
    /// Its value, which may be infinite or not a number.
    pub value: f64,
    /// The server's timestamp, in Unix milliseconds.
    pub timestamp_millis: Option<i64>,
}

/// A syntax error in a line of metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum BadLine {
    #[error("it is not UTF-8")]
    NotText,
    #[error("a name is missing or contains invalid characters")]
    Name,
    #[error("the labels do not have the form {{name=\"value\",...}}")]
    Labels,
    #[error("the value is missing or not a number")]
    Value,
    #[error("the timestamp is not a whole number of milliseconds")]
    Timestamp,
    #[error("the line contains additional text")]
    Trailing,
}

/// Returns the metric name that starts `line`, or an empty slice. Does not validate the rest.
pub fn name(line: &[u8]) -> &[u8] {
    let line = line.trim_ascii_start();
    let end = line.iter().position(|&byte| !is_name(byte)).unwrap_or(line.len());
    &line[..end]
}

/// Parses one line, without its newline.
pub fn parse(line: &[u8]) -> Result<Line<'_>, BadLine> {
    let text = std::str::from_utf8(line).map_err(|_| BadLine::NotText)?;
    let text = text.trim_matches([' ', '\t', '\r']);
    if text.is_empty() {
        return Ok(Line::Blank);
    }
    match text.strip_prefix('#') {
        Some(comment) => Ok(self::comment(comment)),
        None => sample(text).map(Line::Sample),
    }
}

fn comment(text: &str) -> Line<'_> {
    let mut words = text.split_ascii_whitespace();
    match (words.next(), words.next(), words.next()) {
        (Some("TYPE"), Some(name), Some(kind)) => Line::Type { name, kind },
        _ => Line::Comment,
    }
}

fn sample(text: &str) -> Result<Sample<'_>, BadLine> {
    let length = name(text.as_bytes()).len();
    let (name, rest) = text.split_at(length);
    // A digit may not begin a name.
    if name.is_empty() || name.as_bytes()[0].is_ascii_digit() {
        return Err(BadLine::Name);
    }
    let rest = skip_whitespace(rest);
    let (labels, rest) = match rest.strip_prefix('{') {
        Some(inside) => Labels::parse(inside)?,
        None => (Labels::default(), rest),
    };
    let mut words = rest.split([' ', '\t']).filter(|word| !word.is_empty());
    let value = words.next().ok_or(BadLine::Value)?;
    let value = value.parse().map_err(|_| BadLine::Value)?;
    let timestamp = words.next().map(str::parse).transpose();
    let timestamp_millis = timestamp.map_err(|_| BadLine::Timestamp)?;
    match words.next() {
        Some(_) => Err(BadLine::Trailing),
        None => Ok(Sample { name, labels, value, timestamp_millis }),
    }
}

const fn is_name(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte == b'_' || byte == b':'
}

fn skip_whitespace(text: &str) -> &str {
    text.trim_start_matches([' ', '\t'])
}

/// Splits a chunked page into lines. Buffers at most one incomplete line.
#[derive(Debug, Default)]
pub struct Lines {
    rest: Vec<u8>,
}

impl Lines {
    /// Consumes the next chunk, and calls `each` for every completed line.
    pub fn feed(&mut self, mut chunk: &[u8], mut each: impl FnMut(&[u8])) {
        if !self.rest.is_empty() {
            let Some(end) = newline(chunk) else {
                self.rest.extend_from_slice(chunk);
                return;
            };
            self.rest.extend_from_slice(&chunk[..end]);
            each(&self.rest);
            self.rest.clear();
            chunk = &chunk[end + 1..];
        }
        while let Some(end) = newline(chunk) {
            each(&chunk[..end]);
            chunk = &chunk[end + 1..];
        }
        self.rest.extend_from_slice(chunk);
    }

    /// Returns true if the input so far ends with a newline. False means a truncated page, whose
    /// last line was not passed on.
    #[must_use]
    pub fn whole(&self) -> bool {
        self.rest.is_empty()
    }
}

fn newline(chunk: &[u8]) -> Option<usize> {
    chunk.iter().position(|&byte| byte == b'\n')
}
