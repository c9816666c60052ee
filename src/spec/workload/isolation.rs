//! Compares the isolation levels that a workload checks with the one that its target promises.

use splitbrain_checkers::transactions::{Level, Workload};
use splitbrain_support::text;

use crate::RunSpec;
use crate::config::remedy::ActualSettings;

impl RunSpec {
    /// The checked levels that `promised` does not imply.
    pub fn levels_beyond(&self, promised: Level) -> Vec<Level> {
        let is_checked = |level: &Level| {
            self.workload.checks.iter().any(|check| match Workload::of(check.as_str()) {
                Some(_) => *level == Level::Serializable,
                None => check.level() == Some(*level),
            })
        };
        Level::all().filter(is_checked).filter(|it| !promised.implies(*it)).collect()
    }

    /// Explains that a correct server can fail the run, with the setting that makes the check hold, or else
    /// the lines that check the server's promise.
    pub fn isolation_warning(&self) -> Option<String> {
        let promised = self.decisions.promised_isolation?;
        let label = |level: Level| match level == Level::RepeatableRead {
            true => format!("`{}` (no write skew)", level.name()),
            false => format!("`{}`", level.name()),
        };
        let beyond = self.levels_beyond(promised);
        let levels = Vec::from_iter(beyond.iter().copied().map(label));
        let (target, promised) = (&self.target.name, promised.name());
        let advice = self.flags_that_reach(&beyond).map(|it| format!("Use `{it}`"));
        let advice = advice.unwrap_or_else(|| {
            let setting = self.target.settings.get("isolation");
            let set = setting.map(|it| format!("`set: {{ isolation: {it} }}` and "));
            format!(
                "To check that promise, remove any top-level `isolation` and write {}\
                 `check: [{{ isolation: {promised} }}]`",
                set.unwrap_or_default()
            )
        });
        (!levels.is_empty()).then(|| {
            let levels = text::list(&levels);
            format!("with these settings, {target} promises `{promised}`, not {levels}. {advice}")
        })
    }

    /// Those of the recipe's first remedy with which all these levels hold.
    fn flags_that_reach(&self, levels: &[Level]) -> Option<String> {
        let actual = ActualSettings::planned(&self.target);
        let remedies = self.target.config.remedies.iter().filter(|it| actual.satisfy(&it.when));
        let change = remedies.filter_map(|it| it.change.as_ref()).find(|change| {
            change.reaches.is_some_and(|it| levels.iter().all(|level| it.implies(*level)))
                && !change.is_manual
                && actual.allowing(change, &[]).is_some()
        })?;
        let with = actual.missing(change).into_iter();
        let with = with.map(|(name, value)| format!(" --set {name}={value}"));
        Some(change.flag().join(" ") + &String::from_iter(with))
    }
}
