//! Dense numbers for values, so that tables are plain arrays.

use std::borrow::Borrow;
use std::hash::Hash;

use rustc_hash::FxHashMap;

use crate::history::Value;

/// Numbers values from 0 in the order in which they are first met; integers without a look at
/// the operation that holds them. Most histories write small ones, counting up: those have a table
/// in place of a hash map, and neighbours in time are neighbours there.
#[derive(Debug)]
pub(crate) struct Interner<V> {
    values: Vec<V>,
    /// By integer, its number plus one; 0 if it has none so far.
    small: Vec<u32>,
    integers: FxHashMap<i64, u32>,
    others: FxHashMap<V, u32>,
}

/// For values that stay in their operations.
pub(crate) type Numbering<'a> = Interner<&'a Value>;

impl<V> Default for Interner<V> {
    fn default() -> Self {
        let (integers, others) = Default::default();
        Interner { values: Vec::new(), small: Vec::new(), integers, others }
    }
}

impl<V: Borrow<Value> + Clone + Eq + Hash> Interner<V> {
    /// With a table for the values that so many operations write if they count up.
    pub fn of(operations: usize) -> Self {
        // Memory that is never touched costs nothing.
        Self { small: vec![0; 2 * operations + 64], ..Self::default() }
    }

    pub fn number(&mut self, value: V) -> u32 {
        let next = self.values.len() as u32;
        let id = match value.borrow() {
            Value::Int(integer) => {
                match usize::try_from(*integer).ok().and_then(|it| self.small.get_mut(it)) {
                    Some(number) => {
                        if *number == 0 {
                            *number = next + 1;
                        }
                        *number - 1
                    }
                    None => *self.integers.entry(*integer).or_insert(next),
                }
            }
            _ => *self.others.entry(value.clone()).or_insert(next),
        };
        if id == next {
            self.values.push(value);
        }
        id
    }

    /// What each number stands for.
    pub fn into_values(self) -> Vec<V> {
        self.values
    }

    pub fn len(&self) -> usize {
        self.values.len()
    }
}
