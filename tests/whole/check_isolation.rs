//! `splitbrain check` on transactions: session levels and Plume's text format.

use crate::plan::say;
use crate::scene::Scene;

/// Session 0 writes two keys. Session 1 sees only the second write.
const OUT_OF_ORDER: &str = "w(5,1,0,0)\nw(6,1,0,1)\nr(6,1,1,2)\nr(5,0,1,2)\nw(7,1,2,3)\n";

#[test]
fn session_order_counts_only_at_the_session_levels() {
    let scene = Scene::new();
    let file = scene.file("history.txt", OUT_OF_ORDER);
    let check = |file: &str, level: &str, more: &[&str]| {
        say(&[&["check", file, "--model", "rw-register", "--isolation", level], more].concat())
    };
    let causal = check(&file, "causal", &["--initial", "0"]);
    assert_eq!(causal.exit, 0, "{}{}", causal.stdout, causal.stderr);
    assert!(causal.stdout.contains("ignoring session order"), "{}", causal.stdout);
    assert!(causal.stdout.contains("--isolation strong-session-causal"), "{}", causal.stdout);
    assert_eq!(check(&file, "strong-session-read-atomic", &[]).exit, 0);

    let part = scene.file("part.txt", "");
    let session = check(&file, "strong-session-causal", &["--initial", "0", "--shrink", &part]);
    assert_eq!(session.exit, 1, "{}{}", session.stdout, session.stderr);
    for expected in ["invalid: strong-session-causal", "line  process", "3 of 4 operations"] {
        assert!(session.stdout.contains(expected), "{expected} in {}", session.stdout);
    }
    assert_eq!(check(&part, "strong-session-causal", &[]).exit, 1);
    assert!(say(&["list", "checkers"]).stdout.contains("\nstrong-session-causal"));
}

#[test]
fn the_fast_path_prints_what_the_general_path_prints() {
    let scene = Scene::new();
    let text = format!("{OUT_OF_ORDER}w(7,2,0,-1)\n");
    let fast = scene.file("fast.txt", &text);
    // The fast path looks only at the first few kilobytes for the format.
    let general = scene.file("general.txt", &("\n".repeat(10_000) + &text));
    for more in [&["--isolation", "causal"][..], &["--json"]] {
        let check = |file: &str| say(&[&["check", file, "--model", "rw-register"], more].concat());
        let (fast, general) = (check(&fast), check(&general));
        assert_eq!((fast.exit, fast.stdout), (0, general.stdout));
    }
    let strict =
        say(&["check", &fast, "--model", "rw-register", "--isolation", "strict-serializable"]);
    assert_eq!(strict.exit, 1, "{}", strict.stdout);
}
