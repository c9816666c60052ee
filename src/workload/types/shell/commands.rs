//! The type of a workload that has `shell` but no `type`: weighted commands and invariants.

use async_trait::async_trait;
use splitbrain_checkers::history::Value;
use splitbrain_support::error::HarnessFault;

use crate::audit::{Audit, Trail};
use crate::final_reads::Settle;
use crate::script::{self, Requests, Script};
use crate::setup::{Prepared, Setup, SetupFailure};
use crate::{DataType, Features, Objects, Properties, WorkloadType};

static INFO: DataType = DataType {
    name: "shell",
    about: "your own commands and invariants",
    promise: "no invariant prints anything",
    ..script::INFO
};

pub static COMMANDS: &dyn WorkloadType = &Commands;

struct Commands;

#[async_trait(?Send)]
impl WorkloadType for Commands {
    fn info(&self) -> &'static DataType {
        &INFO
    }

    fn properties(&self) -> &Properties {
        &script::PROPERTIES
    }

    fn audit(&self, _: &Trail<'_>) -> Option<Audit> {
        None
    }

    fn features(&self) -> &Features {
        &Features {
            own_fields: &["shell", "invariants"],
            unsupported_fields: &["keys", "writes-per-key", "transaction"],
            ..Features::NONE
        }
    }

    fn unsupported_by(&self, _: &str) -> (String, &'static str) {
        ("`type: shell` has no commands".into(), "add them in the field `shell`")
    }

    async fn set_up(&self, setup: &Setup<'_>) -> Result<Prepared, SetupFailure> {
        let missing = || SetupFailure::Database("the plan has no commands".into());
        let requests = Requests::new(setup.script.ok_or_else(missing)?);
        let objects = || Objects::from_source(setup.data_type, Box::new(requests.clone()));
        Ok(Prepared {
            database: setup.database.clone(),
            objects: objects(),
            warm_up_objects: objects(),
        })
    }

    async fn final_reads(&self, settle: Settle<'_>) -> Result<(), HarnessFault> {
        script::final_checks(&settle).await;
        Ok(())
    }

    fn initial_state(&self, script: Option<&Script>) -> Value {
        script.map_or(Value::Nil, Script::declared)
    }

    fn describe_objects(
        &self,
        _: usize,
        _: Option<u32>,
        script: Option<&Script>,
    ) -> Vec<(&'static str, String)> {
        script.into_iter().flat_map(|it| it.describe("commands")).collect()
    }

    fn describe_settle(&self) -> &'static str {
        "final check of every invariant"
    }
}
