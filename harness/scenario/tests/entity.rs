//! Tests scenarios with a user's own CRD: embedded files, defaults of the system `bare`, template
//! validation, and `kab init`.

use std::fs;

use kab_scenario::init::{Draft, Files, OperatorOptions, draft};
use kab_scenario::model::{SubscribeClient, Verb, Via};
use kab_scenario::{Loaded, Plan, Style, load, load_text};

fn own_crd(sets: &[&str]) -> Loaded {
    let sets: Vec<_> = sets.iter().map(|&set| set.to_owned()).collect();
    load("own-crd", &sets).unwrap_or_else(|p| panic!("{}", p.render(Style::Plain)))
}

const SMALL: &str = r#"
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: small, summary: Small. }
spec:
  question: Is the manifest found?
  systems: [bare]
  entity:
    manifest: "order.yaml" # beside this file
    template: { spec: { note: "{text}" } }
  steps:
    - name: write
      load: { rate: 1/s, duration: 1s }
  claims:
    - { id: some, statement: Some., confirmed: run.valid, refuted: "!run.valid" }
"#;

const ORDER: &str = r#"
# as `kubectl get crd orders.shop.example.com -o yaml` prints it
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: orders.shop.example.com }
spec:
  group: shop.example.com
  scope: Namespaced
  names: { plural: orders, kind: Order }
  versions:
    - { name: v1beta1, served: true, storage: false }
    - { name: v1, served: true, storage: true, schema: { description: "a \"quoted\"\n: text # é" } }
"#;

#[test]
fn a_manifest_in_a_file_becomes_a_part_of_the_text() {
    let folder = tempfile::tempdir().unwrap();
    let (path, order) = (folder.path().join("small.yaml"), folder.path().join("order.yaml"));
    fs::write(&order, ORDER).unwrap();
    for text in [SMALL.to_owned(), format!("\u{feff}{SMALL}")] {
        fs::write(&path, text).unwrap();
        let loaded = load(path.to_str().unwrap(), &[]).unwrap();
        let outline = loaded.scenario.spec.entity.as_ref().unwrap().outline();
        assert_eq!((outline.version.as_str(), outline.plural.as_str()), ("v1", "orders"));
        // The stored text loads without the CRD file.
        let kept = load_text("scenario.yaml", loaded.text.clone(), None, &[]).unwrap();
        assert_eq!((kept.scenario, kept.sha256), (loaded.scenario, loaded.sha256));
        assert!(kept.text.contains("# beside this file"));
    }
    let problems = |path: &str| load(path, &[]).unwrap_err().render(Style::Plain);
    let path = path.to_str().unwrap();
    fs::write(&order, "kind: [").unwrap();
    assert!(problems(path).contains("order.yaml:1:"), "{}", problems(path));
    fs::write(&order, "kind: Pod").unwrap();
    assert!(problems(path).contains("no CustomResourceDefinition"), "{}", problems(path));
    fs::remove_file(&order).unwrap();
    assert!(problems(path).contains("small.yaml:9:"), "{}", problems(path));
}

