//! From a failure to its remedy, and on to the comparison, by the printed lines alone.

use std::collections::BTreeMap;
use std::panic::catch_unwind;

use serde_json::{Value, json};
use splitbrain_targets::TARGETS;

use crate::scene::Scene;
use crate::support::{Run, is_skipped, splitbrain};

/// Runs the program in the scene's directory, with the output that a user sees.
fn as_user(scene: &Scene, arguments: &[String]) -> Run {
    let mut command = splitbrain();
    command.current_dir(scene.path()).env_remove("SPLITBRAIN_DETAIL").args(arguments);
    let run = Run::of(&command.output().unwrap(), &scene.results());
    println!("$ splitbrain {}\n{}{}", arguments.join(" "), run.stderr, run.stdout);
    run
}

fn words(line: &str) -> Vec<String> {
    shlex::split(line).unwrap()
}

fn labelled<'a>(run: &'a Run, label: &str) -> Option<&'a str> {
    run.stdout.lines().find_map(|line| line.strip_prefix(&format!("{label:11}")))
}

/// Runs the command of the line `next`. Returns the run, and what it printed after its outcome.
fn follow(scene: &Scene, failed: &Run) -> (Run, String) {
    let command = labelled(failed, "next").expect("a line `next`");
    let replay = as_user(scene, &words(command)[1..]);
    assert_ne!(replay.folder, failed.folder);
    let is_outcome =
        |line: &&str| ["PASS", "FAIL", "UNKNOWN"].iter().any(|it| line.starts_with(it));
    let comparison = replay.stdout.lines().skip_while(|line| !is_outcome(line)).skip(1);
    let comparison = Vec::from_iter(comparison).join("\n");
    (replay, comparison)
}

const OWN_TARGET: &str = r#"
extends: reference
options:
  store:
    syntax: flags
    read-back: "printf 'replication={mode}\nnode={node}\nother=1\n'"
record: { store: [replication, node, missing], clients: [mode] }
remedies:
  - { symptom: lost-writes, behaviour: A failover loses writes, source: README.md, setting: mode,
      from: failover-async, to: majority, effect: prevents, price: a minority refuses writes }
"#;

#[test]
#[ignore = "long: make test-all"]
fn a_users_recipe_records_its_settings_and_leads_to_the_comparison() {
    let scene = Scene::new();
    scene.file("store.yaml", OWN_TARGET);
    scene.file("w.yaml", &isolating("lost-writes", "leader", 6).to_string());
    let failed =
        as_user(&scene, &words("run w.yaml --target store.yaml --set mode=failover-async"));
    assert_eq!(failed.exit, 1);
    assert_eq!(
        labelled(&failed, "fix"),
        Some(
            "`mode` is `failover-async`; `majority` prevents such a loss. The price: a \
             minority refuses writes."
        )
    );
    let recorded = json!({
        "replication": "failover-async", "node": "n1 on n1, n2 on n2, n3 on n3", "mode": "failover-async",
    });
    assert_eq!(failed.json("summary.json")["recorded_settings"], recorded);
    let page = std::fs::read_to_string(failed.folder.join("report.html")).unwrap();
    assert!(page.contains("replication=failover-async") && page.contains("--set mode=majority"));

    // A replay needs only the target's file.
    std::fs::remove_file(scene.path().join("w.yaml")).unwrap();
    let (replay, comparison) = follow(&scene, &failed);
    assert_eq!(replay.json("summary.json")["recorded_settings"]["replication"], "majority");
    assert_eq!(replay.finding("durable"), "valid");
    assert_eq!(labelled(&replay, "fix").filter(|it| it.contains("The price")), None);
    assert!(comparison.contains("failover-async") && comparison.contains("majority"));
    scene.assert_nothing_is_left();
}

/// The check that a symptom violates.
fn check_of(remedy: &Value) -> &str {
    match first(&remedy["symptom"]) {
        "lost-writes" | "conflicts" => "durable",
        "stale-reads" => "linearizable",
        "divergence" => "convergent",
        "anomalies" => remedy["reaches"].as_str().unwrap_or("serializable"),
        other => panic!("no pair of runs is defined for `{other}`"),
    }
}

