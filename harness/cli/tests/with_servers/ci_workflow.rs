//! Runs the commands of the workflow in `docs/ci.md`, in a project with the layout of Kubebuilder.

use std::fs;
use std::path::Path;

use kab_test_needs::needs;

use crate::blocks::blocks;
use crate::common::Sandbox;

const CRD_FILE: &str = "config/crd/bases/shop.example.com_coupons.yaml";
const ROLES_FILE: &str = "config/default/roles.yaml";
const TEXT_FIELD: &str = "text: { type: string, maxLength: 1000 }";

const ROLES: &str = "\
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: manager }
rules: [{ apiGroups: [shop.example.com], resources: [coupons], verbs: [get, list, watch, update] }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: manager }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: manager }
subjects:
  - { kind: ServiceAccount, name: manager, namespace: shop }
";

fn write_project(folder: &Path) {
    let sample = "apiVersion: shop.example.com/v1\nkind: Coupon\nmetadata: { name: sample }\nspec: { percent: 5 }\n";
    let files = [
        ("PROJECT", "resources: [{ kind: Coupon, api: {}, controller: true }]\n"),
        ("Makefile", "build:\n\tgo build -o bin/manager cmd/main.go\n"),
        (CRD_FILE, &blocks("entities.md", "yaml")[0].text),
        ("config/samples/shop_v1_coupon.yaml", sample),
        ("config/default/kustomization.yaml", "namePrefix: shop-\nresources: [roles.yaml]\n"),
        (ROLES_FILE, ROLES),
    ];
    for (name, text) in files {
        let file = folder.join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }
}

/// Runs the job for a pull request that replaces `old` in `file`. Returns its exit code and its summary.
fn check(file: &str, old: &str, new: &str) -> (i32, String) {
    let sandbox = Sandbox::new();
    let project = sandbox.path().join("project");
    write_project(&project);
    write_project(&project.join(".base"));
    let text = fs::read_to_string(project.join(file)).unwrap();
    assert!(text.contains(old));
    fs::write(project.join(file), text.replace(old, new)).unwrap();

    let summary = sandbox.path().join("summary.md");
    let workflow = blocks("ci.md", "yaml").remove(0).text;
    let workflow = kab_scenario::parse_yaml("crd.yaml", workflow).unwrap();
    let steps = workflow["jobs"]["kab"]["steps"].as_array().unwrap();
    let mut code = 0;
    // The other steps are GitHub's actions, and the installation of kab.
    for step in steps.iter().filter(|step| step["name"].is_string()) {
        let mut shell = sandbox.script(step["run"].as_str().unwrap());
        // That variable would raise the memory of the API server.
        shell.env_remove("GOGC");
        shell.current_dir(&project).env("GITHUB_STEP_SUMMARY", &summary);
        let output = shell.output().unwrap();
        eprintln!("{}", String::from_utf8_lossy(&output.stderr));
        code = output.status.code().unwrap();
        if code != 0 {
            break;
        }
    }
    (code, fs::read_to_string(summary).unwrap())
}

#[needs(kubectl, nightly)]
#[test]
fn a_new_optional_field_passes() {
    let more = format!("{TEXT_FIELD}\n                note: {{ type: string }}");
    let (code, summary) = check(CRD_FILE, TEXT_FIELD, &more);
    assert!(code == 0 && summary.contains("No problem was found"), "{code}: {summary}");
}

#[needs(kubectl, nightly)]
#[test]
fn a_removed_field_fails() {
    let (code, summary) = check(CRD_FILE, TEXT_FIELD, "");
    assert!(code == 1 && summary.contains("spec.text"), "{code}: {summary}");
}

#[needs(kubectl, nightly)]
#[test]
fn a_role_for_everyone_fails() {
    let everyone = "subjects:\n  - { kind: Group, name: \"system:authenticated\" }";
    let (code, summary) = check(ROLES_FILE, "subjects:", everyone);
    let names_it = |line: &str| line.contains("your-crd-rbac") && line.contains('✗');
    assert!(code == 1 && summary.lines().any(names_it), "{code}: {summary}");
}
