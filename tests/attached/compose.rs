//! `--compose` on a Docker engine: discovery, partitions and link faults.

use crate::docker::{Docker, footprint};
use crate::scene::light;

#[test]
#[ignore = "long: make test-all"]
fn a_partition_blocks_every_network_of_containers_without_a_shell() {
    let docker = Docker::start();
    let shell = docker.up("etcd", "");
    let before = footprint(&shell);
    let phases = ["healthy: 1s", "{ partition: { isolate: n3 }, for: 4s }", "healthy: 2s"];
    let run = shell.run(&light(&phases), "--target etcd --compose etcd");
    assert_eq!((run.exit, &*run.finding("linearizable")), (0, "valid"), "{}", run.story());
    run.assert_cuts(1);
    let partition = &run.partitions()[0];
    assert_eq!(run.latencies("n3", &partition["began"], &partition["heal_commanded"]), [0_u64; 0]);
    assert_eq!(footprint(&shell), before);
}
