//! `--node`: a correct and a broken Maelstrom program for every workload.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use serde_json::Value;

use crate::manual::commands;
use crate::ordinary::Ordinary;
use crate::scene::Scene;
use crate::support::{Run, run_as, shows, splitbrain};

fn manual() -> &'static str {
    crate::manual::section(include_str!("../../../docs/your-store.md"), "## Maelstrom programs")
}

/// Writes the node of this kind as an executable file, and returns its path.
fn install(directory: &Path, name: &str, kind: &str) -> String {
    let path = directory.join(name);
    fs::write(&path, include_str!("node.py").replace("sys.argv[1]", &format!("{kind:?}"))).unwrap();
    fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
    path.to_str().unwrap().into()
}

fn run(scene: &Scene, workload: &str, kind: &str, more: &[&str]) -> Run {
    let node = install(scene.path(), &format!("it's {kind}"), kind);
    run_as(&scene.results(), [&[workload, "--node", &node], more].concat())
}

/// A broadcast workload with a short `settle`, which a broken node uses up.
fn short_broadcast(scene: &Scene, phase: &str) -> String {
    let workload = format!(
        "type: set\nclients: 1\nrate: 10/s\ntimeout: 5s\ncheck: [set-full, convergent]\n\
         phases: [{{ healthy: 1s }}, {phase}, {{ settle: 3s }}]"
    );
    scene.file("broadcast.yaml", &workload)
}

