//! The advice of the built-in recipes keeps the steps and warnings of the vendors' pages.

use super::*;

const REDIS: [&str; 4] = ["redis", "redis-sentinel", "redis-replication", "valkey"];

/// A run that lost a write when this fault hit every node.
fn lost_in(fault: &str, target: &str) -> RunData {
    let recipe = failed_on(target, Pattern::UnsyncedData).plan.target;
    let mut data = synthetic::lost_writes();
    (data.plan.target.config, data.plan.target.settings) = (recipe.config, recipe.settings);
    let mut operations = data.history.operations.iter();
    let write = operations.find(|it| it.f == Function::Write && it.outcome == Outcome::Ok).unwrap();
    (data.durability.lost, data.durability.lost_writes) = (1, vec![write.index]);
    let mut crash = synthetic::cost::slow(1, 0);
    (crash.fault, crash.nodes) = (fault.into(), ["n1", "n2", "n3"].map(Into::into).into());
    data.cluster.faults = vec![crash];
    data.plan.target.config.remedies.retain(|it| !it.faults.is_empty());
    data
}

/// The run as on an existing cluster whose servers reported these options.
fn existing(mut data: RunData, options: &[(&str, &str)]) -> RunData {
    let setting = |(name, value): &(&str, &str)| ServerSetting {
        name: name.to_string(),
        values: [("n1".into(), value.to_string())].into(),
    };
    data.recorded_settings.servers = options.iter().map(setting).collect();
    for change in data.plan.target.config.remedies.iter_mut().filter_map(|it| it.change.as_mut()) {
        change.is_manual = change.option.is_some();
    }
    data
}

/// The lines `cause`, `fix` and `next` of the shortest summary.
fn advice(data: &RunData) -> String {
    let screen = Screen { columns: 1000, ..Screen::PLAIN };
    frame::cause(&diagnosed(data).outcome, Detail::Brief, Density::Dense, screen).join("\n")
}

#[track_caller]
fn assert_says(data: &RunData, parts: &[&str]) {
    let advice = advice(data);
    for part in parts {
        assert!(advice.contains(part), "{part}: {advice}");
    }
}

#[test]
fn the_append_only_file_needs_a_backup_and_a_finished_rewrite() {
    for (target, fault) in REDIS.iter().flat_map(|it| [(it, "kill"), (it, "power-cut")]) {
        let sandbox = lost_in(fault, target);
        assert_says(&sandbox, &["can delete all data", "back up `dump.rdb`", "`INFO persistence`"]);
        let cluster = existing(sandbox, &[("appendonly", "no")]);
        assert_says(&cluster, &["/persistence/ before", "`INFO persistence`"]);
    }
}

#[test]
fn a_stored_instruction_that_can_empty_a_server_is_replaced_by_the_link() {
    let mut data = existing(lost_in("kill", "redis"), &[("appendonly", "no")]);
    data.plan.target.config.remedies[0].change.as_mut().unwrap().apply =
        Some("Run `CONFIG SET appendonly yes` and `CONFIG REWRITE` on every server".into());
    assert_says(&data, &["Read https://redis.io/"]);
    assert!(!advice(&data).contains("CONFIG SET"));
}

#[test]
fn a_recipe_without_a_setting_does_not_deny_that_the_store_has_one() {
    for (target, setting) in [("kafka", "`flush.messages=1`"), ("seaweedfs", "`fsync=true`")] {
        let data = lost_in("power-cut", target);
        assert_says(&data, &[setting, "This recipe has no setting for it. See https://"]);
        assert!(!advice(&data).contains("design"));
    }
}

#[test]
fn every_proposed_option_has_its_steps_and_the_value_has_its_source() {
    let options =
        [("synchronous_commit", "off"), ("synchronous_commit.source", "user"), ("fsync", "off")];
    assert_says(
        &existing(lost_in("power-cut", "postgres"), &options),
        &["`off` (source: user); `on` with `fsync=on`", "`user` is `ALTER ROLE`", "run `sync`"],
    );
}

#[test]
fn a_batch_commit_log_needs_the_period_removed() {
    assert_says(&lost_in("power-cut", "cassandra"), &["remove `commitlog_sync_period`"]);
}

#[test]
fn patronis_synchronous_mode_needs_synchronous_commits() {
    let patroni = |mode, commit| {
        let options = [("synchronous_mode", mode), ("synchronous_commit", commit)];
        existing(failed_on("patroni", Pattern::Rollback), &options)
    };
    for commit in ["off", "local"] {
        assert_says(&patroni("false", commit), &["`true` with `synchronous_commit=on` prevents"]);
        assert_eq!(proposed(&patroni("true", commit)).as_deref(), Some("synchronous_commit"));
    }
    for commit in ["on", "remote_write", "remote_apply"] {
        assert_says(&patroni("false", commit), &["`true` prevents"]);
        assert_eq!(proposed(&patroni("true", commit)), None);
    }
}

#[test]
fn every_documented_weak_value_has_a_remedy() {
    let flush =
        |fault| existing(lost_in(fault, "galera"), &[("innodb_flush_log_at_trx_commit", "2")]);
    assert_says(&flush("power-cut"), &["is `2`; `1` prevents"]);
    // With 2, the log reaches the operating system at each commit.
    assert_eq!(proposed(&flush("kill")), None);

    let group = failed_on("mysql-group", Pattern::DeposedLeaderRead);
    let group = existing(group, &[("group_replication_consistency", "EVENTUAL")]);
    assert_says(&group, &["is `EVENTUAL`; `BEFORE` prevents"]);

    let unsynced = [("appendonly", "yes"), ("appendfsync", "no")];
    assert_says(&existing(lost_in("power-cut", "redis"), &unsynced), &["is `no`; `always`"]);
}

#[test]
fn a_stronger_read_has_its_limits() {
    for (target, setting, value, parts) in [
        ("rqlite", "read", "none", ["`linearizable` prevents", "leadership transfer"]),
        ("consul", "read", "stale", ["`consistent` prevents", "leadership transfer"]),
        ("mongodb", "read-concern", "local", ["one document", "`maxTimeMS`"]),
    ] {
        let mut data = failed_on(target, Pattern::DeposedLeaderRead);
        data.plan.target.settings.insert(setting.into(), value.into());
        assert_says(&data, &parts);
    }
}

#[test]
fn galeras_isolation_is_called_measured() {
    let remedies = failed_on("galera", Pattern::Rollback).plan.target.config.remedies;
    let caveats = caveats(&Match::of(remedies.into_iter().find(|it| it.keeps.is_some()).unwrap()));
    assert!(caveats.contains("only measured") && caveats.contains("FOR UPDATE"), "{caveats}");
}
