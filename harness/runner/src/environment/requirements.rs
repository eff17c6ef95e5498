//! Works out whether a plan needs root, a container engine, Go, a disk or much memory, and whether this machine has them.
//!
//! It downloads nothing and starts no server, so `--dry-run` can show the result.

use std::cell::OnceCell;

use kab_lab::assets::{AssetError, Finder, GoProgram, ServerFinder};
use kab_lab::cgroup;
use kab_lab::disk::{self, ThrottleSupport};
use kab_lab::engine::Engine;
use kab_scenario::Plan;
use kab_scenario::model::{Fault, NodeState, Provider, Step, Verb};
use kab_scenario::plan::Cell;

use super::binaries::{Wanted, uses_servers};

/// Something that a plan needs, and that kab cannot get by itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Requirement {
    /// Continues a sentence after the scenario's name: `needs root to …`.
    pub text: String,
    /// False if the run cannot start. `text` then says what to do.
    pub is_met: bool,
    /// How to start kab so that it is met, if that is enough.
    pub met_by: Option<Launcher>,
}

/// A program that starts kab with something that kab cannot give itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Launcher {
    Sudo,
    /// `systemd-run`, for a cgroup with the controller for IO.
    SystemdScope,
}

impl Requirement {
    fn new(need: &str, obstacle: Option<&str>) -> Self {
        let text = match obstacle {
            Some(obstacle) => format!("needs {need}, but {obstacle}"),
            None => format!("needs {need} (available)"),
        };
        Self { text, is_met: obstacle.is_none(), met_by: None }
    }

    fn met_by(self, launcher: Launcher) -> Self {
        Self { met_by: Some(launcher), ..self }
    }
}

/// What this machine offers to the user who runs kab.
#[derive(Debug)]
pub struct Machine {
    control_plane: Finder,
    others: ServerFinder,
    is_privileged: bool,
    is_root: bool,
    throttle: ThrottleSupport,
    available_memory: Option<u64>,
    /// Set on first use, because an engine can take seconds to respond.
    engine_error: OnceCell<Option<String>>,
}

impl Machine {
    pub fn new(control_plane: Finder) -> Result<Self, AssetError> {
        Ok(Self {
            control_plane,
            others: ServerFinder::from_env()?,
            is_privileged: kab_lab::is_privileged(),
            is_root: kab_lab::is_root(),
            throttle: ThrottleSupport::of_this_process(),
            available_memory: cgroup::memory().map(|memory| memory.available),
            engine_error: OnceCell::new(),
        })
    }

    /// Returns what `plan` needs. The memory for a limit and the means to throttle a disk are listed only if missing.
    pub fn requirements(&self, plan: &Plan) -> Vec<Requirement> {
        let cells: Vec<_> = plan.cells.iter().collect();
        let memory = self.available_memory.and_then(|available| missing_memory(&cells, available));
        let disk = self.available_memory.and_then(|available| memory_for_disk(&cells, available));
        [
            self.root(&cells),
            self.engine(&cells),
            self.go(&cells),
            memory,
            disk,
            missing_roles(&cells),
        ]
        .into_iter()
        .flatten()
        .chain(self.missing_for_throttle(&cells))
        .collect()
    }

    fn root(&self, cells: &[&Cell]) -> Option<Requirement> {
        let need = format!("root {}", cells.iter().copied().find_map(root_purpose)?);
        Some(if self.is_privileged {
            Requirement::new(&need, None)
        } else if self.is_root {
            let obstacle = "root lacks CAP_SYS_ADMIN here; run kab outside the container, or start that with `--privileged`";
            Requirement::new(&need, Some(obstacle))
        } else {
            Requirement::new(&need, Some("kab has no root privileges")).met_by(Launcher::Sudo)
        })
    }

    fn missing_for_throttle(&self, cells: &[&Cell]) -> Vec<Requirement> {
        let throttled: Vec<_> =
            cells.iter().filter(|cell| cell.spec.cluster.disk_limit.is_some()).collect();
        let mut missing = Vec::new();
        if throttled.is_empty() {
            return missing;
        }
        if !self.throttle.has_mkfs {
            let obstacle =
                "it is not installed; on Debian or Ubuntu, run `sudo apt-get install e2fsprogs`";
            missing.push(Requirement::new("`mkfs.ext4` for `cluster.diskLimit`", Some(obstacle)));
        }
        if !self.throttle.has_loop_devices {
            let obstacle = "this machine has none; run `sudo modprobe loop`, outside a container";
            missing.push(Requirement::new("a loop device for `cluster.diskLimit`", Some(obstacle)));
        }
        // On kind, etcd has the cgroup of its container.
        let inherits_cgroup = throttled
            .iter()
            .any(|cell| cell.spec.cluster.provider.is_local() || uses_servers(cell));
        if inherits_cgroup && !self.throttle.has_controller {
            let need = "the cgroup controller for IO to slow down its disk";
            missing.push(if self.throttle.has_systemd {
                Requirement::new(need, Some("systemd has not enabled it for kab"))
                    .met_by(Launcher::SystemdScope)
            } else {
                Requirement::new(
                    need,
                    Some("kab's cgroup lacks it; start kab in a cgroup that has the file `io.max`"),
                )
            });
        }
        missing
    }

