//! Every type on registers in memory: on good ones it is linearizable, on bad ones it is not.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use splitbrain_checkers::finding::Validity;
use splitbrain_targets::driver::{Client, Cluster, Node, Reply};
use splitbrain_targets::types;
use tokio::task::yield_now;

use super::*;

/// Registers in memory. A bad one takes every compare-and-set.
#[derive(Clone)]
struct Memory {
    registers: Arc<Mutex<BTreeMap<Name, Value>>>,
    is_bad: bool,
}

#[async_trait]
impl Driver for Memory {
    async fn connect(&self, _: &Cluster, _: &Node) -> Result<Box<dyn Client>, String> {
        Ok(Box::new(self.clone()))
    }

    async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
        Ok(None)
    }
}

#[async_trait]
impl Client for Memory {
    async fn request(&mut self, request: &Request) -> Reply {
        yield_now().await;
        let mut registers = self.registers.lock().unwrap();
        let held = registers.entry(request.key.clone()).or_default();
        match (&request.f, request.value.as_pair()) {
            (Function::Write, _) => *held = request.value.clone(),
            (Function::Cas, Some((expected, new))) => {
                if held != expected && !self.is_bad {
                    return Reply::Mismatch;
                }
                *held = new.clone();
            }
            _ => return Reply::Ok(held.clone()),
        }
        Reply::Ok(Value::Nil)
    }
}

/// What the model says of 8 clients that carry out 60 operations each on two objects.
async fn judge(data_type: &'static DataType, is_bad: bool, seed: u64) -> Validity {
    let memory: Arc<dyn Driver> = Arc::new(Memory { registers: Arc::default(), is_bad });
    let node = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port: None };
    let cluster = Cluster::new(vec![node.clone()], BTreeMap::new());
    let keys = match data_type.on_cas {
        Some(specification) => {
            let create = Create { specification, prefix: "k", keys: 2, heard: None };
            create.at(&*memory, &cluster, Duration::from_secs(5)).await.unwrap()
        }
        None => Keys::new("k", 2, None, None),
    };
    let objects = Objects::of(crate::find(data_type.name).unwrap(), keys, &Transaction::default());
    let driver = data_type.driver(memory, &[Function::Read, Function::Write, Function::Cas]);
    let mut clients = Vec::new();
    for _ in 0..8 {
        clients.push(driver.connect(&cluster, &node).await.unwrap());
    }
    let rehearsed = rehearse(data_type, &objects, clients, seed).await.unwrap();
    assert_eq!(rehearsed.failure, None);
    rehearsed.validity
}

#[tokio::test]
async fn every_type_holds_on_good_registers_and_is_refuted_on_bad_ones() {
    let on_registers =
        |data_type: &&&DataType| **data_type == &REGISTER || data_type.on_cas.is_some();
    for data_type in crate::tier::sample(3, TYPES.iter().filter(on_registers)) {
        for seed in 0..10 {
            let validity = judge(data_type, false, seed).await;
            assert!(validity.is_valid(), "{}, seed {seed}: {validity:?}", data_type.name);
        }
        let mut found = 0;
        for seed in 0..10 {
            found += usize::from(judge(data_type, true, seed).await.is_invalid());
        }
        assert!(found >= 5, "{}: refuted {found} times of 10", data_type.name);
    }
}

/// A database whose registers are more than values.
struct Remembers;

#[async_trait]
impl Driver for Remembers {
    async fn connect(&self, _: &Cluster, _: &Node) -> Result<Box<dyn Client>, String> {
        Err("plain registers".into())
    }

    async fn primary(&self, _: &Cluster) -> Result<Option<Name>, String> {
        Ok(None)
    }

    fn types(&self) -> Vec<&str> {
        vec!["register"]
    }

    async fn connect_for(
        &self,
        data_type: &str,
        _: &Cluster,
        _: &Node,
    ) -> Result<Box<dyn Client>, String> {
        Err(format!("its own {data_type}"))
    }
}

#[tokio::test]
async fn types_of_registers_take_those_that_a_database_has_by_its_own_means() {
    let node = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port: None };
    let cluster = Cluster::new(vec![node.clone()], BTreeMap::new());
    for data_type in TYPES.iter().filter(|data_type| data_type.is_of_registers()) {
        let driver = data_type.driver(Arc::new(Remembers), &[]);
        let connected = driver.connect(&cluster, &node).await.err();
        assert_eq!(connected.as_deref(), Some("its own register"), "{}", data_type.name);
    }
}

#[test]
fn every_type_names_checkers_that_take_its_operations() {
    for data_type in TYPES {
        let models = [data_type.model].into_iter().chain(data_type.weaker.iter().copied());
        for model in models {
            let checker =
                splitbrain_checkers::registry::find(model).unwrap_or_else(|| panic!("{model}"));
            for f in data_type.functions() {
                assert!(checker.functions.contains(&f.as_str()), "{model}: {f}");
            }
        }
        for needed in data_type.needed {
            assert!(data_type.functions().any(|f| f.as_str() == *needed), "{needed}");
        }
    }
}

/// What users can say of a database of their own is what clients ask it for.
#[test]
fn drivers_that_are_told_of_types_know_all_their_operations() {
    for known in types::TYPES.iter().chain(types::TRANSACTIONS).chain([&types::WATCH]) {
        let data_type = DataType::find(known.name).unwrap_or_else(|| panic!("{}", known.name));
        for (name, _) in data_type.operations {
            assert!(known.operations.iter().any(|it| it.name == *name), "{}: {name}", known.name);
        }
    }
}

#[tokio::test]
async fn the_lease_of_a_lock_outlasts_a_long_hold() {
    let memory = Arc::new(Memory { registers: Arc::default(), is_bad: false });
    let node = Node { name: "n1".into(), index: 1, ip: [127, 0, 0, 1].into(), port: None };
    let mut cluster = Cluster::new(vec![node.clone()], BTreeMap::new());
    let hold = Duration::from_secs(3600);
    cluster.hold_locks_for(hold);
    let specification = super::types::lock::LOCK.info.on_cas.unwrap();
    let create = Create { specification, prefix: "k", keys: 1, heard: None };
    let key = create.at(&*memory, &cluster, hold).await.unwrap().name(0);
    let driver = super::types::lock::LOCK.info.driver(memory.clone(), &[Function::Cas]);
    let acquire = Request { f: Function::from_name("acquire"), key, value: Value::Nil };
    let reply = driver.connect(&cluster, &node).await.unwrap().request(&acquire).await;
    assert_eq!(reply, Reply::Ok(1.into()));

    let held = memory.registers.lock().unwrap()[&acquire.key].to_string();
    let caller = Caller { number: 2, now: hold.as_millis() as i64 + 2000, lease: hold };
    let second = (specification.apply)(&serde_json::from_str(&held).unwrap(), &acquire, &caller);
    assert!(matches!(second, Effect::Refuse));
}

#[test]
fn a_probe_of_a_retired_key_asks_for_nothing_that_may_be_taken() {
    for data_type in ["stock", "names"].map(|it| find(it).unwrap()) {
        let keys = Keys::new("k", 1, Some(100), None);
        let objects = Objects::of(data_type, keys, &Transaction::default());
        let (f, random) = (&data_type.functions().next().unwrap(), &mut rand::rng());
        let mut sent = Vec::from_iter((0..120).map(|_| objects.request(f, 0, random)));
        for _ in 0..10 {
            let probe = objects.request_for(&"k1".into(), f, random);
            assert!(*probe.key == *"k1" && !sent.contains(&probe), "{probe:?}");
            sent.push(probe);
        }
    }
}
