//! A table of formatted text, which HTML, Markdown and the terminal each lay out in their own way.

/// A table. Its first column names the rows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Table {
    pub caption: String,
    /// Column headers.
    pub head: Vec<String>,
    pub rows: Vec<Row>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// The CSS class of a colour sample before the name, which links the row to a chart.
    pub swatch: Option<&'static str>,
    pub name: String,
    /// A second line in a cell is a detail, such as a confidence interval.
    pub cells: Vec<String>,
}

impl Table {
    pub(crate) fn new(caption: impl Into<String>, head: &[&str]) -> Self {
        let head = head.iter().map(|name| (*name).to_owned()).collect();
        Self { caption: caption.into(), head, rows: Vec::new() }
    }

    /// Appends a row.
    pub(crate) fn row(&mut self, name: impl Into<String>, cells: Vec<String>) {
        self.rows.push(Row { swatch: None, name: name.into(), cells });
    }
}
