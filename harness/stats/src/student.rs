//! Student's t-test, for two groups of a few independent values.

use std::f64::consts::FRAC_2_PI;

/// Returns the probability that chance alone puts the means this far apart, if both groups have the same normal
/// distribution. Each needs at least two values.
pub fn p_value(a: &[f64], b: &[f64]) -> f64 {
    let difference = (mean(a) - mean(b)).abs();
    let degrees = a.len() + b.len() - 2;
    let variance = (squared_deviations(a) + squared_deviations(b)) / degrees as f64;
    let error = (variance / a.len() as f64 + variance / b.len() as f64).sqrt();
    if difference > 0.0 { 1.0 - within(difference / error, degrees) } else { 1.0 }
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

fn squared_deviations(values: &[f64]) -> f64 {
    let mean = mean(values);
    values.iter().map(|value| (value - mean).powi(2)).sum()
}

/// Returns the probability of a value between `-t` and `t` (Abramowitz and Stegun 26.7.3 and 26.7.4).
fn within(t: f64, degrees: usize) -> f64 {
    let angle = (t / (degrees as f64).sqrt()).atan();
    let (sin, cos) = angle.sin_cos();
    let is_odd = degrees % 2 == 1;
    let mut term = if is_odd { cos } else { 1.0 };
    let mut sum = 0.0;
    for power in (degrees % 2..degrees).step_by(2) {
        sum += term;
        term *= cos * cos * (power + 1) as f64 / (power + 2) as f64;
    }
    if is_odd { FRAC_2_PI * sin.mul_add(sum, angle) } else { sin * sum }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn probabilities_are_those_of_the_table() {
        for (t, degrees, beyond) in
            [(4.303, 2, 0.05), (5.841, 3, 0.01), (5.408, 7, 0.001), (5.041, 8, 0.001)]
        {
            assert!(((1.0 - within(t, degrees)) / beyond - 1.0).abs() < 0.002, "{degrees}");
        }
        // t is 3.674, with 4 degrees of freedom.
        assert!((p_value(&[1.0, 2.0, 3.0], &[4.0, 5.0, 6.0]) - 0.0213).abs() < 0.0001);
    }

    #[test]
    fn groups_without_any_spread_differ_unless_they_are_equal() {
        assert!(p_value(&[1.0; 3], &[2.0; 4]) < 1e-9);
        assert!(p_value(&[1.0; 3], &[1.0; 4]) > 0.99);
    }
}
