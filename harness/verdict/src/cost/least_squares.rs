//! Fits costs per unit by non-negative least squares. It minimises relative errors, so that small
//! objects count as much as large ones.

/// Coordinate descent converges slowly where terms are almost proportional, but a round is cheap.
const ROUNDS: usize = 5_000;

/// Finds the costs for which `units · costs` best matches each row's total. Returns `None` if fewer
/// than `N` rows have a positive total.
pub(super) fn fit<const N: usize>(rows: impl Iterator<Item = ([f64; N], f64)>) -> Option<[f64; N]> {
    let rows = rows.filter(|(_, total)| *total > 0.0);
    let rows: Vec<_> = rows.map(|(units, total)| units.map(|unit| unit / total)).collect();
    if rows.len() < N {
        return None;
    }
    let mut costs = [0.0; N];
    for term in (0..N).cycle().take(N * ROUNDS) {
        let slope: f64 = rows.iter().map(|row| row[term] * (1.0 - total(*row, costs))).sum();
        let weight: f64 = rows.iter().map(|row| row[term] * row[term]).sum();
        if weight > 0.0 {
            costs[term] = (costs[term] + slope / weight).max(0.0);
        }
    }
    Some(costs.map(rounded))
}

/// Returns the dot product of `units` and `costs`.
pub(super) fn total<const N: usize>(units: [f64; N], costs: [f64; N]) -> f64 {
    units.iter().zip(costs).map(|(unit, cost)| unit * cost).sum()
}

/// The constant that fits `values` best.
pub(super) fn typical(values: impl Iterator<Item = f64>) -> Option<f64> {
    fit(values.map(|value| ([1.0], value))).map(|[constant]| constant)
}

/// Rounds to four significant digits, which survive a JSON round trip.
pub(super) fn rounded(number: f64) -> f64 {
    format!("{number:.3e}").parse().unwrap_or(number)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_costs_are_found_again() {
        let costs = [3000.0, 1.1, 40.0];
        let rows = [[1.0, 200.0, 1.0], [1.0, 2e4, 10.0], [1.0, 4e3, 200.0], [1.0, 7e3, 300.0]];
        let rows = rows.map(|units| (units, total(units, costs)));
        assert_eq!(fit(rows.into_iter()), Some(costs));
        assert_eq!(fit(rows.into_iter().take(2)), None);
    }

    #[test]
    fn no_cost_is_negative() {
        let falling = [([1.0, 1.0], 10.0), ([1.0, 2.0], 5.0)];
        assert_eq!(fit(falling.into_iter()), Some([6.0, 0.0]));
    }
}
