//! The load tools in the comparison, and the command line that makes each one run a task.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use crate::server::{Endpoint, SetupError};
use crate::task::{Task, dummy_token};
use crate::worker::WorkerConfig;

/// A tool in the comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tool {
    /// kab, over HTTP/2 on four connections.
    Kab,
    /// kab, over HTTP/1.1 on 32 connections.
    KabHttp1,
    /// hyper's client, with the connections of [`Self::Kab`]. It has no open loop.
    Hyper,
    /// hyper's client, with the connections of [`Self::KabHttp1`].
    HyperHttp1,
    /// nghttp2's load generator, over HTTP/2 on four connections.
    H2load,
    /// oha, over HTTP/1.1 on 32 connections.
    Oha,
    /// wrk, over HTTP/1.1 on 32 connections. Used only for reads.
    Wrk,
    /// `cgbench`, a client-go program that creates Todos.
    ClientGo,
}

/// All tools, in the order of the first round.
pub const ALL: [Tool; 8] = [
    Tool::Kab,
    Tool::Hyper,
    Tool::H2load,
    Tool::KabHttp1,
    Tool::HyperHttp1,
    Tool::Oha,
    Tool::Wrk,
    Tool::ClientGo,
];

/// The command line and environment of one run.
#[derive(Debug, Clone)]
pub struct Command {
    pub program: PathBuf,
    pub args: Vec<OsString>,
    pub env: Vec<(&'static str, OsString)>,
}

impl Tool {
    /// Returns the label in tables and JSON files: the tool, and its protocol in parentheses.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Kab => "kab (h2)",
            Self::KabHttp1 => "kab (http/1.1)",
            Self::Hyper => "hyper (h2)",
            Self::HyperHttp1 => "hyper (http/1.1)",
            Self::H2load => "h2load (h2)",
            Self::Oha => "oha (http/1.1)",
            Self::Wrk => "wrk (http/1.1)",
            Self::ClientGo => "client-go (h2)",
        }
    }

    /// Returns the name of the binary; `None` if it is a part of kab.
    const fn program(self) -> Option<&'static str> {
        match self {
            Self::Kab | Self::KabHttp1 | Self::Hyper | Self::HyperHttp1 => None,
            Self::H2load => Some("h2load"),
            Self::Oha => Some("oha"),
            Self::Wrk => Some("wrk"),
            Self::ClientGo => Some("cgbench"),
        }
    }

    /// Searches `folders` for the tool's binary. For a part of kab, returns `kab`.
    pub fn find(self, folders: &[PathBuf], kab: &Path) -> Option<PathBuf> {
        let Some(name) = self.program() else { return Some(kab.to_owned()) };
        folders.iter().map(|folder| folder.join(name)).find(|path| path.is_file())
    }

    /// Builds the command that runs `task`, or returns `None` if the tool does not support it. For
    /// kab's worker, also writes its configuration file.
    pub fn command(
        self,
        program: PathBuf,
        task: Task,
        endpoint: &Endpoint,
        round: &Round,
    ) -> Result<Option<Command>, SetupError> {
        let token = endpoint.token.clone().unwrap_or_else(dummy_token);
        let authorization = format!("Authorization: Bearer {token}");
        let os_args = |parts: &[&str]| parts.iter().map(OsString::from).collect::<Vec<_>>();
        let command = |args| Some(Command { program: program.clone(), args, env: Vec::new() });
        let client_go = |args| {
            let env = vec![("KUBECONFIG", endpoint.kubeconfig()?.into())];
            Some(Command { program: program.clone(), args, env })
        };
        Ok(match (self, task) {
            (Self::Hyper | Self::HyperHttp1, Task::Rate { .. }) => None,
            (Self::Kab | Self::KabHttp1 | Self::Hyper | Self::HyperHttp1, _) => {
                let http2 = matches!(self, Self::Kab | Self::Hyper);
                let config = WorkerConfig {
                    target: endpoint.target.clone(),
                    task,
                    http2,
                    hyper: matches!(self, Self::Hyper | Self::HyperHttp1),
                    connections: if http2 { 4 } else { 32 },
                    seed: if task.creates() { round.seed } else { 0 },
                    oplog: round.dir.join("ops.jsonl"),
                };
                let file = round.dir.join("task.json");
                serde_json::to_vec(&config)
                    .map_err(std::io::Error::from)
                    .and_then(|json| std::fs::write(&file, json))
                    .map_err(|source| SetupError::File { path: file.clone(), source })?;
                command(vec!["bench-worker".into(), "--config".into(), file.into()])
            }
            (Self::H2load, Task::Create { count, in_flight }) => {
                let streams = (in_flight / 4).max(1).to_string();
                let mut args =
                    os_args(&["-H", &authorization, "-H", "Content-Type: application/json"]);
                args.extend(["-d".into(), endpoint.body.clone().into()]);
                args.extend(os_args(&["-n", &count.to_string(), "-c", "4", "-m", &streams]));
                args.push(endpoint.url.clone().into());
                command(args)
            }
            (Self::H2load, Task::Get { count, in_flight } | Task::NullGet { count, in_flight }) => {
                let streams = (in_flight / 4).max(1).to_string();
                let url = format!("{}/{}", endpoint.url, round.existing);
                let n = count.to_string();
                command(os_args(&["-H", &authorization, "-n", &n, "-c", "4", "-m", &streams, &url]))
            }
            (Self::Oha, _) => {
                let mut args = os_args(&["--no-tui", "--insecure", "--output-format", "json"]);
                args.extend(os_args(&["-H", &authorization]));
                let creates = task.creates();
                if creates {
                    args.extend(os_args(&["-m", "POST", "-T", "application/json", "-D"]));
                    args.push(endpoint.body.clone().into());
                }
                match task {
                    Task::Create { count, in_flight }
                    | Task::Get { count, in_flight }
                    | Task::NullGet { count, in_flight } => {
                        args.extend(os_args(&[
                            "-n",
                            &count.to_string(),
                            "-c",
                            &in_flight.to_string(),
                        ]));
                    }
                    Task::Rate { per_second, seconds } => args.extend(os_args(&[
                        "-z",
                        &format!("{seconds}s"),
                        "-q",
                        &per_second.to_string(),
                        "-c",
                        "32",
                        "--latency-correction",
                    ])),
                }
                let url = if creates {
                    endpoint.url.clone()
                } else {
                    format!("{}/{}", endpoint.url, round.existing)
                };
                args.push(url.into());
                command(args)
            }
            (Self::Wrk, Task::Get { in_flight, .. } | Task::NullGet { in_flight, .. }) => {
                let url = format!("{}/{}", endpoint.url, round.existing);
                let c = in_flight.to_string();
                command(os_args(&["-H", &authorization, "-t", "1", "-c", &c, "-d", "8s", &url]))
            }
            (Self::ClientGo, Task::Create { count, in_flight }) => {
                let (n, c) = (count.to_string(), in_flight.to_string());
                let args = os_args(&["create", "-n", &n, "-c", &c]);
                client_go(args)
            }
            (Self::ClientGo, Task::Rate { per_second, seconds }) => {
                let (rate, dur) = (per_second.to_string(), format!("{seconds}s"));
                let args = os_args(&["create", "-rate", &rate, "-dur", &dur]);
                client_go(args)
            }
            _ => None,
        })
    }
}

/// The inputs that differ from run to run.
#[derive(Debug, Clone)]
pub struct Round {
    /// Folder for the files of this run.
    pub dir: PathBuf,
    /// Makes the names of the objects that kab creates unique.
    pub seed: u64,
    /// Name of an existing object, for reads.
    pub existing: String,
}