/// `--set` is applied after files are embedded, but must still select what is read.
#[test]
fn set_chooses_among_the_crds_and_columns_of_a_file() {
    let folder = tempfile::tempdir().unwrap();
    let (path, order) = (folder.path().join("small.yaml"), folder.path().join("order.yaml"));
    fs::write(
        &order,
        format!("{ORDER}---{}", ORDER.replace("order", "bill").replace("Order", "Bill")),
    )
    .unwrap();
    fs::write(&path, SMALL).unwrap();
    let path = path.to_str().unwrap();
    let with = |set: &str| load(path, &[set.to_owned()]);
    let kind = |set| with(set).unwrap().scenario.spec.entity.unwrap().outline().kind;
    assert_eq!(
        (kind("entity.name=Bill"), kind("entity.name=orders")),
        ("Bill".into(), "Order".into())
    );
    let message = with("entity.name=Invoice").unwrap_err().render(Style::Plain);
    assert!(message.contains("no CRD `Invoice`"), "{message}");
    let axis = "matrix.kind={path: entity.name, values: [Bill, Order]}";
    let message = load(path, &["entity.name=Bill".to_owned(), axis.to_owned()]).unwrap_err();
    assert!(message.render(Style::Plain).contains("cannot vary what kab reads from a file"));

    fs::write(folder.path().join("rates.csv"), "time,rate\n0,60\n60,120\n").unwrap();
    let replay = folder.path().join("replay.yaml");
    fs::write(&replay, REPLAY.replace(" MORE", "")).unwrap();
    let with = |set: &str| load(replay.to_str().unwrap(), &[set.to_owned()]);
    let loaded = with("steps.write.load.arrivals.replay.per=1m").unwrap();
    assert!(loaded.text.contains("\"1/s\""), "{}", loaded.text);
    let message = with("steps.write.load.arrivals.replay.series=rates.csv").unwrap_err();
    assert!(message.render(Style::Plain).contains("you cannot name a file here"));
}

#[test]
fn files_may_be_in_utf_16_as_powershell_writes_them() {
    let folder = tempfile::tempdir().unwrap();
    let (path, order) = (folder.path().join("small.yaml"), folder.path().join("order.yaml"));
    let write = |text: &str, bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
        "\u{feff}".encode_utf16().chain(text.encode_utf16()).flat_map(bytes).collect()
    };
    fs::write(&path, SMALL).unwrap();
    fs::write(&order, ORDER).unwrap();
    let plain = load(path.to_str().unwrap(), &[]).unwrap();
    for bytes in [u16::to_le_bytes, u16::to_be_bytes] {
        fs::write(&path, write(SMALL, bytes)).unwrap();
        fs::write(&order, write(ORDER, bytes)).unwrap();
        let loaded = load(path.to_str().unwrap(), &[]).unwrap();
        assert_eq!((&loaded.text, &loaded.sha256), (&plain.text, &plain.sha256));
    }
    // Half a code unit, and half a surrogate pair.
    for end in [&[0x41][..], &[0x00, 0xd8]] {
        fs::write(&path, [&write(SMALL, u16::to_le_bytes), end].concat()).unwrap();
        let problem = load(path.to_str().unwrap(), &[]).unwrap_err().render(Style::Plain);
        assert!(problem.contains("not a text file"), "{problem}");
    }
}

/// Also in the cells of a matrix that replaces a whole step.
#[test]
fn bare_steps_default_to_the_api_server() {
    let axis = "matrix.load={path: steps.trade.load, values: [{rate: 1/s, duration: 1s}]}";
    for sets in [
        &[][..],
        &[axis],
        &[
            "steps.trade={name: trade, search: {rate: {from: 1/s, upTo: 2/s}, hold: ops.failed == 0}}",
            "steps.stored={name: stored, wait: {until: elapsed, atMost: 1s}}",
            "claims.0.needs=[]",
            "claims.0.confirmed=run.valid",
            "claims.0.refuted=\"!run.valid\"",
        ],
    ] {
        let plan = Plan::new(&own_crd(sets), 1).unwrap();
        for step in &plan.cells[0].spec.steps {
            match &step.verb {
                Verb::Load(load) => assert_eq!(load.traffic.via, Via::Apiserver),
                Verb::Search(search) => assert_eq!(search.load.via, Via::Apiserver),
                Verb::Request(request) => assert_eq!(request.via, Via::Apiserver),
                Verb::Subscribe(subscribe) => assert_eq!(subscribe.client, SubscribeClient::Raw),
                _ => {}
            }
        }
    }
}

