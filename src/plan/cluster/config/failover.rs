//! A recipe's `failover-timers`: the recorded options that decide how long a failover may take.

use splitbrain_spec::config::failover::{FailoverTimers, Timers};
use splitbrain_support::document::Entry;

use crate::cluster::recipe::Recipe;
use crate::yaml::fields::{Field, Reader, Schema};
use crate::yaml::shape::Shape;

pub const FIELD: Field =
    ("failover-timers", "{ detection: { ttl: 2s } }", Shape::Fields(&FAILOVER_TIMERS));

const FAILOVER_TIMERS: Schema = Schema {
    what: "`failover-timers`",
    fields: &[
        ("detection", "{ ttl: 2s }", Shape::Named(&Shape::Text)),
        ("retry", "{ failover-timeout: 2ms }", Shape::Named(&Shape::Text)),
        ("requires", "{ cluster-enabled: \"yes\" }", Shape::Named(&Shape::Text)),
        ("allowed", "2s", Shape::Text),
    ],
};

impl Recipe {
    /// Replaces the inherited ones. Requires `record`.
    pub(super) fn read_failover_timers(&mut self, reader: &Reader, field: &Entry) {
        let Some(fields) = reader.fields(&field.value, &field.key_bytes, &FAILOVER_TIMERS) else {
            return;
        };
        let timers = |entry: Option<&Entry>| -> Timers {
            let unit =
                |it: &Entry| Some((it.key.clone(), reader.duration(&it.value, &it.key, "1ms")?));
            self.recorded_entries(reader, entry).iter().filter_map(unit).collect()
        };
        let value = |it: &Entry| Some((it.key.clone(), reader.text(&it.value, &it.key, "on")?));
        let requires = self.recorded_entries(reader, fields.get("requires"));
        let read = FailoverTimers {
            detection: timers(fields.require("detection")),
            retry: timers(fields.get("retry")),
            requires: requires.iter().filter_map(value).collect(),
            allowed: fields.get("allowed").and_then(|it| reader.duration(&it.value, &it.key, "2s")),
        };
        self.record.failover_timers = read;
    }

    /// The entries of a map whose keys must be options under `record`.
    fn recorded_entries<'a>(&self, reader: &Reader, map: Option<&'a Entry>) -> &'a [Entry] {
        let entries = map.and_then(|it| reader.entries(&it.value, &it.key, &["OPTION: VALUE"]));
        let entries = entries.unwrap_or_default();
        for Entry { key, key_bytes, .. } in entries.iter().filter(|it| !self.records(&it.key)) {
            let message = format!("the option `{key}` is not recorded");
            reader.refuse(key_bytes, message, format!("add `{key}` to `record`"));
        }
        entries
    }
}
