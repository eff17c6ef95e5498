//! The closed-loop load model: each client waits for its response, pauses for a think time, and
//! sends again.
//!
//! A slow server receives fewer requests, so the rate is a result and not an input. Response times
//! omit the requests that were not sent during a delay (coordinated omission). Use this model to
//! measure the throughput of n clients, never the behaviour at a given rate. Little's law applies:
//! rate · (response time + think time) = clients.

use std::num::NonZeroU32;
use std::time::Duration;

use crate::draw::{Draw, Draws};

/// The settings of a closed loop.
#[derive(Debug, Clone, PartialEq)]
pub struct Closed {
    /// Each client has at most one operation in flight.
    pub clients: NonZeroU32,
    pub think: ThinkTime,
    pub until: Until,
    /// The random source for think times.
    pub draws: Draws,
}

/// When a closed loop ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Until {
    /// After this time no client begins another operation.
    Elapsed(Duration),
    /// After this many operations in total.
    Operations(u64),
}

/// The time between a response and the next operation of the same client.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum ThinkTime {
    None,
    Fixed(Duration),
    Exponential {
        mean: Duration,
    },
    /// A lognormal distribution, typical of human users.
    LogNormal {
        median: Duration,
        /// Standard deviation of the logarithm.
        sigma: f64,
    },
}

impl ThinkTime {
    /// Draws one think time.
    pub fn sample(&self, draw: &mut Draw) -> Duration {
        match *self {
            Self::None => Duration::ZERO,
            Self::Fixed(time) => time,
            Self::Exponential { mean } => seconds(mean.as_secs_f64() * draw.exponential()),
            Self::LogNormal { median, sigma } => {
                seconds(draw.lognormal(median.as_secs_f64(), sigma))
            }
        }
    }

    /// Returns the mean of the distribution.
    pub fn mean(&self) -> Duration {
        match *self {
            Self::None => Duration::ZERO,
            Self::Fixed(time) => time,
            Self::Exponential { mean } => mean,
            Self::LogNormal { median, sigma } => {
                seconds(median.as_secs_f64() * (sigma * sigma / 2.0).exp())
            }
        }
    }
}

fn seconds(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or(Duration::MAX)
}

impl Closed {
    /// Returns the think time of `client` before its operation `turn`, both from 0. Clients also
    /// think before the first operation, so that they do not run in lockstep.
    pub fn think(&self, client: u32, turn: u32) -> Duration {
        let index = u64::from(client) << 32 | u64::from(turn);
        self.think.sample(&mut self.draws.at(index))
    }

    /// Splits the loop into `of` parts, and returns part `slice`, or `None` if it is out of range.
    /// With fewer clients than parts, the last parts send nothing.
    pub fn slice(&self, slice: u32, of: NonZeroU32) -> Option<ClosedSlice> {
        if slice >= of.get() {
            return None;
        }
        let of = of.min(self.clients);
        let operations = match self.until {
            _ if slice >= of.get() => Some(0),
            Until::Elapsed(_) => None,
            Until::Operations(all) => {
                let parts = u64::from(of.get());
                Some(all / parts + u64::from(u64::from(slice) < all % parts))
            }
        };
        Some(ClosedSlice { next: u64::from(slice), of, clients: self.clients, operations })
    }
}

/// One worker's part of a closed loop. Iterates over the indices of its clients.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClosedSlice {
    next: u64,
    /// The number of parts that have a client.
    pub of: NonZeroU32,
    clients: NonZeroU32,
    /// Its share of [`Until::Operations`].
    pub operations: Option<u64>,
}

impl Iterator for ClosedSlice {
    type Item = u32;

    fn next(&mut self) -> Option<u32> {
        let client = u32::try_from(self.next).ok().filter(|&c| c < self.clients.get())?;
        self.next += u64::from(self.of.get());
        Some(client)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::testing::{KOLMOGOROV_LIMIT, kolmogorov};

    fn closed(clients: u32, think: ThinkTime, until: Until) -> Closed {
        let clients = NonZeroU32::new(clients).unwrap();
        Closed { clients, think, until, draws: Draws::new(5, "think") }
    }

    const SECOND: Duration = Duration::from_secs(1);

    fn times(think: ThinkTime) -> Vec<f64> {
        let closed = closed(10, think, Until::Elapsed(SECOND));
        (0..10)
            .flat_map(|client| (0..2000).map(move |turn| (client, turn)))
            .map(|(client, turn)| closed.think(client, turn).as_secs_f64())
            .collect()
    }

    #[test]
    fn think_times_follow_their_distribution() {
        let exponential = times(ThinkTime::Exponential { mean: SECOND * 2 });
        let cdf = |t: f64| 1.0 - (-t / 2.0).exp();
        assert!(kolmogorov(exponential.clone(), cdf) < KOLMOGOROV_LIMIT);
        // The test must detect a wrong mean.
        assert!(kolmogorov(exponential, |t| 1.0 - (-t / 2.1).exp()) > KOLMOGOROV_LIMIT);

        let mut sorted = times(ThinkTime::LogNormal { median: SECOND, sigma: 1.0 });
        sorted.sort_by(f64::total_cmp);
        // Quantiles of exp(N(0, 1)): exp(-1.2816), 1, exp(1.2816).
        for (share, expected) in [(10, 0.2776), (50, 1.0), (90, 3.6022)] {
            let at = sorted[share * sorted.len() / 100];
            assert!((at / expected - 1.0).abs() < 0.04, "{share} %: {at}");
        }
    }

    #[test]
    fn computes_means() {
        assert_eq!(ThinkTime::None.mean(), Duration::ZERO);
        assert_eq!(ThinkTime::Fixed(SECOND).mean(), SECOND);
        assert_eq!(times(ThinkTime::Fixed(SECOND))[17], 1.0);
        let mean = ThinkTime::LogNormal { median: SECOND, sigma: 1.0 }.mean();
        assert!((mean.as_secs_f64() - 0.5f64.exp()).abs() < 1e-6);
    }

    #[test]
    fn a_slice_without_a_client_has_no_operations() {
        let operations = |until| {
            let closed = closed(2, ThinkTime::None, until);
            [0, 1, 2]
                .map(|slice| closed.slice(slice, NonZeroU32::new(3).unwrap()).unwrap().operations)
        };
        assert_eq!(operations(Until::Operations(7)), [Some(4), Some(3), Some(0)]);
        assert_eq!(operations(Until::Elapsed(SECOND)), [None, None, Some(0)]);
    }

    #[test]
    fn slices_partition_the_loop() {
        let closed = closed(10, ThinkTime::None, Until::Operations(11));
        let of = NonZeroU32::new(4).unwrap();
        let slices: Vec<_> = (0..4).map(|k| closed.slice(k, of).unwrap()).collect();
        let counts: Vec<_> = slices.iter().map(|slice| slice.operations.unwrap()).collect();
        assert_eq!(counts, [3, 3, 3, 2]);
        let mut clients: Vec<_> = slices.into_iter().flatten().collect();
        clients.sort_unstable();
        assert_eq!(clients, Vec::from_iter(0..10));
        assert_eq!(closed.slice(4, of), None);
    }
}
