//! The stored suite that the unit tests share. It is read once, and none of its pages is drawn.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::LazyLock;

use kab_verdict::results::RunResults;

use super::{Publication, parallel, report_of};
use crate::matrix::Matrix;
use crate::picture::Picture;

pub(crate) const FOLDER: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/frozen/published");

pub(crate) static SUITE: LazyLock<(Matrix, Vec<RunResults>)> = LazyLock::new(|| {
    let Publication { record, runs, .. } = Publication::read(Path::new(FOLDER)).unwrap().unwrap();
    let evaluated = parallel::map(runs.into_iter().collect(), |(name, data)| {
        let evaluation = data.evaluated_by(kab_verdict::reevaluate);
        let report = report_of(&evaluation, Picture::of(&evaluation).as_ref());
        let results = data.results(&name, evaluation);
        ((name, report), results)
    });
    let (mut reports, results): (BTreeMap<_, _>, Vec<_>) = evaluated.into_iter().unzip();
    (Matrix::of(&record, |name| reports.remove(name), &results), results)
});
