//! Collects metrics while the steps of a cell run.
//!
//! `sampler` reads the resource usage of the processes and the machine, and `scrape` reads the
//! Prometheus metrics of the API server and etcd. `otlp` receives the API server's traces; it is
//! started separately, because the API server needs its address.

pub mod otlp;
pub mod sampler;
mod scrape;

use std::sync::Arc;
use std::time::Duration;

use futures::future::{join, join_all};
use kab_evidence::event::EventKind;
use kab_evidence::jsonl::{JsonlError, JsonlWriter};
use kab_evidence::record::Pressure;
use kab_evidence::series::Sample;
use kab_lab::local::Client;

use self::sampler::Sampler;
use self::scrape::{ScrapeError, Scraper, Server, Sink, Source, TIMEOUT_WHILE_DOWN};
use crate::cluster::Cluster;
use crate::cluster::ControlPlane;
use crate::recorder::CellRecorder;
use crate::recorder::Recorder;

/// CPU throttling above this total causes a warning.
const THROTTLING_WARNING: Duration = Duration::from_millis(100);

/// The sampler and the scraper of a cell, which write to the same file.
#[derive(Debug)]
pub struct Metrics {
    series: Arc<JsonlWriter<Sample>>,
    sampler: Sampler,
    scraper: Scraper,
    /// One for each further member of etcd, so that a member that hangs delays no other reading.
    members: Vec<Scraper>,
    recorder: Recorder,
}

/// The collection of metrics could not be started.
#[derive(Debug, thiserror::Error)]
pub enum MetricsError {
    #[error(transparent)]
    Series(#[from] JsonlError),
    #[error(transparent)]
    Scrape(#[from] ScrapeError),
}

impl Metrics {
    /// Starts collecting, and takes a first reading.
    pub async fn start(
        cluster: &Cluster<'_>,
        recorder: &CellRecorder<'_>,
    ) -> Result<Self, MetricsError> {
        let series = Arc::new(JsonlWriter::append_to(&recorder.folder.series_path())?);
        let sink = |records_own_cpu| {
            let events = recorder.run.clone();
            let warn = Box::new(move |text| events.event(EventKind::Warning { text }));
            Sink { series: Arc::clone(&series), warn, records_own_cpu }
        };
        let servers = match &cluster.plane {
            Some(plane) => endpoints(plane, cluster)?,
            None => Vec::new(),
        };
        let scraper = Scraper::start(servers, sink(true))?;
        let members = further_etcd_members(cluster)?.into_iter();
        let members = members.map(|member| Scraper::start(vec![member], sink(false)));
        let members = members.collect::<Result<_, _>>()?;
        let sampler = Sampler::start(cluster.pids.clone(), Arc::clone(&series));
        let metrics = Self { series, sampler, scraper, members, recorder: recorder.run.clone() };
        metrics.read().await;
        Ok(metrics)
    }

    /// Takes a reading now. Called between steps, so that counters cover exactly one step. Waits
    /// for the servers' responses, but only a second for a server that was down.
    pub async fn read(&self) {
        self.sampler.read();
        let members = join_all(self.members.iter().map(Scraper::now));
        let _ = join(self.scraper.now(), tokio::time::timeout(TIMEOUT_WHILE_DOWN, members)).await;
    }

    /// Stops collecting. Returns the machine's load since the start, and any error writing the
    /// series.
    pub async fn stop(self) -> (Pressure, Result<(), JsonlError>) {
        self.scraper.stop().await;
        join_all(self.members.into_iter().map(Scraper::stop)).await;
        let (pressure, throttled) = self.sampler.stop().await;
        if throttled > THROTTLING_WARNING {
            let text = format!(
                "a CPU limit throttled kab and its processes for {:.1} s, which adds to send delays and \
                 latencies; raise the limit (`cpu.max`, or `--cpus` of the container)",
                throttled.as_secs_f64()
            );
            self.recorder.event(EventKind::Warning { text });
        }
        // The sampler and the scraper have dropped their references.
        let written = Arc::into_inner(self.series).map_or(Ok(0), JsonlWriter::finish);
        (pressure, written.map(|_| ()))
    }
}

/// Returns the metrics endpoints of the servers that have the scenario's objects.
fn endpoints(plane: &ControlPlane, cluster: &Cluster<'_>) -> Result<Vec<Server>, ScrapeError> {
    let apiserver = match cluster.aggregated.as_ref().or(cluster.local()) {
        Some(local) => Source::Direct(Box::new(Client::new(local.server(), local.admin())?)),
        None => Source::Kubeconfig(plane.kubeconfig().to_owned(), None),
    };
    let mut servers = vec![Server::apiserver(apiserver)];
    if let Some(etcd) = cluster.etcd() {
        servers.push(Server::etcd(Source::Direct(Box::new(etcd.client()?)), "/metrics"));
    }
    Ok(servers)
}

fn further_etcd_members(cluster: &Cluster<'_>) -> Result<Vec<Server>, ScrapeError> {
    let Some(etcd) = cluster.etcd() else { return Ok(Vec::new()) };
    let member = |(index, url): (usize, &String)| {
        Ok(Server::further_etcd_member(index, Source::Direct(Box::new(etcd.client_of(url)?))))
    };
    etcd.urls().iter().enumerate().skip(1).map(member).collect()
}
