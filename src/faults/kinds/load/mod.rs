//! `load`: CPU or memory pressure from a noisy neighbour.
//!
//! For CPU load, the node and the neighbour are pinned to one CPU, which leaves the rest of the machine to
//! the other nodes. For memory load, they share the cgroup that the node is started in.

mod processor;

use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_sandbox as sandbox;
use splitbrain_sandbox::{MEMORY, MemoryGroup};
use splitbrain_support::text;

use self::processor::allowed;
pub use self::processor::keep_on;
use crate::options::share;
use crate::{
    Evidence, Fault, FaultContext, Injector, InvalidOption, Needs, NodeState, Ongoing, Options,
};

pub const LOAD: Fault = Fault {
    name: "load",
    about: "adds a noisy neighbour that takes the node's CPU (`cpu: 90%`) or memory (`memory: 80%`)",
    example: "{ node: one, cpu: 90% }",
    done: "under load",
    options: &[("processor", "90%"), ("memory", "80%")],
    subject: None,
    leaves: NodeState::Up,
    may_lose_data: false,
    is_recorded: false,
    injector: &Load,
};

struct Load;

#[async_trait]
impl Injector for Load {
    fn needs(&self, options: &Options) -> Needs {
        Needs { memory: options.value("memory").is_some(), ..Needs::default() }
    }

    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        asked(options).err().unwrap_or_default()
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let refused = |invalid: Vec<InvalidOption>| io::Error::other(invalid[0].message.clone());
        let asked = asked(&context.options).map_err(refused)?;
        let processors = allowed()?;
        let (mut busy, mut large) = (Vec::new(), Vec::new());
        for (number, (name, server)) in context.cluster.iter().enumerate() {
            if !context.nodes.contains(name) {
                continue;
            }
            if let Some(share) = asked.memory {
                let memory = server.memory()?;
                let neighbour = memory.take(share).await?;
                large.push((memory, neighbour));
            }
            if let Some(share) = asked.processor {
                let processor = processors[number % processors.len()];
                server.keep_on(&[processor])?;
                busy.push(processor::Neighbour::start(processor, share)?);
            }
        }
        Ok(Box::new(Loaded { context, asked, processors, busy, large }))
    }
}

struct Loaded {
    context: FaultContext,
    asked: Asked,
    processors: Vec<usize>,
    busy: Vec<processor::Neighbour>,
    large: Vec<(Arc<MemoryGroup>, sandbox::Neighbour)>,
}

#[async_trait]
impl Ongoing for Loaded {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        let mut seen = Vec::new();
        if let Some(share) = self.asked.processor {
            for neighbour in &self.busy {
                seen.push(neighbour.seen(share)?);
            }
            self.context.each(async |server| server.unpin(&self.processors)).await?;
        }
        if let Some(share) = self.asked.memory {
            let mut ended = 0;
            for (memory, neighbour) in self.large {
                ended += memory.give_back(neighbour).await?;
            }
            self.context.each(|server| server.start()).await?;
            let (taken, all) = ((MEMORY as f64 * share) as u64 >> 20, MEMORY >> 20);
            let ended = text::count(ended as usize, "process", "processes");
            seen.push(format!("{taken} of {all} MiB taken, {ended} OOM-killed"));
        }
        seen.dedup();
        Ok(seen.join(", ").into())
    }
}

/// The shares that a neighbour takes.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Asked {
    processor: Option<f64>,
    memory: Option<f64>,
}

/// What the options say, or all that is wrong with them.
fn asked(options: &Options) -> Result<Asked, Vec<InvalidOption>> {
    let mut wrong = Vec::new();
    let mut refuse = |option, message| {
        wrong.push(InvalidOption { option, message, accepted: "`cpu: 90%`, `memory: 80%`".into() });
    };
    let mut part = |option| {
        let text = options.text(option)?;
        let part = share(&text).filter(|share| *share > 0.0);
        if part.is_none() {
            refuse(option, format!("`{text}` is not a percentage from 1% to 100%"));
        }
        part
    };
    let asked = Asked { processor: part("processor"), memory: part("memory") };
    if asked.memory == Some(1.0) {
        refuse("memory", "`memory` must be less than `100%`".into());
    }
    if options.is_empty() {
        refuse("processor", "`load` requires `cpu` or `memory`".into());
    }
    if wrong.is_empty() { Ok(asked) } else { Err(wrong) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_are_asked_of_processor_and_memory() {
        let told = |written: &[(&str, &str)]| {
            let mut options = Options::default();
            written.iter().for_each(|(name, text)| options.set(name, (*text).into()));
            let needs = Load.needs(&options).memory;
            let wrong = |wrong: Vec<InvalidOption>| -> Vec<String> {
                wrong.into_iter().map(|invalid| invalid.message).collect()
            };
            asked(&options).map(|asked| (asked.processor, asked.memory, needs)).map_err(wrong)
        };
        assert_eq!(told(&[("processor", "90%")]), Ok((Some(0.9), None, false)));
        let both = [("processor", "90%"), ("memory", "80%")];
        assert_eq!(told(&both), Ok((Some(0.9), Some(0.8), true)));
        let wrong = told(&[("processor", "0%"), ("memory", "half")]).unwrap_err();
        assert_eq!(
            wrong,
            [
                "`0%` is not a percentage from 1% to 100%",
                "`half` is not a percentage from 1% to 100%"
            ]
        );
        let all = told(&[("memory", "100%")]).unwrap_err();
        assert_eq!(all, ["`memory` must be less than `100%`"]);
        assert_eq!(told(&[]).unwrap_err(), ["`load` requires `cpu` or `memory`"]);
    }
}
