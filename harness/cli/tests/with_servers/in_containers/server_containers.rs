//! Tests `--servers containers`: PostgreSQL and NATS are measured like processes, and removed afterwards.
//!
//! The tests use the official images unless the engine has only those from `kind-config/servers-stand-in`.
//!
//! There are only two, because each blocks a test thread while it waits for the test on kind.

use kab_evidence::folder::RunFolder;
use kab_evidence::record::Verdict;
use kab_lab::engine::Engine;
use kab_lab::servers::Images;
use kab_test_needs::needs;
use rustix::process::Signal;

use super::engine_user::EngineUser;
use crate::common::{KabOutput, KabProcess, Sandbox, assert_exit, engine_resources};

const SCENARIO: &str = "harness/cli/tests/server-containers.yaml";

fn images() -> (Engine, Images) {
    let engine = Engine::find().unwrap();
    let stand_ins = Images {
        postgres: "localhost/postgres-stand-in:1".to_owned(),
        nats: "localhost/nats-stand-in:1".to_owned(),
    };
    let exist =
        |images: &Images| engine.has_image(&images.postgres) && engine.has_image(&images.nats);
    let found = [Images::default(), stand_ins].into_iter().find(exist);
    (engine, found.unwrap_or_default())
}

fn options(images: &Images) -> [&str; 6] {
    ["--servers", "containers", "--postgres-image", &images.postgres, "--nats-image", &images.nats]
}

fn start(sandbox: &Sandbox, images: &Images, sets: &[&str]) -> KabProcess {
    sandbox.run(&[&[SCENARIO][..], &options(images)].concat(), sets)
}

/// Returns the name of a server's container in the running lab.
fn container(sandbox: &Sandbox, server: &str) -> String {
    format!("kab-{}-{server}", sandbox.lab_files()[0].file_name().unwrap().display())
}

fn assert_measured(sandbox: &Sandbox, ended: &KabOutput, as_root: bool) {
    let record = sandbox.completed_record(ended);
    assert_eq!(record.verdicts[0].verdict, Verdict::Confirmed, "{}", record.verdicts[0].reason);
    let conditions = &record.conditions;
    assert_eq!(conditions.fidelity.contains("unavailable"), !as_root, "{}", conditions.fidelity);
    assert_eq!(conditions.settings["postgres fsync"], "on");
    assert_eq!(conditions.settings["nats-server jetstream.config.sync_always"], "true");

    let evaluation = kab_verdict::evaluate(&RunFolder::open(&sandbox.out()).unwrap()).unwrap();
    let cost = evaluation.cells[0].step("write").unwrap().cost.clone().unwrap();
    assert_eq!(cost.written.is_some(), as_root, "{cost:?}");
    for server in ["postgres", "nats-server"] {
        let share = cost.processes.iter().find(|share| share.name == server).unwrap();
        assert_eq!(share.written.is_some(), as_root, "{share:?}");
        let log = sandbox.read(&format!("cells/{}/logs/{server}.log", record.cells[0].id));
        assert!(log.contains("ready"), "{server}");
    }
}

#[needs(server-images, root)]
#[test]
fn servers_in_containers_are_measured_as_processes_are_but_disk_writes_need_root() {
    let (engine, images) = images();
    let sandbox = Sandbox::with_containers();
    let before = engine_resources(&engine);
    let ended = sandbox.repeat_if_late(|| start(&sandbox, &images, &[]).wait());
    assert_measured(&sandbox, &ended, true);
    assert_eq!(engine_resources(&engine), before);

    let home = Sandbox::new();
    let user = EngineUser::new(&home, &engine);
    let scenario = include_str!("../../server-containers.yaml");
    let ended = home.repeat_if_late(|| user.run(scenario, &options(&images)).wait());
    assert_measured(&home, &ended, false);
    assert_eq!(engine_resources(&engine), before);
}

#[needs(server-images)]
#[test]
fn a_kill_or_a_wrong_image_is_reported_and_leaves_no_container() {
    let (engine, images) = images();
    let sandbox = Sandbox::with_containers();
    let before = engine_resources(&engine);
    let mut kab = start(&sandbox, &images, &["steps.write.load.duration=5m"]);
    kab.await_line(r#"step "write""#);
    assert_ne!(engine_resources(&engine), before, "there was nothing to leave behind");
    let postgres = container(&sandbox, "postgres");
    assert_eq!(engine.run(["port", &postgres]).unwrap().trim(), "", "a port is published");
    kab.signal(Signal::KILL);
    kab.wait();
    assert_exit(&sandbox.output(&["clean"]), 0);
    assert_eq!(engine_resources(&engine), before);

    std::fs::remove_dir_all(sandbox.out()).unwrap();
    let args = [&["quickstart", "--system", "conventional"][..], &options(&images)].concat();
    let short =
        ["steps.fill.seed.count=20", "steps.write.load.duration=3s", "steps.settle.wait.atMost=1s"];
    let mut kab = sandbox.run(&args, &short);
    kab.await_line(r#"step "write""#);
    // kab must not finish before the engine has killed the server.
    kab.signal(Signal::STOP);
    engine.run(["kill", &container(&sandbox, "nats-server")]).unwrap();
    kab.signal(Signal::CONT);
    assert_eq!(kab.wait().code, Some(3));
    let problems = &sandbox.record().cells[0].validity.invalid_because;
    assert!(problems.iter().any(|problem| problem.contains("nats-server")), "{problems:?}");
    assert_eq!(engine_resources(&engine), before);

    std::fs::remove_dir_all(sandbox.out()).unwrap();
    let wrong = Images { postgres: images.nats.clone(), ..images };
    let ended = start(&sandbox, &wrong, &[]).wait();
    assert_eq!(ended.code, Some(4), "{}", ended.stderr);
    assert!(ended.stderr.contains("another image with --postgres-image"), "{}", ended.stderr);
    assert_eq!(engine_resources(&engine), before);
}
