//! Parsers for data that a witness or an error holds only as text. Each is tested against its formatter.

use splitbrain_checkers::finding::Witness;
use splitbrain_checkers::history::Value;
use splitbrain_plan::Mistake;

/// Whether the counterexample of a watch history describes the content of this revision.
pub fn describes_revision(witness: &Witness, revision: &Value) -> bool {
    witness.sentence.contains(&format!("revision {revision} ("))
}

/// The explanation of a counterexample without its bracketed details, such as lists of elements.
pub fn explanation_without_details(witness: &Witness) -> String {
    let mut depth = 0_usize;
    let is_outside = |letter: &char| {
        match letter {
            '(' | '[' => depth += 1,
            ')' | ']' => depth = depth.saturating_sub(1),
            _ => return depth == 0,
        }
        false
    };
    witness.sentence.chars().filter(is_outside).collect()
}

/// The planner's reason, without the introduction that it gets for the built-in `workload`.
pub fn rejection_reason<'a>(mistake: &'a Mistake, workload: &str) -> &'a str {
    let introduction = format!("cannot run `{workload}`: ");
    mistake.message.strip_prefix(&introduction).unwrap_or(&mistake.message)
}

/// The planner's rendered errors in a rejection from the control socket, without the closing count.
/// `None` for any other rejection. `up` and its clients may be of different releases.
pub fn rendered_errors(rejection: &str) -> Option<&str> {
    let errors =
        || rejection.trim_end().rsplit_once("\n\n").map_or(rejection, |(errors, _)| errors);
    rejection.trim().contains('\n').then(errors)
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::notation;
    use splitbrain_checkers::watch::WATCH;
    use splitbrain_plan::{Mistakes, load_spec};
    use splitbrain_spec::RunRequest;

    use super::*;
    use crate::cli::prepare::loading::with_registry;

    fn gap(value: u32) -> Witness {
        let history = notation::history(&format!(
            "0 put [[a {value}]] -> [5 []] 0..1
             0 put [[a 2]] -> [15 []] 2..3
             0 put [[a 3]] -> [25 []] 4..5
             1 watch 5 -> 25 6..7
             1 receive -> [[events [[15 a 2]]]] 8..9"
        ));
        WATCH.run(&history, &Default::default()).validity.witness().cloned().unwrap()
    }

    fn mistakes(workload: &str, setting: &str) -> Mistakes {
        let request = RunRequest {
            workload: workload.into(),
            target: "reference".into(),
            set: vec![setting.into()],
            ..RunRequest::default()
        };
        with_registry(|registry| Ok(load_spec(&request, registry))).unwrap().unwrap_err()
    }

    #[test]
    fn a_gap_describes_the_missed_and_the_received_revision() {
        let witness = gap(1);
        let described = (1..30).filter(|it| describes_revision(&witness, &Value::Int(*it)));
        assert_eq!(described.collect::<Vec<_>>(), [5, 15], "{}", witness.sentence);
    }

    #[test]
    fn explanations_that_differ_only_in_details_are_equal() {
        let (one, other) = (gap(1), gap(7));
        assert_ne!(one.sentence, other.sentence);
        let explanation = explanation_without_details(&one);
        assert_eq!(explanation, explanation_without_details(&other));
        assert!(explanation.contains("revision 15"), "{explanation}");
    }

    #[test]
    fn the_reason_for_an_unsupported_workload_has_no_introduction() {
        let mistakes = mistakes("audit/membership-change", "mode=quorum");
        let mistake = mistakes.iter().next().unwrap();
        let reason = rejection_reason(mistake, "membership-change");
        assert_eq!(mistake.message, format!("cannot run `membership-change`: {reason}"));
    }

    #[test]
    fn rendered_errors_lose_only_their_count() {
        let text = mistakes("register", "mode=none").to_string();
        let errors = rendered_errors(&text).unwrap();
        assert_eq!(text, format!("{errors}\n\n1 error; nothing was started.\n"));
        assert_eq!(rendered_errors("fault 3 is not in effect"), None);
    }
}
