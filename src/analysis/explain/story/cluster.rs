//! The picture of the cluster at a step.

use std::collections::{BTreeMap, BTreeSet};

use splitbrain_checkers::history::{Name, Time, Value};
use splitbrain_support::text;

use super::facts::Fact;
use super::record::Record;
use super::{Cluster, Event, EventKind, Liveness, NodeView};
use crate::cluster::faults::Fault;
use crate::input::describe::{end, is_write, value};

/// Columns of a value.
const VALUE: usize = 16;

impl Record<'_> {
    pub fn cluster(&self, event: &Event, key: Option<&Name>) -> Cluster {
        let time = event.time;
        let active = || self.faults.iter().filter(|it| (it.commanded..it.ended).contains(&time));
        // The step of a fault shows its full effect.
        let injected = match event.fact {
            Fact::Fault { position, .. } => self.faults.get(position),
            _ => None,
        };
        let (leaders, values) = (self.leaders(time), self.last_values(key, time));
        let node = |name: Name| {
            let forced = injected.map(|it| it.state(&name)).filter(|it| *it != Liveness::Up);
            let state = forced.unwrap_or_else(|| self.state(&name, time));
            let faults = active().filter_map(Fault::record).filter(|it| it.nodes.contains(&name));
            NodeView {
                state,
                leader: leaders.contains(&&name)
                    && matches!(state, Liveness::Up | Liveness::Paused),
                value: values.get(&name).copied().map(abbreviated),
                faults: faults.map(|it| it.fault.clone()).collect(),
                name,
            }
        };
        let at_invocation = self.faults.iter().filter(|it| {
            event.kind == EventKind::Violation
                && (it.began..it.healed).contains(&event.bounds.start)
        });
        let blocked =
            active().chain(at_invocation).filter_map(Fault::partition).flat_map(|it| &it.cut);
        Cluster {
            nodes: self.run.plan.target.nodes.all_names().into_iter().map(node).collect(),
            blocked: BTreeSet::from_iter(blocked).into_iter().cloned().collect(),
        }
    }

    /// What each node is known to have last returned or acknowledged. A read of a counter or a set is outdated by
    /// any later update, whose result is unknown.
    fn last_values(&self, key: Option<&Name>, time: Time) -> BTreeMap<Name, &Value> {
        let on_key = self.successes().filter(|it| key.is_some() && it.key.as_ref() == key);
        let mut done = Vec::from_iter(on_key.filter(|it| end(it) <= time));
        done.sort_by_key(|it| end(it));
        let updates = done.iter().filter(|it| is_write(it) && value(it).is_none());
        let updated = updates.map(|it| it.invoke).max().unwrap_or_default();
        let current = done.into_iter().filter(|it| updated <= end(it));
        current.filter_map(|it| Some((self.run.actor(it).server()?.clone(), value(it)?))).collect()
    }
}

/// `7`, `[1 2]`, `41 values`.
pub(super) fn abbreviated(value: &Value) -> String {
    match (value, format!("{value:#}")) {
        (Value::List(all), whole) if text::columns(&whole) > VALUE => {
            text::count(all.len(), "value", "values")
        }
        (_, whole) => text::fit(&whole, VALUE),
    }
}
