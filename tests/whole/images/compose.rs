//! The ports, hooks, options and secrets of a Compose service.

use std::fs;

use nix::sys::signal::Signal;

use super::User;
use crate::scene::text;
use crate::shared::decided;

const COMPOSE: &str = r#"
services:
  db:
    image: ./tiny.tar
    command: splitbrain reference-node --node n1 --peers n1=0.0.0.0:8000 --data /data --mode single
    volumes: ["./bin/splitbrain:/bin/splitbrain:ro"]
    ports: ["8080:8000"]
"#;

#[test]
#[ignore = "long: make test-all"]
fn a_compose_service_serves_its_published_port_again_after_a_kill() {
    let user = User::with_tiny_image();
    let phases = "phases: [{ healthy: 1s }, { kill: db, for: 500ms }, { healthy: 1s }]";
    let test = "status() { curl -sf -m 1 --noproxy '*' \"$@\" localhost:8080/status; }
        until [ -e $SPLITBRAIN_DONE ]; do status; sleep 0.1; done >/dev/null
        status --retry 5 --retry-all-errors";
    for (name, content) in [("compose.yaml", COMPOSE), ("w.yaml", phases), ("test.sh", test)] {
        fs::write(user.home.join(name), content).unwrap();
    }
    let line = "splitbrain run w.yaml --target compose.yaml -- sh test.sh";
    let output = decided(
        || user.command(line).output().unwrap(),
        |output| (output.status.code() == Some(2)).then(|| format!("{output:?}")),
    );
    assert!(output.status.success(), "{output:?}");
    let log = user.shell("cat results/*/latest/nodes/db/log");
    assert_eq!(log.matches("pid 1, user 0").count(), 2, "{log}");
    user.scene.assert_nothing_is_left();
}

#[test]
fn post_start_runs_in_a_new_container_and_its_failure_ends_the_run() {
    let user = User::with_tiny_image();
    let target = "compose: compose.yaml\ndriver: reference\nservice: db\nprimary: false\n";
    fs::write(user.home.join("target.yaml"), target).unwrap();
    let set_hook = |script: &str| {
        let hook = format!("    post_start: [{{ command: [sh, -c, '{script}'], user: db }}]\n");
        fs::write(user.home.join("compose.yaml"), format!("{COMPOSE}{hook}")).unwrap();
    };
    set_hook("id -u");
    let wipe = "{ kill: { node: n1, wipe: true }, for: 100ms }";
    // The wipe loses the only replica.
    let run = user.run(
        &["healthy: 1s", "{ kill: n1, for: 100ms }", "healthy: 1s", wipe, "healthy: 1s"],
        "",
        1,
    );
    assert_eq!(text(&run.run().join("nodes/n1/post-start.log")), "70\n70\n");
    set_hook("echo denied; exit 3");
    let stderr = user.run(&["healthy: 1s"], "", 255).stderr();
    assert!(stderr.contains("hook 1 failed") && stderr.contains("denied"), "{stderr}");
}

/// `cat` would exit without the terminal.
const OPTIONS: &str = r#"
services:
  app:
    image: ./tiny.tar
    command: /script
    user: db
    tty: true
    restart: always
    environment: [ORIGIN]
    ulimits: { nofile: 99 }
    volumes: ["/dev/null:/etc/motd"]
    tmpfs: ["/scratch:mode=700,uid=70,gid=70"]
    configs: [{ source: script, mode: 0555 }]
configs:
  script:
    content: |
      #!/bin/sh -ex
      [ -t 1 -a -e /.dockerenv -a -c /etc/motd -a $$(stat -c %d /) != $$(stat -c %d /data) ]
      echo $${ORIGIN-unset} $$(ulimit -n) $$(stat -c "%a %u" /scratch) >/dev/stdout
      exec cat
"#;

