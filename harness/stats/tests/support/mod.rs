//! Synthetic series whose true quantiles and means are known.
#![allow(dead_code, unreachable_pub, clippy::cast_possible_truncation)]

use std::f64::consts::TAU;

use kab_stats::{Percentile, Statistic};
use rand::rngs::ChaCha12Rng;
use rand::{Rng, SeedableRng};

pub const P50: Statistic = Statistic::Percentile(Percentile::P50);
pub const P90: Statistic = Statistic::Percentile(Percentile::P90);
pub const P99: Statistic = Statistic::Percentile(Percentile::P99);
pub const P999: Statistic = Statistic::Percentile(Percentile::P999);

/// Scale factor that converts values to integer samples.
pub const UNIT: f64 = 1e6;

/// A seeded random number generator.
pub struct Source(ChaCha12Rng);

impl Source {
    pub fn new(seed: u64) -> Self {
        Self(ChaCha12Rng::seed_from_u64(seed))
    }

    /// Uniform in (0, 1).
    pub fn uniform(&mut self) -> f64 {
        (self.0.next_u32() as f64 + 0.5) / 4_294_967_296.0
    }

    /// Standard normal (Box and Muller 1958).
    pub fn normal(&mut self) -> f64 {
        (-2.0 * self.uniform().ln()).sqrt() * (TAU * self.uniform()).cos()
    }
}

fn scaled(values: impl Iterator<Item = f64>) -> Vec<i64> {
    values.map(|x| (x * UNIT).round() as i64).collect()
}

/// A generator of series from a seed, with its true statistics before scaling by [`UNIT`].
pub struct Distribution {
    pub name: &'static str,
    pub make: fn(u64) -> Vec<i64>,
    pub p50: f64,
    pub p90: f64,
    pub p99: f64,
    pub p999: f64,
    pub mean: f64,
}

/// Standard normal quantiles.
const Z90: f64 = 1.281_551_566;
const Z99: f64 = 2.326_347_874;
const Z999: f64 = 3.090_232_306;

/// Independent, exponential with mean 1.
pub fn exponential() -> Distribution {
    let make = |seed| {
        let mut source = Source::new(seed);
        scaled((0..5_000).map(|_| -source.uniform().ln()))
    };
    let tail = |beyond: f64| -beyond.ln();
    Distribution {
        name: "independent exponential",
        make,
        p50: tail(0.5),
        p90: tail(0.1),
        p99: tail(0.01),
        p999: tail(0.001),
        mean: 1.0,
    }
}

/// The distribution of exp(sigma z) for a standard normal z.
fn lognormal_of(name: &'static str, sigma: f64, make: fn(u64) -> Vec<i64>) -> Distribution {
    let at = |z: f64| (sigma * z).exp();
    Distribution {
        name,
        make,
        p50: 1.0,
        p90: at(Z90),
        p99: at(Z99),
        p999: at(Z999),
        mean: (sigma * sigma / 2.0).exp(),
    }
}

/// Independent, lognormal with sigma 0.8.
pub fn lognormal() -> Distribution {
    lognormal_of("independent lognormal", 0.8, |seed| {
        let mut source = Source::new(seed);
        scaled((0..5_000).map(|_| (0.8 * source.normal()).exp()))
    })
}

/// A Gaussian AR(1) process with correlation 0.9, carried over to a lognormal
/// marginal with sigma 0.8 (a Gaussian copula).
pub fn autocorrelated() -> Distribution {
    lognormal_of("AR(1) 0.9, lognormal", 0.8, |seed| autocorrelated_of(seed, 20_000, 0.9))
}

/// Returns `n` lognormal samples from an AR(1) process with correlation `rho`.
pub fn autocorrelated_of(seed: u64, n: usize, rho: f64) -> Vec<i64> {
    let mut source = Source::new(seed);
    let mut z = source.normal();
    let fresh = (1.0 - rho * rho).sqrt();
    scaled((0..n).map(|_| {
        let x = (0.8 * z).exp();
        z = rho * z + fresh * source.normal();
        x
    }))
}

/// Like [`autocorrelated_of`], with a Pareto marginal of index 1.2.
pub fn heavy_tailed_of(seed: u64, n: usize, rho: f64) -> Vec<i64> {
    let normal = autocorrelated_of(seed, n, rho);
    let z = normal.into_iter().map(|x| (x as f64 / UNIT).ln() / 0.8);
    scaled(z.map(|z| heavy_tailed_at(beyond(z))))
}

/// Returns the value that the share `beyond` of that Pareto distribution exceeds.
pub fn heavy_tailed_at(beyond: f64) -> f64 {
    beyond.powf(-1.0 / 1.2)
}

/// The share of a standard normal distribution above `z`, to within 8e-8
/// (Abramowitz and Stegun 26.2.17).
fn beyond(z: f64) -> f64 {
    let t = 1.0 / (1.0 + 0.231_641_9 * z.abs());
    let factors = [0.319_381_530, -0.356_563_782, 1.781_477_937, -1.821_255_978, 1.330_274_429];
    let sum = factors.iter().rev().fold(0.0, |sum, factor| t * (factor + sum));
    let tail = sum * (-z * z / 2.0).exp() / TAU.sqrt();
    // Never 0, because the caller raises it to a negative power.
    if z < 0.0 { 1.0 - tail } else { tail.max(1e-12) }
}

/// Independent, lognormal with sigma 0.5, times `trend` of the time from 0 to 1.
pub fn trending(seed: u64, n: usize, trend: impl Fn(f64) -> f64) -> Vec<i64> {
    let mut source = Source::new(seed);
    scaled((0..n).map(|i| trend(i as f64 / n as f64) * (0.5 * source.normal()).exp()))
}

/// Mostly lognormal around 1 with sigma 0.25; 4 % of the samples in stalls of
/// 20 on average (a two-state Markov chain), evenly between 20 and 80. The
/// 99th percentile is three quarters through the stalls: 65.
pub fn stalls() -> Distribution {
    let make = |seed| {
        let mut source = Source::new(seed);
        let (share, length) = (0.04, 20.0);
        let begin = share / (1.0 - share) / length;
        let mut stalled = source.uniform() < share;
        scaled((0..30_000).map(|_| {
            let turn = if stalled { 1.0 / length } else { begin };
            if source.uniform() < turn {
                stalled = !stalled;
            }
            if stalled { 20.0 + 60.0 * source.uniform() } else { (0.25 * source.normal()).exp() }
        }))
    };
    Distribution {
        name: "bursts of stalls",
        make,
        // Quantiles of the quiet part at 0.5 / 0.96 and 0.9 / 0.96.
        p50: (0.25f64 * 0.052_244).exp(),
        p90: (0.25f64 * 1.534_121).exp(),
        p99: 65.0,
        p999: 78.5,
        mean: 0.96 * (0.25f64 * 0.25 / 2.0).exp() + 0.04 * 50.0,
    }
}

/// 40 writes a second that take 15 ms on average, in milliseconds. Stalls start at random
/// times, one in `every` seconds, and take `length` seconds, both on average and
/// exponentially distributed; a write that meets one waits for its end.
pub fn stalling(seed: u64, n: usize, length: f64, every: f64) -> Vec<i64> {
    let mut source = Source::new(seed);
    let between = 25.0;
    let mut left = 0.0_f64;
    scaled((0..n).map(|_| {
        left = (left - between).max(0.0);
        if source.uniform() < between / (1e3 * every) {
            left = left.max(-1e3 * length * source.uniform().ln());
        }
        left - 15.0 * source.uniform().ln()
    }))
}
