//! Reduces the connections of a group of watchers to points for timelines.

use kab_evidence::clock::Mono;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Outage;

/// Points within this many nanoseconds are merged, which is less than a pixel in the shortest runs.
const RESOLUTION: u64 = 20_000_000;

/// The connections of a group of watchers over time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct WatchesOverTime {
    /// How many watchers have a working watch from each time on.
    pub working: Vec<(Mono, u32)>,
    /// How many LISTs ended at each time, of watchers whose watch had ended.
    pub lists: Vec<(Mono, u32)>,
}

impl WatchesOverTime {
    /// `opened` has the time of each watcher's first watch.
    pub(super) fn new(opened: &[Mono], outages: &[Outage], mut lists: Vec<Mono>) -> Self {
        let up = opened.iter().copied().chain(outages.iter().filter_map(|outage| outage.to));
        let down = outages.iter().map(|outage| (outage.from, -1));
        let mut changes: Vec<_> = up.map(|at| (at, 1)).chain(down).collect();
        changes.sort_by_key(|(at, change)| (*at, -change));
        let levels = changes.into_iter().scan(0_u32, |level, (at, change)| {
            *level = level.saturating_add_signed(change);
            Some((at, *level))
        });
        let levels: Vec<_> = levels.collect();
        let is_near = |a: &Mono, b: &Mono| a.nanos() / RESOLUTION == b.nanos() / RESOLUTION;
        // The lowest level keeps a short outage visible.
        let working = levels.chunk_by(|a, b| is_near(&a.0, &b.0)).flat_map(|near| {
            [near.iter().min_by_key(|(_, level)| level), near.last()].into_iter().flatten()
        });
        let mut working: Vec<_> = working.copied().collect();
        working.dedup();
        lists.sort_unstable();
        let count = |near: &[Mono]| (near[0], u32::try_from(near.len()).unwrap_or(u32::MAX));
        Self { working, lists: lists.chunk_by(is_near).map(count).collect() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_short_outage_stays_visible_and_lists_keep_their_count() {
        let ms = |time: u64| Mono::from_nanos(time * 1_000_000);
        let outage =
            |from, to: Option<u64>| Outage { from: ms(from), to: to.map(ms), relisted: true };
        let outages = [outage(101, Some(105)), outage(102, Some(106)), outage(500, None)];
        let found = WatchesOverTime::new(&[ms(0), ms(50)], &outages, vec![ms(104), ms(103)]);
        let working = [(0, 1), (50, 2), (102, 0), (106, 2), (500, 1)];
        assert_eq!(found.working, working.map(|(at, level)| (ms(at), level)));
        assert_eq!(found.lists, [(ms(103), 2)]);
    }
}
