//! Prints progress messages with the elapsed time to stderr. During long waits, a spinner or a repeated message
//! shows that kab is still working.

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
        Self { start, bar, last }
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
        self.bar.suspend(|| print(self.start, now, message));
        // Only the first line is repeated.
        let message = message.lines().next().unwrap_or_default().to_owned();
        *last = LastMessage { message, at: now, printed: now };
        if !self.bar.is_hidden() {
            self.style("         {spinner} {elapsed}");
            self.bar.reset();
            self.bar.enable_steady_tick(Duration::from_millis(250));
        }
    }

    fn notice(&self, message: &str) {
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
