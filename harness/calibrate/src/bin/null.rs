//! `kab_null CONFIG`: the null server as a binary, so that this crate's tests do not need `kab`.
//! Users get the same server with `kab app null --config CONFIG`.

use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

fn main() -> ExitCode {
    // The last argument, so that the command line of `kab app null` fits too.
    let Some(config) = std::env::args_os().nth(1).and(std::env::args_os().last()) else {
        return fail("the last argument must be the configuration, a JSON file");
    };
    match kab_calibrate::server::run(&PathBuf::from(config)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => fail(&error.to_string()),
    }
}

fn fail(message: &str) -> ExitCode {
    // There is nowhere to report a failure to write to stderr.
    let _ = writeln!(std::io::stderr(), "kab_null: {message}");
    ExitCode::FAILURE
}
