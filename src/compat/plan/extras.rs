//! Parts of a plan that have no field of their own.
//!
//! Outside code constructs [`Target`], [`Workload`](super::Workload) and [`Server`](super::Server), so
//! they cannot gain fields. `Target::driver_config` is free-form and holds these under a reserved key.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Target;
use crate::plan::workload::sql;
use crate::spec::admin::Commands;
use crate::spec::command::UserCommand;
use crate::spec::data::Data;
use crate::workload::sql::Script;

const KEY: &str = "$splitbrain";

/// A plan stores only what its workload uses, so most have none.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Extras {
    #[serde(skip_serializing_if = "Commands::is_empty")]
    pub admin: Commands,
    #[serde(skip_serializing_if = "crate::spec::site::is_false")]
    pub fail_fast: bool,
    #[serde(skip_serializing_if = "crate::spec::site::is_false")]
    pub await_recovery: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<UserCommand>,
    #[serde(skip_serializing_if = "Data::is_default")]
    pub data: Data,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sql: Option<Script>,
    /// The `primary: false` of a target with an external driver, which then need not implement `primary`.
    #[serde(skip_serializing_if = "crate::spec::site::is_false")]
    pub no_primary: bool,
}

impl Extras {
    /// The fields of a workload file that [`written`](super::written()) cannot know.
    pub fn written(&self) -> String {
        let data = self.data.fields().into_iter().map(|(name, value)| format!("{name}: {value}\n"));
        let recovery = self.await_recovery.then(|| "await-recovery: true\n".to_string());
        data.chain(recovery).chain(self.sql.as_ref().map(sql::written)).collect()
    }
}

impl Target {
    /// Empty if they are invalid, which [`stored::parse`](super::stored::parse) rejects.
    pub(crate) fn extras(&self) -> Extras {
        self.try_extras().unwrap_or_default()
    }

    pub(crate) fn try_extras(&self) -> serde_json::Result<Extras> {
        self.driver_config.get(KEY).map_or_else(|| Ok(Extras::default()), Extras::deserialize)
    }

    pub(crate) fn set_extras(&mut self, extras: &Extras) {
        self.driver_config = self.driver_section();
        if *extras != Extras::default() {
            self.driver_config[KEY] = serde_json::to_value(extras).expect("all keys are strings");
        }
    }

    /// The driver's section of the target file: `driver_config` without the extras.
    pub(crate) fn driver_section(&self) -> Value {
        let mut section = self.driver_config.clone();
        let is_left_empty = section
            .as_object_mut()
            .is_some_and(|fields| fields.remove(KEY).is_some() && fields.is_empty());
        if is_left_empty { Value::Null } else { section }
    }
}
