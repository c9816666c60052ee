//! Container images as nodes, for an ordinary user without a container engine.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use nix::sys::signal::Signal;

use crate::scene::{Scene, Started, faults, text};
use crate::shared::{binary, decided};

const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/docker");

/// The reference store in the tiny image.
const TINY: &str = r#"
driver: reference
nodes: 1
warm-up: 0s
primary: false
image: tiny.tar
command: splitbrain reference-node --node {node} --peers {node}={ip}:8000 --data /data --mode single
environment: { NODE: "{node}" }
files: { note: "of {node}" }
volumes: ["./bin/splitbrain:/bin/splitbrain:ro", "./conf:/etc/conf", "./conf/file:/etc/fixed:ro"]
tmpfs: [/scratch]
ready: { http: "http://{ip}:8000/status", contains: '"ready":true' }
"#;

const SHARED_VOLUME: &str = r#"
driver: reference
service: db
primary: false
services:
  db: &store
    image: tiny.tar
    command: splitbrain reference-node --node n1 --peers n1={ip}:8000 --data /data --mode single
    volumes: ["./bin/splitbrain:/bin/splitbrain:ro", "uploads:/uploads"]
    ready: { http: "http://{ip}:8000/status", contains: '"ready":true' }
  worker: *store
"#;

const COMPOSE: &str = r#"
services:
  db:
    image: ./tiny.tar
    command: splitbrain reference-node --node n1 --peers n1=0.0.0.0:8000 --data /data --mode single
    volumes: ["./bin/splitbrain:/bin/splitbrain:ro"]
    ports: ["8080:8000"]
"#;

const ETCD: &str = r#"
driver: etcd
nodes: 3
image: etcd.tar
lists: { members: { each: "{node}=http://{ip}:2380", join: "," } }
command: >
  etcd --name {node} --data-dir /data/etcd --initial-cluster {members}
  --listen-peer-urls http://{ip}:2380 --initial-advertise-peer-urls http://{ip}:2380
  --listen-client-urls http://{ip}:2379 --advertise-client-urls http://{ip}:2379
ready: { command: "etcdctl --endpoints {ip}:2379 endpoint health", within: 60s }
"#;

const REDIS: &str = r#"
driver: redis-replication
nodes: 1
primary: false
image: redis.tar
settings: { read: [primary], wait: ["0"], lock: [compare-and-set], sync: [always, "no"] }
command: redis-server --protected-mode no --appendonly yes --appendfsync {sync}
ready: { command: redis-cli ping, contains: PONG }
"#;

#[cfg(feature = "postgres")]
const POSTGRES: &str = r#"
driver: postgres
nodes: 1
user: postgres
password: { env: POSTGRES_PASSWORD }
image: postgres.tar
environment: { POSTGRES_PASSWORD: example }
settings: { sync: ["on", "off"] }
command: postgres -c synchronous_commit={sync} -c max_connections=1000
ready: { command: "pg_isready -h {ip}", contains: accepting, within: 90s }
"#;

const POWER_CLOCK_DISK: [&str; 6] = [
    "healthy: 2s",
    "{ power-cut: all, for: 1s }",
    "healthy: 4s",
    "{ clock: { node: n1, jump: 1h }, for: 2s }",
    "{ disk: { node: all, slow: 20ms }, for: 2s }",
    "healthy: 2s",
];

/// A home directory with the program.
struct User {
    scene: Scene,
    home: PathBuf,
    /// `subordinate` or `own`.
    ids: &'static str,
}

impl User {
    fn new(target: &str) -> User {
        let scene = Scene::new();
        let home = scene.path().join("home");
        fs::create_dir_all(home.join("bin")).unwrap();
        fs::copy(binary(), home.join("bin/splitbrain")).unwrap();
        fs::write(home.join("target.yaml"), target).unwrap();
        let user = User { scene, home, ids: "subordinate" };
        user.shell("mkdir results conf && echo host >conf/file");
        std::os::unix::fs::symlink(user.home.join("results"), user.scene.results()).unwrap();
        user
    }

    fn with_tiny_image() -> User {
        let user = User::new(TINY);
        let mut build = Command::new(Path::new(SCRIPTS).join("tiny-image"));
        assert!(build.arg(user.home.join("tiny.tar")).arg(binary()).status().unwrap().success());
        user
    }

