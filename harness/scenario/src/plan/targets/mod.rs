//! Checks that the process, node, subscriber or API server that a step targets exists. This depends
//! on the system and the axis values, so it is checked for each cell.

use kab_terms::{AGGREGATED_APISERVER, AGGREGATED_ETCD};
use serde_json::Value;

use crate::model::provider::is_control_plane_process;
use crate::model::steps::fault::{Fault, NodeFault, NodeState, STORE};
use crate::model::{Cluster, Datastore, Provider, Spec, Step, SubscribeClient, System, Verb};

/// Processes that run on kind's nodes, in addition to those that kab configures.
const NODE_PROCESSES: [&str; 5] =
    ["containerd", "coredns", "kube-proxy", "kube-scheduler", "kubelet"];

/// The processes of `cluster.aggregated`.
const AGGREGATED: [&str; 2] = [AGGREGATED_APISERVER, AGGREGATED_ETCD];

/// Help text for a process that only other systems have.
const HELP_OTHER_SYSTEMS: &str =
    "name one of these, or select other systems for the step with `systems`";

/// Returns the names of kind's nodes with this role: `worker`, `worker2`, ...
pub(crate) fn nodes(cluster: &Cluster, role: &str) -> Vec<String> {
    let config = cluster.kind.as_ref().and_then(|kind| kind.0.get("nodes"));
    let config = config.and_then(Value::as_array);
    let is = |node: &&Value| node["role"].as_str().unwrap_or("control-plane") == role;
    let named = config.map(|nodes| nodes.iter().filter(is).count());
    let wanted = match role {
        "worker" => cluster.workers as usize,
        // Without a node list, kind creates one control plane node.
        _ => usize::from(config.is_none()),
    };
    let count = named.unwrap_or_default().max(wanted);
    let name = |n: usize| if n == 1 { role.to_owned() } else { format!("{role}{n}") };
    (1..=count).map(name).collect()
}

/// Returns the name of the first step whose target is missing, and an error message. `spec` must
/// contain only the steps of this cell.
pub(crate) fn missing(system: System, spec: &Spec) -> Option<(&str, String)> {
    let steps = &spec.steps;
    steps.iter().enumerate().find_map(|(index, step)| {
        let cell = Targets { system, spec, earlier: &steps[..index] };
        let why = match &step.verb {
            Verb::Fault(Fault::Node(fault)) => cell.missing_node(fault),
            Verb::Fault(Fault::Subscriber(fault)) => cell.missing_subscriber(fault.index),
            Verb::Fault(fault) => cell.missing_process(fault.process()?),
            Verb::History(step) => step.faults.iter().find_map(|one| one.missing(system, spec)),
            Verb::Request(request) => cell.missing_apiserver(request.server?),
            _ => None,
        };
        Some((step.name.as_str(), why?))
    })
}

/// The state of a cell at the start of a step. Each `missing_*` method returns an error message if
/// the target does not exist.
struct Targets<'a> {
    system: System,
    spec: &'a Spec,
    earlier: &'a [Step],
}

