//! No other user of the host can read the results, connect to a cluster or see a password.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::process::Command;

use nix::sys::signal::Signal;
use nix::unistd::geteuid;

use crate::scene::{Scene, text};
use crate::support::splitbrain;

/// It fails, because each read returns the first value of its key.
const WORKLOAD: &str = "
target: store.yaml
type: register
env: { API_TOKEN: hush-1111 }
shell:
  write: API_KEY=hush-2222 sh check.sh; echo $VALUE >>$SHARED/$KEY
  read: test ! -e $SHARED/$KEY || head -1 $SHARED/$KEY
rate: 20/s
phases: [healthy: 1s]
";
/// It notes the secrets that it gets, and the arguments of its shell.
const CHECK: &str = "echo $API_TOKEN $API_KEY >>seen; cat /proc/$PPID/cmdline >>arguments";
const TARGET: &str = "
extends: reference
environment: { DB_PASSWORD: hush-3333 }
start: echo $DB_PASSWORD --token hush-4444; {inherited}
";
const CALLER: u32 = 64_001;
const STRANGER: u32 = 64_002;

/// Standard output and error.
#[track_caller]
fn shell(scene: &Scene, line: &str, exit: i32) -> String {
    let mut command = Command::new("sh");
    command.args(["-c", line]).arg(splitbrain().get_program()).current_dir(scene.path());
    let output = command.output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(exit), "{line}: {printed}");
    printed
}

fn project() -> Scene {
    let scene = Scene::new();
    for (name, content) in [("w.yaml", WORKLOAD), ("check.sh", CHECK), ("store.yaml", TARGET)] {
        scene.file(name, content);
    }
    scene
}

#[test]
fn results_have_only_the_names_of_secrets_and_a_replay_gets_the_values() {
    let scene = project();
    let last_seen = || text(&scene.path().join("seen")).lines().last().unwrap().to_string();
    shell(&scene, "$0 run w.yaml --times 1", 1);
    assert_eq!(last_seen(), "hush-1111 hush-2222");
    shell(&scene, "$0 report latest", 1);
    shell(&scene, "$0 bundle --runs 0", 0);
    shell(&scene, "grep -r hush results bug-report arguments", 1);
    let open = "find results/*/2* results/suite/* bug-report -prune -perm /077";
    assert_eq!(shell(&scene, open, 0), "");

    let question = shell(&scene, "$0 run results/w-store/latest", 254);
    assert!(
        question.contains("API_KEY=<secret.API_KEY>") && !question.contains("hush"),
        "{question}"
    );
    let replay = "$0 run results/w-store/latest --allow-shell";
    shell(&scene, &format!("rm seen; {replay}"), 1);
    assert_eq!(last_seen(), "hush-1111 hush-2222");
    let error = shell(&scene, &format!("rm w.yaml; {replay}"), 254);
    assert!(error.contains("API_KEY, API_TOKEN") && error.contains("export"), "{error}");
    shell(&scene, &format!("API_TOKEN=a API_KEY=b {replay}"), 1);
    assert_eq!(last_seen(), "a b");
}

#[test]
#[ignore = "long: make test-all"]
fn a_hunt_and_an_audit_store_no_secret_of_their_files_or_command() {
    let scene = project();
    scene.file("w.yaml", &WORKLOAD.replace("1s]", "1s, { pause: n1, for: 1s }, healthy: 1s]"));
    let command = "-- bash -c ': </dev/tcp/$SPLITBRAIN_N1_HOST/$SPLITBRAIN_N1_PORT; sleep 4' --token hush-5555";
    shell(&scene, &format!("$0 hunt w.yaml --for 20s --no-shrink {command}"), 1);
    let audit = format!("timeout -s INT 4 $0 audit -t store.yaml --only process {command}");
    shell(&scene, &format!("{audit}; test -s results/audit-*/latest/audit.json"), 0);
    shell(&scene, "grep -r hush results", 1);
    assert_eq!(shell(&scene, "find results/*/2* results/hunt/*.* -prune -perm /077", 0), "");
    let replay = "$0 run results/hunt/found.yaml --times 1";
    let error = shell(&scene, replay, 254);
    assert!(error.contains("API_KEY, API_TOKEN"), "{error}");
    shell(&scene, &format!("API_KEY=a API_TOKEN=b {replay}; grep 'b a' seen"), 0);
}

#[test]
fn results_belong_to_the_user_who_called_sudo() {
    if !geteuid().is_root() {
        return;
    }
    let scene = project();
    shell(&scene, &format!("SUDO_UID={CALLER} SUDO_GID={CALLER} $0 run w.yaml --times 1"), 1);
    assert_eq!(shell(&scene, &format!("find results ! -uid {CALLER}"), 0), "");
    assert_eq!(fs::metadata(scene.path()).unwrap().uid(), 0);
}

#[test]
fn only_the_user_of_up_can_connect() {
    if !geteuid().is_root() {
        return;
    }
    let scene = Scene::new();
    fs::set_permissions(scene.path(), Permissions::from_mode(0o755)).unwrap();
    let mut command = splitbrain();
    command.args(["up", "--json"]).current_dir(scene.path()).env("SUDO_UID", CALLER.to_string());
    let mut up = scene.start_as(command);
    up.until("the cluster is up", |up| up.stdout().ends_with('\n'));
    let status: serde_json::Value = serde_json::from_str(&up.stdout()).unwrap();
    let port = status["nodes"][0]["address"].as_str().unwrap().replace(':', "/");
    let request =
        format!("exec 3<>/dev/tcp/{port}; printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3");
    let is_served = |user| {
        let output = Command::new("bash").args(["-c", &request]).uid(user).output().unwrap();
        output.stdout.starts_with(b"HTTP/")
    };
    assert_eq!([0, CALLER, STRANGER].map(is_served), [true, true, false]);
    assert!(up.stderr().contains(&STRANGER.to_string()), "{}", up.stderr());
    up.signal(Signal::SIGINT);
    up.end();
}

#[test]
fn no_process_of_ours_keeps_a_password_in_its_arguments() {
    let scene = Scene::new();
    scene.file("w.yaml", "type: register\nphases: [healthy: 1s]");
    // The command's parent is the supervisor, and process 1 is a copy of the main process.
    scene.file("show.sh", "cat /proc/1/cmdline /proc/$PPID/cmdline >arguments; echo $2 >given");
    let run = "$0 run w.yaml -t reference --set mode=single -- sh show.sh --password hush; true";
    let printed = shell(&scene, run, 0);
    let arguments = text(&scene.path().join("arguments"));
    assert_eq!(arguments.matches("--password\0***").count(), 2, "{arguments}: {printed}");
    assert_eq!(text(&scene.path().join("given")), "hush\n");
    shell(&scene, "grep -r hush results arguments", 1);
}
