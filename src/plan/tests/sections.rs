//! No section or field of a target file is ignored: it changes the target, gets a warning, or is rejected.

use splitbrain_spec::TargetSpec;
use splitbrain_targets::TARGETS;

use crate::cluster::{attached, layer, recipe};

const ATTACH: &str = " --attach 127.0.0.1:7001";

/// Each kind of target file, with its flags. `NAME` is a built-in target.
const KINDS: [(&str, &str); 8] = [
    ("driver: NAME\naccess: local\nnodes: { n1: '127.0.0.1:7001' }\n", ""),
    ("driver: NAME\n", ATTACH),
    ("extends: NAME\n", ""),
    ("extends: NAME\n", ATTACH),
    ("driver: NAME\nnodes: 1\nstart: exec own\n", ""),
    ("driver: NAME\nnodes: 1\nstart: exec own\n", ATTACH),
    ("driver: NAME\nservices: { own: { start: exec own } }\n", ""),
    ("driver: NAME\ncompose: own.yaml\n", ""),
];

struct Directory(tempfile::TempDir);

impl Directory {
    fn new() -> Directory {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("own.yaml"), "services: { own: { image: own } }")
            .unwrap();
        Directory(directory)
    }

    /// With the real recipes, and drivers that accept every section.
    fn load(&self, text: &str, flags: &str) -> Result<TargetSpec, String> {
        let path = self.0.path().join("mine.yaml");
        std::fs::write(&path, text).unwrap();
        super::extends::load(&format!("{}{flags}", path.display()), &[])
    }
}

/// The driver's own section is merged over the inherited one, and that of every other driver is rejected.
fn check_sections(target: &str) {
    let (directory, drivers) = (Directory::new(), splitbrain_targets::drivers());
    for (kind, flags) in KINDS {
        let file = kind.replace("NAME", target);
        let plain = match directory.load(&file, flags) {
            Err(error) if error.contains("it describes an existing cluster") => continue,
            Err(error) if error.contains("needs a program to run") => continue,
            loaded => loaded.unwrap_or_else(|error| panic!("{file}{flags}: {error}")),
        };
        let driver = plain.driver_name();
        let own = format!("{file}user: app\n{driver}: {{ probe: 1 }}\n");
        let mut expected = plain.driver_config.clone();
        (expected["probe"], expected["user"]) = (1.into(), "app".into());
        assert_eq!(
            directory.load(&own, flags).map(|it| it.driver_config),
            Ok(expected),
            "{own}{flags}"
        );

        let others = Vec::from_iter(drivers.iter().filter(|it| **it != driver));
        let sections: String = others.iter().map(|it| format!("{it}: {{ probe: 1 }}\n")).collect();
        let errors = directory.load(&format!("{file}{sections}"), flags).unwrap_err();
        for other in others {
            assert!(
                errors.contains(&format!("`{other}:` does not match")),
                "{file}{flags}: {errors}"
            );
        }
    }
}

#[test]
fn a_section_applies_or_is_rejected() {
    ["patroni", "mariadb", "seaweedfs", "redis-sentinel"].into_iter().for_each(check_sections);
}

#[test]
#[ignore = "long: make test-all"]
fn a_section_applies_or_is_rejected_with_every_built_in_target() {
    TARGETS.iter().for_each(|target| check_sections(target.name));
}

#[test]
fn every_top_level_field_has_an_effect() {
    let elsewhere = [
        // A flag replaces them.
        &["access", "nodes"][..],
        // Other commands read them.
        &["about", "claim", "matrix", "hunt"],
        // They take effect through the workload, a flag or another field.
        &[
            "max-value-size",
            "keeps-data",
            "bootstrap-settings",
            "names",
            "members",
            "admin",
            "lists",
            "versions",
            "options",
        ],
    ]
    .concat();
    // Where the schema's example is the default.
    let examples = [
        ("warm-up", "7s"),
        ("failover-allowance", "7s"),
        ("operations", "[write]"),
        ("clients", "beside"),
        ("sysctl", "{ net.ipv4.tcp_retries2: 7 }"),
        ("primary", "{ command: own-leader }"),
    ];
    let (directory, mut ignored) = (Directory::new(), Vec::new());
    for (kind, flags) in KINDS {
        let file = kind.replace("NAME", "memcached");
        let plain = directory.load(&file, flags).unwrap();
        for (name, example, _) in
            recipe::OTHERS.into_iter().chain(layer::LAYER).chain(attached::FIELDS)
        {
            let example = examples.iter().find(|it| it.0 == name).map_or(example, |it| it.1);
            let is_same = |it: TargetSpec| it == plain;
            if !elsewhere.contains(&name)
                && directory.load(&format!("{file}{name}: {example}\n"), flags).is_ok_and(is_same)
            {
                ignored.push(format!("`{name}` in {file:?}{flags}"));
            }
        }
    }
    assert!(ignored.is_empty(), "{ignored:#?}");
}

#[test]
fn an_empty_section_keeps_the_login() {
    let target = Directory::new().load("driver: mariadb\nuser: app\nmysql:\n", ATTACH).unwrap();
    assert_eq!(target.driver_config["user"], "app");
    assert_eq!(target.driver_config["database"], "splitbrain");
}

#[test]
fn a_section_that_is_named_after_the_target_gets_the_name_of_the_driver() {
    for field in ["driver", "extends"] {
        let file = format!("{field}: patroni\npatroni: {{ database: a }}\n");
        let error = Directory::new().load(&file, ATTACH).unwrap_err();
        assert!(error.contains("rename it to `postgres:`"), "{error}");
    }
}

#[test]
fn a_flag_names_the_fields_that_it_leaves_unused() {
    let directory = Directory::new();
    let warning = |file| directory.load(file, ATTACH).unwrap().stack.warnings.concat();
    let recipe =
        "extends: etcd\nflags: -x\nsettings: { pre-vote: false, read: serializable }\nuser: app\n";
    assert!(
        warning(recipe).ends_with("do not apply: `flags`, `settings.pre-vote`"),
        "{}",
        warning(recipe)
    );
    let remote = "driver: etcd\naccess: ssh\nssh: { user: a }\nnodes: { a: '192.0.2.1:1' }\n";
    assert!(warning(remote).ends_with("do not apply: `ssh`"));
    assert_eq!(warning("extends: etcd\nuser: app\n"), "");
    let target = directory.load("extends: etcd\nfailover: no\n", ATTACH).unwrap();
    assert_eq!(target.traits.failover, Some(false));
}
