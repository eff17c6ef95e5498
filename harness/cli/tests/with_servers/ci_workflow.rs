//! Runs the action of `docs/ci.md`, with the command of its `action.yaml`, in small projects.

use std::fs;
use std::path::PathBuf;

use kab_test_needs::needs;

use crate::common::{Sandbox, assert_exit};

const ACTION: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../release/action");
const COUPONS: &str = include_str!("../coupons.crd.yaml");
const KUSTOMIZATION: &str = "config/default/kustomization.yaml";
const ROLES_FILE: &str = "config/default/roles.yaml";
const USES: &str = ", uses: { type: integer }";

const ROLES: &str = "\
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: manager }
rules: [{ apiGroups: [shop.example.com], resources: [coupons], verbs: [get, list, watch] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: manager }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: manager }
subjects:
  - { kind: ServiceAccount, name: manager, namespace: shop }
";

/// A Git repository, whose first commit is the base.
struct Project(Sandbox);

impl Project {
    fn new(files: &[(&str, &str)]) -> Self {
        let project = Self(Sandbox::new());
        files.iter().for_each(|(name, text)| project.write(name, text));
        let commit = "cd project && git init -qb main && git add . && \
                      git -c user.name=kab -c user.email=kab@example.com commit -qm base";
        assert_exit(&project.0.script(commit).output().unwrap(), 0);
        project
    }

    /// With two kinds. No role has a rule for the first.
    fn with_kustomize() -> Self {
        let baskets = COUPONS.replace("coupon", "basket").replace("Coupon", "Basket");
        let sample = "{ apiVersion: shop.example.com/v1, kind: Coupon, metadata: { name: a }, spec: { uses: 5 } }";
        Self::new(&[
            (KUSTOMIZATION, "resources: [baskets.yaml, coupons.yaml, roles.yaml]\n"),
            ("config/default/baskets.yaml", &baskets),
            ("config/default/coupons.yaml", COUPONS),
            (ROLES_FILE, ROLES),
            ("config/samples/coupon.yaml", sample),
            ("config/samples/kustomization.yaml", "resources: [coupon.yaml]\n"),
        ])
    }

    fn file(&self, name: &str) -> PathBuf {
        self.0.path().join("project").join(name)
    }

    fn write(&self, name: &str, text: &str) {
        fs::create_dir_all(self.file(name).parent().unwrap()).unwrap();
        fs::write(self.file(name), text).unwrap();
    }

    fn replace(&self, name: &str, old: &str, new: &str) {
        let text = fs::read_to_string(self.file(name)).unwrap();
        assert!(text.contains(old));
        self.write(name, &text.replace(old, new));
    }

    /// Returns the summary of a job that must end with `code`.
    #[track_caller]
    fn check(&self, inputs: &[(&str, &str)], code: i32) -> String {
        let action = fs::read_to_string(format!("{ACTION}/action.yaml")).unwrap();
        let action = kab_scenario::parse_yaml("action.yaml", action).unwrap();
        let mut steps = action["runs"]["steps"].as_array().unwrap().iter();
        let step = steps.find(|step| step["name"] == "Check the CRDs").unwrap();
        let mut shell = self.0.script(step["run"].as_str().unwrap());
        for (name, expression) in step["env"].as_object().unwrap() {
            let is_given =
                |(input, _): &&(&str, &str)| *expression == format!("${{{{ inputs.{input} }}}}");
            shell.env(name, inputs.iter().find(is_given).map_or("", |(_, value)| value));
        }
        let job = tempfile::tempdir_in(self.0.path()).unwrap();
        let summary = job.path().join("summary.md");
        shell.env("PYTHON", "python3").env("INPUT_KAB", "kab").env("GITHUB_ACTION_PATH", ACTION);
        shell.env("OUT", job.path().join("out")).env("GITHUB_STEP_SUMMARY", &summary);
        // That variable would raise the memory of the API server.
        let output = shell.env_remove("GOGC").current_dir(self.file("")).output().unwrap();
        let summary = fs::read_to_string(summary).unwrap_or_default();
        assert_eq!(output.status.code(), Some(code), "{summary}\n{output:?}");
        assert!(summary.lines().count() <= 40, "{summary}");
        summary
    }
}

const NO_SIZES: (&str, &str) = ("kinds", "none");

/// Returns the lines that a summary offers for an intended change.
fn accepting_lines(summary: &str) -> String {
    String::from_iter(summary.split_inclusive('\n').filter_map(|line| line.strip_prefix("    ")))
}

#[needs(kubectl)]
#[test]
fn a_wrong_input_or_manifest_is_in_the_summary() {
    let project = Project::with_kustomize();
    for (input, reason) in [
        (("path", "charts/shop"), "charts/shop does not exist"),
        (("path", "config/samples"), "There is no CRD in config/samples"),
        (("kinds", "Cupon"), "the kinds are: Basket, Coupon"),
        (("base", "$(nothing)```"), "````text\nError: Cannot fetch the base $(nothing)```."),
    ] {
        let summary = project.check(&[input], 2);
        assert!(summary.contains(reason), "{summary}");
    }
    project.replace(KUSTOMIZATION, "roles.yaml", "absent.yaml");
    assert!(project.check(&[], 2).contains("absent.yaml"));
}

