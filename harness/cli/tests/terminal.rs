//! Tests coloured output on a terminal. `script` from util-linux provides the pseudo-terminal.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use crate::common::Sandbox;

/// Runs `kab assets` on a fake binary, with debug logging and the variable `name=value`. Returns the output.
fn terminal_output(sandbox: &Sandbox, (name, value): (&str, &str)) -> String {
    let program = sandbox.path().join("controlplane");
    let text = "#!/bin/sh\ncase $1 in etcd) echo etcd Version: 3.6.18;; *) echo Kubernetes v1.36.8;; esac\n";
    fs::write(&program, text).unwrap();
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
    let kab = env!("CARGO_BIN_EXE_kab");
    let line = format!("{kab} assets --assets {}", program.display());
    let mut script = Command::new("script");
    script.args(["--quiet", "--return", "--command", &line, "/dev/null"]);
    ["NO_COLOR", "CLICOLOR", "CLICOLOR_FORCE", "CI"].iter().for_each(|name| {
        script.env_remove(name);
    });
    script.env("KAB_CACHE", sandbox.path()).env("RUST_LOG", "debug").env("TERM", "xterm");
    let output = script.env(name, value).output().unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success() && printed.contains("child started"), "{printed}");
    printed
}

/// Whether `text` sets a colour. A progress bar, which appears if the machine is slow, only moves the
/// cursor.
fn has_colours(text: &str) -> bool {
    let ends_in_m = |code: &str| {
        code.trim_start_matches(|c: char| c.is_ascii_digit() || c == ';').starts_with('m')
    };
    text.split("\u{1b}[").skip(1).any(ends_in_m)
}

#[test]
fn log_lines_have_colours_unless_disabled() {
    let sandbox = Sandbox::new();
    assert!(has_colours(&terminal_output(&sandbox, ("LANG", "C"))));
    for forbidden in [("NO_COLOR", "1"), ("TERM", "dumb")] {
        let printed = terminal_output(&sandbox, forbidden);
        assert!(!has_colours(&printed), "{forbidden:?}: {printed:?}");
    }
}
