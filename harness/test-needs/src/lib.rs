//! `#[needs(kind)]` declares what a test needs from the machine, so that a test that is left out shows as ignored,
//! with its reason.
//!
//! Rust's test runner cannot ignore a test once it has started, so the attribute decides when the test is compiled.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{self, Command};
use std::sync::{Mutex, PoisonError};
use std::{env, fs};

use proc_macro::TokenStream;

mod chromium;
#[cfg(test)]
mod tests;

struct Need {
    /// The name in the attribute and in `KAB_REQUIRE`.
    name: &'static str,
    /// The text that follows "needs".
    description: &'static str,
    presence: Presence,
}

/// When a test runs although `KAB_REQUIRE` does not list its need.
enum Presence {
    /// Never, because the test takes long or changes the machine.
    OnRequest,
    /// If one of these commands is on `PATH`.
    With(&'static [&'static str]),
    /// Unless this command is on `PATH`.
    Without(&'static str),
    /// If Chromium can show a page. A snap sees only some folders, and AppArmor can forbid the sandbox.
    WithBrowser,
}

const fn need(name: &'static str, description: &'static str, presence: Presence) -> Need {
    Need { name, description, presence }
}

const NEEDS: &[Need] = {
    use Presence::{OnRequest, With, WithBrowser, Without};
    &[
        need("go", "`go` on `PATH`", With(&["go"])),
        need("kubectl", "`kubectl` on `PATH`", With(&["kubectl"])),
        need("jq", "`jq` on `PATH`", With(&["jq"])),
        need(
            "chromium",
            "Chromium on `PATH` or in `KAB_CHROMIUM`, which can start its sandbox and open a file in `target/tmp`",
            WithBrowser,
        ),
        need("duckdb", "Python with pip, to install DuckDB", With(&["pip3"])),
        need("no-nerdctl", "a machine without a working `nerdctl`", Without("nerdctl")),
        need("variants", "time for further variants of a feature", OnRequest),
        need("root", "root, with the permission to mount", OnRequest),
        need("kind", "a container engine that runs as root", OnRequest),
        need(
            "server-images",
            "images of PostgreSQL and NATS (`kind-config/servers-stand-in/build.sh`)",
            OnRequest,
        ),
        need("k3s-image", "an image of k3s (`kind-config/k3s-stand-in/build.sh`)", OnRequest),
        need(
            "long-kind",
            "an engine that runs as root, and time for several kind clusters",
            OnRequest,
        ),
        need(
            "versions",
            "time to download or build the oldest and the newest supported Kubernetes",
            OnRequest,
        ),
        need("prometheus", "`prometheus` and `promtool` on `PATH`, and several minutes", OnRequest),
        need("helm", "`helm` on `PATH`", OnRequest),
        need("kine", "time to download or build kine", OnRequest),
        need("releases", "access to the sites from which kab downloads", OnRequest),
        need("nightly", "more time than the tests of each change have", OnRequest),
        need("both-systems", "time to look for each known defect in a second system", OnRequest),
    ]
};

/// Ignores the test below it unless each need is present or required. Write it above `#[test]`, with the names of the
/// needs as in `KAB_REQUIRE`: `#[needs(root, server-images)]`.
#[proc_macro_attribute]
pub fn needs(names: TokenStream, test: TokenStream) -> TokenStream {
    let names = names.to_string().replace(' ', "");
    let code = prefix(&names, &|name| env::var(name).ok())
        .unwrap_or_else(|error| format!("compile_error!({error:?});"));
    code.parse::<TokenStream>().into_iter().flatten().chain(test).collect()
}

type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Returns the code that precedes a test with the needs `names`.
fn prefix(names: &str, environment: Environment<'_>) -> Result<String, String> {
    let required = listed(&environment("KAB_REQUIRE").unwrap_or_default())?;
    let needs = listed(names)?;
    // `option_env!` makes cargo compile the test again when a variable changes.
    let variables = needs.iter().map(|need| need.variable());
    let variables = variables.chain(["KAB_REQUIRE", "KAB_CHROMIUM"].map(str::to_owned));
    let mut code: String =
        variables.map(|name| format!("const _: Option<&str> = option_env!({name:?});")).collect();
    let runs = |need: &&Need| {
        required.iter().any(|other| other.name == need.name)
            || environment(&need.variable()).is_some_and(|value| value != "0")
            || need.is_present(environment)
    };
    if let Some(Need { name, description, .. }) = needs.into_iter().find(|need| !runs(need)) {
        let reason = format!("needs {description}; set KAB_REQUIRE={name} to run it");
        code += &format!("#[ignore = {reason:?}]");
    }
    Ok(code)
}

fn listed(names: &str) -> Result<Vec<&'static Need>, String> {
    let find = |name: &str| {
        NEEDS.iter().find(|need| need.name == name).ok_or_else(|| {
            let known: Vec<_> = NEEDS.iter().map(|need| need.name).collect();
            format!("unknown need {name:?} in #[needs] or KAB_REQUIRE; use {known:?}")
        })
    };
    names.split([',', ' ']).filter(|name| !name.is_empty()).map(find).collect()
}

impl Need {
    /// Returns the name of the variable that requires only this need.
    fn variable(&self) -> String {
        format!("KAB_REQUIRE_{}", self.name.to_uppercase().replace('-', "_"))
    }

    fn is_present(&self, environment: Environment<'_>) -> bool {
        let path = environment("PATH").unwrap_or_default();
        let is_installed =
            |command: &&str| env::split_paths(&path).any(|folder| folder.join(command).is_file());
        match self.presence {
            Presence::OnRequest => false,
            Presence::WithBrowser => chromium::find(environment).is_some_and(|browser| {
                static TRIED: Mutex<BTreeMap<PathBuf, bool>> = Mutex::new(BTreeMap::new());
                let folder =
                    environment("CARGO_TARGET_TMPDIR").map_or_else(env::temp_dir, PathBuf::from);
                let mut tried = TRIED.lock().unwrap_or_else(PoisonError::into_inner);
                *tried.entry(browser).or_insert_with_key(|browser| shows_page(browser, &folder))
            }),
            Presence::With(commands) => commands.iter().any(is_installed),
            Presence::Without(command) => !is_installed(&command),
        }
    }
}

fn shows_page(browser: &Path, parent: &Path) -> bool {
    const TEXT: &str = "kab can use this browser";
    let folder = parent.join(format!("kab-browser-{}", process::id()));
    let page = folder.join("page.html");
    let headless = chromium::headless(browser, &folder);
    // A browser that hangs must not stop the compiler.
    let mut command = Command::new("timeout");
    command.args(["-s", "KILL", "60"]).arg(browser).args(headless.get_args());
    command.arg("--dump-dom").arg(format!("file://{}", page.display()));
    let output = fs::create_dir_all(&folder)
        .and_then(|()| fs::write(&page, TEXT))
        .and_then(|()| command.output());
    // A folder that remains does no harm.
    let _ = fs::remove_dir_all(&folder);
    output.is_ok_and(|output| String::from_utf8_lossy(&output.stdout).contains(TEXT))
}
