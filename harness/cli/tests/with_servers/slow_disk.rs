//! Tests that the limit of a disk acts, and that no mount or limit outlasts a run.

use std::fs;
use std::path::Path;

use kab_test_needs::needs;
use rustix::process::Signal;

use crate::common::{Sandbox, assert_exit};

const SCENARIO: &str = "harness/cli/tests/slow-disk.yaml";

/// Returns `MAJOR:MINOR` of each mount in `sandbox`, the latest last.
fn devices(sandbox: &Sandbox) -> Vec<String> {
    let mounts = procfs::process::Process::myself().unwrap().mountinfo().unwrap().into_iter();
    mounts
        .filter(|mount| mount.mount_point.starts_with(sandbox.path()))
        .map(|mount| mount.majmin)
        .collect()
}

/// Reads the write IOPS of `device` in the cgroups of this process, which kab's children inherit.
fn iops(device: &str) -> Option<u32> {
    let mut text = String::new();
    for group in procfs::process::Process::myself().unwrap().cgroups().unwrap() {
        for folder in Path::new(&group.pathname).ancestors().map(Path::display) {
            for file in [
                format!("blkio{folder}/blkio.throttle.write_iops_device"),
                format!("{folder}/io.max"),
            ] {
                text += &fs::read_to_string(format!("/sys/fs/cgroup/{file}")).unwrap_or_default();
            }
        }
    }
    let limits = text.lines().find_map(|line| line.strip_prefix(&format!("{device} ")))?;
    let in_v2 = limits.split(' ').find_map(|limit| limit.strip_prefix("wiops="));
    Some(in_v2.unwrap_or(limits).parse().unwrap())
}

#[needs(root)]
#[test]
fn a_limit_slows_down_both_databases_and_ends_with_the_run() {
    let sandbox = Sandbox::new();
    let ended = sandbox.run(&[SCENARIO], &["cluster.etcd.fsync=true"]).wait();
    assert_eq!(ended.code, Some(0), "{}", ended.stderr);
    assert_eq!(devices(&sandbox), [""; 0]);

    // A slow machine keeps the rate low by itself, so only the kernel can show that the fault acts.
    let stay_slow = "steps.fast={name: fast, wait: {until: elapsed, atMost: 1ms}}";
    for (system, fault, expected, signal) in [
        ("naive", None, 3000, Signal::INT),
        ("naive", Some(stay_slow), 20, Signal::KILL),
        ("conventional", Some(stay_slow), 20, Signal::INT),
    ] {
        fs::remove_dir_all(sandbox.out()).unwrap();
        let mut sets = vec!["cluster.etcd.fsync=true", "steps.rest.wait.atMost=5m"];
        sets.extend(fault);
        let mut kab = sandbox.run(&[SCENARIO, "--system", system], &sets);
        kab.await_line(r#"step "rest""#);
        let device = devices(&sandbox).pop().unwrap();
        let during_the_run = iops(&device);
        kab.signal(signal);
        kab.wait();
        if signal == Signal::KILL {
            assert_exit(&sandbox.output(&["clean"]), 0);
        }
        assert_eq!(devices(&sandbox), [""; 0]);
        assert_eq!([during_the_run, iops(&device)], [Some(expected), None], "{system}");
    }
}
