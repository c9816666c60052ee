//! What a store of registers promises beyond yes or no: the ladder of models, and how stale its
//! reads were.

use std::thread;

use splitbrain_checkers::checker::Options;
use splitbrain_checkers::finding::Finding;
use splitbrain_checkers::format::Reading;
use splitbrain_checkers::ladder::{Ladder, Model, Standing, ladder};
use splitbrain_checkers::limits::Limits;
use splitbrain_checkers::staleness::{self, Settings, Staleness};

use super::joined;

/// What the models below linearizable may take together: two seconds of a core. Counted in steps, so
/// that a run is told the same each time, on every machine. Most take a moment; whether a history is
/// sequentially consistent is a search.
const LADDER_STEPS: u64 = 40_000_000;

/// How far each of the two went.
#[derive(Debug, Clone, PartialEq)]
pub struct Promises {
    pub ladder: Ladder,
    /// Or why it could not be measured.
    pub staleness: Result<Staleness, String>,
}

/// Asks every model and measures every key. `None` where events may be missing between others: then
/// nothing could be refuted.
pub fn promises(reading: &Reading) -> Option<Promises> {
    if reading.has_gaps() {
        return None;
    }
    let (history, clock) = (&reading.history, reading.clock);
    let limits = Limits { steps: LADDER_STEPS, ..Limits::default() };
    let options = Options { clock, limits, ..Options::default() };
    // How many versions a store keeps to is a search for more than one, and no report has it.
    let settings = Settings { clock, k_max: 1, ..Settings::default() };
    let (ladder, staleness) = thread::scope(|scope| {
        let staleness = scope.spawn(|| staleness::measure(history, &settings));
        (ladder(history, &options), joined(staleness))
    });
    Some(Promises { ladder, staleness })
}

/// The models above the strongest that holds whose checks gave no result. `steps`: strongest first.
pub fn undecided(steps: impl Iterator<Item = (Model, Standing)>) -> Vec<Model> {
    let above = steps.take_while(|(_, standing)| *standing != Standing::NotRefuted);
    above.filter(|(_, standing)| *standing == Standing::Unknown).map(|(model, _)| model).collect()
}

impl Promises {
    /// How stale the reads were, if that could be measured.
    pub fn measured(&self) -> Option<&Staleness> {
        self.staleness.as_ref().ok()
    }

    /// Takes over a violation that only the run's own check found: the ladder ignores compare-and-set
    /// mismatches. The weaker models keep their results.
    pub(crate) fn with_linearizability(mut self, finding: &Finding) -> Promises {
        self.ladder.include_linearizability(finding);
        self
    }

    /// The same of a run of which only a part was recorded: what was not refuted so far is unknown
    /// for the whole.
    pub fn of_a_part(mut self) -> Promises {
        let steps = self.ladder.steps.iter_mut().chain(&mut self.ladder.beside);
        for step in steps.filter(|step| step.standing == Standing::NotRefuted) {
            step.standing = Standing::Unknown;
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use splitbrain_checkers::clock::Clock;
    use splitbrain_checkers::format::Format;
    use splitbrain_checkers::notation;

    use super::*;

    fn reading() -> Reading {
        let history = notation::history(
            "0 write@x 1    0..10
             0 write@x 2   20..30
             1 read@x -> 1 50..60",
        );
        Reading {
            history,
            problems: Vec::new(),
            format: Format::JsonLines,
            clock: Clock::default(),
        }
    }

    #[test]
    fn a_stale_read_refutes_the_top_and_has_an_age() {
        let promises = promises(&reading()).unwrap();
        let refuted: Vec<Model> = promises.ladder.standing(Standing::Refuted).collect();
        assert_eq!(refuted, [Model::Linearizable]);
        let oldest = promises.staleness.unwrap().oldest.unwrap();
        assert_eq!((oldest.age, oldest.behind), (Duration::from_nanos(20), 1));
    }

    #[test]
    fn a_part_of_a_run_refutes_and_does_not_pass() {
        let promises = promises(&reading()).unwrap().of_a_part();
        let ladder = promises.ladder;
        assert_eq!(ladder.standing(Standing::NotRefuted).count(), 0);
        assert_eq!(ladder.step(Model::Linearizable).standing, Standing::Refuted);
        assert_eq!(ladder.step(Model::Sequential).standing, Standing::Unknown);
    }
}
