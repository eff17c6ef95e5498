//! `kab up` and `kab down`: start and stop a cluster that outlives the command.
//!
//! kab's child processes exit with their parent, so `kab up` starts `kab hold` in the background to own them.

mod addresses;
mod gateway;
mod system;

use std::ffi::OsString;

use kab_evidence::controllers;
use kab_lab::kind::Kind;
use kab_lab::local::{ComponentSpec, Local, LocalSpec};
use kab_lab::process::Supervisor;
use kab_lab::progress::Progress;
use kab_lab::state::{DownOutcome, Labs, ShutdownListener, ShutdownReason, start_keeper};
use kab_scenario::model::{Cluster, KindConfig, Minor, Provider};

use super::assets::finder_for_version;
use super::block_on;
use super::print;
use crate::args::{Down, Up, UpProvider};
use crate::exit::{Exit, Failure, OrExit};
use crate::progress::StderrProgress;

impl Up {
    /// Returns the options that select the system and the cluster, without those that have their default.
    fn options(&self) -> Vec<OsString> {
        let options: [(&str, Option<OsString>); 7] = [
            ("--system", self.system.map(|system| system.name().into())),
            ("--provider", (self.provider == UpProvider::Kind).then(|| "kind".into())),
            ("--workers", (self.workers > 0).then(|| self.workers.to_string().into())),
            ("--kubernetes", self.kubernetes.as_ref().map(Into::into)),
            ("--node-image", self.node_image.as_ref().map(Into::into)),
            ("--kind-config", self.kind_config.as_ref().map(Into::into)),
            ("--assets", self.assets.dir.as_ref().map(Into::into)),
        ];
        options
            .into_iter()
            .filter_map(|(name, value)| Some([name.into(), value?]))
            .flatten()
            .collect()
    }

    fn hold_args(&self) -> Vec<OsString> {
        [vec!["hold".into(), "--name".into(), self.name.clone().into()], self.options()].concat()
    }

    /// Returns `kab up` or `kab down` for this cluster, as a user would type it.
    fn command(&self, verb: &str) -> String {
        match self.name.as_str() {
            "default" => format!("kab {verb}"),
            name => format!("kab {verb} --name {name}"),
        }
    }
}

/// Starts `kab hold` in the background, and returns when the cluster is ready.
pub fn up(args: &Up) -> Result<Exit, Failure> {
    let labs = Labs::from_env().or_exit(Exit::Environment)?;
    let has_node_options =
        args.workers > 0 || args.node_image.is_some() || args.kind_config.is_some();
    if has_node_options && args.provider == UpProvider::Local {
        return Err(Failure::usage("only a kind cluster has nodes; add `--provider kind`"));
    }
    if let Some(system) = args.system {
        return system::up(args, system, &labs);
    }
    if let Ok(Some(lab)) = labs.find(&args.name)
        && lab.held
        && let Some(record) = lab.system()
    {
        return Err(system::name_in_use(args, &record));
    }
    let progress = StderrProgress::new();
    if args.provider == UpProvider::Local {
        // Downloads and builds take minutes, so do them here, where the user sees the progress.
        let finder = finder_for_version(&args.assets, args.kubernetes.as_deref())?;
        finder.find(true, &progress).or_exit(Exit::Environment)?;
    }
    let program = std::env::current_exe().or_exit(Exit::Environment)?;
    progress.status(match args.provider {
        UpProvider::Local => "starting etcd, kube-apiserver and kube-controller-manager",
        UpProvider::Kind => "creating a kind cluster; this takes about a minute",
    });
    let keeper = start_keeper(&program, args.hold_args(), &labs.keeper_log(&args.name))
        .or_exit(Exit::Environment)?;
    progress.status(&format!(
        "control plane {:?} is ready; it runs until process {} exits",
        args.name, keeper.pid
    ));
    let kubeconfig =
        kab_cluster::client::read(keeper.ready_line.as_ref()).or_exit(Exit::Environment)?;
    progress
        .status(&format!("its context is {:?}", kubeconfig.current_context.unwrap_or_default()));
    anstream::eprintln!(
        "\n  export KUBECONFIG={}\n  {}\n",
        keeper.ready_line,
        args.command("down")
    );
    print(&keeper.ready_line)?;
    Ok(Exit::AsExpected)
}