#[test]
fn templates_and_manifests_can_be_set_and_varied() {
    let loaded = own_crd(&[
        "entity.template.spec.items.0.article=coffee",
        "matrix.most={path: entity.manifest.spec.versions.v1.schema.openAPIV3Schema.properties.spec.properties.note.maxLength, values: [2048, 4096]}",
        "steps.order.attempt.body.spec.customer=carl",
    ]);
    let plan = Plan::new(&loaded, 1).unwrap();
    let entity = |cell: usize| plan.cells[cell].spec.entity.clone().unwrap();
    assert_eq!(entity(0).template["spec"]["items"][0]["article"], "coffee");
    let most = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/note/maxLength";
    assert_eq!(entity(0).manifest.pointer(most).unwrap(), 2048);
    assert_eq!(entity(1).manifest.pointer(most).unwrap(), 4096);
}

fn load_error(sets: &[&str]) -> String {
    let sets: Vec<_> = sets.iter().map(|&set| set.to_owned()).collect();
    load("own-crd", &sets).unwrap_err().render(Style::Plain)
}

#[test]
fn rejects_a_template_that_violates_its_crd() {
    assert!(own_crd(&[]).warnings.is_empty());
    let message = load_error(&["entity.template.spec={customer: 5, note: \"{text}\"}"]);
    assert!(message.contains("\"items\" is a required property"), "{message}");
    assert!(message.contains("5 is not of type \"string\""), "{message}");
    // A misspelt field would be dropped, and every write would succeed.
    let message = load_error(&[
        "entity.template.spec={customer: anna, items: [{article: tea, quantity: 1}], nte: \"{text}\"}",
    ]);
    assert!(
        message.contains("the CRD does not define `nte`")
            && message.contains("did you mean `note`?"),
        "{message}"
    );
    // `{number}` goes to 100, and `{text}` is as long as the payload.
    let quantity = "entity.manifest.spec.versions.v1.schema.openAPIV3Schema.properties.spec.properties.items.items.properties.quantity.maximum=50";
    assert!(
        load_error(&[quantity]).contains("100 is greater than the maximum of 50"),
        "{}",
        load_error(&[quantity])
    );
    let message = load_error(&["steps.trade.load.payload.size=5kB"]);
    assert!(message.contains("is longer than 4096 characters"), "{message}");
}

#[test]
fn a_text_must_fit_only_where_its_step_writes_it() {
    let steps = |load: &str| {
        format!(
            "steps.cancel.load={{ rate: 1/s, duration: 1s, payload: {{ size: 5kB }}, keys: {{ of: fill }}, {load} }}"
        )
    };
    let of_status = steps("resource: status, mix: { patch: 1 }");
    own_crd(&[&of_status, "entity.status={phase: Packed}"]);
    own_crd(&[&steps("mix: { get: 1 }")]);
    let message = load_error(&[&steps("mix: { get: 1, update: 1 }")]);
    assert!(message.contains("is longer than 4096 characters"), "{message}");
    let status = "entity.manifest.spec.versions.v1.schema.openAPIV3Schema.properties.status";
    let short = format!(
        "{status}={{ type: object, properties: {{ note: {{ type: string, maxLength: 2000 }} }} }}"
    );
    let message = load_error(&[&of_status, &short, "entity.status={note: \"{text}\"}"]);
    assert!(message.contains("is longer than 2000 characters"), "{message}");
}

#[test]
fn defaults_and_free_fields_count_as_the_api_server_counts_them() {
    let properties = "entity.manifest.spec.versions.v1.schema.openAPIV3Schema.properties.spec";
    let default = format!("{properties}.properties.customer.default=anna");
    own_crd(&[
        &default,
        "entity.template.spec={items: [{article: tea, quantity: 1}], note: \"{text}\"}",
    ]);
    let free = format!("{properties}.x-kubernetes-preserve-unknown-fields=true");
    own_crd(&[
        &free,
        "entity.template.spec={customer: anna, items: [{article: tea, quantity: 1}], more: \"{text}\"}",
    ]);
}

