//! Tables of the bytes per object.

use kab_verdict::cost::{Footprint, ObjectCosts, Shape};
use kab_verdict::value::significant;

use super::{compared, count, described, error, role, size};
use crate::page::Table;

/// The errors that the model aims to stay within.
const TARGET: Footprint = Footprint { etcd: 0.15, heap: 0.25 };

const EXAMPLE_OBJECTS: f64 = 100_000.0;

/// The held-out shapes, which are like real objects, and the extremes.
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
    let largest = samples.iter().map(|of| of.shape.bytes).fold(0.0, f64::max);
    for (place, of) in samples.iter().enumerate() {
        if of.held_out || place == 0 || place + 1 == samples.len() || of.shape.bytes == largest {
            let Footprint { etcd, heap } = of.many;
            let resident = costs.resident(costs.empty.heap + EXAMPLE_OBJECTS * heap);
            let cells = [etcd, heap, EXAMPLE_OBJECTS * etcd, resident];
            table.row(described(&of.name, &of.shape), cells.map(size).into());
        }
    }
    table
}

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
                "{} + {} × live heap (Go's default, not fitted)",
                size(costs.resident_base),
                significant(costs.resident_per_heap)
            ),
        ),
    ];
    rows.into_iter().for_each(|(name, cost)| table.row(name, vec![cost]));
}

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
            "etcd, from size and fields",
            "Heap, from size and fields",
        ],
    );
    let marked = |predicted: f64, measured: f64, target: f64| {
        let sign = if (predicted / measured - 1.0).abs() <= target { '✓' } else { '✗' };
        format!("{sign} {}", error(predicted, measured))
    };
    for of in costs.samples.iter().filter(|of| of.held_out) {
        for (objects, measured) in of.counts.into_iter().zip([of.some, of.many]) {
            let mut cells = vec![count(objects)];
            for shape in [of.shape, Shape::assumed(of.shape.bytes, of.shape.fields)] {
                let predicted = costs.per_object(&shape);
                cells.push(marked(predicted.etcd, measured.etcd, TARGET.etcd));
                cells.push(marked(predicted.heap, measured.heap, TARGET.heap));
            }
            table.row(&of.name, cells);
        }
    }
    table
}

fn all_shapes(costs: &ObjectCosts) -> Table {
    let [some, many] = costs.samples.first().map(|of| of.counts).unwrap_or_default().map(count);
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
    for of in &costs.samples {
        let Footprint { etcd, heap } = costs.per_object(&of.shape);
        let cells = vec![
            role(of.held_out),
            compared(etcd, of.many.etcd, size),
            compared(etcd, of.version.etcd, size),
            compared(heap, of.many.heap, size),
            compared(heap, of.version.heap, size),
        ];
        table.row(described(&of.name, &of.shape), cells);
    }
    table
}

fn resident(costs: &ObjectCosts) -> Table {
    let mut table = Table::new(
        "Measured memory of the whole API server, and in brackets the error of the prediction from its live heap",
        &["Object", "Shape", "Live heap", "Peak memory (RSS)", "Ratio"],
    );
    for of in &costs.samples {
        let resident = compared(costs.resident(of.heap), of.resident, size);
        let ratio = significant(of.resident / of.heap);
        table.row(&of.name, vec![role(of.held_out), size(of.heap), resident, ratio]);
    }
    table
}
