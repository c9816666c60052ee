//! What a reader should know about a plan or a result, apart from its outcome.

use std::fmt;

use serde::{Deserialize, Serialize};
use splitbrain_support::text;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Note {
    pub kind: NoteKind,
    /// Distinguishes the notes of a kind whose messages vary between runs.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub subject: String,
    pub message: String,
    /// A fuller form, for `-v` and the page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub long: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NoteKind {
    /// A setting of the workload is not applied.
    Setting,
    /// A field of the workload has another value, or no effect.
    Field,
    /// The target lacks an operation, keys or a leader.
    Adaptation,
    Emulation,
    /// A server's option is not applied as written.
    Config,
    /// A line of a configuration file is removed, because its option is the recipe's.
    Reserved,
    /// Any warning or remark whose message is the same in every run of a plan.
    Warning,
    Info,

    /// A fault had another effect or length. From here on, messages have the figures of one run.
    Fault,
    RejectedWrites,
    Errors,
    /// Only in the results up to 0.5.0, like `DiscardedWrites`.
    UncheckedLoss,
    Untested,
    UnverifiedFault,
    RestartLoop,
    OutsideFiles,
    Replicas,
    /// A further reason for the status.
    Reason,
    /// The run ended early because of the crash in its headline.
    EarlyEnd,
    /// How the replay of a finding failed.
    Symptom,
    /// The violations that a part was expected to have.
    Excused,
    DiscardedWrites,
    IgnoredSync,
    LoweredRate,
    Slowdown,
    BusyHost,
    LightLoad,
    SlowNetwork,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Severity {
    /// The run differs from what the user wrote. These are the `changes` of `summary.json`.
    Change,
    /// These are its `warnings`.
    Warning,
    /// Any other limit of the result.
    Caveat,
    Info,
}

impl NoteKind {
    pub fn with(self, message: impl Into<String>) -> Note {
        Note { kind: self, subject: String::new(), message: message.into(), long: None }
    }

    pub fn about(self, subject: &str, message: impl Into<String>) -> Note {
        Note { subject: subject.into(), ..self.with(message) }
    }

    pub fn severity(self) -> Severity {
        use NoteKind::*;
        match self {
            Setting | Field | Adaptation | Emulation | Config | Reserved | Fault => {
                Severity::Change
            }
            Warning | RejectedWrites | Errors | UncheckedLoss | Untested | UnverifiedFault
            | RestartLoop | OutsideFiles | Replicas => Severity::Warning,
            Reason | Symptom | Excused | DiscardedWrites | IgnoredSync | LoweredRate | Slowdown
            | BusyHost | LightLoad | SlowNetwork => Severity::Caveat,
            Info | EarlyEnd => Severity::Info,
        }
    }

    fn has_figures(self) -> bool {
        use NoteKind::*;
        !matches!(
            self,
            Setting | Field | Adaptation | Emulation | Config | Reserved | Warning | Info
        )
    }
}

impl Note {
    pub fn warning(message: impl Into<String>) -> Note {
        NoteKind::Warning.with(message)
    }

    pub fn info(message: impl Into<String>) -> Note {
        NoteKind::Info.with(message)
    }

    pub fn label(&self) -> &'static str {
        match self.kind.severity() {
            Severity::Change => "Changed",
            Severity::Warning | Severity::Caveat => "Warning",
            Severity::Info => "Note",
        }
    }

    /// Whether both are the same, apart from the figures of their runs.
    pub fn is_like(&self, other: &Note) -> bool {
        (self.kind, &self.subject) == (other.kind, &other.subject)
            && (self.kind.has_figures() || self.message == other.message)
    }

    pub fn select(all: &[Note], severity: Severity) -> impl Iterator<Item = &Note> {
        all.iter().filter(move |it| it.kind.severity() == severity)
    }

    /// The `warnings` of a JSON file.
    pub fn warnings(all: &[Note]) -> Vec<String> {
        Note::select(all, Severity::Warning).map(|it| it.message.clone()).collect()
    }

    /// For a command that weighs the reasons of its runs by its own rules, and reports those that count.
    pub fn without_reasons(mut all: Vec<Note>) -> Vec<Note> {
        all.retain(|it| !matches!(it.kind, NoteKind::Reason | NoteKind::EarlyEnd));
        all
    }

    /// The list with one entry for all reserved lines, of which a production file has dozens.
    pub fn condensed(mut all: Vec<Note>) -> Vec<Note> {
        let mut reserved = Vec::from_iter(all.extract_if(.., |it| it.kind == NoteKind::Reserved));
        if let [first, others @ ..] = &mut reserved[..]
            && !others.is_empty()
        {
            let more = text::count(others.len(), "more reserved line", "more reserved lines");
            first.message += &format!("; `plan` lists {more}");
        }
        all.extend(reserved.into_iter().next());
        all
    }
}

/// `warning: MESSAGE`.
impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.label().to_lowercase(), self.message)
    }
}

/// What a result consists of.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum PartKind {
    Workloads,
    Files,
    Rounds,
    Schedules,
    #[default]
    Runs,
}

impl PartKind {
    /// The notes of these named parts as one list.
    pub fn merge(self, parts: impl IntoIterator<Item = (String, Vec<Note>)>) -> Vec<Note> {
        let mut tally = NoteTally { kind: self, ..NoteTally::default() };
        parts.into_iter().for_each(|(name, notes)| tally.add(&name, notes));
        tally.notes()
    }

