//! Resolves the names in a CEL expression to measurements.

use cel::Context;

use super::{ResultType, StepFacts};
use crate::diagnostic::suggest::suggestion;
use crate::measure::{self, Kind, measured};
use crate::model::steps::VerbKind;

/// The measurements that an expression can use.
#[derive(Debug, Clone, Copy)]
pub enum Scope<'a> {
    /// In a claim: those of each step, under its name, and those of the whole run.
    Claim(&'a [StepFacts<'a>]),
    /// In a search objective: those of one probe, without a prefix.
    Probe,
}

impl<'a> Scope<'a> {
    /// Returns false if there are no steps. That error is then reported instead of unknown names.
    pub(super) fn is_known(self) -> bool {
        !matches!(self, Self::Claim([]))
    }

    /// Finds the step called `name`. A search objective cannot refer to steps.
    pub(super) fn step(self, name: &str) -> Option<&'a StepFacts<'a>> {
        match self {
            Self::Claim(steps) => steps.iter().find(|step| step.name == name),
            Self::Probe => None,
        }
    }

    /// Returns true if the scenario has a `subscribe` step.
    pub(super) fn subscribes(self) -> bool {
        matches!(self, Self::Claim(steps) if steps.iter().any(|step| step.verb == Some(VerbKind::Subscribe)))
    }

    /// Returns the type of a top-level name, or an error message.
    pub(super) fn root(self, root: &str) -> Result<Kind, String> {
        match self {
            Self::Probe => measure::PROBE
                .get(root)
                .ok_or_else(|| format!("a probe has no measurement `{root}`")),
            Self::Claim(_) => {
                if let Some((_, kind)) = measure::ROOTS.iter().find(|(name, _)| *name == root) {
                    return Ok(*kind);
                }
                let step = self.step(root).ok_or_else(|| format!("no step is named `{root}`"))?;
                let verb = step.verb.map_or("", VerbKind::name);
                measured(verb).ok_or_else(|| {
                    format!("`{root}` is a `{verb}` step, which has no measurements")
                })
            }
        }
    }

    /// Returns true if the measurement at `path` can be used in arithmetic.
    pub(super) fn is_number(self, path: &str, result_type: ResultType) -> bool {
        let mut parts = path.split('.');
        let root = parts.next().and_then(|root| self.root(root).ok());
        let kind = root.and_then(|root| parts.try_fold(root, Kind::get));
        kind.is_some_and(|kind| {
            kind.is_number()
                || matches!((kind, result_type), (Kind::Duration, ResultType::NumberOrDuration))
        })
    }

    /// Suggests a replacement for the unknown name `wrong`.
    pub(super) fn suggest_name(self, wrong: &str) -> Option<String> {
        match self {
            Self::Probe => suggestion(wrong, measure::PROBE.names()),
            Self::Claim(_) => {
                let steps = self.steps_measured().map(|(name, _)| name);
                suggestion(wrong, steps.chain(measure::ROOTS.map(|(name, _)| name)))
            }
        }
    }

    /// Returns a CEL context with a sample value for each measurement in `expression`.
    pub(super) fn sample(self, expression: &str) -> Context<'static, 'static> {
        match self {
            Self::Claim(_) => measure::sample(self.steps_measured(), expression),
            Self::Probe => measure::sample(
                measure::PROBE
                    .names()
                    .into_iter()
                    .filter_map(|name| Some((name, measure::PROBE.get(name)?))),
                expression,
            ),
        }
    }

    fn steps_measured(self) -> impl Iterator<Item = (&'a str, Kind)> {
        let steps: &'a [StepFacts<'a>] = match self {
            Self::Claim(steps) => steps,
            Self::Probe => &[],
        };
        steps.iter().filter_map(|step| Some((step.name, measured(step.verb?.name())?)))
    }
}
