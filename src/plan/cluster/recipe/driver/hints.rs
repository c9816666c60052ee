//! Adds suggestions to a driver's errors about its section.

use splitbrain_support::names::{instead_of, nearest};

use crate::registry::{SectionMistake, missing_field, unknown_field};

/// An unknown field gets the usual hint. The field that it stands for is then not reported as missing.
/// Each error comes with the path of the field that it is about.
pub(super) fn with_hints(mistakes: &[SectionMistake]) -> Vec<(SectionMistake, Vec<String>)> {
    let unknown = mistakes.iter().filter_map(unknown_field);
    let meant: Vec<(&[String], &str)> =
        unknown.filter_map(|(path, name, known)| Some((path, nearest(name, known)?))).collect();
    let is_consequence = |mistake: &SectionMistake| {
        missing_field(mistake).is_some_and(|name| meant.contains(&(&mistake.path[..], name)))
    };
    let hinted = |mistake: &SectionMistake| match unknown_field(mistake) {
        Some((_, name, known)) => {
            SectionMistake { accepted: instead_of(name, known), ..mistake.clone() }
        }
        None => mistake.clone(),
    };
    mistakes
        .iter()
        .filter(|mistake| !is_consequence(mistake))
        .map(|it| (hinted(it), subject(it)))
        .collect()
}

/// For an unknown field, it is the one that was meant, or else the map around it.
fn subject(mistake: &SectionMistake) -> Vec<String> {
    let (path, field) = match unknown_field(mistake) {
        Some((path, name, known)) => (path, nearest(name, known)),
        None => (&mistake.path[..], missing_field(mistake)),
    };
    path.iter().cloned().chain(field.map(String::from)).collect()
}