    /// The plural for parts that repeat one test. `None` for separate tests, which keep their own figures.
    fn repetitions(self) -> Option<&'static str> {
        match self {
            PartKind::Workloads | PartKind::Files => None,
            PartKind::Rounds => Some("rounds"),
            PartKind::Schedules => Some("schedules"),
            PartKind::Runs => Some("runs"),
        }
    }
}

/// Merges the notes of parts. It does not grow with the number of repetitions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoteTally {
    kind: PartKind,
    parts: usize,
    entries: Vec<Occurrences>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Occurrences {
    note: Note,
    /// The first repetition that had it, or all separate tests.
    names: String,
    count: usize,
}

impl NoteTally {
    pub fn add(&mut self, name: &str, notes: Vec<Note>) {
        let entries =
            notes.into_iter().map(|note| Occurrences { note, names: name.into(), count: 1 });
        self.merge(NoteTally { kind: self.kind, parts: 1, entries: entries.collect() });
    }

    pub fn merge(&mut self, other: NoteTally) {
        let repeats = self.kind.repetitions().is_some();
        let is_same = |a: &Note, b: &Note| a.is_like(b) && (repeats || a.message == b.message);
        // The notes of one part never hide each other.
        let mut unmatched = other.entries;
        for entry in &mut self.entries {
            if let Some(at) = unmatched.iter().position(|it| is_same(&it.note, &entry.note)) {
                let Occurrences { note, names, count } = unmatched.remove(at);
                entry.count += count;
                if !repeats {
                    entry.names += &format!(", {names}");
                    // It has the figures of one test.
                    entry.note.long.take_if(|it| note.long.as_ref() != Some(&*it));
                }
            }
        }
        self.entries.extend(unmatched);
        self.parts += other.parts;
    }

    /// Each note says where it occurred, unless it holds for all parts as written.
    pub fn notes(&self) -> Vec<Note> {
        let located = |Occurrences { mut note, names, count }| {
            let (total, has_figures) = (self.parts, note.kind.has_figures());
            let place = match self.kind.repetitions() {
                Some(noun) if count > 1 && (has_figures || count < total) => {
                    format!("in {count} of {total} {noun}, such as {names}")
                }
                _ if count == total => return note,
                Some(_) => names,
                None => {
                    // The figures of two workloads stay apart when their rounds are merged.
                    note.subject.extend(has_figures.then(|| format!("({names})")));
                    names
                }
            };
            for text in [&mut note.message].into_iter().chain(&mut note.long) {
                *text = format!("{} ({place})", text.trim_end_matches('.'));
            }
            note
        };
        self.entries.iter().cloned().map(located).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn merged(kind: PartKind, parts: &[&[Note]]) -> Vec<String> {
        let named = parts.iter().zip(["a", "b", "c"]).map(|(it, name)| (name.into(), it.to_vec()));
        kind.merge(named).into_iter().map(|it| it.message).collect()
    }

    fn lost(count: usize) -> Note {
        NoteKind::DiscardedWrites.with(format!("{count} lost."))
    }

    #[test]
    fn repetitions_share_a_line_whatever_their_figures() {
        let lines = merged(PartKind::Runs, &[&[], &[lost(4)], &[lost(7)]]);
        assert_eq!(lines, ["4 lost (in 2 of 3 runs, such as b)"]);
        assert_eq!(merged(PartKind::Rounds, &[&[], &[lost(4)]]), ["4 lost (b)"]);
        assert_eq!(merged(PartKind::Rounds, &[&[lost(4)]]), ["4 lost."]);
    }

    #[test]
    fn separate_tests_keep_their_figures() {
        let lines = merged(PartKind::Workloads, &[&[lost(4)], &[lost(7)], &[lost(4)]]);
        assert_eq!(lines, ["4 lost (a, c)", "7 lost (b)"]);
        assert_eq!(merged(PartKind::Workloads, &[&[lost(4)], &[lost(4)]]), ["4 lost."]);
    }

    #[test]
    fn separate_tests_share_a_message_but_not_its_long_form() {
        let busy =
            |long: &str| vec![Note { long: Some(long.into()), ..NoteKind::BusyHost.with("busy") }];
        let all = PartKind::Files.merge([("a".into(), busy("2 s")), ("b".into(), busy("3 s"))]);
        assert_eq!(all, [NoteKind::BusyHost.with("busy")]);
    }

    #[test]
    fn no_note_hides_a_different_one() {
        let [one, other] = ["x", "y"].map(|it| NoteKind::Setting.with(it));
        let lines = merged(PartKind::Runs, &[&[one.clone()][..], &[one, other]]);
        assert_eq!(lines, ["x", "y (b)"]);
        let [one, other] = ["x", "y"].map(|it| [NoteKind::RestartLoop.about(it, it)]);
        assert_eq!(merged(PartKind::Runs, &[&one, &other]), ["x (a)", "y (b)"]);
        assert_eq!(merged(PartKind::Runs, &[&[lost(4), lost(7)]]), ["4 lost.", "7 lost."]);
    }

    #[test]
    fn the_workloads_of_rounds_stay_apart() {
        let round = |name: &str| {
            let parts =
                ["x", "y"].map(|it| (it.into(), Vec::from_iter((it == name).then(|| lost(4)))));
            PartKind::Workloads.merge(parts)
        };
        let lines = merged(PartKind::Rounds, &[&round("x"), &round("y")]);
        assert_eq!(lines, ["4 lost (x) (a)", "4 lost (y) (b)"]);
    }
}
