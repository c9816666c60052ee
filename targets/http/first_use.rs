//! The request before a key's first use. Where a database answers some reads that failed like one of
//! a key that is not there, it puts something there that is read as nil.

use std::collections::HashSet;
use std::sync::{Mutex, PoisonError};

use super::call::Link;
use super::first::Unknown;
use super::leader::Leader;
use super::operation::{Operation, key_alone};
use super::template::{Arguments, Scope};
use crate::driver::Reply;
use crate::section::{Mistake, Section};

/// The name of the section.
pub const FIELD: &str = "first-use";

/// A compiled `first-use` section.
#[derive(Debug)]
pub struct FirstUse {
    pub operation: Operation,
    /// The keys that are known to be there.
    there: Mutex<HashSet<String>>,
}

impl FirstUse {
    /// Reads the section: all that a write has, without a value.
    pub fn read(section: Section, scope: &Scope, mistakes: &mut Vec<Mistake>) -> Option<FirstUse> {
        let operation = Operation::read(&key_alone(FIELD), section, scope, mistakes)?;
        Some(FirstUse { operation, there: Mutex::default() })
    }

    /// Sees to it that the key is there.
    ///
    /// # Errors
    /// Why that is not known; to clients nothing has changed.
    pub async fn prepare(
        &self,
        link: &Link,
        arguments: &Arguments<'_>,
        leader: Option<&Leader>,
    ) -> Result<(), Unknown> {
        let there = || self.there.lock().unwrap_or_else(PoisonError::into_inner);
        if there().contains(arguments.key) {
            return Ok(());
        }
        let answer = self.operation.call.send(link, &arguments.with_fresh_ids()).await;
        let answer = answer.map_err(|silence| Unknown::Failed(silence.text))?;
        if leader.is_some_and(|leader| leader.is_refusal(&answer)) {
            return Err(Unknown::Elsewhere(answer));
        }
        if !self.operation.is_outdated(&answer)
            && !matches!(self.operation.judge(&answer), Reply::Ok(_))
        {
            return Err(Unknown::Failed(answer.summary()));
        }
        there().insert(arguments.key.to_string());
        Ok(())
    }
}
