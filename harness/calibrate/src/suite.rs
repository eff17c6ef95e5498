//! The calibration suite: defines the load, the server script and the checks of each trial.

use std::num::NonZeroU32;
use std::time::Duration;

use kab_evidence::calibration::Finding;
use kab_evidence::error::with_causes;
use kab_lab::progress::Progress;
use kab_load::Schedule;
use kab_load::draw::Draws;
use kab_scenario::unit::Span;
use kab_verdict::value::grouped;
use kab_wire::reactor::has_exact_epoll;

use crate::check::{self, LoadPlan, Stall};
use crate::engine::{Load, Transport};
use crate::error::CalibrateError;
use crate::observed::Observed;
use crate::server::script::{Every, Pauses, Rejection, Script, Service, SlowStart, Window};
use crate::trial::TrialContext;

/// Rate of most trials, in operations per second.
const RATE: f64 = 1000.0;

/// The second rate at which timing is checked.
const HIGH_RATE: f64 = 10_000.0;

/// Fixed, so that the random arrivals are reproducible.
const SEED: u64 = 4;

/// The full or the quick calibration suite.
#[derive(Debug, Clone, Copy)]
pub struct Suite {
    /// Shortens the long trials to a third.
    pub quick: bool,
}

/// A trial with a constant rate.
struct Trial {
    description: String,
    script: Script,
    load: Load,
    rate: f64,
    lasts: Duration,
}

impl Trial {
    /// Defines a trial with `rate` operations per second. `description` describes `script` for the
    /// report.
    fn constant(
        rate: f64,
        lasts: Duration,
        description: &str,
        script: Script,
        transport: Transport,
    ) -> Result<Self, CalibrateError> {
        let schedule = Schedule::constant(rate, lasts)
            .map_err(|error| CalibrateError::Load(with_causes(&error)))?;
        let description = format!(
            "{}/s for {} s over {}; {description}",
            format_rate(rate),
            lasts.as_secs_f64(),
            transport.name()
        );
        Ok(Self { description, script, load: Load::open(schedule, transport), rate, lasts })
    }

    async fn run(&self, context: &TrialContext) -> Result<(LoadPlan, Observed), CalibrateError> {
        let (start, observed) = context.run(&self.script, &self.load).await?;
        Ok((LoadPlan::constant(&*self.description, start, self.rate, self.lasts), observed))
    }
}

impl Suite {
    /// Returns the duration of a trial that takes `full` in the full suite.
    pub(crate) fn trial_duration(self, full: Duration) -> Duration {
        if self.quick { full / 3 } else { full }
    }

    /// Runs all trials in sequence. Fails only if a trial cannot run.
    pub async fn findings(
        self,
        context: &TrialContext,
        progress: &dyn Progress,
    ) -> Result<Vec<Finding>, CalibrateError> {
        let mut findings = Vec::new();
        for transport in [Transport::Http1, Transport::Http2] {
            for rate in [RATE, HIGH_RATE] {
                progress.status(&format!(
                    "pace at {}/s over {}",
                    format_rate(rate),
                    transport.name()
                ));
                findings.extend(self.pace(context, rate, transport).await?);
            }
        }
        progress.status("a stall");
        findings.extend(self.stall(context).await?);
        progress.status("pauses");
        findings.push(self.pauses(context).await?);
        progress.status("service times");
        findings.push(self.percentiles(context).await?);
        findings.push(self.slow_start(context).await?);
        progress.status("a queue");
        findings.push(self.queue(context).await?);
        progress.status("rejected requests, resets, rejected connections");
        findings.push(self.rejections(context).await?);
        for transport in [Transport::Http1, Transport::Http2] {
            findings.push(self.resets(context, transport).await?);
            findings.push(self.outage(context, transport).await?);
        }
        progress.status("the limit of requests in flight");
        findings.push(self.bound(context).await?);
        Ok(findings)
    }

