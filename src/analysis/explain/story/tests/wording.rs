//! A step says no more than the record shows. Times are in seconds.

use splitbrain_checkers::transactions::LIST_APPEND;

use super::*;

impl Scene {
    fn in_seconds(operations: &str) -> Scene {
        Scene::in_units(operations, SECOND)
    }

    /// With a driver that may send a request to any node.
    fn routed(mut self) -> Scene {
        self.0.plan.target.driver = Some("postgres".into());
        self
    }

    fn last_text(&self) -> String {
        self.texts().pop().unwrap()
    }
}

#[test]
fn an_unknown_server_is_neither_named_nor_drawn() {
    let scene =
        || Scene::of("2 write 1 50..51; 3 read -> nil 300..301").fault("kill", ALL, 100..110);
    let has_values = |story: &Story| {
        story.steps.iter().flat_map(|it| &it.cluster.nodes).any(|it| it.value.is_some())
    };
    let (direct, routed) = (scene().loses(0).story(), scene().routed().loses(0).story());
    assert_eq!(direct.steps[0].event.text, "n2 acknowledged w(1) on x");
    assert_eq!(routed.steps[0].event.text, "a client of n2 completed w(1) on x");
    assert!(has_values(&direct) && !has_values(&routed));
    assert!(routed.steps[0].event.nodes.is_empty());
}

#[test]
fn a_count_is_not_drawn_after_a_later_add() {
    let operations = "1 read -> 0 10..11; 1 add 1 20..21; 2 read -> 2 30..31";
    let step = Scene::of(operations).violates("convergent", &[1, 2]).story().steps.pop().unwrap();
    let values = Vec::from_iter(step.cluster.nodes.iter().map(|it| it.value.as_deref()));
    assert_eq!(values, [None, Some("2"), None]);
}

#[test]
fn a_slow_stop_precedes_the_election_that_it_caused() {
    let mut scene = Scene::of(GONE).fault("stop", &["n1"], 100..200).failover(105).loses(0);
    scene.0.cluster.faults[0].began = Time(150);
    let steps = scene.story().steps;
    let position = |kind| steps.iter().position(|it| it.event.kind == kind).unwrap();
    let stop = &steps[position(EventKind::Fault)];
    assert_eq!((stop.event.time, stop.cluster.nodes[0].state), (Time(100), Liveness::Down));
    assert!(position(EventKind::Fault) < position(EventKind::Leader), "{steps:#?}");
}

#[test]
fn a_proof_is_whole_or_left_out() {
    let last = |edges: usize| {
        let edge = "T1 precedes T2, because T1 read key k5 without T2's append of 387. ";
        let scene = Scene::of("1 add 1 10..11; 2 read -> 0 20..21").violates("convergent", &[0, 1]);
        let text =
            scene.explains(&format!("{}This is a cycle.", edge.repeat(edges)), None).last_text();
        (text.matches("precedes").count(), text.contains("This is a cycle"))
    };
    assert_eq!([2, 4, 8, 12].map(last), [(2, true), (4, true), (8, true), (0, false)]);
}

#[test]
fn write_skew_is_named_and_has_only_its_own_steps() {
    let operations = "1 txn [[append k6 1] [r k5 nil] [append k8 2]] -> [[append k6 1] [r k5 []] [append k8 2]] 10..20
                      2 txn [[r k8 nil] [r k55 nil] [append k5 3]] -> [[r k8 []] [r k55 []] [append k5 3]] 11..21";
    let mut scene = Scene::of(operations).violates("convergent", &[0, 1]).fault("kill", ALL, 1..2);
    scene.0.findings[0].finding.validity =
        LIST_APPEND.run(&scene.0.history, &Default::default()).validity;
    assert_eq!(scene.story().title(), "How it happened: write skew");
    let texts = scene.texts().join("\n");
    for step in [
        "T1, which read [] from k5 and appended 2 to k8",
        "T2, which read [] from k8 and appended 3 to k5",
    ] {
        assert!(texts.contains(step), "{texts}");
    }
}

#[test]
fn a_divergence_says_whether_it_lasted() {
    let last = |later: &str| {
        let operations = format!(
            "1 write 1 10..11; 1 write 2 20..21; 2 replica-read -> 2 38..39
             1 replica-read -> 2 40..41; 3 replica-read -> 1 40..41; {later}"
        );
        let mut scene = Scene::in_seconds(&operations).violates("convergent", &[3, 4]);
        scene.0.findings[0].anomaly = Some(Anomaly::Divergence);
        scene.last_text()
    };
    let again = |value| {
        format!(
            "1 replica-read -> 2 90..91; 2 replica-read -> 2 90..91; 3 replica-read -> {value} 90..91"
        )
    };
    let start = "the replicas still differed on x: n1 and n2 held 2, n3 held 1";
    assert_eq!(last(&again(2)), format!("{start}. They agreed on it by 91.0 s"));
    assert_eq!(
        last(&again(1)),
        format!("{start}. None had changed for 49 s when they were last read")
    );
    assert_eq!(last(""), format!("{start}. No later read shows them in agreement"));
    let repaired = last(&format!("1 write 2 60..61; {}", again(2)));
    assert!(repaired.ends_with("by 91.0 s, after another write"), "{repaired}");
}

#[test]
fn a_stale_read_at_an_isolated_node_says_so() {
    let title = "How it happened: an isolated node served old data";
    assert_eq!(Scene::of(STALE_AT_N1).partition().failover(110).story().title(), title);
    let healed = Scene::of(&STALE_AT_N1.replace("150..151", "250..251")).partition();
    assert_eq!(healed.story().title(), "How it happened");
}

#[test]
fn the_writes_of_an_isolated_leader_are_counted() {
    let operations = "1 write@y 1 105..106; 1 write 1 110..111; 2 read -> nil 150..151";
    let texts = Scene::of(operations).partition().failover(115).texts();
    let step = "n1 acknowledged w(1) on x, one of its 2 writes while cut off from the majority";
    assert!(texts.iter().any(|it| it == step), "{texts:#?}");
    let leaderless = Scene::of(operations).partition().texts();
    assert!(leaderless.iter().all(|it| !it.contains("majority")), "{leaderless:#?}");
}

#[test]
fn a_command_that_fails_at_once_is_not_called_a_violation_without_faults() {
    let name =
        crate::judge::checks::CHECKS.iter().find(|it| it.role == Role::Command).unwrap().name;
    let story = Scene::of(GONE).violates(name, &[]).story();
    assert_eq!(story.title(), "How it happened: the command failed before any fault");
}
