//! Groups what accounts can reach into the rows of the table "Who can reach each kind".

use std::collections::{BTreeMap, BTreeSet};

use super::rbac::Account;
use super::reach::{Reach, Verbs};
use crate::inspection::Access;

/// What all kinds and namespaces of a row have in common, in the order of the rows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Holder<'a> {
    is_namespaced: bool,
    way: Option<&'static str>,
    account: &'a Account,
    only_named: bool,
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Sources {
    namespaces: BTreeSet<String>,
    bindings: BTreeSet<String>,
    others: BTreeSet<String>,
}

/// Returns one row for the kinds on which an account has the same permissions, in the same namespaces.
pub fn rows(reaches: &[Reach<'_>]) -> Vec<Access> {
    let mut by_place = BTreeMap::<_, (Verbs, Sources)>::new();
    for reach in reaches {
        let Reach { account, crd, grant, detour, .. } = *reach;
        let holder = Holder {
            is_namespaced: grant.namespace.is_some(),
            way: detour.map(|detour| detour.way),
            account,
            only_named: reach.only_named,
        };
        let (verbs, sources) = by_place.entry((holder, crd.name(), grant.namespace)).or_default();
        *verbs = verbs.with(reach.verbs);
        sources.bindings.insert(detour.map_or(grant, |detour| detour.grant).source());
        sources.others.extend(detour.map(|detour| detour.other.to_string()));
    }
    let mut by_kind = BTreeMap::<_, Sources>::new();
    for ((holder, kind, namespace), (verbs, sources)) in by_place {
        let all = by_kind.entry((holder, verbs, kind)).or_default();
        all.namespaces.extend(namespace.map(str::to_owned));
        all.bindings.extend(sources.bindings);
        all.others.extend(sources.others);
    }
    let mut kinds = BTreeMap::<_, Vec<_>>::new();
    for ((holder, verbs, kind), sources) in by_kind {
        kinds.entry((holder, verbs, sources)).or_default().push(kind.to_owned());
    }
    let rows = kinds.into_iter().map(|((holder, verbs, sources), kinds)| Access {
        kinds,
        account: holder.account.to_string(),
        reads: verbs.reads(),
        changes: verbs.changes(),
        deletes: verbs.deletes(),
        verbs: verbs.names(),
        namespaces: holder.is_namespaced.then(|| Vec::from_iter(sources.namespaces)),
        only_named: holder.only_named,
        bindings: Vec::from_iter(sources.bindings),
        acts_as: Vec::from_iter(sources.others),
        way: holder.way,
    });
    rows.collect()
}
