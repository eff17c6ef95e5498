use serde_json::{Value, json};

use super::*;
use crate::{Loaded, Plan, Style, built_in, load_stored, load_text};

/// Loads a scenario with the sample operator, a step `a` and the further fields `more`.
fn loaded(more: &Value, sets: &[&str]) -> Result<Loaded, String> {
    let mut spec = json!({
        "question": "q", "systems": ["bare"], "operator": {},
        "claims": [{ "id": "c", "statement": "s", "confirmed": "system.webhook", "refuted": "!system.webhook" }],
        "steps": [{ "name": "a", "request": { "as": "admin", "path": "/" } }],
    });
    spec.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    spec.as_object_mut().unwrap().retain(|_, value| !value.is_null());
    let metadata = json!({ "name": "a", "summary": "s" });
    let text = json!({ "apiVersion": "kab.dev/v1alpha1", "kind": "Scenario", "metadata": metadata, "spec": spec });
    let sets = Vec::from_iter(sets.iter().map(|set| (*set).to_owned()));
    load_text("a.yaml", format!("{text:#}"), None, &sets)
        .map_err(|problems| problems.render(Style::Plain))
}

fn yaml(text: &str) -> Value {
    parse_yaml("test", text.to_owned()).unwrap()
}

/// `hunter` is an ordinary word, so only its place gives it away.
#[test]
fn a_credential_is_not_stored_wherever_it_comes_from() {
    let secret = "apiVersion: v1, kind: Secret, metadata: { name: s";
    let token =
        "parameters: { p: { description: d, default: hunter, sets: [operator.env.TOKEN] } }";
    let pod = "operator: { manifests: [{ apiVersion: v1, kind: Pod, metadata: { name: p }, env: [{ name: API_KEY, value: '' }] }] }";
    let request =
        |more: &str| format!("steps: [{{ name: a, request: {{ method: PATCH, {more} }} }}]");
    for (more, sets) in [
        (
            "operator: { env: { DB_PASSWORD: hunter, DB: 'pg://a:hunter@b', URL: 'x?password=hunter' } }",
            &[][..],
        ),
        (
            "operator: { env: { TOKEN: hunter } }",
            &["operator.env.TOKEN=hunter", "operator.env={TOKEN: hunter}"],
        ),
        (token, &["p=hunter"]),
        (pod, &["operator.manifests.0.env.0.value=hunter"]),
        (
            "steps: [{ name: a, request: { path: /, body: { args: [--token, hunter, --password=hunter] } } }]",
            &[],
        ),
        ("matrix: { m: { path: operator.env.TOKEN, values: [hunter, hunters] } }", &[]),
        ("cluster: { apiserver: { flags: { oidc-client-secret: hunter } } }", &[]),
        (&format!("operator: {{ manifests: [{{ {secret} }}, data: {{ a: hunter }} }}] }}"), &[]),
        (
            &format!(
                "steps: [{{ name: a, apply: {{ manifests: [{{ {secret}, annotations: {{ a: '{{\"stringData\":{{\"a\":\"hunter\"}}}}' }} }} }}] }} }}]"
            ),
            &[],
        ),
        (
            &request(
                "path: '/?token=hunter', headers: { authorization: Bearer hunter }, body: { spec: { password: hunter } }",
            ),
            &[],
        ),
        (&request("path: /api/v1/namespaces/a/secrets/b, body: { data: { a: hunter } }"), &[]),
        (&request("path: /, body: [{ op: add, path: /spec/password, value: hunter }]"), &[]),
    ] {
        let original = loaded(&yaml(more), sets).unwrap();
        let (text, sets) = original.stored();
        let again = load_stored(text.clone(), &sets, &crate::load::sha256(&text)).unwrap();
        let ids = |of: &Loaded| {
            Vec::from_iter(Plan::new(of, 1).unwrap().cells.into_iter().map(|cell| cell.id))
        };
        let all = format!("{text} {sets:?} {:?}", ids(&original));
        assert!(!all.contains("hunter"), "{all}");
        assert_eq!((ids(&again), again.stored()), (ids(&original), (text, sets)));
    }
}

