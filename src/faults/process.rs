//! The option `process`: a fault on one process of a node instead of all.

use std::io;
use std::sync::Arc;

use splitbrain_checkers::history::Name;

use super::{FaultContext, InvalidOption, Options, Server};

pub const PROCESS: (&str, &str) = ("process", SERVER);

/// The name of the process that a recipe's `start` runs. The others have their names under `beside`.
pub const SERVER: &str = "server";

/// The process that a fault is limited to.
pub fn of(options: &Options) -> Option<String> {
    options.text(PROCESS.0)
}

pub(super) fn validate(options: &Options) -> Vec<InvalidOption> {
    if options.value(PROCESS.0).is_none() || of(options).is_some() {
        return Vec::new();
    }
    vec![InvalidOption {
        option: PROCESS.0,
        message: "`process` must be the name of one process".into(),
        accepted: format!("`{SERVER}`, or a name under `beside` in the target"),
    }]
}

/// `n1`, or `agent on n1`.
pub(super) fn label(nodes: &str, options: &Options) -> String {
    of(options).map_or_else(|| nodes.into(), |process| format!("{process} on {nodes}"))
}

/// The subject of a fault's evidence: `all processes`, or `all agent processes`.
pub(super) fn affected(options: &Options) -> String {
    of(options).map_or_else(|| "all processes".into(), |name| format!("all {name} processes"))
}

/// Limits the context to the process that the options name.
pub(super) fn select(context: FaultContext) -> io::Result<FaultContext> {
    let Some(process) = of(&context.options) else { return Ok(context) };
    let select = |(name, server): &(Name, Arc<dyn Server>)| -> io::Result<_> {
        // Other services need not have this process.
        let server = match context.nodes.contains(name) {
            true => server.select(std::slice::from_ref(&process))?,
            false => Arc::clone(server),
        };
        Ok((name.clone(), server))
    };
    let cluster = context.cluster.iter().map(select).collect::<io::Result<_>>()?;
    Ok(FaultContext { cluster, ..context })
}
