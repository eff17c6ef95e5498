//! Tests the calculator in Chromium, with the frozen cost model.

mod form;
mod page;
mod properties;
mod samples;
mod sizes;
mod ways;

use std::path::{Path, PathBuf};

use kab_verdict::cost::CostModel;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::slow::browser::{chromium, run_probe};
use crate::slow::frozen::PAGES;

const YES: &str = "Yes";
const PROBABLY: &str = "Probably yes";
const TIGHT: &str = "It fits without a margin";
const UNKNOWN: &str = "Not known yet";
const UNLIKELY: &str = "Probably not";
const NO: &str = "No";
const DATABASE: &str = "No: use a database";
/// The start of the answer without a memory.
const NEEDS: &str = "Each API server needs ";

/// The texts that the page shows for one input.
#[derive(Debug, Deserialize)]
struct Answer {
    verdict: String,
    text: String,
    command: String,
    plan: String,
    /// etcd, the memory at rest and after a crash, and the time.
    bars: Vec<String>,
    ways: Vec<String>,
    /// The answer after the button of each way, if the input has `apply`.
    after_ways: Vec<Self>,
    advises_database: bool,
    values: String,
    sample: String,
    size: String,
}

/// Enters each input, whose keys are the names of fields. Also returns the page's model.
fn answers(inputs: &[Value]) -> (Vec<Answer>, CostModel) {
    answers_of(&PAGES.join("published/calculator.html"), inputs)
}

/// The same with the published model.
fn published_answers(inputs: &[Value]) -> Vec<Answer> {
    answers_of(&root().join("reports/published/calculator.html"), inputs).0
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().unwrap()
}

fn answers_of(page: &Path, inputs: &[Value]) -> (Vec<Answer>, CostModel) {
    let probe = include_str!("answers.html").replace("INPUTS", &json!(inputs).to_string());
    let (seen, console) = run_probe(&chromium(), &probe, page);
    assert_eq!(console, Vec::<String>::new());
    seen
}

/// Returns the `--set` options of the command in `text`.
fn settings(text: &str) -> Vec<String> {
    let command = text.lines().find(|line| line.starts_with("kab run budgets")).unwrap_or_default();
    let words = command.split(" --set ").skip(1).filter_map(|rest| rest.split_whitespace().next());
    words.map(str::to_owned).collect()
}
