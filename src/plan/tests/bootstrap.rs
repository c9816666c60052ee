//! The number of nodes as a setting, derived placeholders, hooks and the leader command.

use std::process::Command;

use splitbrain_sandbox::data_paths::SHARED;
use splitbrain_spec::TargetSpec;

use super::{TARGET, WORKLOAD, good, load_texts, server, with};

const START: &str = "exec store --data {data} --peers {members}";

fn target(text: &str, set: &[&str]) -> TargetSpec {
    good(WORKLOAD, text, set, None).target
}

fn start(text: &str, set: &[&str]) -> String {
    server(&target(text, set).nodes.all()[1]).start.clone()
}

#[track_caller]
fn assert_rejected(text: &str, part: &str) {
    let mistakes = load_texts(WORKLOAD, text, &[], None).expect_err(text);
    let errors: Vec<_> =
        mistakes.iter().map(|it| format!("{}: {}", it.message, it.accepted)).collect();
    assert!(errors.iter().any(|error| error.contains(part)), "{errors:?}");
}

fn with_setting(setting: &str) -> String {
    with(TARGET, "settings:\n", &format!("settings:\n  {setting}\n"))
}

#[test]
fn derived_placeholders_follow_the_number_of_nodes() {
    let text = with(&with_setting("n: [3, 4, 5]"), "nodes: 3", "nodes: \"{n}\"");
    let all = "x {nodes} {majority} {minority} {followers} {first-node} {first-ip}";
    let text = with(&text, START, all);
    for (set, counts) in [("n=3", "3 2 1 2"), ("n=4", "4 3 1 3"), ("n=5", "5 3 2 4")] {
        assert_eq!(start(&text, &[set]), format!("x {counts} n1 10.77.0.1"));
    }
    assert_rejected(&with(&text, "[3, 4, 5]", "[3, many]"), "has the value `many`");
    assert_rejected(&with(&text, "[3, 4, 5]", "[3, 0]"), "has the value `0`");
    assert_rejected(&with(&text, "\"{n}\"", "\"{size}\""), "unknown setting `size`");
    assert_rejected(&with(&text, "\"{n}\"", "{n}"), "quote it");
}

#[test]
fn a_node_count_for_a_target_of_fixed_size_points_to_its_nodes() {
    let errors = load_texts(WORKLOAD, TARGET, &["n=5"], None).unwrap_err();
    assert!(errors.iter().any(|it| it.accepted.contains("change `nodes`")), "{errors}");
}

#[test]
fn settings_lists_and_literal_braces_outrank_derived_placeholders() {
    let text = with(
        &with_setting("shared: [mine]"),
        "lists:\n",
        "lists:\n  nodes: { each: \"{node}\", join: + }\n",
    );
    let text = with(&text, START, "x {shared} {nodes} {{first-ip}} ${{majority}} {{added}}");
    assert_eq!(start(&text, &[]), "x mine n1+n2+n3 {first-ip} ${majority} {added}");
    assert_eq!(start(&with(TARGET, START, "x {shared}"), &[]), format!("x {SHARED}"));
}

#[test]
fn commands_and_probes_have_the_addresses_of_nodes() {
    let text = with(TARGET, START, "x {address} {ips} ${ips} ${address}");
    assert_rejected(&text, "n1 has no port for `{address}`");
    let text = with(&text, "http: { read:", "http: { port: 81, read:");
    assert_eq!(start(&text, &[]), "x 10.77.0.2:81 10.77.0.1 10.77.0.2 10.77.0.3 ${ips} ${address}");
    for probe in ["url: /health", "http: \"http://{address}/health\""] {
        let text = with(&text, "http: \"http://{ip}:80/health\"", probe);
        let target = good(WORKLOAD, &text, &[], None).target;
        let expected = splitbrain_spec::ReadyProbe::Http("http://10.77.0.2:81/health".into());
        assert_eq!(server(&target.nodes.all()[1]).ready.as_ref().unwrap().probe, expected);
    }
}

