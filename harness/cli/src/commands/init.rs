//! `kab init`: writes a first scenario for the user's CRD or operator project.

use std::ffi::OsStr;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::Context;
use kab_scenario::init::{Draft, Files, OperatorOptions, draft, has_definition, kustomized};
use kab_scenario::model::is_role_or_binding;
use kab_scenario::{ObjectInFile, Problems, crd_folder, read_objects, read_valid_files};
use serde_json::Value;

use super::{init_list, print, print_problems, problem_style, sample_notes};
use crate::args::Init;
use crate::exit::{Exit, Failure, OrExit};

/// The file argument that selects stdin.
const STDIN: &str = "-";

pub fn run(args: &Init) -> Result<Exit, Failure> {
    let (samples, given) = (samples(args).or_exit(Exit::Usage)?, &args.file);
    if args.list {
        return list(given, &samples);
    }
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
        Files::default(),
        args.operator.is_some().then(OperatorOptions::default).as_ref(),
        &[],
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
    if let Some(sample) = args.sample.as_ref().filter(|_| draft.sample.is_none()) {
        return Err(Failure::usage(format!(
            "{} has no object of the CRD `{name}`; check its `apiVersion` and `kind`",
            sample.display()
        )));
    }
    save(&file, &draft.text)?;
    if let Some(sample) = &draft.sample {
        sample_notes::print(sample, args.operator.is_some());
    }
    report_missing_sample(given, &draft, &samples);
    if !draft.keeps_content {
        anstream::eprintln!(
            "the CRD's schema defines no fields for data outside of `status`, so an API server drops whatever you write \
             into `spec`; the template has only metadata"
        );
    }
    if draft.restricts_names {
        anstream::eprintln!(
            "the CRD demands a certain name, so an API server rejects the objects that kab creates; to test more than \
             RBAC, remove that rule from a copy of the CRD"
        );
    }
    if args.operator.is_some() && !draft.changes_spec {
        anstream::eprintln!(
            "kab found no field of `spec` to change; to test updates, write a change in `entity.patch`"
        );
    }
    report_wrong_values(&draft);
    let file = file.display().to_string();
    let argument = shlex::try_quote(&file).or_exit(Exit::Usage)?;
    anstream::eprintln!("run it with: kab run {argument}");
    anstream::eprintln!(
        "to find where it breaks, use your own numbers in: kab run suite:your-crd --crd {argument} \
         --set objects=2000 --set watchers=20"
    );
    print(&file)?;
    Ok(Exit::AsExpected)
}

fn list(path: &Path, samples: &[ObjectInFile]) -> Result<Exit, Failure> {
    let overlay = path.join(DEFAULT_OVERLAY);
    let path = match path.to_str() {
        Some(STDIN) => Path::new("/dev/stdin"),
        _ if path.join(PROJECT).exists() => &overlay,
        _ => path,
    };
    let objects =
        read_objects(path).map_err(|problems| rendered(&problems)).or_exit(Exit::Usage)?;
    for crd in init_list::crds(&objects, samples) {
        print(&serde_json::json!(crd).to_string())?;
    }
    Ok(Exit::AsExpected)
}

fn report_wrong_values(draft: &Draft) {
    for field in &draft.unknown {
        anstream::eprintln!("replace the value of `{field}`: the CRD has a pattern for it");
    }
    for rule in &draft.broken_rules {
        anstream::eprintln!(
            "the template breaks a rule of the CRD: {rule}; correct it, or use `--sample FILE`"
        );
    }
}

fn report_missing_sample(project: &Path, draft: &Draft, samples: &[ObjectInFile]) {
    if project.join(PROJECT).exists() && draft.sample.is_none() {
        let found = if samples.is_empty() { "no sample" } else { "no usable sample of this CRD" };
        anstream::eprintln!(
            "kab found {found} in {}, and made the template from the schema; if the operator needs real values, use \
             `kab init {} --sample FILE`",
            project.join(SAMPLES).display(),
            project.display()
        );
    }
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
    if operator_binary(folder).is_none() {
        anyhow::bail!("{}, and name the new scenario instead", no_binary(folder));
    }
    let args = Init { file: folder.to_owned(), ..Init::default() };
    let (samples, args) = (samples(&args)?, resolve_folder(&args)?);
    let (text, file) = (read(&args.file)?, folder.join("operator.yaml"));
    let draft = draft_scenario(&args, text, &args.file, &file, &samples)?;
    report_missing_sample(folder, &draft, &samples);
    Ok((draft.text, file))
}

