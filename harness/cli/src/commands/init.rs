//! `kab init`: writes a first scenario for the user's CRD or operator project.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use anyhow::Context;
use kab_scenario::init::{Draft, OperatorOptions, draft, has_definition, objects};
use serde_json::Value;

use super::{print, print_problems, problem_style};
use crate::args::Init;
use crate::exit::{Exit, Failure, OrExit};

/// The file argument that selects stdin.
const STDIN: &str = "-";

pub fn run(args: &Init) -> Result<Exit, Failure> {
    let samples = samples(args).or_exit(Exit::Usage)?;
    let args = &resolve_folder(args).or_exit(Exit::Usage)?;
    let (text, manifest) = match args.file.to_str() == Some(STDIN) {
        true => save_stdin(args)?,
        false => (read(&args.file).or_exit(Exit::Usage)?, args.file.clone()),
    };
    let first = draft(
        &args.file.display().to_string(),
        text.clone(),
        args.name.as_deref(),
        None,
        "",
        None,
        &samples,
    );
    let Ok(Draft { name, .. }) = first.inspect_err(print_problems) else { return Ok(Exit::Usage) };
    let file = args.out.clone().unwrap_or_else(|| PathBuf::from(format!("{name}.yaml")));
    if file.exists() {
        let file = file.display();
        return Err(Failure::usage(format!(
            "{file} exists already; remove it, or name another file with `--out`"
        )));
    }
    let draft = draft_scenario(args, text, &manifest, &file, &samples).or_exit(Exit::Usage)?;
    if let Some(sample) = args.sample.as_ref().filter(|_| !draft.from_sample) {
        return Err(Failure::usage(format!(
            "{} has no object of the CRD `{name}`; check its `apiVersion` and `kind`",
            sample.display()
        )));
    }
    std::fs::write(&file, &draft.text).or_exit(Exit::Environment)?;
    if !draft.has_spec {
        anstream::eprintln!(
            "the CRD defines no field of `spec`: an API server would store objects without one"
        );
    }
    if args.operator.is_some() && !draft.changes_spec {
        anstream::eprintln!(
            "kab found no field of `spec` to change; to test updates, write a change in `entity.patch`"
        );
    }
    for field in &draft.unknown {
        anstream::eprintln!("replace the value of `{field}`: the CRD has a pattern for it");
    }
    for rule in &draft.broken_rules {
        anstream::eprintln!(
            "the template breaks a rule of the CRD: {rule}; correct it, or use `--sample FILE`"
        );
    }
    anstream::eprintln!("run it with: kab run {}", file.display());
    print(&file.display().to_string())?;
    Ok(Exit::AsExpected)
}

/// Generates a scenario for a Kubebuilder project without writing it. Returns its text, and the path against
/// which its relative paths resolve.
pub fn scenario_for_project(folder: &Path) -> anyhow::Result<(String, PathBuf)> {
    if !folder.join(PROJECT).exists() {
        anyhow::bail!(
            "{} has no {PROJECT} file of Kubebuilder; write a scenario with `kab init CRD --operator \
             COMMAND`, and name it instead",
            folder.display()
        );
    }
    let args = Init { file: folder.to_owned(), ..Init::default() };
    let (samples, args) = (samples(&args)?, resolve_folder(&args)?);
    let (text, file) = (read(&args.file)?, folder.join("operator.yaml"));
    Ok((draft_scenario(&args, text, &args.file, &file, &samples)?.text, file))
}

fn read(file: &Path) -> anyhow::Result<String> {
    kab_scenario::read_manifests(file).map_err(unreadable)
}

fn read_objects(file: &Path) -> anyhow::Result<Vec<Value>> {
    objects(&file.display().to_string(), read(file)?)
        .map_err(|problems| anyhow::anyhow!("{}", problems.render(problem_style())))
}

/// Returns the objects in `--sample`, or else the samples of a project. In a folder, files that are not
/// YAML are skipped.
fn samples(args: &Init) -> anyhow::Result<Vec<Value>> {
    let folder = match &args.sample {
        Some(file) if !file.is_dir() => return read_objects(file),
        Some(folder) => folder.clone(),
        None => args.file.join(SAMPLES),
    };
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut files: Vec<_> = entries.map(|entry| entry.path()).collect();
    files.sort();
    Ok(files.iter().flat_map(|file| read_objects(file).unwrap_or_default()).collect())
}

/// Generates the scenario that will be written to `file`. `text` is the content of the CRD file `manifest`.
fn draft_scenario(
    args: &Init,
    text: String,
    manifest: &Path,
    file: &Path,
    samples: &[Value],
) -> anyhow::Result<Draft> {
    let words = |command: &String| {
        shlex::split(command).filter(|words| !words.is_empty()).with_context(|| {
            format!("`--operator {command}` is empty or has an open quote; write it as in a shell")
        })
    };
    let operator = args.operator.as_ref().map(words).transpose()?.map(|command| OperatorOptions {
        command,
        manifests: args.manifests.iter().map(|path| relative(path, file)).collect(),
        ready: args.ready.clone(),
    });
    let (source, name) = (args.file.display().to_string(), args.name.as_deref());
    let scenario_name =
        file.file_stem().and_then(OsStr::to_str).filter(|name| is_scenario_name(name));
    let manifest = relative(manifest, file);
    let draft = draft(&source, text, name, scenario_name, &manifest, operator.as_ref(), samples);
    draft.map_err(|problems| anyhow::anyhow!("{problems}"))
}

