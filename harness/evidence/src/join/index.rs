//! Maps operation ids to positions in a list. The join looks up every span here, so the common case
//! avoids hashing.

use std::collections::HashMap;

use crate::id::OpId;

/// Finds the position of an operation by its id. The ids of a run share a nonce and have
/// consecutive numbers, so an array per nonce covers nearly all of them.
#[derive(Debug, Default)]
pub struct OpIndex {
    tables: Vec<Table>,
    /// The fallback for ids that have no table.
    sparse: HashMap<OpId, u32>,
}

#[derive(Debug)]
struct Table {
    nonce: u64,
    first: u64,
    /// Indexed by sequence number minus `first`. Gaps are [`ABSENT`].
    positions: Vec<u32>,
}

const ABSENT: u32 = u32::MAX;

/// The maximum ratio of a table's length to its entries.
const MAX_SPARSITY: u64 = 4;
/// Further nonces use the hash map.
const MAX_TABLES: usize = 16;

/// The sequence numbers that occur with one nonce.
struct SequenceRange {
    nonce: u64,
    first: u64,
    last: u64,
    count: u64,
}

impl OpIndex {
    /// Returns the position of `op`. If it occurs several times, returns the last one.
    pub fn get(&self, op: OpId) -> Option<u32> {
        match self.tables.iter().find(|table| table.nonce == op.nonce()) {
            Some(table) => {
                let number = usize::try_from(op.sequence().checked_sub(table.first)?).ok()?;
                table.positions.get(number).copied().filter(|position| *position != ABSENT)
            }
            None => self.sparse.get(&op).copied(),
        }
    }

    pub fn contains(&self, op: OpId) -> bool {
        self.get(op).is_some()
    }
}

impl FromIterator<OpId> for OpIndex {
    fn from_iter<I: IntoIterator<Item = OpId>>(ops: I) -> Self {
        Self::build(&ops.into_iter().collect::<Vec<_>>())
    }
}

impl OpIndex {
    fn build(ops: &[OpId]) -> Self {
        let dense =
            |range: &SequenceRange| (range.last - range.first) / MAX_SPARSITY <= range.count;
        let tables = ranges(ops).into_iter().filter(dense).map(|range| Table {
            nonce: range.nonce,
            first: range.first,
            positions: vec![ABSENT; usize::try_from(range.last - range.first).map_or(0, |n| n + 1)],
        });
        let mut index = Self { tables: tables.collect(), sparse: HashMap::new() };
        for (op, position) in ops.iter().zip(0u32..) {
            match index.tables.iter_mut().find(|table| table.nonce == op.nonce()) {
                Some(table) => {
                    let number = usize::try_from(op.sequence() - table.first).ok();
                    if let Some(entry) = number.and_then(|number| table.positions.get_mut(number)) {
                        *entry = position;
                    }
                }
                None => {
                    index.sparse.insert(*op, position);
                }
            }
        }
        index
    }
}

fn ranges(ops: &[OpId]) -> Vec<SequenceRange> {
    let mut ranges: Vec<SequenceRange> = Vec::new();
    for op in ops {
        let (nonce, number) = (op.nonce(), op.sequence());
        if let Some(range) = ranges.iter_mut().find(|range| range.nonce == nonce) {
            range.first = range.first.min(number);
            range.last = range.last.max(number);
            range.count += 1;
        } else if ranges.len() < MAX_TABLES {
            ranges.push(SequenceRange { nonce, first: number, last: number, count: 1 });
        }
    }
    ranges
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn consecutive_ids_use_a_table() {
        let index: OpIndex = (5..1000).map(|n| OpId::new(7, n)).collect();
        assert!(index.sparse.is_empty());
        assert_eq!(index.get(OpId::new(7, 5)), Some(0));
        assert_eq!(index.get(OpId::new(7, 4)), None);
        assert_eq!(index.get(OpId::new(8, 5)), None);
        let far: OpIndex = [0, u64::MAX - 1].into_iter().map(|n| OpId::new(7, n)).collect();
        assert_eq!((far.tables.len(), far.sparse.len()), (0, 2));
    }

    proptest! {
        #[test]
        fn agrees_with_hash_map(
            ids in prop::collection::vec((0u64..40, prop_oneof![0u64..50, any::<u64>()]), 0..80),
            extra in (0u64..40, 0u64..50),
        ) {
            let ids: Vec<OpId> = ids.into_iter().map(|(a, b)| OpId::new(a, b)).collect();
            let index: OpIndex = ids.iter().copied().collect();
            let hashed: HashMap<OpId, u32> = ids.iter().copied().zip(0..).collect();
            for op in ids.into_iter().chain([OpId::new(extra.0, extra.1)]) {
                prop_assert_eq!(index.get(op), hashed.get(&op).copied());
            }
        }
    }
}