#[test]
fn a_compose_service_gets_its_terminal_limits_and_file_modes_whatever_the_umask() {
    for ids in ["subordinate", "own"] {
        let user = User { ids, ..User::with_tiny_image() };
        fs::write(user.home.join("compose.yaml"), OPTIONS).unwrap();
        let phases = "phases: [{ healthy: 1s }, { kill: app, for: 100ms }, { healthy: 50s }]";
        fs::write(user.home.join("w.yaml"), phases).unwrap();
        let line = "umask 077; exec splitbrain run w.yaml --target . -- sleep 60";
        let mut run = user.scene.start_as(user.command(line));
        run.until("the second start", |run| {
            text(&run.run().join("nodes/app/log")).matches("\nunset 99 700 70\n").count() >= 2
        });
        let exits = text(&run.run().join("nodes/app/exit-status"));
        assert!(exits.lines().count() == 1 && exits.contains("by a fault"), "{exits}");
        run.signal(Signal::SIGKILL);
        run.end();
    }
}

/// It prints the token in two writes, and without a line break.
const LEAKY: &str = r#"
secrets: { key: { file: conf/file }, token: { environment: TOKEN } }
services:
  app:
    image: ./tiny.tar
    environment: [TOKEN]
    secrets: [token, { source: key, target: /etc/key }]
    command: >
      sh -c 'cat /etc/key; printf "token $${TOKEN%%-*}"; sync; printf -- "-$${TOKEN#*-} end";
      exec cat /dev/ptmx'
"#;

#[test]
#[ignore = "long: make test-all"]
fn a_killed_run_leaves_no_secret_in_its_logs() {
    let user = User::with_tiny_image();
    fs::write(user.home.join("compose.yaml"), LEAKY).unwrap();
    fs::write(user.home.join("conf/file"), "hush-of-the-file\n").unwrap();
    fs::write(user.home.join(".env"), "TOKEN=hush-hush\n").unwrap();
    fs::write(user.home.join("w.yaml"), "phases: [{ pause: app, for: 50s }, { healthy: 1s }]")
        .unwrap();
    let test = "sh -c 'cat .env; sleep 60'";
    let plan = user.shell(&format!("splitbrain plan w.yaml --target . -- {test}"));
    for secret in ["secret      /etc/key: copy of", "/run/secrets/token: the value of TOKEN"] {
        assert!(plan.contains(secret), "{plan}");
    }
    let line = format!("exec splitbrain run w.yaml --target . -- {test}");
    let mut run = user.scene.start_as(user.command(&line));
    run.until("the command's output", |run| text(&run.run().join("command.log")).contains("TOKEN"));
    run.signal(Signal::SIGKILL);
    run.end();
    let log = text(&run.run().join("nodes/app/log"));
    assert!(log.ends_with("\n***\ntoken *** end"), "{log}");
    assert!(text(&run.run().join("command.log")).ends_with("TOKEN=***\n"));
    assert_eq!(user.shell("grep -r hush results/ || true"), "");
}

#[test]
#[ignore = "long: make test-all"]
fn a_fault_hits_a_finished_job_until_that_has_its_label() {
    let user = User::with_tiny_image();
    let phases = "phases: [healthy: 1s, { repeat: 12, phases: [{ pause: one, for: 200ms }, healthy: 200ms] }]";
    let test = "until [ -e $SPLITBRAIN_DONE ]; do curl -s -m 1 --noproxy '*' localhost:8080/status; sleep 0.1; done";
    for (label, exit) in [("", 2), ("splitbrain.job=true", 0)] {
        let compose =
            format!("{COMPOSE}  seed: {{ image: ./tiny.tar, command: ls, labels: [{label}] }}");
        for (name, content) in [("compose.yaml", &*compose), ("w.yaml", phases), ("test.sh", test)]
        {
            fs::write(user.home.join(name), content).unwrap();
        }
        let line = "splitbrain run w.yaml --target compose.yaml --seed 1 -- sh test.sh";
        let output = user.command(line).output().unwrap();
        let has_step = String::from_utf8_lossy(&output.stdout).contains("label that service");
        assert_eq!((output.status.code(), has_step), (Some(exit), exit == 2), "{output:?}");
    }
}
