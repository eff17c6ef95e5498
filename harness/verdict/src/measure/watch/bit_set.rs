//! A bit set. Each of thousands of watchers tracks the changes that it received, so a hash set
//! would be too large.

/// A set of small integers that grows as needed.
#[derive(Debug, Clone, Default)]
pub(super) struct BitSet(Vec<u64>);

impl BitSet {
    /// Adds `n`, and returns true if it was absent.
    pub fn insert(&mut self, n: u32) -> bool {
        let (word, bit) = word_and_mask(n);
        if word >= self.0.len() {
            self.0.resize(word + 1, 0);
        }
        let word = &mut self.0[word];
        let new = *word & bit == 0;
        *word |= bit;
        new
    }

    pub fn contains(&self, n: u32) -> bool {
        let (word, bit) = word_and_mask(n);
        self.0.get(word).is_some_and(|word| word & bit != 0)
    }

    pub fn count(&self) -> u64 {
        self.0.iter().map(|word| u64::from(word.count_ones())).sum()
    }
}

const fn word_and_mask(n: u32) -> (usize, u64) {
    ((n / 64) as usize, 1 << (n % 64))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn behaves_like_a_btree_set(numbers in prop::collection::vec(0u32..500, 0..200), query in 0u32..600) {
            let mut bits = BitSet::default();
            let mut set = BTreeSet::new();
            for n in numbers {
                prop_assert_eq!(bits.insert(n), set.insert(n));
            }
            prop_assert_eq!(bits.count(), set.len() as u64);
            prop_assert_eq!(bits.contains(query), set.contains(&query));
        }
    }
}
