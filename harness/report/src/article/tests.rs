//! Changes stored runs, and checks which passages remain.

use kab_evidence::record::Verdict;

use super::*;
use crate::publish::frozen::SUITE as FROZEN;

/// Returns the Markdown and the HTML, after `change` of the run `watch-storm`.
fn pages(change: fn(&mut RunResults)) -> Vec<String> {
    let (matrix, mut runs) = FROZEN.clone();
    change(runs.iter_mut().find(|run| run.name == "watch-storm").unwrap());
    let files = Article::new(&matrix, &runs, Path::new("/no/such/folder")).files().unwrap();
    let pages = files.into_iter().filter(|(name, _)| ["README.md", "index.html"].contains(name));
    pages.map(|(_, text)| text).collect()
}

#[test]
fn a_finding_is_told_only_if_its_run_shows_it() {
    let tells = |page: &String| {
        ["can crash the API server again", "ran out of its 4 GiB", "A full etcd stops"]
            .map(|words| page.contains(words))
    };
    let unchanged = pages(|_| ());
    assert!(unchanged.iter().map(tells).eq([[true; 3]; 2]));
    let changes: [fn(&mut RunResults); 3] = [
        |run| run.record.verdicts.iter_mut().for_each(|found| found.verdict = Verdict::Refuted),
        |run| {
            run.record.verdicts.iter_mut().for_each(|found| found.verdict = Verdict::Inconclusive);
        },
        |run| run.record.scenario.set.push("cluster.memory.limit=1GiB".to_owned()),
    ];
    for change in changes {
        let changed = pages(change);
        assert!(changed.iter().map(tells).eq([[false, false, true]; 2]));
        let gaps = |page: &str| page.matches("A passage is left out").count();
        assert_eq!(gaps(&changed[0]), gaps(&unchanged[0]) + 1);
    }
}

#[test]
fn the_figures_are_those_of_the_runs_and_no_link_leaves_a_folder_outside_the_repository() {
    for page in pages(|_| ()) {
        assert!(page.contains("served 9.7 times as many reads"));
        assert!(page.contains("ran Kubernetes 1.37.3 on one machine with 2 CPU cores"));
        assert!(page.contains("start from the recommended design") && !page.contains("../../docs"));
    }
}

#[test]
fn the_cpu_of_each_run_is_named() {
    for page in pages(|run| "Zen(R) 9".clone_into(&mut run.record.conditions.host.cpu)) {
        assert!(page.contains(" or Zen 9). Rates and times depend on that CPU"));
    }
}

#[test]
fn the_answer_has_paragraphs_and_each_panel_of_a_picture_names_its_number() {
    let [markdown, html]: [String; 2] = pages(|_| ()).try_into().unwrap();
    assert!(markdown.contains("of 1 kB objects.\n\nUse a database"));
    assert!(html.contains("of 1 kB objects.</p><p>Use a database"));
    assert!(html.contains("✓ kills for lack of memory after one crash: 0"));
    assert!(html.contains("Memory of the API server highest point: "));
}

#[test]
fn another_answer_or_a_missing_family_gets_no_article() {
    let (matrix, runs) = &*FROZEN;
    assert!(suits(matrix, runs));
    let mut loses_writes = matrix.clone();
    loses_writes.needs.iter_mut().find(|need| need.id == "durability").unwrap().support =
        Support::No;
    assert!(!suits(&loses_writes, runs));
    let mut smaller = matrix.clone();
    smaller.parts.iter_mut().for_each(|part| part.rows.retain(|row| row.name != "rbac-leak"));
    assert!(!suits(&smaller, runs));
}

#[test]
fn the_article_has_its_dates_its_table_and_a_link_to_each_section() {
    let [markdown, html]: [String; 2] = pages(|_| ()).try_into().unwrap();
    assert!(markdown.contains("with runs from 202") && markdown.contains("\n| Flat records"));
    assert!(html.contains("<tr><td>Flat records"));
    assert!(
        markdown.contains("- [A database, or custom resources?](#a-database-or-custom-resources)")
    );
    for section in SOURCE.sections.iter().skip(1) {
        let id = &section.id;
        assert!(html.contains(&format!("<li><a href=\"#{id}\">")), "{id}");
    }
}

#[test]
fn a_block_with_a_misspelt_guard_is_rejected() {
    let is_read = |guard: &str| {
        let block = serde_json::json!({ "text": "It holds.", guard: ["storm"] });
        serde_json::from_value::<source::BlockSource>(block).is_ok()
    };
    assert_eq!(["if", "iff"].map(is_read), [true, false]);
}

#[test]
fn a_link_to_a_heading_of_the_manual_stays_if_its_page_exists() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"));
    let text = "[a](../../docs/design.md#install), [b](../../docs/none.md#install)";
    assert_eq!(without_dead_links(text, folder), "[a](../../docs/design.md#install), b");
}
