//! Checks scenarios, `--help` and the manual for words to avoid. Users should find the terms that they know from
//! Kubernetes, etcd, k6 and Prometheus.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// Words that no text for users contains, and what to write instead.
const BANNED_WORDS: [(&str, &str); 32] = [
    ("anybody", "the actor: client, user, attacker"),
    ("apiserver", "API server, or kube-apiserver for the process"),
    ("apiservers", "API servers"),
    ("cut off", "disconnected"),
    ("everybody", "the actors: all clients, all users"),
    ("goes on", "continues, resumes"),
    ("hear of", "receive"),
    ("heard of", "received"),
    ("hears of", "receives"),
    ("held against", "compared with"),
    ("in doubt", "unknown outcome"),
    ("in vain", "timed out"),
    ("is told", "is notified"),
    ("judge", "validate (a write), evaluate (a claim)"),
    ("judged", "validated (a write), evaluated (a claim)"),
    ("judges", "validates (a write), evaluates (a claim)"),
    ("lag", "delivery latency"),
    ("ledger", "operation log"),
    ("meanwhile", "during the outage, in the meantime"),
    ("nobody", "the actor: no client, no user"),
    ("on trial", "under test"),
    ("processors", "CPU cores"),
    ("refuse", "reject"),
    ("refused", "rejected (a claim is refuted)"),
    ("refuses", "rejects"),
    ("somebody", "the actor: client, user, attacker"),
    ("stand still", "are unresponsive"),
    ("stands still", "is unresponsive"),
    ("the lab", "test cluster, or kab"),
    ("the origin", "the original application"),
    ("turned away", "rejected"),
    ("whoever", "the actor: client, user, attacker"),
];

/// Returns the entries of [`BANNED_WORDS`] that occur in `text` outside backticks.
fn found(text: &str) -> Vec<&'static str> {
    let prose: String = text.split('`').step_by(2).collect::<Vec<_>>().join(" - ");
    let inside = |c: char| c.is_alphanumeric() || "-_/.'".contains(c);
    let words = prose.split(|c| !inside(c)).map(|word| word.trim_matches(['.', '\'']));
    let words: Vec<_> = words.filter(|word| !word.is_empty()).map(str::to_lowercase).collect();
    let line = format!(" {} ", words.join(" "));
    let is_there = |word: &&str| line.contains(&format!(" {word} "));
    BANNED_WORDS.iter().map(|(word, _)| *word).filter(is_there).collect()
}

#[test]
fn a_planted_word_is_found() {
    assert_eq!(
        found("Whoever asks the apiserver is turned away."),
        ["apiserver", "turned away", "whoever"]
    );
    assert_eq!(found("While nodes\n  stand still, writes fail."), ["stand still"]);
    // Process names, field names and parts of words do not count.
    assert_eq!(found("kube-apiserver flags: `via: apiserver`"), Vec::<&str>::new());
}

fn files(folder: &str, extension: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(Path::new(ROOT).join(folder)).unwrap();
    let paths = entries.map(|entry| entry.unwrap().path());
    paths.filter(|path| path.extension().is_some_and(|e| e == extension)).collect()
}

/// Collects the user-facing texts of a scenario or suite. Skips data that is sent to the cluster.
fn texts(document: &Value, found: &mut Vec<String>) {
    const SENT: [&str; 3] = ["steps", "entity", "cluster"];
    const TEXTS: [&str; 18] = [
        "cost",
        "tradeOff",
        "baselineVariant",
        "noRemedy",
        "noBaseline",
        "oneOutcome",
        "title",
        "summary",
        "question",
        "says",
        "mitigation",
        "what",
        "statement",
        "otherwise",
        "threshold",
        "description",
        "when",
        "unit",
    ];
    match document {
        Value::Object(fields) => {
            for (name, value) in fields.iter().filter(|(name, _)| !SENT.contains(&name.as_str())) {
                match value.as_str().filter(|_| TEXTS.contains(&name.as_str())) {
                    Some(text) => found.push(text.to_owned()),
                    None => texts(value, found),
                }
            }
        }
        Value::Array(items) => items.iter().for_each(|item| texts(item, found)),
        _ => {}
    }
}

/// Fails if a text contains a word to avoid. Each item is a location and a text.
fn check(texts: impl IntoIterator<Item = (String, String)>) {
    let wrong = texts.into_iter().flat_map(|(location, text)| {
        let short: String = text.split_whitespace().collect::<Vec<_>>().join(" ");
        let instead = |word| BANNED_WORDS.iter().find(|(known, _)| *known == word).unwrap().1;
        let report = |word| format!("{location}: \"{word}\": write {}: {short}", instead(word));
        found(&text).into_iter().map(report).collect::<Vec<_>>()
    });
    let wrong: Vec<_> = wrong.collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn scenarios_have_plain_words() {
    let folders = ["scenarios", "scenarios/must-find", "scenarios/suites"];
    let files: Vec<_> = folders.iter().flat_map(|folder| files(folder, "yaml")).collect();
    assert!(files.len() > 50);
    check(files.iter().flat_map(|path| {
        let text = fs::read_to_string(path).unwrap();
        let comments = text.lines().filter_map(|line| line.trim().strip_prefix('#'));
        let comments = comments.collect::<Vec<_>>().join("\n");
        let name = path.display().to_string();
        let mut all = vec![comments];
        texts(&kab_scenario::parse_yaml(&name, text).unwrap(), &mut all);
        all.into_iter().map(move |text| (name.clone(), text))
    }));
}

#[test]
fn help_has_plain_words() {
    let help = |args: &[&str]| {
        let output = Command::new(env!("CARGO_BIN_EXE_kab")).args(args).arg("--help").output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    };
    let all = help(&[]);
    let (_, commands) = all.split_once("Commands:\n").unwrap();
    let commands = commands.lines().take_while(|line| !line.is_empty());
    // Command names are indented by two spaces, and continuation lines by more.
    let named = commands.filter(|line| line.starts_with("  ") && !line.starts_with("   "));
    let names: Vec<_> = named.filter_map(|line| line.split_whitespace().next()).collect();
    assert!(names.contains(&"run") && names.len() > 8, "{names:?}");
    let each = names.iter().map(|name| (format!("kab {name} --help"), help(&[name])));
    check(each.chain([("kab --help".to_owned(), all.clone())]));
}

#[test]
fn the_docs_have_plain_words() {
    check(files("docs", "md").into_iter().map(|path| {
        let text = fs::read_to_string(&path).unwrap();
        // Every second part is a block of code.
        let prose = text.split("\n```").step_by(2).collect::<Vec<_>>().join("\n");
        (path.display().to_string(), prose)
    }));
}
