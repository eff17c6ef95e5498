//! Tables of what a stored object costs in etcd and in API server memory, and of how well the model predicts it.
//!
//! A held-out shape was not used to fit the model, so it tests the fit.

use kab_verdict::cost::{Footprint, ObjectCosts, Shape};
use kab_verdict::value::significant;

use super::{count, error, role_in_fit, shape_label, size, with_error};
use crate::display::table::Table;

/// The errors that the model aims to stay within.
const TARGET: Footprint = Footprint { etcd: 0.15, heap: 0.25 };

const EXAMPLE_OBJECTS: f64 = 100_000.0;

/// Shows the extreme shapes, and the realistic ones that were held out of the fit.
pub(super) fn summary(costs: &ObjectCosts) -> Table {
    let many = count(EXAMPLE_OBJECTS);
    let mut table = Table::new(
        format!(
            "Measured bytes per object, and extrapolated to {many} objects without old versions"
        ),
        &[
            "Object",
            "etcd",
            "API server live heap",
            &format!("{many}: etcd"),
            &format!("{many}: API server memory (RSS)"),
        ],
    );
    let mut samples: Vec<_> = costs.samples.iter().collect();
    samples.sort_by(|a, b| a.many.heap.total_cmp(&b.many.heap));
    let largest = samples.iter().map(|sample| sample.shape.bytes).fold(0.0, f64::max);
    for (place, sample) in samples.iter().enumerate() {
        if sample.held_out
            || place == 0
            || place + 1 == samples.len()
            || sample.shape.bytes == largest
        {
            let Footprint { etcd, heap } = sample.many;
            let resident = costs.resident(costs.empty.heap + EXAMPLE_OBJECTS * heap)
                + costs.comparison(EXAMPLE_OBJECTS, heap);
            let cells = [etcd, heap, EXAMPLE_OBJECTS * etcd, resident];
            table.row(shape_label(&sample.name, &sample.shape), cells.map(size).into());
        }
    }
    table
}

/// Appends the fitted costs per unit to `table`.
pub(super) fn units(costs: &ObjectCosts, table: &mut Table) {
    let heap = costs.heap;
    let rows = [
        (
            "JSON in etcd per object",
            format!("data + keys in managedFields + {}", size(costs.metadata)),
        ),
        (
            "etcd per object, and per update until compaction",
            format!("{} × its share of 4 KiB pages", significant(costs.page_factor)),
        ),
        ("Live heap of an empty API server", size(costs.empty.heap)),
        (
            "Live heap per object, and per old version",
            format!(
                "{} + {} per KiB + {} per field",
                size(heap.object),
                size(heap.byte * 1024.0),
                size(heap.field)
            ),
        ),
        ("… and per nested map in it", size(heap.map)),
        ("… and per key that managedFields repeats", size(heap.managed_key)),
        (
            "Peak memory (RSS) of the API server",
            format!(
                "{} + {} × live heap (Go's default, not fitted), in which the first 10,000 objects count twice",
                size(costs.resident_base),
                significant(costs.resident_per_heap)
            ),
        ),
    ];
    rows.into_iter().for_each(|(name, cost)| table.row(name, vec![cost]));
}

/// Compares the predictions with the measurements of each object shape.
/// The tables show the held-out shapes, all shapes, and the API server's peak memory.
pub(super) fn errors(costs: &ObjectCosts) -> [Table; 3] {
    [held_out(costs), all_shapes(costs), resident(costs)]
}

fn held_out(costs: &ObjectCosts) -> Table {
    let mut table = Table::new(
        format!(
            "Errors for shapes that are not in the fit. + means that the prediction is too high; ✗ misses the target of {:.0} % for etcd or {:.0} % for the live heap",
            TARGET.etcd * 100.0,
            TARGET.heap * 100.0
        ),
        &[
            "Object",
            "Objects",
            "etcd, from a sample",
            "Heap, from a sample",
            "etcd, range from the size alone",
            "Heap, range from the size alone",
        ],
    );
    let marked = |predicted: f64, measured: f64, target: f64| {
        let sign = if (predicted / measured - 1.0).abs() <= target { '✓' } else { '✗' };
        format!("{sign} {}", error(predicted, measured))
    };
    let range = |low: f64, high: f64, measured: f64| {
        format!("{} to {}", error(low, measured), error(high, measured))
    };
    for sample in costs.samples.iter().filter(|sample| sample.held_out) {
        for (objects, measured) in sample.counts.into_iter().zip([sample.some, sample.many]) {
            let mut cells = vec![count(objects)];
            let predicted = costs.per_object(&sample.shape);
            cells.push(marked(predicted.etcd, measured.etcd, TARGET.etcd));
            cells.push(marked(predicted.heap, measured.heap, TARGET.heap));
            let real = Shape::of_real_objects(sample.shape.bytes);
            let [low, _, high] = real.map(|shape| costs.per_object(&shape));
            cells.push(range(low.etcd, high.etcd, measured.etcd));
            cells.push(range(low.heap, high.heap, measured.heap));
            table.row(&sample.name, cells);
        }
    }
    table
}

fn all_shapes(costs: &ObjectCosts) -> Table {
    let [some, many] =
        costs.samples.first().map(|sample| sample.counts).unwrap_or_default().map(count);
    let mut table = Table::new(
        format!(
            "Measured bytes with {many} objects, and in brackets the error of the fit to {some} objects"
        ),
        &[
            "Object",
            "Shape",
            "etcd per object",
            "etcd per update",
            "Heap per object",
            "Heap per update",
        ],
    );
    for sample in &costs.samples {
        let Footprint { etcd, heap } = costs.per_object(&sample.shape);
        let cells = vec![
            role_in_fit(sample.held_out),
            with_error(etcd, sample.many.etcd, size),
            with_error(etcd, sample.version.etcd, size),
            with_error(heap, sample.many.heap, size),
            with_error(heap, sample.version.heap, size),
        ];
        table.row(shape_label(&sample.name, &sample.shape), cells);
    }
    table
}

fn resident(costs: &ObjectCosts) -> Table {
    let mut table = Table::new(
        "Measured memory of the whole API server, and in brackets the error of the prediction from its live heap",
        &["Object", "Shape", "Live heap", "Peak memory (RSS)", "Ratio"],
    );
    for sample in &costs.samples {
        let resident = with_error(costs.resident(sample.heap), sample.resident, size);
        let ratio = significant(sample.resident / sample.heap);
        table.row(
            &sample.name,
            vec![role_in_fit(sample.held_out), size(sample.heap), resident, ratio],
        );
    }
    table
}
