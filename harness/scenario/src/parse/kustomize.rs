//! Builds folders of manifests with kustomize, as `kubectl apply -k` does.

use std::io::ErrorKind;
use std::path::Path;
use std::process::{Command, Stdio};

/// The file names that mark a kustomization.
const FILES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

/// Commands to try, in this order. Go downloads and compiles kustomize once.
const PROGRAMS: [&[&str]; 3] = [
    &["kustomize", "build"],
    &["kubectl", "kustomize"],
    &["go", "run", "sigs.k8s.io/kustomize/kustomize/v5@v5.8.1", "build"],
];

/// Returns the folder to build, if `path` is a kustomization file or a folder that contains one.
pub fn folder(path: &Path) -> Option<&Path> {
    if FILES.iter().any(|file| path.ends_with(file)) && path.is_file() {
        let parent = path.parent().filter(|parent| !parent.as_os_str().is_empty());
        return Some(parent.unwrap_or(Path::new(".")));
    }
    FILES.iter().any(|file| path.join(file).is_file()).then_some(path)
}

/// Returns the manifests of `folder` as YAML.
///
/// # Errors
/// Returns kustomize's stderr, or a message that none of the programs is installed.
pub fn build(folder: &Path) -> Result<String, String> {
    for command in PROGRAMS {
        // Go prints its download progress to stderr; show it immediately.
        let messages = if command[0] == "go" { Stdio::inherit() } else { Stdio::piped() };
        let run =
            Command::new(command[0]).args(&command[1..]).arg(folder).stderr(messages).output();
        match run {
            Ok(output) if output.status.success() => {
                return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
            }
            Ok(output) => return Err(String::from_utf8_lossy(&output.stderr).trim().to_owned()),
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(format!("cannot run {}: {error}", command[0])),
        }
    }
    Err("this machine has none of `kustomize`, `kubectl` and `go`; install one of them".to_owned())
}
