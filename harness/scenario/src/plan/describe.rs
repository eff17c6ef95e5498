//! Formats a plan as the text that `--dry-run` prints.

use std::fmt::Write;
use std::time::Duration;

use crate::expand::axis::display_value;
use crate::model::cost::{Cost, format_duration, format_size};
use crate::model::{Cluster, Component, Entity, Outline, Provider, Spec, Start, Step, System};
use crate::plan::Plan;
use crate::plan::targets::nodes;

pub use kab_terms::counts::counted;

const WIDTH: usize = 97;

const MAX_CELLS_SHOWN: usize = 20;

/// Longer `--set` arguments are truncated.
const MAX_ARGUMENT_CHARS: usize = 120;

impl Plan {
    /// Describes the cluster, steps, cells and claims of the plan.
    pub fn describe(&self) -> String {
        self.describe_with(None)
    }

    /// Like [`Self::describe`]. The `recorded` duration of a published run replaces the estimate.
    pub fn describe_with(&self, recorded: Option<Duration>) -> String {
        let mut text = String::new();
        // Writing to a string cannot fail.
        let _ = self.write(&mut text, recorded);
        text
    }

    /// Returns each step that runs in any cell, both as written and as planned for the first such
    /// cell.
    fn steps(&self) -> impl Iterator<Item = (&Step, &Step)> {
        let in_a_cell = |name: &str| {
            self.cells.iter().find_map(|cell| cell.spec.steps.iter().find(|s| s.name == name))
        };
        let steps = self.scenario.spec.steps.iter();
        steps.filter_map(move |written| Some((written, in_a_cell(&written.name)?)))
    }

    fn write(&self, out: &mut String, recorded: Option<Duration>) -> std::fmt::Result {
        let spec = &self.scenario.spec;
        writeln!(out, "{}: {}", self.scenario.metadata.name, self.scenario.metadata.summary)?;
        writeln!(out, "\n{}", paragraph(&spec.question, ""))?;
        let total = self.cost();
        let each = counted(self.cells.len() as u64, "cell");
        match recorded {
            Some(time) => writeln!(
                out,
                "\nexpected time: about {}, as in the published run on two cores; slower cores need longer",
                format_duration(time)
            )?,
            None => writeln!(
                out,
                "\nexpected time: about {}, at most {}; starting the cluster takes more time in each \
                 cell",
                format_duration(total.expected),
                format_duration(total.worst)
            )?,
        }
        writeln!(out, "{each}, {}, seed {}", volume(total), self.seed)?;
        for set in &self.sets {
            // An argument can contain a whole CRD.
            let short: String =
                set.lines().next().unwrap_or_default().chars().take(MAX_ARGUMENT_CHARS).collect();
            let more = if short.len() < set.len() { "..." } else { "" };
            writeln!(out, "changed by --set: {short}{more}")?;
        }
        parameters(out, spec, &self.sets)?;
        let first = self.cells.first().map_or(spec, |cell| &cell.spec);
        if self.cells.iter().any(|cell| cell.system != System::Conventional) {
            cluster(out, &first.cluster)?;
        }
        system(out, first)?;
        let varied = if spec.matrix.is_empty() { "" } else { " (values of the first cell)" };
        writeln!(out, "\nsteps{varied}")?;
        let width = spec.steps.iter().map(|step| step.name.len()).max().unwrap_or(0);
        for (written, step) in self.steps() {
            let (verb, what) = (step.verb.name(), step.verb.summary());
            let start = match written.start {
                Start::Next => String::new(),
                Start::Parallel(after) if after.duration().is_zero() => "meanwhile ".to_owned(),
                Start::Parallel(after) => format!("in parallel, after {after}, "),
            };
            let only = only(&written.systems, &written.arms);
            writeln!(out, "  {:width$}  {verb:9}  {start}{what}{only}", step.name)?;
        }
        writeln!(out, "\ncells")?;
        let width =
            self.cells.iter().take(MAX_CELLS_SHOWN).map(|cell| cell.id.len()).max().unwrap_or(0);
        for cell in self.cells.iter().take(MAX_CELLS_SHOWN) {
            let cost = Cost::of(&cell.spec);
            let summary = if recorded.is_some() { volume(cost) } else { cost.summary() };
            writeln!(out, "  {:width$}  {summary}", cell.id)?;
        }
        if self.cells.len() > MAX_CELLS_SHOWN {
            writeln!(out, "  and {} more", self.cells.len() - MAX_CELLS_SHOWN)?;
        }
        let searched = self.scenario.spec.searched().filter(|_| self.searched_values() > 1);
        if let Some((axis, search)) = searched {
            writeln!(
                out,
                "  for each, other values of {axis} up to {}, usually {} in all, to find \
                 the highest for which the claim {} is confirmed",
                display_value(&search.up_to),
                self.searched_values(),
                search.claim
            )?;
        }
        writeln!(out, "\nclaims")?;
        for claim in &spec.claims {
            let control = if claim.control { " (control)" } else { "" };
            writeln!(out, "  {}{control}{}", claim.id, only(&claim.systems, &claim.arms))?;
            writeln!(out, "{}", paragraph(&claim.statement, "    "))?;
            for (system, expected) in &claim.expect {
                writeln!(
                    out,
                    "    expected for {system}: {}",
                    format!("{expected:?}").to_lowercase()
                )?;
            }
        }
        Ok(())
    }
}

