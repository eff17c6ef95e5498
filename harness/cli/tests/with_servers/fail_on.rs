//! Tests which exit code `--fail-on problem` gives to a run with an expected problem, a remedy and an inconclusive claim.

use kab_test_needs::needs;

use crate::common::{Sandbox, assert_exit};

const ARGS: [&str; 2] = ["harness/cli/tests/with_servers/fail-on.yaml", "--fail-on=problem"];

#[test]
fn a_problem_outranks_an_inconclusive_claim() {
    let sandbox = Sandbox::new();
    let output = sandbox.run(&ARGS, &[]).wait();
    assert_eq!(output.code, Some(1), "{}", output.stderr);
    assert!(output.stderr.contains("fail-on [bare]: The note is missing."), "{}", output.stderr);
}

#[needs(variants)]
#[test]
fn the_remedy_of_the_user_decides_the_rounds() {
    let sandbox = Sandbox::new();
    let args = [&ARGS[..], &["--with-remedy=note", "--repeat=2"]].concat();
    let output = sandbox.run(&args, &[]).wait();
    assert_eq!(output.code, Some(3), "{}", output.stderr);
    let out = sandbox.out().display().to_string();
    assert_exit(&sandbox.output(&["resume", &out]), 3);
    assert_exit(&sandbox.output(&["resume", &out, "--fail-on=problem"]), 1);
}