/// Generates a scenario for the only CRD at `path`, like [`scenario_for_project`].
pub fn scenario_for_crd(path: &Path) -> anyhow::Result<(String, PathBuf)> {
    let args = Init { file: path.to_owned(), ..Init::default() };
    let samples = samples(&args)?;
    let args = resolve_folder(&args)?;
    let file = PathBuf::from("scenario.yaml");
    let draft = draft_scenario(&args, read(&args.file)?, &args.file, &file, &samples)?;
    if !draft.unknown.is_empty() || !draft.broken_rules.is_empty() {
        anstream::eprintln!(
            "if the API server rejects the objects, run `kab init {}`, and:",
            path.display()
        );
        report_wrong_values(&draft);
    }
    Ok((draft.text, file))
}

/// Reads the file with the CRD, or builds it with kustomize.
fn read(file: &Path) -> anyhow::Result<String> {
    let built = kustomized(file).map(|built| built.map(|source| source.text().to_owned()));
    let text = built.unwrap_or_else(|| kab_scenario::read_manifests(file));
    text.map_err(|problem| rendered(&problem.into()))
}

/// Returns the objects in `--sample`, or else the samples of a project. If a folder has valid and
/// invalid files, the invalid ones are skipped.
fn samples(args: &Init) -> anyhow::Result<Vec<ObjectInFile>> {
    let Some(path) = &args.sample else { return Ok(read_valid_files(&args.file.join(SAMPLES))) };
    match read_objects(path) {
        Ok(found) if path.is_dir() => Ok(found.into_iter().chain(read_valid_files(path)).collect()),
        read => read.or_else(|problems| {
            let found = read_valid_files(path);
            if found.is_empty() { Err(rendered(&problems)) } else { Ok(found) }
        }),
    }
}

/// Generates the scenario that will be written to `file`. `text` is the content of the CRD file `manifest`.
fn draft_scenario(
    args: &Init,
    text: String,
    manifest: &Path,
    file: &Path,
    samples: &[ObjectInFile],
) -> anyhow::Result<Draft> {
    let words = |command: &String| {
        shlex::split(command).filter(|words| !words.is_empty()).context(
            "the command after `--operator` is empty or has an open quote; write it as in a shell",
        )
    };
    let manifests = Vec::from_iter(args.manifests.iter().map(|path| relative(path, file)));
    if args.operator.is_none() {
        args.manifests.iter().try_for_each(|path| check_roles(path))?;
    }
    let operator = args.operator.as_ref().map(words).transpose()?.map(|command| OperatorOptions {
        command,
        manifests: manifests.clone(),
        ready: args.ready.clone(),
    });
    let (source, name) = (args.file.display().to_string(), args.name.as_deref());
    let scenario_name =
        file.file_stem().and_then(OsStr::to_str).filter(|name| is_scenario_name(name));
    let manifest = relative(manifest, file);
    let files = Files { crd: &manifest, roles: &manifests };
    let mut samples = samples.to_vec();
    loop {
        let draft =
            draft(&source, text.clone(), name, scenario_name, files, operator.as_ref(), &samples)
                .map_err(|problems| rendered(&problems))?;
        let Some(sample) = draft.sample.as_ref().filter(|sample| !sample.mismatches.is_empty())
        else {
            return Ok(draft);
        };
        let problem = sample_notes::mismatch(sample);
        if args.sample.is_some() {
            anyhow::bail!(
                "{problem}; correct it, or omit `--sample` to get a template from the schema"
            );
        }
        let instead = match sample.candidates {
            1 => "makes the template from the schema",
            _ => "takes the next largest sample",
        };
        anstream::eprintln!("{problem}; kab {instead} instead");
        samples.remove(sample.index);
    }
}

