//! Warns about `request` steps that can run, but probably do not measure what their author meant.

use crate::diagnostic::problem::Problem;
use crate::parse::tree::Node;

/// The measurements of a request that come from `select`.
const SELECTED: [&str; 4] = ["count", "found", "number", "value"];

/// Finds JSON patches without their content type, and claims that read a selected value of a step
/// without `select`. `root` is the scenario document.
pub fn warnings(root: &Node) -> Vec<Problem> {
    let claims = root.items_at("/spec/claims").iter();
    let conditions = claims.flat_map(|claim| {
        claim.items_of("needs").iter().chain(claim.get("confirmed")).chain(claim.get("refuted"))
    });
    let mut problems = Vec::new();
    for step in root.items_at("/spec/steps") {
        let Some((name, request)) = step.text_at("name").zip(step.get("request")) else { continue };
        problems.extend(list_as_merge_patch(request));
        if request.get("select").is_none() {
            problems
                .extend(conditions.clone().find_map(|condition| reads_selection(condition, name)));
        }
    }
    problems.into_iter().map(Problem::warning).collect()
}

fn list_as_merge_patch(request: &Node) -> Option<Problem> {
    let body = request.get("body").filter(|body| body.is_list())?;
    let mut headers = request.entries_of("headers").iter();
    let has_type = headers.any(|(key, _)| key.name.eq_ignore_ascii_case("content-type"));
    (request.text_at("method") == Some("PATCH") && !has_type).then(|| {
        body.problem("kab sends this list as a merge patch, which the server rejects")
            .help("for a JSON patch, add `headers: { content-type: application/json-patch+json }`")
    })
}

fn reads_selection(condition: &Node, step: &str) -> Option<Problem> {
    let paths = condition.text()?.split(|c: char| !c.is_alphanumeric() && c != '.' && c != '_');
    let mut fields =
        paths.filter_map(|path| path.strip_prefix(step)?.strip_prefix('.')?.split('.').next());
    let field = fields.find(|field| SELECTED.contains(field))?;
    let message = format!("`{step}.{field}` has no value, because the step has no `select`");
    Some(condition.problem(message).help(match field {
        "count" => format!(
            "the number of requests is `{step}.attempts`; to count a list, add `select: /items`"
        ),
        _ => "add a JSON pointer to the step, such as `select: /metadata/name`".to_owned(),
    }))
}
