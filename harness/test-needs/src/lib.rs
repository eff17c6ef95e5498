//! Declares what a test needs from the machine, so that no test passes unnoticed by skipping.
//!
//! If a need is not met, the test prints a `SKIPPED` line and returns. If `KAB_REQUIRE` lists that need, the test fails
//! instead. Each CI job lists what it provides.

use std::env;
use std::fmt::Display;
use std::io::Write;

#[cfg(test)]
mod tests;

/// Defines [`Need`] from one row per need: variant, name in `KAB_REQUIRE`, and the text that follows "needs".
macro_rules! needs {
    ($($variant:ident, $name:literal, $description:literal;)*) => {
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Need {
            $(#[doc = $description] $variant,)*
        }

        const NAMES: &[&str] = &[$($name),*];
        const DESCRIPTIONS: &[&str] = &[$($description),*];
    };
}

needs! {
    Root, "root", "root, with the permission to mount";
    Kind, "kind", "a container engine that runs as root";
    ServerImages, "server-images", "images of PostgreSQL and NATS (`kind-config/servers-stand-in/build.sh`)";
    K3sImage, "k3s-image", "an image of k3s (`kind-config/k3s-stand-in/build.sh`)";
    NoNerdctl, "no-nerdctl", "a machine without a working `nerdctl`";
    Go, "go", "`go` on `PATH`";
    Kubectl, "kubectl", "`kubectl` on `PATH`";
    Chromium, "chromium", "Chromium on `PATH` or in `KAB_CHROMIUM`";
    DuckDb, "duckdb", "Python with pip, to install DuckDB";
    Oldest, "oldest", "time to download or build the oldest supported Kubernetes";
    Kine, "kine", "time to download or build kine";
    BothSystems, "both-systems", "time to look for each known defect in a second system";
}

impl Need {
    /// Returns what the test has found, or reports the skip with the error as its cause.
    #[must_use]
    pub fn check<T>(self, found: Result<T, impl Display>) -> Option<T> {
        let required = self.is_required();
        found.map_err(|cause| self.skip(required, &format!(": {cause}"))).ok()
    }

    /// Returns `met`, and reports the skip if it is false.
    #[must_use]
    pub fn is_met(self, met: bool) -> bool {
        let required = self.is_required();
        if !met {
            self.skip(required, "");
        }
        met
    }

    /// For a need that is named after a command: looks for the command on `PATH`.
    #[must_use]
    pub fn is_installed(self) -> bool {
        let path = env::var_os("PATH").unwrap_or_default();
        self.is_met(env::split_paths(&path).any(|folder| folder.join(self.name()).is_file()))
    }

    /// For a slow test, which runs only if `KAB_REQUIRE` lists its need.
    #[must_use]
    pub fn is_requested(self) -> bool {
        let required = self.is_required();
        if !required {
            self.skip(false, &format!("; set KAB_REQUIRE={} to run it", self.name()));
        }
        required
    }

    fn name(self) -> &'static str {
        NAMES[self as usize]
    }

    /// Reads the list in `KAB_REQUIRE`, and the need's own variable `KAB_REQUIRE_<NAME>`.
    fn is_required(self) -> bool {
        let list = env::var("KAB_REQUIRE").unwrap_or_default();
        let listed: Vec<_> = list.split([',', ' ']).filter(|name| !name.is_empty()).collect();
        for name in &listed {
            assert!(
                NAMES.contains(name),
                "KAB_REQUIRE has the unknown need {name:?}; use {NAMES:?}"
            );
        }
        let own = format!("KAB_REQUIRE_{}", self.name().to_uppercase().replace('-', "_"));
        listed.contains(&self.name()) || env::var_os(own).is_some_and(|value| value != "0")
    }

    fn skip(self, required: bool, detail: &str) {
        let reason = format!("needs {}{detail}", DESCRIPTIONS[self as usize]);
        assert!(!required, "`{}` is required, but missing: this test {reason}", self.name());
        // The test runner names each thread after its test.
        let thread = std::thread::current();
        let line = format!("SKIPPED {}: {reason}\n", thread.name().unwrap_or("a test"));
        // The test runner hides the `eprintln!` of a test that passes, but not a direct write.
        let _ = std::io::stderr().write_all(line.as_bytes());
    }
}

/// Reads the output of `docker info` or `podman info`. kab cannot reach the nodes of a rootless engine.
pub fn engine_runs_as_root(info: &str) -> bool {
    !info.lines().any(|line| ["rootless", "rootless: true"].contains(&line.trim()))
}
