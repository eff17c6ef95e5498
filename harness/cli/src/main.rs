//! The `kab` binary: parses the command line, and calls the matching module in [`commands`].

mod args;
mod commands;
mod exit;
#[cfg(target_env = "gnu")]
mod nss;
mod open_files;
mod progress;
#[cfg(test)]
mod reference;
mod signals;

use std::process::ExitCode;

use clap::Parser;
use kab_evidence::error::with_causes;

use args::{Cli, Command};
use exit::{Exit, Failure};

fn main() -> ExitCode {
    #[cfg(target_env = "gnu")]
    nss::ignore_host_modules();
    kab_scenario::built_in::install(include!(concat!(env!("OUT_DIR"), "/built_in.rs")));
    let cli = Cli::parse();
    init_logging(&cli);
    progress::set_verbose(cli.verbose > 0);
    open_files::raise_limit();
    match dispatch(cli.command) {
        Ok(exit) => exit.into(),
        Err(Failure { exit, error }) => {
            anstream::eprintln!("kab: {}", with_causes(&*error));
            exit.into()
        }
    }
}

fn dispatch(command: Command) -> Result<Exit, Failure> {
    match command {
        Command::List(args) => commands::list::run(&args),
        Command::Init(args) => commands::init::run(&args),
        Command::Inspect(args) => commands::inspect::run(&args),
        Command::Run(args) => commands::run::run(&args),
        Command::Resume(args) => commands::resume::run(&args),
        Command::Report(args) => commands::report::run(&args),
        Command::Publish(args) => commands::publish::run(&args),
        Command::Compare(args) => commands::compare::run(&args),
        Command::History(args) => commands::history::run(&args),
        Command::Export(args) => commands::export::run(&args),
        Command::Up(args) => commands::up_down::up(&args),
        Command::Hold(args) => commands::up_down::hold(&args),
        Command::Down(args) => commands::up_down::down(&args),
        Command::Clean(args) => commands::clean::run(&args),
        Command::Calibrate(args) => commands::calibrate::run(&args),
        Command::Assets(args) => commands::assets::run(&args),
        Command::Schema { of } => commands::schema::run(of),
        Command::Completions { shell } => commands::completions::run(shell),
        Command::App { name, config } => commands::app::run(&name, &config),
        Command::Worker { connect, listen } => commands::worker::run(connect, listen),
        Command::StartContainer => commands::start_container::run(),
        Command::Bench(args) => commands::bench::run(&args),
        Command::BenchWorker { config } => commands::bench::worker(&config),
    }
}

/// Logs warnings to stderr, or more with `-v` or `RUST_LOG`. Warnings of the kube clients are off by default,
/// because scenarios break connections on purpose. The log of a kept system also has the restarts of its pods.
fn init_logging(cli: &Cli) {
    let default = [
        "warn,kube_client=error,kube_runtime=error",
        "info,async_nats=warn,tokio_postgres=warn",
        "debug",
    ];
    let mut default = default[usize::from(cli.verbose.min(2))].to_owned();
    if matches!(cli.command, Command::Hold(_)) {
        default += ",kab::restarts=info";
    }
    let filter = tracing_subscriber::EnvFilter::try_from_default_env()
        .unwrap_or_else(|_| tracing_subscriber::EnvFilter::new(default));
    tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        .with_ansi(progress::use_colours())
        .init();
}