    fn with_image(name: &str, target: &str) -> User {
        let built = Command::new(Path::new(SCRIPTS).join("images")).output().unwrap();
        assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
        let directory = PathBuf::from(String::from_utf8(built.stdout).unwrap().trim());
        let user = User::new(target);
        fs::copy(directory.join(name), user.home.join(name)).unwrap();
        user
    }

    fn command(&self, line: &str) -> Command {
        let mut command = Command::new(Path::new(SCRIPTS).join("as-user"));
        command.arg(self.scene.path()).args([self.ids, "sh", "-ec", line]);
        command.env("POSTGRES_PASSWORD", "example");
        command
    }

    /// Returns standard output and error.
    #[track_caller]
    fn shell(&self, line: &str) -> String {
        let output = self.command(line).output().unwrap();
        let printed =
            String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(output.status.success(), "{line}: {printed}");
        printed
    }

    fn start(&self, phases: &[&str], flags: &str) -> Started {
        let phases: String = phases.iter().map(|phase| format!("  - {phase}\n")).collect();
        let workload = format!("type: register\nclients: 2\nphases:\n{phases}  - settle: 30s\n");
        fs::write(self.home.join("faults.yaml"), workload).unwrap();
        let line = format!("exec splitbrain run faults.yaml --target target.yaml {flags}");
        self.scene.start_as(self.command(&line))
    }

    #[track_caller]
    fn run(&self, phases: &[&str], flags: &str, exit: i32) -> Started {
        let mut run = self.start(phases, flags);
        assert_eq!(run.end(), exit, "{}{}", run.stdout(), run.stderr());
        run
    }

    fn assert_all_can_be_deleted(&self) {
        self.scene.assert_nothing_is_left();
        assert_eq!(self.shell("find results .cache ! -user $(id -u); rm -r results .cache"), "");
    }
}

/// A phase that ends the run with 255 unless the script succeeds in the container.
fn expect(script: &str) -> String {
    format!("{{ run: {{ node: n1, command: 'set -ex; {script}', undo: 'true' }}, for: 100ms }}")
}

#[test]
fn an_image_runs_with_its_own_users_and_loses_unsynced_writes_in_its_writable_layer() {
    let user = User::with_tiny_image();
    let phases = [
        "healthy: 1s",
        &expect(
            "[ $ORIGIN,$NODE,$PWD,$(cat /etc/hostname) = image,n1,/data,n1 ]; \
             [ $(stat -c %u /proc/1) = 70 ]; [ ! -e /usr/bin ]; [ -s {data}/note ]; \
             [ $(stat -c %d /) != $(stat -c %d /data) ]; \
             if echo x >/etc/fixed; then exit 1; fi; echo x >/scratch/gone; \
             echo kept >/etc/conf/file; sync /etc/conf/file; echo lost >>/etc/motd; echo lost >/new; \
             echo lost >/data/new; echo lost >>/etc/conf/file",
        ),
        "{ power-cut: all, for: 100ms }",
        "healthy: 1s",
        &expect(
            "[ $(cat /etc/motd),$(cat /etc/conf/file) = original,kept ]; [ ! -s /new ]; \
             [ ! -e /scratch/gone ]; [ ! -s /data/new ]",
        ),
        "{ clock: { node: n1, jump: 1h }, for: 500ms }",
        "healthy: 1s",
    ];
    let run = user.run(&phases, "", 0);
    let log = text(&run.run().join("nodes/n1/log"));
    assert_eq!(log.matches("pid 1, user 0, owner 70").count(), 2, "{log}");
    assert!(text(&run.run().join("plan.yaml")).contains("digest: sha256:"));
    assert_eq!(text(&user.home.join("conf/file")), "host\n");
    user.assert_all_can_be_deleted();
}

