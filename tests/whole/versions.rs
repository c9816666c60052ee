//! Selected versions and upgrades, with wrappers of the reference store and a fake conda client.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use crate::scene::{Scene, Started, text};
use crate::support::splitbrain;

const TARGET: &str = r#"
extends: reference
warm-up: 0s
start: store | tee running; {inherited}
version: store
versions: { conda: store, supported: "1.0..", programs: store, reported: cat running }
"#;

/// Installs a `store` that prints its version.
const CONDA: &str = r#"
[ "$1" = search ] && exec echo '{"store": [{"version": "1.10"}, {"version": "1.9"}, {"version": "2.0rc1"}]}'
for package; do :; done
case $package in store==1.9 | store==1.10 | store=1.9=0) ;; *) exit 1;; esac
mkdir -p "$4/bin" "$4/conda-meta"
printf '#!/bin/sh\necho store %s\n' "${package#*==}" > "$4/bin/store"
printf '{"sha256": "%064d", "files": ["bin/store"]}' 0 > "$4/conda-meta/store-1.9-0.json"
chmod +x "$4/bin/store"
"#;

/// Has the conda client and a `store` 1.0 first on `PATH`.
fn scene() -> Scene {
    let scene = Scene::new();
    for (name, script) in [("micromamba", CONDA), ("store", "echo store 1.0")] {
        let path = scene.file(name, &format!("#!/bin/sh\n{script}"));
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }
    scene
}

#[track_caller]
fn expect(scene: &Scene, line: &str, exit: i32, message: &str) -> Started {
    let mut command = splitbrain();
    command.args(line.split(' ')).current_dir(scene.path());
    command.env("SPLITBRAIN_TOOLS", scene.path().join("tools"));
    command.env("PATH", format!("{}:{}", scene.path().display(), std::env::var("PATH").unwrap()));
    let mut started = scene.start_as(command);
    let code = started.end();
    let output =
        Vec::from_iter((started.stdout() + &started.stderr()).split_whitespace()).join(" ");
    assert!(code == exit && output.contains(message), "{line}: {code} {output}");
    started
}

#[test]
#[ignore = "long: make test-all"]
fn releases_are_installed_and_an_upgrade_outlasts_a_kill() {
    let scene = scene();
    scene.file("t.yaml", TARGET);
    scene.file(
        "w.yaml",
        "type: register\nrate: 20/s\ncheck: [linearizable]\nawait-recovery: true\nphases: [\
         { healthy: 1s }, { upgrade: n1, for: 200ms }, { healthy: 500ms }, \
         { kill: [n1, n2], for: 200ms }, { healthy: 1s }]",
    );
    let run = expect(&scene, "run w.yaml -t t.yaml@1.9,latest", 0, "1.9 to 1.10").run();
    assert!(text(&run.join("plan.yaml")).contains("t.yaml@1.9,1.10"));
    for (node, expected) in [("n1", "1.9 1.10 1.10"), ("n2", "1.9 1.9"), ("n3", "1.9")] {
        let log = text(&run.join("nodes").join(node).join("log"));
        let starts = Vec::from_iter(log.lines().filter_map(|line| line.strip_prefix("store ")));
        assert_eq!(starts.join(" "), expected, "{node}");
    }
    expect(&scene, "run single -t t.yaml@1.8", 254, "no version 1.8. The nearest are 1.9, 1.10");
    expect(&scene, "plan single -t t.yaml@2", 254, "no version 2");

    // This server stays on the version that created its data.
    scene.file("t.yaml", &TARGET.replace("start: ", "start: test -e running || "));
    expect(
        &scene,
        "run w.yaml -t t.yaml@.,1.10",
        255,
        "n1 reports version store 1.0, but the plan has 1.10",
    );
    scene.assert_nothing_is_left();
}

/// An upgraded node serves clients at once, but is ready only two seconds later.
#[test]
#[ignore = "long: make test-all"]
fn a_rolling_upgrade_waits_for_the_ready_probe_of_each_node() {
    let scene = scene();
    let start = "start: if test -e running && mkdir {shared}/busy; then (sleep 2; rmdir {shared}/busy) & fi; ";
    let target = TARGET.replace("start: ", start);
    scene.file(
        "t.yaml",
        &(target + "ready: { command: 'test ! -e {shared}/busy' }\nerrors: [mkdir]"),
    );
    for (waits, exit, message) in [(true, 0, "PASS"), (false, 1, "error-free")] {
        let phases =
            "[{ healthy: 1s }, { upgrade: [n1, n2], rolling: 500ms, for: 1s }, { healthy: 1s }]";
        let fields = "type: register\nrate: 20/s\ncheck: [linearizable]";
        scene.file("w.yaml", &format!("{fields}\nawait-recovery: {waits}\nphases: {phases}"));
        expect(&scene, "run w.yaml -t t.yaml@1.9,1.10", exit, message);
    }
}

