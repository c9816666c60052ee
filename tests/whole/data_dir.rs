//! `--data-dir` holds the nodes' data during the run, and nothing afterwards.

use std::fs;

use nix::sys::signal::Signal;

use crate::scene::{Scene, eventually};

#[test]
fn the_data_is_deleted_after_an_interrupt_and_after_a_kill() {
    for signal in [Signal::SIGINT, Signal::SIGKILL] {
        let scene = Scene::new();
        let (workload, disk) =
            (scene.workload(&["healthy: 60s", "settle: 10s"]), scene.path().join("disk"));
        let arguments = ["run", &workload, "-t", "reference", "--data-dir", disk.to_str().unwrap()];
        let mut rejected = scene.start(&arguments);
        assert_eq!(rejected.end(), 254, "{}", rejected.stderr());

        fs::create_dir(&disk).unwrap();
        let entry = || fs::read_dir(&disk).unwrap().next().map(|it| it.unwrap().path());
        let mut run = scene.start(&arguments);
        run.until_nemesis("healthy");
        assert!(fs::read_dir(entry().unwrap().join("nodes/n1")).unwrap().count() > 0);
        run.signal(signal);
        run.end();
        eventually("the data is deleted", || entry().is_none());
        scene.assert_nothing_is_left();
    }
}
