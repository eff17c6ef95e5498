//! A system from `kab up --system`, which tests use through a shell, as a user does.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use kab_evidence::clock::Mono;

use super::{Sandbox, files_below};

const TIMEOUT: Duration = Duration::from_secs(240);

/// Repeats `check` until it succeeds.
#[track_caller]
pub fn eventually(mut check: impl FnMut() -> Result<(), String>) {
    let start = Mono::now();
    while let Err(problem) = check() {
        assert!(Mono::now().since(start) < TIMEOUT, "{problem}");
        std::thread::sleep(Duration::from_millis(300));
    }
}

/// A shell that keeps its exported variables, and is used for the system `name`. The system is deleted also if the
/// test fails.
pub struct Terminal<'a> {
    sandbox: &'a Sandbox,
    name: &'a str,
}

impl<'a> Terminal<'a> {
    pub fn open(sandbox: &'a Sandbox, name: &'a str) -> Self {
        let binaries = Path::new(env!("CARGO_BIN_EXE_kab")).parent().unwrap().display();
        let variables = format!(
            "export PATH={binaries}:$PATH KAB_STATE=$PWD/state KUBECONFIG=$PWD/own.kubeconfig \
             KUBECACHEDIR=$PWD/cache KAB_GATEWAY= KAB_LOGS= no_proxy='*' GOGC=400"
        );
        fs::write(sandbox.path().join(format!("{name}.env")), variables).unwrap();
        Self { sandbox, name }
    }

    /// Returns stdout and stderr together, as an error if the command fails.
    pub fn run(&self, command: &str) -> Result<String, String> {
        let name = self.name;
        // The command may change the folder, and the variables must not end up there.
        let save = format!("cd $sandbox; export -p > {name}.env");
        let script =
            format!("exec 2>&1; sandbox=$PWD; . ./{name}.env; trap '{save}' EXIT\n{command}");
        let mut bash = Command::new("bash");
        bash.args(["-eo", "pipefail", "-c", &script]).current_dir(self.sandbox.path());
        let output = bash.stdin(Stdio::null()).output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        if output.status.success() { Ok(text) } else { Err(text) }
    }

    /// Waits until the gateway stores a new Todo, and the subscriber receives it.
    #[track_caller]
    pub fn assert_serves(&self) {
        let mut id = String::new();
        eventually(|| {
            let code = Mono::now().nanos();
            let todo =
                format!(r#"{{"code":"t{code}","message":"m","when":"2030-01-01T09:00:00Z"}}"#);
            let created =
                self.run(&format!("curl -fsS -m 60 $KAB_GATEWAY/api/todo -d '{todo}'"))?;
            id = serde_json::from_str::<serde_json::Value>(&created).unwrap()["id"].to_string();
            Ok(())
        });
        eventually(|| self.run(&format!("grep '{id}' $KAB_LOGS/notifications.log")).map(drop));
    }

    pub fn folder(&self) -> PathBuf {
        self.sandbox.path().join("state/labs").join(self.name)
    }

    /// Makes a log and a file of spans too large, and checks that kab empties only what it must.
    pub fn assert_files_are_limited(&self) {
        let logs = self.folder().join("logs");
        let bytes = |path: &Path| fs::metadata(path).unwrap().len();
        fs::write(logs.join("small.log"), "stays").unwrap();
        let large =
            [logs.join("notifications.log"), files_below(&self.folder().join("spans")).remove(0)];
        for path in &large {
            File::options().append(true).open(path).unwrap().set_len(60_000_000).unwrap();
        }
        let all_emptied = || match large.iter().find(|path| bytes(path) > 1_000_000) {
            Some(path) => Err(format!("{} is still large", path.display())),
            None => Ok(()),
        };
        eventually(all_emptied);
        self.assert_serves();
        all_emptied().unwrap();
        assert_eq!(bytes(&logs.join("notifications.log.1")), 1_000_000);
        assert_eq!(bytes(&logs.join("small.log")), 5);
    }
}

impl Drop for Terminal<'_> {
    fn drop(&mut self) {
        self.sandbox.output(&["down", "--name", self.name]);
    }
}
