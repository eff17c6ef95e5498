//! Decides which kinds kab watches, and watches them at the same time.

use futures::{StreamExt, stream};
use kab_lab::progress::Progress;

use super::cluster::Cluster;
use super::kinds::Kind;
use super::writes::watch;
use crate::seen::Unseen;

const MAX_CONCURRENT_WATCHES: usize = 50;

/// Sets the `writes` of each custom resource.
pub async fn observe(cluster: &Cluster, kinds: &mut [Kind], progress: &dyn Progress) {
    let seconds = cluster.settings.observe.as_secs();
    let mut watches = Vec::new();
    for Kind { name, resource, custom, .. } in kinds {
        let Some(custom) = custom else { continue };
        let read = custom.versions.iter().find(|(version, _)| *version == resource.version);
        match read {
            Some((_, Err(why))) => custom.writes = Err(Unseen::new(name, why)),
            _ if !custom.has_objects => {}
            _ if seconds == 0 => {
                custom.writes = Err(Unseen::new("writes", "`--observe` is 0s"));
            }
            _ => watches.push(async move {
                let writes = watch(cluster, &resource.collection(None), seconds).await;
                custom.writes = writes.map_err(|why| Unseen::new(name, why));
            }),
        }
    }
    if !watches.is_empty() {
        progress.status(&format!("watching the writes of custom resources for {seconds} s"));
    }
    stream::iter(watches).buffer_unordered(MAX_CONCURRENT_WATCHES).collect::<()>().await;
}