    async fn pace(
        self,
        context: &TrialContext,
        rate: f64,
        transport: Transport,
    ) -> Result<Vec<Finding>, CalibrateError> {
        let (plan, observed) =
            pace(context, rate, self.trial_duration(secs(9.0)), transport).await?;
        let timer = if has_exact_epoll() { "" } else { ", with ppoll (Linux before 5.11)" };
        let findings = [
            check::complete(&plan, &observed),
            check::achieved_rate(&plan, &observed),
            check::send_delay(&plan, &observed),
            check::one_clock(&plan, &observed),
        ];
        let suffix = format!("at {}/s, {}{timer}", format_rate(rate), transport.name());
        Ok(findings.map(|finding| with_suffix(finding, &suffix)).into())
    }

    async fn stall(self, context: &TrialContext) -> Result<Vec<Finding>, CalibrateError> {
        let stall = Stall { at: secs(1.0), lasts: secs(2.0) };
        let lasts = secs(4.0);
        let script = Script { stalls: vec![window(stall)], ..Script::default() };
        let description = "a pause of 2 s after 1 s";
        let trial = Trial::constant(RATE, lasts, description, script.clone(), Transport::Http2)?;
        let (plan, open) = trial.run(context).await?;
        let one = NonZeroU32::MIN;
        let load = Load::closed(one, secs(1.0 / RATE), lasts, Transport::Http2);
        let (_, closed) = context.run(&script, &load).await?;
        Ok(vec![
            with_suffix(check::complete(&plan, &open), "during a pause"),
            check::stall(&plan, &open, stall),
            check::omission(&plan, &open, &closed, u64::from(one.get()), stall),
        ])
    }

    async fn pauses(self, context: &TrialContext) -> Result<Finding, CalibrateError> {
        let first = Stall { at: secs(0.25), lasts: secs(0.05) };
        let every = secs(0.5);
        let pauses = Pauses { at: first.at.into(), every: every.into(), lasts: first.lasts.into() };
        let script = Script { pauses: Some(pauses), ..Script::default() };
        let lasts = self.trial_duration(secs(9.0));
        let description = "a pause of 50 ms every 500 ms";
        let trial = Trial::constant(RATE, lasts, description, script, Transport::Http2)?;
        let (plan, observed) = trial.run(context).await?;
        Ok(check::pauses(&plan, &observed, first, every))
    }

    async fn percentiles(self, context: &TrialContext) -> Result<Finding, CalibrateError> {
        let (longest, steps) = (secs(0.02), 100);
        let service = Service { time: Some(longest.into()), steps: Some(steps), servers: None };
        let script = Script { service, ..Script::default() };
        let description = "service times of 0.2, 0.4 ... 20 ms in turn";
        // The number of requests must be a multiple of `steps`.
        let lasts = self.trial_duration(secs(6.0));
        let trial = Trial::constant(RATE, lasts, description, script, Transport::Http2)?;
        let (plan, observed) = trial.run(context).await?;
        Ok(check::percentiles(&plan, &observed, longest, steps))
    }

    async fn slow_start(self, context: &TrialContext) -> Result<Finding, CalibrateError> {
        let (lasts, extra) = (secs(1.0), secs(0.2));
        let slow_start = Some(SlowStart { lasts: lasts.into(), extra: extra.into() });
        let script = Script { slow_start, ..Script::default() };
        let description = "a service time that falls from 200 ms to 0 in 1 s";
        let trial = Trial::constant(RATE, secs(2.0), description, script, Transport::Http2)?;
        let (plan, observed) = trial.run(context).await?;
        Ok(check::slow_start(&plan, &observed, extra, lasts))
    }

