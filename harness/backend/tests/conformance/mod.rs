//! The conformance suite: the behaviour that every [`Store`] must have.
//!
//! A store may declare [`Limitation`]s. Each case detects them independently.
//! An undeclared limitation is a failure, and so is a declared one that no case detects.

use std::collections::BTreeSet;
use std::fmt;

use kab_backend::store::{Limitation, Revision, Store};

mod changes;
mod codes;
mod conditions;
mod lists;
mod rules;
mod self_test;
mod tester;
mod transactions;
mod writes;

use tester::Tester;

/// Parameters of one run of the suite.
#[derive(Debug, Clone)]
pub struct SuiteConfig {
    /// Prefix of all entity codes: lower-case letters and digits, unique among a store's runs.
    pub tag: String,
    /// A revision older than all stored data, to test whether positions expire.
    pub oldest_revision: Revision,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    Passed,
    /// The store has these limitations, and declares them.
    Differs(Vec<Limitation>),
    Failed(String),
}

/// The result of one case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// The required behaviour, in a few words.
    pub case: String,
    pub verdict: Verdict,
}

impl Finding {
    pub const fn failed(&self) -> bool {
        matches!(self.verdict, Verdict::Failed(_))
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.verdict {
            Verdict::Passed => write!(f, "{}: passed", self.case),
            Verdict::Differs(limitations) => write!(f, "{}: differs: {limitations:?}", self.case),
            Verdict::Failed(error) => write!(f, "{}: FAILED: {error}", self.case),
        }
    }
}

/// The limitations that a case detected, or a description of wrong behaviour.
type CaseResult = Result<BTreeSet<Limitation>, String>;

/// Runs all cases against `store`, one after the other.
pub async fn run<S: Store>(store: &S, config: &SuiteConfig) -> Vec<Finding> {
    let declared: BTreeSet<_> = store.limitations().into_iter().collect();
    let tester =
        Tester { store, config, uniform_errors: declared.contains(&Limitation::OneRefusal) };
    let mut suite = Suite { declared, found: BTreeSet::new(), findings: Vec::new() };
    suite.record("a created entity can be read", writes::created(&tester).await);
    suite.record("a code is unique", writes::unique(&tester).await);
    suite.record("a missing entity is not found", writes::missing(&tester).await);
    suite.record("an update replaces the content", writes::updated(&tester).await);
    suite.record("a delete removes the entity", writes::deleted(&tester).await);
    suite.record("no concurrent update is lost", writes::concurrent(&tester).await);
    suite.record("an update can require a version", conditions::update(&tester).await);
    suite.record("a delete can require a version", conditions::delete(&tester).await);
    suite.record("every text can be a code", codes::any_text(&tester).await);
    suite.record("lists are sorted by code", codes::order(&tester).await);
    suite.record("the rules are enforced", rules::enforced(&tester).await);
    suite.record("valid entities are accepted", rules::large(&tester).await);
    suite.record("pages show everything once", lists::pages(&tester).await);
    suite.record("a filter selects the right entities", lists::filter(&tester).await);
    suite.record("changes continue where a list ends", lists::then_changes(&tester).await);
    suite.record("every change arrives once, in order", changes::followed(&tester).await);
    suite.record("a stream of changes can be resumed", changes::resumed(&tester).await);
    suite.record("changes can start now", changes::from_now(&tester).await);
    suite.record("old positions stay valid", changes::oldest_revision(&tester).await);
    suite.record("a transaction applies all writes", transactions::commit(&tester).await);
    suite.record("a failed transaction applies no write", transactions::rollback(&tester).await);
    suite.finish()
}

struct Suite {
    declared: BTreeSet<Limitation>,
    found: BTreeSet<Limitation>,
    findings: Vec<Finding>,
}

impl Suite {
    fn record(&mut self, case: &str, limitations: CaseResult) {
        let verdict = match limitations {
            Ok(found) if found.is_empty() => Verdict::Passed,
            Ok(found) => {
                let undeclared: Vec<_> = found.difference(&self.declared).copied().collect();
                self.found.extend(&found);
                if undeclared.is_empty() {
                    Verdict::Differs(found.into_iter().collect())
                } else {
                    Verdict::Failed(format!("it has undeclared differences: {undeclared:?}"))
                }
            }
            Err(error) => Verdict::Failed(error),
        };
        self.findings.push(Finding { case: case.to_owned(), verdict });
    }

    /// Adds a failure for each declared limitation that no case detected.
    fn finish(mut self) -> Vec<Finding> {
        for limitation in self.declared.difference(&self.found) {
            let error = format!("it declares {limitation:?}, but no case shows it");
            let case = "declared differences exist".to_owned();
            self.findings.push(Finding { case, verdict: Verdict::Failed(error) });
        }
        self.findings
    }
}
