//! `up --web` in Chromium, with real mouse clicks.

pub mod tab;

use std::net::{TcpListener, TcpStream};

use nix::sys::signal::Signal;
use serde_json::{Value, json};

use crate::manual::commands;
use crate::ordinary::Ordinary;
use crate::scene::{Scene, Started, events, eventually, text};
use tab::Tab;

const LATEST: &str = "#manual > li";

fn url(up: &mut Started) -> String {
    up.until("the cluster is up", |up| up.stdout().contains("Press Ctrl-C"));
    up.stdout().lines().find_map(|line| line.strip_prefix("Live page: ")).unwrap().into()
}

/// The leader and a follower.
fn roles(tab: &mut Tab) -> (String, String) {
    tab.wait_for("[data-state=leader]", "leader");
    (tab.text("[data-state=leader] .name"), tab.text("[data-state=up] .name"))
}

fn choose(tab: &mut Tab, node: &str, action: &str) {
    tab.click(&format!("[data-node={node}] .disc"), "");
    tab.click("#menu button", action);
}

/// Repeats an operation until it has this result, and returns its entry. A heal may cause an election.
fn operate_until(tab: &mut Tab, action: &str, node: &str, result: &str) -> String {
    let id = format!("document.querySelector('{LATEST}')?.dataset.id");
    eventually(result, || {
        let before = tab.evaluate(&id);
        tab.click(&format!("[data-{action}={node}]"), "");
        eventually("the operation's entry", || tab.evaluate(&id) != before);
        tab.text(LATEST).contains(result)
    });
    tab.text(LATEST)
}

/// Returns the value that was acknowledged.
fn write(tab: &mut Tab, node: &str) -> String {
    operate_until(tab, "write", node, " ok").split(' ').nth_back(1).unwrap().into()
}

/// The response to an action that the page has no button for.
fn post(tab: &mut Tab, action: Value) -> Value {
    let body = action.to_string();
    tab.evaluate(&format!(
        "fetch('action', {{ method: 'POST', body: {body:?} }}).then((response) => response.json())"
    ))
}

#[test]
#[ignore = "long: make test-all"]
fn an_ordinary_user_shows_a_stale_read_as_in_the_manual() {
    let scene = Scene::new();
    let user = Ordinary::in_scene(&scene);
    let mut commands = commands(include_str!("../../docs/faults.md")).into_iter();
    let (command, _) = commands.find(|(command, _)| command.contains("--web")).unwrap();
    let mut up = scene.start_as(user.shell(&format!("exec {command}")));
    let url = url(&mut up);
    let tab = &mut Tab::open(&url);
    let (leader, follower) = roles(tab);
    let old = write(tab, &leader);
    operate_until(tab, "read", &follower, &format!("x → {old} ok"));
    choose(tab, &follower, "Isolate");
    tab.wait_for("#partition", "No packet passes");
    let new = write(tab, &leader);
    for _ in 0..2 {
        let flagged = operate_until(tab, "read", &follower, "stale read");
        for step in [format!("x = {old}"), format!("x = {new}"), format!("Stale read: r -> {old}")]
        {
            assert!(flagged.contains(&step), "{flagged}");
        }
    }
    tab.wait_for("#consistency", "Violated at");
    tab.wait_for("#series", "Stale read: ");
    tab.wait_for("#availability", &format!("Writes fail at {follower}"));
    tab.wait_for(&format!("[data-rate='{follower} reads']"), "100%");
    // Reconnecting another node leaves this one isolated.
    let other = ["n1", "n2", "n3"].into_iter().find(|it| *it != leader && *it != follower).unwrap();
    let faults = "document.querySelectorAll('#faults li').length";
    choose(tab, other, "Isolate");
    eventually("the second partition", || tab.evaluate(faults) == 2);
    choose(tab, other, "Reconnect");
    eventually("its heal", || tab.evaluate(faults) == 1);
    tab.wait_for("#faults", &follower);
    tab.click("#heal-all", "");
    operate_until(tab, "read", &follower, &format!("x → {new} ok"));
    let loads = "performance.getEntriesByType('resource').map((it) => it.name)";
    let loads = tab.evaluate(loads);
    assert!(loads.as_array().unwrap().iter().all(|it| it.as_str().unwrap().starts_with(&url)));

    up.signal(Signal::SIGINT);
    assert_eq!(up.end(), 1, "{}{}", up.stdout(), up.stderr());
    tab.wait_for("body", "No response from splitbrain up");
    assert_eq!(tab.errors, Vec::<Value>::new());
    let run = user.home.join("results/up-reference/latest");
    assert!(text(&run.join("findings.json")).contains("\"k-x\""));
    assert!(text(&run.join("workload.yaml")).contains(&follower));
    scene.assert_nothing_is_left();
}

