//! The versioned key-value model and its two input formats, against every order.

mod etcd;

use std::collections::BTreeMap;

use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value as Json, json};
use splitbrain_checkers::checker::Options;
use splitbrain_checkers::finding::Validity;
use splitbrain_checkers::limits::Limits;
use splitbrain_checkers::versioned::VERSIONED_KV;
use splitbrain_checkers::{format, notation};

use crate::simulation::{Service, is_linearizable, porcupine, simulate};
use crate::tier;
use etcd::Etcd;

const CASES: usize = 6_000;

/// The server of the 6.5840 lab.
#[derive(Clone, Default)]
struct Lab(BTreeMap<String, (Json, u64)>);

impl Service for Lab {
    fn request(&self, random: &mut ChaCha8Rng) -> Json {
        let key = ["a", "a", "b"][random.random_range(0..3)];
        if random.random_bool(0.4) {
            return json!({"Op": 0, "Key": key, "Value": "", "Version": 0});
        }
        let version = self.0.get(key).map_or(0, |it| it.1) ^ u64::from(random.random_bool(0.3));
        let value = ["", "x", "y"][random.random_range(0..3)];
        json!({"Op": 1, "Key": key, "Value": value, "Version": version})
    }

    fn serve(&mut self, input: &Json) -> Json {
        let key = input["Key"].as_str().unwrap();
        let (value, version) = self.0.get(key).cloned().unwrap_or((json!(""), 0));
        let (value, version, error) = if input["Op"] == 0 {
            (value, version, if version == 0 { "ErrNoKey" } else { "OK" })
        } else if input["Version"] == version {
            self.0.insert(key.into(), (input["Value"].clone(), version + 1));
            (json!(""), 0, "OK")
        } else {
            (json!(""), 0, "ErrVersion")
        };
        json!({"Value": value, "Version": version, "Err": error})
    }

    fn outcomes(&self, input: &Json) -> Vec<(Self, Json)> {
        let mut next = self.clone();
        let mut outputs = vec![next.serve(input)];
        if input["Op"] == 1 {
            let is_missing = !next.0.contains_key(input["Key"].as_str().unwrap());
            outputs.push(json!({"Err": "ErrMaybe"}));
            outputs.extend(is_missing.then(|| json!({"Err": "ErrNoKey"})));
        }
        outputs.into_iter().map(|output| (next.clone(), output)).collect()
    }
}

fn check(text: &str) -> Validity {
    let reading = format::read(text.as_bytes()).unwrap();
    assert_eq!(reading.problems, [], "{text}");
    let limits = Limits { steps: 10_000_000, ..Limits::default() };
    VERSIONED_KV.run(&reading.history, &Options { limits, ..Options::default() }).validity
}

fn compare<S: Service>(seed: u64, service: impl Fn(&mut ChaCha8Rng) -> S) {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut counts = [0; 3];
    for _ in 0..tier::scaled(CASES) {
        let (service, length) = (service(&mut random), random.random_range(3..=10));
        let calls = simulate(&mut random, &service, length, (0.2, 0.25));
        let (text, truth) = (porcupine(&calls), is_linearizable(&service, &Vec::from_iter(&calls)));
        let validity = check(&text);
        assert_eq!(validity.is_invalid(), !truth, "{validity:?}\n{text}");
        counts[usize::from(validity.rank())] += 1;
        if let Some(witness) = validity.witness().filter(|_| length <= 5) {
            let mut weakened = calls;
            for (client, call) in (0..).zip(&mut weakened) {
                call.output.take_if(|_| witness.operations.iter().all(|it| it.process != client));
            }
            assert!(!is_linearizable(&service, &Vec::from_iter(&weakened)), "{witness:?}\n{text}");
        }
    }
    let [valid, unknown, invalid] = counts;
    assert!(
        valid.min(invalid) > tier::scaled(CASES) / 5 && unknown < tier::scaled(CASES) / 20,
        "{counts:?}"
    );
}

#[test]
fn etcd_histories_agree_with_every_order() {
    compare(1, |random| Etcd::new(random.random_bool(0.8), random.random_range(1..20)));
}

#[test]
fn lab_histories_agree_with_every_order() {
    compare(2, |_| Lab::default());
}

#[test]
fn long_histories_with_timeouts_are_decided() {
    let mut random = ChaCha8Rng::seed_from_u64(3);
    for _ in 0..4 {
        let mut calls = simulate(&mut random, &Etcd::new(true, u32::MAX), 600, (0.05, 0.0));
        assert_eq!(check(&porcupine(&calls)), Validity::Valid);
        let is_read = |it: &Json| it["Range"].is_object();
        let last = calls.iter().rposition(|it| it.output.as_ref().is_some_and(is_read)).unwrap();
        calls[last].output.as_mut().unwrap()["Range"]["Count"] = json!(9);
        let validity = check(&porcupine(&calls));
        let shown = &validity.witness().unwrap_or_else(|| panic!("{validity:?}")).operations;
        assert!(shown.len() <= 12 && shown.iter().any(|it| it.process == last as u64));
    }
}

