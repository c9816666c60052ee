//! `random:`: faults that the seed draws, one after the other with rests between. They become phases of
//! their own, so the plan has them written out.

use std::ops::RangeInclusive;
use std::time::Duration;

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use splitbrain_faults::{Choice, FaultSpec, FaultTarget};
use splitbrain_spec::{Partition, PhaseSpec};
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::duration;

use super::repeat::MOST_PHASES;
use super::{Draft, fault_flag, phases};
use crate::rules;
use crate::yaml::fields::{Reader, Schema};
use crate::yaml::shape::Shape;

/// `partition` or the name of a fault, or a fault as it stands in a phase.
const FAULTS: Shape = Shape::List(&Shape::Either(&[Shape::Text, Shape::Part("fault")]));

pub const RANDOM: Schema = Schema {
    what: "a random schedule",
    fields: &[
        ("faults", "[partition, kill, pause]", FAULTS),
        ("each", "5s..15s", Shape::Text),
        ("rest", "2s..5s", Shape::Text),
    ],
};

/// Lengths are drawn to the tenth of a second.
const STEP: Duration = Duration::from_millis(100);

/// The faults that one item of `faults` stands for.
type Choices = Vec<FaultSpec>;

/// The phases that take `total`; `None` after a mistake.
pub fn read(
    reader: &Reader,
    kind: &Entry,
    total: Duration,
    draft: &Draft,
) -> Option<Vec<PhaseSpec>> {
    let fields = reader.fields(&kind.value, &kind.key_bytes, &RANDOM)?;
    let range = |name| {
        let example = fields.example(name);
        fields.get(name).map_or_else(|| parse(example), |entry| range(reader, entry, example))
    };
    let (each, rest) = (range("each"), range("rest"));
    let faults = fields.require("faults")?;
    let items = reader.list(&faults.value, "faults", fields.example("faults"))?;
    let choices: Vec<Option<Choices>> = items.iter().map(|item| choices(reader, item)).collect();
    let choices = choices.into_iter().collect::<Option<Vec<Choices>>>()?;
    let (each, rest) = (each?, rest?);
    let least = *rest.end() + *each.end() + *rest.start();
    if total < least {
        let message = "the `random` phase is too short for one fault and the rests around it";
        let accepted = format!("use `for: {}` or more", duration::format(least));
        reader.refuse(&kind.key_bytes, message, accepted);
        return None;
    }
    // Each schedule of a workload is drawn by itself.
    let number = draft.workload.phases.len() as u64;
    let mut random = ChaCha8Rng::seed_from_u64(draft.seed.wrapping_add(number));
    let phases = draw(&choices, &each, &rest, total, &mut random);
    if phases.len() > MOST_PHASES {
        let message = format!("the `random` phase has more than {MOST_PHASES} faults and rests");
        let accepted = "use a shorter `for`, and repeat the schedule with `--soak`";
        reader.refuse(&kind.key_bytes, message, accepted);
        return None;
    }
    Some(phases)
}

/// It ends early beyond [`MOST_PHASES`].
fn draw(
    choices: &[Choices],
    each: &RangeInclusive<Duration>,
    rest: &RangeInclusive<Duration>,
    mut left: Duration,
    random: &mut impl Rng,
) -> Vec<PhaseSpec> {
    let mut phases = Vec::new();
    let length = |range: &RangeInclusive<Duration>, random: &mut dyn rand::RngCore| {
        let steps = |time: &Duration| (time.as_millis() / STEP.as_millis()) as u32;
        STEP * random.random_range(steps(range.start())..=steps(range.end()).max(1))
    };
    loop {
        let (pause, lasts) = (length(rest, random), length(each, random));
        if pause + lasts + *rest.start() > left || phases.len() > MOST_PHASES {
            phases.push(PhaseSpec::healthy(left));
            return phases;
        }
        let drawn = choices.choose(random).and_then(|choices| choices.choose(random));
        phases.push(PhaseSpec::healthy(pause));
        let mut phase = PhaseSpec::of_faults(drawn.cloned(), lasts);
        phase.set_random(true);
        phases.push(phase);
        left -= pause + lasts;
    }
}

/// What an item of `faults` stands for. By a word alone never more than a minority is hit.
fn choices(reader: &Reader, item: &Node) -> Option<Choices> {
    let Kind::Text(word) = &item.kind else {
        return Some(vec![phases::fault(reader, item)?.spec]);
    };
    let Some(mut fault) = fault_flag::by_name(word) else {
        let message = format!("unknown fault `{word}`");
        reader.refuse(&item.bytes, message, rules::instead_of_fault(word));
        return None;
    };
    if fault.spec.shape().is_some() {
        let cuts = [Partition::IsolateOne, Partition::HalvesRandom];
        return Some(cuts.map(FaultSpec::partition).into());
    }
    fault.spec.target = FaultTarget::Nodes(Choice::One);
    Some(vec![fault.spec])
}

/// `5s..15s`, or one length.
fn range(reader: &Reader, entry: &Entry, example: &str) -> Option<RangeInclusive<Duration>> {
    let written = reader.text(&entry.value, &entry.key, example)?;
    let range =
        parse(&written).filter(|range| !range.end().is_zero() && range.start() <= range.end());
    if range.is_none() {
        let message = format!("`{}` is not a duration or a range of durations", written.trim());
        reader.refuse(
            &entry.value.bytes,
            message,
            format!("a range such as `{example}`, or a duration such as `5s`"),
        );
    }
    range
}

fn parse(written: &str) -> Option<RangeInclusive<Duration>> {
    let (from, to) = written.split_once("..").unwrap_or((written, written));
    let time = |text: &str| duration::parse(text.trim()).ok();
    Some(time(from)?..=time(to)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_fills_its_time_and_repeats_by_seed() {
        let choices = vec![vec![FaultSpec::partition(Partition::IsolateOne)]];
        let seconds = |from, to| Duration::from_secs(from)..=Duration::from_secs(to);
        for seed in 0..200 {
            let phases = || {
                let mut random = ChaCha8Rng::seed_from_u64(seed);
                draw(
                    &choices,
                    &seconds(5, 15),
                    &seconds(2, 5),
                    Duration::from_secs(60),
                    &mut random,
                )
            };
            let drawn = phases();
            assert_eq!(drawn, phases());
            assert_eq!(
                drawn.iter().map(PhaseSpec::length).sum::<Duration>(),
                Duration::from_secs(60)
            );
            let (rests, faults): (Vec<&PhaseSpec>, Vec<&PhaseSpec>) =
                drawn.iter().partition(|phase| matches!(phase, PhaseSpec::Healthy { .. }));
            assert_eq!(rests.len(), faults.len() + 1);
            assert!((2..=8).contains(&faults.len()), "{drawn:?}");
            assert!(faults.iter().all(|phase| seconds(5, 15).contains(&phase.length())));
            assert!(rests.iter().all(|phase| phase.length() >= Duration::from_secs(2)));
        }
    }
}
