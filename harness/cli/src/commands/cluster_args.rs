//! Translates options such as `--provider` and `--servers` into `--set` overrides of the scenario. The run record
//! stores overrides, so a resumed run uses the same cluster and servers.

use kab_lab::kind::{Kind, KindError};
use kab_lab::state::Labs;
use kab_scenario::axis::{DATASTORE, ETCD, KUBERNETES};
use kab_scenario::model::Provider;

use super::up_down::up;
use crate::args::{AssetArgs, ClusterArgs, ServerArgs, Servers, Up, UpProvider};
use crate::exit::{Exit, Failure, OrExit};

impl ClusterArgs {
    /// Returns the equivalent `--set` arguments.
    pub fn sets(&self) -> Result<Vec<String>, Failure> {
        // `--keep` and `--lab` imply kind.
        let kept = (self.keep || self.lab.is_some()).then_some(Provider::Kind);
        if kept.is_some() && self.provider.is_some_and(|provider| provider != Provider::Kind) {
            return Err(Failure::usage("--keep and --lab need a kind cluster; omit --provider"));
        }
        let provider = self.provider.or(kept).map(Provider::name);
        let config = self.kind_config.as_deref().map(super::read_user_file).transpose()?;
        let fields = [
            ("provider", provider),
            ("image", self.node_image.as_deref()),
            ("kind", config.as_deref()),
            ("context", self.context.as_deref()),
            ("allowDisruptive", self.allow_disruptive.as_deref()),
            ("useInstalledCrd", self.use_installed_crd.as_deref()),
        ];
        let fields = fields.into_iter().filter_map(|(key, value)| Some((key, value?)));
        let fields = fields.map(|(key, value)| format!("cluster.{key}={value}"));
        let version = |axis: &str, path: &str, values: &[String]| match values {
            [] => None,
            [one] => Some(format!("{path}=\"{one}\"")),
            several => Some(format!("matrix.{axis}={{path: {path}, values: {several:?}}}")),
        };
        let kubernetes = version(KUBERNETES, "cluster.kubernetes", &self.kubernetes);
        let etcd = version(ETCD, "cluster.etcd.version", &self.etcd);
        let datastore = version(DATASTORE, "cluster.datastore", &self.datastore);
        Ok(fields.chain(kubernetes).chain(etcd).chain(datastore).collect())
    }

    /// Rejects a kept cluster that no run can use, before kab prepares anything for it.
    pub fn check_lab(&self) -> Result<(), Failure> {
        let name = if self.keep { Some(KEPT) } else { self.lab.as_deref() };
        let Some(name) = name else { return Ok(()) };
        let labs = Labs::from_env().or_exit(Exit::Environment)?;
        match Kind::check_attachable(&labs, name) {
            Err(KindError::NoLab { .. }) if self.keep => Ok(()),
            checked => checked.or_exit(Exit::Environment),
        }
    }

    /// Returns the name of the running cluster to reuse, if any. With `--keep`, starts it first if necessary.
    pub fn lab(&self) -> Result<Option<String>, Failure> {
        if !self.keep {
            return Ok(self.lab.clone());
        }
        let labs = Labs::from_env().or_exit(Exit::Environment)?;
        let clusters = labs.list().or_exit(Exit::Environment)?;
        if !clusters.iter().any(|lab| lab.name == KEPT && lab.held) {
            up(&Up {
                name: KEPT.to_owned(),
                system: None,
                env: false,
                provider: UpProvider::Kind,
                workers: 0,
                kubernetes: self.kubernetes.first().cloned(),
                node_image: self.node_image.clone(),
                kind_config: self.kind_config.clone(),
                assets: AssetArgs::default(),
            })?;
        }
        Ok(Some(KEPT.to_owned()))
    }
}

impl ServerArgs {
    /// Returns the equivalent `--set` arguments.
    pub fn sets(&self) -> Vec<String> {
        let run_in = self.servers.map(|servers| match servers {
            Servers::Processes => "processes",
            Servers::Containers => "containers",
        });
        let images = (self.postgres_image.as_deref(), self.nats_image.as_deref());
        let fields = [("in", run_in), ("postgres", images.0), ("nats", images.1)];
        let fields = fields.into_iter().filter_map(|(key, value)| Some((key, value?)));
        fields.map(|(key, value)| format!("servers.{key}={value}")).collect()
    }
}

/// The name of the cluster that `--keep` keeps.
const KEPT: &str = "kept";