/// Isolates a node for this many seconds.
fn isolating(symptom: &str, node: &str, seconds: u64) -> Value {
    let mut workload = match symptom {
        "stale-reads" => json!({ "type": "register", "operations": { "read": 1, "write": 1 } }),
        _ => json!({ "type": "set", "operations": { "add": 1 } }),
    };
    workload["check"] = json!([check_of(&json!({ "symptom": symptom }))]);
    let partition = json!({ "partition": { "isolate": node }, "for": format!("{seconds}s") });
    workload["phases"] =
        json!([{ "healthy": "3s" }, partition, { "healthy": "8s" }, { "settle": "30s" }]);
    (workload["keys"], workload["clients"], workload["rate"]) = (6.into(), 2.into(), "5/s".into());
    workload
}

/// Writes each key once, so that every loss is visible, and then injects the fault. Replicas may keep what their
/// primary loses, which only `convergent` reports.
fn crashing(fault: &str, nodes: &str) -> Value {
    // A run that has lost writes waits for them until the deadline.
    let settle = if nodes == "all" { "45s" } else { "12s" };
    json!({
        "type": "register", "adapt": true, "operations": { "read": 1, "write": 9 }, "keys": 50,
        "writes-per-key": 1, "clients": 2, "rate": "30/s", "check": ["durable", "convergent"],
        "phases": [{ "healthy": "4s" }, { fault: nodes, "for": "1s" }, { "healthy": "8s" }, { "settle": settle }],
    })
}

fn contending(level: &str) -> Value {
    json!({
        "type": "list-append", "keys": 4, "writes-per-key": 32, "clients": 3,
        "check": [{ "isolation": level }], "phases": [{ "healthy": "15s" }, { "settle": "10s" }],
    })
}

/// The entries that no derived workload provokes, by target and `from`, each with a built-in workload that does.
const SCHEDULES: [(&str, &str, &str); 7] = [
    ("kafka", "1", "log"),
    ("kafka", "true", "findings/unclean-election"),
    ("rabbitmq", "mirrored", "findings/confirmed-messages"),
    ("rabbitmq", "false", "findings/confirmed-messages"),
    ("unbound", "own", "cache"),
    ("varnish", "true", "cache"),
    ("reference", "quorum", "demo-without-cas"),
];

/// A workload that shows the entry's symptom.
fn workload(target: &str, recipe: &Value, remedy: &Value) -> Value {
    let symptom = first(&remedy["symptom"]);
    if symptom == "anomalies" {
        return contending(check_of(remedy));
    }
    if !remedy["faults"].is_null() {
        let needs_all = remedy["at"] == "all-nodes" || recipe["failover"] != false;
        let nodes = if needs_all { "all" } else { "leader" };
        let mut workload = crashing(first(&remedy["faults"]), nodes);
        if target == "kafka" {
            (workload["type"], workload["operations"]) =
                ("log".into(), json!({ "send": 4, "poll": 1 }));
            (workload["keys"], workload["writes-per-key"]) = (1.into(), 100_000.into());
            workload["check"] = json!(["durable"]);
        }
        return workload;
    }
    let allowance: u64 =
        first(&recipe["failover-allowance"]).trim_end_matches('s').parse().unwrap();
    // These entries are about a follower, or about stores without a leader.
    let is_of_leader = remedy["at"] == "replaced-leader"
        || !["stale-reads", "conflicts"].contains(&symptom)
        || ["mongodb", "etcd"].contains(&target);
    let mut workload = match (is_of_leader, remedy["at"] == "replica") {
        (true, _) => isolating(symptom, "leader", allowance + 6),
        (false, true) => isolating(symptom, "follower", 6),
        (false, false) => isolating(symptom, "one", 6),
    };
    if symptom == "stale-reads" && !is_of_leader {
        (workload["keys"], workload["rate"]) = (2.into(), "20/s".into());
    } else if recipe["sharded"] == true {
        // Most clients of the isolated node wait for other shards, until it stops serving its own.
        (workload["keys"], workload["clients"], workload["rate"]) =
            (30.into(), 12.into(), "1/s".into());
    }
    workload
}

