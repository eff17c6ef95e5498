//! Turns the samples of a load's workers into its status, at most once a second.

use std::time::Duration;

use kab_lab::progress::{LoadStatus, Progress};
use kab_load::Sample;

use super::job::Job;

/// Returns a function that takes the number of a worker and its sample. Dropping it removes the status.
pub fn meter<'a>(
    job: &'a Job,
    workers: u32,
    progress: &'a dyn Progress,
) -> impl FnMut(u32, Sample) {
    let line = StatusLine { step: job.label.as_ref().unwrap_or(&job.step), progress };
    let mut meter =
        Meter::new(workers, job.load.arrivals.duration(), job.load.arrivals.operations());
    move |worker, sample| {
        if let Some(status) = meter.add(worker, sample) {
            line.set(Some(status));
        }
    }
}

struct StatusLine<'a> {
    step: &'a str,
    progress: &'a dyn Progress,
}

impl StatusLine<'_> {
    fn set(&self, status: Option<LoadStatus>) {
        self.progress.load(self.step, status);
    }
}

impl Drop for StatusLine<'_> {
    fn drop(&mut self) {
        self.set(None);
    }
}

struct Meter {
    duration: Option<Duration>,
    operations: Option<u64>,
    /// The last sample of each worker.
    latest: Vec<Sample>,
    /// The samples of the last status.
    shown: Vec<Sample>,
}

impl Meter {
    fn new(workers: u32, duration: Option<Duration>, operations: Option<u64>) -> Self {
        let samples = vec![Sample::default(); workers as usize];
        Self { duration, operations, latest: samples.clone(), shown: samples }
    }

    /// Returns a status when all workers have reported a new second. A worker that has ended delays it by two more.
    fn add(&mut self, worker: u32, sample: Sample) -> Option<LoadStatus> {
        *self.latest.get_mut(worker as usize)? = sample;
        let second = |sample: &Sample| sample.elapsed.as_secs();
        let shown = self.shown.iter().map(second).max()?;
        if self.latest.iter().map(second).min()? <= shown && second(&sample) <= shown + 2 {
            return None;
        }
        let mut status = LoadStatus::default();
        let mut recent = 0;
        let mut recent_nanos = 0;
        for (now, before) in self.latest.iter().zip(&self.shown) {
            status.failed += now.failed;
            status.unknown += now.unknown;
            status.dropped += now.dropped;
            if now.elapsed > before.elapsed {
                let completed = now.completed() - before.completed();
                status.per_second +=
                    completed as f64 / (now.elapsed - before.elapsed).as_secs_f64();
                recent += completed;
                recent_nanos += now.response_nanos.wrapping_sub(before.response_nanos);
            }
        }
        status.latency = recent_nanos.checked_div(recent).map(Duration::from_nanos);
        status.left = self.left(sample.elapsed);
        self.shown.clone_from(&self.latest);
        Some(status)
    }

    /// For a load that ends after a number of operations, assumes that its mean rate stays the same.
    fn left(&self, elapsed: Duration) -> Option<Duration> {
        if let Some(duration) = self.duration {
            return Some(duration.saturating_sub(elapsed));
        }
        let ended: u64 = self.latest.iter().map(|sample| sample.completed() + sample.dropped).sum();
        let remaining = self.operations?.saturating_sub(ended);
        Duration::try_from_secs_f64(elapsed.as_secs_f64() * remaining as f64 / ended as f64).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(second: u64, ok: u64, failed: u64, millis: u64) -> Sample {
        let elapsed = Duration::from_secs(second);
        Sample { elapsed, ok, failed, response_nanos: millis * 1_000_000, ..Sample::default() }
    }

    #[test]
    fn rate_and_latency_are_recent_and_failures_are_totals_of_all_workers() {
        let mut meter = Meter::new(2, Some(Duration::from_secs(10)), None);
        assert_eq!(meter.add(0, sample(1, 99, 1, 100)), None);
        assert_eq!(meter.add(1, sample(1, 100, 0, 100)).unwrap().per_second, 200.0);
        assert_eq!(meter.add(1, sample(2, 108, 2, 300)), None);
        let expected = LoadStatus {
            left: Some(Duration::from_secs(8)),
            per_second: 20.0,
            latency: Some(Duration::from_millis(30)),
            failed: 3,
            ..LoadStatus::default()
        };
        assert_eq!(meter.add(0, sample(2, 109, 1, 500)), Some(expected));

        // One worker is lost, and the other gets no responses.
        let stalled = meter.add(0, sample(5, 109, 1, 500)).unwrap();
        assert_eq!((stalled.per_second, stalled.latency, stalled.failed), (0.0, None, 3));
    }

    #[test]
    fn the_time_left_of_a_counted_load_follows_from_its_rate() {
        let mut meter = Meter::new(1, None, Some(100));
        assert_eq!(meter.add(0, sample(1, 0, 0, 0)).unwrap().left, None);
        assert_eq!(meter.add(0, sample(2, 20, 0, 0)).unwrap().left, Some(Duration::from_secs(8)));
    }
}
