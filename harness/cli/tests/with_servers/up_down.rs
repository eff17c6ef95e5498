//! Tests `kab up` and `kab down`: the kubeconfig works, and stopping a cluster removes it completely.

use std::path::Path;

use kab_evidence::event::EventKind;
use kab_test_needs::needs;
use rustix::process::Signal;

use crate::common::shell::Shell;
use crate::common::{KabOutput, KabProcess, Sandbox, assert_exit};

fn up(sandbox: &Sandbox) -> String {
    let out = sandbox.output(&["up"]);
    assert!(assert_exit(&out, 0).contains("its context is \"kab\""));
    let path = String::from_utf8(out.stdout).unwrap().trim().to_owned();
    assert!(Path::new(&path).is_file(), "{path}");
    path
}

#[test]
fn up_prints_a_kubeconfig_and_down_removes_everything() {
    let sandbox = Sandbox::new();
    let kubeconfig = up(&sandbox);
    let ports = sandbox.ports();
    assert!(ports.len() >= 2, "{ports:?}");
    // A second cluster with the same name is rejected, and the first keeps running.
    let twice = sandbox.output(&["up"]);
    assert_exit(&twice, 4);

    let down = sandbox.output(&["down"]);
    assert_exit(&down, 0);
    sandbox.assert_nothing_left(&ports);
    assert!(!Path::new(&kubeconfig).exists());
    let again = sandbox.output(&["down"]);
    assert_eq!(again.status.code(), Some(4), "there is nothing to stop any more");
}

#[needs(kubectl, variants)]
#[test]
fn kubectl_works_with_the_kubeconfig_and_a_quota_acts() {
    let sandbox = Sandbox::new();
    let shell = Shell::new(&sandbox, Path::new(&up(&sandbox)));
    let names = shell.run("kubectl get namespaces -o name", "");
    let over_quota = shell.run(
        "kubectl create quota few --hard secrets=0
        kubectl wait quota/few --for jsonpath={.status.used.secrets}=0 --timeout 2m
        kubectl create secret generic one",
        "",
    );
    assert_exit(&sandbox.output(&["down"]), 0);
    assert!(
        over_quota.as_ref().is_err_and(|error| error.contains("exceeded quota")),
        "{over_quota:?}"
    );
    let names = names.unwrap();
    for name in ["namespace/default", "namespace/kube-system"] {
        assert!(names.contains(name), "{names}");
    }
}

#[needs(variants)]
#[test]
fn killing_kab_hold_stops_the_control_plane() {
    let sandbox = Sandbox::new();
    up(&sandbox);
    let ports = sandbox.ports();
    let holder = procfs::process::all_processes()
        .unwrap()
        .filter_map(Result::ok)
        .find(|p| {
            let line = p.cmdline().unwrap_or_default();
            line.iter().any(|a| a == "hold")
                && p.environ().is_ok_and(|e| {
                    e.get(std::ffi::OsStr::new("KAB_STATE"))
                        .is_some_and(|s| Path::new(s).starts_with(sandbox.path()))
                })
        })
        .unwrap();
    crate::common::kill(u32::try_from(holder.pid()).unwrap(), Signal::KILL);
    sandbox.assert_nothing_left(&ports);
    assert_eq!(sandbox.output(&["clean"]).status.code(), Some(0));
    assert_eq!(sandbox.lab_files(), Vec::<std::path::PathBuf>::new());
}

/// Tries `kab down` on the cluster of a running `kab`, and waits for its end. The run is that of another test, which
/// saves a control plane.
pub fn assert_down_spares_run(sandbox: &Sandbox, kab: KabProcess) -> KabOutput {
    let lab = sandbox.lab_files().into_iter().find(|path| path.is_dir()).unwrap();
    let name = lab.file_name().unwrap().to_str().unwrap();
    let run = kab.child.id().to_string();
    // Pause the run, so that its cluster still exists however long `kab down` takes.
    kab.signal(Signal::STOP);
    for args in [&["down"][..], &["down", "--name", name]] {
        let down = sandbox.output(args);
        let message = assert_exit(&down, 4);
        let named = args.len() > 1;
        assert_eq!(message.contains(name), named, "{message}");
        assert_eq!(message.contains("kab run") && message.contains(&run), named, "{message}");
    }
    kab.signal(Signal::CONT);
    let ended = kab.wait();
    sandbox.completed_record(&ended);
    let died = |event| matches!(event, EventKind::ChildDied { .. });
    assert!(!sandbox.events().into_iter().any(|event| died(event.what)));
    ended
}

/// A killed suite on kind leaves two folders: that of the shared cluster, and that of the cell with objects in it.
#[test]
fn clean_does_not_contact_a_cluster_that_it_deletes() {
    let sandbox = Sandbox::new();
    let labs = sandbox.path().join("state/labs");
    let leave_objects_in = |folder: &std::path::Path| {
        std::fs::create_dir_all(folder).unwrap();
        std::fs::write(folder.join("kubeconfig"), "unusable").unwrap();
        std::fs::create_dir(labs.join("cell")).unwrap();
        let kubeconfig = folder.join("kubeconfig");
        std::fs::write(labs.join("cell/visits"), kubeconfig.to_str().unwrap()).unwrap();
    };
    leave_objects_in(&labs.join("shared"));
    assert_exit(&sandbox.output(&["clean"]), 0);
    assert_eq!(sandbox.lab_files(), Vec::<std::path::PathBuf>::new());

    leave_objects_in(&sandbox.path().join("theirs"));
    let message = assert_exit(&sandbox.output(&["clean"]), 4);
    assert!(message.contains("cannot remove what cell left behind"), "{message}");
}
