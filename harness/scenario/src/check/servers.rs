//! Checks a scenario whose PostgreSQL and NATS run in containers, where kab cannot restart them,
//! reconfigure them or limit their disk.

use crate::diagnostic::problem::Problem;
use crate::parse::tree::Node;

/// Reports the settings and steps that servers in containers do not support.
pub(crate) fn problems(root: &Node) -> Vec<Problem> {
    let run_in = root.at("/spec/servers/in").map(|found| found.node);
    if run_in.and_then(Node::text) != Some("containers") {
        return Vec::new();
    }
    let systems = root.items_at("/spec/systems");
    let conventional = systems.iter().any(|system| system.text() == Some("conventional"));
    let disk = root.at("/spec/cluster/disk").filter(|_| conventional).map(|disk| {
        disk.problem("PostgreSQL in a container cannot have its own disk")
            .help("remove `--servers containers`, or this field")
    });
    let memory = root.at("/spec/cluster/memory").filter(|_| conventional).map(|memory| {
        let problem = memory
            .problem("kab cannot restart PostgreSQL and NATS in containers at a memory limit");
        problem.help("remove `--servers containers`").unsupported()
    });
    let steps = root.items_at("/spec/steps");
    let restarted = steps.iter().filter_map(|step| step.get("fault")?.get("restart"));
    let restarted = restarted
        .filter(|name| matches!(name.text(), Some("postgres" | "nats-server")))
        .map(|name| {
            let server = name.text().unwrap_or_default();
            name.problem(format!("`{server}` in a container cannot be restarted"))
                .help("remove `--servers containers`")
                .unsupported()
        });
    let tasks = steps.iter().filter_map(|step| step.get("servers"));
    let faults = steps.iter().filter_map(|step| step.get("history")?.items_of("faults").first());
    let tasks = tasks.chain(faults).filter(|_| conventional).map(|task| {
        task.problem("this step needs PostgreSQL and NATS as processes")
            .help("remove `--servers containers`")
            .unsupported()
    });
    disk.into_iter().chain(memory).chain(restarted).chain(tasks).collect()
}

#[cfg(test)]
mod tests {
    use crate::testing::{load_errors, scenario};

    fn errors(servers: &str, fault: &str) -> String {
        errors_of("{}", servers, fault)
    }

    fn errors_of(cluster: &str, servers: &str, fault: &str) -> String {
        let text = scenario(&format!(
            "systems: [conventional], cluster: {cluster}, servers: {servers}, \
             steps: [{{ name: s, fault: {fault} }}]"
        ));
        load_errors(text)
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
