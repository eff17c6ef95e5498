//! The stored suite that the unit tests share. It is read once, and none of its pages is drawn.

use std::path::Path;
use std::sync::LazyLock;

use kab_verdict::results::RunResults;

use super::Publication;
use crate::matrix::Matrix;

pub(crate) const FOLDER: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/frozen/published");

pub(crate) static SUITE: LazyLock<(Matrix, Vec<RunResults>)> = LazyLock::new(|| {
    Publication::read(Path::new(FOLDER)).unwrap().unwrap().evaluate(kab_verdict::reevaluate)
});