#[test]
fn a_rolling_upgrade_takes_the_leader_last() {
    let scene = scene();
    let phases = "[{ healthy: 1s }, { upgrade: all, rolling: 300ms, for: 1s }, { healthy: 1s }]";
    let fields = "type: register\nrate: 20/s\ncheck: [linearizable]\nawait-recovery: true";
    scene.file("w.yaml", &format!("{fields}\nphases: {phases}"));
    for leader in ["n1", "n3"] {
        scene.file("t.yaml", &format!("{TARGET}primary: {{ command: echo {leader} }}"));
        let run = expect(&scene, "run w.yaml -t t.yaml@1.9,1.10 --seed 1", 0, "PASS").run();
        let faults = text(&run.join("faults.jsonl"));
        assert_eq!(faults.matches("; upgraded to 1.10").count(), 3, "{faults}");
        assert!(faults.lines().last().unwrap().contains(&format!("upgrade {leader}")), "{faults}");
    }
}

#[test]
fn a_campaign_without_an_upgrade_rejects_a_second_version() {
    let scene = scene();
    scene.file("t.yaml", TARGET);
    for command in ["hunt", "hunt single", "audit"] {
        expect(&scene, &format!("{command} -t t.yaml@1.9,1.10"), 254, "1.10 would not be tested");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn the_bundle_of_an_upgrade_runs_an_included_build() {
    let scene = scene();
    scene.file("t.yaml", &format!("{TARGET}errors: [store 1.10]"));
    let phases = "[{ healthy: 1s }, { upgrade: n1, for: 200ms }, { healthy: 1s }]";
    scene.file(
        "w.yaml",
        &format!("type: register\nrate: 20/s\ncheck: [linearizable]\nphases: {phases}"),
    );
    fs::create_dir(scene.path().join("own")).unwrap();
    fs::rename(scene.path().join("store"), scene.path().join("own/store")).unwrap();
    expect(&scene, "run w.yaml -t t.yaml@./own,1.10", 1, "error-free");
    expect(&scene, "bundle --control @1.9", 254, "--control @OLD,NEW");
    expect(&scene, "bundle --runs 1 --include own", 0, "bug-report/build-1/store");
    assert!(!text(&scene.path().join("bug-report/ISSUE.md")).contains("with the server of"));
}

#[test]
fn the_driver_reports_the_version_of_a_target_without_a_version_command() {
    let scene = scene();
    let start = "start: redis-server --protected-mode no --dir {data}";
    scene.file(
        "t.yaml",
        &format!(
            "driver: redis\nnodes: 1\n{start}\nready: {{ command: 'redis-cli -h {{ip}} ping' }}"
        ),
    );
    scene.file("w.yaml", "type: register\nphases: [healthy: 2s]\ncheck: [linearizable]");
    let started = expect(&scene, "run w.yaml -t t.yaml", 0, "PASS");
    let log = text(&started.run().join("nodes/n1/log"));
    let version = log.split("version=").nth(1).and_then(|it| it.split(',').next()).unwrap();
    assert!(started.stdout().contains(version), "{}", started.stdout());
}

#[test]
fn another_version_than_planned_is_an_error() {
    let scene = scene();
    for (field, source) in [("start", ""), ("version", "`version` command ")] {
        let bypass = format!("{field}: exec 2>&1; {{target-dir}}/store");
        scene.file("t.yaml", &TARGET.replace(&format!("{field}: store"), &bypass));
        let message = format!("{source}reports version store 1.0, but the plan has 1.9");
        expect(&scene, "run single -t t.yaml@1.9", 255, &message);
    }
}

#[test]
fn a_pinned_program_is_never_hidden_and_can_have_a_new_name() {
    let scene = scene();
    let pin = |program: &str, version: &str| {
        let source = format!(
            "package: store, version: '{version}', build: '0', checksum: 'sha256:{:064}'",
            0
        );
        let needs = format!("needs: [{{ program: {program}, conda: {{ {source} }} }}]");
        scene.file("t.yaml", &format!("extends: reference\n{needs}"));
    };
    pin("store", "1.9");
    expect(&scene, "targets install t.yaml", 254, "comes first on PATH");
    expect(&scene, "run single -t t.yaml", 254, "does not print 1.9");
    pin("store", "1.0");
    expect(&scene, "targets install t.yaml", 0, "already installed");
    pin("store-new", "1.9");
    expect(&scene, "targets install t.yaml", 0, "installed store-new");
    assert!(scene.path().join("tools/bin/store-new").is_file());
    pin("store-new", "1.10");
    expect(&scene, "run single -t t.yaml", 254, "targets install");
}

#[test]
#[ignore = "long: make test-all"]
fn seaweedfs_grants_a_name_twice_until_its_fix() {
    if ["micromamba", "mamba", "conda"]
        .iter()
        .all(|it| splitbrain_targets::tools::find(it).is_none())
    {
        return crate::shared::tier::skip("no conda client is installed");
    }
    for (flags, exit) in [(&[][..], 1), (&["--control"][..], 0)] {
        let scene = Scene::new();
        let mut run =
            scene.start(&[&["run", "findings/seaweedfs-conditional-writes"], flags].concat());
        assert_eq!(run.end(), exit, "{}{}", run.stdout(), run.stderr());
    }
}
