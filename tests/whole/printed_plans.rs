//! The text of `splitbrain plan`. After an intended change, rewrite `snapshots/` and review the diff:
//!
//! ```text
//! INSTA_UPDATE=always cargo test --test whole printed_plans
//! ```

use crate::support::splitbrain;

const CASES: [(&str, &str); 10] = [
    ("register", "register --target reference --commands"),
    ("adapted", "audit/kill-leader --target reference --set mode=quorum"),
    ("triggers", "tests/compat/workloads/triggers.yaml --target reference --commands"),
    ("partitions", "tests/compat/workloads/partitions.yaml --target reference"),
    ("data", "tests/compat/workloads/data.yaml --target etcd --commands"),
    ("network", "regions-partition --target reference"),
    ("load", "load-spike --target reference"),
    ("attached", "demo --target redis --attach 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003"),
    ("maelstrom", "g-set --node /bin/cat"),
    ("command", "kill --target reference --fail-fast --command-timeout 30s -- true"),
];

#[test]
fn printed_plans_are_unchanged() {
    let home = tempfile::tempdir().unwrap();
    for (name, line) in CASES {
        let mut command = splitbrain();
        command.env_clear().env("PATH", "/usr/bin:/bin").env("HOME", home.path());
        command.args(["plan", "--rules", "--seed", "7"]).args(line.split(' '));
        let output = command.output().unwrap();
        let text = String::from_utf8([output.stderr, output.stdout].concat()).unwrap();
        assert!(output.status.success(), "{line}: {text}");
        // Only root runs the node agent without sudo.
        let agent = "  sh -c KEEPER";
        assert!(nix::unistd::geteuid().is_root() || !text.contains(agent), "{text}");
        let text = text.replace("  sudo -n sh -c KEEPER", agent);
        // The plan for an existing cluster ends with the source of the node agent.
        insta::assert_snapshot!(name, text.split("KEEPER, the node agent").next().unwrap(), line);
    }
}
