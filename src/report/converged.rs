//! Sentences on convergence and data loss. Without evidence they claim neither.

use splitbrain_checkers::convergence::{Agreement, Convergence, KeyStatus};
use splitbrain_checkers::finding::{Finding, Validity};

use crate::analysis::{Role, RunData};
use crate::support::text;

/// `None` if the run had no settle phase.
pub fn in_words(data: &RunData) -> Option<String> {
    let view = data.convergence.as_ref()?;
    let unknown = data.result(Role::Convergence).and_then(|result| unknown(result));
    let since = match data.partitions.is_empty() {
        true => "the start of the settle phase",
        false => "the end of the last fault",
    };
    let unknown = unknown.or(match &view.agreement {
        Agreement::Unknown { reason } => Some(reason),
        Agreement::Agreed { .. } | Agreement::Refuted { .. } => None,
    });
    let is_judged = unknown.is_none() && view.keys.iter().all(|key| is_final(&key.status));
    let keys = text::count(view.keys.len(), "key", "keys");
    let agreement = match (&view.agreement, unknown) {
        (Agreement::Refuted { keys: apart }, _) => {
            format!("The nodes still disagreed on {} of {keys} when the run ended.", apart.len())
        }
        (Agreement::Agreed { after }, None) => {
            format!("All nodes agreed on {keys} within {} of {since}.", text::duration(*after))
        }
        (_, reason) => {
            let reason = reason.map_or("no reason was recorded", String::as_str);
            format!("Convergence is unknown: {reason}.")
        }
    };
    // `durable` also sees loss that the final values hide, so it has the last word.
    match data.result(Role::Durability).map(|result| (&result.validity, &result.summary)) {
        Some((Validity::Invalid { .. }, summary)) => {
            return Some(format!("Durability is violated: {summary}. {agreement}"));
        }
        Some((Validity::Unknown { reason }, _)) if view.lost.is_empty() => {
            return Some(format!("{agreement} Durability is unknown: {reason}."));
        }
        _ => {}
    }
    // Loss comes first: agreement on data with writes missing is no good news.
    Some(match view.lost.is_empty() && view.breaches.is_empty() {
        true => format!("{agreement} {}", kept(view, is_judged)),
        false => format!("{} {agreement}", kept(view, is_judged)),
    })
}

fn unknown(finding: &Finding) -> Option<&String> {
    match &finding.validity {
        Validity::Unknown { reason } => Some(reason),
        Validity::Valid | Validity::Invalid { .. } => None,
    }
}

/// Whether it is known what the nodes would go on to hold.
fn is_final(status: &KeyStatus) -> bool {
    matches!(status, KeyStatus::Agreed | KeyStatus::Disagrees { .. })
}

/// What was lost and what was made up; that nothing was only if every key was judged.
fn kept(view: &Convergence, is_judged: bool) -> String {
    let (gone, made_up, wrong) = (view.lost.len(), view.phantoms.len(), view.breaches.len());
    if !is_judged && gone + made_up + wrong == 0 {
        return "It is unknown whether acknowledged writes were lost.".to_string();
    }
    let mut parts = Vec::new();
    if gone > 0 {
        parts.push(text::count(
            gone,
            "acknowledged write was lost",
            "acknowledged writes were lost",
        ));
    } else if is_judged && wrong == 0 {
        parts.push("No loss is visible in the final values".to_string());
    }
    if wrong > 0 {
        let values = text::count(wrong, "final value contradicts", "final values contradict");
        parts.push(format!("{values} the acknowledged writes"));
    }
    if made_up > 0 {
        let values = text::count(made_up, "value", "values");
        parts.push(format!("Nodes hold {values} that no client wrote"));
    } else if is_judged && wrong == 0 {
        parts.push("No node holds a value that no client wrote".to_string());
    }
    parts.iter().map(|part| format!("{part}.")).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use splitbrain_checkers::convergence::Breach;

    use super::*;
    use crate::analysis::synthetic;

    #[test]
    fn what_is_not_known_is_not_said_to_be_kept() {
        let mut data = synthetic::consistent();
        let words = in_words(&data).unwrap();
        assert!(words.contains("No loss is visible in the final values."), "{words}");
        let finding = data.findings.iter_mut().find(|it| it.role() == Role::Convergence);
        let reason = "the run was killed; no key was read".to_string();
        finding.unwrap().validity = Validity::Unknown { reason };
        let words = in_words(&data).unwrap();
        let expected = "Convergence is unknown: the run was killed; no key was read. \
                        It is unknown whether acknowledged writes were lost.";
        assert_eq!(words, expected);
    }

    #[test]
    fn intact_final_values_do_not_contradict_the_durability_check() {
        let mut data = synthetic::consistent();
        let violation = synthetic::stale_reads().findings.remove(0).finding;
        let summary = "2 of 9 writes lost".to_string();
        data.findings.push(synthetic::result(Finding {
            check: "durable".into(),
            summary,
            ..violation
        }));
        let words = in_words(&data).unwrap();
        assert!(words.starts_with("Durability is violated: 2 of 9 writes lost."), "{words}");
        assert!(!words.contains("No loss"), "{words}");
    }

    #[test]
    fn agreement_on_a_wrong_value_is_not_reported_as_no_loss() {
        let mut data = synthetic::consistent();
        let breach = Breach::Resurrected { key: "k1".into(), value: 1.into(), removed_by: 7 };
        data.convergence.as_mut().unwrap().breaches.push(breach);
        let words = in_words(&data).unwrap();
        let expected = "1 final value contradicts the acknowledged writes. All nodes agreed";
        assert!(words.starts_with(expected), "{words}");
    }

    #[test]
    fn what_is_gone_or_made_up_is_counted_even_where_the_rest_is_not_known() {
        let mut data = synthetic::lost_writes();
        let words = in_words(&data).unwrap();
        assert!(words.contains("3 acknowledged writes were lost. Nodes hold 1 value"), "{words}");
        data.convergence.as_mut().unwrap().phantoms.clear();
        let finding = data.findings.iter_mut().find(|it| it.role() == Role::Convergence);
        finding.unwrap().validity = Validity::Unknown { reason: "a limit".to_string() };
        let words = in_words(&data).unwrap();
        assert!(words.starts_with("3 acknowledged writes were lost. The nodes still"), "{words}");
    }
}
