//! Connects to the etcd of the first node, and reads, backs up and restores its files. All files
//! pass through the engine, because only root could read them in the node's volume.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use backon::{ConstantBuilder, Retryable};
use tokio::task::block_in_place;

use super::{DATA, Kind, KindError, NodeProcess, processes};
use crate::certificate::Certificate;
use crate::container::Action;
use crate::etcd::{Etcd, Restore};
use crate::process::{ProcessId, Supervisor};

const PORT: u16 = 2379;

/// The CA, and the certificate and key with which the API server connects.
const CREDENTIALS: [&str; 3] = [
    "/etc/kubernetes/pki/etcd/ca.crt",
    "/etc/kubernetes/pki/apiserver-etcd-client.crt",
    "/etc/kubernetes/pki/apiserver-etcd-client.key",
];

/// The copy of etcd's folder `member`, in the node.
const COPY: &str = "/var/lib/etcd.backup";

/// Long enough for the kubelet's backoff after several restarts.
const RESTART_TIMEOUT: Duration = Duration::from_secs(180);

const POLLING: ConstantBuilder =
    ConstantBuilder::new().with_delay(Duration::from_millis(100)).without_max_times();

impl Kind {
    /// Returns access to etcd, unless it is external.
    pub const fn etcd(&self) -> Option<&Etcd> {
        self.etcd.as_ref()
    }

    pub(super) fn find_etcd(&self) -> Option<Etcd> {
        let node = &self.nodes[0];
        let all = self.engine.run(["exec", &node.name, "cat"].iter().chain(&CREDENTIALS)).ok()?;
        let mut files = all.split_inclusive("-----END CERTIFICATE-----\n").map(str::to_owned);
        let credentials = Certificate {
            authority: files.next()?,
            certificate: files.next()?,
            key: files.next()?,
        };
        let url = format!("https://{}", SocketAddr::new(node.address, PORT));
        Some(Etcd::new(vec![url], credentials))
    }

    /// Copies etcd's folder `member` and the logs of all pods of the first node into the folder
    /// `to`, and returns the paths of both.
    pub fn fetch_files(&self, to: &Path) -> Result<[PathBuf; 2], KindError> {
        let folders = [format!("{DATA}/member"), "/var/log/pods".to_owned()];
        let folders = folders.each_ref().map(|folder| folder.trim_start_matches('/'));
        // tar exits with 1 if a file changes while it reads.
        let script = format!("tar -C / -c {} || [ $? = 1 ]", folders.join(" "));
        let archive = self.engine.output(["exec", &self.nodes[0].name, "sh", "-c", &script])?;
        tar::Archive::new(archive.as_slice()).unpack(to).map_err(KindError::io("writing", to))?;
        Ok(folders.map(|folder| to.join(folder)))
    }

    /// Like [`crate::local::Local::back_up`].
    pub async fn back_up(&self) -> Result<(), KindError> {
        let (etcd, process, _) = self.running_etcd()?;
        etcd.snapshot(&self.snapshot()).await.map_err(|error| KindError::Etcd(Box::new(error)))?;
        block_in_place(|| {
            self.nodes[0].signal(process, Action::Pause)?;
            let copied = self.shell(&format!("rm -rf {COPY} && cp -a {DATA}/member {COPY}"));
            self.nodes[0].signal(process, Action::Resume)?;
            copied
        })
    }

    /// Like [`crate::local::Local::restore`]. The kubelet starts etcd again.
    pub async fn restore(
        &self,
        supervisor: &Supervisor,
        etcdutl: Option<&Path>,
        logs: &Path,
    ) -> Result<(), KindError> {
        let (etcd, process, command_line) = self.running_etcd()?;
        let (node, restored) = (&self.nodes[0], self.evidence().join("restored"));
        block_in_place(|| {
            let mut source = PathBuf::from(COPY);
            if let Some(etcdutl) = etcdutl {
                Restore { etcdutl, snapshot: &self.snapshot(), command_line: &command_line, logs }
                    .write_to(&restored, supervisor)
                    .map_err(KindError::io("restoring etcd's data to", &restored))?;
                source = self.evidence_on_nodes().join("restored/member");
            }
            let shim = node.kill_and_hold(process)?;
            let source = source.display();
            let replaced =
                self.shell(&format!("rm -r {DATA}/member && cp -r {source} {DATA}/member"));
            let _ = fs::remove_dir_all(&restored);
            shim.map_or(Ok(()), |shim| node.signal(shim, Action::Resume))?;
            replaced
        })?;
        match tokio::time::timeout(RESTART_TIMEOUT, (|| etcd.status()).retry(POLLING)).await {
            Ok(_) => Ok(()),
            Err(_) => Err(KindError::EtcdNotBack(node.name.clone())),
        }
    }

    /// Returns the client, the process and its command line.
    fn running_etcd(&self) -> Result<(&Etcd, ProcessId, Vec<String>), KindError> {
        let mut all = processes(&[self.nodes[0].init.pid]).into_iter();
        let found = all.find(|process| process.command[0] == "etcd");
        found
            .and_then(|NodeProcess { pid, command }| {
                Some((self.etcd()?, ProcessId::of(pid)?, command))
            })
            .ok_or_else(|| KindError::NoEtcd(self.nodes[0].name.clone()))
    }

    fn snapshot(&self) -> PathBuf {
        self.kubeconfig.with_file_name("etcd.snapshot")
    }

    fn shell(&self, script: &str) -> Result<(), KindError> {
        Ok(self.engine.run(["exec", &self.nodes[0].name, "sh", "-c", script]).map(drop)?)
    }
}