/// Runs `kab init` on `text`.
fn drafted(text: &str, name: Option<&str>) -> Result<Draft, String> {
    draft(
        "crds.yaml",
        text.to_owned(),
        name,
        None,
        Files { crd: "crds.yaml", roles: &[] },
        None,
        &[],
    )
    .map_err(|p| p.render(Style::Plain))
}

const TWO: &str = r#"
# A release: other manifests, and a list as `kubectl get crd -o yaml` prints it.
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: List
items:
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: { name: carts.shop.example.com, uid: 0f2a, generation: 2 }
    spec:
      group: shop.example.com
      scope: Namespaced
      names: { plural: carts, kind: Cart }
      versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
    status: { conditions: [] }
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: { name: regions.shop.example.com }
    spec:
      group: shop.example.com
      scope: Cluster
      names: { plural: regions, kind: Region }
      conversion: { strategy: Webhook }
      versions:
        - { name: v1alpha1, served: true, storage: false }
        - name: v1
          served: true
          storage: true
          schema:
            openAPIV3Schema:
              type: object
              properties:
                spec:
                  type: object
                  required: [code, stores]
                  properties:
                    code: { type: string, pattern: "^[A-Z]+$" }
                    stores: { type: integer, minimum: 3 }
"#;

#[test]
fn one_of_several_crds_is_selected_by_its_name() {
    let message = drafted(TWO, None).unwrap_err();
    assert!(
        message.contains("2 CRDs") && message.contains("`carts.shop.example.com`"),
        "{message}"
    );
    let message = drafted(TWO, Some("Regions")).unwrap_err();
    assert!(
        message.contains("no CRD `Regions`") && message.contains("regions.shop.example.com"),
        "{message}"
    );
    for name in ["Region", "regions", "regions.shop.example.com"] {
        assert_eq!(drafted(TWO, Some(name)).unwrap().name, "regions", "{name}");
    }
}

#[test]
fn long_names_of_crds_are_listed_whole() {
    let name = "carts.a-very-long-name-of-a-department.shop.example.com";
    let message = drafted(&TWO.replace("carts.shop.example.com", name), None).unwrap_err();
    assert!(message.contains(&format!("`{name}`, `regions")), "{message}");
}

#[test]
fn data_beside_spec_counts_as_content() {
    let with = |properties: &str| {
        let schema = format!("openAPIV3Schema: {{ type: object, properties: {{ {properties} }} }}");
        let crds = TWO.replace("openAPIV3Schema: { type: object }", &schema);
        drafted(&crds, Some("Cart")).unwrap().keeps_content
    };
    assert!(with("results: { type: array, items: { type: string } }"));
    assert!(!with("spec: { type: object }, kind: { type: string }"));
}

#[test]
fn a_placeholder_for_the_ca_bundle_is_rejected_before_a_run() {
    let with = |bundle: &str| {
        let webhook = format!("Webhook, webhook: {{ clientConfig: {{ caBundle: '{bundle}' }} }}");
        let set = format!("entity.manifest.spec.conversion={{ strategy: {webhook} }}");
        (drafted(&TWO.replace("Webhook", &webhook), Some("Region")), load("own-crd", &[set]))
    };
    let (draft, loaded) = with("{{caBundle}}");
    assert!(draft.unwrap_err().contains("`caBundle` is not base64"));
    assert!(loaded.unwrap_err().render(Style::Plain).contains("`caBundle` is not base64"));
    let (draft, loaded) = with("Cg==");
    assert!(draft.is_ok() && loaded.is_ok());
}

#[test]
fn a_fault_can_name_a_server_as_cluster_does() {
    let step = "steps.stored={name: stored, fault: {restart: controllerManager}}";
    let loaded = own_crd(&[
        step,
        "cluster.controllerManager={}",
        "claims=[{id: a, statement: A., confirmed: run.valid, refuted: '!run.valid'}]",
    ]);
    let process = loaded.scenario.spec.steps.iter().find_map(|step| match &step.verb {
        Verb::Fault(fault) => fault.process(),
        _ => None,
    });
    assert_eq!(process, Some("kube-controller-manager"));
}

