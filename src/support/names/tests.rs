use super::*;

#[test]
fn the_nearest_name_is_found_and_a_far_one_is_not() {
    let known = ["operations", "keys", "clients"];
    assert_eq!(nearest("operation", known), Some("operations"));
    assert_eq!(nearest("Kyes", known), Some("keys"));
    assert_eq!(nearest("ipp", ["ip2", "ip"]), Some("ip"));
    assert_eq!(nearest("nemesis", known), None);
    assert_eq!(nearest("n4", ["n1", "n2"]), None);
    assert_eq!(nearest("N1", ["n1", "n2"]), Some("n1"));
    assert_eq!(nearest("Leader", ["one", "primary"]), Some("primary"));
    assert_eq!(nearest("leader", ["readers", "n1"]), Some("readers"));
}

#[test]
fn an_opposite_or_another_number_is_never_suggested() {
    for (one, other) in [
        ("sync", "async"),
        ("syncronous", "asynchronous"),
        ("read-uncommitted", "read-committed"),
        ("unavailable", "available"),
        ("inconsistent", "consistent"),
        ("no-partition", "partition"),
        ("non-repeatable-read", "repeatable-read"),
        ("majority", "minority"),
        ("max-replicas", "min-replicas"),
        ("10000", "1000"),
        ("any-2", "any-1"),
        ("-1", "1"),
    ] {
        assert_eq!(nearest(one, [other]), None, "{one}");
        assert_eq!(nearest(other, [one]), None, "{other}");
    }
    let levels = ["read-committed", "read-uncommitted"];
    assert_eq!(nearest("read-uncomitted", levels), Some("read-uncommitted"));
    assert_eq!(nearest("read-comitted", levels), Some("read-committed"));
}

#[test]
fn other_spellings_and_abbreviations_are_found() {
    let known = ["depends-on", "linearizable", "reads-back", "writes-back"];
    for word in ["depends_on", "dependsOn", ":depends-on", "DEPENDS ON", "depend"] {
        assert_eq!(nearest(word, known), Some("depends-on"), "{word}");
    }
    assert_eq!(hint("back", &known).unwrap(), "did you mean `reads-back` or `writes-back`?");
    assert_eq!(hint("li", &known), None);
}

#[test]
fn a_suggestion_replaces_a_long_list_but_not_a_short_one() {
    let short = ["read", "write"];
    assert_eq!(instead_of("get", short), "did you mean `read`? Expected one of: read, write");
    assert_eq!(instead_of("scan", short), "one of: read, write");
    assert_eq!(instead_of("get", short.repeat(10)), "did you mean `read`?");
}