#[test]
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
#[ignore = "long: make test-all"]
fn a_wipe_restores_the_image_on_overlayfs_and_on_the_disk() {
    let user = User::with_tiny_image();
    let change =
        expect("rm /data/seed /bin/ls; mkdir /new; echo x >/etc/motd; echo x >/etc/conf/file");
    let restored = expect(
        "[ $(cat /data/seed),$(cat /etc/motd),$(cat /etc/conf/file) = original,original,host ]; \
         [ ! -e /new ]; ls {data}/note",
    );
    for fault in ["kill", "power-cut"] {
        let wipe = format!("{{ {fault}: {{ node: n1, wipe: true }}, for: 100ms }}");
        let run = user.run(
            &["healthy: 1s", &change, &wipe, "healthy: 1s", &restored, "healthy: 1s"],
            "",
            1,
        );
        assert_eq!(faults(&run.run()).len(), 3);
        // The failed run keeps what the node wrote, which was readable only for another user.
        assert!(run.run().join("data/n1/data/journal.jsonl").exists());
        assert!(!run.run().join("data/n1/bin").exists());
    }
    user.assert_all_can_be_deleted();
}

#[test]
#[ignore = "long: make test-all"]
fn process_faults_and_crash_points_work_under_an_init_process() {
    let user = User::with_tiny_image();
    fs::write(user.home.join("target.yaml"), format!("{TINY}init: true\n")).unwrap();
    let phases = [
        "healthy: 1s",
        "{ stop: n1, for: 200ms }",
        "healthy: 1s",
        "{ pause: n1, for: 300ms }",
        "{ load: { node: n1, processor: 50% }, for: 500ms }",
        "{ power-cut: n1, when: { file: journal.jsonl, call: fsync }, for: 2s }",
        "healthy: 2s",
    ];
    let run = user.run(&phases, "", 0);
    assert!(text(&run.run().join("nodes/n1/log")).contains("pid 2, user 0"));
    let exits = text(&run.run().join("nodes/n1/exit-status"));
    assert!(!exits.lines().next().unwrap().contains("SIGKILL"), "{exits}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_shared_volume_loses_the_writes_of_the_nodes_without_power() {
    let user = User::with_tiny_image();
    fs::write(user.home.join("target.yaml"), SHARED_VOLUME).unwrap();
    let write =
        "{ run: { node: worker, command: 'echo x >/uploads/a', undo: 'true' }, for: 100ms }";
    for (nodes, own_file, test, exit) in [
        ("[n1, worker]", "b", "! -s a -a ! -s b", 0),
        ("n1", "b", "-s a -a ! -s b", 0),
        ("n1", "a", "-s a", 2),
    ] {
        let cut = format!("{{ power-cut: {nodes}, for: 100ms }}");
        let written =
            expect(&format!("cd /uploads; [ -s a ]; echo x >c; sync c; echo x >>{own_file}"));
        let after = expect(&format!("cd /uploads; [ -s c -a {test} ]"));
        let run =
            user.run(&["healthy: 1s", write, &written, &cut, "healthy: 1s", &after], "", exit);
        assert!(run.stdout().contains("/uploads"), "{}", run.stdout());
    }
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

#[test]
#[ignore = "long: make test-all"]
fn a_name_is_read_from_docker_and_a_replay_needs_no_engine() {
    let user = User::new(&REDIS.replace("redis.tar", "local/redis"));
    let script = r#"
        trap '"$0" stop "$1"' EXIT
        "$0" start "$1"
        "$0" exec "$1" bin/splitbrain run "$2" --target target.yaml
        "$0" stop "$1"
        trap - EXIT
        bin/splitbrain run results/*/latest"#;
    let mut command = Command::new("sh");
    command.args([
        "-ec",
        script,
        &format!("{SCRIPTS}/engine"),
        &format!("images-{}", std::process::id()),
    ]);
    command.arg(user.scene.workload(&["healthy: 1s", "settle: 10s"])).current_dir(&user.home);
    let output = command.env("SPLITBRAIN_IMAGES", user.home.join("images")).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(String::from_utf8_lossy(&output.stdout).matches("PASS").count(), 2, "{output:?}");
}

#[test]
#[ignore = "long: make test-all"]
fn a_shell_enters_the_container_and_a_killed_run_leaves_nothing() {
    let user = User::with_tiny_image();
    let mut run = user.start(&["healthy: 1s", "{ disk: { node: n1, slow: 5ms }, for: 50s }"], "");
    run.until("the first operation", |run| !text(&run.run().join("history.jsonl")).is_empty());
    let script = "echo $NODE $PWD $(cat /proc/1/comm) $(cat seed)";
    assert_eq!(
        user.shell(&format!("splitbrain shell n1 -- sh -c '{script}'")),
        "n1 /data splitbrain original\n"
    );
    run.signal(Signal::SIGKILL);
    run.end();
    user.assert_all_can_be_deleted();
}

#[test]
#[ignore = "long: make test-all"]
fn without_subordinate_ids_it_starts_as_the_volumes_owner_or_says_what_is_missing() {
    let user = User { ids: "own", ..User::with_tiny_image() };
    let phases = ["healthy: 1s", "{ clock: { node: n1, jump: 1h }, for: 500ms }", "healthy: 1s"];
    let run = user.run(&phases, "", 0);
    assert!(run.stderr().contains("n1 starts as user 70"), "{}", run.stderr());
    fs::write(user.home.join("target.yaml"), format!("{TINY}run-as: root\n")).unwrap();
    let run = user.run(&phases, "", 255);
    assert!(run.stderr().contains("newuidmap"), "{}", run.stderr());
}

#[test]
#[ignore = "long: make test-all"]
fn a_replay_uses_the_recorded_image_or_is_rejected() {
    let user = User::with_tiny_image();
    let recorded = user.run(&["healthy: 1s"], "", 0).run();
    user.shell(
        "mkdir x; tar -C x -xf tiny.tar; sed -i s/=image/=rebuilt/ x/config.json; rm -f tiny.tar; \
         tar -C x -cf tiny.tar .",
    );
    let replay = format!("splitbrain run {} || echo exit $?", recorded.display());
    let printed = user.shell(&replay);
    assert!(printed.contains("has changed") && !printed.contains("exit 2"), "{printed}");
    let printed = user.shell(&format!("rm -r .cache; {replay}"));
    assert!(printed.contains("has changed") && printed.contains("exit 254"), "{printed}");
}

#[test]
fn a_plan_names_the_command_for_a_missing_image_and_a_run_is_rejected() {
    let scene = Scene::new();
    let target = scene.file("redis.yaml", &REDIS.replace("redis.tar", "local/absent:7"));
    for (command, exit) in [("plan", 0), ("run", 254)] {
        let mut splitbrain = crate::support::splitbrain();
        splitbrain.args([
            command,
            &scene.workload(&["healthy: 1s", "settle: 1s"]),
            "--target",
            &target,
        ]);
        splitbrain.env("DOCKER_HOST", format!("unix://{}/no-engine", scene.path().display()));
        let output = splitbrain.current_dir(scene.path()).output().unwrap();
        let words = String::from_utf8_lossy(&output.stderr)
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        assert_eq!(output.status.code(), Some(exit), "{words}");
        assert!(words.contains(" pull local/absent:7"), "{words}");
    }
}

#[test]
fn unusable_archives_and_mounts_are_rejected_together() {
    let scene = Scene::new();
    scene.file("redis.tar", &"not an archive".repeat(100));
    let target =
        scene.file("redis.yaml", &format!("{REDIS}volumes: [/dev/full:/a, ./b:/proc/b]\n"));
    let workload = scene.workload(&["healthy: 1s", "settle: 1s"]);
    let output = crate::support::splitbrain()
        .args(["plan", &workload, "--target", &target])
        .output()
        .unwrap();
    let printed = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(254), "{printed}");
    for problem in ["redis.tar cannot be used", "cannot mount /dev/full", "a mount on /proc/b"] {
        assert!(printed.contains(problem), "{printed}");
    }
}

#[test]
#[ignore = "long: make test-all"]
fn the_distroless_etcd_image_passes() {
    let user = User::with_image("etcd.tar", ETCD);
    user.run(&POWER_CLOCK_DISK, "", 0);
    user.assert_all_can_be_deleted();
}

#[test]
#[ignore = "long: make test-all"]
fn the_built_in_recipe_runs_in_the_distroless_etcd_image() {
    let user = User::with_image("etcd.tar", "extends: etcd\nimage: etcd.tar");
    user.run(&["healthy: 3s"], "", 0);
    user.assert_all_can_be_deleted();
}

#[test]
#[ignore = "long: make test-all"]
fn a_container_shares_a_directory_with_the_commands_on_the_host() {
    let user = User::with_tiny_image();
    let steps = "setup: echo token > {shared}/token\nafter-start: cat {shared}/token > {shared}/{node}\n\
                 prepare: grep token {shared}/n1\n";
    fs::write(user.home.join("target.yaml"), format!("{TINY}{steps}")).unwrap();
    user.run(&["healthy: 3s"], "", 0);
    user.assert_all_can_be_deleted();
}

fn assert_loses_writes_only_without_sync(user: &User, off: &str) {
    user.run(&POWER_CLOCK_DISK, "", 0);
    let run = user.run(&POWER_CLOCK_DISK[..3], &format!("--set sync={off}"), 1);
    assert!(run.stdout().contains("unsynced"), "{}", run.stdout());
    user.assert_all_can_be_deleted();
}

#[test]
#[ignore = "long: make test-all"]
fn the_redis_image_loses_writes_only_without_sync() {
    assert_loses_writes_only_without_sync(&User::with_image("redis.tar", REDIS), "no");
}

#[cfg(feature = "postgres")]
#[test]
#[ignore = "long: make test-all"]
fn the_postgres_image_loses_writes_only_without_sync() {
    assert_loses_writes_only_without_sync(&User::with_image("postgres.tar", POSTGRES), "off");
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
fn an_interactive_shell_returns_its_exit_code_and_the_terminal() {
    let user = User::with_tiny_image();
    let mut run = user.start(&["healthy: 50s"], "");
    run.until("the first operation", |run| !text(&run.run().join("history.jsonl")).is_empty());
    // Only the foreground process group may change the terminal's settings.
    let session = "splitbrain shell n1; echo code=$?; stty sane && echo foreground";
    let printed = user.shell(&format!("echo 'exit 7' | script -qec '{session}' /dev/null"));
    assert!(printed.contains("code=7") && printed.contains("foreground"), "{printed}");
    run.signal(Signal::SIGKILL);
    run.end();
}

#[test]
#[ignore = "long: make test-all"]
fn a_compose_file_with_build_runs_the_image_that_compose_built() {
    let user = User::new("");
    let file = "name: built\nservices: { web: { build: ., ports: ['8080:80'] } }\n";
    let dockerfile = "FROM local/app\nCOPY conf /www\nCMD [\"httpd\", \"-f\", \"-h\", \"/www\"]\n";
    let test =
        "until [ -e $SPLITBRAIN_DONE ]; do curl -s -m 1 localhost:8080; sleep 0.1; done >/dev/null
                [ \"$(curl -s --retry 9 --retry-all-errors localhost:8080/file)\" = host ]";
    let phases = "phases: [{ healthy: 1s }, { kill: web, for: 500ms }, { healthy: 1s }]";
    for (name, content) in
        [("compose.yaml", file), ("Dockerfile", dockerfile), ("test.sh", test), ("w.yaml", phases)]
    {
        fs::write(user.home.join(name), content).unwrap();
    }
    fs::write(user.home.join(".dockerignore"), "*\n!conf\n").unwrap();
    let script = r#"
        trap '"$0" stop "$1"' EXIT
        "$0" start "$1"
        "$0" exec "$1" sh -ec '
            bin/splitbrain run w.yaml --target . -- sh test.sh 2>&1 || echo exit $?
            DOCKER_BUILDKIT=0 docker compose build >&2
            bin/splitbrain run w.yaml --target . -- sh test.sh
            bin/splitbrain hunt w.yaml --target . --for 1ms -- sh test.sh'"#;
    let mut command = Command::new("sh");
    command.args(["-ec", script, &format!("{SCRIPTS}/engine")]);
    command.arg(format!("build-{}", std::process::id())).current_dir(&user.home);
    let output = command.env("SPLITBRAIN_IMAGES", user.home.join("images")).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let printed = String::from_utf8_lossy(&output.stdout);
    for expected in ["build web", "exit 254", "PASS  home: the command", "PASS  home: no failures"]
    {
        assert!(printed.contains(expected), "{expected}: {printed}");
    }
}
