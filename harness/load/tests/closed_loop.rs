//! Runs a closed loop against a faulty server.

use std::future::pending;
use std::num::NonZeroU32;
use std::time::Duration;

use kab_load::closed::{Closed, ThinkTime, Until};
use kab_load::draw::Draws;
use kab_load::{Arrivals, Deadlines, run_load};

use crate::support::{Server, ServerMode, TempOplog, load};

#[tokio::test]
async fn a_client_continues_after_a_timeout_although_no_other_request_is_in_flight() {
    let server = Server::start(ServerMode::Silent).await;
    let mut spec = load(server.address, 1.0, 1);
    spec.work.deadlines = Deadlines::all(Duration::from_millis(20));
    spec.arrivals = Arrivals::closed(Closed {
        clients: NonZeroU32::MIN,
        think: ThinkTime::None,
        until: Until::Operations(3),
        draws: Draws::new(1, "think"),
    });
    let oplog = TempOplog::new();
    let summary = run_load(&spec, &oplog.writer, pending()).await.unwrap();
    assert_eq!((summary.outcomes.total(), summary.outcomes.ok), (3, 0));
}