    fn engine(&self, cells: &[&Cell]) -> Option<Requirement> {
        let user = cells.iter().copied().find_map(engine_user)?;
        let error = self.engine_error.get_or_init(|| Some(Engine::find().err()?.to_string()));
        Some(Requirement::new(&format!("a container engine for {user}"), error.as_deref()))
    }

    fn go(&self, cells: &[&Cell]) -> Option<Requirement> {
        let mut missing = Wanted::by(cells, &self.control_plane).missing(&self.others);
        if cells.iter().any(|cell| cell.spec.cluster.provider == Provider::Kind) {
            missing.extend(GoProgram::kind().missing(&self.others));
        }
        let names = |has_download: bool| {
            let binaries = missing.iter().filter(|binary| binary.has_download == has_download);
            let names: Vec<_> = binaries.map(|binary| binary.name).collect();
            (!names.is_empty()).then(|| names.join(", "))
        };
        let Some(to_build) = names(false) else {
            let text = format!("needs Go only if kab cannot download {}", names(true)?);
            return Some(Requirement { text, is_met: true, met_by: None });
        };
        let obstacle = "Go is not on PATH; install Go 1.27 or later, put the binaries on PATH, or \
                        enable their downloads with KAB_MIRROR_*";
        let obstacle = (!self.control_plane.has_go()).then_some(obstacle);
        Some(Requirement::new(&format!("Go to build {to_build}"), obstacle))
    }
}

/// The memory of etcd, kab and the other processes beside the API servers. kind needs twice as much.
const OTHER_MEMORY: u64 = 1 << 30;

fn missing_memory(cells: &[&Cell], available: u64) -> Option<Requirement> {
    let needed = cells.iter().filter_map(|cell| {
        let cluster = &cell.spec.cluster;
        let others = OTHER_MEMORY << u8::from(cluster.provider == Provider::Kind);
        Some(
            cluster
                .memory?
                .limit
                .get()
                .saturating_mul(
                    u64::from(cluster.apiserver.replicas) + u64::from(cluster.aggregated),
                )
                .saturating_add(others),
        )
    });
    let needed = needed.max().filter(|needed| *needed > available)?;
    Some(Requirement::new(
        &format!("{} of memory for its limit and the other processes", gib(needed)),
        Some(&format!(
            "only {} are available; free some, or lower the limit with `--set cluster.memory.limit=SIZE`",
            gib(available)
        )),
    ))
}

fn memory_for_disk(cells: &[&Cell], available: u64) -> Option<Requirement> {
    let size = cells.iter().filter_map(|cell| Some(cell.spec.cluster.disk?.get())).max()?;
    let needed = size.saturating_mul(disk::MEMORY_FACTOR);
    // With a margin, because the available memory varies.
    let fitting_mib = (available / disk::MEMORY_FACTOR / 10 * 9) >> 20;
    let obstacle = format!(
        "only {} are available; free some, or if the data fits into a smaller disk, add `--set cluster.disk={fitting_mib}MiB`",
        gib(available)
    );
    let need = format!("{} of free memory for its disk", gib(needed));
    Some(Requirement::new(&need, (needed > available).then_some(&*obstacle)))
}

fn missing_roles(cells: &[&Cell]) -> Option<Requirement> {
    let uses_roles =
        |step: &Step| matches!(&step.verb, Verb::Access(access) if access.entity_roles);
    let cell = cells.iter().find(|cell| cell.spec.steps.iter().any(uses_roles))?;
    let obstacle = "kab has no such manifest; name your files with `kab init CRD --manifests PATH`, and give \
                    that scenario to `--crd`";
    Some(Requirement::new(&cell.spec.entity.as_ref()?.missing_roles()?, Some(obstacle)))
}

fn gib(bytes: u64) -> String {
    format!("{:.1} GiB", bytes as f64 / f64::from(1 << 30))
}

fn root_purpose(cell: &Cell) -> Option<&'static str> {
    let cluster = &cell.spec.cluster;
    if cluster.disk.is_some() {
        return Some("to mount the disk of `cluster.disk`");
    }
    let scans_files = cell.spec.steps.iter().any(|step| matches!(step.verb, Verb::ScanFiles(_)));
    if scans_files && has_server_containers(cell) {
        return Some("to read the files of PostgreSQL and NATS in containers");
    }
    let slows_a_node = cell.spec.steps.iter().any(|step| {
        matches!(&step.verb, Verb::Fault(Fault::Node(node)) if node.becomes == NodeState::Slow)
    });
    (slows_a_node && cluster.provider == Provider::Kind)
        .then_some("to delay the packets to a kind node")
}

fn has_server_containers(cell: &Cell) -> bool {
    uses_servers(cell) && !cell.spec.servers.run_in.is_processes()
}

