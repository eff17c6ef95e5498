//! Runs watchers against a real API server, directly and through a proxy that injects one fault.
//! The evaluation must report exactly the guarantee that the fault violates.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use crate::support;

use std::collections::BTreeSet;
use std::time::Duration;

use kab_backend::peer::peer;
use kab_verdict::watch::{Guarantee, Standing, Watch};
use kab_watch::{Stall, WatchSpec, Watchers, raw, runtime};
use kab_wire::{Peer, Protocol};
use kube::config::Config;
use support::proxy::{Fault, Proxy};
use support::{Fixture, TIMEOUT, broken};

/// Waits until all watchers have passed the last write, and stops them.
async fn finish(fixture: &Fixture, watchers: Watchers) {
    // Wait only for the last write, because a fault may drop an earlier one.
    let last = &fixture.ops()[fixture.ops().len() - 1..];
    assert_eq!(watchers.await_delivered(last, TIMEOUT).await, 0, "not delivered");
    watchers.stop().await.unwrap();
}

async fn opened(watchers: &Watchers, count: u32) {
    assert_eq!(watchers.await_opened(TIMEOUT).await, count);
}

#[tokio::test]
async fn raw_watchers_keep_every_guarantee() {
    let mut fixture = Fixture::new("raw-direct").await;
    fixture.create(3).await;
    let spec = fixture.spec("listen", 300);
    let peer = peer(&fixture.kubeconfig, Protocol::Auto).await.unwrap();
    let watchers = raw::start(&spec, peer).unwrap();
    opened(&watchers, 300).await;
    fixture.create(20).await;
    finish(&fixture, watchers).await;
    let watch = fixture.evaluate();
    assert_eq!(broken(&watch), BTreeSet::new(), "{:#?}", watch.guarantees);
    assert_eq!((watch.account.expected, watch.account.delivered), (6_000, 6_000));
    assert_eq!((watch.coverage(), watch.lag.count, watch.negative_lags), (Some(1.0), 6_000, 0));
    assert_eq!((watch.streams.opened, watch.streams.ended_early), (300, 0));
    for guarantee in [Guarantee::Ordered, Guarantee::Unique, Guarantee::Reliable] {
        assert_eq!(watch.guarantee(guarantee).unwrap().standing, Standing::Held);
    }
}

#[tokio::test]
async fn watchers_with_a_selector_receive_only_their_share_and_lose_nothing() {
    let mut fixture = Fixture::new("raw-selector").await;
    let peer = peer(&fixture.kubeconfig, Protocol::Auto).await.unwrap();
    let selecting = |step, selector: &str| {
        let spec = WatchSpec { selector: Some(selector.to_owned()), ..fixture.spec(step, 2) };
        raw::start(&spec, peer.clone()).unwrap()
    };
    let (none, all) = (selecting("none", "share={i}"), selecting("all", "share!={i}"));
    opened(&none, 2).await;
    opened(&all, 2).await;
    fixture.create(3).await;
    finish(&fixture, all).await;
    assert_eq!(none.stop().await.unwrap().events, 0);
    let watch = fixture.evaluate();
    assert_eq!((watch.lag.count, watch.account.expected, broken(&watch)), (6, 0, BTreeSet::new()));
}

#[tokio::test]
async fn runtime_watchers_keep_every_guarantee() {
    let mut fixture = Fixture::new("runtime-direct").await;
    fixture.create(3).await;
    let config = kab_cluster::client::config(&fixture.kubeconfig).await.unwrap();
    let watchers = runtime::start(&fixture.spec("listen", 90), &config).unwrap();
    opened(&watchers, 90).await;
    fixture.create(10).await;
    finish(&fixture, watchers).await;
    let watch = fixture.evaluate();
    assert_eq!(broken(&watch), BTreeSet::new(), "{:#?}", watch.guarantees);
    // Existing objects arrive in the first list, so they are not expected as events.
    assert_eq!((watch.account.expected, watch.account.delivered), (900, 900));
    assert_eq!((watch.streams.opened, watch.streams.relists), (90, 0));
}

