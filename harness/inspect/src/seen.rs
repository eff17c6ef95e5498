//! The result of reading something that may be hidden from kab. A check cannot pass on what it did not see.

/// Something that kab could not read, and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unseen {
    pub subject: String,
    pub why: String,
}

impl Unseen {
    pub fn new(subject: &str, why: impl ToString) -> Self {
        Self { subject: subject.to_owned(), why: why.to_string() }
    }
}

pub type Seen<T> = Result<T, Unseen>;
