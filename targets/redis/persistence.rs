//! Whether a server that is killed or stopped restarts with all its data.

use std::collections::BTreeMap;

use futures::future::join_all;

use super::PORT;
use super::options::is_denied;
use super::topology::{ask, field};
use crate::driver::{Cluster, Node};
use crate::hazards::{AofAtStart, Disruption, ENABLE_AOF, Hazard, Scope};
use crate::login::Login;

const EFFECT: &str = "so it can restart without its data, and any replica would copy that";

/// A problem and its fix.
type Flaw = (&'static str, &'static str);

pub async fn hazards(login: &Login, cluster: &Cluster) -> Vec<Hazard> {
    join_all(cluster.nodes.iter().map(|node| of_node(login, node)))
        .await
        .into_iter()
        .flatten()
        .collect()
}

async fn of_node(login: &Login, node: &Node) -> Vec<Hazard> {
    let address = node.endpoint(PORT).to_string();
    let info: String = match ask(login, &address, redis::cmd("INFO").arg("all")).await {
        Ok(info) => info,
        Err(error) => {
            let problem = format!("it is unknown whether `appendonly` is on ({error})");
            let fix = "use a login that may run `INFO`";
            let hazard = Hazard::new(&node.name, Disruption::EXITS, Scope::Primary, problem, fix);
            return vec![Hazard { is_unreachable: !is_denied(&error), ..hazard }];
        }
    };
    if !has_keys(&info) {
        return Vec::new();
    }
    let Some((problem, fix)) = aof_flaw(&info) else {
        return Vec::from_iter(changed_at_restart(node, &info));
    };
    let mut options = BTreeMap::new();
    for name in ["save", "shutdown-on-sigterm"] {
        let values = ask(login, &address, redis::cmd("CONFIG").arg("GET").arg(name)).await;
        // Without the option, no snapshot is assumed.
        options.append(&mut values.unwrap_or_default());
    }
    let disruptions = match saves_at_shutdown(&info, &options) {
        true => &[Disruption::Crash],
        false => Disruption::EXITS,
    };
    let problem = format!("{problem}, {EFFECT}");
    let mut hazards = vec![Hazard::new(&node.name, disruptions, Scope::Primary, problem, fix)];
    hazards.extend(changed_at_restart(node, &info));
    hazards
}

/// A restart with another `appendonly` than the server has now loads outdated data or none.
fn changed_at_restart(node: &Node, info: &str) -> Option<Hazard> {
    let (file, is_on) = (configuration_file(info)?, field(info, "aof_enabled") == Some("1"));
    let (problem, fix) = match is_on {
        // It was started with the option, which may be an argument that nobody can see any longer.
        true if !has_rewritten_aof(info) => return None,
        true => ("`appendonly` is on, but not in", "run `CONFIG REWRITE`"),
        false => (
            "`appendonly` is off, but not in",
            "run `CONFIG SET appendonly yes`, and wait until `INFO persistence` shows no rewrite and no error",
        ),
    };
    let problem = format!("{problem} {file}, {EFFECT}");
    let hazard = Hazard::new(&node.name, Disruption::EXITS, Scope::Primary, problem, fix);
    Some(Hazard { unless: Some(AofAtStart { file: file.into(), is_on }), ..hazard })
}

fn configuration_file(info: &str) -> Option<&str> {
    field(info, "config_file").filter(|it| !it.is_empty())
}

/// Turning on `appendonly` at run time rewrites the file.
fn has_rewritten_aof(info: &str) -> bool {
    field(info, "aof_last_rewrite_time_sec") != Some("-1")
}

/// `INFO` has a line such as `db0:keys=50,expires=0` for each database that is not empty.
fn has_keys(info: &str) -> bool {
    info.lines().any(|line| line.starts_with("db") && line.contains(":keys="))
}

