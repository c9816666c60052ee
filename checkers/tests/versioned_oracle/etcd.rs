//! A sequential etcd that keeps every snapshot, and random requests for it.

use std::collections::BTreeMap;

use rand::Rng;
use rand_chacha::ChaCha8Rng;
use serde_json::{Value as Json, json};

use crate::simulation::Service;

#[derive(Clone)]
pub struct Etcd {
    /// From revision 1: each key's value, version and mod-revision.
    snapshots: Vec<Snapshot>,
    compacted: usize,
    has_revisions: bool,
    values: u32,
}

type Snapshot = BTreeMap<String, (Json, usize, usize)>;

fn text(json: &Json) -> &str {
    json.as_str().unwrap_or_default()
}

fn number(json: &Json) -> usize {
    json.as_u64().unwrap_or_default() as usize
}

impl Etcd {
    pub fn new(has_revisions: bool, values: u32) -> Etcd {
        Etcd { snapshots: vec![Snapshot::new()], compacted: 0, has_revisions, values }
    }

    fn recorded(&self, revision: usize) -> usize {
        if self.has_revisions { revision } else { 0 }
    }

    fn range(&self, snapshot: &Snapshot, range: &Json) -> Json {
        let (start, end) = (text(&range["Start"]), text(&range["End"]));
        let mut found = Vec::new();
        for (key, (value, version, revision)) in snapshot {
            if if end.is_empty() { key == start } else { (start..end).contains(&key.as_str()) } {
                let revision = self.recorded(*revision);
                found.push(json!({"Key": key, "Value": value, "Version": version, "ModRevision": revision}));
            }
        }
        let count = found.len();
        found.truncate(Some(number(&range["Limit"])).filter(|it| *it > 0).unwrap_or(count));
        json!({"KVs": found, "Count": count})
    }

    fn transaction(&mut self, txn: &Json) -> Json {
        let (mut keys, mut has_written) = (self.snapshots.last().unwrap().clone(), false);
        let holds = txn["Conditions"].as_array().unwrap().iter().all(|it| {
            let (_, version, revision) = keys.get(text(&it["Key"])).cloned().unwrap_or_default();
            it["ExpectedVersion"] == version || it["ExpectedRevision"] == revision
        });
        let steps = &txn[if holds { "OperationsOnSuccess" } else { "OperationsOnFailure" }];
        let mut results = Vec::new();
        for step in steps.as_array().unwrap() {
            results.push(match text(&step["Type"]) {
                "put-operation" => {
                    let entry = keys.entry(text(&step["Put"]["Key"]).into()).or_default();
                    *entry = (step["Put"]["Value"].clone(), entry.1 + 1, self.snapshots.len() + 1);
                    has_written = true;
                    json!({"KVs": [], "Count": 0, "Deleted": 0})
                }
                "delete-operation" => {
                    let existed = keys.remove(text(&step["Delete"]["Key"])).is_some();
                    has_written |= existed;
                    json!({"KVs": [], "Count": 0, "Deleted": u8::from(existed)})
                }
                _ => self.range(&keys, &step["Range"]),
            });
        }
        self.snapshots.extend(has_written.then_some(keys));
        json!({"Failure": !holds, "Results": results})
    }
}

impl Service for Etcd {
    fn request(&self, random: &mut ChaCha8Rng) -> Json {
        let key = |random: &mut ChaCha8Rng| ["a", "b", "c"][random.random_range(0..3)];
        let range = |random: &mut ChaCha8Rng| {
            let end = ["", "", "c", "z"][random.random_range(0..4)];
            json!({"Start": key(random), "End": end, "Limit": random.random_range(0..3)})
        };
        let step = |random: &mut ChaCha8Rng| match random.random_range(0..5) {
            0 => json!({"Type": "range-operation", "Range": range(random)}),
            1 => json!({"Type": "delete-operation", "Delete": {"Key": key(random)}}),
            _ => {
                let value = json!({"Value": random.random_range(0..self.values).to_string()});
                json!({"Type": "put-operation", "Put": {"Key": key(random), "Value": value}})
            }
        };
        let recent = (self.snapshots.len() + 1).saturating_sub(random.random_range(0..4)).max(1);
        match random.random_range(0..12) {
            0 if self.has_revisions => json!({"Type": "compact", "Compact": {"Revision": recent}}),
            kind @ 0..6 => {
                let mut range = range(random);
                range["Revision"] = json!(if kind < 3 { self.recorded(recent) } else { 0 });
                json!({"Type": "range", "Range": range})
            }
            kind => {
                let key = key(random);
                let snapshot = &self.snapshots[recent.min(self.snapshots.len()) - 1];
                let (_, version, revision) = snapshot.get(key).cloned().unwrap_or_default();
                let conditions = match kind {
                    6 | 7 if self.has_revisions => {
                        json!([{"Key": key, "ExpectedRevision": revision}])
                    }
                    6..9 => json!([{"Key": key, "ExpectedVersion": version}]),
                    _ => json!([]),
                };
                let then: Vec<_> = (0..random.random_range(1..3)).map(|_| step(random)).collect();
                let otherwise = Vec::from_iter(random.random_bool(0.3).then(|| step(random)));
                json!({"Type": "txn", "Txn": {
                    "Conditions": conditions,
                    "OperationsOnSuccess": then,
                    "OperationsOnFailure": otherwise,
                }})
            }
        }
    }

    fn serve(&mut self, input: &Json) -> Json {
        let compacted = || json!({"ClientError": "mvcc: required revision has been compacted"});
        let now = self.snapshots.len();
        let at = number(&input["Range"]["Revision"]) + number(&input["Compact"]["Revision"]);
        match text(&input["Type"]) {
            _ if at > now => json!({"ClientError": "mvcc: required revision is a future revision"}),
            "compact" if at <= self.compacted => compacted(),
            "compact" => {
                self.compacted = at;
                json!({"Compact": {}, "Revision": -1})
            }
            "range" if at > 0 && at < self.compacted => compacted(),
            "range" => {
                let snapshot = &self.snapshots[if at == 0 { now } else { at } - 1];
                let range = self.range(snapshot, &input["Range"]);
                json!({"Range": range, "Revision": self.recorded(now)})
            }
            _ => {
                let txn = self.transaction(&input["Txn"]);
                json!({"Txn": txn, "Revision": self.recorded(self.snapshots.len())})
            }
        }
    }
}
