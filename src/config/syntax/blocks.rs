//! Blocks in braces, as in the files of NATS and Consul. JSON is a special case.

use serde_json::Value;

use super::{Item, SyntaxError, tree};
use crate::config::value::{is_quantity, typed};

/// Bounds the recursion.
const MOST_LEVELS: usize = 32;

struct Parser<'a> {
    text: &'a str,
    at: usize,
    level: usize,
}

pub fn parse(text: &str) -> Result<Vec<Item>, SyntaxError> {
    let mut parser = Parser { text, at: 0, level: 0 };
    parser.skip(",;");
    let is_braced = parser.take('{');
    parser.block(is_braced)
}

impl<'a> Parser<'a> {
    fn rest(&self) -> &'a str {
        &self.text[self.at..]
    }

    fn take(&mut self, letter: char) -> bool {
        let is_next = self.rest().starts_with(letter);
        self.at += usize::from(is_next);
        is_next
    }

    /// Skips spaces, comments and these separators.
    fn skip(&mut self, separators: &str) {
        loop {
            let mut rest = self
                .rest()
                .trim_start_matches(|c: char| c.is_whitespace() || separators.contains(c));
            let comments = [("#", "\n"), ("//", "\n"), ("/*", "*/")];
            if let Some((_, close)) = comments.iter().find(|(open, _)| rest.starts_with(open)) {
                rest = rest.split_once(close).map_or("", |(_, after)| after);
            }
            if rest.len() == self.rest().len() {
                return;
            }
            self.at = self.text.len() - rest.len();
        }
    }

    fn error<T>(&self, message: &str) -> Result<T, SyntaxError> {
        Err(SyntaxError { bytes: self.at..self.at, message: message.into() })
    }

    /// A quoted string, or a word up to one of `ends`.
    fn scalar(&mut self, ends: &str) -> Result<Value, SyntaxError> {
        let rest = self.rest();
        if let Some(inside) = rest.strip_prefix('\'') {
            let Some((text, _)) = inside.split_once('\'') else {
                return self.error("unclosed quote");
            };
            self.at += text.len() + 2;
            return Ok(text.into());
        }
        if rest.starts_with('"') {
            let mut strings = serde_json::Deserializer::from_str(rest).into_iter::<Value>();
            let Some(Ok(text)) = strings.next() else { return self.error("invalid string") };
            self.at += strings.byte_offset();
            return Ok(text);
        }
        match rest.find(|c: char| c.is_whitespace() || ends.contains(c)).unwrap_or(rest.len()) {
            0 => self.error("a name or a value is missing"),
            length => {
                self.at += length;
                Ok(typed(&rest[..length]))
            }
        }
    }

    fn nested<T>(
        &mut self,
        read: impl FnOnce(&mut Self) -> Result<T, SyntaxError>,
    ) -> Result<T, SyntaxError> {
        if self.level == MOST_LEVELS {
            return self.error("too many nested blocks");
        }
        self.level += 1;
        let result = read(self);
        self.level -= 1;
        result
    }

    fn block(&mut self, is_braced: bool) -> Result<Vec<Item>, SyntaxError> {
        let mut items = Vec::new();
        loop {
            self.skip(",;");
            match (is_braced, self.rest().is_empty()) {
                (true, true) => return self.error("`}` is missing"),
                (false, true) => return Ok(items),
                (true, false) if self.take('}') => return Ok(items),
                _ => {}
            }
            let start = self.at;
            let name = tree::escaped(&crate::config::value::text(&self.scalar(":={}[],")?));
            let bytes = start..self.at;
            self.skip(":=");
            if self.take('{') {
                let inner = self.nested(|parser| parser.block(true))?.into_iter();
                items.extend(inner.map(|it| Item { name: format!("{name}.{}", it.name), ..it }));
            } else {
                items.push(Item { name, value: self.value()?, bytes });
            }
        }
    }

    fn value(&mut self) -> Result<Value, SyntaxError> {
        if self.take('{') {
            let items = self.nested(|parser| parser.block(true))?;
            return Ok(tree::build(items.into_iter().map(|it| (it.name, it.value))));
        }
        if !self.take('[') {
            return self.scalar(",;}]");
        }
        let mut items = Vec::new();
        loop {
            self.skip(",");
            if self.take(']') {
                return Ok(Value::Array(items));
            }
            items.push(self.nested(Self::value)?);
        }
    }
}

pub fn write(root: &Value) -> String {
    let line = |(name, value): (&String, &Value)| {
        let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
        let name = if is_plain { name.clone() } else { Value::from(&**name).to_string() };
        match value {
            Value::Object(_) => format!("{name} {{\n{}}}\n", textwrap::indent(&write(value), "  ")),
            // NATS reads a size only without quotes, and a duration only with them.
            Value::String(text) if is_quantity(text) && !text.ends_with(['s', 'm', 'h', 'd']) => {
                format!("{name} = {text}\n")
            }
            _ => format!("{name} = {value}\n"),
        }
    };
    root.as_object().into_iter().flatten().map(line).collect()
}