#[tokio::test]
async fn stalled_watchers_read_nothing_until_resumed() {
    let mut fixture = Fixture::new("raw-stalled").await;
    let peer = peer(&fixture.kubeconfig, Protocol::Auto).await.unwrap();
    let stall = |time| Some(Stall { after: Duration::ZERO, time });
    let spec = |step, time| WatchSpec { stall: stall(time), ..fixture.spec(step, 3) };
    let stuck = raw::start(&spec("stuck", None), peer.clone()).unwrap();
    let slow = raw::start(&spec("slow", Some(Duration::from_millis(200))), peer).unwrap();
    opened(&stuck, 3).await;
    opened(&slow, 3).await;
    fixture.create(5).await;
    // After the stall, all events arrive.
    assert_eq!(slow.await_delivered(fixture.ops(), TIMEOUT).await, 0);
    assert_eq!(stuck.progress().events(), 0);
    stuck.stop().await.unwrap();
    slow.stop().await.unwrap();
    let watch = fixture.evaluate();
    assert_eq!(broken(&watch), BTreeSet::new(), "{:#?}", watch.guarantees);
    assert_eq!((watch.account.delivered, watch.account.silent), (15, 15));
}

#[tokio::test]
async fn malformed_object_is_skipped_and_blocks_new_typed_clients() {
    let mut fixture = Fixture::new("typed").await;
    let config = kab_cluster::client::config(&fixture.kubeconfig).await.unwrap();
    let typed = runtime::start_typed(&fixture.spec("typed", 1), &config).unwrap();
    let dynamic = runtime::start(&fixture.spec("dynamic", 1), &config).unwrap();
    opened(&typed, 1).await;
    opened(&dynamic, 1).await;
    fixture.create(2).await;
    assert_eq!(typed.await_delivered(fixture.ops(), TIMEOUT).await, 0);
    fixture.poison().await;
    fixture.create(2).await;
    assert_eq!(dynamic.await_delivered(fixture.ops(), TIMEOUT).await, 0);
    assert_eq!(typed.await_delivered(fixture.ops(), TIMEOUT).await, 0);
    assert_eq!((typed.progress().events(), dynamic.progress().events()), (4, 5));
    let late = runtime::start_typed(&fixture.spec("late", 1), &config).unwrap();
    let later = runtime::start(&fixture.spec("later", 1), &config).unwrap();
    opened(&later, 1).await;
    assert_eq!(late.progress().opened_watchers(), 0);
    for watchers in [typed, dynamic, late, later] {
        watchers.stop().await.unwrap();
    }
    let watch = fixture.evaluate();
    let of = |step: &str| watch.groups.iter().find(|group| group.step == step).unwrap();
    assert_eq!((of("typed").account.lost, of("dynamic").account.lost), (1, 0));
}

enum Client {
    Raw,
    Runtime,
}

/// Six writes, seen by one watcher through a proxy with `fault`.
async fn watch_through_proxy(fault: Fault, client: &Client, namespace: &str) -> Watch {
    let mut fixture = Fixture::new(namespace).await;
    let proxy = Proxy::start(fixture.client.clone(), fault).await;
    let spec = fixture.spec("listen", 1);
    let watchers = match client {
        Client::Raw => raw::start(&spec, Peer::plain(proxy.address, Protocol::Http1)).unwrap(),
        Client::Runtime => {
            let url = format!("http://{}", proxy.address).parse().unwrap();
            runtime::start(&spec, &Config::new(url)).unwrap()
        }
    };
    opened(&watchers, 1).await;
    if matches!(fault, Fault::Expire(_)) {
        fixture.create(2).await;
        proxy.reopened().await;
        fixture.create(2).await;
        proxy.release();
        assert_eq!(watchers.await_delivered(fixture.ops(), TIMEOUT).await, 0);
        fixture.create(2).await;
    } else {
        fixture.create(6).await;
    }
    if fault == Fault::Mute {
        // No event will arrive, so there is nothing to wait for.
        watchers.stop().await.unwrap();
        return fixture.evaluate();
    }
    finish(&fixture, watchers).await;
    fixture.evaluate()
}