impl Targets<'_> {
    const fn is_conventional(&self) -> bool {
        matches!(self.system, System::Conventional)
    }

    fn provider(&self) -> Provider {
        self.spec.cluster.provider
    }

    /// How many replicas the informer of each subscriber has.
    fn subscribers(&self) -> impl Iterator<Item = u32> {
        let informers = self.earlier.iter().filter_map(|step| match &step.verb {
            Verb::Subscribe(subscribe) if subscribe.client == SubscribeClient::Informer => {
                Some((subscribe.count, subscribe.replicas))
            }
            _ => None,
        });
        informers.flat_map(|(count, replicas)| (0..count).map(move |_| replicas))
    }

    /// The servers that kab starts, or that run on nodes it can reach.
    fn servers(&self) -> Vec<String> {
        let cluster = &self.spec.cluster;
        let planes = u32::try_from(self.nodes("control-plane").len()).unwrap_or(u32::MAX);
        let (etcds, apiservers, managers) = match cluster.provider {
            Provider::Kind => (planes, planes, planes),
            Provider::Local if !self.is_conventional() => {
                let managers = u32::from(cluster.controller_manager.is_some());
                (cluster.etcd.members, cluster.apiserver.replicas, managers)
            }
            _ => (0, 0, 0),
        };
        let databases = u32::from(self.is_conventional());
        let all = [
            ("etcd", etcds),
            ("kube-apiserver", apiservers),
            ("kube-controller-manager", managers),
            ("postgres", databases.max(u32::from(cluster.datastore == Datastore::Postgres))),
            ("nats-server", databases.max(u32::from(cluster.datastore == Datastore::Nats))),
        ];
        all.into_iter().flat_map(|(name, count)| (0..count).map(|n| numbered(name, n))).collect()
    }

    /// The processes of the system itself.
    fn apps(&self) -> Vec<String> {
        let in_pods = self.provider() == Provider::Kind;
        let on_kubernetes = !self.is_conventional() && self.system != System::Bare;
        // Without nodes, the system's operator starts the applications as its own child processes.
        let by_operator = on_kubernetes && !self.spec.deployed_by.is_lab() && !in_pods;
        let informer = if self.is_conventional() { "consumer" } else { "informer" };
        let first = [
            ("gateway", self.system != System::Bare && !by_operator),
            ("webhook", self.system.has_webhook() && !by_operator),
            ("webhook", self.system == System::Bare && self.spec.write_budget.is_some()),
            ("relay", self.is_conventional()),
            ("operator", on_kubernetes && in_pods),
        ];
        let first =
            first.into_iter().filter(|(_, existing)| *existing).map(|(name, _)| name.to_owned());
        let mut apps: Vec<String> = first.collect();
        apps.extend(self.spec.operator.iter().map(|_| "operator".to_owned()));
        for (index, replicas) in self.subscribers().enumerate() {
            let name = format!("{informer}-{index}");
            apps.extend((0..replicas).map(|replica| numbered(&name, replica)));
        }
        if on_kubernetes && !by_operator && !in_pods {
            for instance in 2..=self.spec.instances {
                let webhook = self.system.has_webhook().then_some("webhook");
                let per_instance = ["gateway"].into_iter().chain(webhook);
                apps.extend(per_instance.map(|app| format!("kab{instance:02}-{app}")));
            }
        }
        apps
    }

    fn missing_subscriber(&self, index: u32) -> Option<String> {
        let existing = self.subscribers().count();
        let missing = usize::try_from(index).is_ok_and(|index| index >= existing);
        missing.then(|| match existing {
            0 => {
                "no subscriber listens; add an earlier step: {name: listen, subscribe: {count: 1}}"
                    .to_owned()
            }
            _ => format!("{existing} subscribers listen, counted from 0"),
        })
    }

    /// Only the local provider exposes more than one API server.
    fn missing_apiserver(&self, index: u32) -> Option<String> {
        let existing = match self.provider() {
            Provider::Local => self.spec.cluster.apiserver.replicas,
            _ => 1,
        };
        (index >= existing).then(|| {
            match existing {
                1 => format!("no API server has number {index}: the cluster has only one; remove `server`, or add more with `cluster.apiserver.replicas`"),
                _ => format!("no API server has number {index}; write 0 to {}", existing - 1),
            }
        })
    }

    fn missing_process(&self, name: &str) -> Option<String> {
        let mut existing = self.apps();
        existing.extend(self.servers());
        if self.spec.cluster.aggregated && !self.is_conventional() {
            existing.extend(AGGREGATED.map(str::to_owned));
        }
        (!existing.iter().any(|one| one == name)).then(|| match existing.is_empty() {
            true => {
                format!("kab reaches no process `{name}` there; run it with `--provider local`")
            }
            false => format!(
                "no process is named `{name}`; there are {}; {}",
                existing.join(", "),
                self.help_for(name)
            ),
        })
    }

    /// Explains how to add the process `name` to the cell.
    fn help_for(&self, name: &str) -> &'static str {
        let cluster = &self.spec.cluster;
        let is_store = name == "kine" || name.starts_with("etcd");
        match self.provider() {
            _ if AGGREGATED.contains(&name) && !self.is_conventional() => {
                "`cluster: { aggregated: true }` adds this server"
            }
            Provider::Kind => HELP_OTHER_SYSTEMS,
            _ if is_store && !cluster.datastore.is_etcd() && !self.is_conventional() => {
                "write `etcd`: with this datastore, that is the name of kine"
            }
            _ if self.is_conventional() || !is_control_plane_process(name) => HELP_OTHER_SYSTEMS,
            _ if name == "etcd-leader" => {
                "add the step `etcd: moveLeader` before this one; the leader is then `etcd`"
            }
            _ if is_store && cluster.etcd.members == 1 => {
                "`cluster: { etcd: { members: 3 } }` adds etcd members"
            }
            _ if name.starts_with("kube-apiserver") && cluster.apiserver.replicas == 1 => {
                "`cluster: { apiserver: { replicas: 2 } }` adds an API server"
            }
            _ if name == "kube-controller-manager" => {
                "`cluster: { controllerManager: {} }` adds a controller manager"
            }
            _ => "name one of these",
        }
    }

    fn nodes(&self, role: &str) -> Vec<String> {
        nodes(&self.spec.cluster, role)
    }

    fn missing_node(&self, fault: &NodeFault) -> Option<String> {
        let NodeFault { name, becomes, .. } = fault;
        let in_kind = self.provider() == Provider::Kind;
        if self.is_conventional() && (name == STORE || !in_kind) {
            let concerns_disk = name == STORE
                && matches!(becomes, NodeState::Full | NodeState::Throttled | NodeState::Healthy);
            return (!concerns_disk).then(|| {
                "the `store` of the system `conventional` is PostgreSQL, not a node: it can only \
                 become `full`, `throttled` and `healthy`; add `systems` to the step, or name a process to `pause`"
                    .to_owned()
            });
        }
        let has_disk = name == STORE || (!in_kind && name.starts_with("etcd"));
        if *becomes == NodeState::Throttled && !has_disk {
            return Some(format!("`{name}` names no disk that kab can throttle; write `store`"));
        }
        match self.provider() {
            Provider::Kind => self.missing_kind_node(name),
            Provider::Local => {
                self.missing_member(if name == STORE { "etcd" } else { name }, *becomes)
            }
            // The provider check has already rejected this.
            Provider::K3s | Provider::Existing => None,
        }
    }

    fn missing_kind_node(&self, name: &str) -> Option<String> {
        let mut nodes = self.nodes("control-plane");
        nodes.extend(self.nodes("worker"));
        // A full node name starts with the name of the cluster.
        let is_node =
            |node: &String| name.strip_suffix(node.as_str()).is_some_and(is_cluster_prefix);
        let mut processes = self.apps();
        processes.extend(self.servers());
        processes.extend(NODE_PROCESSES.map(str::to_owned));
        let runs = |process: &String| {
            let rest = name.strip_prefix(process.as_str());
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('-'))
        };
        let existing = name == STORE || nodes.iter().any(is_node) || processes.iter().any(runs);
        (!existing).then(|| {
            format!(
                "no node is named `{name}`; there are {}; `cluster.workers` adds more, and the \
                 name of a process selects its node",
                nodes.join(", ")
            )
        })
    }

    /// With the local provider, each control plane process counts as a node.
    fn missing_member(&self, name: &str, becomes: NodeState) -> Option<String> {
        let existing = self.servers();
        if !existing.iter().any(|member| member == name) {
            return Some(format!("there is no `{name}`, but {}", existing.join(", ")));
        }
        let cluster = &self.spec.cluster;
        let alone = cluster.etcd.members == 1 && cluster.apiserver.replicas == 1;
        match becomes {
            NodeState::Isolated | NodeState::Slow if alone && !cluster.datastore.is_etcd() => {
                Some(format!(
                    "with {}, a node can become `{}` only if there are several API servers; write \
                 `cluster: {{ apiserver: {{ replicas: 2 }} }}`",
                    cluster.datastore.title(),
                    becomes.name()
                ))
            }
            NodeState::Isolated | NodeState::Slow if alone => Some(format!(
                "`{name}` can become `{}` only in a control plane of several members; write `cluster: \
                 {{ etcd: {{ members: 3 }} }}` or `cluster: {{ apiserver: {{ replicas: 2 }} }}`",
                becomes.name()
            )),
            NodeState::Full if !name.starts_with("etcd") => {
                Some(format!("`{name}` has no disk that could be full; name `store`, or an etcd"))
            }
            _ => None,
        }
    }
}

/// Returns true if `before` is empty or can be the cluster prefix of a node name.
fn is_cluster_prefix(before: &str) -> bool {
    before.is_empty() || before.ends_with('-')
}

/// Names replica `index`: `etcd`, `etcd-1`, `etcd-2`, ...
fn numbered(name: &str, index: u32) -> String {
    if index == 0 { name.to_owned() } else { format!("{name}-{index}") }
}

#[cfg(test)]
mod tests;
