//! Chooses each operation's kind, target entity, identity and deadline. The choices depend only on
//! (seed, index), so all workers agree on them.

use std::num::NonZeroU16;
use std::time::Duration;

use kab_evidence::oplog::OpKind;

use crate::draw::Draws;
use crate::keys::Keys;
use crate::rolling::{Rolling, Turn};
use crate::weighted::{NoWeight, Weighted};

/// The kind of an operation, with its target: the entity's index in the step that created it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    Create,
    List,
    Get(u64),
    Update(u64),
    Patch(u64),
    Delete(u64),
}

impl Action {
    pub const fn kind(self) -> OpKind {
        match self {
            Self::Create => OpKind::Create,
            Self::List => OpKind::List,
            Self::Get(_) => OpKind::Get,
            Self::Update(_) => OpKind::Update,
            Self::Patch(_) => OpKind::Patch,
            Self::Delete(_) => OpKind::Delete,
        }
    }

    /// Returns the existing entity that the operation targets, if any.
    pub const fn entity(self) -> Option<u64> {
        match self {
            Self::Create | Self::List => None,
            Self::Get(entity)
            | Self::Update(entity)
            | Self::Patch(entity)
            | Self::Delete(entity) => Some(entity),
        }
    }
}

/// The kinds of operations that need no existing entity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fresh {
    Create,
    List,
}

/// The kinds of operations that target an existing entity.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Existing {
    Get,
    Update,
    Patch,
    Delete,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Choice {
    Fresh(Fresh),
    Existing(Existing),
}

/// A weighted mix of operation kinds. The constructors ensure that [`Existing`] kinds come with
/// [`Keys`].
#[derive(Debug, Clone, PartialEq)]
pub struct Mix {
    choices: Weighted<Choice>,
    keys: Option<Keys>,
    rolling: Option<Rolling>,
    draws: Draws,
}

impl Mix {
    /// A mix of only creates.
    pub fn creates() -> Self {
        let choices = Weighted::only(Choice::Fresh(Fresh::Create));
        Self { choices, keys: None, rolling: None, draws: Draws::new(0, "") }
    }

    /// A mix of creates and lists, from (kind, weight) pairs.
    pub fn fresh(
        kinds: impl IntoIterator<Item = (Fresh, u32)>,
        draws: Draws,
    ) -> Result<Self, NoWeight> {
        let choices = kinds.into_iter().map(|(kind, weight)| (Choice::Fresh(kind), weight));
        Ok(Self { choices: Weighted::new(choices)?, keys: None, rolling: None, draws })
    }

    /// A mix of any kinds, from (kind, weight) pairs. `keys` chooses the target entities.
    pub fn over(
        keys: Keys,
        fresh: impl IntoIterator<Item = (Fresh, u32)>,
        existing: impl IntoIterator<Item = (Existing, u32)>,
        draws: Draws,
    ) -> Result<Self, NoWeight> {
        let fresh = fresh.into_iter().map(|(kind, weight)| (Choice::Fresh(kind), weight));
        let existing = existing.into_iter().map(|(kind, weight)| (Choice::Existing(kind), weight));
        let choices = Weighted::new(fresh.chain(existing))?;
        Ok(Self { choices, keys: Some(keys), rolling: None, draws })
    }

    /// A mix whose creates and deletes follow `rolling`. `keys` has only its active objects, and the
    /// pairs have the other kinds.
    pub fn rolling(
        rolling: Rolling,
        keys: Keys,
        fresh: impl IntoIterator<Item = (Fresh, u32)>,
        existing: impl IntoIterator<Item = (Existing, u32)>,
        draws: Draws,
    ) -> Result<Self, NoWeight> {
        let others = match rolling.others {
            0 => Self { keys: Some(keys), ..Self::creates() },
            _ => Self::over(keys, fresh, existing, draws)?,
        };
        Ok(Self { rolling: Some(rolling), ..others })
    }

    /// Returns the entity that operation `index` adds to the existing ones, if the mix is rolling.
    pub fn added(&self, index: u64) -> Option<u64> {
        match self.rolling?.turn(index) {
            Turn::Create(rank) => Some(self.at_rank(rank)),
            _ => None,
        }
    }

    /// Returns how many entities the first `operations` add to the existing ones.
    pub fn added_in(&self, operations: u64) -> u64 {
        self.rolling.map_or(0, |rolling| rolling.creates_in(operations))
    }

    fn at_rank(&self, rank: u64) -> u64 {
        self.keys.as_ref().map_or(rank, |keys| keys.at_rank(rank))
    }

    /// Returns the action of operation `index`.
    pub fn action(&self, index: u64) -> Action {
        let first = match self.rolling.map(|rolling| rolling.turn(index)) {
            Some(Turn::Create(_)) => return Action::Create,
            Some(Turn::Delete(rank)) => return Action::Delete(self.at_rank(rank)),
            Some(Turn::Other(first)) => first,
            None => 0,
        };
        let entity = || self.at_rank(first + self.keys.as_ref().map_or(0, |keys| keys.rank(index)));
        match self.choices.pick(&mut self.draws.at(index)) {
            Choice::Fresh(Fresh::Create) => Action::Create,
            Choice::Fresh(Fresh::List) => Action::List,
            Choice::Existing(Existing::Get) => Action::Get(entity()),
            Choice::Existing(Existing::Update) => Action::Update(entity()),
            Choice::Existing(Existing::Patch) => Action::Patch(entity()),
            Choice::Existing(Existing::Delete) => Action::Delete(entity()),
        }
    }
}

/// The timeout for each kind of operation, counted from sending.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Deadlines {
    default: Duration,
    overrides: [Option<Duration>; OpKind::ALL.len()],
}