impl Cost {
    /// Summarizes time, requests and bytes in one line.
    pub fn summary(self) -> String {
        format!("about {}, {}", format_duration(self.expected), volume(self))
    }
}

/// Formats the restriction of a step or claim to some systems and arms.
fn only(systems: &[System], arms: &[String]) -> String {
    let arms = arms.iter().map(|arm| format!("arm {arm}"));
    let names: Vec<_> = systems.iter().map(System::to_string).chain(arms).collect();
    if names.is_empty() { String::new() } else { format!("; only {}", names.join(", ")) }
}

fn volume(cost: Cost) -> String {
    let writes = match cost.bytes {
        0 => counted(cost.writes, "write"),
        bytes => {
            format!("{} with {} of payload", counted(cost.writes, "write"), format_size(bytes))
        }
    };
    match cost.requests == cost.writes {
        true => writes,
        false => format!("{}, {writes}", counted(cost.requests, "operation")),
    }
}

fn cluster(out: &mut String, cluster: &Cluster) -> std::fmt::Result {
    let fsync = if cluster.etcd.fsync { "fsync on" } else { "fsync OFF" };
    writeln!(out, "\ncluster")?;
    match cluster.provider {
        Provider::Local => {}
        Provider::Kind => {
            let [planes, workers] =
                ["control-plane", "worker"].map(|role| nodes(cluster, role).len());
            let nodes = match (planes, workers) {
                (1, 0) => "one node".to_owned(),
                (planes, workers) => {
                    let planes = counted(planes as u64, "control plane node");
                    format!("{planes} and {}", counted(workers as u64, "worker"))
                }
            };
            writeln!(out, "  created by kind: {nodes}")?;
        }
        Provider::K3s => {
            return writeln!(out, "  k3s in a container, with the settings of its image");
        }
        Provider::Existing => {
            let context = cluster.context.as_deref().unwrap_or_default();
            writeln!(out, "  your cluster: context {context}")?;
            if let Some(name) = &cluster.use_installed_crd {
                writeln!(out, "  uses its CRD {name}, and does not change or delete it")?;
            }
            if let Some(pods) = &cluster.worker_pods {
                let count = counted(pods.count.into(), "pod");
                writeln!(out, "  loads and watchers run in {count} of the image {}", pods.image)?;
            }
            // kab does not configure an existing cluster.
            return Ok(());
        }
    }
    let several = |count: u32, what: &str| match count {
        1 => what.to_owned(),
        count => format!("{count} x {what}"),
    };
    let disk = cluster.disk.map(|size| format!(", with a disk of {size} in memory"));
    let limit = cluster.disk_limit.map(|limit| format!(", limited to {limit}"));
    let disk: String = disk.into_iter().chain(limit).collect();
    if !cluster.datastore.is_etcd() {
        writeln!(
            out,
            "  {} through kine; in a fault, `etcd` means kine",
            cluster.datastore.title()
        )?;
    } else {
        writeln!(
            out,
            "  {}, quota {}, {fsync}{disk}{}",
            several(cluster.etcd.members, "etcd"),
            cluster.etcd.quota,
            flags(&cluster.etcd.flags)
        )?;
    }
    let component =
        |name: &str, component: &Component| format!("  {name}{}", flags(&component.flags));
    let traced = if cluster.apiserver.tracing { ", with tracing of every request" } else { "" };
    let encrypted = if cluster.apiserver.encryption { ", with encryption at rest" } else { "" };
    let audit = cluster
        .apiserver
        .audit
        .map_or(String::new(), |audit| format!(", with an audit log of level {}", audit.level()));
    let more = flags(&cluster.apiserver.flags);
    let apiserver = several(cluster.apiserver.replicas, "kube-apiserver");
    let balanced = if cluster.apiserver.load_balancer { ", behind a load balancer" } else { "" };
    writeln!(out, "  {apiserver}{balanced}{traced}{encrypted}{audit}{more}")?;
    if cluster.aggregated {
        writeln!(out, "  apiextensions-apiserver with an etcd of its own, for the CRD")?;
    }
    match &cluster.controller_manager {
        Some(manager) => writeln!(out, "{}", component("kube-controller-manager", manager)),
        None => Ok(()),
    }
}