#[test]
fn a_list_can_leave_out_a_node() {
    let list =
        |except: &str| with(TARGET, "join: \",\"", &format!("join: \",\", except: {except}"));
    assert!(start(&list("first"), &[]).ends_with("peers n2=10.77.0.2,n3=10.77.0.3"));
    assert!(start(&list("self"), &[]).ends_with("peers n1=10.77.0.1,n3=10.77.0.3"));
    assert_rejected(&list("last"), "unknown value of `except`");
}

#[test]
fn hooks_are_filled_in_for_each_node_and_stored() {
    let hooks = "setup: keygen {nodes}\nafter-start: join {ip} {first-ip}\n\
                 primary: { command: \"role {ip}\", contains: \"{node} leads\" }\n";
    let plan = good(WORKLOAD, &format!("{TARGET}{hooks}"), &[], None);
    let (hooks, node) = (&plan.target.hooks, &plan.target.nodes.all()[1].name);
    assert_eq!(hooks.setup.as_deref(), Some("keygen 3"));
    assert_eq!(hooks.after_start[node], "join 10.77.0.2 10.77.0.1");
    assert_eq!(hooks.leader[node].command, "role 10.77.0.2");
    assert_eq!(hooks.leader[node].contains.as_deref(), Some("n2 leads"));
    super::round_trip::assert_round_trip(&plan);
    assert_eq!(target(TARGET, &[]).hooks, Default::default());

    assert_rejected(&format!("{TARGET}setup: x {{ip}}\n"), "unknown placeholder `{ip}`");
    assert_rejected(&format!("{TARGET}primary: {{ contains: a }}\n"), "missing field `command`");
    assert_rejected(&format!("{TARGET}primary: ctl role\n"), "primary: { command: COMMAND }");
}

#[test]
fn an_existing_cluster_can_have_a_leader_command() {
    let text = "driver: redis\naccess: local\nnodes: { a: 127.0.0.1:7001, b: 127.0.0.1:7002 }\n\
                primary: { command: \"role {node} {index} {ip}:{port}\" }\n";
    let workload = "type: register\noperations: { read: 1, write: 1 }\nphases: [{ healthy: 3s }]\n";
    let leader = good(workload, text, &[], None).target.hooks.leader;
    assert_eq!(leader.values().last().unwrap().command, "role b 2 {ip}:{port}");
    assert_rejected(&with(text, "{port}", "{data}"), "unknown placeholder `{data}`");
}

#[test]
fn the_output_of_add_reaches_start_as_text() {
    let workload = with(WORKLOAD, "partition: { isolate: one }", "member: n3");
    let workload = with(&workload, ", available]", "]");
    let text = |add: &str| {
        let start = "start: \"printf '<%s>' {added} 'a={added}'\" }";
        with(TARGET, "start: \"rm {data}/db; {start}\" }", &format!("{add}{start}"))
    };
    let plan = good(&workload, &text("add: \"printenv TOKEN; exit $CODE # why\", "), &[], None);
    let members = server(&plan.target.nodes.all()[2]).members.clone().unwrap();
    let (shared, token) = (tempfile::tempdir().unwrap(), "a  'b' $(echo c); *");
    let run = |command: &str, code: &str| {
        let command = command.replace(SHARED, shared.path().to_str().unwrap());
        let mut shell = Command::new("sh");
        let output = shell.args(["-c", &command]).envs([("TOKEN", token), ("CODE", code)]).output();
        output.map(|it| (it.status.code(), String::from_utf8(it.stdout).unwrap())).unwrap()
    };
    let add = members.add.unwrap();
    assert_eq!(run(&add, "3"), (Some(3), format!("{token}\n")));
    assert_eq!(run(&add, "0").0, Some(0));
    assert_eq!(run(&members.start, "0"), (Some(0), format!("<{token}><a={token}>")));

    assert_rejected(&text(""), "`members.add`, which is missing");
    assert_rejected(&with(TARGET, START, "x {added}"), "unknown placeholder `{added}`");
}
