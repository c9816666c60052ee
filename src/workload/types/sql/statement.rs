//! One SQL statement with its place in the workload file.

use std::ops::Range;
use std::sync::Arc;

use serde::Serialize;
use splitbrain_targets::sql::Dialect;

use super::lexer::{self, Kind, Token};
use crate::script::Text;

/// An error in the SQL of a workload.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SqlMistake {
    pub line: usize,
    /// The SQL on that line, from the offending token on.
    pub snippet: String,
    pub message: String,
    /// What to do about it. Empty for the server's errors.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub accepted: String,
}

impl SqlMistake {
    pub(super) fn new(
        text: &Text,
        byte: usize,
        message: impl Into<String>,
        accepted: impl Into<String>,
    ) -> SqlMistake {
        let (line, whole) = text.line_at(byte);
        let rest = text.text.get(byte..).unwrap_or_default();
        let mut starts = whole.char_indices().map(|(start, _)| &whole[start..]);
        let snippet = starts.find(|end| rest.starts_with(end)).unwrap_or(whole).to_string();
        SqlMistake { line, snippet, message: message.into(), accepted: accepted.into() }
    }
}

#[derive(Debug)]
pub struct Statement {
    /// What is sent: the text with the protocol's placeholders.
    pub sql: String,
    /// All statements of a string share it, because a pasted dump has thousands.
    source: Arc<Text>,
    /// Not empty. Their bytes are those of `source`.
    tokens: Vec<Token>,
}

impl Statement {
    /// The statements of a string, which semicolons separate.
    pub fn split(source: &Text, dialect: Dialect) -> Result<Vec<Statement>, SqlMistake> {
        let tokens = lexer::tokens(&source.text, dialect).map_err(|byte| {
            SqlMistake::new(source, byte, "unterminated quote or comment", "add its end")
        })?;
        let is =
            |token: &Token, text: &str| source.text[token.bytes.clone()].eq_ignore_ascii_case(text);
        let (mut statements, mut rest) = (Vec::new(), &tokens[..]);
        let shared = Arc::new(source.clone());
        while !rest.is_empty() {
            let mut end = rest.iter().position(|token| is(token, ";")).unwrap_or(rest.len());
            let has = |word: &str| rest[..end].iter().any(|token| is(token, word));
            // The semicolons of a routine's BEGIN ... END are its own.
            if has("CREATE")
                && has("BEGIN")
                && ["TRIGGER", "FUNCTION", "PROCEDURE"].into_iter().any(has)
            {
                end = rest.iter().rposition(|token| is(token, "END")).map_or(end, |last| last + 1);
                end += usize::from(rest.get(end).is_some_and(|token| is(token, "*/")));
            }
            if rest[..end].iter().any(|token| token.kind != Kind::ExecutableComment) {
                statements.push(Statement::new(&shared, &rest[..end], dialect));
            }
            rest = &rest[end.max(1)..];
        }
        match statements.is_empty() {
            true => Err(SqlMistake::new(source, 0, "there is no SQL statement", "a statement")),
            false => Ok(statements),
        }
    }

    fn new(source: &Arc<Text>, tokens: &[Token], dialect: Dialect) -> Statement {
        let (mut sql, mut copied) = (String::new(), tokens[0].bytes.start);
        let parameters = tokens.iter().filter(|token| token.kind == Kind::Parameter);
        for (Token { bytes, .. }, number) in parameters.zip(1..) {
            let placeholder =
                if dialect == Dialect::Mysql { "?".to_string() } else { format!("${number}") };
            // Padded, so that the positions in the server's errors apply to the source.
            sql += &format!("{}{placeholder:1$}", &source.text[copied..bytes.start], bytes.len());
            copied = bytes.end;
        }
        sql += &source.text[copied..tokens[tokens.len() - 1].bytes.end];
        Statement { sql, source: Arc::clone(source), tokens: tokens.to_vec() }
    }

    /// The tokens of one kind: their text, and their position in the statement.
    pub fn tokens(&self, kind: Kind) -> impl Iterator<Item = (&str, usize)> {
        let tokens = self.tokens.iter().filter(move |token| token.kind == kind);
        tokens.map(|token| (self.text(&token.bytes), token.bytes.start - self.start()))
    }

    /// The name and position of each parameter, in the order of the placeholders.
    pub fn parameters(&self) -> impl Iterator<Item = (&str, usize)> {
        self.tokens(Kind::Parameter).map(|(text, position)| (&text[1..], position))
    }

    /// All keywords and unquoted identifiers, in upper case.
    pub fn words(&self) -> Vec<String> {
        self.tokens(Kind::Word).map(|(word, _)| word.to_uppercase()).collect()
    }

    /// The identifiers before a dot, in lower case, with their positions. Function bodies are included.
    pub fn qualifiers(&self) -> Vec<(String, usize)> {
        let mut found = qualifiers(&self.source.text, &self.tokens);
        found.iter_mut().for_each(|(_, byte)| *byte -= self.start());
        for (quoted, position) in self.tokens(Kind::DollarQuoted) {
            let tag = quoted[1..].find('$').map_or(0, |end| end + 2);
            let body = &quoted[tag..quoted.len() - tag];
            let tokens = lexer::tokens(body, Dialect::Postgres).unwrap_or_default();
            let inner = qualifiers(body, &tokens).into_iter();
            found.extend(inner.map(|(name, byte)| (name, position + tag + byte)));
        }
        found
    }

    /// The table or other object that it creates: the last word before the definition.
    pub fn created_name(&self) -> Option<String> {
        let tokens = self.tokens.iter().filter(|token| token.kind != Kind::ExecutableComment);
        let texts = tokens.map(|token| self.text(&token.bytes).to_lowercase());
        let name = texts.take_while(|text| !["(", "as"].contains(&&**text)).last()?;
        Some(name.trim_matches(['"', '`']).to_string())
    }

    /// An error at this position of the statement.
    pub fn mistake(
        &self,
        position: usize,
        message: impl Into<String>,
        accepted: impl Into<String>,
    ) -> SqlMistake {
        let last = self.tokens[self.tokens.len() - 1].bytes.start;
        SqlMistake::new(&self.source, last.min(self.start() + position), message, accepted)
    }

    fn start(&self) -> usize {
        self.tokens[0].bytes.start
    }

    fn text(&self, bytes: &Range<usize>) -> &str {
        &self.source.text[bytes.clone()]
    }
}

fn qualifiers(text: &str, tokens: &[Token]) -> Vec<(String, usize)> {
    let is_qualifier = |pair: &&[Token]| {
        [Kind::Word, Kind::QuotedIdentifier].contains(&pair[0].kind)
            && &text[pair[1].bytes.clone()] == "."
    };
    let name = |pair: &[Token]| {
        let bytes = &pair[0].bytes;
        (text[bytes.clone()].trim_matches(['"', '`']).to_lowercase(), bytes.start)
    };
    tokens.windows(2).filter(is_qualifier).map(name).collect()
}
