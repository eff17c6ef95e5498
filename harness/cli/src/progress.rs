//! Prints progress messages with the elapsed time to stderr. During long waits, a spinner or a repeated message
//! shows that kab is still working. Each running load has a line of its own.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::thread;
use std::time::Duration;

use anstream::{AutoStream, ColorChoice};
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use kab_evidence::clock::Mono;
use kab_evidence::credentials::redact;
use kab_lab::progress::{LoadStatus, Progress};
use kab_report::display::numbers::rough_time;

/// Without a terminal, the last message is repeated after this much silence.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(8);

static IS_VERBOSE: AtomicBool = AtomicBool::new(false);

/// Records `-v`, with which runs print each step and all verdicts.
pub fn set_verbose(is_verbose: bool) {
    IS_VERBOSE.store(is_verbose, Ordering::Relaxed);
}

pub fn is_verbose() -> bool {
    IS_VERBOSE.load(Ordering::Relaxed)
}

/// Returns true if stderr may use colours: it is a terminal, and `NO_COLOR`, `CLICOLOR` and `TERM` allow them.
pub fn use_colours() -> bool {
    AutoStream::choice(&std::io::stderr()) != ColorChoice::Never
}

/// Reports progress on stderr. A terminal gets a spinner or a download bar below the messages; a log gets a
/// periodic heartbeat.
#[derive(Debug)]
pub struct StderrProgress {
    start: Mono,
    bar: ProgressBar,
    last: Arc<Mutex<LastMessage>>,
    /// If set, only alerts and the heartbeat get lines of their own, and the status follows this text.
    prefix: Option<String>,
}

#[derive(Debug)]
struct LastMessage {
    message: String,
    at: Mono,
    /// When the last line of any kind was printed.
    printed: Mono,
    /// The line of each running load, by its step.
    loads: BTreeMap<String, String>,
}

impl StderrProgress {
    /// Counts elapsed time from now.
    pub fn new() -> Self {
        // A dumb terminal cannot redraw a line.
        let target = match std::env::var_os("TERM").is_some_and(|term| term == "dumb") {
            true => ProgressDrawTarget::hidden(),
            false => ProgressDrawTarget::stderr(),
        };
        let bar = ProgressBar::with_draw_target(None, target);
        let start = Mono::now();
        let last = LastMessage {
            message: String::new(),
            at: start,
            printed: start,
            loads: BTreeMap::new(),
        };
        let last = Arc::new(Mutex::new(last));
        if bar.is_hidden() {
            let last = Arc::downgrade(&last);
            // If the thread cannot start, only the heartbeat is missing.
            let _ = thread::Builder::new()
                .name("progress".into())
                .spawn(move || heartbeat(start, &last));
        }
        Self { start, bar, last, prefix: None }
    }

    /// Keeps the progress of a run on one line, unless the user has asked for all steps. A log gets the heartbeat for
    /// a run `in_suite`, which is its position and name, and all steps for a single run.
    pub fn of_run(in_suite: Option<&str>) -> Self {
        let mut progress = Self::new();
        if !is_verbose() && (in_suite.is_some() || !progress.bar.is_hidden()) {
            progress.prefix = Some(in_suite.map(|run| format!("{run}: ")).unwrap_or_default());
        }
        progress
    }

    /// Shows the spinner, and the loads below it.
    fn show_spinner(&self, last: &LastMessage) {
        let (spinner, indent) = match self.prefix {
            Some(_) => ("{spinner} {elapsed:>3} {wide_msg}", 6),
            None => ("         {spinner} {elapsed}", 9),
        };
        let lines: Vec<_> =
            last.loads.values().map(|line| format!("{:indent$}{line}", "")).collect();
        self.style(&if lines.is_empty() {
            spinner.to_owned()
        } else {
            format!("{spinner}\n{{prefix}}")
        });
        self.bar.set_prefix(redact(&lines.join("\n")));
    }

    fn style(&self, template: &str) {
        if let Ok(style) = ProgressStyle::with_template(template) {
            self.bar.set_style(style);
        }
    }
}