/// How many operations `f` the isolated node acknowledged while it was isolated, from the history. It is what a
/// failover loses, or what may be stale. The same number is the availability that a remedy gives up.
fn served_in_isolation(run: &Run, f: &str) -> usize {
    let partition = &run.partitions()[0];
    let sides = partition["components"].as_array().unwrap();
    let node = &sides.iter().min_by_key(|side| side.as_array().unwrap().len()).unwrap()[0];
    let [from, to] = ["began", "heal_commanded"].map(|it| partition[it].as_u64().unwrap());
    let (mut invoked, mut served) = (BTreeMap::new(), 0);
    for event in run.lines("history.jsonl").iter().filter(|it| it["node"] == *node && it["f"] == f)
    {
        let (process, time) = (event["process"].to_string(), event["time"].as_u64().unwrap());
        if event["type"] == "invoke" {
            invoked.insert(process, time);
        } else if event["type"] == "ok" && from < invoked[&process] && time < to {
            served += 1;
        }
    }
    served
}

fn first(value: &Value) -> &str {
    value.as_str().or(value[0].as_str()).unwrap()
}

/// The flag that gives the entry's setting or option the value of `field`. A version goes to the target's name.
fn assignment(remedy: &Value, field: &str) -> String {
    match (remedy["setting"].as_str(), remedy["option"].as_str()) {
        (Some("@version"), _) => format!("@{}", first(&remedy[field])),
        (Some(setting), _) => format!(" --set {setting}={}", first(&remedy[field])),
        (_, Some(option)) => format!(" --config {option}={}", first(&remedy[field])),
        (None, None) => String::new(),
    }
}

/// The target and the flags with which this entry is the first that applies.
fn configuration(target: &str, remedies: &[Value], index: usize) -> String {
    let remedy = &remedies[index];
    let name = |it: &Value| it["setting"].as_str().or(it["option"].as_str()).map(String::from);
    let when = remedy["when"].as_object().into_iter().flatten();
    let is_rival = |it: &&Value| {
        let is_alike = ["symptom", "faults", "at"].iter().all(|field| it[field] == remedy[field]);
        // A loss would be reported before the stale reads.
        let hides = it["symptom"] == "lost-writes" && it["faults"].is_null();
        (is_alike || it["setting"] == "@version" || hides && remedy["at"] == "replaced-leader")
            && name(it) != name(remedy)
            && when.clone().all(|(setting, _)| Some(setting) != name(it).as_ref())
    };
    let mut flags =
        Vec::from_iter(remedies[..index].iter().filter(is_rival).map(|it| assignment(it, "to")));
    flags.extend(when.clone().map(|(setting, value)| format!(" --set {setting}={}", first(value))));
    flags.push(assignment(remedy, "from"));
    flags.sort_by_key(|it| !it.starts_with('@'));
    flags.dedup();
    format!("{target}{}", flags.concat())
}

