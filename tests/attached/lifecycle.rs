//! Start order, jobs, exits and recovery. Each project gives the same result in the sandbox and on Docker.

use crate::docker::Docker;

const WEB: &str = "x-app: &app { image: local/app, init: true }
services:
  web: { <<: *app, command: httpd -f -p 80 -h /etc, expose: [80] }";

const CLIENT: &str = "until [ -e $SPLITBRAIN_DONE ]; do
    curl -s -m 1 --noproxy '*' -o /dev/null $SPLITBRAIN_WEB_HOST/passwd; sleep 0.3
done";

/// Runs `fault` on `web` and these services in both ways. `is_right` gets the exit code and the output.
fn assert_both(docker: &Docker, services: &str, fault: &str, is_right: impl Fn(i32, &str) -> bool) {
    let run = |script: &str| {
        let shell = docker.shell();
        shell.write("compose.yaml", &format!("{WEB}{services}\n"));
        shell.write("client.sh", CLIENT);
        shell.write(
            "w.yaml",
            &format!("phases: [healthy: 1s, {{ {fault}, for: 3s }}, healthy: 4s]"),
        );
        let output = shell.output(&format!("exec 2>&1; {script} -- sh client.sh"));
        let printed = String::from_utf8_lossy(&output.stdout);
        let words = Vec::from_iter(printed.split_whitespace()).join(" ");
        assert!(is_right(output.status.code().unwrap(), &words), "{services}\n{script}\n{printed}");
    };
    run("splitbrain run w.yaml --target compose.yaml");
    run("trap 'docker compose -p app down --timeout 0' EXIT; docker compose -p app up --detach
         splitbrain run w.yaml --compose app --yes");
}

#[test]
#[ignore = "long: make test-all"]
fn a_crash_loop_does_not_recover_although_the_service_may_exit() {
    let services = "
  worker:
    <<: *app
    restart: always
    labels: { splitbrain.may-exit: 'Yes' }
    command: sh -c 'mkdir /lock && exec sleep 999; sleep 3; exit 4'";
    assert_both(&Docker::start(), services, "kill: worker", |exit, printed| {
        exit == 1 && printed.contains("keeps exiting with exit code 4")
    });
}

#[test]
#[ignore = "long: make test-all"]
fn a_worker_that_exits_soon_after_each_restart_is_reported() {
    let docker = Docker::start();
    for (code, expected) in
        [(0, "Warning: worker may be in a restart loop"), (1, "s after restarting from a kill")]
    {
        let command = format!("sh -c 'mkdir /lock && exec sleep 999; sleep 1.5; exit {code}'");
        let services = format!("\n  worker: {{ <<: *app, restart: always, command: {command:?} }}");
        assert_both(&docker, &services, "kill: worker", |exit, printed| {
            exit == code && printed.contains(expected)
        });
    }
}

#[test]
#[ignore = "long: make test-all"]
fn the_exit_code_the_restart_policy_and_the_label_decide_what_is_a_crash() {
    let docker = Docker::start();
    let worker = |code: u8, fields: &str| {
        let script = "while timeout 2 wget -qO /dev/null web/passwd; do sleep 0.3; done";
        format!(
            "\n  worker: {{ <<: *app, depends_on: [web], command: \"sh -c '{script}; exit {code}'\", {fields} }}"
        )
    };
    for allowed in [
        worker(0, "restart: unless-stopped"),
        worker(3, "restart: on-failure, labels: [splitbrain.may-exit=True]"),
    ] {
        assert_both(&docker, &allowed, "kill: web", |exit, printed| {
            exit == 0 && printed.contains("and was restarted")
        });
    }
    for crash in [worker(3, "restart: always"), worker(0, "")] {
        assert_both(&docker, &crash, "kill: web", |exit, printed| {
            exit == 1 && printed.contains("worker crashed")
        });
    }
}

#[test]
#[ignore = "long: make test-all"]
fn health_checks_hooks_and_undeclared_jobs_run_in_dockers_order() {
    let services = r#"
  store:
    <<: *app
    user: nonroot
    command: sh -c 'sleep 2; [ ! -e /tmp/checked ] && exec httpd -f -p 80 -h /tmp'
    healthcheck: { test: touch /tmp/checked, interval: 15s, start_period: 1m, start_interval: 6s }
    post_start:
      - { command: "sh -c 'echo $$WORD $$(id -u) >hook'", user: root, working_dir: /tmp, environment: [WORD=hello] }
      - { command: [sh, -c, "id -un >/tmp/second; sleep 999 &"] }
  setup:
    <<: *app
    depends_on: { store: { condition: service_healthy } }
    command: sh -ec 'wget -qO- store/hook | grep "hello 0"; wget -qO- store/second | grep nonroot; touch /done; sleep 8'
    healthcheck: { test: test -e /done, interval: 1s }
  certificates:
    <<: *app
    labels: [splitbrain.job=on]
    command: sh -c 'until timeout 2 wget -qO /dev/null search/initiated; do sleep 1; done'
    healthcheck: { test: "true", interval: 1s }
  search:
    <<: *app
    command: httpd -f -h /tmp
    healthcheck: { test: touch /tmp/initiated, interval: 1s }
    depends_on: { certificates: { condition: service_healthy } }
  seed: { <<: *app, command: sleep 8, depends_on: { setup: { condition: service_healthy }, certificates: { condition: service_completed_successfully } } }"#;
    assert_both(&Docker::start(), services, "pause: web", |exit, _| exit == 0);
}

#[test]
#[ignore = "long: make test-all"]
fn a_service_that_never_listens_on_its_port_prevents_the_run() {
    let services = "\n  api: { <<: *app, command: sleep 999, ports: ['9000:9000'] }";
    assert_both(&Docker::start(), services, "pause: web", |exit, printed| {
        exit > 2 && printed.contains("listens on none of its")
    });
}