fn is_scenario_name(name: &str) -> bool {
    let plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    name.chars().all(plain) && !name.starts_with('-') && !name.ends_with('-')
}

// The layout of a Kubebuilder or Operator SDK project.
const PROJECT: &str = "PROJECT";
const CRDS: &str = "config/crd/bases";
const SAMPLES: &str = "config/samples";
const RBAC: &str = "config/rbac";
/// All manifests, with names and webhooks as they are deployed.
const DEFAULT_OVERLAY: &str = "config/default";
const MANAGER: &str = "bin/manager";

/// If `args.file` is a folder, replaces it with the CRD file in it. For a project, also fills in the operator
/// and its manifests.
fn resolve_folder(args: &Init) -> anyhow::Result<Init> {
    let (mut args, folder) = (args.clone(), &args.file);
    let is_project = folder.join(PROJECT).exists();
    let needs_operator = args.ready.is_some() || !args.manifests.is_empty();
    if needs_operator && args.operator.is_none() && !is_project {
        anyhow::bail!("`--ready` and `--manifests` need an operator; add `--operator COMMAND`");
    }
    if !folder.is_dir() {
        return Ok(args);
    }
    let crds = if is_project { folder.join(CRDS) } else { folder.clone() };
    let mut files: Vec<PathBuf> = std::fs::read_dir(&crds)
        .map_err(|error| {
            let is_missing = error.kind() == std::io::ErrorKind::NotFound;
            let advice = if is_missing { "; run `make manifests` first" } else { "" };
            let message = format!("cannot read {}: {error}{advice}", crds.display());
            anyhow::Error::new(error).context(message)
        })?
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|file| {
            let text = kab_scenario::read_manifests(file).unwrap_or_default();
            has_definition(text, args.name.as_deref())
        })
        .collect();
    files.sort();
    if files.len() > 1
        && args.name.is_none()
        && let Some(kind) = first_controlled_kind(folder)
    {
        anstream::eprintln!(
            "the project has several CRDs, and kab tests {kind}; select another with `kab init {} --name KIND`",
            folder.display()
        );
        return resolve_folder(&Init { name: Some(kind), ..args });
    }
    let names: Vec<_> = files.iter().map(|file| file.display().to_string()).collect();
    args.file = match &files[..] {
        [file] => file.clone(),
        [] => anyhow::bail!("no file in {} has the CRD; name the file", crds.display()),
        _ if is_project => anyhow::bail!(
            "the project has several CRDs; select one with `kab init {} --name KIND`: {}",
            folder.display(),
            names.join(", ")
        ),
        _ => anyhow::bail!("several files have CRDs; name one of them: {}", names.join(", ")),
    };
    if is_project && args.operator.is_none() {
        let manager = folder.join(MANAGER).display().to_string();
        args.operator = Some(format!("{} {{args}}", shlex::try_quote(&manager)?));
        let all = folder.join(DEFAULT_OVERLAY);
        args.manifests.extend(if all.is_dir() { vec![all] } else { vec![crds, folder.join(RBAC)] });
    }
    Ok(args)
}

/// Returns the first kind for which the project in `folder` has a CRD and a controller.
fn first_controlled_kind(folder: &Path) -> Option<String> {
    let project = read_objects(&folder.join(PROJECT)).ok()?.pop()?;
    let has_controller = |one: &Value| one["controller"] == true || one["controllers"].is_array();
    let mut resources = project["resources"].as_array()?.iter();
    let found = resources.find(|one| one["api"].is_object() && has_controller(one))?;
    found["kind"].as_str().map(str::to_owned)
}

fn unreadable(problem: kab_scenario::Problem) -> anyhow::Error {
    anyhow::anyhow!("{}", kab_scenario::Problems::from(problem).render(problem_style()))
}

/// Reads the CRD from stdin and saves it, because a scenario refers to its CRD by path.
fn save_stdin(args: &Init) -> Result<(String, PathBuf), Failure> {
    let text = read(Path::new("/dev/stdin")).or_exit(Exit::Usage)?;
    let scenario = args.out.as_deref().unwrap_or(Path::new("crd.yaml"));
    let file = match &args.out {
        Some(_) => scenario.with_extension("crd.yaml"),
        None => scenario.to_owned(),
    };
    if file.exists() {
        return Err(Failure::usage(format!(
            "{} exists already; choose other names with `--out NAME.yaml`",
            file.display()
        )));
    }
    std::fs::write(&file, &text).or_exit(Exit::Environment)?;
    Ok((text, file))
}

/// Returns the path of `file` relative to the folder of `scenario`.
fn relative(file: &Path, scenario: &Path) -> String {
    let full = |path: &Path| std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let (file, scenario) = (full(file), full(scenario));
    let folder = scenario.parent().unwrap_or(Path::new("/"));
    let shared = folder.components().zip(file.components()).take_while(|(a, b)| a == b).count();
    let up = folder.components().skip(shared).map(|_| "..");
    let down = file.components().skip(shared).map(|part| part.as_os_str());
    up.map(OsStr::new).chain(down).collect::<PathBuf>().display().to_string()
}
