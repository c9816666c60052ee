//! `kill` and `stop` of plain processes, which the user's command starts again.

use crate::deployments::{Cluster, Deployment};
use crate::endings::PHASES;
use crate::scene::light;

/// The value of the `--start` that the rejection of a run on PostgreSQL proposes.
fn proposal(cluster: &Cluster, workload: &str, target: &str) -> String {
    let rejected = cluster.shell.run(workload, target);
    assert_eq!(rejected.exit, 254, "{}", rejected.story());
    let proposal = rejected.stderr.lines().find_map(|line| line.trim().strip_prefix("| --start "));
    // PostgreSQL has changed into its data directory.
    proposal.expect(&rejected.stderr).replace("-D data", "-D .")
}

#[test]
fn the_proposed_command_restarts_a_server_as_its_user_and_with_its_log() {
    let cluster = Cluster::start("postgres", Deployment::Processes, "none");
    let (shell, target) = (&cluster.shell, format!("--yes --attach {}", cluster.url("primary")));
    let workload = light(&["healthy: 1s", "{ kill: n2, for: 1s }", "healthy: 2s"]);
    let command = proposal(&cluster, &workload, &target);
    let describe = || {
        shell.succeed(
            "cd /proc/$(head -n 1 /run/cluster/member2/data/postmaster.pid)
             grep -E '^(Uid|Gid|Groups|Umask)' status; readlink cwd fd/2; cat cgroup",
        )
    };
    let misspelt = command.replace("bin/postgres", "bin/postgre");
    let rejected = shell.run(&workload, &format!("{target} --start {misspelt}"));
    assert!(
        rejected.exit == 254 && rejected.stderr.contains("would not find"),
        "{}",
        rejected.story()
    );
    let before = describe();
    let run = shell.run(&workload, &format!("{target} --start {command}"));
    assert_eq!((run.exit, run.faults().len()), (0, 1), "{}", run.story());
    assert_eq!(describe(), before);
    shell.rejects("run results/*/latest --yes", "`--allow-shell`");
    cluster.verify();
}

#[test]
#[ignore = "long: make test-all"]
fn postgres_stops_cleanly_and_a_command_that_starts_nothing_is_no_crash() {
    let cluster = Cluster::start("postgres", Deployment::Processes, "none");
    let target = format!("--yes --attach {}", cluster.url("primary"));
    let workload = light(&["healthy: 1s", "{ stop: n2, for: 1s }", "healthy: 2s"]);
    let command = proposal(&cluster, &workload, &target);
    let run = cluster.shell.run(&workload, &format!("{target} --start {command}"));
    assert_eq!(run.exit, 0, "{}", run.story());
    cluster.shell.succeed("grep 'received fast shutdown' /run/cluster/member2/log");
    let run = cluster.shell.run(&workload, &format!("{target} --start n2=false"));
    assert_eq!(run.exit, 255, "{}", run.story());
    assert!(run.story().contains("check its start command"), "{}", run.story());
}

#[test]
#[ignore = "long: make test-all"]
fn a_target_file_has_the_commands_by_name() {
    let cluster = Cluster::start("etcd", Deployment::Processes, "none");
    let file = "driver: etcd\nstart-commands: { n2: bash /run/cluster/member2.sh }\n";
    cluster.shell.write("t.yaml", file);
    let run =
        cluster.shell.run(&light(&PHASES), &format!("-t t.yaml --attach {}", cluster.url("all")));
    assert_eq!((run.exit, run.faults().len()), (0, 2), "{}", run.story());
    assert_eq!(cluster.shell.succeed("wc -l </run/cluster/member2/starts"), "3\n");
    cluster.verify();
}