#[test]
fn the_same_word_in_another_field_stays() {
    let more =
        "operator: { env: { PASSWORD: admin, USER: admin, KEY_FILE: /a.key, USE_TOKEN: 'true' } }";
    let spec = &yaml(&loaded(&yaml(more), &[]).unwrap().stored().0)["spec"];
    let env =
        json!({ "PASSWORD": REDACTED, "USER": "admin", "KEY_FILE": "/a.key", "USE_TOKEN": "true" });
    assert_eq!(
        [&spec["operator"]["env"], &spec["steps"][0]["request"]["as"]],
        [&env, &json!("admin")]
    );
}

#[test]
fn no_built_in_scenario_has_a_credential() {
    for (name, text) in built_in::scenarios() {
        let root = yaml::parse(&Source::new(name, text)).0.unwrap();
        assert!(Found::of(&root, &[]).credentials.is_empty(), "{name}");
    }
}

#[test]
fn a_claim_gets_the_fingerprint_of_what_it_compares_with_a_secret() {
    let more = r#"
steps:
  - { name: a, request: { path: /api/v1/namespaces/a/secrets/b, select: /data/c } }
  - { name: ba, request: { path: /version, select: /major } }
claims: [{ id: c, statement: s, confirmed: 'a.value == "YQ==" && ba.value == "1"', refuted: '"YQ==" != a.value || a.value == ""' }]"#;
    let loaded = loaded(&yaml(more), &[]).unwrap();
    let claim = &yaml(&loaded.stored().0)["spec"]["claims"][0];
    assert_eq!(claim["confirmed"], r#"a.value == "[redacted] #1" && ba.value == "1""#);
    assert_eq!(claim["refuted"], r#""[redacted] #1" != a.value || a.value == """#);
    assert_eq!(loaded.credentials.fingerprint("YQ=="), "[redacted] #1");
}

#[test]
fn an_error_shows_no_credential() {
    let more =
        "parameters: { p: { description: d, default: [hunter2], sets: [operator.env.TOKEN] } }";
    for (more, set) in
        [("operator: { env: { TOKEN: 20202020 } }", "question=q"), (more, "p=20202020")]
    {
        let error = loaded(&yaml(more), &[set]).unwrap_err();
        assert!(error.contains("****") && !error.contains("2020"), "{error}");
    }
}

#[test]
fn a_setting_survives_a_secret_with_the_same_value_but_a_password_stays_nowhere() {
    let more = r#"
operator: null
systems: [naive]
steps:
  - name: a
    apply:
      manifests:
        - apiVersion: v1
          kind: Secret
          metadata: { name: s }
          data: { limit: NjQwS2lC }
          stringData: { wait: 2500ms, step: fillFirst, kind: configMap, claim: all-stored, objective: 1500ms, pw: /hook/Xy-77, pin: 73910482s }
  - { name: fillFirst, seed: { count: 2, resource: configMap, payload: { size: 640KiB } } }
  - { name: b, request: { path: /hook/Xy-77/73910482s, select: /hook/Xy-77, until: { status: 200, atMost: 2500ms } } }
claims:
  - { id: all-stored, statement: s, confirmed: 'fillFirst.response.max < duration("1500ms")', refuted: '!run.valid' }"#;
    let original = loaded(&yaml(more), &[]).unwrap();
    let (text, sets) = original.stored();
    assert!(
        !text.contains("Xy-77") && !text.contains("NjQwS2lC") && !text.contains("73910482"),
        "{text}"
    );
    let again = load_stored(text.clone(), &sets, &crate::load::sha256(&text)).unwrap();
    let [before, after] = [original, again].map(|loaded| loaded.scenario.spec);
    assert_eq!((&after.steps[1], &after.claims), (&before.steps[1], &before.claims));
}
