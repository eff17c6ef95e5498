//! Names in the results: examples of objects, and names of files.

use serde::Serialize;

/// How many objects a finding names.
pub const MAX_NAMES: usize = 10;

/// A number of objects, and the names of the first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Examples {
    pub count: u64,
    pub names: Vec<String>,
}

impl Examples {
    pub fn add(&mut self, name: impl FnOnce() -> String) {
        self.count += 1;
        if self.names.len() < MAX_NAMES {
            self.names.push(name());
        }
    }
}

impl<T: ToString> FromIterator<T> for Examples {
    fn from_iter<I: IntoIterator<Item = T>>(names: I) -> Self {
        let mut examples = Self::default();
        names.into_iter().for_each(|name| examples.add(|| name.to_string()));
        examples
    }
}

/// Replaces the characters that are unsafe in a file name, such as the slashes in an EKS context.
pub fn file_name(name: &str) -> String {
    let is_safe = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    name.chars().map(|c| if is_safe(c) { c } else { '-' }).take(120).collect()
}
