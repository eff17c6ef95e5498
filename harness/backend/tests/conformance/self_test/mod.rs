//! Tests the suite itself: a correct store must pass, and each injected fault must fail its case.

use super::*;

mod memory;

use memory::{Fault, MemoryStore};

fn config() -> SuiteConfig {
    SuiteConfig { tag: "t1".to_owned(), oldest_revision: Revision("0".to_owned()) }
}

async fn failures(store: &MemoryStore) -> Vec<String> {
    let findings = run(store, &config()).await;
    assert!(findings.len() >= 21, "{findings:?}");
    let failed = findings.iter().filter(|finding| finding.failed());
    failed.map(ToString::to_string).collect()
}

#[tokio::test]
async fn correct_store_passes() {
    let findings = run(&MemoryStore::new(None), &config()).await;
    let other: Vec<_> = findings.iter().filter(|f| f.verdict != Verdict::Passed).collect();
    assert!(other.is_empty(), "{other:#?}");
}

#[tokio::test(start_paused = true)]
async fn each_fault_fails_its_case() {
    let injected = [
        (Fault::ForgetsPreconditions, "an update can require a version"),
        (Fault::ForgetsPreconditions, "a delete can require a version"),
        (Fault::DuplicatesChanges, "every change arrives once, in order"),
        (Fault::SwallowsDeletes, "every change arrives once, in order"),
        (Fault::DropsOperationIds, "every change arrives once, in order"),
        (Fault::SkipsAfterResume, "a stream of changes can be resumed"),
        (Fault::ReplaysHistory, "changes can start now"),
        (Fault::ExpiresHistory, "old positions stay valid"),
        (Fault::SkipsRollback, "a failed transaction applies no write"),
        (Fault::AcceptsBlankMessages, "the rules are enforced"),
        (Fault::RefusesAsDenied, "a code is unique"),
        (Fault::LosesUpdates, "no concurrent update is lost"),
        (Fault::ListsInAnyOrder, "pages show everything once"),
        (Fault::SkipsBetweenPages, "pages show everything once"),
        (Fault::FiltersNothing, "a filter selects the right entities"),
        (Fault::ReusesIds, "a delete removes"),
        (Fault::CutsLargeMessages, "valid entities are accepted"),
        (Fault::ConfusesCodes, "every text can be a code"),
    ];
    for (fault, case) in injected {
        let failed = failures(&MemoryStore::new(Some(fault))).await;
        assert!(failed.iter().any(|f| f.starts_with(case)), "{fault:?}: {failed:#?}");
    }
}

#[tokio::test]
async fn falsely_declared_limitation_fails() {
    for limitation in [
        Limitation::NoTransaction,
        Limitation::NoQuery,
        Limitation::NoPage,
        Limitation::NoPrecondition,
        Limitation::OneRefusal,
        Limitation::NoRules,
        Limitation::PositionsExpire,
        Limitation::PlainCodes,
        Limitation::OwnOrder,
        Limitation::SmallEntities,
    ] {
        let mut store = MemoryStore::new(None);
        store.limitations = vec![limitation];
        let failed = failures(&store).await;
        let [error] = &failed[..] else { panic!("{limitation:?}: {failed:#?}") };
        assert!(error.contains(&format!("declares {limitation:?}")), "{error}");
    }
}

#[tokio::test(start_paused = true)]
async fn declared_limitation_is_not_a_failure() {
    for (fault, limitation) in [
        (Fault::ForgetsPreconditions, Limitation::NoPrecondition),
        (Fault::ExpiresHistory, Limitation::PositionsExpire),
        (Fault::FiltersNothing, Limitation::NoQuery),
    ] {
        let mut store = MemoryStore::new(Some(fault));
        store.limitations = vec![limitation];
        let findings = run(&store, &config()).await;
        assert!(!findings.iter().any(Finding::failed), "{findings:#?}");
        let differs = Verdict::Differs(vec![limitation]);
        assert!(findings.iter().any(|finding| finding.verdict == differs), "{findings:#?}");
    }
}
