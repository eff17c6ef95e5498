//! Compares a result of `kab bench` with an earlier one.
//!
//! Absolute times differ between machines, so this compares ratios: kab's CPU time per request,
//! divided by that of a peer with the same protocol in the same round. A ratio is worse if each round
//! is more than [`MARGIN`] above each earlier round.

use std::fmt::Write;

use crate::table::{Range, Row};

/// The change that another CPU model or a noisy neighbour can cause in all rounds.
const MARGIN: f64 = 1.2;

/// Fewer rounds do not show the noise.
pub const MIN_ROUNDS: usize = 3;

/// The ratio of kab to one peer at one task, in both results.
#[derive(Debug)]
pub struct Change {
    task: String,
    peer: String,
    earlier: Option<Range>,
    now: Option<Range>,
}

/// How a ratio has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trend {
    Worse,
    Better,
    WithinNoise,
    /// One of the results has fewer than [`MIN_ROUNDS`] rounds in which both tools succeeded.
    NotCompared,
}

impl Change {
    pub fn trend(&self) -> Trend {
        match (&self.earlier, &self.now) {
            (Some(earlier), Some(now)) if now.low > earlier.high * MARGIN => Trend::Worse,
            (Some(earlier), Some(now)) if now.high * MARGIN < earlier.low => Trend::Better,
            (Some(_), Some(_)) => Trend::WithinNoise,
            _ => Trend::NotCompared,
        }
    }
}

/// Returns a change for each task of `now`, and each peer that either result has.
pub fn changes(earlier: &[Vec<Row>], now: &[Vec<Row>]) -> Vec<Change> {
    let mut changes: Vec<Change> = Vec::new();
    for rows in now {
        let Some(task) = rows.first().map(|row| &row.task) else { continue };
        let before = earlier.iter().find(|rows| rows.iter().any(|row| row.task == *task));
        let before = before.map(Vec::as_slice).unwrap_or_default();
        for peer in rows.iter().chain(before).filter(|row| !row.is_kab()).map(|row| &row.tool) {
            if !changes.iter().any(|known| known.task == *task && known.peer == *peer) {
                let (earlier, now) = (ratio(before, peer), ratio(rows, peer));
                changes.push(Change { task: task.clone(), peer: peer.clone(), earlier, now });
            }
        }
    }
    changes
}

fn ratio(rows: &[Row], peer: &str) -> Option<Range> {
    let peer = rows.iter().find(|row| row.tool == peer)?;
    let kab = rows.iter().find(|row| row.is_kab() && row.protocol() == peer.protocol())?;
    let rounds = kab.runs.iter().zip(&peer.runs);
    let ratios = rounds.filter_map(|(ours, theirs)| Some(kab.cost(ours)? / peer.cost(theirs)?));
    let ratios: Vec<_> = ratios.filter(|ratio| ratio.is_finite()).collect();
    Range::of(ratios.iter().copied()).filter(|_| ratios.len() >= MIN_ROUNDS)
}

/// Renders the changes as a Markdown table.
pub fn render(changes: &[Change]) -> String {
    let mut text = "\n### kab's CPU time per request, divided by the peer's\n\n".to_owned();
    if changes.is_empty() {
        return text + "No peer ran these tasks, so there is nothing to compare.\n";
    }
    text.push_str("| task | peer | earlier | now | change |\n|---|---|---|---|---|\n");
    for change in changes {
        let trend = match change.trend() {
            Trend::Worse => "**worse**".to_owned(),
            Trend::Better => "better".to_owned(),
            Trend::WithinNoise => "within noise".to_owned(),
            Trend::NotCompared => {
                format!("not compared: needs {MIN_ROUNDS} successful rounds in both results")
            }
        };
        let Change { task, peer, earlier, now } = change;
        let (earlier, now) = (Range::show(*earlier, 2), Range::show(*now, 2));
        let _ = writeln!(text, "| {task} | {peer} | {earlier} | {now} | {trend} |");
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::measure::Measurement;
    use crate::task::Task;
    use crate::tool::Tool;

    /// Returns a result with these CPU seconds in each round, after a trip through its JSON form.
    fn result(tools: &[(Tool, &[f64])]) -> Vec<Vec<Row>> {
        let row = |&(tool, rounds): &(Tool, &[f64])| {
            let mut row = Row::new(tool, Task::NullGet { count: 1_000, in_flight: 32 });
            let run =
                |&tool_cpu_seconds| Measurement { tool_cpu_seconds, ..Measurement::default() };
            row.runs = rounds.iter().map(run).collect();
            row
        };
        let json = serde_json::to_string(&[tools.iter().map(row).collect::<Vec<_>>()]).unwrap();
        serde_json::from_str(&json).unwrap()
    }

    fn trends(now: &[Vec<Row>]) -> Vec<Trend> {
        let earlier = result(&[(Tool::Kab, &[1.0, 1.1, 0.9]), (Tool::Hyper, &[2.0; 3])]);
        changes(&earlier, now).iter().map(Change::trend).collect()
    }

    fn trend(kab: &[f64], hyper: &[f64]) -> Trend {
        let other_protocol = (Tool::KabHttp1, &[50.0; 3][..]);
        trends(&result(&[other_protocol, (Tool::Kab, kab), (Tool::Hyper, hyper)]))[0]
    }

    #[test]
    fn a_ratio_that_rose_in_each_round_is_worse() {
        assert_eq!(trend(&[1.5, 1.4, 1.6], &[2.0; 3]), Trend::Worse);
        assert_eq!(trend(&[1.0; 3], &[1.0; 3]), Trend::Worse);
        assert_eq!(trend(&[0.5; 3], &[2.0; 3]), Trend::Better);
    }

    #[test]
    fn noise_and_a_slower_machine_are_not_worse() {
        assert_eq!(trend(&[1.2; 3], &[2.0; 3]), Trend::WithinNoise);
        assert_eq!(trend(&[3.0, 1.0, 3.0], &[2.0; 3]), Trend::WithinNoise);
        assert_eq!(trend(&[3.0; 3], &[6.0; 3]), Trend::WithinNoise);
    }

    #[test]
    fn few_rounds_failures_and_missing_peers_are_not_compared() {
        assert_eq!(trend(&[9.0; 2], &[2.0; 2]), Trend::NotCompared);
        let mut failed = result(&[(Tool::Kab, &[1.0; 3]), (Tool::Hyper, &[2.0; 3])]);
        failed[0][0].runs[1].failed = Some("exit status 4".to_owned());
        assert_eq!(trends(&failed), [Trend::NotCompared]);
        let replaced = result(&[(Tool::Kab, &[1.0; 3]), (Tool::H2load, &[2.0; 3])]);
        assert_eq!(trends(&replaced), [Trend::NotCompared; 2]);
    }
}
