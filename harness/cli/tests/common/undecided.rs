//! The one way in which a test is repeated.

use std::io::Write;

const MAX_ATTEMPTS: u32 = 3;

/// Calls `attempt` again if `why_undecided` finds that a busy machine kept its result from deciding the test. Returns
/// the last result in any case, so the assertions of the test always apply. Each repetition prints a line.
pub fn repeat_if_undecided<T>(
    attempt: impl Fn() -> T,
    why_undecided: impl Fn(&T) -> Option<String>,
) -> T {
    for number in 1..MAX_ATTEMPTS {
        let result = attempt();
        let Some(reason) = why_undecided(&result) else { return result };
        // The test runner names each thread after its test.
        let thread = std::thread::current();
        let test = thread.name().unwrap_or("a test");
        let line = format!("REPEATED {test} after attempt {number} of {MAX_ATTEMPTS}: {reason}\n");
        // The test runner hides the `eprintln!` of a test that passes, but not a direct write.
        let _ = std::io::stderr().write_all(line.as_bytes());
    }
    attempt()
}