#[needs(kubectl, variants)]
#[test]
fn a_field_that_a_patch_removes_fails_until_it_is_accepted() {
    let project = Project::with_kustomize();
    project.replace(ROLES_FILE, "[coupons]", "[other]");
    let field = "/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/uses";
    let patch = format!("- {{ op: remove, path: {field} }}");
    let patches =
        format!("patches: [{{ patch: '{patch}', target: {{ name: 'coupons.*' }} }}]\nresources:");
    project.replace(KUSTOMIZATION, "resources:", &patches);
    let summary = project.check(&[], 1);
    assert!(summary.contains("`spec.uses` is removed"), "{summary}");
    project.write(".kab-accept.yaml", &accepting_lines(&summary));
    let accepted = project.check(&[NO_SIZES], 0);
    assert!(accepted.contains("Not checked: the RBAC of Basket, Coupon"), "{accepted}");
}

#[needs(kubectl, nightly)]
#[test]
fn a_new_optional_field_passes_with_its_sizes() {
    let project = Project::with_kustomize();
    project.replace(
        "config/default/coupons.yaml",
        USES,
        &format!("{USES}, note: {{ type: string }}"),
    );
    let summary = project.check(&[("kinds", "Coupon"), ("set", "objects=50 watchers=2")], 0);
    for line in
        ["Checked: the RBAC of Coupon.", "Coupon, with copies", "Not checked: the sizes of Basket"]
    {
        assert!(summary.contains(line), "{summary}");
    }
    let too_small = project.check(&[("kinds", "Coupon"), ("set", "objects=50 quota=1MB")], 1);
    assert!(too_small.contains("more than half of etcd's quota"), "{too_small}");
}

#[needs(kubectl, nightly)]
#[test]
fn a_role_for_everyone_fails_unless_it_only_reads_a_public_kind() {
    let project = Project::with_kustomize();
    let everyone = "subjects:\n  - { kind: Group, name: \"system:authenticated\" }";
    project.replace(ROLES_FILE, "subjects:", everyone);
    let summary = project.check(&[NO_SIZES], 1);
    assert!(summary.contains("ClusterRoleBinding") && summary.contains("\"manager\""), "{summary}");
    assert_eq!(accepting_lines(&summary), "public: Coupon\n");
    project.check(&[NO_SIZES, ("public", "Coupon")], 0);
    project.replace(ROLES_FILE, "watch]", "watch, delete]");
    project.check(&[NO_SIZES, ("public", "Coupon")], 1);
}

#[needs(variants)]
#[test]
fn a_singleton_and_an_unserved_kind_do_not_fail_the_job() {
    let name = "properties:\n            metadata: { type: object, properties: { name: { type: string, enum: [one] } } }";
    let singleton = COUPONS.replacen("properties:", name, 1);
    let unserved = COUPONS.replace("coupon", "basket").replace("Coupon", "Basket");
    let sample = "{ apiVersion: shop.example.com/v1, kind: Coupon, metadata: { name: one } }";
    let project = Project::new(&[
        ("config/default/coupons.yaml", &singleton),
        ("config/default/baskets.yaml", &unserved.replace("served: true", "served: false")),
        (ROLES_FILE, &ROLES.replace("[coupons]", "[coupons, baskets]")),
        ("config/samples/coupon.yaml", sample),
    ]);
    let summary = project.check(&[], 0);
    for line in [
        "Checked: the RBAC of Coupon.",
        "Not checked: the sizes of Coupon, whose objects must have a certain name",
        "Not checked: the RBAC and the sizes of Basket",
    ] {
        assert!(summary.contains(line), "{summary}");
    }
}

#[needs(nightly)]
#[test]
fn a_role_that_the_cluster_provides_can_come_from_a_further_file() {
    let (role, binding) = ROLES.split_once("---\n").unwrap();
    let project = Project::new(&[
        ("deploy/coupons.yaml", COUPONS),
        ("deploy/binding.yaml", binding),
        ("role.yaml", role),
    ]);
    let summary = project.check(&[("path", "deploy"), NO_SIZES], 3);
    assert!(summary.contains("ClusterRole `manager`") && summary.contains("`path`"), "{summary}");
    let complete = project.check(&[("path", "deploy\nrole.yaml"), NO_SIZES], 0);
    assert!(complete.contains("Checked: the RBAC of Coupon."), "{complete}");
}

#[needs(helm, nightly)]
#[test]
fn a_chart_can_get_its_first_crd_but_cannot_lose_its_last() {
    let template = format!("{{{{- if .Values.crds }}}}\n{COUPONS}{{{{- end }}}}\n");
    for (before, after, code, text) in
        [("false", "true", 0, "so all are new"), ("true", "false", 1, "coupons.shop.example.com")]
    {
        let project = Project::new(&[
            ("shop/Chart.yaml", "{ apiVersion: v2, name: shop, version: 1.0.0 }"),
            ("shop/templates/crd.yaml", &template),
            ("production.yaml", &format!("crds: {before}")),
        ]);
        project.replace("production.yaml", before, after);
        let summary =
            project.check(&[("path", "shop"), ("values", "production.yaml"), NO_SIZES], code);
        assert!(summary.contains(text), "{summary}");
    }
}
