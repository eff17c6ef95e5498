//! Tests `--servers containers`: PostgreSQL and NATS are measured like processes, and removed afterwards.
//!
//! The tests are skipped unless a container engine has their images, or the stand-ins from
//! `kind-config/servers-stand-in`.

use kab_evidence::folder::RunFolder;
use kab_lab::engine::Engine;
use kab_lab::servers::Images;
use rustix::process::Signal;

use crate::common::{KabProcess, Sandbox, engine_resources, kill};

const SHORT: [&str; 3] =
    ["steps.fill.seed.count=20", "steps.write.load.duration=5s", "steps.settle.wait.atMost=5s"];

fn images() -> Option<(Engine, Images)> {
    let stand_ins = Images {
        postgres: "localhost/postgres-stand-in:1".to_owned(),
        nats: "localhost/nats-stand-in:1".to_owned(),
    };
    let found = [Images::default(), stand_ins].into_iter().find(Images::are_available);
    if found.is_none() {
        eprintln!("not tried, for there is no container engine that has the images");
    }
    Some((Engine::find().ok()?, found?))
}

fn start(sandbox: &Sandbox, images: &Images) -> KabProcess {
    let mut args = vec!["quickstart", "--system", "conventional", "--servers", "containers"];
    args.extend(["--postgres-image", &images.postgres, "--nats-image", &images.nats]);
    sandbox.run(&args, &SHORT)
}

#[test]
fn servers_in_containers_are_measured_as_processes_are() {
    let Some((engine, images)) = images() else { return };
    let sandbox = Sandbox::with_containers();
    let before = engine_resources(&engine);
    let ended = start(&sandbox, &images).wait();
    let record = sandbox.completed_record(&ended);
    assert_eq!(engine_resources(&engine), before);
    let conditions = &record.conditions;
    assert!(conditions.fidelity.contains("container"), "{}", conditions.fidelity);
    assert_eq!(conditions.settings["postgres fsync"], "on");
    assert_eq!(conditions.settings["nats-server jetstream.config.sync_always"], "true");

    let judged = kab_verdict::judge(&RunFolder::open(&sandbox.out()).unwrap()).unwrap();
    let cost = judged.cells[0].step("write").unwrap().cost.clone().unwrap();
    for server in ["postgres", "nats-server"] {
        let share = cost.processes.iter().find(|share| share.name == server).unwrap();
        assert!(share.cpu.0 > 0 && share.written.unwrap() > 0, "{share:?}");
        let log = std::fs::read_to_string(
            sandbox.out().join(format!("cells/{}/logs/{server}.log", record.cells[0].id)),
        );
        assert!(log.unwrap().contains("ready"), "{server}");
    }
}

#[test]
fn a_killed_server_invalidates_the_run_and_clean_removes_leaked_containers() {
    let Some((engine, images)) = images() else { return };
    let sandbox = Sandbox::with_containers();
    let before = engine_resources(&engine);
    let mut kab = start(&sandbox, &images);
    kab.await_line("step write");
    kill(sandbox.pid_of("postgres"), Signal::KILL);
    assert_eq!(kab.wait().code, Some(3));
    assert!(!sandbox.record().cells[0].validity.is_valid());
    assert_eq!(engine_resources(&engine), before);

    std::fs::remove_dir_all(sandbox.out()).unwrap();
    let mut kab = start(&sandbox, &images);
    kab.await_line("step write");
    assert_ne!(engine_resources(&engine), before, "there was nothing to leave behind");
    kab.signal(Signal::KILL);
    kab.wait();
    assert!(sandbox.output(&["clean"]).status.success());
    assert_eq!(engine_resources(&engine), before);
}
