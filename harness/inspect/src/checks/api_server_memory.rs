//! Custom resources that fill the API server's memory.

use kab_report::display::numbers::counted;
use kab_verdict::cost::{Fit, RULES};

use super::forecast::{Forecast, answer, is_safe, lacks_limit, size};
use crate::evidence;
use crate::inspection::{About, Findings};
use crate::read::Snapshot;

pub const ABOUT: About = About {
    id: "api-server-memory",
    looks_for: "custom resources that bring the API server above two thirds of its memory",
    evidence: evidence::MEMORY_CRASH_LOOP,
};

/// Custom resources are a cause if they use this share of the limit. kab then names the largest, and each of that size.
const LARGE_SHARE: f64 = 0.1;

pub fn check(snapshot: &Snapshot, out: &mut Findings<'_>) {
    let Some(Forecast { peak, kinds, .. }) = Forecast::of(snapshot, out) else { return };
    let Some(limit) = &snapshot.memory_limit else {
        lacks_limit(peak, out);
        return out.note(format!(
            "The API server needs about {} of memory. The largest custom resource, {}, uses {} of that. \
             kab cannot see the server's limit; to compare them, add `--memory-limit SIZE`.",
            size(peak),
            kinds[0].kind.name,
            size(kinds[0].memory)
        ));
    };
    if is_safe(peak, limit) {
        return;
    }
    let custom: f64 = kinds.iter().map(|one| one.memory).sum();
    if custom < LARGE_SHARE * limit.bytes as f64 {
        let (peak, custom) = (size(peak), size(custom));
        out.leave_incomplete();
        return out.note(format!(
            "The API server needs about {peak} of memory, which is near its limit, but custom resources use only {custom} of that. {}",
            limit.origin
        ));
    }
    let large = kinds.iter().filter(|one| one.memory >= LARGE_SHARE * limit.bytes as f64).count();
    for one in &kinds[..large.max(1)] {
        let (name, objects) = (&one.kind.name, counted(one.kind.objects.count(), "object"));
        let title = format!(
            "The API server needs about {} of memory, of which {name} uses {}",
            size(peak),
            size(one.memory)
        );
        out.warning(name, title)
            .detail(&limit.origin)
            .detail(format!(
                "It keeps all {objects} of this kind decoded, and loads them again after each restart, so it can stay in a \
                 crash loop once they no longer fit."
            ))
            .detail(answer(Fit::of_memory(peak, limit.bytes as f64)))
            .detail("The estimate can be wrong by a factor of 1.5.")
            .remedy(format!(
                "Delete objects while the API server still runs, and limit their number with a ResourceQuota. Otherwise, \
                 give each API server {}.",
                enough_memory(peak)
            ));
    }
}

/// Rounds up, so that `--memory-limit` with this size ends the warning.
fn enough_memory(peak: f64) -> String {
    const STEP_MIB: f64 = 100.0;
    let mebibytes = peak / RULES.memory_share / f64::from(1 << 20);
    format!("{} MiB", (mebibytes / STEP_MIB).ceil() * STEP_MIB)
}