#[tokio::test]
async fn a_proxy_without_fault_breaks_nothing() {
    for (n, client) in [Client::Raw, Client::Runtime].iter().enumerate() {
        let watch = watch_through_proxy(Fault::None, client, &format!("proxy-none-{n}")).await;
        assert_eq!(broken(&watch), BTreeSet::new());
        assert_eq!((watch.account.expected, watch.account.delivered), (6, 6));
        assert_eq!((watch.account.silent, watch.streams.silent_watchers), (0, 0));
    }
}

#[tokio::test]
async fn each_fault_violates_its_guarantee() {
    let cases = [
        (Fault::Drop(2), Guarantee::Reliable, 1),
        (Fault::Drop(0), Guarantee::Resumable, 1),
        (Fault::Duplicate(2), Guarantee::Unique, 0),
        (Fault::Swap(2), Guarantee::Ordered, 0),
        (Fault::PastBookmark(2), Guarantee::Bookmarkable, 0),
        (Fault::Repeat(3), Guarantee::Resumable, 0),
        (Fault::Skip(3), Guarantee::Resumable, 1),
    ];
    for (n, (fault, guarantee, lost)) in cases.into_iter().enumerate() {
        let watch = watch_through_proxy(fault, &Client::Raw, &format!("proxy-fault-{n}")).await;
        assert_eq!(broken(&watch), BTreeSet::from([guarantee]), "{fault:?}");
        assert_eq!(watch.guarantee(guarantee).unwrap().broken, 1, "{fault:?}");
        assert_eq!(watch.account.lost, lost, "{fault:?}");
        assert!(watch.account.is_balanced(), "{fault:?}");
    }
}

#[tokio::test]
async fn faults_are_detected_with_runtime_clients() {
    for (n, (fault, guarantee)) in [
        (Fault::Drop(2), Guarantee::Reliable),
        (Fault::Duplicate(2), Guarantee::Unique),
        (Fault::Swap(2), Guarantee::Ordered),
    ]
    .into_iter()
    .enumerate()
    {
        let watch =
            watch_through_proxy(fault, &Client::Runtime, &format!("proxy-runtime-{n}")).await;
        assert_eq!(broken(&watch), BTreeSet::from([guarantee]), "{fault:?}");
    }
}

#[tokio::test]
async fn detects_silent_watchers() {
    for (n, client) in [Client::Raw, Client::Runtime].iter().enumerate() {
        let watch = watch_through_proxy(Fault::Mute, client, &format!("proxy-mute-{n}")).await;
        assert_eq!(broken(&watch), BTreeSet::new());
        let account = &watch.account;
        assert_eq!((account.expected, account.silent, account.pending), (6, 6, 0));
        assert_eq!((watch.streams.silent_watchers, watch.streams.opened_watchers), (1, 1));
    }
}

#[tokio::test]
async fn closed_stream_resumes_without_loss() {
    for (n, client) in [Client::Raw, Client::Runtime].iter().enumerate() {
        let watch = watch_through_proxy(Fault::Cut(3), client, &format!("proxy-cut-{n}")).await;
        assert_eq!(broken(&watch), BTreeSet::new());
        assert_eq!((watch.account.delivered, watch.account.duplicated), (6, 0));
        let streams = &watch.streams;
        assert_eq!((streams.reconnects, streams.ended_early, streams.relists), (1, 1, 0));
    }
}

#[tokio::test]
async fn relist_after_410_covers_missed_events() {
    for (n, client) in [Client::Raw, Client::Runtime].iter().enumerate() {
        let watch =
            watch_through_proxy(Fault::Expire(2), client, &format!("proxy-expire-{n}")).await;
        assert_eq!(broken(&watch), BTreeSet::new());
        let account = &watch.account;
        assert_eq!((account.expected, account.delivered, account.relisted), (6, 4, 2));
        assert_eq!((watch.streams.expired, watch.streams.relists), (1, 1));
    }
}