/// Writes the system settings that differ from the defaults.
fn system(out: &mut String, spec: &Spec) -> std::fmt::Result {
    let mut lines = Vec::new();
    if let Some(Outline { group, version, kind, .. }) = spec.entity.as_ref().map(Entity::outline) {
        lines.push(format!("stores {kind} objects of {group}/{version}"));
    }
    if let Some(operator) = &spec.operator {
        lines.push(format!("runs the operator `{}`", operator.command.join(" ")));
    }
    if spec.instances > 1 {
        lines.push(format!("{} instances in parallel", spec.instances));
    }
    if spec.unique_messages {
        lines.push("no two Todos may have the same message".to_owned());
    }
    if let Some(budget) = spec.write_budget {
        lines.push(format!(
            "the webhook lets each namespace write {}/s, and {} at once",
            budget.per_second, budget.burst
        ));
    }
    if spec.stale_reads {
        lines.push("without a control plane, the gateway serves stale reads".to_owned());
    }
    if !spec.deployed_by.is_lab() {
        lines.push("deployed by the system's own operator".to_owned());
    }
    if !spec.servers.run_in.is_processes() && spec.systems.contains(&System::Conventional) {
        lines.push("PostgreSQL and NATS run in containers".to_owned());
    }
    for (defect, on) in &spec.defects.0 {
        lines.push(format!("defect {} {}", defect.name(), if *on { "ON" } else { "off" }));
    }
    if !spec.tolerated_exits.is_empty() {
        let kinds: Vec<_> = spec.tolerated_exits.iter().map(|kind| kind.name()).collect();
        lines.push(format!("processes that may exit: {}", kinds.join(", ")));
    }
    if lines.is_empty() {
        return Ok(());
    }
    writeln!(out, "\nsystem")?;
    lines.iter().try_for_each(|line| writeln!(out, "  {line}"))
}

fn flags(flags: &std::collections::BTreeMap<String, String>) -> String {
    flags.iter().map(|(name, value)| format!(" --{name}={value}")).collect()
}

/// Joins the lines of `text`, and wraps it again.
fn paragraph(text: &str, indent: &str) -> String {
    wrapped(&Vec::from_iter(text.split_whitespace()).join(" "), WIDTH, indent)
}

/// Wraps `text` only between words, so that names and options stay whole, and indents each line.
pub fn wrapped(text: &str, width: usize, indent: &str) -> String {
    let options = textwrap::Options::new(width)
        .initial_indent(indent)
        .subsequent_indent(indent)
        .word_separator(textwrap::WordSeparator::AsciiSpace)
        .word_splitter(textwrap::WordSplitter::NoHyphenation)
        .break_words(false);
    textwrap::fill(text, options)
}

/// Writes each parameter of `spec` with its value after the `--set` arguments `sets`.
fn parameters(out: &mut String, spec: &Spec, sets: &[String]) -> std::fmt::Result {
    if spec.parameters.is_empty() {
        return Ok(());
    }
    writeln!(out, "\nparameters (to change one: --set NAME=VALUE)")?;
    let rows: Vec<_> = spec
        .parameters
        .iter()
        .map(|(name, parameter)| {
            let given = crate::model::Parameter::given(name, sets);
            let value = given.map_or_else(|| display_value(&parameter.default), str::to_owned);
            (format!("{name}={value}"), &parameter.description)
        })
        .collect();
    let width = rows.iter().map(|(value, _)| value.chars().count()).max().unwrap_or(0);
    rows.iter().try_for_each(|(value, what)| writeln!(out, "  {value:width$}  {what}"))
}
