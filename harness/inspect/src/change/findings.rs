//! Turns changes into findings, one for each path.
//!
//! Without a trial, the schemas decide: what can lose or reject is a problem. With a trial, the
//! objects decide: a change is a problem if it affects one, and otherwise a warning.

use std::collections::BTreeMap;

use kab_report::display::numbers::counted;

use super::schema::shown;
use super::{Change, Harm, Upgrade};
use crate::crd::Crd;
use crate::evidence;
use crate::inspection::{Findings, Severity};
use crate::names::Examples;
use crate::seen::Unseen;
use crate::trial::{Effect, Trial};

/// The effects of a trial at or below one path.
type Effects<'a> = Vec<(&'a str, Effect, &'a Examples)>;

/// `dropped` are the old CRDs that the new files lack.
pub fn report(upgrades: &[Upgrade<'_>], dropped: &[&Crd], out: &mut Findings<'_>) {
    for upgrade in upgrades {
        let name = upgrade.new.name();
        // With one CRD, each line would repeat its name.
        let prefix = if upgrades.len() > 1 { format!("{name}: ") } else { String::new() };
        match out.seen(&upgrade.old) {
            None => {}
            Some(None) => out.safe_change(format!("{name} is a new CRD")),
            Some(Some(_)) => {
                let trial = upgrade.trial.as_ref().and_then(|trial| out.seen(trial));
                Report { upgrade, trial, prefix, out }.write();
            }
        }
    }
    for name in dropped.iter().map(|crd| crd.name()) {
        out.warning(name, format!("{name} is not among the new CRDs"))
            .detail("If your deployment tool prunes the CRD, Kubernetes deletes all its objects.")
            .remedy("Keep the CRD in the release, or export its objects first.")
            .evidence(evidence::CASCADE_DELETE);
    }
}

struct Report<'a, 'out> {
    upgrade: &'a Upgrade<'a>,
    trial: Option<&'a Trial>,
    prefix: String,
    out: &'a mut Findings<'out>,
}

impl<'a> Report<'a, '_> {
    fn write(&mut self) {
        let name = self.upgrade.new.name();
        if let Some(message) = self.trial.and_then(|trial| trial.rejection.as_ref()) {
            self.out
                .problem(name, format!("The API server rejects the new CRD {name}"))
                .detail(format!("It responds: {message}"))
                .remedy("Correct the CRD. Remove a stored version only after you have migrated the objects.");
        }
        for why in self.trial.iter().flat_map(|trial| &trial.gaps) {
            self.out.not_seen(&Unseen::new(name, why));
        }

        let is_harmless = |trial: &Trial| trial.rejection.is_none() && trial.effects.is_empty();
        if self.upgrade.changes.is_empty() && self.trial.is_none_or(is_harmless) {
            self.out.safe_change(format!("{name} accepts and keeps everything that it did before"));
        }

        let mut fields = BTreeMap::<&str, (Vec<&Change>, Effects<'_>)>::new();
        for change in &self.upgrade.changes {
            match change.is_field {
                true => fields.entry(&change.path).or_default().0.push(change),
                false => self.part_of_crd(change),
            }
        }
        let changed: Vec<_> = fields.keys().copied().collect();
        for ((path, effect), objects) in self.trial.iter().flat_map(|trial| &trial.effects) {
            let cause = changed.iter().filter(|changed| is_within(path, changed)).max();
            if cause.is_some() || effect.is_harmful() {
                let (_, effects) = fields.entry(cause.copied().unwrap_or(path)).or_default();
                effects.push((path, *effect, objects));
            }
        }
        for (path, (mut changes, effects)) in fields {
            changes.sort_by_key(|change| std::cmp::Reverse(change.harm));
            self.field(path, &changes, &effects);
        }
    }

    fn subject(&self, path: &str) -> String {
        format!("{}/{}", self.upgrade.new.name(), if path.is_empty() { "." } else { path })
    }

    fn title(&self, change: &Change) -> String {
        let Self { prefix, upgrade, .. } = self;
        match change.is_field && upgrade.new.spec.versions.len() > 1 {
            true => format!("{prefix}{} ({})", change.sentence, change.versions.join(", ")),
            false => format!("{prefix}{}", change.sentence),
        }
    }

    fn part_of_crd(&mut self, change: &Change) {
        let (subject, title) = (self.subject(&change.path), self.title(change));
        let is_removed = self.upgrade.new.version(&change.path).is_none();
        let managed = self.trial.and_then(|trial| trial.managed_versions.get(&change.path));
        if let Some(used) = managed.filter(|_| is_removed) {
            self.out
                .problem(&subject, title)
                .detail("Server-side apply will fail for objects that name it in `managedFields`.")
                .objects(used.objects.clone())
                .remedy("Before the removal, let each field manager apply its fields in the new version.")
                .evidence(evidence::APPLY_AFTER_VERSION_REMOVAL);
            return;
        }
        let lacks_managers = |trial: &Trial| trial.tried > 0 && trial.managed_versions.is_empty();
        let was_version =
            self.upgrade.old.iter().flatten().any(|old| old.version(&change.path).is_some());
        if was_version && is_removed && self.trial.is_some_and(lacks_managers) {
            let why =
                "the objects have no `managedFields`; export them with `--show-managed-fields`";
            self.out.not_seen(&Unseen::new(&subject, why));
        }
        match change.harm {
            Harm::None | Harm::Declares => self.out.safe_change(title),
            Harm::Unknown => {
                let why = format!(
                    "{title}. kab cannot run your webhook, so test the conversion yourself"
                );
                self.out.not_seen(&Unseen::new(&subject, why));
            }
            Harm::Meaning => {
                self.out
                    .warning(&subject, title)
                    .remedy("Check first that all clients are ready for it.");
            }
            Harm::Loses => {
                self.out
                    .problem(&subject, title)
                    .remedy("Declare all fields that objects have first.");
            }
            Harm::Rejects => {
                self.out
                    .problem(&subject, title)
                    .detail("Requests that depend on the old CRD will fail, or the API server rejects the new one.")
                    .remedy("Keep it until no client and no stored object needs it.");
            }
        }
    }

    /// Returns true if a complete trial shows that `changes` affect no object.
    fn is_cleared(&self, path: &str, changes: &[&Change]) -> bool {
        self.trial.is_some_and(|trial| {
            let mut harmed = trial.effects.keys().filter(|(_, effect)| effect.is_harmful());
            trial.is_complete()
                && changes.iter().all(|change| change.versions.contains(&trial.version))
                // The API server does not always name the exact field.
                && !harmed.any(|(at, effect)| *effect != Effect::Lost && is_within(path, at))
        })
    }

    fn field(&mut self, path: &str, changes: &[&'a Change], effects: &Effects<'_>) {
        let (subject, is_cleared) = (self.subject(path), self.is_cleared(path, changes));
        let title = match changes.first() {
            Some(change) => self.title(change),
            None => format!("{}{} is affected by the change", self.prefix, shown(path)),
        };
        let harm = changes.first().map_or(Harm::Unknown, |change| change.harm);
        let harmful = effects.iter().filter(|(_, effect, _)| effect.is_harmful());
        let affected = harmful.map(|(_, _, objects)| *objects).max_by_key(|objects| objects.count);
        let unaffected =
            "It affects none of the tried objects, but manifests and clients can differ from them.";
        let (severity, outlook) = match harm {
            _ if affected.is_some() => (Severity::Problem, None),
            Harm::None => return self.out.safe_change(title),
            Harm::Declares if is_cleared => return self.out.safe_change(title),
            Harm::Declares => (Severity::Warning, Some("Objects that already have it must match.")),
            Harm::Meaning => (Severity::Warning, None),
            _ if is_cleared => (Severity::Warning, Some(unaffected)),
            Harm::Unknown => {
                let why = format!("{title}. Only objects can show whether that harms any");
                return self.out.not_seen(&Unseen::new(&subject, why));
            }
            Harm::Rejects => {
                (Severity::Problem, Some("The API server can reject objects that were valid."))
            }
            Harm::Loses => (
                Severity::Problem,
                Some("Reads omit such values at once, and the next write deletes them."),
            ),
        };
        let more: Vec<_> =
            changes.iter().skip(1).map(|change| format!("{}.", change.sentence)).collect();
        let finding = self.out.add(severity, &subject, title);
        finding.details.extend(more);
        finding
            .details
            .extend(effects.iter().map(|(at, effect, objects)| describe(at, *effect, objects)));
        finding.details.extend(outlook.map(str::to_owned));
        if changes.iter().any(|change| change.sentence.contains("oldSelf")) {
            finding.detail(
                "A rule with `oldSelf` restricts changes of the value, and kab tried none.",
            );
        }
        finding.objects(affected.cloned().unwrap_or_default()).remedy(match harm {
            Harm::Loses => "Keep the field until you have moved its data.",
            Harm::Meaning if affected.is_none() => "Check that your controllers and clients expect it.",
            _ => "Keep the old field as it is and add a new one, or change the objects and clients first.",
        });
    }
}

fn describe(path: &str, effect: Effect, objects: &Examples) -> String {
    let count = counted(objects.count, "object");
    let field = if path.is_empty() { "the object".to_owned() } else { shown(path) };
    match effect {
        Effect::Lost => format!(
            "{count} will lose {field}: reads omit it at once, and the next write deletes it."
        ),
        Effect::Invalid(why) => {
            format!("{count} can no longer be created or restored, because {field} {why}.")
        }
        Effect::ApplyFails => {
            format!("Server-side apply fails for {count}, whichever field it changes.")
        }
        Effect::UpdateFails => format!("Even an update of a label fails for {count}."),
        Effect::Defaulted => format!("{count} will get the default of {field}."),
    }
}

/// Returns true if `path` is `ancestor` or a field below it.
fn is_within(path: &str, ancestor: &str) -> bool {
    let rest = path.strip_prefix(ancestor);
    ancestor.is_empty() || rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}
