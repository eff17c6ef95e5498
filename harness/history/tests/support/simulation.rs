//! Generates histories: at each tick, a random client sends a request, the database executes it, or
//! the response arrives. Without a bug, the history is valid by construction.

use kab_history::{Consistency, Event, Key, Operation, Precondition, Request, Response, Version};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::database::{Bug, Database};

const WATCHERS: u32 = 2;
const EVENTS_PER_CONNECTION: usize = 200;

#[derive(Debug, Clone, Copy)]
pub struct Simulation {
    pub seed: u64,
    pub operations: u64,
    pub keys: Key,
    pub clients: u32,
    /// The share of requests without a response. A third each is executed at once, later, and never.
    pub unknown: f64,
    /// Adds lists, watches, and reads that allow stale data.
    pub all_reads: bool,
    /// With the share of requests in which it is active.
    pub bug: Option<(Bug, f64)>,
}

enum Client {
    Sent(Operation),
    Executed(Operation),
}

impl Simulation {
    pub fn run(self) -> Vec<Operation> {
        let mut random = StdRng::seed_from_u64(self.seed);
        let mut database = Database::new(self.keys);
        let mut clients: Vec<Option<Client>> = (0..self.clients).map(|_| None).collect();
        let mut last_seen = vec![None; self.keys as usize];
        let (mut history, mut delayed) = (Vec::new(), Vec::new());
        let (mut sent, mut now) = (0, 0);
        while (history.len() as u64) < self.operations {
            now += 1;
            if !delayed.is_empty() && random.random_bool(0.01) {
                database.execute(
                    &delayed.swap_remove(random.random_range(0..delayed.len())),
                    now,
                    0,
                    None,
                );
            }
            let client = random.random_range(0..self.clients);
            clients[client as usize] = match clients[client as usize].take() {
                None if sent == self.operations => None,
                None => {
                    sent += 1;
                    let key = random.random_range(0..self.keys);
                    let request = self.request(&mut random, last_seen[key as usize]);
                    let key = (!matches!(request, Request::List(_))).then_some(key);
                    let response = Response::Unknown;
                    Some(Client::Sent(Operation {
                        id: sent,
                        client,
                        server: 0,
                        start: now,
                        end: now,
                        key,
                        request,
                        response,
                    }))
                }
                Some(Client::Sent(operation)) if random.random_bool(self.unknown) => {
                    match random.random_range(0..3) {
                        0 => drop(database.execute(&operation, now, 0, None)),
                        1 => delayed.push(operation.clone()),
                        _ => {}
                    }
                    Some(Client::Executed(operation))
                }
                Some(Client::Sent(operation)) => {
                    let bug = self
                        .bug
                        .filter(|(_, share)| random.random_bool(*share))
                        .map(|(bug, _)| bug);
                    let response =
                        database.execute(&operation, now, random.random_range(0..20), bug);
                    Some(Client::Executed(Operation { response, ..operation }))
                }
                Some(Client::Executed(operation)) => {
                    if let (Some(key), Response::Object(version)) =
                        (operation.key, &operation.response)
                    {
                        last_seen[key as usize] = Some(*version);
                    }
                    history.push(Operation { end: now, ..operation });
                    None
                }
            };
        }
        if self.all_reads {
            (0..WATCHERS).for_each(|watcher| self.watch(watcher, &database.log, &mut history));
        }
        history
    }

    fn request(self, random: &mut StdRng, seen: Option<Version>) -> Request {
        let revision = seen.map(|version| version.revision);
        let precondition = revision
            .filter(|_| random.random_bool(0.5))
            .map_or(Precondition::None, Precondition::Revision);
        let finalizer = random.random_bool(0.3);
        let weaker = Consistency::NotOlderThan(revision.unwrap_or(0));
        match random.random_range(0..100) {
            0 if self.all_reads => {
                let choices =
                    [Consistency::Latest, weaker, Consistency::Exact(revision.unwrap_or(1))];
                Request::List(choices[random.random_range(0..choices.len())])
            }
            1..10 if self.all_reads => Request::Get(weaker),
            0..35 => Request::Get(Consistency::Latest),
            35..50 => Request::Create { finalizer },
            50..70 => Request::Update { precondition, finalizer },
            70..90 => Request::Patch {
                precondition,
                finalizer: random.random_bool(0.5).then_some(finalizer),
            },
            90..97 => Request::Delete { precondition },
            _ => Request::Delete {
                precondition: seen
                    .map_or(Precondition::None, |version| Precondition::Uid(version.uid)),
            },
        }
    }

    /// Adds the connections of one watcher. Every fourth part of the log has none, as during a fault.
    fn watch(self, watcher: u32, log: &[Event], history: &mut Vec<Operation>) {
        let delay = 1 + 30 * u64::from(watcher);
        for (_, part) in
            log.chunks(EVENTS_PER_CONNECTION).enumerate().filter(|(number, _)| number % 4 != 1)
        {
            let events: Vec<_> =
                part.iter().map(|event| Event { at: event.at + delay, ..*event }).collect();
            history.push(Operation {
                id: history.len() as u64 + 1,
                client: self.clients + watcher,
                server: 0,
                start: part[0].at,
                end: events[events.len() - 1].at,
                key: None,
                request: Request::Watch { after: part[0].version.revision - 1 },
                response: Response::Events { bookmark: 0, events },
            });
        }
    }
}
