//! Chooses the existing entity that a get, update, patch or delete targets. Skewed distributions
//! model hot keys, which cause conflicts.

use std::num::NonZeroU64;

use crate::draw::Draws;
use crate::zipf::Zipf;

/// The distribution of operations over the entities.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Popularity {
    Uniform,
    /// The k-th entity has a probability proportional to k^-exponent, so the oldest is the most
    /// popular.
    Zipf {
        /// The exponent: above 0, at most 10; 0.99 is usual.
        exponent: f64,
    },
    /// The first `keys` entities get `share` (0 to 1) of all operations. The choice within the hot
    /// and the cold group is uniform.
    Hot {
        keys: NonZeroU64,
        share: f64,
    },
    /// Operation i targets entity i, wrapping around. In a mix, creates and lists skip their
    /// entity.
    Sequential,
}

/// Maps each operation index to an entity, deterministically.
#[derive(Debug, Clone, PartialEq)]
pub struct Keys {
    entities: NonZeroU64,
    sampler: Sampler,
    draws: Draws,
    /// The entities that no operation targets, in ascending order. `entities` does not count them.
    deleted: Vec<u64>,
}

#[derive(Debug, Clone, PartialEq)]
enum Sampler {
    Uniform,
    Zipf(Zipf),
    Hot { keys: u64, share: f64 },
    Sequential,
}

/// The parameters of a [`Popularity`] are invalid.
#[derive(Debug, Clone, Copy, PartialEq, thiserror::Error)]
pub enum KeysError {
    #[error(transparent)]
    Exponent(#[from] crate::zipf::BadExponent),
    #[error("invalid share of hot keys {share}: it must be from 0 to 1")]
    Share { share: f64 },
}

impl Keys {
    /// Creates a distribution over `entities` entities, and validates its parameters.
    pub fn new(
        entities: NonZeroU64,
        popularity: Popularity,
        draws: Draws,
    ) -> Result<Self, KeysError> {
        let sampler = match popularity {
            Popularity::Uniform => Sampler::Uniform,
            Popularity::Sequential => Sampler::Sequential,
            Popularity::Zipf { exponent } => Sampler::Zipf(Zipf::new(entities, exponent)?),
            Popularity::Hot { share, .. } if !(0.0..=1.0).contains(&share) => {
                return Err(KeysError::Share { share });
            }
            // Deletes can leave only the hot ones.
            Popularity::Hot { keys, .. } if keys >= entities => Sampler::Uniform,
            Popularity::Hot { keys, share } => Sampler::Hot { keys: keys.get(), share },
        };
        Ok(Self { entities, sampler, draws, deleted: Vec::new() })
    }

    /// Skips the `deleted` entities, which are in ascending order.
    #[must_use]
    pub fn without(self, deleted: Vec<u64>) -> Self {
        Self { deleted, ..self }
    }

    /// Returns the number of entities to choose from.
    pub const fn entities(&self) -> NonZeroU64 {
        self.entities
    }

    /// Returns the target of operation `index`, as the entity's index in the step that created it.
    pub fn entity(&self, index: u64) -> u64 {
        self.at_rank(self.rank(index))
    }

    /// Returns the entity before which `rank` others remain.
    pub(crate) fn at_rank(&self, rank: u64) -> u64 {
        // Below the deleted entity at position `p`, there are `entity - p` others.
        let (mut low, mut high) = (0, self.deleted.len());
        while low < high {
            let middle = low.midpoint(high);
            if self.deleted[middle] - middle as u64 <= rank {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        rank + low as u64
    }

    /// Returns the position of the target among the entities that remain.
    pub(crate) fn rank(&self, index: u64) -> u64 {
        let all = self.entities.get();
        match &self.sampler {
            Sampler::Sequential => index % all,
            Sampler::Uniform => self.draws.at(index).below(all),
            Sampler::Zipf(zipf) => zipf.rank(&mut self.draws.at(index)),
            Sampler::Hot { keys, share } => {
                let mut draw = self.draws.at(index);
                match draw.unit() <= *share {
                    true => draw.below(*keys),
                    false => keys + draw.below(all - keys),
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::testing::{chi_square, chi_square_limit};
    use proptest::prelude::*;

    fn keys(entities: u64, popularity: Popularity, seed: u64) -> Keys {
        let entities = NonZeroU64::new(entities).unwrap();
        Keys::new(entities, popularity, Draws::new(seed, "keys")).unwrap()
    }

    fn counts(keys: &Keys, draws: u64) -> Vec<u64> {
        let mut counts = vec![0; usize::try_from(keys.entities().get()).unwrap()];
        (0..draws).for_each(|i| counts[usize::try_from(keys.entity(i)).unwrap()] += 1);
        counts
    }

    fn hot(keys: u64, share: f64) -> Popularity {
        Popularity::Hot { keys: NonZeroU64::new(keys).unwrap(), share }
    }

    #[test]
    fn uniform_is_uniform() {
        for seed in 1..=5 {
            let counts = counts(&keys(100, Popularity::Uniform, seed), 100_000);
            assert!(chi_square(&counts, &[1000.0; 100]) < chi_square_limit(99), "seed {seed}");
        }
    }

    #[test]
    fn hot_keys_get_their_share() {
        for seed in 1..=5 {
            let counts = counts(&keys(50, hot(5, 0.9), seed), 100_000);
            let expected: Vec<f64> =
                (0..50).map(|k| if k < 5 { 18_000.0 } else { 10_000.0 / 45.0 }).collect();
            assert!(chi_square(&counts, &expected) < chi_square_limit(49), "seed {seed}");
        }
        assert_eq!(counts(&keys(4, hot(1, 0.0), 1), 100)[0], 0);
        assert_eq!(counts(&keys(4, hot(1, 1.0), 1), 100), [100, 0, 0, 0]);
    }

    #[test]
    fn without_cold_entities_all_are_hot() {
        for entities in [3, 5] {
            assert!(counts(&keys(entities, hot(5, 0.5), 1), 200).iter().all(|count| *count > 20));
        }
    }

    #[test]
    fn sequential_wraps_around() {
        let keys = keys(3, Popularity::Sequential, 1);
        assert_eq!([0, 1, 2, 3, 4].map(|i| keys.entity(i)), [0, 1, 2, 0, 1]);
    }

    #[test]
    fn deleted_entities_are_skipped() {
        let keys = keys(3, Popularity::Sequential, 1).without(vec![0, 1, 3, 6]);
        assert_eq!([0, 1, 2, 3].map(|i| keys.entity(i)), [2, 4, 5, 2]);
    }

    #[test]
    fn rejects_invalid_parameters() {
        let ten = NonZeroU64::new(10).unwrap();
        for bad in [hot(1, 1.5), hot(1, f64::NAN), Popularity::Zipf { exponent: 0.0 }] {
            assert!(Keys::new(ten, bad, Draws::new(1, "keys")).is_err(), "{bad:?}");
        }
    }

    proptest! {
        #[test]
        fn choice_is_in_range_and_deterministic(
            entities in 1u64..2_000_000, exponent in 0.01f64..5.0, seed: u64, index: u64,
        ) {
            for popularity in
                [Popularity::Uniform, Popularity::Sequential, Popularity::Zipf { exponent }]
            {
                let chosen = keys(entities, popularity, seed).entity(index);
                prop_assert!(chosen < entities);
                prop_assert_eq!(chosen, keys(entities, popularity, seed).entity(index));
            }
        }
    }
}
