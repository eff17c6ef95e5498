//! Removes the names of this machine's folders from published files.

/// Makes paths below `suite` relative, and replaces home folders with `~` and the temporary folder with `$TMPDIR`.
pub(super) fn redact_paths(text: &str, suite: &str) -> String {
    let text = strip_run_prefixes(&text.replace(&format!("{suite}/"), ""));
    let mut parts = text.split("/home/");
    let mut out = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let rest = part.find(|c: char| !c.is_alphanumeric() && !"-_.".contains(c));
        out.push('~');
        out.push_str(&part[rest.unwrap_or(part.len())..]);
    }
    out.replace("/root/", "~/").replace("/var/tmp/", "$TMPDIR/")
}

/// Strips the absolute prefix from paths of the form `RUN/cells/`. The suite may have been moved since it ran.
fn strip_run_prefixes(text: &str) -> String {
    const CELLS: &str = "/cells/";
    let Some((before, rest)) = text.rsplit_once(CELLS) else { return text.to_owned() };
    let parts = before.split(CELLS).map(|part| {
        let path = part.rsplit(|c: char| c.is_whitespace() || "\"'=>(;".contains(c)).next();
        let path = path.unwrap_or_default();
        match path.rsplit_once('/') {
            Some((folder, run)) if folder.starts_with('/') => {
                format!("{}{run}", &part[..part.len() - path.len()])
            }
            _ => part.to_owned(),
        }
    });
    parts.chain([rest.to_owned()]).collect::<Vec<_>>().join(CELLS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn home_folders_are_not_published() {
        let page = "--cert=/home/ann.b/.cache/kab/x --key=/root/y, \"/home/c\" and /usr/home";
        let without = |page| redact_paths(page, "/srv/nightly");
        assert_eq!(without(page), "--cert=~/.cache/kab/x --key=~/y, \"~\" and /usr/home");
        assert_eq!(without("-D /var/tmp/kab-run-1/data"), "-D $TMPDIR/kab-run-1/data");
        assert_eq!(
            without("--log=/srv/nightly/quickstart/audit.log"),
            "--log=quickstart/audit.log"
        );
        // The suite was moved after the run.
        let moved = "--log=/srv/old/quickstart/cells/naive/a.log, quickstart/cells/b and /srv/c";
        let left = "--log=quickstart/cells/naive/a.log, quickstart/cells/b and /srv/c";
        assert_eq!(without(moved), left);
    }
}
