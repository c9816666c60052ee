//! Compose files as targets, for an ordinary user without a container engine.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::manual::{commands, section};
use crate::scene::Scene;
use crate::shared::{binary, decided};
use crate::support::shows;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
const MANUAL: &str = include_str!("../../docs/existing-cluster.md");

/// A home directory with the program, the example and the projects of `tests/docker`. Their Compose files
/// name archives in place of the engine's images.
struct User(Scene);

impl User {
    fn new() -> User {
        let scene = Scene::new();
        let script = r#"images=$("$0/tests/docker/images")
            mkdir -p home/bin home/examples; cd home
            cp "$1" bin/splitbrain; cp "$images"/*.tar .
            cp -r "$0"/tests/docker/projects/* .; cp -r "$0/examples/payments" examples
            sed -i -E "s|image: local/(\w+)|image: $PWD/\1.tar|; s|image: python:\S+|image: $PWD/app.tar|" \
                */compose.yaml examples/*/compose.yaml
            chmod -R a+rwX ."#;
        let mut command = Command::new("sh");
        command.args(["-ec", script, ROOT]).arg(fs::canonicalize(binary()).unwrap());
        assert!(command.current_dir(scene.path()).status().unwrap().success());
        User(scene)
    }

    fn write(&self, name: &str, content: &str) {
        self.0.file(&format!("home/{name}"), content);
    }

    /// Returns standard output and error. A run without a verdict is retried once.
    #[track_caller]
    fn shell(&self, script: &str, exit: i32) -> String {
        let run = || {
            let mut command = Command::new(Path::new(ROOT).join("tests/docker/as-user"));
            command
                .arg(self.0.path())
                .args(["subordinate", "sh", "-ec", script])
                .envs(crate::shared::SEARCHABLE);
            let output = command.env("SPLITBRAIN_TEST", self.0.path()).output().unwrap();
            let printed =
                String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
            (output.status.code(), printed)
        };
        let (code, printed) =
            decided(run, |(code, printed)| (*code == Some(2)).then(|| printed.clone()));
        assert_eq!(code, Some(exit), "{script}\n{printed}");
        printed
    }
}

#[test]
#[ignore = "long: make test-all"]
fn the_guide_finds_the_double_charge_and_passes_the_fix() {
    follow(section(MANUAL, "### Start a Compose file"), "was charged");
}

#[test]
#[ignore = "long: make test-all"]
fn an_http_workload_finds_the_double_charge_without_test_code() {
    let guide = section(include_str!("../../docs/your-store.md"), "## An HTTP workload");
    assert!(guide.contains(include_str!("../../examples/payments/http.yaml")));
    assert!(guide.contains(include_str!("../../examples/payments/orders.yaml")));
    let (user, (test, _)) = (User::new(), commands(guide)[0]);
    let printed = user.shell(&format!("cd examples/payments; {test}"), 1);
    assert!(printed.contains("Duplicate element"), "{printed}");
    user.shell(&format!("cd examples/payments; patch shop.py fix.patch; {test}"), 0);
}

#[test]
#[ignore = "long: make test-all"]
fn http_errors_between_services_find_the_double_charge() {
    let (user, test) = (User::new(), "splitbrain run errors.yaml --target http.yaml");
    let printed = user.shell(&format!("cd examples/payments; {test}"), 1);
    assert!(printed.contains("Duplicate element"), "{printed}");
    user.shell(&format!("cd examples/payments; patch shop.py fix.patch; {test}"), 0);
}

#[test]
#[ignore = "long: make test-all"]
fn a_test_with_the_fixture_finds_the_double_charge() {
    let (user, test) = (User::new(), "splitbrain up --target compose.yaml -- pytest");
    let printed = user.shell(&format!("cd examples/payments; {test}"), 1);
    assert!(printed.contains("[4711, 4711"), "{printed}");
    user.shell(&format!("cd examples/payments; patch shop.py fix.patch; {test}"), 0);
}

#[test]
#[ignore = "long: make test-all"]
fn a_bundle_lists_or_includes_the_mounts_and_variables_of_a_project() {
    let user = User::new();
    user.write(
        "c.yaml",
        "services: { app: { image: ./app.tar, command: sh /srv/main.sh, volumes: ['./code:/srv'], \
         environment: { PASSWORD: '${PASSWORD:?}' } } }",
    );
    user.write("w.yaml", "phases: [{ healthy: 1s }]");
    let command = r#"-- python3 -c 'import urllib.request as r; exit(r.urlopen("http://app:8000/main.sh").reason)'"#;
    let project = "mkdir -p mine/code; cd mine; cp ../app.tar .; cp ../c.yaml compose.yaml
        echo PASSWORD=hush-hush > .env; echo 'cd /srv; exec python3 -m http.server' > code/main.sh";
    user.shell(&format!("{project}; splitbrain run ../w.yaml -t compose.yaml {command}"), 1);
    let listed = user.shell(&format!("cd mine; splitbrain bundle -o b --runs 1 {command}"), 0);
    for row in ["directory   mine/code", "file        mine/.env", "variable    PASSWORD"] {
        assert!(listed.contains(row), "{row}: {listed}");
    }
    let bundle = "cd mine; splitbrain bundle -o ../b --runs 0 --include .env --include code";
    assert!(!user.shell(&format!("{bundle} {command}"), 0).contains("PASSWORD"));
    user.shell("mv mine gone; grep -r hush-hush b", 1);
    let printed = user.shell("cd b; grep '^splitbrain run' ISSUE.md | sh", 1);
    assert!(shows(&printed, "FAIL") && printed.contains("OK"), "{printed}");
}

/// Runs the commands of a guide, which fail with this `symptom` and then pass.
fn follow(guide: &'static str, symptom: &str) {
    let user = User::new();
    let (mut directory, mut outcomes) = (".", Vec::new());
    for (command, shown) in commands(guide) {
        if let Some(name) = command.strip_prefix("cd ") {
            directory = name;
        } else if command != "docker compose pull" {
            let printed =
                user.shell(&format!("cd {directory}; {command}"), (shown == Some("FAIL")).into());
            assert!(shows(&printed, shown.unwrap_or_default()), "{command}\n{printed}");
            assert_eq!(printed.contains(symptom), shown == Some("FAIL"), "{printed}");
            outcomes.extend(shown.filter(|word| ["FAIL", "PASS"].contains(word)));
        }
    }
    assert_eq!(outcomes, ["FAIL", "PASS"]);
    user.0.assert_nothing_is_left();
}

const ISOLATED: &str = r#"
x-app: &app { image: ./app.tar, init: true }
networks: { front: {}, back: {} }
volumes: { shared: {} }
secrets: { token: { environment: TOKEN } }
services:
  seed: { <<: *app, command: "sh -c 'echo seeded >/shared/file'", volumes: ["shared:/shared"] }
  api:
    <<: *app
    networks: [front, back]
    restart: on-failure
    env_file: api.env
    secrets: [token]
    volumes: ["shared:/shared", "./lock:/bound"]
    ports: ["8080:80"]
    healthcheck: { test: "wget -q -O /dev/null 127.0.0.1/file && [ $$GREETING ]", interval: 1s }
    command: >
      sh -c 'grep seeded /shared/file && [ -e /tmp/tried ] || { touch /tmp/tried; exit 1; };
      echo "${TOKEN} $$GREETING $$(cat /run/secrets/token)" | tee /bound/new; echo "$$GREETING" | wc -c;
      exec httpd -f -h /shared'
  db: { <<: *app, networks: [back], hostname: store, expose: [80], command: httpd -f -h /etc }
  edge:
    <<: *app
    networks: [front]
    depends_on: { api: { condition: service_healthy } }
    command: >
      sh -c 'wget -q -O - api/file; nslookup db >/dev/null || echo unknown;
      nc -w 1 10.77.0.3 80 </dev/null || echo unreachable; exec sleep 600'
"#;

#[test]
#[ignore = "long: make test-all"]
fn networks_isolate_and_no_result_has_the_value_of_a_variable() {
    let user = User::new();
    user.write("compose.yaml", ISOLATED);
    user.write("api.env", "GREETING=value-of-the-file\n");
    user.write("w.yaml", "phases: [{ healthy: 2s }, { pause: db, for: 1s }, { healthy: 1s }]");
    let command = "sh -c 'until [ -e $SPLITBRAIN_DONE ]; do curl -sf localhost:8080/file; sleep 0.2; done; \
                   curl -sf store/passwd'";
    let token = "export TOKEN=value-of-the-shell";
    user.shell(&format!("{token}; splitbrain run w.yaml --target . -- {command}"), 0);
    let logs = user
        .shell("cd results/*/latest; cat nodes/api/log nodes/edge/log; grep digest plan.yaml", 0);
    for expected in ["*** *** ***", "\n18\n", "seeded\nunknown\n", "unreachable\n", "sha256:"] {
        assert!(logs.contains(expected), "{expected}: {logs}");
    }
    user.shell("[ ! -e lock/new ]; ! grep -r value-of-the results", 0);

    let replay = format!("splitbrain run results/*/latest -- {command}");
    assert!(user.shell(&replay, 254).contains("had a value for TOKEN"));
    user.shell(&format!("{token}; {replay}"), 0);
}

#[test]
#[ignore = "long: make test-all"]
fn instances_on_different_sides_both_get_the_lock() {
    let user = User::new();
    let run = |minority: &str, exit| {
        let partition = format!("{{ between: [[{minority}], [standby, sentinel, app-2]] }}");
        let phases = format!(
            "phases: [{{ healthy: 3s }}, {{ partition: {partition}, for: 14s }}, {{ healthy: 1s }}]"
        );
        user.write("w.yaml", &phases);
        user.shell("splitbrain run w.yaml --target lock -- python3 lock/check.py", exit)
    };
    assert!(run("redis, app-1", 1).contains("both instances held the lock"));
    run("app-1", 0);
}

#[test]
#[ignore = "long: make test-all"]
fn a_hunt_finds_lost_orders_only_if_redis_syncs_every_second() {
    let user = User::new();
    let hunt = |sync: &str, time: &str, exit| {
        let hunt =
            format!("splitbrain hunt --target compose.yaml --for {time} --seed 1 --no-shrink");
        user.shell(
            &format!("cd shop; WORKER=fixed APPENDFSYNC={sync} {hunt} -- python3 orders.py"),
            exit,
        )
    };
    let found = hunt("everysec", "10m", 1);
    assert!(found.contains("orders lost"), "{found}");
    user.shell("grep power-cut shop/results/hunt/*/found.yaml", 0);
    let passed = hunt("always", "3m", 0);
    assert!(passed.contains("no failures in"), "{passed}");
    user.0.assert_nothing_is_left();
}

/// The workload and the verdict are those of the same project on Docker, in tests/attached/compose.rs.
#[test]
#[ignore = "long: make test-all"]
fn patroni_loses_writes_in_a_failover_as_on_docker() {
    let user = User::new();
    user.write(
        "t.yaml",
        "compose: patroni/compose.yaml\ndriver: patroni\nservice: [pg1, pg2, pg3]\n\
         user: postgres\npassword: patroni-secret\n",
    );
    user.write(
        "w.yaml",
        "type: register\nclients: 2\nrate: 15/s\ncheck: [linearizable, convergent, available]\nphases: \
         [{ healthy: 3s }, { partition: { isolate: primary }, for: 60s }, { healthy: 15s }, { settle: 40s }]",
    );
    user.shell("splitbrain run w.yaml --target t.yaml", 1);
    let verdict: serde_json::Value =
        serde_json::from_str(&user.shell("cat results/*/latest/verdict.json", 0)).unwrap();
    assert_eq!(verdict["verdict"]["kind"], "neither", "{verdict:#}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_project_of_several_files_runs_and_replays_without_its_sidecar() {
    let user = User::new();
    let server = |name: &str, address: &str| {
        format!(
            "services:\n  {name}:\n    image: ./app.tar\n    ports: ['{address}:8080:80']\n    \
             command: sh -c 'echo {name}-$WORD | tee /tmp/name; exec httpd -f -h /tmp'\n"
        )
    };
    let sidecar = "  sidecar: { image: none, volumes: [./engine.sock:/engine.sock] }";
    user.write(".env", "COMPOSE_FILE=a.yaml:more.yaml");
    user.write("a.yaml", &(server("a", "127.0.0.1") + sidecar));
    user.write("more.yaml", "include: [{ path: b.yaml, env_file: b.env }]");
    user.write("b.yaml", &server("b", "127.0.0.2"));
    user.write("b.env", "WORD=inner");
    user.write("w.yaml", "phases: [{ healthy: 1s }, { pause: a, for: 1s }, { healthy: 1s }]");
    let command = "sh -ec 'until [ -e $SPLITBRAIN_DONE ]; do sleep 0.2; \
                   curl -sf localhost:8080/name | grep -x a-; \
                   curl -sf 127.0.0.2:8080/name | grep -x b-inner; done'";
    let run =
        |arguments, exit| user.shell(&format!("splitbrain run {arguments} -- {command}"), exit);
    assert!(run("w.yaml -t .", 254).contains("--without"));
    run("w.yaml -t . --without sidecar", 0);
    run("results/*/latest", 0);

    user.write("t.yaml", "{ compose: ., without: [sidecar], errors: [b-inner] }");
    assert!(run("w.yaml -t t.yaml", 1).contains("b-inner"));
    user.0.assert_nothing_is_left();
}