fn run_manual(commands: &[(&str, Option<&str>)]) {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    install(&user.home, "my-node", "broadcast");
    for (command, shown) in commands {
        let output = user.shell(command).output().unwrap();
        let is_as_shown = shows(&output.stdout, shown.unwrap_or_default());
        assert!(output.status.success() && is_as_shown, "{command}: {output:?}");
    }
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn an_ordinary_user_runs_the_first_command_of_the_manual() {
    run_manual(&commands(manual())[..1]);
}

#[test]
#[ignore = "long: make test-all"]
fn an_ordinary_user_runs_the_other_commands_of_the_manual() {
    run_manual(&commands(manual())[1..]);
}

#[test]
fn a_partition_loses_the_messages_that_are_sent_once() {
    let scene = Scene::new();
    let workload = short_broadcast(&scene, "{ partition: { isolate: n3 }, for: 2s }");
    let run = run(&scene, &workload, "broadcast-broken", &["--node-count", "3"]);
    assert_eq!((run.exit, &*run.finding("convergent")), (1, "invalid"), "{}", run.story());
    let history = fs::read_to_string(run.folder.join("history.jsonl")).unwrap();
    let events = history.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let adds = events.filter(|event| event["f"] == "add" && event["type"] == "ok").count();
    assert_eq!(run.verdict["messages"]["between_nodes"], 2 * adds);
    let page = fs::read_to_string(run.folder.join("report.html")).unwrap();
    assert!(page.contains("messages per operation"));

    let trace = fs::read_to_string(run.folder.join("messages.jsonl")).unwrap();
    let trace: Vec<Value> = trace.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(trace.len(), 2 * adds);
    // The final reads are an independent count of the messages that each node missed.
    for difference in run.verdict["replicas"]["differences"].as_array().unwrap() {
        let id = difference["node"].as_str().unwrap().replace("n3", "n0");
        let missed = trace.iter().filter(|it| it["dest"] == id && it["received"].is_null());
        assert_eq!(difference["missing"], missed.count(), "{id}");
    }
    for part in [
        "messages containing",
        "<span>n0</span>",
        "<code>broadcast(",
        "dropped in a partition",
        "n3 (n0)",
    ] {
        assert!(page.contains(part), "{part}: {}", run.story());
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_set_must_not_return_an_element_twice_that_was_added_twice() {
    for (kind, exit) in [("g-set", 0), ("g-set-as-list", 1)] {
        let scene = Scene::new();
        let run = run(&scene, "g-set", kind, &["--node-count", "1", "--time", "6s", "--seed", "1"]);
        let is_found = run.witness("set-full").starts_with("Duplicate element");
        assert_eq!((run.exit, is_found), (exit, exit == 1), "{}", run.story());
    }
}

#[test]
fn invalid_output_is_quoted_with_the_node() {
    let scene = Scene::new();
    let run = run(&scene, &short_broadcast(&scene, "{ healthy: 1s }"), "broadcast-noisy", &[]);
    let quote = run.witness("error-free");
    let node = quote.split(' ').next().unwrap();
    let has_reason = quote.contains("invalid output: not JSON");
    assert!(has_reason && quote.contains(&format!("`{node} got five`")), "{}", run.story());
    assert_eq!(run.exit, 1);
}

fn headline(run: &Run) -> String {
    run.verdict_file()["outcome"]["headline"].as_str().unwrap().into()
}

#[test]
fn a_program_that_expects_n0_gets_the_hint_in_the_headline() {
    let scene = Scene::new();
    let workload = short_broadcast(&scene, "{ healthy: 1s }");
    for (kind, exit) in [("broadcast-star", 1), ("broadcast-indexed", 255)] {
        let run = run(&scene, &workload, kind, &[]);
        let has_hint = headline(&run).contains("`--set first-id=n0`");
        assert!(run.exit == exit && has_hint, "{}", run.story());
    }
}

#[test]
fn a_crash_before_the_final_reads_shows_no_loss() {
    let scene = Scene::new();
    let run = run(&scene, &short_broadcast(&scene, "{ healthy: 9s }"), "broadcast-crashes", &[]);
    assert_eq!((run.exit, &*run.finding("set-full")), (1, "unknown"), "{}", run.story());
    let crash = "n3 crashed (exit code 4). Use `--set first-id=n0`";
    assert!(headline(&run).starts_with(crash), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn a_backlog_ends_the_run_and_is_named() {
    let scene = Scene::new();
    let workload = short_broadcast(&scene, "{ healthy: 60s }");
    let run = run(&scene, &workload, "broadcast-deaf", &["--set", "n=1"]);
    assert!(run.exit == 1 && headline(&run).contains("backlog above 128 MiB"), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn polls_name_several_keys() {
    let scene = Scene::new();
    for (kind, exit, log) in [("kafka-first-offset", 1, "invalid"), ("kafka-one-key", 0, "valid")] {
        let run = run(&scene, "kafka", kind, &["--set", "n=1", "--time", "6s"]);
        assert_eq!((run.exit, &*run.finding("log")), (exit, log), "{}", run.story());
    }
}

#[test]
#[ignore = "long: make test-all"]
fn large_messages_arrive_over_healthy_and_slow_links() {
    let scene = Scene::new();
    let workload = short_broadcast(&scene, "{ link: { delay: 50ms }, for: 2s }");
    let run = run(&scene, &workload, "broadcast-large", &[]);
    assert_eq!(run.exit, 0, "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn invalid_responses_and_wrong_error_codes_fail() {
    let scene = Scene::new();
    let broadcast = short_broadcast(&scene, "{ healthy: 1s }");
    for (workload, kind, check, evidence) in [
        (&*broadcast, "broadcast-wrong-field", "error-free", "`messages` is missing"),
        (&*broadcast, "kafka", "", "no handler for topology"),
        ("kafka", "kafka-commits-ahead", "error-free", "no client committed an offset above"),
        ("lin-kv", "lin-kv-definite", "linearizable", "fail"),
    ] {
        let run = run(&scene, workload, kind, &["--set", "nemesis=none", "--time", "6s"]);
        let (exit, said) = match check {
            "" => (255, run.stderr.clone()),
            check => (1, run.witness(check)),
        };
        assert!(run.exit == exit && said.contains(evidence), "{kind}: {}", run.story());
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_limit_on_availability_is_decided_for_ids() {
    let scene = Scene::new();
    for (kind, exit) in [("unique-ids", 0), ("unique-ids-sequencer", 1)] {
        let run =
            run(&scene, "unique-ids", kind, &["--set", "episode=1", "--expect", "available>=100%"]);
        assert_eq!(run.exit, exit, "{}", run.story());
    }
}

/// The challenges of the manual, as arguments of `splitbrain run`.
fn challenges() -> Vec<String> {
    let lines = manual().replace("\\\n", "").replace('\'', "");
    lines.lines().filter_map(|line| Some(line.strip_prefix("splitbrain run ")?.into())).collect()
}

#[test]
fn every_challenge_of_the_manual_can_be_planned() {
    assert_eq!(challenges().len(), 13);
    for challenge in challenges() {
        let arguments = challenge.replace("./my-node", "cat");
        let output = splitbrain().arg("plan").args(arguments.split_whitespace()).output().unwrap();
        assert!(output.status.success(), "{challenge}: {output:?}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn the_limits_of_efficient_broadcast_hold_on_25_nodes_unless_the_hub_is_slow() {
    let scene = Scene::new();
    let script = scene.file("node.py", include_str!("node.py"));
    let challenge = challenges().into_iter().find(|it| it.contains("messages-per-op<30")).unwrap();
    for (kind, exit) in [("broadcast-hub", 0), ("broadcast-hub-slow", 1)] {
        let node = format!("python3 {script} {kind}");
        let arguments =
            challenge.split_whitespace().map(|it| if it == "./my-node" { &*node } else { it });
        let run = run_as(&scene.results(), arguments);
        assert_eq!((run.exit, &*run.finding("set-full")), (exit, "valid"), "{}", run.story());
        assert!(exit == 0 || headline(&run).contains("propagation-"), "{}", run.story());
    }
}

/// One test per workload: the correct node passes, and the broken one violates this check.
macro_rules! pairs {
    ($($test:ident: $workload:literal, $check:literal;)*) => {$(
        #[test]
        #[ignore = "long: make test-all"]
        fn $test() {
            let (scene, short) = (Scene::new(), ["--time", "8s"]);
            let correct = run(&scene, $workload, $workload, &short);
            assert_eq!(correct.exit, 0, "{}", correct.story());
            let broken = run(&scene, $workload, concat!($workload, "-broken"), &short);
            assert_eq!((broken.exit, &*broken.finding($check)), (1, "invalid"), "{}", broken.story());
        }
    )*};
}

pairs! {
    pair_of_echo: "echo", "echo";
    pair_of_lin_kv: "lin-kv", "linearizable";
    pair_of_broadcast: "broadcast", "convergent";
    pair_of_g_set: "g-set", "convergent";
    pair_of_g_counter: "g-counter", "eventual-counter";
    pair_of_pn_counter: "pn-counter", "eventual-counter";
    pair_of_unique_ids: "unique-ids", "unique-ids";
    pair_of_kafka: "kafka", "log";
    pair_of_txn_list_append: "txn-list-append", "strict-serializable";
    pair_of_txn_rw_register: "txn-rw-register", "strict-serializable";
}

#[test]
#[ignore = "long: make test-all"]
fn an_audit_gives_each_episode_its_own_cluster() {
    let scene = Scene::new();
    let node = install(scene.path(), "node", "broadcast-broken");
    let output = splitbrain()
        .args(["audit", "broadcast", "--node", &node, "--only", "process", "--json", "--results"])
        .arg(scene.results())
        .output()
        .unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    let card: Value = serde_json::from_slice(&output.stdout).unwrap();
    let (pause, kill) = (&card["schedules"][0], &card["schedules"][1]);
    assert_eq!(
        (&pause["run"]["checks"], &pause["run"]["episodes"]),
        (&"invalid".into(), &3.into())
    );
    assert_eq!(kill["cause"], "unsupported");
    for episode in ["episode-1", "episode-2", "episode-3"] {
        let run = format!("audit-node/latest/{episode}/pause-leader-node/latest/history.jsonl");
        assert!(scene.results().join(run).is_file(), "{episode}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_hunt_with_a_command_fails_only_with_it() {
    let scene = Scene::new();
    let node = install(scene.path(), "node", "lin-kv");
    let connect = "curl -s -m 0.2 --noproxy '*' $SPLITBRAIN_N1_HOST:1";
    // The closed port refuses connections (exit code 7), unless a fault drops the packets.
    let hunt = |workload: &[&str], check: &str| {
        let test = format!("until [ -e $SPLITBRAIN_DONE ]; do {connect}; {check}; sleep 0.1; done");
        let mut command = splitbrain();
        command.arg("hunt").args(workload).args(["--node", &node, "--for", "1ms", "--no-shrink"]);
        command.args(["--seed", "1", "--", "sh", "-c", &test]);
        command.current_dir(scene.path()).output().unwrap()
    };
    let drawn = hunt(&[], "true");
    assert_eq!(drawn.status.code(), Some(0), "{drawn:?}");
    assert!(String::from_utf8_lossy(&drawn.stderr).contains("must implement `lin-kv`"));
    let workload = "type: register\nclients: 0\nphases: [{ healthy: 1s }, \
                    { partition: { between: [[clients], [n1]] }, for: 1s }, { healthy: 1s }]";
    let failed = hunt(&[&scene.file("w.yaml", workload)], "[ $? = 7 ] || exit 3");
    assert_eq!(failed.status.code(), Some(1), "{failed:?}");
    scene.assert_nothing_is_left();
}