/// Returns the part of `cell` that runs in containers.
fn engine_user(cell: &Cell) -> Option<&'static str> {
    match cell.spec.cluster.provider {
        Provider::Kind => Some("kind"),
        Provider::K3s if cell.system.has_apiserver() => Some("k3s"),
        _ if has_server_containers(cell) => Some("PostgreSQL and NATS"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use kab_lab::assets::Mirrors;

    use super::*;

    /// Returns a machine without binaries, downloads and Go. `equipped` adds root and an engine.
    fn machine(equipped: bool) -> Machine {
        let mut machine = Machine::new(Finder::from_env(vec![]).unwrap()).unwrap();
        let nowhere = || ("/nonexistent".into(), "/nonexistent".into(), Mirrors::NONE);
        let Machine { control_plane, others, .. } = &mut machine;
        (control_plane.cache, control_plane.search_path, control_plane.mirrors) = nowhere();
        (others.cache, others.search_path, others.mirrors) = nowhere();
        control_plane.kubebuilder_assets = None;
        others.given.clear();
        let engine_error = (!equipped).then(|| "none responds".to_owned());
        Machine { is_privileged: equipped, engine_error: engine_error.into(), ..machine }
    }

    fn plan(scenario: &str, set: &str) -> Plan {
        let sets: Vec<_> = set.split_whitespace().map(str::to_owned).collect();
        Plan::new(&kab_scenario::load(scenario, &sets).unwrap(), 1).unwrap()
    }

    #[test]
    fn only_some_plans_need_root_or_an_engine() {
        for (scenario, set, root, engine) in [
            ("quickstart", "", false, false),
            ("quickstart", "cluster.provider=kind", false, true),
            ("quickstart", "systems=[conventional] servers.in=containers", false, true),
            ("full-disk", "", true, false),
            ("data-exposure", "", false, false),
            ("data-exposure", "servers.in=containers", true, true),
            ("no-multi-region", "", false, false),
            ("node-loss-delivery", "steps.lost.fault.node.becomes=slow", true, true),
        ] {
            let plan = plan(scenario, set);
            let cells: Vec<_> = plan.cells.iter().collect();
            for equipped in [false, true] {
                let machine = machine(equipped);
                let found = [machine.root(&cells), machine.engine(&cells)];
                let expected = [root, engine].map(|needed| needed.then_some(equipped));
                assert_eq!(found.map(|need| Some(need?.is_met)), expected, "{scenario} {set}");
            }
        }
    }

    #[test]
    fn go_is_needed_for_the_binaries_that_the_plan_runs() {
        for (scenario, set, binaries) in [
            ("quickstart", "", "etcd, kube-apiserver"),
            ("quickstart", "cluster.provider=kind", "kind"),
            ("quickstart", "cluster.datastore=sqlite", "etcd, kine, kube-apiserver"),
            ("restore-time-travel", "", "etcd, etcdutl, kube-apiserver"),
        ] {
            let plan = plan(scenario, set);
            let cells: Vec<_> = plan.cells.iter().filter(|cell| !uses_servers(cell)).collect();
            let go = machine(false).go(&cells).unwrap();
            let expected = format!("needs Go to build {binaries}, but");
            assert!(!go.is_met && go.text.starts_with(&expected), "{go:?}");
        }
    }

    #[test]
    fn each_thing_that_a_slow_disk_lacks_has_its_own_advice() {
        let slow = plan("slow-disk-lease", "");
        let unmet = |plan: &Plan, change: fn(&mut Machine)| {
            let throttle = ThrottleSupport {
                has_mkfs: true,
                has_loop_devices: true,
                has_controller: true,
                has_systemd: true,
            };
            let mut machine = Machine {
                throttle,
                is_root: false,
                available_memory: Some(8 << 30),
                ..machine(true)
            };
            change(&mut machine);
            let mut needs = machine.requirements(plan);
            needs.retain(|need| !need.is_met && !need.text.starts_with("needs Go"));
            needs
        };
        let assert_advice = |change: fn(&mut Machine), text: &str, launcher| {
            let needs = unmet(&slow, change);
            assert!(
                needs.len() == 1 && needs[0].text.contains(text) && needs[0].met_by == launcher,
                "{needs:?}"
            );
        };
        assert_eq!(unmet(&slow, |_| ()), []);
        assert_advice(|machine| machine.is_privileged = false, "no root", Some(Launcher::Sudo));
        assert_advice(
            |machine| {
                machine.is_privileged = false;
                machine.is_root = true;
            },
            "--privileged",
            None,
        );
        assert_advice(|machine| machine.throttle.has_mkfs = false, "e2fsprogs", None);
        assert_advice(|machine| machine.throttle.has_loop_devices = false, "modprobe", None);

        let no_controller: fn(&mut Machine) = |machine| machine.throttle.has_controller = false;
        assert_advice(no_controller, "controller for IO", Some(Launcher::SystemdScope));
        assert_eq!(unmet(&plan("full-disk", ""), no_controller), []);

        let small: fn(&mut Machine) = |machine| machine.available_memory = Some(7 << 30);
        assert_advice(small, "`--set cluster.disk=3225MiB`", None);
        assert_eq!(unmet(&plan("slow-disk-lease", "cluster.disk=3225MiB"), small), []);
    }
}
