//! Checks with a simulated clock that delays in the engine never move or skip scheduled operations.

use proptest::prelude::*;

use super::*;
use crate::closed::ThinkTime;
use crate::draw::Draws;

const START: Mono = Mono::from_nanos(1_000_000_000);

/// Takes all operations scheduled up to `now`, as the engine does.
fn started(arrivals: &mut ArrivalQueue, next: &mut Option<Due>, now: Mono) -> Vec<Due> {
    let mut started = Vec::new();
    loop {
        if next.is_none() {
            *next = arrivals.next();
        }
        match next.take_if(|due| due.at <= now) {
            Some(due) => started.push(due),
            None => return started,
        }
    }
}

proptest! {
    #[test]
    fn late_polling_does_not_change_the_schedule(
        rate in 1.0..5_000.0_f64,
        millis in 1_u64..2_000,
        pauses in prop::collection::vec(0_u64..700_000_000, 1..40),
    ) {
        let schedule = Schedule::constant(rate, Duration::from_millis(millis)).unwrap();
        let expected: Vec<_> = schedule.from(START).collect();
        let mut arrivals = ArrivalQueue::begin(&Arrivals::Open(schedule), START);
        let (mut now, mut next, mut all) = (START, None, Vec::new());
        for pause in pauses.iter().cycle() {
            let due = started(&mut arrivals, &mut next, now);
            // No operation starts early.
            prop_assert!(due.iter().all(|due| due.at <= now && due.client.is_none()));
            all.extend(due.iter().map(|due| (due.index, due.at)));
            if next.is_none() {
                break;
            }
            now = now.plus(Duration::from_nanos(*pause + 1));
        }
        prop_assert_eq!(all, expected);
    }

    /// Each client has at most one operation in flight, however late the engine polls.
    #[test]
    fn closed_loop_starts_after_response_and_think_time(
        clients in 1_u32..8,
        operations in 1_u64..60,
        think in 0_u64..50_000_000,
        pauses in prop::collection::vec((0_u64..100_000_000, 0_usize..8), 1..40),
    ) {
        let think = Duration::from_nanos(think);
        let closed = Closed {
            clients: NonZeroU32::new(clients).unwrap(),
            think: ThinkTime::Fixed(think),
            until: Until::Operations(operations),
            draws: Draws::new(1, "think"),
        };
        let mut arrivals = ArrivalQueue::begin(&Arrivals::closed(closed), START);
        let mut ready = vec![Some(START.plus(think)); usize::try_from(clients).unwrap()];
        let (mut now, mut next, mut in_flight, mut indices) = (START, None, Vec::new(), Vec::new());
        for (pause, responses) in pauses.iter().cycle() {
            for due in started(&mut arrivals, &mut next, now) {
                let client = due.client.unwrap();
                let expected = ready[usize::try_from(client).unwrap()].take();
                prop_assert_eq!(expected, Some(due.at), "in flight, or at another time");
                in_flight.push(client);
                indices.push(due.index);
            }
            if in_flight.is_empty() && next.is_none() && arrivals.is_finished() {
                break;
            }
            now = now.plus(Duration::from_nanos(*pause + 1));
            for client in in_flight.drain(..(*responses).min(in_flight.len())).collect::<Vec<_>>() {
                arrivals.ended(Some(client), now);
                ready[usize::try_from(client).unwrap()] = Some(now.plus(think));
            }
            if *responses == 0 && pauses.iter().all(|(_, responses)| *responses == 0) {
                // Without responses, each client sends only once.
                prop_assert!(indices.len() <= usize::try_from(clients).unwrap());
                return Ok(());
            }
        }
        prop_assert_eq!(indices, Vec::from_iter(0..operations));
    }
}