#[test]
fn a_remedy_can_name_a_corrected_crd_in_a_file_or_folder() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("fixed")).unwrap();
    fs::write(folder.path().join("order.yaml"), ORDER).unwrap();
    fs::write(folder.path().join("fixed/order.yaml"), ORDER.replace("Namespaced", "Cluster"))
        .unwrap();
    let path = folder.path().join("small.yaml");
    for name in ["fixed/order.yaml", "fixed"] {
        let remedy = format!(
            "  remedies: [{{ name: fixed, what: W., cost: C., managed: true, set: {{ entity.manifest: {name} }} }}]\n"
        );
        fs::write(&path, format!("{SMALL}{remedy}")).unwrap();
        let loaded = load(path.to_str().unwrap(), &[]).unwrap();
        // The stored text has both CRDs.
        let stored = load_text("scenario.yaml", loaded.text, None, &[]).unwrap();
        let cells = Plan::new(&stored, 1).unwrap().cells;
        let scopes =
            cells.iter().map(|cell| cell.spec.entity.as_ref().unwrap().outline().namespaced);
        assert_eq!(scopes.collect::<Vec<_>>(), [true, false]);
    }
}

#[test]
fn a_file_name_with_an_anchor_is_embedded_at_each_alias() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("order.yaml"), ORDER).unwrap();
    let step = "    - { name: again, apply: { manifests: [*crd] } }\n  claims:";
    let text = SMALL.replace("manifest: ", "manifest: &crd ").replace("  claims:", step);
    let path = folder.path().join("small.yaml");
    fs::write(&path, text).unwrap();
    let loaded = load(path.to_str().unwrap(), &[]).unwrap();
    let Verb::Apply(apply) = &loaded.scenario.spec.steps[1].verb else { panic!() };
    assert_eq!(apply.manifests[0].metadata.name, "orders.shop.example.com");
    assert_eq!(
        load_text("scenario.yaml", loaded.text, None, &[]).unwrap().scenario,
        loaded.scenario
    );
}

#[test]
fn a_drafted_scenario_is_valid_and_small() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("crds.yaml"), TWO).unwrap();
    let draft = drafted(TWO, Some("Region")).unwrap();
    assert_eq!(draft.unknown, Vec::<String>::new());
    let path = folder.path().join("regions.yaml");
    fs::write(&path, &draft.text).unwrap();
    let loaded =
        load(path.to_str().unwrap(), &[]).unwrap_or_else(|p| panic!("{}", p.render(Style::Plain)));
    assert!(loaded.warnings.is_empty());
    let entity = loaded.scenario.spec.entity.unwrap();
    let outline = entity.outline();
    assert_eq!((outline.kind.as_str(), outline.namespaced), ("Region", false));
    assert_eq!(entity.template["spec"], serde_json::json!({ "code": "A", "stores": 3 }));
    // Another version would need the webhook.
    let message =
        load(path.to_str().unwrap(), &["entity.version=v1alpha1".to_owned()]).unwrap_err();
    assert!(message.render(Style::Plain).contains("conversion webhook"));
}

#[test]
fn a_template_that_breaks_a_rule_of_the_crd_gets_a_warning() {
    let rule = "x-kubernetes-validations: [{ rule: self > 7, message: too few stores }]";
    let crds = TWO.replace("minimum: 3", rule);
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("crds.yaml"), &crds).unwrap();
    let path = folder.path().join("regions.yaml");
    fs::write(&path, drafted(&crds, Some("Region")).unwrap().text).unwrap();
    let warnings = |sets: &[String]| load(path.to_str().unwrap(), sets).unwrap().warnings;
    assert!(warnings(&[]).is_empty());
    let found = warnings(&["entity.template.spec.stores=7".to_owned()]);
    assert!(kab_scenario::problem::render(&found, Style::Plain).contains("too few stores"));
}

