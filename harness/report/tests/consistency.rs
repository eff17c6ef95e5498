//! Tests that every format shows a violation and the availability, from stored measurements alone.

use std::path::Path;

use kab_evidence::results::{FaultWindow, HistoryResults};
use kab_history::{Consistency, Operation, Request, Response, Version};
use kab_report::output::{html, markdown, terminal};
use kab_report::page::Page;
use kab_report::publish::RunData;
use kab_verdict::history::CheckedHistory;

const MILLISECOND: u64 = 1_000_000;
const STORED: Response =
    Response::Object(Version { revision: 5, write: 1, uid: 7, finalizer: false, deleting: false });

/// A published run, with an added history: during a fault, a create and then a GET that returns `read`.
fn page(read: Response, settled: bool) -> Page {
    let operation = |id, request, response| {
        let start = id * 10 * MILLISECOND;
        Operation {
            id,
            client: 0,
            server: 0,
            start,
            end: start + MILLISECOND,
            key: Some(3),
            request,
            response,
        }
    };
    let operations = [
        operation(1, Request::Create { finalizer: false }, STORED),
        operation(2, Request::Get(Consistency::Latest), read),
    ];
    let end = 30 * MILLISECOND;
    let fault = FaultWindow {
        fault: "pauseLeader".into(),
        end,
        effect: Some("<script>".into()),
        ..FaultWindow::default()
    };
    let results = HistoryResults {
        operations: 2,
        name_prefix: "todo".into(),
        end,
        settled,
        faults: vec![fault],
        ..HistoryResults::default()
    };
    let stored = serde_json::to_string(&CheckedHistory::new("h", &results, &operations)).unwrap();
    let folder = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/fixtures/frozen/published/no-transactions");
    let mut evaluation =
        RunData::read(&folder).unwrap().unwrap().evaluated_by(kab_verdict::reevaluate);
    evaluation.cells[0].histories.push(serde_json::from_str(&stored).unwrap());
    Page::of(&evaluation)
}

fn formats(page: &Page) -> [String; 3] {
    [terminal::verdicts(page), markdown::markdown(page), html::html(page).unwrap()]
}

#[test]
fn a_violation_has_its_operations_its_fault_and_the_seed() {
    let page = page(Response::NotFound, true);
    let expected = [
        "Lost write: 1 found",
        "object todo3",
        "during the fault pauseLeader",
        "A: CREATE → revision 5",
        "B: GET → not found",
        "--seed",
        "1 of 1",
        "not recovered",
    ];
    let texts = formats(&page);
    for text in &texts {
        assert_eq!(expected.iter().find(|part| !text.contains(*part)), None, "{text}");
    }
    let (file, svg) = page.chart_files().pop().unwrap();
    assert!(svg.contains("B: GET") && svg.contains("pauseLeader"), "{svg}");
    assert!(texts[1].contains(&format!("]({file})")) && !texts[2].contains("<script>"));
}

#[test]
fn other_histories_show_their_result_and_the_availability() {
    for (settled, result) in
        [(true, "Valid: no violation"), (false, "Cannot be decided: a final read failed")]
    {
        for text in formats(&page(STORED, settled)) {
            assert!(
                text.contains(result)
                    && text.contains("pauseLeader")
                    && !text.contains("Lost write"),
                "{text}"
            );
        }
    }
}
