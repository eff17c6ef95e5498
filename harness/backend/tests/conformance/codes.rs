//! Conformance cases for entity codes, the business keys, which may be any text.

use std::collections::BTreeSet;

use super::CaseResult;
use super::lists::list_all;
use super::tester::{ExpectedError, Tester, draft};
use kab_backend::store::{Limitation, Store};

/// Codes that are not DNS subdomains, with characters that are special in URLs, JSON or selectors.
const NON_DNS_CODES: [&str; 3] = ["Milk", "ä / b?c=d&e%2F,\"f\" \\g", "x-..-"];

pub(super) async fn any_text<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let mut limitations = BTreeSet::new();
    let mut rejected = 0;
    for suffix in NON_DNS_CODES {
        let code = tester.code(suffix);
        let result = tester.store.create(None, &draft(&code, "odd")).await.result;
        let Ok(created) = result else {
            rejected += 1;
            let what = format!("creating {code:?}");
            limitations.extend(tester.expect_error(&what, &result, ExpectedError::Invalid)?);
            continue;
        };
        if created.code != code {
            return Err(format!("created {code:?} and got {:?}", created.code));
        }
        tester.expect_stored(&created).await?;
        let again = tester.store.create(None, &draft(&code, "again")).await.result;
        limitations.extend(tester.expect_error(
            "creating an odd code twice",
            &again,
            ExpectedError::Conflict,
        )?);
        let updated = tester.update(&draft(&code, "changed"), Some(&created.revision)).await?;
        tester.expect_stored(&updated).await?;
        tester.delete(&code, None).await?;
        limitations.extend(tester.expect_absent(&code).await?);
    }
    match rejected {
        0 => Ok(limitations),
        _ if rejected == NON_DNS_CODES.len() => {
            limitations.insert(Limitation::PlainCodes);
            Ok(limitations)
        }
        _ => Err(format!("it accepts some of the codes {NON_DNS_CODES:?}, but not all")),
    }
}

/// Lists are in byte order. The upper-case code sorts between the other two, unless the store
/// sorts by object names that it derives from the codes.
pub(super) async fn order<S: Store>(tester: &Tester<'_, S>) -> CaseResult {
    let codes = ["1", "A", "a"].map(|last| tester.code(&format!("order{last}")));
    let mut created = Vec::new();
    for code in &codes {
        match tester.store.create(None, &draft(code, "ordered")).await.result {
            Ok(entity) => created.push(entity.code),
            // `any_text` covers stores that reject such codes.
            Err(_) if *code == codes[1] => {}
            Err(error) => return Err(format!("creating {code:?}: {error}")),
        }
    }
    let listed = list_all(tester).await?;
    let listed: Vec<_> =
        listed.into_iter().filter(|e| tester.has_prefix(e, "order")).map(|e| e.code).collect();
    if listed == created {
        return Ok(BTreeSet::new());
    }
    let mut sorted = listed.clone();
    sorted.sort();
    match sorted == created {
        true => Ok([Limitation::OwnOrder].into()),
        false => Err(format!("created {created:?} and listed {listed:?}")),
    }
}
