//! Values as 32-bit tokens, and the index from key and token to the write.

use rustc_hash::FxHashMap;

use super::parse::Write;
use crate::history::Value;

/// Equal values have equal tokens. An integer from 0 to below [`NIL`] is its own token.
pub(super) type Token = u32;

/// The token of nil. The values in [`Tokens::others`] follow it.
pub(super) const NIL: Token = 1 << 31;

#[derive(Debug, Default)]
pub(super) struct Tokens {
    others: Vec<Value>,
    numbers: FxHashMap<Value, Token>,
}

impl Tokens {
    /// `None` if the value has no token yet.
    #[inline]
    pub fn find(&self, value: &Value) -> Option<Token> {
        match *value {
            Value::Int(number) if (0..NIL.into()).contains(&number) => Some(number as Token),
            Value::Nil => Some(NIL),
            _ => self.numbers.get(value).copied(),
        }
    }

    #[inline]
    pub fn of(&mut self, value: &Value) -> Token {
        self.find(value).unwrap_or_else(|| self.add(value))
    }

    fn add(&mut self, value: &Value) -> Token {
        self.others.push(value.clone());
        let token = NIL + self.others.len() as Token;
        self.numbers.insert(value.clone(), token);
        token
    }

    pub fn value(&self, token: Token) -> Value {
        match token {
            ..NIL => Value::Int(token.into()),
            NIL => Value::Nil,
            _ => self.others[(token - NIL - 1) as usize].clone(),
        }
    }

    /// How many values needed a table entry.
    pub fn len(&self) -> usize {
        self.others.len()
    }
}

/// The writes by key, sorted by token. Reads mostly return recent writes, so unlike in a hash table,
/// a lookup does not get slower once the history exceeds the CPU cache.
#[derive(Debug, Default)]
pub(super) struct WriteIndex {
    starts: Vec<u32>,
    /// Token and write.
    writes: Vec<(Token, u32)>,
}

impl WriteIndex {
    /// How far from the previous lookup the next one looks first.
    const NEAR: usize = 8;

    pub fn new(keys: usize, all: &[Write]) -> WriteIndex {
        let mut starts = vec![0_u32; keys + 1];
        all.iter().for_each(|write| starts[write.key as usize] += 1);
        let mut total = 0;
        for start in &mut starts {
            total += std::mem::replace(start, total);
        }
        let (mut next, mut writes) = (starts.clone(), vec![(0, 0); all.len()]);
        for (number, write) in (0..).zip(all) {
            let next = &mut next[write.key as usize];
            writes[*next as usize] = (write.value, number);
            *next += 1;
        }
        for range in starts.windows(2) {
            writes[range[0] as usize..range[1] as usize].sort_unstable();
        }
        WriteIndex { starts, writes }
    }

    fn of(&self, key: u32) -> &[(Token, u32)] {
        &self.writes[self.starts[key as usize] as usize..self.starts[key as usize + 1] as usize]
    }

    /// Whether a value was written to the key twice.
    pub fn has_duplicates(&self, key: u32) -> bool {
        self.of(key).windows(2).any(|pair| pair[0].0 == pair[1].0)
    }

    /// The last write of the value to the key.
    pub fn find(&self, key: u32, value: Token) -> Option<u32> {
        self.find_near(key, value, &mut 0)
    }

    /// As [`Self::find`]. `hint` is where the previous lookup in this key ended.
    #[inline]
    pub fn find_near(&self, key: u32, value: Token, hint: &mut u32) -> Option<u32> {
        let (all, at) = (self.of(key), *hint as usize);
        let (mut start, mut end) = (at.saturating_sub(Self::NEAR), all.len().min(at + Self::NEAR));
        if start > 0 && all[start].0 > value {
            start = 0;
        }
        if all.get(end).is_some_and(|next| next.0 <= value) {
            end = all.len();
        }
        let after = start + all[start..end].partition_point(|write| write.0 <= value);
        let (found, write) = all[after.checked_sub(1)?];
        (found == value).then(|| {
            *hint = after as u32 - 1;
            write
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lookup_finds_the_last_write_from_any_hint() {
        let write = |number: u32| Write {
            transaction: number,
            key: number % 2,
            value: number * 7 % 90,
            is_final: true,
        };
        let writes: Vec<Write> = (0..120).map(write).collect();
        let index = WriteIndex::new(3, &writes);
        for (key, value) in (0..3).flat_map(|key| (0..92).map(move |value| (key, value))) {
            let last = writes.iter().rposition(|it| (it.key, it.value) == (key, value));
            for mut hint in 0..index.of(key).len().max(1) as u32 {
                assert_eq!(index.find_near(key, value, &mut hint), last.map(|it| it as u32));
            }
        }
        assert_eq!([0, 2].map(|key| index.has_duplicates(key)), [true, false]);
    }

    #[test]
    fn tokens_distinguish_all_values() {
        let limit = i64::from(NIL);
        let numbers = [0, -1, limit - 1, limit, limit + 1, i64::MIN].map(Value::Int);
        let others = [Value::Nil, "0".into(), Value::Bool(true), Value::list([])];
        let mut tokens = Tokens::default();
        for value in numbers.iter().chain(&others).cycle().take(20) {
            let token = tokens.of(value);
            assert_eq!((tokens.value(token), tokens.find(value)), (value.clone(), Some(token)));
        }
    }
}
