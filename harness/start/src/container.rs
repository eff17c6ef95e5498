//! Tells the users of other systems than Linux how to run kab, before its build fails in a dependency.

/// Returns the commands that run kab with `args` in a container, or `None` on Linux.
pub fn advice(os: &str, arch: &str, args: impl Iterator<Item = String>) -> Option<String> {
    let quoted =
        |arg: String| match arg.chars().all(|c| c.is_ascii_alphanumeric() || "-_./=:,".contains(c))
        {
            true => arg,
            false => format!("'{arg}'"),
        };
    let args = Vec::from_iter(args.map(quoted)).join(" ");
    (os != "linux").then(|| {
        format!(
            r#"kab needs Linux, because it reads /proc. On this system, run it in a container with Docker or Podman.
Give its virtual machine 6 GiB of memory; colima and Podman have only 2 GiB by default.
In this folder, build the image once, and then run your command in it:

  docker run --rm -v "${{PWD}}:/src" -w /src -e CARGO_TARGET_DIR=/tmp/target docker.io/library/rust:1 bash release/build.sh
  docker build -f release/Containerfile -t kab target/dist/kab-{arch}-unknown-linux-gnu
  docker run --rm -v kab-cache:/cache -v "${{PWD}}/reports:/reports" kab {args}

The report appears in reports/. For kind, for your own files, and for `kab inspect` with a kubeconfig, see
docs/installation.md#macos-and-windows."#
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_other_systems_get_the_commands_of_the_manual() {
        let on = |os| advice(os, "aarch64", ["run", "quickstart"].map(str::to_owned).into_iter());
        assert_eq!(on("linux"), None);
        for text in ["macos", "windows"].map(|os| on(os).unwrap()) {
            let commands = Vec::from_iter(text.lines().filter_map(|line| line.strip_prefix("  ")));
            let manual = include_str!("../../../docs/installation.md");
            assert!(
                commands.len() == 3 && commands.iter().all(|one| manual.contains(one)),
                "{text}"
            );
        }
    }
}
