//! Tests the calculator as a page: where its parts stand, how saved links reach it, and how it prints.

use kab_test_needs::needs;
use serde_json::{Value, json};

use super::root;
use crate::slow::browser::{chromium, printed_pages, run_probe};

const CASE: &str = "?need=unique&objects=30000&size=2&writes=10&subscribers=12&memory=8&managed=on";

#[needs(chromium)]
#[test]
fn the_answer_stands_beside_five_inputs_or_directly_below_them_and_the_six_needs_follow() {
    let probe = r#"<!DOCTYPE html><pre></pre><iframe width="1200" src="PAGE"></iframe><iframe width="390" src="PAGE"></iframe>
        <script>onload = () => document.querySelector('pre').textContent = JSON.stringify(Array.from(frames, ({ document: page }) => {
          const [five, answer, needs] = ['five', 'result', 'needs'].map((id) => page.getElementById(id).getBoundingClientRect());
          const shown = (id) => [...page.getElementById(id).querySelectorAll('input')].filter((input) => input.checkVisibility()).length;
          const gap = answer.top - five.bottom;
          return {
            answer: answer.left >= five.right && answer.top <= five.top ? 'beside' : gap >= 0 && gap < 40 ? 'below' : 'elsewhere',
            inputs: shown('five'), needs: shown('needs'), others: shown('others') - shown('needs'), needsFollow: needs.top > five.bottom,
          };
        }));</script>"#;
    let page = root().join("reports/published/calculator.html");
    let (seen, _): (Value, _) = run_probe(&chromium(), probe, &page);
    let expected = ["beside", "below"].map(|answer| {
        json!({ "answer": answer, "inputs": 5, "needs": 6, "others": 0, "needsFollow": true })
    });
    assert_eq!(seen, json!(expected));
}

#[needs(chromium)]
#[test]
fn a_saved_link_to_the_article_opens_its_case_but_another_query_stays_there() {
    let probe = format!(
        r#"<!DOCTYPE html><pre></pre><iframe src="PAGE{CASE}#case"></iframe><iframe src="PAGE?utm_source=a#case"></iframe>
        <script>onload = () => document.querySelector('pre').textContent = JSON.stringify(Array.from(frames, ({{ location, document: page }}) =>
          [location.pathname.split('/').pop(), ...(page.forms[0] ? new FormData(page.forms[0]) : [])].join(' ')));</script>"#
    );
    let page = root().join("reports/published/index.html");
    let (seen, _): (Vec<String>, _) = run_probe(&chromium(), &probe, &page);
    assert!(seen[0].starts_with("calculator.html "), "{seen:?}");
    for input in CASE[1..].split('&') {
        assert!(seen[0].contains(&input.replace('=', ",")), "{input}: {seen:?}");
    }
    assert_eq!(seen[1], "index.html");
}

#[needs(chromium)]
#[test]
fn a_case_prints_on_one_or_two_pages() {
    let page = root().join("reports/published/calculator.html");
    // The second has the values for the chart, and many risks.
    let long = "?objects=900&size=2&writes=1&subscribers=3&memory=&growth=5&managed=on&shared=on&need=unique\
        &need=concurrent-updates&need=tenant-data&need=end-users&need=references&need=retention&need=restore&need=validation";
    for case in [CASE, long] {
        let pages = printed_pages(&format!("file://{}{case}", page.display()));
        assert!((1..=2).contains(&pages), "{case}: {pages}");
    }
}
