//! Properties of the built-in recipes that need no running server.

use serde_json::Value;
use splitbrain_plan::OWN_TARGETS;
use splitbrain_targets::TARGETS;

/// The recipes that start servers. The others describe existing clusters, which have no logs.
fn recipes() -> Vec<(&'static str, Value)> {
    let texts = TARGETS.iter().map(|target| (target.name, target.recipe));
    let parse = |(name, text)| (name, serde_yaml::from_str::<Value>(text).unwrap());
    let all = texts.chain(OWN_TARGETS.iter().copied()).map(parse);
    all.filter(|(_, recipe)| recipe.get("start").is_some()).collect()
}

fn recipe(name: &str) -> Value {
    recipes().into_iter().find(|(other, _)| *other == name).expect(name).1
}

#[test]
fn every_recipe_that_starts_servers_has_error_patterns() {
    assert!(recipes().len() > 20);
    for (name, recipe) in recipes() {
        assert!(recipe["errors"].as_array().is_some_and(|errors| !errors.is_empty()), "{name}");
    }
}

/// Its default depends on the version of MariaDB.
#[test]
fn mariadb_recipes_set_snapshot_isolation() {
    for (name, value) in [("mariadb", "{snapshot-isolation}"), ("galera", "OFF")] {
        let recipe = recipe(name);
        let config = recipe["files"]["my.cnf"].as_str().unwrap();
        let line = format!("\nloose-innodb-snapshot-isolation = {value}\n");
        assert!(config.contains(&line), "{name}");
    }
    assert_eq!(recipe("mariadb")["settings"]["snapshot-isolation"][0], "OFF");
}

/// Each Debian release has a different one.
#[test]
fn no_recipe_names_a_version_of_debians_postgresql() {
    for (name, recipe) in recipes() {
        let text = recipe.to_string();
        assert!(!text.contains("/postgresql/1") && !text.contains("postgresql-1"), "{name}");
    }
}

#[test]
fn cassandra_is_rejected_on_a_java_that_it_does_not_support() {
    let scene = crate::scene::Scene::new();
    let java = scene.file("java", "#!/bin/sh\necho 'openjdk 25.0.1 2025-10-21'\n");
    std::fs::set_permissions(&java, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    let output = crate::support::splitbrain()
        .args(["run", "register-without-cas", "--target", "cassandra", "--results"])
        .arg(scene.results())
        .env("PATH", format!("{}:/usr/bin:/bin", scene.path().display()))
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stderr);
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert_eq!(output.status.code(), Some(254), "{text}");
    assert!(text.contains("java 11 to 17") && text.contains("is version 25"), "{text}");
}

#[test]
fn own_settings_keep_the_defaults_that_the_driver_requires() {
    let scene = crate::scene::Scene::new();
    let is_accepted = |driver: &str, settings: &str, set: &str| {
        let text = format!("driver: {driver}\nnodes: 1\nsettings: {settings}\nstart: exec true\n");
        let target = scene.file("mine.yaml", &text);
        let mut plan = crate::support::splitbrain();
        plan.args(["plan", "single", "--target", &target, "--set", set]);
        plan.output().unwrap().status.success()
    };
    assert!(is_accepted("redis", "{ fsync: [always, never] }", "read=replica"));
    assert!(is_accepted("redis", "{ read: [primary] }", "wait=1"));
    assert!(!is_accepted("redis", "{ read: [primary] }", "read=replica"));
}
