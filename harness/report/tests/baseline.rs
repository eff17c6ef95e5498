//! Tests the first line of a run in which only PostgreSQL has a problem.

use crate::support::{SCENARIO, Synthetic, op, systems};

#[test]
fn a_problem_of_only_the_baseline_limits_the_good_news_to_kubernetes() {
    for (is_lossy, line) in
        [(true, "No problem found on Kubernetes\x1b"), (false, "No problem found\x1b")]
    {
        let mut kubernetes = Synthetic::flawless(100);
        kubernetes.add_scenario();
        kubernetes.scenario =
            SCENARIO.replace("[naive]", "[naive, conventional]") + "      problem: refuted\n";
        kubernetes.record.scenario.sha256 = kab_scenario::load::sha256(&kubernetes.scenario);
        let mut baseline = Synthetic::flawless(100).of_system("conventional");
        if is_lossy {
            baseline.lose(op(7));
        }
        let dir = tempfile::tempdir().unwrap();
        let text = crate::files::report(&systems::save(&[kubernetes, baseline], dir.path()))
            .unwrap()
            .verdicts;
        assert!(text.contains(line), "{text}");
    }
}
