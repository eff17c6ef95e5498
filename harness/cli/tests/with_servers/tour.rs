//! Runs the commands of `docs/tour.md`, and compares their output with that on the page.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::path::PathBuf;

use kab_test_needs::needs;

use crate::common::Sandbox;
use crate::common::kept_system::{Terminal, eventually};

/// Returns each command with its output.
fn steps() -> Vec<(String, String)> {
    let page = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/tour.md"))
        .unwrap();
    let mut steps: Vec<(String, String)> = Vec::new();
    for block in page.split("```").skip(1).step_by(2) {
        match block.split_once('\n').unwrap() {
            ("sh", command) => steps.push((command.to_owned(), String::new())),
            ("text", output) => output.clone_into(&mut steps.last_mut().unwrap().1),
            (other, _) => panic!("no test runs a block of {other:?}"),
        }
    }
    assert!(steps.len() > 10);
    steps
}

/// Returns the words of `output`, without the values that differ each time: ids, revisions, ages, addresses, and times
/// other than the tour's due dates.
fn stable_words(output: &str) -> Vec<&str> {
    let words = output.split(|c: char| c.is_whitespace() || "\",{}".contains(c));
    let mut stable: Vec<&str> = Vec::new();
    for word in words.filter(|word| !["", ":"].contains(word)) {
        let is_number = word.starts_with(|c: char| c.is_ascii_digit());
        let varies = (word.len() == 36 && word.matches('-').count() == 4)
            || stable.last() == Some(&"revision")
            || word.starts_with("http://")
            || (is_number
                && word.ends_with(['s', 'm', 'Z'])
                && !word.ends_with("-01-01T09:00:00Z"));
        stable.push(if varies { "*" } else { word });
    }
    stable
}

/// An output that the page shortens begins and ends with three dots.
fn is_as_shown(actual: &str, shown: &str) -> bool {
    let actual = stable_words(actual);
    match &stable_words(shown)[..] {
        ["...", part @ .., "..."] => actual.windows(part.len()).any(|window| window == part),
        whole => actual == whole,
    }
}

/// Adds `options` to each `kab up`, and calls `before_down` for each system.
pub fn take_tour(sandbox: &Sandbox, options: &str, mut before_down: impl FnMut(&Terminal<'_>)) {
    let terminal = Terminal::open(sandbox, "tour");
    for (command, shown) in steps() {
        if command.starts_with("kab down") {
            before_down(&terminal);
        }
        let check = || {
            let (Ok(actual) | Err(actual)) =
                terminal.run(&command.replace("kab up", &format!("kab up {options}")));
            match is_as_shown(&actual, &shown) {
                true => Ok(()),
                false => Err(format!("{command}printed:\n{actual}\nbut the page shows:\n{shown}")),
            }
        };
        // The page tells the reader to repeat these commands, and no others.
        if command.starts_with("tail ") || command.contains(" get ") {
            eventually(check);
        } else {
            check().unwrap_or_else(|difference| panic!("{difference}"));
        }
    }
    assert_eq!(sandbox.lab_files(), Vec::<PathBuf>::new());
    sandbox.assert_nothing_left(&<_>::default());
}

#[needs(kubectl)]
#[test]
fn the_tour_passes_on_local() {
    take_tour(&Sandbox::new(), "", |terminal| {
        let addresses = super::up_system::listening(terminal);
        assert!(addresses.iter().all(|address| address.ip().is_loopback()), "{addresses:?}");
    });
}

#[needs(kubectl)]
#[test]
fn without_its_variables_the_tour_does_not_reach_the_readers_cluster() {
    let sandbox = Sandbox::new();
    let terminal = Terminal::open(&sandbox, "tour");
    let cluster = TcpListener::bind("127.0.0.1:0").unwrap();
    let kubeconfig = serde_json::json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "own",
        "clusters": [{ "name": "own", "cluster": { "server": format!("http://{}", cluster.local_addr().unwrap()) } }],
        "contexts": [{ "name": "own", "context": { "cluster": "own" } }],
    });
    std::fs::write(sandbox.path().join("own.kubeconfig"), kubeconfig.to_string()).unwrap();
    let (sender, connections) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        for mut stream in cluster.incoming().flatten() {
            let _ = sender.send(());
            let _ = stream.read(&mut [0; 4096]);
            let _ = stream.write_all(b"HTTP/1.0 403 Forbidden\r\n\r\n");
        }
    });
    for (command, _) in steps().iter().filter(|(command, _)| !command.contains("kab up")) {
        terminal.run(&format!("set +e\n{command}")).expect_err(command);
        assert!(connections.try_recv().is_err(), "{command}");
    }
    terminal.run("kubectl get --raw /").unwrap_err();
    assert!(connections.try_recv().is_ok(), "a command without the context must reach it");
}

#[test]
fn only_the_values_that_vary_may_differ_from_the_page() {
    let shown = r#"milk 2030-01-01T09:00:00Z 2/2 5s {"revision":"7"}"#;
    assert!(is_as_shown(r#"milk   2030-01-01T09:00:00Z 2/2 2m1s {"revision":"81"}"#, shown));
    for (right, wrong) in [("2030", "2031"), ("2/2", "1/2"), ("5s", "<invalid>"), ("milk", "")] {
        assert!(!is_as_shown(&shown.replace(right, wrong), shown));
    }
    assert!(is_as_shown("a b c", "... b ...") && !is_as_shown("a c", "... b ..."));
}
