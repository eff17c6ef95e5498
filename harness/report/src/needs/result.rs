//! The result of one need. The runs first lead to a [`Decision`], from which the label and the sentences follow.

use kab_verdict::results::RunResults;

use super::catalogue::{CATALOGUE, DesignTest, Need, Note, Open, Remedy};
use super::{Evidence, NeedResult, SATURATED, Support};

/// What the runs say about a need on custom resources.
#[derive(Clone, Copy)]
enum Decision {
    Yes,
    WithRemedy(&'static Remedy),
    /// It is met, but only under the condition that the label names.
    WithCondition {
        note: &'static Note,
        label: &'static str,
    },
    No,
    /// It is met alone, but not with the whole recommended design.
    FailsInDesign(&'static DesignTest),
    /// The test with the design failed on a saturated machine.
    Saturated(&'static DesignTest),
    /// The suite lacks the test with the design. The text says so.
    NeedsLargerMachine(&'static str),
    /// The catalogue leaves it open, whatever the runs say.
    Open(&'static Open),
    RemedyNotTested,
    NotTested,
}

impl Decision {
    const fn support(self) -> Support {
        match self {
            Self::Yes => Support::Yes,
            Self::WithRemedy(_) | Self::WithCondition { .. } => Support::WithRemedy,
            Self::No | Self::FailsInDesign(_) => Support::No,
            Self::Saturated(_)
            | Self::NeedsLargerMachine(_)
            | Self::Open(_)
            | Self::RemedyNotTested
            | Self::NotTested => Support::NotTested,
        }
    }

    const fn is_met(self) -> bool {
        matches!(self.support(), Support::Yes | Support::WithRemedy)
    }

    fn label(self) -> &'static str {
        match self {
            Self::Yes => "Yes",
            Self::WithRemedy(remedy) => &remedy.with,
            Self::WithCondition { label, .. } => label,
            Self::No => "No",
            Self::FailsInDesign(_) => "Not in the recommended design",
            Self::Saturated(_) => SATURATED,
            Self::NeedsLargerMachine(_) => "Open: its test needs a larger machine",
            Self::Open(open) => &open.label,
            Self::RemedyNotTested => "Remedy not tested",
            Self::NotTested => "Not tested",
        }
    }
}

impl DesignTest {
    /// Returns the decision that replaces a met need's, unless this test has passed or decides nothing.
    fn objection(&'static self, evidence: Evidence<'_>) -> Option<Decision> {
        match evidence.is_met(&self.test) {
            Some(true) => None,
            Some(false) => Some(Decision::FailsInDesign(self)),
            None if evidence.is_saturated(&self.test) => Some(Decision::Saturated(self)),
            None if evidence.run(&self.test).is_none() => {
                self.missing.as_deref().map(Decision::NeedsLargerMachine)
            }
            None => None,
        }
    }

    /// Returns the sentence for the result, with its placeholders, if there is a result.
    fn template(&self, evidence: Evidence<'_>) -> Option<String> {
        match evidence.is_met(&self.test) {
            Some(true) => Some(self.yes.clone()),
            Some(false) => Some(self.no.clone()),
            None if evidence.is_saturated(&self.test) => {
                Some(format!("{} {}", self.no, CATALOGUE.saturated))
            }
            None => None,
        }
    }
}

impl Need {
    pub(super) fn result(&'static self, runs: &[&RunResults]) -> NeedResult {
        let evidence = Evidence { runs, default: &self.run };
        let (alone, sentence) =
            self.alone(evidence).unwrap_or((Decision::NotTested, String::new()));
        let is_decided = alone.support() != Support::NotTested;
        let measured = self.with_other_tests(alone, evidence);
        let decision = match &self.open {
            Some(open) if is_decided => Decision::Open(open),
            _ => measured,
        };

        let result = self.brief(decision, &sentence, evidence);
        let mut sentences = vec![sentence];
        let mut design_runs = Vec::new();
        if alone.is_met() {
            design_runs = self.add_design_sentences(&mut sentences, evidence);
        }
        if is_decided {
            let notes = self.notes.iter().filter(|note| evidence.is_met(&note.test) == Some(true));
            sentences.extend(notes.filter_map(|note| evidence.fill_from(&note.test, &note.says)));
        }
        if let Decision::Open(open) = decision {
            sentences.push(open.says.clone());
        }

        let (baseline, baseline_text) = self.baseline_result(measured, decision, evidence);
        let baseline_label = match self.baseline.as_ref().and_then(|test| test.only.as_deref()) {
            Some(only) if baseline == Support::Yes => only,
            _ => baseline.words(),
        };
        let managed = match &self.remedy {
            Some(remedy) if decision.support() == Support::WithRemedy => {
                remedy.managed.unwrap_or(true)
            }
            _ => true,
        };
        NeedResult {
            id: &self.id,
            need: &self.need,
            short: &self.short,
            concerns: self.concerns,
            harm: self.harm,
            run: evidence.run(&self.plain).map(|_| self.run.as_str()),
            design_runs,
            support: decision.support(),
            label: decision.label(),
            managed,
            result,
            sentence: sentences.join(" "),
            advice: if measured.is_met() { self.advice.as_ref() } else { None },
            baseline,
            baseline_label,
            baseline_text,
        }
    }

    /// Decides by the need's own scenario, and returns the sentence with its numbers.
    fn alone(&'static self, evidence: Evidence<'_>) -> Option<(Decision, String)> {
        if evidence.is_met(&self.plain)? {
            return Some((Decision::Yes, self.fill(&self.yes, evidence)?));
        }
        let remedy = self.remedy.as_ref().map(|remedy| (remedy, evidence.is_met(&remedy.test)));
        Some(match remedy {
            Some((remedy, Some(true))) => {
                (Decision::WithRemedy(remedy), self.fill(&remedy.says, evidence)?)
            }
            Some((_, None)) => {
                (Decision::RemedyNotTested, "The problem occurred without a remedy.".to_owned())
            }
            _ => (Decision::No, self.fill(&self.no, evidence)?),
        })
    }

    /// The tests with the design, and the limits that other scenarios found, can overrule a need that is met alone.
    fn with_other_tests(&'static self, alone: Decision, evidence: Evidence<'_>) -> Decision {
        if !alone.is_met() {
            return alone;
        }
        if let Some(objection) = self.design.iter().rev().find_map(|test| test.objection(evidence))
        {
            return objection;
        }
        if matches!(alone, Decision::Yes) {
            for note in &self.notes {
                if let Some(label) = &note.with
                    && evidence.is_met(&note.test) != Some(false)
                {
                    return Decision::WithCondition { note, label };
                }
            }
        }
        alone
    }

    /// Returns the result for the front page. `sentence` is that of the need's own scenario.
    fn brief(&self, decision: Decision, sentence: &str, evidence: Evidence<'_>) -> String {
        let own = |text: Option<&str>| self.fill(text?, evidence);
        let of_design =
            |design: &DesignTest, text: Option<&str>| evidence.fill_from(&design.test, text?);
        let when_met = |text: Option<&str>| {
            let passed =
                self.design.iter().filter(|design| evidence.is_met(&design.test) == Some(true));
            let with_design =
                passed.rev().find_map(|design| of_design(design, design.brief.as_deref()));
            with_design.or_else(|| own(text)).unwrap_or_else(|| sentence.to_owned())
        };
        let brief = match decision {
            Decision::Yes => Some(when_met(self.brief.as_deref())),
            Decision::WithRemedy(remedy) => Some(when_met(Some(&remedy.brief))),
            Decision::WithCondition { note, .. } => own(note.brief.as_deref()),
            Decision::No => Some(sentence.to_owned()),
            Decision::FailsInDesign(design) => of_design(design, Some(&design.no)),
            Decision::Saturated(design) => of_design(design, design.saturated.as_deref()),
            Decision::NeedsLargerMachine(text) => Some(text.to_owned()),
            Decision::Open(open) => own(Some(&open.brief)),
            Decision::RemedyNotTested | Decision::NotTested => None,
        };
        brief.unwrap_or_else(|| format!("{}.", decision.label()))
    }

    /// Adds a sentence for each test with the design that has a result, and returns the names of their runs.
    fn add_design_sentences(
        &'static self,
        sentences: &mut Vec<String>,
        evidence: Evidence<'_>,
    ) -> Vec<&'static str> {
        let mut runs = Vec::new();
        for design in &self.design {
            if let Some(template) = design.template(evidence) {
                sentences.extend(evidence.fill_from(&design.test, &template));
                runs.extend(design.test.run.as_deref());
            }
        }
        if runs.len() < self.design.len() {
            sentences.push(CATALOGUE.without_design.clone());
        }
        runs
    }

    /// Returns the result of PostgreSQL and NATS. `measured` is the decision before the catalogue has left it open.
    fn baseline_result(
        &self,
        measured: Decision,
        decision: Decision,
        evidence: Evidence<'_>,
    ) -> (Support, String) {
        let has_remedy = measured.support() == Support::WithRemedy && self.remedy.is_some();
        let Some((support, text)) = self.on_baseline(evidence, has_remedy) else {
            let has_run =
                self.baseline.as_ref().is_some_and(|baseline| evidence.is_valid(&baseline.test));
            let why = if has_run { "not decided" } else { "not tested" };
            return (Support::NotTested, self.no_baseline.as_deref().unwrap_or(why).to_owned());
        };
        match decision {
            // PostgreSQL has had only the same test, which does not decide the need.
            Decision::NeedsLargerMachine(_) | Decision::Open(_) => (Support::NotTested, text),
            _ => (support, text),
        }
    }

    /// If Kubernetes meets the need only with a remedy, PostgreSQL cannot fail it without one.
    fn on_baseline(&self, evidence: Evidence<'_>, has_remedy: bool) -> Option<(Support, String)> {
        let baseline = self.baseline.as_ref()?;
        if evidence.is_met(&baseline.test)? {
            return Some((Support::Yes, self.fill(&baseline.yes, evidence)?));
        }
        let failed = self.fill(&baseline.no, evidence)?;
        let remedy = baseline.remedy.as_ref();
        Some(match remedy.and_then(|remedy| Some((remedy, evidence.is_met(&remedy.test)?))) {
            Some((remedy, true)) => (Support::WithRemedy, self.fill(&remedy.says, evidence)?),
            None if has_remedy => (Support::NotTested, format!("{failed}; remedy not tested")),
            _ => (Support::No, failed),
        })
    }

    fn fill(&self, sentence: &str, evidence: Evidence<'_>) -> Option<String> {
        evidence.fill(sentence, |arm| match arm {
            "plain" => Some(&self.plain),
            "remedy" => Some(&self.remedy.as_ref()?.test),
            "baseline" => Some(&self.baseline.as_ref()?.test),
            _ => None,
        })
    }
}
