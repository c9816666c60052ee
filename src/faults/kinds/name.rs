//! `name`: a name resolution fault. On some nodes another node's name resolves wrongly or not at all, as
//! after a bad DNS change or a resolver outage.

use std::io;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;

use crate::{
    Choice, Evidence, Fault, FaultContext, Injector, InvalidOption, Needs, NodeState, Ongoing,
    Options, Topology,
};

pub const NAME: Fault = Fault {
    name: "name",
    about: "breaks name resolution: the name in `of` resolves to `nothing` or to another node's address",
    example: "{ of: n2, answers: nothing }",
    done: "resolving a name wrongly",
    options: &[("of", "n2"), ("answers", "nothing")],
    subject: None,
    leaves: NodeState::Up,
    may_lose_data: false,
    is_recorded: false,
    injector: &Look,
};

struct Look;

#[async_trait]
impl Injector for Look {
    fn needs(&self, _: &Options) -> Needs {
        Needs { names: true, ..Needs::default() }
    }

    fn node_options(&self) -> &'static [&'static str] {
        &["of", "answers"]
    }

    fn default_nodes(&self, _: &Options) -> Choice {
        Choice::All
    }

    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        let is_missing = |option: &&&str| options.text(option).is_none();
        let invalid = |option: &&'static str| InvalidOption {
            option,
            message: format!("`name` requires `{option}` with one node"),
            accepted: "`name: { of: n2, answers: nothing }`".into(),
        };
        ["of", "answers"].iter().filter(is_missing).map(invalid).collect()
    }

    fn validate_for(
        &self,
        _: &Choice,
        options: &Options,
        topology: &Topology,
    ) -> Vec<InvalidOption> {
        let cluster = topology.all();
        let names = cluster.join(", ");
        let is_known = |name: &str| cluster.iter().any(|node| **node == *name);
        let mut wrong = Vec::new();
        let mut refuse = |option, name: String, accepted| {
            let message = format!("there is no node `{name}`");
            wrong.push(InvalidOption { option, message, accepted });
        };
        let (of, answers) = (options.text("of"), options.text("answers"));
        if let Some(of) = of.filter(|of| !is_known(of)) {
            refuse("of", of, names.clone());
        }
        if let Some(other) = answers.filter(|other| other != NOTHING && !is_known(other)) {
            refuse("answers", other, format!("{NOTHING}, {names}"));
        }
        wrong
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        let (of, answer) = (options.text("of")?, options.text("answers")?);
        Some(format!("name {of} resolves to {answer} on {nodes}"))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let told = |option| context.options.text(option).unwrap_or_default();
        let (of, answer) = (Name::from(told("of")), told("answers"));
        let answer = Some(Name::from(answer)).filter(|answer| **answer != *NOTHING);
        let misled = Misled { context, of, answer };
        misled.answer(misled.answer.as_ref()).await?;
        Ok(Box::new(misled))
    }
}

const NOTHING: &str = "nothing";

struct Misled {
    context: FaultContext,
    of: Name,
    answer: Option<Name>,
}

impl Misled {
    /// Has look-ups answered by the address of that node, and makes sure that programs get it.
    async fn answer(&self, answer: Option<&Name>) -> io::Result<()> {
        self.context.each(|server| server.answer_name(&self.of, answer)).await.map(drop)
    }
}

#[async_trait]
impl Ongoing for Misled {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        self.answer(Some(&self.of)).await?;
        let found =
            self.answer.as_ref().map_or(NOTHING.into(), |other| format!("{other}'s address"));
        Ok(format!("{} resolved to {found}", self.of).into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_answers_are_nodes() {
        let cluster = ["n1", "n2"].map(Name::from);
        let invalid = |of: &str, answers: &str| -> Vec<String> {
            let mut options = Options::default();
            options.set("of", of.into());
            options.set("answers", answers.into());
            let invalid = NAME.validate_for(&Choice::All, &options, &cluster);
            invalid.into_iter().map(|invalid| invalid.message).collect()
        };
        assert!(invalid("n1", "nothing").is_empty() && invalid("n1", "n2").is_empty());
        assert_eq!(invalid("n3", "no"), ["there is no node `n3`", "there is no node `no`"]);
        assert_eq!(Look.validate(&Options::default()).len(), 2);
    }
}
