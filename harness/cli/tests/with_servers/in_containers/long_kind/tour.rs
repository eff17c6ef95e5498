//! Tests `kab up --system` on kind.

use kab_lab::engine::Engine;
use kab_test_needs::needs;

use crate::common::kept_system::Terminal;
use crate::common::{Sandbox, engine_resources};
use crate::with_servers::tour::take_tour;
use crate::with_servers::up_system::listening;

fn assert_is_protected(terminal: &Terminal<'_>) {
    let addresses = listening(terminal);
    assert!(addresses.iter().all(|address| !address.ip().is_unspecified()), "{addresses:?}");
    let error = terminal.run("kab run quickstart --lab tour").unwrap_err();
    assert!(error.contains("whose data a run would delete"), "{error}");
    terminal.assert_files_are_limited();
}

#[needs(long-kind)]
#[test]
fn the_tour_passes_on_kind() {
    let sandbox = Sandbox::with_containers();
    let engine = Engine::find().unwrap();
    let before = engine_resources(&engine);
    take_tour(&sandbox, "--provider kind", assert_is_protected);
    assert_eq!(engine_resources(&engine), before);
}

#[needs(long-kind)]
#[test]
fn the_conventional_system_stays_up_on_kind() {
    let sandbox = Sandbox::with_containers();
    let terminal = Terminal::open(&sandbox, "tour");
    terminal
        .run(
            "kab up --name tour --system conventional --provider kind --env > exports; . ./exports",
        )
        .unwrap();
    assert_is_protected(&terminal);
}
