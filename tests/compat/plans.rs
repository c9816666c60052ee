//! The output of `splitbrain plan`, and `plan.yaml`, for every built-in workload and some special cases.

use std::fs;
use std::path::Path;

use splitbrain::plan::{OWN_TARGETS, Request, WORKLOADS, stored};

use crate::recording::{self, Case};
use crate::support::{load, splitbrain, transcript};

const SEED: u64 = 7;
const ADDRESSES: &str = "127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003";

/// The workloads whose type the reference store does not have.
const TRANSACTIONAL: [&str; 7] = [
    "bank",
    "isolation",
    "list-append",
    "rw-register",
    "transfer",
    "txn-list-append",
    "txn-rw-register",
];

/// The arguments of `plan`, separated by `|`. Files are in `workloads/`, next to this one.
const SPECIAL: &[&str] = &[
    "triggers.yaml|--target|reference",
    "partitions.yaml|--target|reference",
    "data.yaml|--target|etcd",
    "register|--target|etcd|--fault|admin: transfer-leader|--time|20s|--expect|writes-back<2s",
    "register|--target|etcd|--set|read=serializable|--expect|AP",
    "findings/etcd-locks|--control",
    "demo|--target|redis|--attach|ADDRESSES",
    "pause|--target|etcd|--attach|ADDRESSES",
    "lin-kv|--node|/bin/cat",
    "g-set|--node|/bin/cat",
    "g-counter|--node|/bin/cat",
    "unique-ids|--node|/bin/cat",
    "kafka|--node|/bin/cat",
    "demo|--target|reference|--fail-fast",
    "kill|--target|reference|--command-timeout|30s|--|sh|-c|echo 'a b'",
    "no-clients.yaml|--target|reference|--fail-fast|--|true",
    // Rejected.
    "no-clients.yaml|--target|reference",
    "sql|--target|reference",
    "set|--target|reference|--fail-fast",
    "power-cut|--target|etcd|--attach|ADDRESSES",
];

/// The value of a top-level field.
fn field<'a>(yaml: &'a str, name: &str) -> Option<&'a str> {
    yaml.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": ")?.split(' ').next())
}

fn lacks_driver(target: &str) -> bool {
    let own = OWN_TARGETS.iter().find(|(name, _)| *name == target).map(|(_, recipe)| *recipe);
    let recipe = own.or_else(|| Some(splitbrain_targets::target(target)?.recipe)).expect(target);
    match field(recipe, "driver") {
        Some(driver) => splitbrain_targets::is_left_out(driver),
        None => lacks_driver(field(recipe, "like").expect(target)),
    }
}

/// The arguments of each case, and whether this build has its driver.
fn cases() -> Vec<(Vec<&'static str>, bool)> {
    let built_in = WORKLOADS.iter().map(|&(name, yaml)| {
        if let Some(target) = field(yaml, "target") {
            return (vec![name], !lacks_driver(target));
        }
        let target = match name {
            "sql" => "postgres",
            _ if TRANSACTIONAL.contains(&name) => "etcd",
            _ => "reference",
        };
        (vec![name, "--target", target], !lacks_driver(target))
    });
    let words = |line: &'static str| {
        line.split('|').map(|word| if word == "ADDRESSES" { ADDRESSES } else { word }).collect()
    };
    built_in.chain(SPECIAL.iter().map(|line| (words(line), true))).collect()
}

fn workloads() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/compat/workloads"))
}

/// The output of `plan --rules`, without the source of the node agent that it ends with for an attached cluster.
fn printed(directory: &Path, arguments: &[&str]) -> String {
    let text = transcript(&splitbrain(directory, &[&["plan", "--rules"], arguments].concat()));
    text.split("KEEPER, the node agent").next().unwrap().to_string()
}

/// `None` if a [`Request`] cannot express the arguments.
fn request(arguments: &[&str]) -> Option<Request> {
    let workload = match arguments[0].ends_with(".yaml") {
        true => workloads().join(arguments[0]).display().to_string(),
        false => arguments[0].to_string(),
    };
    let mut request = Request { workload, seed: Some(SEED), ..Request::default() };
    let mut words = arguments[1..].iter().map(ToString::to_string);
    while let Some(flag) = words.next() {
        match flag.as_str() {
            "--target" => request.target = words.next()?,
            "--attach" => request.target += &format!(" --attach {}", words.next()?),
            "--node" => request.target = format!("maelstrom --node {}", words.next()?),
            "--set" => request.set.extend(words.next()),
            "--fault" => request.fault.extend(words.next()),
            "--expect" => request.expect.extend(words.next()),
            "--time" => request.time = words.next(),
            "--control" => request.control = true,
            _ => return None,
        }
    }
    Some(request)
}

#[test]
fn the_output_of_plan_is_unchanged() {
    let seed = SEED.to_string();
    let case = |(arguments, has_driver): (Vec<&str>, bool)| {
        let seeded = [&["--seed", &seed], &arguments[..]].concat();
        (arguments.join(" "), has_driver.then(|| printed(workloads(), &seeded)))
    };
    recording::check("plan.txt", &cases().into_iter().map(case).collect::<Vec<_>>());
}

/// Each file must also read back as the same plan, in the library and in the program.
#[test]
fn plan_yaml_is_unchanged() {
    let directory = tempfile::tempdir().unwrap();
    let mut files: Vec<Case> = Vec::new();
    for (arguments, has_driver) in cases() {
        let name = arguments.join(" ");
        if !has_driver {
            files.push((name, None));
            continue;
        }
        // The recording of `plan` has the errors.
        let Some(Ok(plan)) = request(&arguments).map(|request| load(&request)) else { continue };
        let yaml = stored::to_yaml(&plan).unwrap();
        assert_eq!(stored::parse("plan.yaml", &yaml).unwrap(), plan, "{name}");
        fs::write(directory.path().join("plan.yaml"), &yaml).unwrap();
        let output = splitbrain(directory.path(), &["plan", "plan.yaml"]);
        assert!(output.status.success(), "{name}: {}", transcript(&output));
        let file = format!("  workload: {}", arguments[0]);
        let lines = yaml.lines().map(|line| match line.contains("/tests/compat/workloads/") {
            true => file.as_str(),
            false => line,
        });
        files.push((name, Some(lines.collect::<Vec<_>>().join("\n"))));
    }
    recording::check("plan-yaml.txt", &files);
}
