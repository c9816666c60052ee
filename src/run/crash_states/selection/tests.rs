use super::*;

/// One call per second, from 1 s on. A call that ends in `!` is never synced.
fn calls(text: &str) -> Vec<RecordedCall> {
    let call = |(second, text): (u64, &str)| {
        let (word, path) = text.trim_end_matches('!').split_once(' ').unwrap();
        let time = Duration::from_secs(second);
        RecordedCall {
            time,
            call: Call::WORDS.iter().find(|it| it.0 == word).unwrap().1,
            path: path.into(),
            pattern: path.into(),
            from: None,
            has_failed: false,
            synced: (!text.ends_with('!')).then_some(time),
        }
    };
    (1..).zip(text.split("; ")).map(call).collect()
}

const ALWAYS: Range<Duration> = Duration::ZERO..Duration::MAX;

fn gaps_of(nodes: &[Vec<RecordedCall>]) -> Vec<Gap> {
    Sampler::new(0, None).gaps(nodes, &[], &ALWAYS)
}

fn states_of(gaps: &[Gap], digests: &[Vec<u64>]) -> Vec<State> {
    states(gaps, digests, &mut BTreeSet::new())
}

/// Each power cut of each node has a digest of its own.
fn all_distinct(gaps: &[Gap], nodes: usize) -> Vec<Vec<u64>> {
    vec![Vec::from_iter(0..crashes(gaps).len() as u64); nodes]
}

#[test]
fn a_rare_call_is_covered_before_a_frequent_one_is_repeated() {
    let frequent = vec!["write log; fsync log"; 200].join("; ");
    let gaps = gaps_of(&[calls(&format!("{frequent}; rename snap; unlink log; {frequent}"))]);
    assert!(gaps.len() <= 3 * OCCURRENCES && gaps.is_sorted_by_key(|it| it.time));
    let states = states_of(&gaps, &all_distinct(&gaps, 1));
    assert_eq!(states.len(), gaps.len() * OUTCOMES.len());
    let covered = BTreeSet::from_iter(states[..5].iter().flat_map(|it| &it.points));
    assert_eq!(covered.len(), 8);
}

#[test]
fn a_rename_before_its_sync_comes_first() {
    let gaps = gaps_of(&[calls("write log; fsync log; rename snap!; fsync .; unlink log")]);
    let first = &states_of(&gaps, &all_distinct(&gaps, 1))[0];
    assert_eq!(first.crash.time, Duration::from_secs(4) - Duration::from_nanos(1));
}

#[test]
fn the_slowest_sync_with_an_acknowledgement_comes_first() {
    let mut calls = calls(&vec!["write log; fsync log; rename log; fsync ."; 50].join("; "));
    let slow = 4 * 30 + 3;
    calls[slow..].iter_mut().for_each(|it| it.time += Duration::from_secs(10));
    let renames = calls.iter().filter(|it| it.call == Call::Rename);
    let acknowledgements = Vec::from_iter(renames.map(|it| it.time + Duration::from_millis(1)));
    let end = calls[slow].time - Duration::from_nanos(1);
    let gaps = Sampler::new(0, None).gaps(&[calls], &acknowledgements, &ALWAYS);
    assert_eq!(states_of(&gaps, &all_distinct(&gaps, 1))[0].crash.time, end);
}

#[test]
fn equal_states_are_tested_once_at_the_latest_instant() {
    let gaps = gaps_of(&[calls("write log; fsync log; unlink log")]);
    let [state] = &states_of(&gaps, &[vec![7; crashes(&gaps).len()]])[..] else {
        panic!("not one state")
    };
    assert_eq!((state.crash.time, state.points.len()), (gaps[2].time, 5));
}

#[test]
fn a_later_sample_has_no_state_of_an_earlier_one() {
    let (gaps, mut seen) = (gaps_of(&[calls("write log")]), BTreeSet::new());
    let counts = [(); 2].map(|()| states(&gaps, &all_distinct(&gaps, 1), &mut seen).len());
    assert_eq!(counts, [OUTCOMES.len(), 0]);
}

#[test]
fn the_other_nodes_keep_everything_when_one_loses_power() {
    let gaps = gaps_of(&[calls("write log"), Vec::new()]);
    let states = states_of(&gaps, &all_distinct(&gaps, 2));
    assert_eq!(states.len(), 2 * OUTCOMES.len() - 1, "a kill of one is a kill of all");
    let loses_power = |state: &State| [0, 1].map(|it| state.crash_of(it).power_cut.is_some());
    assert_eq!(loses_power(&states[0]), [true, true]);
    assert_eq!(loses_power(states.iter().find(|it| !it.is_total).unwrap()), [true, false]);
    assert_eq!(OUTCOMES[KILL], None);
}

#[test]
fn the_first_gaps_after_a_failed_call_are_taken() {
    let mut calls = calls(&vec!["write log; fsync log"; 100].join("; "));
    calls[101].has_failed = true;
    let gaps = gaps_of(&[calls]);
    let after = gaps.iter().filter(|it| it.since_failure.is_some() && it.kind.points.len() == 2);
    let seconds = Vec::from_iter(after.map(|it| it.time.as_secs()));
    assert_eq!(seconds, Vec::from_iter(103..103 + 2 * OCCURRENCES as u64));
}

#[test]
fn a_named_file_system_replaces_those_of_the_outcomes() {
    let gap = Sampler::new(0, Some(Ext4)).gaps(&[calls("write log")], &[], &ALWAYS).remove(0);
    let cuts = gap.crashes().into_iter().filter_map(|it| it.power_cut);
    assert_eq!(Vec::from_iter(cuts.map(|it| it.file_system)), [Some(Ext4); OUTCOMES.len() - 1]);
}

#[test]
fn repeated_samples_draw_every_gap_once() {
    let calls = [calls(&vec!["write log; fsync log"; 20].join("; "))];
    let mut sampler = Sampler::new(0, None);
    let sample = || sampler.gaps(&calls, &[], &ALWAYS).len();
    let sizes = std::iter::repeat_with(sample).take_while(|size| *size > 0);
    assert_eq!(sizes.sum::<usize>(), 40);
}

#[test]
fn no_instant_lies_outside_the_history() {
    let during = Duration::from_secs(3)..Duration::from_secs(5);
    let calls = [calls("write a; write b; write c; write d; write e; write f")];
    let gaps = Sampler::new(0, None).gaps(&calls, &[], &during);
    assert!(gaps.len() == 2 && gaps.iter().all(|it| during.contains(&it.time)));
}
