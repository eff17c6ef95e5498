//! Measures the throughput of the Prometheus text parser.
//!
//! Save a page with `curl .../metrics`, then run
//! `cargo run --release -p kab-evidence --example exposition -- PAGE`.
#![allow(clippy::expect_used, clippy::print_stdout)]

use std::time::Duration;

use kab_evidence::clock::thread_cpu;
use kab_evidence::exposition::{Line, Lines, name, parse};

/// Feeds `page` to `line` in socket-sized chunks for one second of CPU time. Returns MB/s.
fn speed(page: &[u8], mut line: impl FnMut(&[u8])) -> f64 {
    let started = thread_cpu();
    let mut bytes = 0usize;
    let elapsed = loop {
        let mut lines = Lines::default();
        page.chunks(16 * 1024).for_each(|chunk| lines.feed(chunk, &mut line));
        bytes += page.len();
        let elapsed = thread_cpu().saturating_sub(started);
        if elapsed > Duration::from_secs(1) {
            break elapsed;
        }
    };
    bytes as f64 / 1e6 / elapsed.as_secs_f64()
}

fn main() {
    let path = std::env::args().nth(1).expect("a page");
    let page = std::fs::read(path).expect("a page that can be read");
    let mut samples = 0u64;
    for line in page.split(|byte| *byte == b'\n') {
        let line = parse(line).expect("a page in the format");
        samples += u64::from(matches!(line, Line::Sample(_)));
    }
    println!("{} bytes, {samples} samples", page.len());
    println!(
        "lines and names only: {:.0} MB/s",
        speed(&page, |line| {
            std::hint::black_box(name(line));
        })
    );
    println!(
        "every sample: {:.0} MB/s",
        speed(&page, |line| {
            let _ = std::hint::black_box(parse(line));
        })
    );
    println!(
        "every sample and label: {:.0} MB/s",
        speed(&page, |line| {
            if let Ok(Line::Sample(sample)) = parse(line) {
                std::hint::black_box(sample.labels.iter().count());
            }
        })
    );
}