#[test]
fn a_drafted_scenario_can_test_an_operator() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("crds.yaml"), TWO).unwrap();
    fs::create_dir(folder.path().join("rbac")).unwrap();
    let account = "apiVersion: v1\nkind: ServiceAccount\nmetadata: { name: manager }\n";
    fs::write(folder.path().join("rbac/account.yaml"), account).unwrap();
    let tested = OperatorOptions {
        command: ["env", "WATCH_NAMESPACE=a", "POOL_SIZE=1", "bin/manager"].map(Into::into).into(),
        manifests: vec!["rbac".into()],
        ready: Some("object.status.phase == \"Ready\"".into()),
    };
    let draft = draft(
        "crds.yaml",
        TWO.into(),
        Some("Region"),
        Some("regions"),
        Files { crd: "crds.yaml", roles: &[] },
        Some(&tested),
        &[],
    )
    .unwrap();
    let path = folder.path().join("regions.yaml");
    fs::write(&path, &draft.text).unwrap();
    let loaded =
        load(path.to_str().unwrap(), &[]).unwrap_or_else(|p| panic!("{}", p.render(Style::Plain)));
    let operator = loaded.scenario.spec.operator.as_ref().unwrap();
    assert_eq!(operator.command, tested.command);
    assert_eq!(operator.manifests[0].metadata.name, "manager");
    // Its requests are in the audit log.
    assert!(loaded.scenario.spec.cluster.apiserver.audit.is_some());
    assert!(Plan::new(&loaded, 1).is_ok());
    let wrong = ["steps.reconciled.subscribe.when=\"status.phase\"".to_owned()];
    let message = load(path.to_str().unwrap(), &wrong).unwrap_err().render(Style::Plain);
    assert!(message.contains("does not read `object`"), "{message}");
}

#[test]
fn unusable_crd_files_are_rejected_with_advice() {
    for (text, expected) in [
        ("{{- if .Values.crds }}\napiVersion: v1\n{{ end }}", "helm template"),
        (
            "kind: CustomResourceDefinition\nmetadata: { name: \"a{{.Iteration}}.example.com\" }",
            "helm template",
        ),
        (
            "apiVersion: apiextensions.k8s.io/v1beta1\nkind: CustomResourceDefinition",
            "removed `apiextensions.k8s.io/v1beta1`",
        ),
        // The second line of the text is indented less than YAML wants; kubectl reads it.
        (
            "apiVersion: apiextensions.k8s.io/v1beta1\nkind: CustomResourceDefinition\n\
             spec:\n  validation:\n    description: 'some text\n    and more'\n",
            "removed `apiextensions.k8s.io/v1beta1`",
        ),
        (
            "apiVersion: apiextensions.k8s.io/v1beta1\nkind: CustomResourceDefinition\n---\n\
             apiVersion: apiextensions.k8s.io/v1beta1\nkind: CustomResourceDefinition\n",
            "removed `apiextensions.k8s.io/v1beta1`",
        ),
        ("kind: Pod", "it contains `Pod`"),
        ("", "empty"),
    ] {
        let message = drafted(text, None).unwrap_err();
        assert!(message.contains(expected), "{text}: {message}");
    }
}

const REPLAY: &str = r#"
apiVersion: kab.dev/v1alpha1
kind: Scenario
metadata: { name: replay, summary: Replayed. }
spec:
  question: Which rates are sent?
  systems: [naive]
  steps:
    - name: write
      load: { arrivals: { replay: { series: rates.csv, speed: 60x MORE } } }
  claims:
    - { id: some, statement: Some., confirmed: run.valid, refuted: "!run.valid" }
"#;

