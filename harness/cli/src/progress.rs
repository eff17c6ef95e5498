//! Prints progress messages with the elapsed time to stderr. During long waits, a spinner or a repeated message
//! shows that kab is still working.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::thread;
use std::time::Duration;

use anstream::{AutoStream, ColorChoice};
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use kab_evidence::clock::Mono;
use kab_evidence::credentials::redact;
use kab_lab::progress::Progress;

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
        let last = LastMessage { message: String::new(), at: start, printed: start };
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
            self.style("{spinner} {elapsed:>3} {wide_msg}");
            self.bar.set_message(redact(&last.message));
        } else {
            self.bar.suspend(|| print(self.start, now, message));
            *last = LastMessage { message: first_line.to_owned(), at: now, printed: now };
            self.style("         {spinner} {elapsed}");
        }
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

fn print(start: Mono, now: Mono, message: &str) {
    anstream::eprintln!("{:>6.1}s  {}", now.since(start).as_secs_f64(), redact(message));
}

/// Repeats the last message with its age after each silence, until the [`StderrProgress`] is dropped.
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
        let age = now.since(last.at).as_secs();
        print(start, now, &format!("{} ({age} s so far)", last.message));
        last.printed = now;
        pause = HEARTBEAT_INTERVAL;
    }
}
