//! "Did you mean": the known name nearest to what was written.

use strsim::osa_distance;

/// Words that others use, with ours.
const ALSO_CALLED: [(&str, &str); 14] = [
    ("leader", "primary"),
    ("master", "primary"),
    ("follower", "replica"),
    ("secondary", "replica"),
    ("slave", "replica"),
    ("standby", "replica"),
    ("any", "one"),
    ("random", "one"),
    ("get", "read"),
    ("put", "write"),
    ("set", "write"),
    ("update", "write"),
    ("compare-and-set", "cas"),
    ("compare-and-swap", "cas"),
];

/// The known name that a person most likely meant, if there is one.
pub fn nearest<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let word = word.to_lowercase();
    let known: Vec<&str> = known.into_iter().collect();
    let ours = ALSO_CALLED.iter().find(|(other, _)| *other == word).map(|(_, ours)| *ours);
    if let Some(name) = known.iter().find(|name| ours == Some(**name)) {
        return Some(name);
    }
    let allowed = (word.chars().count() / 3).clamp(1, 3);
    known
        .into_iter()
        .map(|name| (osa_distance(&word, name), name))
        .filter(|&(distance, name)| distance <= allowed && 2 * distance < name.chars().count())
        .min_by_key(|&(distance, _)| distance)
        .map(|(_, name)| name)
}

/// What would be accepted instead of an unknown name: the nearest one, then all of them.
pub fn instead_of<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    let known: Vec<&str> = known.into_iter().collect();
    let all = known.join(", ");
    match nearest(word, known.iter().copied()) {
        Some(name) => format!("did you mean `{name}`? Expected one of: {all}"),
        None if known.len() > 1 => format!("one of: {all}"),
        None => all,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_nearest_name_is_found_and_a_far_one_is_not() {
        let known = ["operations", "keys", "clients"];
        assert_eq!(nearest("operation", known), Some("operations"));
        assert_eq!(nearest("Kyes", known), Some("keys"));
        assert_eq!(nearest("nemesis", known), None);
        assert_eq!(nearest("n4", ["n1", "n2"]), None);
        assert_eq!(nearest("N1", ["n1", "n2"]), Some("n1"));
        assert_eq!(nearest("Leader", ["one", "primary"]), Some("primary"));
        assert_eq!(nearest("leader", ["readers", "n1"]), Some("readers"));
    }
}