impl Progress for StderrProgress {
    fn status(&self, message: &str) {
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Mono::now();
        // Only the first line is repeated.
        let first_line = message.lines().next().unwrap_or_default();
        if let Some(prefix) = &self.prefix {
            (last.message, last.at) = (format!("{prefix}{first_line}"), now);
            self.bar.set_message(redact(&last.message));
        } else {
            self.bar.suspend(|| print(self.start, now, message));
            last.message = first_line.to_owned();
            (last.at, last.printed) = (now, now);
        }
        self.show_spinner(&last);
        if !self.bar.is_hidden() {
            self.bar.reset();
            self.bar.enable_steady_tick(Duration::from_millis(250));
        }
    }

    fn milestone(&self, message: &str) {
        self.status(message);
        if let Some(prefix) = self.prefix.as_ref().filter(|_| self.bar.is_hidden()) {
            self.alert(&format!("{prefix}{message}"));
        }
    }

    fn notice(&self, message: &str) {
        if self.prefix.is_none() {
            self.alert(message);
        }
    }

    fn alert(&self, message: &str) {
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        last.printed = Mono::now();
        self.bar.suspend(|| print(self.start, last.printed, message));
    }

    fn load(&self, step: &str, status: Option<LoadStatus>) {
        let mut last = self.last.lock().unwrap_or_else(PoisonError::into_inner);
        // In a log, the line replaces the status, so it must name the run.
        let run =
            if self.bar.is_hidden() { self.prefix.as_deref().unwrap_or_default() } else { "" };
        match status {
            Some(status) => last
                .loads
                .insert(step.to_owned(), format!("{run}load {step:?}: {}", describe(&status))),
            None => last.loads.remove(step),
        };
        self.show_spinner(&last);
    }

    fn bytes(&self, what: &str, done: u64, total: Option<u64>) {
        self.style("         {msg} {bytes} of {total_bytes} ({eta})");
        self.bar.set_message(what.to_owned());
        if let Some(total) = total {
            self.bar.set_length(total);
        }
        self.bar.set_position(done);
        if total == Some(done) {
            self.bar.reset();
        }
    }
}

impl Drop for StderrProgress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

fn describe(status: &LoadStatus) -> String {
    let mut parts = Vec::new();
    parts.extend(status.left.map(|left| format!("{:.0} s left", left.as_secs_f64())));
    parts.push(format!("{:.0} ops/s", status.per_second));
    parts.extend(
        status.latency.map(|mean| format!("mean latency {}", rough_time(mean.as_secs_f64()))),
    );
    parts.push(format!("{} failed", status.failed));
    for (count, outcome) in [(status.unknown, "unknown"), (status.dropped, "dropped")] {
        if count > 0 {
            parts.push(format!("{count} {outcome}"));
        }
    }
    parts.join(", ")
}

fn print(start: Mono, now: Mono, message: &str) {
    anstream::eprintln!("{:>6.1}s  {}", now.since(start).as_secs_f64(), redact(message));
}

/// Prints the loads, or else repeats the last message with its age, after each silence, until the [`StderrProgress`] is dropped.
fn heartbeat(start: Mono, last: &Weak<Mutex<LastMessage>>) {
    let mut pause = HEARTBEAT_INTERVAL;
    loop {
        thread::sleep(pause);
        let Some(last) = last.upgrade() else { return };
        let mut last = last.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Mono::now();
        let silent = now.since(last.printed);
        if silent < HEARTBEAT_INTERVAL || last.message.is_empty() {
            pause = HEARTBEAT_INTERVAL.saturating_sub(silent).max(Duration::from_millis(100));
            continue;
        }
        if last.loads.is_empty() {
            let age = now.since(last.at).as_secs();
            print(start, now, &format!("{} ({age} s so far)", last.message));
        }
        last.loads.values().for_each(|line| print(start, now, line));
        last.printed = now;
        pause = HEARTBEAT_INTERVAL;
    }
}