    async fn queue(self, context: &TrialContext) -> Result<Finding, CalibrateError> {
        let (rate, service, lasts) = (250.0, secs(0.002), self.trial_duration(secs(30.0)));
        let schedule = Schedule::poisson(rate, lasts, Draws::new(SEED, "queue"))
            .map_err(|error| CalibrateError::Load(with_causes(&error)))?;
        let offsets: Vec<Duration> = schedule.offsets().map(|due| due.offset).collect();
        let script = Script {
            service: Service { time: Some(service.into()), steps: None, servers: Some(1) },
            ..Script::default()
        };
        // One connection, so that requests arrive in the order they were sent.
        let load = Load { connections: Some(1), ..Load::open(schedule, Transport::Http2) };
        let (start, observed) = context.run(&script, &load).await?;
        let plan = LoadPlan {
            description: format!(
                "Poisson arrivals of {rate}/s for {} s over {}; one server, 2 ms each",
                lasts.as_secs_f64(),
                load.transport.name()
            ),
            start,
            due: offsets.into_iter().map(|offset| start.plus(offset)).collect(),
        };
        Ok(check::queue(&plan, &observed, rate, service))
    }

    async fn rejections(self, context: &TrialContext) -> Result<Finding, CalibrateError> {
        let refuse = Rejection { nth: 10, status: 429 };
        let script = Script { refuse: Some(refuse), ..Script::default() };
        let description = "every 10th rejected with 429";
        let trial = Trial::constant(RATE, secs(2.0), description, script, Transport::Http2)?;
        let (plan, observed) = trial.run(context).await?;
        Ok(check::rejections(&plan, &observed, refuse.nth, refuse.status))
    }

    async fn resets(
        self,
        context: &TrialContext,
        transport: Transport,
    ) -> Result<Finding, CalibrateError> {
        let script = Script { reset: Some(Every { nth: 20 }), ..Script::default() };
        let description = "every 20th reset after it was read";
        let trial = Trial::constant(RATE, secs(2.0), description, script, transport)?;
        let (plan, observed) = trial.run(context).await?;
        Ok(with_suffix(check::resets(&plan, &observed, 20), &format!("over {}", transport.name())))
    }

    async fn outage(
        self,
        context: &TrialContext,
        transport: Transport,
    ) -> Result<Finding, CalibrateError> {
        let down = Stall { at: secs(0.5), lasts: secs(0.5) };
        let script = Script { down: vec![window(down)], ..Script::default() };
        let description = "an outage of 0.5 s after 0.5 s";
        let trial = Trial::constant(RATE, secs(2.0), description, script, transport)?;
        let (plan, observed) = trial.run(context).await?;
        Ok(with_suffix(check::outage(&plan, &observed), &format!("over {}", transport.name())))
    }

    async fn bound(self, context: &TrialContext) -> Result<Finding, CalibrateError> {
        let stall = Stall { at: secs(0.5), lasts: secs(1.0) };
        let script = Script { stalls: vec![window(stall)], ..Script::default() };
        let description = "a pause of 1 s after 0.5 s, at most 200 in flight";
        let mut trial = Trial::constant(RATE, secs(2.0), description, script, Transport::Http2)?;
        trial.load.in_flight = 200;
        let (plan, observed) = trial.run(context).await?;
        Ok(check::in_flight_bound(&plan, &observed, 200, stall))
    }
}

/// Runs a trial with immediate responses, which tests only the generator's timing.
pub(crate) async fn pace(
    context: &TrialContext,
    rate: f64,
    lasts: Duration,
    transport: Transport,
) -> Result<(LoadPlan, Observed), CalibrateError> {
    let trial = Trial::constant(rate, lasts, "immediate responses", Script::default(), transport)?;
    trial.run(context).await
}

fn with_suffix(mut finding: Finding, suffix: &str) -> Finding {
    finding.property = format!("{} {suffix}", finding.property);
    finding
}

fn secs(seconds: f64) -> Duration {
    Duration::from_secs_f64(seconds)
}

fn window(stall: Stall) -> Window {
    Window { at: Span::from(stall.at), lasts: Span::from(stall.lasts) }
}

/// Formats a rate as an integer with thousands separators.
pub(crate) fn format_rate(rate: f64) -> String {
    // `Duration` truncates the float without a lossy cast.
    grouped(Duration::try_from_secs_f64(rate).unwrap_or_default().as_secs())
}