/// Why a restart may not load a complete append-only file.
fn aof_flaw(info: &str) -> Option<Flaw> {
    let is = |name, value| field(info, name) == Some(value);
    if !is("aof_enabled", "1") {
        return Some(("the server has no append-only file", ENABLE_AOF));
    }
    let is_rewriting = is("aof_rewrite_in_progress", "1")
        || is("aof_rewrite_scheduled", "1")
        || is("aof_last_bgrewrite_status", "err");
    if is_rewriting && is("aof_base_size", "0") || is("aof_last_write_status", "err") {
        let fix = "wait until `INFO persistence` shows no rewrite and no error";
        return Some(("the server's append-only file is incomplete", fix));
    }
    let may_be_temporary =
        configuration_file(info).is_none() && has_unsaved_options(info) && has_rewritten_aof(info);
    may_be_temporary.then_some((
        "`CONFIG SET` may have turned on `appendonly` only until the server exits",
        "add `--appendonly yes` to the server's command and restart it. Its file is complete",
    ))
}

/// Whether a restart may undo a change of its options. Redis 6 does not count subcommands.
fn has_unsaved_options(info: &str) -> bool {
    // `CONFIG RESETSTAT` erases the count of `CONFIG SET`.
    let may_have_changed =
        has_succeeded(info, "config|set") || has_succeeded(info, "config|resetstat");
    may_have_changed && !has_succeeded(info, "config|rewrite")
}

/// From a line such as `cmdstat_config|set:calls=2,usec=9,failed_calls=1`.
fn has_succeeded(info: &str, command: &str) -> bool {
    let counts = field(info, &format!("cmdstat_{command}")).unwrap_or_default();
    let count = |name| counts.split(',').find_map(|it| it.strip_prefix(name)?.parse::<u64>().ok());
    count("calls=").unwrap_or(0) > count("failed_calls=").unwrap_or(0)
}

fn saves_at_shutdown(info: &str, options: &BTreeMap<String, String>) -> bool {
    let has_save_points = options.get("save").is_some_and(|it| !it.is_empty());
    let flags =
        Vec::from_iter(options.get("shutdown-on-sigterm").iter().flat_map(|it| it.split(' ')));
    let is_asked = flags.contains(&"save") || has_save_points && !flags.contains(&"nosave");
    // A server that cannot save refuses to exit, and is then killed.
    let can_save = field(info, "rdb_last_bgsave_status") == Some("ok");
    // With its earlier options, it may load another snapshot or an outdated append-only file.
    is_asked && can_save && !has_unsaved_options(info)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn problem(lines: &str) -> &'static str {
        aof_flaw(&lines.replace(' ', "\r\n")).map_or("", |(problem, _)| problem)
    }

    #[test]
    fn only_a_complete_file_that_a_restart_loads_is_safe() {
        let set =
            "aof_enabled:1 aof_last_rewrite_time_sec:0 cmdstat_config|set:calls=1,failed_calls=0";
        for (info, expected) in [
            ("aof_enabled:0", "no append-only file"),
            ("", "no append-only file"),
            ("aof_enabled:1 aof_rewrite_in_progress:1 aof_base_size:0", "incomplete"),
            ("aof_enabled:1 aof_last_write_status:err", "incomplete"),
            (set, "only until"),
            (&set.replace("|set", "|resetstat"), "only until"),
            (&format!("{set} cmdstat_config|rewrite:calls=1,failed_calls=1"), "only until"),
        ] {
            assert!(problem(info).contains(expected), "{info}");
        }
        for info in [
            "aof_enabled:1 aof_rewrite_in_progress:1 aof_base_size:88",
            "aof_enabled:1 aof_last_rewrite_time_sec:-1 cmdstat_config|set:calls=1,failed_calls=0",
            &format!("{set} config_file:/etc/redis.conf"),
        ] {
            assert_eq!(problem(info), "", "{info}");
        }
    }

    #[test]
    fn a_shutdown_is_safe_only_with_a_snapshot() {
        let saves = |status: &str, save: &str, flags: &str| {
            let options = [("save", save), ("shutdown-on-sigterm", flags)];
            let options = options.map(|(name, value)| (name.into(), value.into()));
            saves_at_shutdown(&format!("rdb_last_bgsave_status:{status}"), &options.into())
        };
        assert!(saves("ok", "3600 1", "default") && saves("ok", "", "save now"));
        assert!(!saves("ok", "", "default") && !saves("ok", "3600 1", "nosave"));
        assert!(!saves("err", "3600 1", "default"));
        assert!(!saves("ok\ncmdstat_config|set:calls=1", "3600 1", "default"));
        assert!(!saves_at_shutdown("rdb_last_bgsave_status:ok", &BTreeMap::new()));
    }
}
