//! How the servers of the conventional system run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::problem::Problem;
use crate::tree::Node;

/// PostgreSQL and NATS, for the conventional system.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Servers {
    /// How they run; `--servers` overrides it.
    #[serde(default, rename = "in", skip_serializing_if = "RunIn::is_processes")]
    pub run_in: RunIn,
    /// Image of PostgreSQL in a container, with its tag [default: the official image].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub postgres: Option<String>,
    /// Image of NATS in a container, with its tag [default: the official image].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String")]
    pub nats: Option<String>,
}

/// How servers run.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum RunIn {
    /// Processes on this machine; containers if a binary is missing but both images are available.
    #[default]
    Processes,
    /// Containers, with Docker or Podman.
    Containers,
}

impl RunIn {
    /// Whether it is the default.
    // serde hands over a reference.
    #[allow(clippy::trivially_copy_pass_by_ref)]
    pub const fn is_processes(&self) -> bool {
        matches!(self, Self::Processes)
    }
}

impl Servers {
    /// Whether nothing is said of them.
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }
}

/// What servers in containers cannot have in the document `root`.
pub(crate) fn problems(root: &Node) -> Vec<Problem> {
    let run_in = root.at("/spec/servers/in").map(|found| found.node);
    if run_in.and_then(Node::text) != Some("containers") {
        return Vec::new();
    }
    let systems = root.at("/spec/systems").map(|found| found.node.items()).unwrap_or_default();
    let conventional = systems.iter().any(|system| system.text() == Some("conventional"));
    let disk = root.at("/spec/cluster/disk").filter(|_| conventional).map(|disk| {
        Problem::new(disk.head(), "PostgreSQL in a container cannot have its own disk")
            .help("remove `--servers containers`, or this field")
    });
    let steps = root.at("/spec/steps").map(|found| found.node.items()).unwrap_or_default();
    let restarted = steps.iter().filter_map(|step| step.get("fault")?.get("restart"));
    let restarted = restarted
        .filter(|name| matches!(name.text(), Some("postgres" | "nats-server")))
        .map(|name| {
            let server = name.text().unwrap_or_default();
            Problem::new(
                name.place.first_line(),
                format!("`{server}` in a container cannot be restarted"),
            )
            .help("remove `--servers containers`")
            .of_provider()
        });
    let tasks = steps.iter().filter_map(|step| step.get("servers")).filter(|_| conventional);
    let tasks = tasks.map(|task| {
        Problem::new(task.head(), "this step needs PostgreSQL and NATS as processes")
            .help("remove `--servers containers`")
            .of_provider()
    });
    disk.into_iter().chain(restarted).chain(tasks).collect()
}

#[cfg(test)]
mod tests {
    use crate::load_text;

    fn errors(servers: &str, fault: &str) -> String {
        errors_of("{}", servers, fault)
    }

    fn errors_of(cluster: &str, servers: &str, fault: &str) -> String {
        let text = format!(
            "{{ apiVersion: kab.dev/v1alpha1, kind: Scenario, metadata: {{ name: a, summary: b }}, \
             spec: {{ question: c, systems: [conventional], cluster: {cluster}, servers: {servers}, \
             steps: [{{ name: s, fault: {fault} }}], \
             claims: [{{ id: d, statement: e, confirmed: run.valid, refuted: '!run.valid' }}] }} }}"
        );
        match load_text("a.yaml", text, None, &[]) {
            Ok(_) => String::new(),
            Err(problems) => problems.render(crate::Style::Plain),
        }
    }

    #[test]
    fn a_database_is_restarted_only_as_a_process() {
        let restart = "{ restart: postgres }";
        assert!(errors("{ in: containers }", restart).contains("cannot be restarted"));
        assert_eq!(errors("{ in: processes }", restart), "");
        let broker = "{ restart: nats-server }";
        assert_eq!(errors("{ in: processes }", broker), "");
        assert!(errors("{ in: containers }", broker).contains("cannot be restarted"));
        assert_eq!(errors("{ in: containers }", "{ kill: postgres }"), "");
        assert_eq!(errors("{ in: containers }", "{ restart: relay }"), "");
    }

    #[test]
    fn only_a_process_has_a_disk_of_its_own() {
        let (disk, kill) = ("{ disk: 256MiB }", "{ kill: postgres }");
        assert!(errors_of(disk, "{ in: containers }", kill).contains("its own disk"));
        assert_eq!(errors_of(disk, "{ in: processes }", kill), "");
    }
}