#[test]
fn an_unknown_field_at_any_depth_is_reported() {
    fn objects(json: &Json, path: &str, all: &mut Vec<String>) {
        all.extend(json.is_object().then(|| path.to_owned()));
        for (name, item) in json.as_object().into_iter().flatten() {
            objects(item, &format!("{path}/{name}"), all);
        }
        for (position, item) in json.as_array().into_iter().flatten().enumerate() {
            objects(item, &format!("{path}/{position}"), all);
        }
    }
    let mut random = ChaCha8Rng::seed_from_u64(4);
    let mut calls = simulate(&mut random, &Etcd::new(true, 9), 60, (0.0, 0.0));
    calls.extend(simulate(&mut random, &Lab::default(), 10, (0.0, 0.0)));
    for line in porcupine(&calls).lines() {
        let (call, mut paths) = (serde_json::from_str::<Json>(line).unwrap(), Vec::new());
        objects(&call, "", &mut paths);
        for path in &paths[1..] {
            let mut changed = call.clone();
            changed.pointer_mut(path).unwrap()["Novel"] = json!(1);
            let reading = format::read(format!("{line}\n{changed}\n").as_bytes()).unwrap();
            assert!(
                reading.has_gaps() && reading.problems[0].message.contains("Novel"),
                "{changed}"
            );
        }
    }
}

#[test]
fn an_etcd_error_is_indeterminate_and_a_lease_is_not_modelled() {
    let text = r#"{"Input":{"Type":"txn","Txn":{"OperationsOnSuccess":[{"Type":"put-operation","Put":{"Key":"a","Value":{"Hash":7},"LeaseID":0}}]}},"Call":1,"Output":{"Error":"timeout"},"Return":2}
{"Input":{"Type":"range","Range":{"Start":"a"}},"Call":3,"Output":{"Range":{},"Revision":1},"Return":4}
{"Input":{"Type":"defragment"},"Call":5,"Output":{},"Return":6}
{"Input":{"Type":"range","Range":{"End":"\u0000","KeysOnly":true}},"Call":7,"Output":{"Range":{"KVs":[{"Key":"a"}]},"Revision":2},"Return":8}"#;
    assert_eq!(check(text), Validity::Valid);
    assert!(check(&text.replace(r#""Error":"timeout""#, r#""Persisted":true"#)).is_invalid());
    assert!(check(&text.replace("true", "false")).is_invalid());
    for leased in [text.replace("ID\":0", "ID\":5"), text.replace("defragment", "leaseRevoke")] {
        let reading = format::read(leased.as_bytes()).unwrap();
        assert!(reading.has_gaps() && reading.problems[0].message.contains("leases"));
    }
}

#[test]
fn events_are_checked_in_every_recorded_field() {
    let (valid, unknown, invalid) = (0, 1, 2);
    for (last, expected) in [
        ("kv-get@x -> {:value a :version 1 :mod-revision 2 :revision 2} 2..3", valid),
        ("kv-get@x -> {:value a :version 2} 2..3", invalid),
        ("kv-get@x -> {:value nil :version 1} 2..3", invalid),
        ("kv-get@x -> nil 2..3", invalid),
        ("kv-get@x {:revision 1} -> nil 2..3", valid),
        ("kv-get@x {:revision 1} -> {:value a} 2..3", invalid),
        ("kv-get@x {:revision 1} -> {:value a :mod-revision 2 :revision 2} 2..3", unknown),
        ("kv-get@x -> {:data a} 2..3", unknown),
        ("kv-get@x -> a 2..3", unknown),
        ("kv-create@x {:value b} 2..3", invalid),
        ("kv-create@x {:value b} 2..3 fail", valid),
        ("kv-create@y {:value b} 2..3 fail", invalid),
        ("kv-put@x {:value b :if-mod-revision 2} -> {:version 2} 2..3", valid),
        ("kv-put@x {:value b :if-mod-revision 1} 2..3", invalid),
        ("kv-put@x {:value b :if-version etag} 2..3", unknown),
        ("kv-put@x {:value b :lease 1} 2..3", unknown),
        ("kv-delete@x {:if-version 1} -> {:deleted 1} 2..3", valid),
        ("kv-delete@x {:if-version 2} -> {:succeeded false :deleted 0} 2..3", valid),
        ("kv-delete@x -> {:deleted 0} 2..3", invalid),
        ("kv-range {:start a :end y} -> nil 2..3", unknown),
        ("kv-txn {:then [{:start x}]} -> {:revision 2} 2..3", unknown),
        ("kv-txn {:then [{:start x}]} -> {:results [{:count 1}]} 2..3", valid),
        ("kv-range {:start a :end x} -> {:entries []} 2..3", valid),
        ("kv-range {:start a :end y} -> {:entries []} 2..3", invalid),
    ] {
        let history = notation::history(&format!("0 kv-create@x {{:value a}} 0..1 \n 0 {last}"));
        let options = Options { observe_failed_cas: true, ..Options::default() };
        assert_eq!(VERSIONED_KV.run(&history, &options).validity.rank(), expected, "{last}");
    }
}
