//! The faults and the checks of all rounds, with the story of the decisive one.

use splitbrain_analysis::summary::soak::{RoundCheck, Rounds, Trend};
use splitbrain_analysis::{RunData, Status, Summary};
use splitbrain_store::REPORT;
use splitbrain_store::rounds::ROUNDS;
use splitbrain_support::screen::Detail;
use splitbrain_support::text;

use crate::sections::labels::State;
use crate::sections::overview::CheckRow;
use crate::sections::{fault_stats, service};
use crate::terminal::frame::{Content, Density, Frame, Printout, field, verbatim};
use crate::terminal::{self, SENTENCE, brief, paragraph};

/// `decisive` is the worst workload of that round.
pub(crate) fn printout(
    rounds: &Rounds,
    Summary { scope, witness, .. }: &Summary,
    decisive: &RunData,
    frame: Frame<'_>,
) -> Printout {
    let Frame { result, detail, screen } = frame;
    let round = rounds.decisive().filter(|it| it.outcome.status != Status::Pass);
    let trend = Trend::of(rounds).map(|it| it.lines()).unwrap_or_default();
    let trend = ["trend", ""].into_iter().zip(&trend);
    let mut end = Vec::from_iter(trend.flat_map(|(label, it)| field(label, it, SENTENCE, screen)));
    end.extend(service::lines(fault_stats::sentence(&rounds.faults()).as_deref(), screen));
    end.extend(round.map(|it| {
        let (number, folder) = (it.record.number, &scope.folder);
        verbatim(&format!("round {number}"), &format!("{folder}/{ROUNDS}/{number}/{REPORT}"))
    }));
    end.extend(terminal::next_steps(scope, &result.outcome, detail, screen));
    let titled = |story: Vec<String>| {
        let number = round.filter(|it| it.outcome.status == Status::Fail)?.record.number;
        Some([vec![format!("Round {number}, on its own clock:")], story].concat())
    };
    let tables = fault_stats::terminal(&rounds.faults(), screen);
    let mut content = Content { checks: checks(rounds), end, ..Content::default() };
    if detail != Detail::Brief {
        let mut story = terminal::story(&decisive.diagnosis.story, screen);
        story.extend(witness.iter().flat_map(|it| paragraph("  ", it, usize::MAX, screen)));
        let below = Vec::from_iter(titled(story));
        return frame.print(Content { above: vec![tables], below, ..content });
    }
    content
        .checks
        .iter_mut()
        .filter(|it| it.state == State::Valid)
        .for_each(|it| it.detail.clear());
    frame.fit(|density| {
        let kinds = || tables.iter().take_while(|it| !it.is_empty()).cloned().collect();
        let course = brief::story(decisive, screen).and_then(titled).unwrap_or_else(kinds);
        Content { above: vec![course], is_compact: density == Density::Dense, ..content.clone() }
    })
}

/// Each with its worst status that counts, and `held in 70 rounds, violated in 2 rounds`.
pub(crate) fn checks(rounds: &Rounds) -> Vec<CheckRow> {
    let all = rounds.0.iter().flat_map(|it| &it.checks);
    let exceeded = rounds.exceeded_limits();
    let rows = grouped(all, |it| it.name.clone()).into_iter().map(|own| {
        if let Some(total) = exceeded.get(own[0].name.as_str()) {
            let detail = format!("{} in all rounds", text::thousands(*total));
            return CheckRow { state: Status::Fail.into(), name: own[0].name.clone(), detail };
        }
        let word = |it: &&&RoundCheck| match (it.status, it.is_excused) {
            (Status::Pass, _) => "held",
            (Status::Unknown, _) => "undecided",
            (Status::Fail, true) => "violated as expected",
            (Status::Fail, false) => "violated",
        };
        let counts = grouped(own.iter(), word)
            .into_iter()
            .map(|it| format!("{} in {}", word(&it[0]), text::count(it.len(), "round", "rounds")));
        let status = own.iter().filter(|it| !it.is_excused).map(|it| it.status).max();
        let status = status.filter(|it| *it != Status::Pass || own.iter().all(|it| !it.is_excused));
        let mut detail = Vec::from_iter(counts).join(", ");
        let first = own.iter().find_map(|it| it.violating_value.as_ref());
        detail.extend(first.map(|it| format!("; first {it}")));
        CheckRow {
            state: status.map_or(State::NotExercised, State::from),
            name: own[0].name.clone(),
            detail,
        }
    });
    rows.collect()
}

/// The items with equal keys, in the order of their first occurrence.
fn grouped<T, K: PartialEq>(items: impl Iterator<Item = T>, key: impl Fn(&T) -> K) -> Vec<Vec<T>> {
    let mut groups: Vec<(K, Vec<T>)> = Vec::new();
    for item in items {
        let own = key(&item);
        match groups.iter_mut().find(|it| it.0 == own) {
            Some((_, group)) => group.push(item),
            None => groups.push((own, vec![item])),
        }
    }
    groups.into_iter().map(|it| it.1).collect()
}
