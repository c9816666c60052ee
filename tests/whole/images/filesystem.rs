//! The writable layer and the volumes of a container under power cuts and wipes.

use std::fs;

use super::{TINY, User};
use crate::scene::{faults, text};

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
fn a_shared_volume_loses_the_writes_of_the_nodes_without_power() {
    let user = User::with_tiny_image();
    fs::write(user.home.join("target.yaml"), SHARED_VOLUME).unwrap();
    let write =
        "{ run: { node: worker, command: 'echo x >/uploads/a', undo: 'true' }, for: 100ms }";
    for (nodes, own_file, test, exit) in [
        ("[n1, worker]", "b", "! -s a -a ! -s b", 0),
        ("n1", "b", "-s a -a ! -s b", 0),
        ("n1", "a", "-s a", 2),
        ("[n1, worker]", "a", "! -s a", 0),
    ] {
        let cut = format!("{{ power-cut: {nodes}, for: 100ms }}");
        let written =
            expect(&format!("cd /uploads; [ -s a ]; echo x >c; sync c; echo x >>{own_file}"));
        let after = expect(&format!("cd /uploads; [ -s c -a {test} ]"));
        let run =
            user.run(&["healthy: 1s", write, &written, &cut, "healthy: 1s", &after], "", exit);
        assert!(run.stdout().contains("/uploads"), "{}", run.stdout());
        assert_eq!(run.stdout().contains("all its writers in one fault"), exit == 2);
    }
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
