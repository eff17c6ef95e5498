//! Goodness-of-fit statistics for the tests of random distributions. A statistic above its limit
//! means that the sample does not fit. Tests use fixed seeds, so they are not flaky.

/// Pearson's statistic: the sum of (seen - expected)² / expected.
pub fn chi_square(seen: &[u64], expected: &[f64]) -> f64 {
    assert_eq!(seen.len(), expected.len());
    assert!(expected.iter().all(|&e| e >= 5.0), "cells too small: {expected:?}");
    seen.iter().zip(expected).map(|(&s, &e)| (s as f64 - e).powi(2) / e).sum()
}

/// Returns the 99.9th percentile of chi-square with `freedom` degrees of freedom. Approximation by
/// Wilson and Hilferty, PNAS 17 (1931); within 1 % from three degrees.
pub fn chi_square_limit(freedom: usize) -> f64 {
    let n = freedom as f64;
    let ninth = 2.0 / (9.0 * n);
    n * (1.0 - ninth + 3.090_232 * ninth.sqrt()).powi(3)
}

/// Returns the Kolmogorov-Smirnov statistic: the largest distance between the sample and `cdf`,
/// times the square root of the sample size.
pub fn kolmogorov(mut sample: Vec<f64>, cdf: impl Fn(f64) -> f64) -> f64 {
    sample.sort_by(f64::total_cmp);
    let n = sample.len() as f64;
    let distance = |(i, &x): (usize, &f64)| {
        let at = cdf(x);
        (at - i as f64 / n).abs().max(((i + 1) as f64 / n - at).abs())
    };
    sample.iter().enumerate().map(distance).fold(0.0, f64::max) * n.sqrt()
}

/// The 99.9th percentile of [`kolmogorov`] (Smirnov 1948: 2·exp(-2·1.95²) = 0.001).
pub const KOLMOGOROV_LIMIT: f64 = 1.95;
