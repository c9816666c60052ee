//! Linearizability against a model that another program defines, in lines of JSON.
//!
//! The caller runs the program and supplies the transport, so this module does no I/O. The program
//! first sends a [`Header`]. It then answers each request with one list of next states for each
//! operation. The operations of a request are alternatives: each starts from `state`.
//!
//! ```text
//! < {"initial":0}
//! > {"state":0,"operations":[{"f":"add","key":null,"process":1,"type":"ok","input":2,"output":2}]}
//! < [[2]]
//! ```
//!
//! An empty list rejects the operation, and several states make the step nondeterministic. The
//! [search](crate::search) runs on sets of states (the subset construction of Rabin and Scott), and
//! requests no transition twice. An operation of type `info` has no output. Failed operations are
//! not sent. States are compared and sent back as the program wrote them.
//!
//! A pass is unknown if the program rejects no step, not even one with a wrong output.

mod model;
mod probe;
mod transitions;

use std::cell::{OnceCell, RefCell};

use serde::Deserialize;
use serde_json::value::RawValue;

use crate::checker::Options;
use crate::finding::{Finding, Validity};
use crate::history::History;
use crate::keys::KeyResult;
use crate::ties;
use crate::{abbreviate, keys, search};
use model::Program;
use transitions::{Interruption, Transitions};

/// Sends one line, without its newline, and returns the response or an error message.
pub type Transport<'t> = dyn FnMut(&str) -> Result<String, String> + 't;

/// The program's first line: `{"initial": STATE, "by-key": false, "read-only": [F, ...]}`.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Header {
    initial: Box<RawValue>,
    /// Each key is an object of its own.
    #[serde(default)]
    by_key: bool,
    /// The functions that never change the state.
    #[serde(default)]
    read_only: Vec<String>,
}

impl Header {
    /// # Errors
    /// The line is no header.
    pub fn parse(line: &str) -> Result<Header, String> {
        let error = |error: String| {
            let line = abbreviate::message(line.trim_end());
            format!("its first line is `{line}`; expected {{\"initial\": STATE}} ({error})")
        };
        // Serde would also take a list for a struct.
        if !line.trim_start().starts_with('{') {
            return Err(error("not an object".to_owned()));
        }
        serde_json::from_str(line).map_err(|it| error(it.to_string()))
    }
}

/// Checks a history. Read it with [`Mapping::verbatim`](crate::format::Mapping::verbatim), or its
/// maps are sent as lists of pairs.
///
/// # Errors
/// The transport failed, the program broke the protocol, or it partitions by key and an operation
/// has none.
pub fn check(
    history: &History,
    header: &Header,
    transport: &mut Transport<'_>,
    options: &Options<'_>,
) -> Result<Finding, String> {
    let (transport, failure) = (RefCell::new(transport), OnceCell::new());
    let finding = ties::decide(history, options, &|history, options| {
        check_once(history, header, *transport.borrow_mut(), options).unwrap_or_else(|error| {
            failure.get_or_init(|| error);
            // It is unknown, which ends the search for an order.
            keys::finding("", [])
        })
    });
    failure.into_inner().map_or(Ok(finding), Err)
}

fn check_once(
    history: &History,
    header: &Header,
    transport: &mut Transport<'_>,
    options: &Options<'_>,
) -> Result<Finding, String> {
    let objects = if header.by_key {
        if let Some(operation) = history.operations.iter().find(|it| it.key.is_none()) {
            return Err(format!(
                "it sets `by-key`, but operation {} has no `key`; name the field with --map-field",
                operation.index
            ));
        }
        keys::split_by_key(history)
    } else {
        [(None, history.operations.iter().collect())].into()
    };
    let (mut results, mut has_rejected, mut interruption) =
        (Vec::new(), false, None::<Interruption>);
    for (key, operations) in objects {
        let transitions = RefCell::new(Transitions::new(header, transport, options.limits));
        let result = loop {
            let result = search::check_with(&Program::over(&transitions), &operations, options);
            let mut cache = transitions.borrow_mut();
            match cache.interruption.take() {
                None if result.validity.is_invalid() && cache.writers.is_some() => {
                    cache.writers = None;
                }
                None => break result,
                Some(Interruption::Failed(error)) => return Err(error),
                Some(Interruption::Impure) => {}
                Some(Interruption::Spent(spent)) => {
                    let validity = Validity::Unknown { reason: spent.to_string() };
                    break KeyResult { validity, ..KeyResult::of(operations.len()) };
                }
            }
        };
        let mut cache = transitions.borrow_mut();
        if result.validity.is_valid()
            && !has_rejected
            && !cache.has_rejected
            && interruption.is_none()
        {
            // No search is left to restart.
            (cache.writers, cache.is_nondeterministic) = (None, true);
            probe::probe(&mut cache, &operations);
            interruption = cache.interruption.take();
        }
        has_rejected |= cache.has_rejected;
        results.push((key, result));
    }
    let finding = keys::finding("linearizable", results);
    if finding.validity.is_valid() && !has_rejected {
        let reason = probe::reason(interruption);
        return Ok(Finding {
            summary: reason.clone(),
            validity: Validity::Unknown { reason },
            ..finding
        });
    }
    Ok(finding)
}
