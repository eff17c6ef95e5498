//! Waits until an account has finished its work. An operator still has requests in its queue when
//! the last object is reconciled, because its own writes trigger further passes.

use std::time::Duration;

use super::log::Counts;
use crate::steps::StepError;

/// An object that changes this often is in a loop, so it is useless to wait longer.
const LOOP_CHANGES: u32 = 10;

/// Returns false if there was no interval of `quiet` without a request within `timeout`. `count`
/// returns all requests since the wait began.
pub async fn await_quiet(
    quiet: Duration,
    timeout: Duration,
    mut count: impl AsyncFnMut() -> Result<Counts, StepError>,
) -> Result<bool, StepError> {
    let (mut before, mut waited) = (0, Duration::ZERO);
    while waited < timeout {
        tokio::time::sleep(quiet).await;
        waited = waited.saturating_add(quiet);
        let counts = count().await?;
        // Leader election reads and writes its Lease all the time.
        let work = counts.used.iter().filter(|((_, resource, _), _)| resource != "leases");
        let requests = work.map(|(_, number)| number).sum::<u64>() + counts.denied;
        if requests == before {
            return Ok(true);
        }
        if counts.changes.most().is_some_and(|most| most >= LOOP_CHANGES) {
            break;
        }
        before = requests;
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_wait_ends_when_only_leases_are_used() {
        for (queued, expected) in [(0, (true, 1)), (3, (true, 4)), (99, (false, 10))] {
            let mut polls = 0;
            let count = async || {
                polls += 1;
                let get = |resource: &str| (String::new(), resource.to_owned(), "get".to_owned());
                let mut counts = Counts::default();
                counts.used.extend([(get("leases"), polls), (get("secrets"), polls.min(queued))]);
                Ok(counts)
            };
            let quiet = Duration::from_millis(1);
            let is_quiet = await_quiet(quiet, quiet * 10, count).await.unwrap();
            assert_eq!((is_quiet, polls), expected);
        }
    }
}