/// Without an operator, kab takes nothing else from `--manifests`.
fn check_roles(path: &Path) -> anyhow::Result<()> {
    let found = read_objects(path).map_err(|problems| rendered(&problems))?;
    if !found.iter().any(|found| is_role_or_binding(&found.object)) {
        anyhow::bail!(
            "{} has no role and no binding; name another file after `--manifests`, or add `--operator COMMAND`",
            path.display()
        );
    }
    Ok(())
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
    let needs_operator = args.ready.is_some();
    if needs_operator && args.operator.is_none() && !is_project {
        anyhow::bail!("`--ready` needs an operator; add `--operator COMMAND`");
    }
    if !folder.is_dir() {
        return Ok(args);
    }
    let builds_crds = || {
        let built = kustomized(folder).and_then(Result::ok);
        built.is_some_and(|source| has_definition(source.text().to_owned(), None))
    };
    if !is_project && builds_crds() {
        return Ok(args);
    }
    let crds = if is_project {
        folder.join(CRDS)
    } else {
        crd_folder(folder).map_err(|problem| rendered(&problem.into()))?
    };
    let mut files: Vec<PathBuf> = std::fs::read_dir(&crds)
        .map_err(|why| match why.kind() {
            ErrorKind::NotFound => {
                anyhow::anyhow!("cannot read {}: {why}; run `make manifests` first", crds.display())
            }
            _ => anyhow::anyhow!("cannot read {}: {why}", crds.display()),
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
        [] => {
            // The CRD may be in a file that cannot be read, such as a Helm template.
            read_objects(&crds).map_err(|problems| rendered(&problems))?;
            anyhow::bail!("no file in {} has the CRD; name the file", crds.display())
        }
        _ if is_project => anyhow::bail!(
            "the project has several CRDs; select one with `kab init {} --name KIND`: {}",
            folder.display(),
            names.join(", ")
        ),
        _ => anyhow::bail!("several files have CRDs; name one of them: {}", names.join(", ")),
    };
    if is_project && args.operator.is_none() {
        let Some(binary) = operator_binary(folder) else {
            if needs_operator {
                anyhow::bail!("{}", no_binary(folder));
            }
            anstream::eprintln!("this scenario tests only the CRD, because {}", no_binary(folder));
            if args.manifests.is_empty() {
                args.manifests.extend(project_roles(folder));
            }
            return Ok(args);
        };
        let binary = binary.display().to_string();
        args.operator = Some(format!("{} {{args}}", shlex::try_quote(&binary)?));
        let all = folder.join(DEFAULT_OVERLAY);
        args.manifests.extend(if all.is_dir() { vec![all] } else { vec![crds, folder.join(RBAC)] });
    }
    Ok(args)
}

/// Returns the folder with the roles that a project deploys, and says why if there is none.
fn project_roles(project: &Path) -> Option<PathBuf> {
    let mut folders = [DEFAULT_OVERLAY, RBAC].map(|name| project.join(name)).into_iter();
    let folder = folders.find(|folder| folder.is_dir())?;
    let checked = check_roles(&folder);
    checked.inspect_err(|why| anstream::eprintln!("the scenario has no roles: {why}")).ok()?;
    Some(folder)
}

/// Returns the operator's binary: `bin/manager` if it exists, or else what the Makefile builds.
fn operator_binary(project: &Path) -> Option<PathBuf> {
    let usual = project.join(MANAGER);
    if usual.is_file() {
        return Some(usual);
    }
    let makefile = std::fs::read_to_string(project.join("Makefile")).ok()?;
    built_binary(&makefile).map(|binary| project.join(binary))
}

/// Returns the output (`-o PATH`) of the target `build`, or of `manager` in older projects.
fn built_binary(makefile: &str) -> Option<String> {
    ["build:", "manager:"].iter().find_map(|target| {
        let recipe = makefile.lines().skip_while(|line| !line.starts_with(target)).skip(1);
        let words =
            recipe.take_while(|line| line.starts_with('\t')).flat_map(str::split_whitespace);
        let output = words.skip_while(|word| *word != "-o").nth(1)?.trim_matches('"');
        // Kubebuilder defines this variable; kab cannot know the value of any other.
        Some(output.replace("$(LOCALBIN)", "bin")).filter(|path| !path.contains('$'))
    })
}

fn no_binary(project: &Path) -> String {
    format!(
        "the project has no {MANAGER}, and kab found no other binary in its Makefile; to test the \
         operator, run `kab init {} --operator COMMAND --manifests {}`",
        project.display(),
        project.join(DEFAULT_OVERLAY).display()
    )
}

/// Returns the first kind for which the project in `folder` has a CRD and a controller.
fn first_controlled_kind(folder: &Path) -> Option<String> {
    let text = kab_scenario::read(&folder.join(PROJECT)).ok()?;
    let project = kab_scenario::parse_yaml(PROJECT, text).ok()?;
    let has_controller = |one: &Value| one["controller"] == true || one["controllers"].is_array();
    let mut resources = project["resources"].as_array()?.iter();
    let found = resources.find(|one| one["api"].is_object() && has_controller(one))?;
    found["kind"].as_str().map(str::to_owned)
}

fn rendered(problems: &Problems) -> anyhow::Error {
    anyhow::anyhow!("{}", problems.render(problem_style()))
}

fn save(file: &Path, text: &str) -> Result<(), Failure> {
    std::fs::write(file, text)
        .with_context(|| {
            format!("cannot write {}; choose a folder that exists with `--out`", file.display())
        })
        .or_exit(Exit::Environment)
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
    save(&file, &text)?;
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
