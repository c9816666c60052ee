//! The patterns of a recipe's `errors:`.
//!
//! Servers echo their clients' statements and data, so a substring can occur in a harmless line. An anchored
//! pattern spells out the start of the line, which only the server writes.

use memchr::memmem::Finder;

/// Finds the places in many lines at once where a pattern may match, at several GB/s.
pub(super) struct Prefilter<'p>(Vec<(Finder<'p>, &'p str)>);

impl<'p> Prefilter<'p> {
    pub fn new(patterns: &'p [String]) -> Prefilter<'p> {
        // Every matching line has each literal part. A replacement character stands for invalid bytes.
        let longest_literal = |pattern: &'p String| {
            let parts = pattern.trim_start_matches('^').split(['*', char::REPLACEMENT_CHARACTER]);
            (Finder::new(parts.max_by_key(|part| part.len()).unwrap_or_default()), pattern.as_str())
        };
        Prefilter(patterns.iter().map(longest_literal).collect())
    }

    pub fn scan<'s>(&'s self, bytes: &'s [u8]) -> Scan<'s> {
        let next = self.0.iter().map(|it| it.0.find(bytes).unwrap_or(usize::MAX)).collect();
        Scan { finders: &self.0, bytes, next }
    }
}

/// A search through some lines.
pub(super) struct Scan<'s> {
    finders: &'s [(Finder<'s>, &'s str)],
    bytes: &'s [u8],
    /// By pattern: its next occurrence, or `usize::MAX`.
    next: Vec<usize>,
}

impl Scan<'_> {
    /// Whether a pattern may match anywhere.
    pub fn has_candidate(&self) -> bool {
        self.next.iter().any(|next| *next != usize::MAX)
    }

    /// Whether a pattern matches the next line, which has this text and ends at `end`.
    pub fn is_error(&mut self, line: &str, end: usize) -> bool {
        let mut is_error = false;
        for ((finder, pattern), next) in self.finders.iter().zip(&mut self.next) {
            if *next < end {
                *next = finder.find(&self.bytes[end..]).map_or(usize::MAX, |at| end + at);
                is_error = is_error || matches(pattern, line);
            }
        }
        is_error
    }
}

/// Whether the line contains the pattern, or starts as a pattern with a leading `^` describes.
pub fn matches(pattern: &str, line: &str) -> bool {
    // An indented line continues the message before it, such as a statement of several lines.
    let is_continuation =
        |anchored: &str| anchored.starts_with('*') && line.starts_with([' ', '\t']);
    let anchored = pattern.strip_prefix('^').filter(|anchored| !is_continuation(anchored));
    line.contains(pattern) || anchored.is_some_and(|anchored| starts_as(anchored, line))
}

