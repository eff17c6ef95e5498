//! `kab assets`: prints the version, source and checksum of each control plane binary, after downloading or
//! building missing ones.

use kab_lab::assets::{Finder, Release};

use super::print;
use crate::args::{AssetArgs, Assets};
use crate::exit::{Exit, Failure, OrExit};
use crate::progress::StderrProgress;

pub fn run(args: &Assets) -> Result<Exit, Failure> {
    let finder = finder_for_version(&args.assets, args.kubernetes.as_deref())?;
    let found = finder.find(true, &StderrProgress::new()).or_exit(Exit::Environment)?;
    for asset in found.all() {
        let mut command = vec![asset.program.display().to_string()];
        command.extend(asset.leading_args.iter().cloned());
        print(&format!(
            "{} {}: {}\n  {}\n  sha256 {}",
            asset.name,
            asset.version,
            asset.origin,
            command.join(" "),
            asset.sha256
        ))?;
    }
    Ok(Exit::AsExpected)
}

/// Creates a finder of binaries from `--assets` and the environment.
pub fn finder(args: &AssetArgs) -> Result<Finder, Failure> {
    Finder::from_env(args.dir.clone().into_iter().collect()).or_exit(Exit::Environment)
}

/// Like [`finder`], but accepts only this minor version of Kubernetes, if one is given.
pub fn finder_for_version(args: &AssetArgs, minor: Option<&str>) -> Result<Finder, Failure> {
    let mut finder = finder(args)?;
    if let Some(release) = minor.and_then(Release::of) {
        finder.release = release;
        finder.exact = true;
    }
    Ok(finder)
}
