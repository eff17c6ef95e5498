//! The settings of a group of watchers, common to all client types.

use std::num::NonZeroU32;
use std::path::PathBuf;
use std::time::Duration;

use kab_evidence::watch::{WatchClient, WatchGroup};
use serde::{Deserialize, Serialize};

/// A group of watchers of one collection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchSpec {
    /// The step that starts them, which names their file.
    pub step: String,
    /// Folder of the watch files.
    pub watch_dir: PathBuf,
    /// The API group of the resource; empty for the core group.
    pub group: String,
    pub version: String,
    pub plural: String,
    pub kind: String,
    /// `None` watches all namespaces.
    pub namespace: Option<String>,
    /// The tenant that has this namespace, if the step spreads its watchers.
    pub tenant: Option<u32>,
    /// The number of watchers.
    pub count: u32,
    /// Only raw watchers support this field and those below.
    pub stall: Option<Stall>,
    pub relist: Relist,
    /// `None` lets all watchers list at the same time.
    pub max_concurrent_lists: Option<usize>,
    /// A label selector, in which `{i}` is the number of the watcher.
    pub selector: Option<String>,
    /// After this many watchers, `{i}` starts at 0 again.
    pub shares: Option<NonZeroU32>,
    /// Gives each watcher a connection of its own, so that a load balancer can place it.
    pub own_connections: bool,
}

/// How a watcher gets all objects when it cannot resume.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Relist {
    /// A streamed list, or a LIST if that fails.
    #[default]
    Stream,
    List,
    /// A LIST of only the metadata.
    Metadata,
}

/// A period in which the watchers keep their streams open but stop reading, like a hung process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stall {
    /// The delay from when all streams are open to the start of the stall.
    pub after: Duration,
    /// The length of the stall. `None` lasts until the watchers are stopped.
    pub time: Option<Duration>,
}

impl WatchSpec {
    /// The collection's path on the API server.
    pub fn path(&self) -> String {
        let Self { group, version, plural, .. } = self;
        let base = if group.is_empty() {
            format!("/api/{version}")
        } else {
            format!("/apis/{group}/{version}")
        };
        match &self.namespace {
            Some(namespace) => format!("{base}/namespaces/{namespace}/{plural}"),
            None => format!("{base}/{plural}"),
        }
    }

    /// Describes this group for its log file. `bookmarks` says whether the log contains bookmarks.
    pub(crate) fn evidence(&self, client: WatchClient, bookmarks: bool) -> WatchGroup {
        WatchGroup {
            step: self.step.clone(),
            client,
            count: self.count,
            path: self.path(),
            bookmarks,
            has_selector: self.selector.is_some(),
            tenant: self.tenant,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn builds_collection_paths() {
        let mut spec = WatchSpec {
            step: "listen".into(),
            watch_dir: PathBuf::new(),
            group: "example.com".into(),
            version: "v1".into(),
            plural: "todos".into(),
            kind: "Todo".into(),
            namespace: Some("here".into()),
            tenant: None,
            count: 1,
            stall: None,
            relist: Relist::Stream,
            max_concurrent_lists: None,
            selector: None,
            shares: None,
            own_connections: false,
        };
        assert_eq!(spec.path(), "/apis/example.com/v1/namespaces/here/todos");
        spec.namespace = None;
        assert_eq!(spec.path(), "/apis/example.com/v1/todos");
        spec.group.clear();
        assert_eq!(spec.path(), "/api/v1/todos");
    }
}
