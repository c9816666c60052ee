//! Placeholders for paths work from a directory whose name has spaces and quotes.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::scene::Scene;
use crate::shared;

const AWKWARD: &str = "Bob's \"new\" projects";

fn output_of(program: &Path, directory: &Path, arguments: &[&str]) -> (Option<i32>, String) {
    let mut command = Command::new(program);
    command.args(arguments).current_dir(directory);
    let output = command.env("SPLITBRAIN_TOOLS", program.with_file_name("tools")).output().unwrap();
    let text = [output.stdout, output.stderr].concat();
    (output.status.code(), String::from_utf8_lossy(&text).into_owned())
}

#[test]
fn a_recipe_finds_its_files_in_a_run_and_in_its_replay() {
    let scene = Scene::new();
    let directory = scene.path().join(AWKWARD);
    fs::create_dir_all(directory.join("tools")).unwrap();
    let program = directory.join("splitbrain");
    // `cp` keeps a writable descriptor of the copy out of this process.
    assert!(Command::new("cp").arg(shared::binary()).arg(&program).status().unwrap().success());
    fs::write(directory.join("serve.sh"), "exec \"$@\"\n").unwrap();
    fs::write(directory.join("tools/version"), "1.2.3\n").unwrap();
    let target = scene.target(&[
        ("exec {self} reference-node", "exec sh {target-dir}/serve.sh \"{self}\" reference-node"),
        (
            "nodes: 3\n",
            "nodes: 3\nversion: cat {tools}/version\n\
             prepare: test -f '{target-dir}/serve.sh' && {self} --version\n",
        ),
    ]);
    fs::rename(target, directory.join("store.yaml")).unwrap();
    let workload =
        scene.file("w.yaml", "{ type: register, rate: 20/s, phases: [{ healthy: 1s }] }\n");
    let results = scene.results().to_string_lossy().into_owned();
    let latest = format!("{results}/w-store/latest");
    for (from, arguments) in [
        (&*directory, vec!["run", &workload, "--target", "store.yaml", "--results", &results]),
        (Path::new("/"), vec!["run", &latest, "--results", &results]),
    ] {
        let (exit, text) = output_of(&program, from, &arguments);
        assert!(matches!(exit, Some(0 | 2)), "{exit:?}: {text}");
        let file = |name: &str| fs::read_to_string(Path::new(&latest).join(name)).unwrap();
        assert!(file("run.json").contains("1.2.3") && file("run.json").contains("complete"));
    }
}
