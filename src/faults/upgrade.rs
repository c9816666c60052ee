//! `upgrade`: the node is shut down and restarted on the target's second version, which it then keeps.

use std::io;

use async_trait::async_trait;

use super::restart::{Reconfiguration, Settings};
use super::stop::shut_down;
use super::{Fault, FaultContext, Injector, NodeState, Ongoing, Options};

/// The setting of an upgraded node, whose value is the new version. No recipe can declare this name.
pub(crate) const UPGRADED: &str = "@version";

pub(crate) const UPGRADE: Fault = Fault {
    name: "upgrade",
    about: "shuts the node down (SIGTERM) and restarts it on the second version of `--target NAME@OLD,NEW`, \
            which it keeps after the heal",
    example: "one",
    done: "down for an upgrade",
    options: &[],
    subject: None,
    leaves: NodeState::Ended,
    injector: &Upgrade,
};

struct Upgrade;

#[async_trait]
impl Injector for Upgrade {
    fn is_brief(&self, _: &Options) -> bool {
        true
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        let mut change = Reconfiguration::new(Settings::new(), &context.options);
        let version = change.outcomes.iter().find_map(|it| it.settings.get(UPGRADED).cloned());
        let version = version.ok_or_else(|| io::Error::other("the plan has no second version"))?;
        change.set.insert(UPGRADED.into(), version.clone());
        let mut down = shut_down(context).await?;
        let changed = down.context.each(|server| server.reconfigure(&change)).await?;
        down.words += &match changed.contains(&true) {
            true => format!("; upgraded to {version}"),
            false => format!("; already on {version}"),
        };
        Ok(Box::new(down))
    }
}
