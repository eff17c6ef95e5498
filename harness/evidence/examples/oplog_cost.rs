//! Measures the CPU time of writing one line of the operation log, at several rates. The time
//! includes the writer thread.
//!
//! `cargo run --release -p kab-evidence --example oplog_cost -- FOLDER`
#![allow(clippy::expect_used, clippy::print_stdout)]

use std::time::Duration;

use kab_evidence::clock::{Mono, process_cpu};
use kab_evidence::id::OpId;
use kab_evidence::jsonl::JsonlWriter;
use kab_evidence::oplog::{OpKind, OpRecord, Outcome};

fn record(n: u64) -> OpRecord {
    let at = Mono::now();
    OpRecord {
        op: OpId::new(0x5eed_5eed_5eed_5eed, n),
        step: "write".into(),
        kind: OpKind::Create,
        key: Some(format!("write-{n}")),
        intended: at,
        sent: Some(at),
        done: Some(at),
        outcome: Outcome::Ok,
        class: "http-201".into(),
        uid: Some("2f1c7a52-65f0-4b62-8a1b-0d7d3c1f9e11".into()),
        rv: None,
        bytes_out: 300,
        bytes_in: 1_200,
        detail: None,
    }
}

fn main() {
    let dir = std::env::args().nth(1).expect("a folder");
    let path = std::path::Path::new(&dir).join("ops.jsonl");
    // At full speed, batches are large. The cost of building the records is subtracted.
    let n = 1_000_000;
    let before = process_cpu();
    (0..n).for_each(|i| drop(std::hint::black_box(record(i))));
    let building = process_cpu() - before;
    let writer = JsonlWriter::append_to(&path).expect("a file");
    let (before, started) = (process_cpu(), Mono::now());
    (0..n).for_each(|i| writer.append(record(i)));
    let appending = process_cpu() - before;
    writer.finish().expect("room on the disk");
    let (spent, took) = (process_cpu() - before - building, Mono::now().since(started));
    let each = |of: Duration| of.as_nanos() / u128::from(n);
    println!(
        "{n} lines in {took:.1?}: {} ns a line, {} ns of it before the last append (making one: {} ns)",
        each(spent),
        each(appending.saturating_sub(building)),
        each(building)
    );
    // At a fixed rate, few lines share each wake-up and system call.
    for rate in [200u64, 1_000, 10_000] {
        let seconds = 5;
        let idle = paced(rate, seconds, |i| drop(std::hint::black_box(record(i))));
        let writer = JsonlWriter::append_to(&path).expect("a file");
        let busy = paced(rate, seconds, |i| writer.append(record(i)));
        writer.finish().expect("room on the disk");
        let each = busy.saturating_sub(idle).as_nanos() / u128::from(rate * seconds);
        println!("{rate} lines a second: {each} ns a line");
    }
    std::fs::remove_file(&path).expect("the file");
}

/// Calls `each` `rate` times per second, and returns the CPU time used.
fn paced(rate: u64, seconds: u64, each: impl Fn(u64)) -> Duration {
    let (before, start) = (process_cpu(), Mono::now());
    for i in 0..rate * seconds {
        let due = start.plus(Duration::from_nanos(i * 1_000_000_000 / rate));
        std::thread::sleep(due.since(Mono::now()));
        each(i);
    }
    process_cpu() - before
}