/// `kab hold`: runs the control plane until a signal arrives or a component exits.
pub fn hold(args: &Up) -> Result<Exit, Failure> {
    if let Some(system) = args.system {
        return system::hold(args, system);
    }
    if args.provider == UpProvider::Kind {
        return hold_kind(args);
    }
    let labs = Labs::from_env().or_exit(Exit::Environment)?;
    let progress = StderrProgress::new();
    let finder = finder_for_version(&args.assets, args.kubernetes.as_deref())?;
    let assets = finder.find(true, &progress).or_exit(Exit::Environment)?;
    block_on(async {
        let mut shutdown = ShutdownListener::new().or_exit(Exit::Environment)?;
        let dir = labs.create(Some(&args.name)).or_exit(Exit::Environment)?;
        let supervisor = Supervisor::new().or_exit(Exit::Environment)?;
        let mut deaths = supervisor.deaths();
        // Deleting a namespace and enforcing a quota need the controller manager.
        let flags = [("controllers".to_owned(), controllers::with_quota())].into();
        let controller_manager = Some(ComponentSpec { flags });
        let spec = LocalSpec { controller_manager, ..LocalSpec::default() };
        let local = Local::start(&spec, &assets, dir.path(), &supervisor, &progress)
            .await
            .or_exit(Exit::Environment)?;
        local.record_in(&dir).or_exit(Exit::Environment)?;
        print(&format!("{}", local.kubeconfig().display()))?;
        match shutdown.wait(&mut deaths).await {
            ShutdownReason::Signal(name) => progress.status(&format!("{name}: stopping")),
            ShutdownReason::Death(death) => {
                progress.status(&format!("{} exited unexpectedly: {}", death.name, death.exit));
            }
        }
        local.stop().await;
        Ok(Exit::AsExpected)
    })
}

/// Runs a kind cluster until a signal arrives. The components in its nodes are not monitored.
fn hold_kind(args: &Up) -> Result<Exit, Failure> {
    let labs = Labs::from_env().or_exit(Exit::Environment)?;
    let config = args.kind_config.as_ref().map(|file| {
        let text = super::read_user_file(file)?;
        match kab_scenario::parse_yaml(&file.display().to_string(), text) {
            Ok(serde_json::Value::Object(config)) => Ok(KindConfig(config)),
            Ok(_) => Err(anyhow::anyhow!("{} is not a valid kind configuration", file.display())),
            Err(problems) => Err(anyhow::anyhow!("{}", problems.render(super::problem_style()))),
        }
        .or_exit(Exit::Usage)
    });
    let cluster = Cluster {
        provider: Provider::Kind,
        workers: args.workers,
        kubernetes: args.kubernetes.as_deref().and_then(Minor::from_name),
        image: args.node_image.clone(),
        kind: config.transpose()?,
        ..Cluster::default()
    };
    block_on(async {
        let mut shutdown = ShutdownListener::new().or_exit(Exit::Environment)?;
        let dir = labs.create(Some(&args.name)).or_exit(Exit::Environment)?;
        let supervisor = Supervisor::new().or_exit(Exit::Environment)?;
        let (evidence, logs) = (dir.path().join("evidence"), dir.path().join("logs"));
        let spec = kab_runner::kind_spec(&cluster, evidence, logs).or_exit(Exit::Environment)?;
        let progress = StderrProgress::new();
        let creation = Kind::create(&spec, &dir, &supervisor, &progress);
        let mut deaths = supervisor.deaths();
        let kind = tokio::select! {
            kind = creation => kind.or_exit(Exit::Environment)?,
            _ = shutdown.wait(&mut deaths) => return Ok(Exit::Interrupted),
        };
        dir.record_cluster(&kind.server(), kind.kubeconfig()).or_exit(Exit::Environment)?;
        print(&format!("{}", kind.kubeconfig().display()))?;
        shutdown.wait(&mut deaths).await;
        Ok(Exit::AsExpected)
    })
}

/// Stops the named cluster, or removes its files if it is no longer running.
pub fn down(args: &Down) -> Result<Exit, Failure> {
    let labs = Labs::from_env().or_exit(Exit::Environment)?;
    match labs.down(&args.name).or_exit(Exit::Environment)? {
        DownOutcome::Stopped { .. } => anstream::eprintln!("stopped {:?}", args.name),
        DownOutcome::Leftover { .. } => {
            anstream::eprintln!("{:?} was not running; removed its files", args.name);
        }
    }
    Ok(Exit::AsExpected)
}