#[test]
#[ignore = "long: make test-all"]
fn a_consistent_store_is_never_flagged_and_the_page_runs_no_command() {
    let scene = Scene::new();
    let mut up = scene.start(&["up", "--web", "--native", "--set", "mode=primary-sync"]);
    let url = url(&mut up);
    let tab = &mut Tab::open(&url);
    assert_eq!(roles(tab).0, "n1");
    let value = write(tab, "n2");
    tab.click("[data-link='n1 n3'] .wire", "");
    tab.wait_for("#partition", "Partial");
    operate_until(tab, "read", "n3", "failed");
    tab.click("[data-link='n1 n3'] .wire", "");
    tab.wait_for("#partition", "None");
    for (action, state, undo) in [("Pause", "paused", "Resume"), ("Kill", "down", "Restart")] {
        choose(tab, "n2", action);
        tab.wait_for("[data-node=n2] .role", state);
        choose(tab, "n2", undo);
        tab.wait_for("[data-node=n2] .role", "up");
        operate_until(tab, "read", "n2", &format!("x → {value} ok"));
    }

    // A second Enter must not inject a fault, and Escape returns to the node.
    tab.click("[data-node=n2] .disc", "");
    assert_eq!(tab.evaluate("document.activeElement.id"), "menu");
    tab.press("Escape", 27);
    assert_eq!(tab.evaluate("document.activeElement.closest('[data-node]').dataset.node"), "n2");
    tab.evaluate("document.getElementById('value').value = 'abc'");
    tab.click("[data-write=n1]", "");
    tab.wait_for("#error", "invalid value `abc`. Use a positive integer");
    assert_eq!(tab.evaluate("document.getElementById('value').value"), "abc");

    let markup = "<b id=injected>x</b>";
    tab.evaluate(&format!("document.getElementById('key').value = {markup:?}"));
    tab.click("[data-read=n1]", "");
    tab.wait_for("#error", &format!("invalid key `{markup}`"));
    // The node has a private /tmp.
    let shared = tempfile::tempdir_in("/var/tmp").unwrap();
    let undone = shared.path().join("undone");
    let fault = json!({ "run": {
        "node": "n1",
        "command": format!("true '{markup}'"),
        "undo": format!("touch {}", undone.display()),
    }});
    let mut inject = crate::support::splitbrain();
    inject.args(["inject", &fault.to_string(), "--run"]).arg(scene.results());
    assert!(inject.output().unwrap().status.success());
    tab.wait_for("#faults", "splitbrain revert 4");
    for (action, error) in [
        (json!({ "action": "revert", "ids": [4] }), "cannot revert `run`"),
        (json!({ "action": "kill", "node": "n1\"], \"run\": [\"true" }), "unknown node"),
        (json!({ "action": "partition", "between": ["n1", "n1"] }), "n1"),
    ] {
        let response = post(tab, action);
        assert!(response["error"].as_str().unwrap().contains(error), "{response}");
    }
    assert!(!undone.exists() && tab.text("#injected").is_empty());
    tab.wait_for("#consistency", "No violation so far");
    assert_eq!(tab.errors, Vec::<Value>::new());

    up.signal(Signal::SIGINT);
    assert_eq!(up.end(), 0, "{}{}", up.stdout(), up.stderr());
    assert!(undone.exists());
    let is_final_read = |event: &Value| event["f"] == "replica-read" && event["key"] == "k-x";
    assert!(events(&up.run()).iter().any(is_final_read));
    assert!(TcpStream::connect(url.split('/').nth(2).unwrap()).is_err());
}

#[test]
fn a_page_that_cannot_work_is_rejected_before_the_start() {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port().to_string();
    for (arguments, error) in [
        (&["up", "--web", "set", "--target", "reference"][..], "requires a register workload"),
        (&["up", "--web", "--web-port", &port], "Choose another `--web-port`"),
        (&["up", "--web", "--web-listen", "localhost"], "invalid IPv4 address"),
        (&["up", "--web-listen", "127.0.0.1"], "required arguments were not provided"),
    ] {
        let scene = Scene::new();
        let mut up = scene.start(arguments);
        assert_eq!(up.end(), 254);
        assert!(up.stderr().contains(error) && !scene.results().exists(), "{}", up.stderr());
    }
}
