//! How real custom resources are nested, for an object of which only the size is known. `reports/budgets.md` has the
//! sources. `cost.js` of the calculator reads the same table.

use serde::Serialize;

use super::{Shape, Structure};

/// The mean size of a key in managedFields.
const MANAGED_KEY_BYTES: f64 = 19.0;

/// The median real object of one size.
#[derive(Debug, Clone, Copy, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Nesting {
    bytes: f64,
    fields: f64,
    maps: f64,
    managed_keys: f64,
    /// The factor of these three counts at the 10th percentile of the heap.
    light: f64,
    /// The same at the 90th.
    heavy: f64,
}

/// We found few large objects. So their 90th percentile is that of the row before, which a list of small records reaches.
pub const NESTINGS: [Nesting; 4] = [
    Nesting { bytes: 200.0, fields: 5.8, maps: 8.6, managed_keys: 6.1, light: 0.71, heavy: 1.42 },
    Nesting {
        bytes: 600.0,
        fields: 17.4,
        maps: 15.3,
        managed_keys: 12.4,
        light: 0.58,
        heavy: 1.56,
    },
    Nesting {
        bytes: 1500.0,
        fields: 33.7,
        maps: 22.6,
        managed_keys: 18.2,
        light: 0.46,
        heavy: 1.62,
    },
    Nesting {
        bytes: 6000.0,
        fields: 80.6,
        maps: 43.7,
        managed_keys: 21.3,
        light: 0.27,
        heavy: 3.67,
    },
];

impl Shape {
    /// Returns the shapes at the 10th percentile, the median and the 90th percentile of real objects with this size.
    pub fn of_real_objects(bytes: f64) -> [Self; 3] {
        let factors: [fn(&Nesting) -> f64; 3] = [|row| row.light, |_| 1.0, |row| row.heavy];
        factors.map(|factor| {
            let count = |of: fn(&Nesting) -> f64| interpolate(bytes, |row| factor(row) * of(row));
            let managed_keys = count(|row| row.managed_keys);
            let structure = Structure {
                maps: count(|row| row.maps),
                managed_keys,
                managed_bytes: managed_keys * MANAGED_KEY_BYTES,
            };
            Self { bytes, fields: count(|row| row.fields), structure }
        })
    }
}

/// Beyond the table, a count is proportional to the size.
fn interpolate(bytes: f64, count: impl Fn(&Nesting) -> f64) -> f64 {
    for [below, above] in NESTINGS.array_windows() {
        if (below.bytes..=above.bytes).contains(&bytes) {
            let share = (bytes - below.bytes) / (above.bytes - below.bytes);
            return count(below) + share * (count(above) - count(below));
        }
    }
    let [first, .., last] = &NESTINGS;
    let nearest = if bytes < first.bytes { first } else { last };
    count(nearest) * bytes / nearest.bytes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cost::CostModel;

    #[test]
    fn a_larger_object_needs_more_heap_at_each_percentile() {
        let costs = CostModel::published().objects;
        let heaps = |bytes: u32| {
            Shape::of_real_objects(f64::from(bytes)).map(|shape| costs.per_object(&shape).heap)
        };
        for bytes in (50..20_000).step_by(50) {
            let smaller = heaps(bytes);
            assert!(smaller.is_sorted(), "{bytes}");
            assert!(smaller.iter().zip(heaps(bytes + 50)).all(|(less, more)| *less < more));
        }
    }

    #[test]
    fn the_range_contains_the_measured_heap_of_the_shapes_that_resemble_real_objects() {
        let costs = CostModel::published().objects;
        let is_within = |name: &str| {
            let sample = costs.samples.iter().find(|sample| sample.name == name).unwrap();
            let [light, _, heavy] = Shape::of_real_objects(sample.shape.bytes)
                .map(|shape| costs.per_object(&shape).heap);
            (light..=heavy).contains(&sample.many.heap)
        };
        assert!(is_within("cert-manager Certificate") && is_within("order with 20 lines"));
        assert!(is_within("list of 100 pairs"));
        assert!(!is_within("one long text"));
    }
}
