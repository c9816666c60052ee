//! A command that injects its own faults, and `--after-recovery`.

use std::fs;
use std::net::TcpListener;
use std::path::PathBuf;

use crate::ordinary::Ordinary;
use crate::scene::{Scene, cuts, faults, text};

/// With `BUG`, `web` loses its page when it restarts.
const TARGET: &str = r#"
services:
  web:
    start: |
      cd {data}
      if [ -e page ] && [ -e {target-dir}/BUG ]; then rm page; else touch page; fi
      exec python3 -m http.server 80
    ports: ["8080:80"]
    ready: { http: "http://{ip}/" }
  other: { start: exec sleep 600 }
"#;

const PRELUDE: &str = r#"set -ex
get() { curl -sSf -m "${1:-10}" --noproxy '*' localhost:8080/page; }
exits() { code=$1; shift; "$@" && exit 9; [ $? = "$code" ]; }
"#;

struct Project {
    scene: Scene,
    user: Ordinary,
}

impl Project {
    fn new(phases: &str, script: &str) -> Project {
        let scene = Scene::new();
        let project = Project { user: Ordinary::in_scene(&scene), scene };
        project.write("t.yaml", TARGET);
        project.write("w.yaml", &format!("phases: [{phases}]"));
        project.write("test.sh", &format!("{PRELUDE}{script}"));
        project
    }

    fn write(&self, name: &str, content: &str) {
        fs::write(self.user.home.join(name), content).unwrap();
    }

    /// Returns the output on one line.
    #[track_caller]
    fn run(&self, arguments: &str, exit: i32) -> String {
        let line = format!("splitbrain {arguments} -- sh test.sh 2>&1");
        let output = self.user.shell(&line).output().unwrap();
        let printed = String::from_utf8_lossy(&output.stdout);
        assert_eq!(output.status.code(), Some(exit), "{line}: {printed}");
        self.scene.assert_nothing_is_left();
        printed.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    fn latest(&self, workload: &str) -> PathBuf {
        self.user.home.join(format!("results/{workload}-t/latest"))
    }
}

#[test]
#[ignore = "long: make test-all"]
fn its_faults_outlast_a_phase_are_healed_at_its_exit_and_are_replayed_once() {
    let script = "exits 254 splitbrain inject 'link: { delay: 5ms }'
        splitbrain inject 'pause: web'
        until [ -e $SPLITBRAIN_DONE ]; do sleep 0.1; done
        exits 28 get 0.3
        splitbrain revert --wait; get
        splitbrain inject 'partition: { isolate: other }'; sleep 0.5";
    let project = Project::new("{ pause: other, for: 1s }, healthy: 100ms", script);
    for arguments in ["run w.yaml -t t.yaml", "run results/w-t/latest"] {
        project.run(arguments, 0);
        let run = project.latest("w");
        assert_eq!((faults(&run).len(), cuts(&run).len()), (2, 1));
        assert!(text(&run.join("report.html")).contains("pause web, injected by the command"));
    }
}

#[test]
#[ignore = "long: make test-all"]
fn up_prepares_for_the_faults_of_a_command_and_run_when_they_are_allowed() {
    let script = "splitbrain inject 'link: { delay: 1s, to: clients }'; exits 28 get 0.5; sleep 2
        splitbrain revert; splitbrain inject 'kill: web'; splitbrain revert --wait; get";
    let project = Project::new("healthy: 100ms", script);
    project.run("run w.yaml -t t.yaml --allow 'link: { delay: 1ms, to: clients }'", 0);
    project.run("up -t t.yaml", 0);
    project.write("BUG", "");
    assert!(project.run("run results/up-t/latest", 1).contains("404"));
    assert_eq!(faults(&project.latest("up")).len(), 2);
    assert!(project.run("hunt -t t.yaml --for 1ms", 2).contains("cannot control faults"));
    project.write("test.sh", &format!("{PRELUDE}get"));
    assert!(project.run("up -t t.yaml", 2).contains("tested nothing"));
}

#[test]
#[ignore = "long: make test-all"]
fn an_ordinary_suite_fails_after_the_recovery_that_breaks_the_service() {
    let phases = "healthy: 100ms, { pause: web, for: 300ms }, healthy: 100ms, \
                  { kill: web, for: 300ms }, settle: 1s";
    let project = Project::new(phases, "get");
    project.write("BUG", "");
    let printed = project.run("run w.yaml -t t.yaml --after-recovery", 1);
    assert!(printed.contains("after fault 2 of 2 (kill web): \"curl: (22)"), "{printed}");
    assert_eq!(text(&project.latest("w").join("command.log")).matches("+ curl").count(), 3);
}

#[test]
#[ignore = "long: make test-all"]
fn a_search_with_an_ordinary_suite_blames_only_the_faults() {
    let script = "get || { echo 'E   assert page'; echo '1 failed'; exit 1; }";
    let project = Project::new("healthy: 100ms, { kill: web, for: 1s }, healthy: 100ms", script);
    let hunt = "hunt w.yaml -t t.yaml --for 1ms --no-shrink --after-recovery";
    let audit = "audit -t t.yaml --only process --after-recovery";
    project.run(hunt, 0);
    project.run(audit, 0);
    project.write("BUG", "");
    for printed in [project.run(hunt, 1), project.run(audit, 1)] {
        assert!(printed.contains("(kill web): \"assert page\""), "{printed}");
        assert!(printed.contains("--after-recovery -- sh test.sh"), "{printed}");
    }
    let on_page = "grep -q 'E   assert page' results/hunt/*/hunt.html";
    assert!(project.user.shell(on_page).status().unwrap().success());
    project.write("test.sh", &format!("{PRELUDE}get; mkdir $SPLITBRAIN_DONE.once"));
    assert!(project.run(hunt, 2).contains("when it runs again"));
}

#[test]
fn up_forwards_a_published_port_unless_it_is_taken() {
    let project = Project::new("", "");
    let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
    let [taken, free] = listeners.each_ref().map(|it| it.local_addr().unwrap().port());
    let _held = listeners.into_iter().next();
    project.write("t.yaml", &TARGET.replace("8080:80", &format!("{taken}:80\", \"{free}:80")));
    let mut up = project.scene.start_as(project.user.command(&["up", "-t", "t.yaml"]));
    up.until("the cluster is up", |up| up.stdout().contains("Press Ctrl-C"));
    assert!(up.stdout().contains(&format!("127.0.0.1:{free}")), "{}", up.stdout());
    assert!(up.stderr().contains(&format!("{taken} does not lead to web")), "{}", up.stderr());
    let get = format!("curl -sSf --noproxy '*' 127.0.0.1:{free}/page");
    assert!(project.user.shell(&get).status().unwrap().success());
}

#[test]
#[ignore = "long: make test-all"]
fn a_repeated_command_may_inject_the_allowed_faults() {
    let script = "get; splitbrain inject 'link: { delay: 5ms }'; sleep 1; splitbrain revert; get";
    let project = Project::new("healthy: 100ms", script);
    let printed = project.run("run w.yaml -t t.yaml --times 2 --allow 'link: { delay: 5ms }'", 0);
    assert!(printed.contains("2 of 2 runs passed"), "{printed}");
    assert_eq!(faults(&project.latest("w")).len(), 1);
}
