//! Checks the API server's database: etcd's steps and settings need etcd, and its version must suit
//! that of Kubernetes.

use crate::diagnostic::problem::Problem;
use crate::model::Datastore;
use crate::model::step_view::StepView;
use crate::model::steps::VerbKind;
use crate::model::version::VERSION_POINTERS;
use crate::parse::tree::Node;

const ETCD_ONLY_STEPS: [VerbKind; 2] = [VerbKind::Etcd, VerbKind::ScanFiles];

const ETCD_ONLY_SETTINGS: [&str; 5] =
    ["/etcd/version", "/etcd/members", "/etcd/quota", "/etcd/flags", "/disk"];

/// Reports steps and settings that need etcd if the scenario uses another datastore.
pub(crate) fn problems(root: &Node, steps: &[StepView<'_>]) -> Vec<Problem> {
    let Some(cluster) = root.at("/spec/cluster") else { return Vec::new() };
    let store = cluster.node.text_at("datastore").and_then(Datastore::from_name);
    let Some(store) = store.filter(|store| !store.is_etcd()) else { return Vec::new() };
    let title = store.title();
    let steps = steps
        .iter()
        .filter_map(|step| step.verb)
        .filter(|(verb, _)| ETCD_ONLY_STEPS.contains(verb));
    let steps = steps.map(|(verb, node)| {
        let message = format!("the step `{verb}` needs etcd, but the datastore is {title}");
        node.problem(message).help("remove the step, or write `datastore: etcd`")
    });
    let settings = ETCD_ONLY_SETTINGS.iter().filter_map(|path| cluster.node.at(path));
    let settings = settings.map(|found| {
        found
            .problem(format!("this setting needs etcd, but the datastore is {title}"))
            .help("kab runs kine with its defaults; remove the setting, or write `datastore: etcd`")
    });
    steps.chain(settings).collect()
}

/// Reports an etcd version that the selected Kubernetes version does not support.
pub fn version_mismatch(root: &Node) -> Option<Problem> {
    let [kubernetes, etcd] = VERSION_POINTERS.map(|place| root.at(place));
    let (kubernetes, etcd) = (kubernetes?.node.text()?, etcd?);
    let too_new = ["1.34", "1.35"].contains(&kubernetes) && etcd.node.text() == Some("3.7");
    too_new.then(|| {
        let message = format!("Kubernetes {kubernetes} does not support etcd 3.7");
        etcd.problem(message).help("use etcd 3.6, or Kubernetes 1.36 or later")
    })
}
