//! Generates the null server's watch events and bookmarks at the configured rates.

use std::time::Duration;

use kab_load::Schedule;

use super::response::bookmark;
use super::serve::Server;

/// Events cycle through this many object names.
const OBJECT_COUNT: u64 = 1000;

/// Length of the schedule, which stands in for "no limit".
const MAX_DURATION: Duration = Duration::from_secs(30 * 24 * 3600);

/// Publishes events and bookmarks. Never returns.
pub(super) async fn publish(server: &Server) {
    tokio::join!(changes(server), bookmarks(server));
    std::future::pending::<()>().await;
}

async fn changes(server: &Server) {
    let watch = &server.config.watch;
    let Some(rate) = watch.rate else { return };
    let schedule = match Schedule::constant(rate.per_second(), MAX_DURATION) {
        Ok(schedule) => schedule,
        Err(error) => return tracing::error!(%error, "no events"),
    };
    let start = server.origin.plus(watch.at.map_or(Duration::ZERO, |at| at.duration()));
    let count = watch.count.unwrap_or(u64::MAX);
    for due in schedule.offsets().take_while(|due| due.index < count) {
        server.wait_until(start.plus(due.offset)).await;
        let number = due.index % OBJECT_COUNT;
        let name = format!("listed-{number:08}");
        server.feed.publish(|rv| server.factory.event(&name, number, rv));
        // Yield even when behind schedule, so that an excessive rate cannot starve the connections.
        tokio::task::yield_now().await;
    }
}

async fn bookmarks(server: &Server) {
    let Some(every) = server.config.watch.bookmark_every else { return };
    let mut next = server.origin;
    loop {
        next = next.plus(every.duration());
        server.wait_until(next).await;
        server.feed.bookmark(bookmark);
        tokio::task::yield_now().await;
    }
}