impl Deadlines {
    /// Uses the same timeout for all kinds.
    pub const fn all(deadline: Duration) -> Self {
        Self { default: deadline, overrides: [None; OpKind::ALL.len()] }
    }

    /// Overrides the timeout for `kind`.
    pub const fn with(mut self, kind: OpKind, deadline: Duration) -> Self {
        self.overrides[kind as usize] = Some(deadline);
        self
    }

    /// Returns the timeout for `kind`.
    pub const fn of(&self, kind: OpKind) -> Duration {
        match self.overrides[kind as usize] {
            Some(deadline) => deadline,
            None => self.default,
        }
    }
}

/// Distributes operations over service accounts. By default, API Priority and Fairness treats each
/// account as a separate flow.
#[derive(Debug, Clone, PartialEq)]
pub enum Identities {
    /// Operation i uses identity i modulo this count.
    RoundRobin(NonZeroU16),
    /// Each operation picks a random identity index by weight.
    Weighted { weights: Weighted<u16>, draws: Draws },
}

impl Identities {
    /// A single identity for all operations.
    pub const ONE: Self = Self::RoundRobin(NonZeroU16::MIN);

    /// Returns the index of the identity that sends operation `index`.
    pub fn identity(&self, index: u64) -> u16 {
        match self {
            Self::RoundRobin(count) => {
                u16::try_from(index % u64::from(count.get())).unwrap_or(u16::MAX)
            }
            Self::Weighted { weights, draws } => *weights.pick(&mut draws.at(index)),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::num::NonZeroU64;

    use super::*;
    use crate::keys::Popularity;
    use crate::random::testing::{chi_square, chi_square_limit};
    use proptest::prelude::*;

    fn keys(seed: u64) -> Keys {
        let entities = NonZeroU64::new(20).unwrap();
        Keys::new(entities, Popularity::Uniform, Draws::new(seed, "write/keys")).unwrap()
    }

    fn mix(seed: u64) -> Mix {
        let existing = [(Existing::Get, 50), (Existing::Update, 10), (Existing::Patch, 5)];
        let existing = existing.into_iter().chain([(Existing::Delete, 5)]);
        let fresh = [(Fresh::Create, 20), (Fresh::List, 10)];
        Mix::over(keys(seed), fresh, existing, Draws::new(seed, "write/mix")).unwrap()
    }

    #[test]
    fn kinds_follow_weights() {
        for seed in 1..=5 {
            let mix = mix(seed);
            let mut seen = [0u64; 6];
            (0..100_000).for_each(|i| seen[mix.action(i).kind() as usize] += 1);
            let expected = [20e3, 50e3, 10e3, 10e3, 5e3, 5e3];
            assert!(chi_square(&seen, &expected) < chi_square_limit(5), "{seed}: {seen:?}");
        }
    }

    /// A chi-square test of independence, on a table of kind by entity.
    #[test]
    fn kind_and_entity_are_independent() {
        let mix = mix(77);
        let mut seen = vec![0u64; 4 * 20];
        let mut all = 0.0;
        for i in 0..200_000 {
            let action = mix.action(i);
            let row = match action.kind() {
                OpKind::Get => 0,
                OpKind::Update => 1,
                OpKind::Patch => 2,
                OpKind::Delete => 3,
                _ => continue,
            };
            all += 1.0;
            seen[row * 20 + usize::try_from(action.entity().unwrap()).unwrap()] += 1;
        }
        let rows: Vec<f64> = seen.chunks(20).map(|row| row.iter().sum::<u64>() as f64).collect();
        let column = |c: usize| (0..4).map(|r| seen[r * 20 + c]).sum::<u64>() as f64;
        let columns: Vec<f64> = (0..20).map(column).collect();
        let cell = |i: usize| rows[i / 20] * columns[i % 20] / all;
        let expected: Vec<f64> = (0..80).map(cell).collect();
        assert!(chi_square(&seen, &expected) < chi_square_limit(3 * 19));
    }

    #[test]
    fn creates_are_all_creates() {
        assert!((0..1000).all(|i| Mix::creates().action(i) == Action::Create));
        let none = Mix::fresh([(Fresh::List, 0)], Draws::new(1, "mix"));
        assert_eq!(none, Err(NoWeight));
    }

    #[test]
    fn deadline_can_be_overridden_per_kind() {
        let second = Duration::from_secs(1);
        let deadlines = Deadlines::all(second).with(OpKind::List, second * 5);
        assert_eq!(deadlines.of(OpKind::List), second * 5);
        assert_eq!(deadlines.of(OpKind::Get), second);
    }

    #[test]
    fn identities_take_turns_or_are_weighted() {
        let three = Identities::RoundRobin(NonZeroU16::new(3).unwrap());
        assert_eq!([0, 1, 2, 3].map(|i| three.identity(i)), [0, 1, 2, 0]);
        let weights = Weighted::new([(0, 9), (1, 1)]).unwrap();
        let two = Identities::Weighted { weights, draws: Draws::new(3, "write/identity") };
        let mut seen = [0u64; 2];
        (0..50_000).for_each(|i| seen[usize::from(two.identity(i))] += 1);
        assert!(chi_square(&seen, &[45_000.0, 5_000.0]) < 10.83);
    }

    proptest! {
        #[test]
        fn actions_are_deterministic(seed: u64, index: u64) {
            prop_assert_eq!(mix(seed).action(index), mix(seed).action(index));
            let action = mix(seed).action(index);
            let has_target = !matches!(action.kind(), OpKind::Create | OpKind::List);
            prop_assert_eq!(action.entity().is_some(), has_target);
        }
    }
}
