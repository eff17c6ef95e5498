//! Tests HTML escaping. Names and messages come from untrusted files and processes, and must never change the
//! structure of the page.

use std::sync::LazyLock;

use kab_evidence::event::{Event, EventKind};
use kab_report::output::html::html;
use kab_report::page::Page;
use kab_verdict::Evaluation;
use proptest::prelude::*;

use crate::support::*;

/// Returns an evaluated run with `text` in every free-text field.
fn evaluated(text: &str) -> Evaluation {
    let mut run = Synthetic::flawless(12);
    run.events.push(Event { at: at(1), what: EventKind::Warning { text: text.into() } });
    run.died(text, 2);
    let dir = tempfile::tempdir().unwrap();
    let mut evaluation = kab_verdict::evaluate_claims(&run.save(dir.path()), &claims()).unwrap();
    let payload = || text.to_owned();
    let record = &mut evaluation.record;
    record.run = payload();
    record.scenario.name = payload();
    record.scenario.question = payload();
    record.scenario.risk = Some(payload());
    record.scenario.set = vec![format!("{text}={text}")];
    record.scenario.sha256 = payload();
    record.validity.invalidate(payload());
    record.conditions.fidelity = payload();
    record.conditions.provider = payload();
    record.conditions.versions.insert(payload(), payload());
    record.conditions.command_lines = [(payload(), vec![payload()])].into();
    record.conditions.assets[0].name = payload();
    record.conditions.assets[0].origin = payload();
    record.conditions.host.cpu = payload();
    record.cells[0].system = payload();
    record.cells[0].axes.insert(payload(), text.into());
    record.cells[0].validity.invalidate(payload());
    for verdict in &mut record.verdicts {
        (verdict.claim, verdict.statement, verdict.reason) = (payload(), payload(), payload());
        verdict.summary = Some(payload());
        verdict.measurements = [(payload(), payload())].into();
    }
    for claim in &mut evaluation.claims {
        (claim.id, claim.statement, claim.threshold) = (payload(), payload(), Some(payload()));
        (claim.confirmed, claim.refuted, claim.needs) = (payload(), payload(), vec![payload()]);
    }
    for step in &mut evaluation.cells[0].steps {
        step.name = payload();
        step.classes = [(payload(), 1)].into();
    }
    evaluation.notes.push(payload());
    evaluation
}

/// Lists the tags of `page` with their attribute names. Ignores `<code>`, which backticks in a text may produce.
fn structure(page: &str) -> Vec<String> {
    let mut tags = Vec::new();
    let mut rest = page;
    while let Some(start) = rest.find('<') {
        rest = &rest[start + 1..];
        let (mut quoted, mut bare) = (false, String::new());
        let mut end = rest.len();
        for (i, c) in rest.char_indices() {
            match c {
                '"' => quoted = !quoted,
                '>' if !quoted => {
                    end = i;
                    break;
                }
                _ if !quoted => bare.push(c),
                _ => {}
            }
        }
        rest = &rest[end..];
        if bare != "code" && bare != "/code" {
            tags.push(bare);
        }
    }
    tags
}

fn page(text: &str) -> String {
    html(&Page::of(&evaluated(text))).unwrap()
}

static HARMLESS: LazyLock<Vec<String>> = LazyLock::new(|| structure(&page("harmless")));

#[test]
fn known_attacks_stay_text() {
    for attack in [
        "<script>alert(1)</script>",
        "\"><img src=x onerror=alert(1)>",
        "' onmouseover='x",
        "</style><script>",
        "</title></svg><script>",
        "&lt;b&gt; & < > \" '",
        "`</code><b>`",
        "{{ page }}{% raw %}",
        "-->",
        "]]>",
    ] {
        let page = page(attack);
        assert_eq!(structure(&page), *HARMLESS, "{attack}");
        assert!(!page.contains("<script"), "{attack}");
    }
}

#[test]
fn backticks_mark_code_in_each_text() {
    let page = page("set `limit`");
    assert!(page.contains("<p class=\"question\">set <code>limit</code></p>"));
    assert!(page.contains("<li>set <code>limit</code></li>"));
}

#[test]
fn injected_tags_and_attributes_are_detected() {
    let plain = page("harmless");
    let broken = plain.replacen("harmless", "<b>harmless</b>", 1);
    assert_ne!(structure(&broken), structure(&plain));
    let attribute = plain.replacen("aria-label=\"", "aria-label=\"\" onclick=\"", 1);
    assert_ne!(structure(&attribute), structure(&plain));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 24, ..ProptestConfig::default() })]

    #[test]
    fn any_text_stays_text(text in "[<>\"'&`=/ a-z\\PC]{1,40}") {
        prop_assume!(!text.trim().is_empty());
        prop_assert_eq!(&structure(&page(&text)), &*HARMLESS);
    }
}
