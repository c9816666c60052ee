//! `restart`: the node is shut down with SIGTERM and restarted immediately, with other settings if
//! the fault has `set`.
//!
//! Files that the new settings change are copied to `nodes/NODE/set-1/` in the results.

use std::collections::BTreeMap;
use std::io;

use async_trait::async_trait;
use splitbrain_support::text::assignments;

use super::stop::{Stop, shut_down};
use crate::options::written;
use crate::process::PROCESS;
use crate::recipe::{Configuration, Rendered};
use crate::wipe::WIPE;
use crate::{
    Fault, FaultContext, Injector, InvalidOption, NodeState, Ongoing, Options, RecoveredBy,
    process, wipe,
};

pub const SET: (&str, &str) = ("set", "{ version: 2.10.23 }");

pub const RESTART: Fault = Fault {
    name: "restart",
    about: "shuts the node or one `process` down (SIGTERM) and restarts it immediately, optionally with \
            `wipe: true` or other settings (`set`); add `rolling: 5s` for a rolling restart",
    example: "all",
    done: "down for a restart",
    options: &[PROCESS, WIPE, SET],
    subject: None,
    leaves: NodeState::Ended,
    may_lose_data: true,
    is_recorded: true,
    injector: &Restart,
};

/// Settings of a target, by name.
pub type Settings = BTreeMap<String, String>;

/// A change of a node's settings.
#[derive(Debug, Clone, PartialEq)]
pub struct Reconfiguration {
    /// The settings to change. The others keep the values that the node has.
    pub set: Settings,
    /// Every configuration that the change can lead to.
    pub outcomes: Vec<Configuration>,
}

impl Reconfiguration {
    /// With the configurations that the planner stored in a fault's options.
    pub(crate) fn new(set: Settings, options: &Options) -> Reconfiguration {
        let outcomes = match options.rendered() {
            Some(Rendered::Configurations(all)) => all.clone(),
            _ => Vec::new(),
        };
        Reconfiguration { set, outcomes }
    }
}

/// The settings in `set`. `None` unless it is a map of scalars with at least one entry.
pub fn settings(options: &Options) -> Option<Settings> {
    let set = options.value(SET.0)?.as_object().filter(|set| !set.is_empty())?;
    set.iter().map(|(name, value)| Some((name.clone(), written(value)?))).collect()
}

struct Restart;

#[async_trait]
impl Injector for Restart {
    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        let mut invalid = Stop.validate(options);
        let mut reject = |message: &str, accepted: String| {
            invalid.push(InvalidOption { option: SET.0, message: message.into(), accepted });
        };
        if options.value(SET.0).is_some() {
            if settings(options).is_none() {
                reject("`set` must map settings to values", format!("`set: {}`", SET.1));
            }
            if options.value(PROCESS.0).is_some() {
                reject(
                    "`set` cannot be combined with `process`: settings apply to the whole node",
                    "remove one of the two".into(),
                );
            }
        }
        invalid
    }

    fn is_brief(&self, _: &Options) -> bool {
        true
    }

    fn recovered_by(&self) -> RecoveredBy {
        Stop.recovered_by()
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        let (verb, nodes) = (wipe::verb(RESTART.name, options), process::label(nodes, options));
        let with = settings(options).map(|set| format!(" with {}", assignments(&set)));
        Some(format!("{verb} {nodes}{}", with.unwrap_or_default()))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let mut down = shut_down(context).await?;
        if let Some(set) = settings(&down.context.options) {
            let change = Reconfiguration::new(set, &down.context.options);
            let changed = down.context.each(|server| server.reconfigure(&change)).await?;
            let set = assignments(&change.set);
            down.words += &match changed.contains(&true) {
                true => format!("; reconfigured with {set}"),
                false => format!("; already configured with {set}"),
            };
        }
        Ok(Box::new(down))
    }
}
