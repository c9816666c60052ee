//! `splitbrain schema`: the JSON schema of a workload or a target.

use super::harness_error;
use crate::plan::{self, Kind};
use crate::support::exit::Exit;

pub fn schema(kind: Kind) -> Exit {
    match serde_json::to_string_pretty(&plan::schema(kind, &splitbrain_targets::drivers())) {
        Ok(text) => println!("{text}"),
        Err(error) => return harness_error(error),
    }
    Exit::Valid
}
