//! Adds suggestions to a driver's errors about its section.

use splitbrain_targets::Mistake;

use crate::compat::driver_errors::{missing_field, unknown_field};
use crate::support::names::{instead_of, nearest};

/// An unknown field gets the usual hint. The field that it stands for is then not reported as missing.
pub(super) fn with_hints(mistakes: &[Mistake]) -> Vec<Mistake> {
    let unknown = mistakes.iter().filter_map(unknown_field);
    let meant: Vec<(&[String], &str)> =
        unknown.filter_map(|(path, name, known)| Some((path, nearest(name, known)?))).collect();
    let is_consequence = |mistake: &Mistake| {
        missing_field(mistake).is_some_and(|name| meant.contains(&(&mistake.path[..], name)))
    };
    let hinted = |mistake: &Mistake| match unknown_field(mistake) {
        Some((_, name, known)) => Mistake { accepted: instead_of(name, known), ..mistake.clone() },
        None => mistake.clone(),
    };
    mistakes.iter().filter(|mistake| !is_consequence(mistake)).map(hinted).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use splitbrain_targets::{DriverError, make_driver};

    use super::*;

    fn hints(section: Value) -> Vec<String> {
        let Err(DriverError::Mistakes(mistakes)) =
            make_driver("http", &section, &Default::default())
        else {
            panic!("{section} is accepted")
        };
        with_hints(&mistakes).into_iter().map(|mistake| mistake.accepted).collect()
    }

    #[test]
    fn a_misspelt_field_is_one_error() {
        let read = json!({ "methd": "GET", "uri": "http://{ip}/{key}", "not_found": 404 });
        let hints = hints(json!({ "read": read }));
        let questions: Vec<&str> = hints.iter().filter_map(|it| it.split('?').next()).collect();
        assert_eq!(
            questions,
            ["did you mean `method`", "did you mean `missing`", "did you mean `url`"]
        );
    }

    #[test]
    fn json_in_a_string_body_is_one_error() {
        for body in
            [r#"{"value": {value}}"#, r#" { "a": { "b": "{value}" } }"#, r#"[{"v":{value}}]"#]
        {
            let write = json!({ "method": "PUT", "url": "http://{ip}/{key}", "body": body });
            let hints = hints(json!({ "write": write }));
            assert!(matches!(&hints[..], [hint] if hint.starts_with("use a map")), "{hints:?}");
        }
    }
}
