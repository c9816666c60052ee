//! The program as a model of the general search.

use std::cell::RefCell;

use super::transitions::Transitions;
use crate::abbreviate;
use crate::checker::Options;
use crate::history::Operation;
use crate::model::{After, Model};
use crate::words::few;

#[derive(Clone)]
pub(super) struct Program<'p, 't> {
    transitions: &'p RefCell<Transitions<'t>>,
}

impl<'p, 't> Program<'p, 't> {
    pub fn over(transitions: &'p RefCell<Transitions<'t>>) -> Self {
        Program { transitions }
    }
}

impl Model for Program<'_, '_> {
    const OBJECT: &'static str = "the model";
    const FUNCTIONS: &'static [&'static str] = &[];
    const DEFERS_UNANSWERED: bool = true;
    /// The program's possible states, sorted.
    type State = Vec<u32>;
    type Action = u32;

    fn new(_: &Options<'_>) -> Result<Self, String> {
        Err("a model program requires a transport".to_owned())
    }

    fn action(&mut self, operation: &Operation) -> Result<Option<u32>, String> {
        // A void search needs no counterexample.
        if self.transitions.borrow().interruption.is_some() {
            return Ok(None);
        }
        Ok(Some(self.transitions.borrow_mut().operation(operation)))
    }

    fn initial(&self) -> Vec<u32> {
        vec![0]
    }

    fn apply(&self, states: &Vec<u32>, operation: &u32) -> After<Vec<u32>> {
        let mut transitions = self.transitions.borrow_mut();
        let mut next = Vec::new();
        for state in states {
            next.extend_from_slice(transitions.successors(*state, *operation));
        }
        next.sort_unstable();
        next.dedup();
        if next.is_empty() || next == *states {
            return After::same_if(!next.is_empty());
        }
        After::Next(next)
    }

    fn is_pure(&self, operation: &u32) -> bool {
        self.transitions.borrow().is_pure(*operation)
    }

    fn prepare(&self, pending: &mut dyn Iterator<Item = &u32>) {
        let mut transitions = self.transitions.borrow_mut();
        transitions.pending.clear();
        transitions.pending.extend(pending);
    }

    fn heap_bytes(states: &Vec<u32>) -> usize {
        states.capacity() * size_of::<u32>()
    }

    fn cache_bytes(&self) -> usize {
        self.transitions.borrow().bytes()
    }

    fn describe(&self, states: &Vec<u32>) -> String {
        let transitions = self.transitions.borrow();
        let text = |state: &u32| abbreviate::message(transitions.state(*state)).into_owned();
        few(&states.iter().map(text).collect::<Vec<_>>(), "or")
    }
}