/// A run with the value that allows the symptom, and the replay that it proposes.
fn check_pair(target: &str, recipe: &Value, index: usize) {
    let (scene, remedies) = (Scene::new(), recipe["remedies"].as_array().unwrap());
    let (remedy, symptom) = (&remedies[index], first(&remedies[index]["symptom"]));
    let schedule = SCHEDULES.iter().find(|it| it.0 == target && remedy["from"] == it.1);
    if schedule.is_none() {
        scene.file("w.yaml", &workload(target, recipe, remedy).to_string());
    }
    let file = schedule.map_or("w.yaml", |it| it.2);
    let mut arguments = words(&format!("run {file} -t {}", configuration(target, remedies, index)));
    if symptom == "stale-reads" && schedule.is_none() {
        // An isolated node may stop serving at once, but a distant one lags all the time.
        arguments.extend(words("--latency 20ms"));
    }
    let names_it = |run: &Run| {
        let text = run.json("summary.json")["remedy"]["text"].as_str().map(String::from);
        text.is_some_and(|it| it.contains(first(&remedy["behaviour"])))
    };
    // These depend on a race.
    let is_rare = symptom == "divergence" || remedy["at"] == "replaced-leader";
    let mut runs = (0..if is_rare { 5 } else { 2 }).map(|_| as_user(&scene, &arguments));
    let failed = runs.find(names_it).expect("a run that names the entry");
    assert_eq!(failed.exit, 1);
    if remedy["to"].is_null() {
        assert_eq!(labelled(&failed, "next"), None);
        return scene.assert_nothing_is_left();
    }
    let advice = &failed.json("summary.json")["remedy"];
    assert_eq!(advice["current"], first(&remedy["from"]));

    let (replay, comparison) = follow(&scene, &failed);
    let (name, summary) = (first(&advice["setting"]), replay.json("summary.json"));
    // The table has the server's spelling.
    let has = |name: &str| comparison.replace('_', "-").contains(&name.replace('_', "-"));
    assert!(has(name) || remedy["setting"].as_str().is_some_and(has));
    let is_bounded = remedy["effect"] == "bounds";
    match symptom {
        "divergence" => {
            assert_eq!(summary["scope"]["version"], remedy["to"]);
            assert_eq!(summary["replicas"]["agree"], true);
            assert!(comparison.contains("diverged") && comparison.contains("converged"));
        }
        // A dequeue without a response leaves the other checks of a queue undecided.
        _ if target == "rabbitmq" => assert_eq!(replay.finding("durable"), "valid"),
        _ if schedule.is_some() || !remedy["faults"].is_null() => assert_eq!(replay.exit, 0),
        _ => {
            let findings = [&failed, &replay].map(|it| it.finding(check_of(remedy)));
            assert_eq!(findings, ["invalid", if is_bounded { "invalid" } else { "valid" }]);
        }
    }
    if symptom == "lost-writes" && remedy["faults"].is_null() && schedule.is_none() {
        let [before, after] = [&failed, &replay].map(|run| served_in_isolation(run, "add"));
        println!("{target}, {name}: the isolated node served {before} and then {after}");
        assert!(2 * after < before && (after > 0) == is_bounded);
    }
    scene.assert_nothing_is_left();
}

/// `SPLITBRAIN_TARGETS=patroni,postgres:2` selects recipes, or one entry by its position from 1.
#[test]
#[ignore = "long: make test-all"]
fn every_built_in_remedy_is_backed_by_a_pair_of_runs() {
    let selected = std::env::var("SPLITBRAIN_TARGETS").ok();
    let is_selected = |names: [&str; 2]| {
        selected.as_ref().is_none_or(|it| it.split(',').any(|it| names.contains(&it)))
    };
    let (mut pairs, mut failures) = (0, Vec::new());
    for target in TARGETS.iter().filter(|it| it.recipe.contains("\nremedies:")) {
        let recipe: Value = serde_yaml::from_str(target.recipe).unwrap();
        for (index, remedy) in recipe["remedies"].as_array().unwrap().iter().enumerate() {
            let entry = format!("{}:{}", target.name, index + 1);
            let has_pair = !remedy["symptom"].is_null() && is_selected([target.name, &entry]);
            if !has_pair || is_skipped(target.name) {
                continue;
            }
            // One refuted entry must not hide the results of the others.
            let holds = catch_unwind(|| check_pair(target.name, &recipe, index)).is_ok();
            println!("{entry} {}", if holds { "holds" } else { "is not confirmed" });
            failures.extend((!holds).then_some(entry));
            pairs += 1;
        }
    }
    assert_eq!(failures, [""; 0]);
    assert!(pairs > 0 || selected.is_some());
}