/// Returns the points read from `csv`, or the error.
fn replayed(csv: &str, more: &str) -> Result<Vec<(String, f64)>, String> {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("rates.csv"), csv).unwrap();
    let path = folder.path().join("replay.yaml");
    fs::write(&path, REPLAY.replace(" MORE", more)).unwrap();
    let loaded = load(path.to_str().unwrap(), &[]).map_err(|p| p.render(Style::Plain))?;
    // A run keeps the points, and not the file.
    load_text("scenario.yaml", loaded.text.clone(), None, &[]).unwrap();
    let Verb::Load(load) = &loaded.scenario.spec.steps[0].verb else { panic!() };
    let kab_scenario::model::Arrivals::Replay(replay) = &load.arrivals else { panic!() };
    Ok(replay.series.iter().map(|p| (p.at.to_string(), p.rate.per_second())).collect())
}

#[test]
fn rates_are_replayed_from_tables_as_people_save_them() {
    let seconds = |at: &str, rate| (at.to_owned(), rate);
    let tool = "Timestamp,Users,Requests/s,99%\n1765000000,1,0.5,N/A\n1765000060,2,3.5,12\n1765000120,2,N/A,1\n";
    let found = replayed(tool, ", column: requests/s").unwrap();
    assert_eq!(found, [seconds("0us", 0.5), seconds("1s", 3.5)]);
    let german =
        "zeit;anfragen je minute\r\n18.12.2026 09:00;120,0\r\n18.12.2026 09:01;1.800,5\r\n";
    let found = replayed(german, ", per: 1m").unwrap();
    assert_eq!(found, [seconds("0us", 2.0), seconds("1s", 30.008333333333333)]);
    let message = replayed(tool, "").unwrap_err();
    assert!(message.contains("select the rate with `column`"), "{message}");
    let message = replayed(tool, ", column: Request/s").unwrap_err();
    assert!(message.contains("did you mean `Requests/s`?"), "{message}");
    let per_minute = "time,rate\n0,120 req/min\n60,60 req/min\n";
    assert_eq!(replayed(per_minute, ", per: 1m").unwrap()[0], seconds("0us", 2.0));
    assert!(replayed(per_minute, ", per: 1h").unwrap_err().contains("contradicts `per`"));
    let message = replayed("time,rate\nnoon,1\n", "").unwrap_err();
    assert!(message.contains("`noon` is not a time"), "{message}");
}

#[test]
fn objects_to_apply_may_be_in_files_and_folders() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("rbac")).unwrap();
    let object =
        |name: &str| format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{ name: {name} }}\n");
    fs::write(folder.path().join("rbac/a.yaml"), object("a") + "---\n" + &object("b")).unwrap();
    fs::write(folder.path().join("rbac/c.yml"), object("c")).unwrap();
    let step = "apply: { manifests: [rbac, rbac/c.yml, { apiVersion: v1, kind: Secret, metadata: { name: d } }] }";
    let text = REPLAY
        .replace("load: { arrivals: { replay: { series: rates.csv, speed: 60x MORE } } }", step);
    let path = folder.path().join("replay.yaml");
    fs::write(&path, text).unwrap();
    let loaded =
        load(path.to_str().unwrap(), &[]).unwrap_or_else(|p| panic!("{}", p.render(Style::Plain)));
    let Verb::Apply(apply) = &loaded.scenario.spec.steps[0].verb else { panic!() };
    let names: Vec<_> =
        apply.manifests.iter().map(|object| object.metadata.name.as_str()).collect();
    assert_eq!(names, ["a", "b", "c", "c", "d"]);
}

#[test]
fn bare_runs_beside_other_systems_only_without_an_entity() {
    let both = ["systems=[bare, conventional]".to_owned()];
    assert!(load("cascade-delete", &both).is_ok());
    let problems = load("own-crd", &both).err().unwrap().render(Style::Plain);
    assert!(problems.contains("cannot be combined"), "{problems}");
}