/// `*` skips to the first occurrence of the character after it. `**` skips any text.
fn starts_as(pattern: &str, text: &str) -> bool {
    let Some((literal, pattern)) = pattern.split_once('*') else {
        return text.starts_with(pattern);
    };
    let Some(text) = text.strip_prefix(literal) else { return false };
    let (pattern, tries) = pattern.strip_prefix('*').map_or((pattern, 1), |it| (it, usize::MAX));
    let Some(next) = pattern.chars().next() else { return true };
    text.match_indices(next).take(tries).any(|(at, _)| starts_as(pattern, &text[at..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_leading_caret_gives_stars_a_meaning() {
        for (pattern, line, expected) in [
            ("Error", "a KeyError", true),
            ("a*c", "abc", false),
            ("^a", "b ^a", true),
            ("^a", "ba", false),
            ("^*] x", "[ü] x", true),
            ("^*] x", "[1] y [2] x", false),
            ("^**] x", "[1] y [2] x", true),
            ("^*] x", "\t[1] x", false),
            ("^\tat *", "\tat a", true),
        ] {
            assert_eq!(matches(pattern, line), expected, "{pattern} {line}");
            let patterns = [pattern.to_string()];
            let found = Prefilter::new(&patterns).scan(line.as_bytes()).is_error(line, line.len());
            assert_eq!(found, expected, "{pattern} {line}");
        }
    }

    fn is_error(target: &str, line: &str) -> bool {
        let recipe = splitbrain_targets::target(target).expect(target).recipe;
        let recipe: serde_json::Value = serde_yaml::from_str(recipe).unwrap();
        let mut patterns = recipe["errors"].as_array().unwrap().iter();
        patterns.any(|pattern| matches(pattern.as_str().unwrap(), line))
    }

    const POSTGRES: &[&str] = &["postgres", "patroni"];
    const MARIADB: &[&str] = &["mariadb", "galera"];
    const REDIS: &[&str] = &["redis", "redis-replication", "redis-sentinel", "valkey"];
    const GO: &[&str] =
        &["etcd", "etcd-3.6", "consul", "dgraph", "ferretdb", "nats", "olric", "patroni", "rqlite"];

    #[test]
    fn built_in_patterns_match_crashes_but_not_when_a_client_quotes_them() {
        for (targets, crash) in [
            (POSTGRES, "10:00:00.1 UTC [7] PANIC:  could not locate a valid checkpoint record"),
            (POSTGRES, "10:00 UTC [1] LOG:  server process (PID 7) was terminated by signal 11: x"),
            (POSTGRES, "10:00 UTC [1] LOG:  startup process (PID 7) was terminated by signal 6: x"),
            (POSTGRES, "TRAP: FailedAssertion(\"a\", File: \"b.c\", Line: 1, PID: 7)"),
            (MARIADB, "260102 10:00:00 [ERROR] /usr/sbin/mariadbd got signal 11 ;"),
            (MARIADB, "2026-01-02 10:00:00 0x7f1a  InnoDB: Assertion failure in file a.cc line 1"),
            (MARIADB, "2026-01-02 10:00:00 0 [ERROR] [FATAL] InnoDB: Trying to write"),
            (&["galera"], "2026-01-02 10:00:00 2 [ERROR] WSREP: Inconsistency detected: by vote"),
            (&["mysql-group"], "2026-01-02T10:00:00Z UTC - mysqld got signal 6 ;"),
            (&["mysql-group"], "10:00Z 18 [ERROR] [MY-013183] [InnoDB] Assertion failure: a.cc:1"),
            (GO, "panic: tocommit(14) is out of range"),
            (GO, "fatal error: concurrent map writes"),
            (&["dgraph"], "2026/01/02 10:00:00 Assert failed"),
            (REDIS, "7:M 02 Jan 2026 10:00:00.000 # === ASSERTION FAILED ==="),
            (REDIS, "7:M 02 Jan 2026 10:00:00.000 # Redis 7.0.15 crashed by signal: 11"),
            (REDIS, "7:S 02 Jan 2026 10:00:00.000 # Guru Meditation: Unknown type #a.c:1"),
            (&["mongodb"], r#"{"t":{"$date":"2026"},"s":"F",  "c":"-","msg":"Invariant failure"}"#),
            (&["cassandra"], "Caused by: java.lang.AssertionError: null"),
            (&["couchdb"], "AssertionError [ERR_ASSERTION]: no revision"),
            (&["couchdb", "apache-couchdb"], "Crash dump is being written to: erl_crash.dump"),
            (&["rabbitmq"], "Segmentation fault"),
        ] {
            for target in targets {
                assert!(is_error(target, crash), "{target}: {crash}");
                for echo in [format!("{}{crash}", echo_prefix(target)), format!("\t{crash}")] {
                    assert!(!is_error(target, &echo), "{target}: {echo}");
                }
            }
        }
    }

    /// The start of a line in which the target quotes a client.
    fn echo_prefix(target: &str) -> &'static str {
        match target {
            "postgres" | "patroni" => "10:00:00.1 UTC [7] DETAIL:  Key (name)=(",
            "mariadb" | "galera" | "mysql-group" => "2026-01-02 10:00:00 5 [ERROR] Slave SQL: '",
            "mongodb" => r#"{"t":{"$date":"2026"},"s":"I",  "msg":"Slow query","attr":"#,
            _ if REDIS.contains(&target) => "7:S 02 Jan 2026 10:00:00.000 # == CRITICAL == '",
            _ => "2026-01-02 10:00:00.1 W | request took too long: key:",
        }
    }

    #[test]
    fn built_in_patterns_match_assertions_but_not_the_effects_of_faults() {
        for (target, line, expected) in [
            ("etcd", "\"msg\":\"received signal; shutting down\"", false),
            (
                "postgres",
                "10:00 [1] LOG:  server process (PID 7) was terminated by signal 9:",
                false,
            ),
            ("patroni", "10:00 [7] FATAL:  the database system is starting up", false),
            ("mariadb", "10:00 5 [ERROR] Slave I/O: error reconnecting", false),
            ("redis", "7:signal-handler (1) Received SIGTERM", false),
            ("dns", "db.c:80: REQUIRE(db != NULL) failed", true),
            ("dns", "failed to connect: timed out", false),
            ("hbase", "java.lang.AssertionError", true),
            ("hbase", "ERROR HRegionServer: ***** ABORTING region server", false),
            ("zookeeper", "Unable to load database on disk", true),
            ("zookeeper", "Unexpected exception causing shutdown", false),
        ] {
            assert_eq!(is_error(target, line), expected, "{target}: {line}");
        }
    }
}
