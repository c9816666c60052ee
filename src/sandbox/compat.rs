//! Released methods of the link injector.

use splitbrain_checkers::partition::Link;
use splitbrain_injectors::links::Quality;

use crate::{LinkSeen, QualityError, SandboxLinks, Worse};

impl SandboxLinks {
    pub fn worsen(&self, qualities: Vec<(Link, Quality)>) -> Result<Worse, QualityError> {
        let impairments = qualities.into_iter().map(|(link, quality)| (link, quality.into()));
        Ok(self.inject(self.with_client_hosts(&Vec::from_iter(impairments)))?)
    }

    pub fn mend(&self, worse: Worse) -> Result<Vec<LinkSeen>, QualityError> {
        let observed = self.heal(worse)?;
        let seen = observed.links.into_iter().map(|link| link.seen).collect();
        observed.doubt.map_or(Ok(seen), Err)
    }
}
