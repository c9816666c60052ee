//! What stored records and outputs hold only as text.

/// The reason in the sentence of a verdict or of a stored summary: what follows the subject and its behaviour.
pub fn verdict_reason(sentence: &str) -> &str {
    sentence.split_once(": ").map_or(sentence, |(_, reason)| reason)
}

/// The reason of a verdict without its clause on linearizability.
pub fn without_linearizability(reason: &str) -> &str {
    match reason.split_once("; ") {
        Some(("linearizable" | "not linearizable", rest)) => rest,
        _ => reason,
    }
}

/// The reason for a missing verdict without the numbers of operations that a rating requires.
pub fn without_thresholds(reason: &str) -> String {
    let Some((before, rest)) = reason.split_once(" (available requires") else {
        return reason.into();
    };
    format!("{before}{}", rest.split_once(')').map_or("", |(_, after)| after))
}

/// The deliveries of a watch that a counterexample is about.
#[derive(Default)]
pub struct NamedRevisions {
    pub events: Vec<i64>,
    /// Of progress notifications and compaction reports.
    pub notifications: Vec<i64>,
}

/// The revisions in the sentence of a watch counterexample, except where the subscription began.
pub fn named_revisions(sentence: &str) -> NamedRevisions {
    let mut named = NamedRevisions::default();
    for (at, word) in sentence.match_indices("evision ") {
        let digits = sentence[at + word.len()..].split(|c: char| !c.is_ascii_digit()).next();
        let revision = digits.and_then(|digits| digits.parse::<i64>().ok());
        match &sentence[..at] {
            before if before.ends_with("subscribed from r") => {}
            before if before.ends_with(" for r") => named.notifications.extend(revision),
            _ => named.events.extend(revision),
        }
    }
    named
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::verdict::{Inputs, verdict_of_part};

    use super::*;
    use crate::synthetic;

    #[test]
    fn the_reason_of_a_verdict_is_read_as_it_is_written() {
        let data = synthetic::consistent();
        let inputs = Inputs {
            history: &data.history,
            partitions: &[],
            availability: &data.availability,
            linearizable: None,
            convergence: None,
        };
        let ending = "the run ended early: no disk";
        let sentence = verdict_of_part(&inputs, Some(ending)).sentence;
        assert!(verdict_reason(&sentence).starts_with(ending), "{sentence}");
    }

    #[test]
    fn a_reason_loses_only_its_thresholds() {
        let short = "in partition isolate n2 (follower), too few to tell";
        let long = format!("{short} (available requires at least 381 operations), and so on");
        assert_eq!(without_thresholds(&long), format!("{short}, and so on"));
        assert_eq!(without_thresholds(short), short);
    }

    #[test]
    fn the_start_of_a_subscription_is_no_delivery() {
        let named = named_revisions(
            "Gap: watcher 1 subscribed from revision 5 and received a progress notification for \
             revision 7, then revision 9 (put a=2).",
        );
        assert_eq!((named.events, named.notifications), (vec![9], vec![7]));
    }
}
