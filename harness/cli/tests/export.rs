//! Tests `kab export --prometheus`.

use std::path::Path;

use crate::common::Sandbox;

#[test]
fn prometheus_reads_the_most_important_numbers() {
    let suite =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../report/tests/fixtures/version-2/suite");
    let out = Sandbox::new().output(&["export", suite.to_str().unwrap(), "--prometheus"]);
    let text = String::from_utf8(out.stdout).unwrap();
    let number = text.lines().find(|line| line.starts_with("kab_headline_seconds{")).unwrap();
    assert!(number.contains("scenario=\"write-anatomy\",system=\""), "{number}");
    let value: f64 = number.rsplit(' ').next().unwrap().parse().unwrap();
    assert!(value > 0.0 && value < 10.0, "{number}");
    assert!(text.contains("# TYPE kab_headline_seconds gauge"));
}
