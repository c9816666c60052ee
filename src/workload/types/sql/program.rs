//! Compiles a [`Script`], and finds the errors that need no server.

use std::time::Duration;

use splitbrain_targets::sql::Dialect;

use super::commits::CommitIds;
use super::condition::Condition;
use super::lexer::Kind;
use super::rules::{self, Section};
use super::statement::{SqlMistake, Statement};
use crate::script::{self, Parameter, Requests, Script, Text};

/// A script that is ready to be executed.
pub struct Program {
    pub(super) requests: Requests,
    pub(super) file: String,
    pub(super) setup: Vec<Statement>,
    pub(super) transactions: Vec<Transaction>,
    /// Each name with its query.
    pub(super) invariants: Vec<(String, Statement)>,
}

#[derive(Debug)]
pub(super) struct Transaction {
    pub name: String,
    pub parameters: Vec<Parameter>,
    pub steps: Vec<Step>,
    /// Whether a `SET` statement declares it so.
    pub is_read_only: bool,
    pub commit_ids: CommitIds,
}

#[derive(Debug)]
pub(super) struct Step {
    pub statement: Statement,
    pub effect: Effect,
    /// Whether it may change rows that its row count does not include.
    pub hides_writes: bool,
    pub condition: Option<Condition>,
    pub into: Vec<String>,
    pub rows: Option<String>,
    pub delay: Duration,
}

/// What the keywords of a statement say about its writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Effect {
    /// Its row count is the number of rows that it changed.
    Writes,
    /// It may change rows without reporting how many.
    MayWrite,
    RollsBack,
    Other,
}

impl Effect {
    fn of(statement: &Statement) -> Effect {
        let words = statement.words();
        match words.first().map_or("", String::as_str) {
            "INSERT" | "UPDATE" | "DELETE" | "MERGE" | "REPLACE" | "UPSERT" => Effect::Writes,
            "WITH" | "CALL" | "DO" => Effect::MayWrite,
            "ROLLBACK" if words.len() == 1 => Effect::RollsBack,
            _ => Effect::Other,
        }
    }
}

/// `routines` are the names of the functions that `setup` creates, in lower case.
fn hides_writes(statement: &Statement, routines: &[String]) -> bool {
    let words = statement.words();
    let is_write = |word: &String| ["INSERT", "UPDATE", "DELETE", "MERGE"].contains(&&**word);
    let is_locking_read = |pair: &[String]| ["FOR", "KEY"].contains(&&*pair[0]);
    let has_nested_write = words.windows(2).any(|it| is_write(&it[1]) && !is_locking_read(it));
    let quoted = statement.tokens(Kind::QuotedIdentifier).map(|it| it.0.trim_matches(['"', '`']));
    let mut names = words.iter().map(String::as_str).chain(quoted);
    match words.first().map_or("", String::as_str) {
        "CALL" | "DO" => true,
        "WITH" if has_nested_write => true,
        _ => names.any(|name| routines.contains(&name.to_lowercase())),
    }
}

fn created_routine(statement: &Statement) -> Option<String> {
    let words = statement.words();
    let is_routine = words.iter().take_while(|it| *it != "RETURNS").any(|it| it == "FUNCTION");
    statement.created_name().filter(|_| is_routine && words[0] == "CREATE")
}

fn declares_read_only(statement: &Statement) -> bool {
    let words = statement.words();
    let is_read_only = |word: &String| word == "ONLY" || word == "TRANSACTION_READ_ONLY";
    words.first().is_some_and(|it| it == "SET") && words.iter().any(is_read_only)
}

impl Program {
    /// # Errors
    /// All errors that can be found without a server.
    pub fn compile(script: &Script, dialect: Dialect) -> Result<Program, Vec<SqlMistake>> {
        let mut compiler = Compiler { dialect, mistakes: Vec::new() };
        let setup = script.setup.iter().flat_map(|it| compiler.statements(it, Section::Setup, &[]));
        let setup: Vec<Statement> = setup.collect();
        let routines = Vec::from_iter(setup.iter().filter_map(created_routine));
        let written = script.transactions.iter().enumerate();
        let transactions =
            written.map(|(position, it)| compiler.transaction(position, it, &routines)).collect();
        let invariants = script.invariants.iter().filter_map(|it| compiler.invariant(it)).collect();
        match compiler.mistakes.is_empty() {
            true => Ok(Program {
                requests: Requests::new(script).with_probe(super::probe::request),
                file: script.file.clone(),
                setup,
                transactions,
                invariants,
            }),
            false => Err(compiler.mistakes),
        }
    }
}

struct Compiler {
    dialect: Dialect,
    mistakes: Vec<SqlMistake>,
}

impl Compiler {
    /// `known` are the variables that they may use.
    fn statements(&mut self, text: &Text, section: Section, known: &[&str]) -> Vec<Statement> {
        let split = Statement::split(text, self.dialect);
        let statements = split.map_err(|mistake| self.mistakes.push(mistake)).unwrap_or_default();
        for statement in &statements {
            self.mistakes.extend(rules::check(statement, section));
            for (name, position) in statement.parameters().filter(|(it, _)| !known.contains(it)) {
                let accepted = match section {
                    Section::Transaction => instead(known),
                    _ => "use a literal: only `transactions` have parameters".to_string(),
                };
                let message = format!("unknown parameter `:{name}`");
                self.mistakes.push(statement.mistake(position, message, accepted));
            }
        }
        statements
    }

    fn transaction(
        &mut self,
        position: usize,
        written: &script::Transaction,
        routines: &[String],
    ) -> Transaction {
        let mut known: Vec<&str> = written.parameters.iter().map(|it| &*it.name).collect();
        let mut steps = Vec::new();
        for script::Step { source: sql, condition, into, rows, delay } in &written.steps {
            let mut condition = condition.as_ref().and_then(|text| self.condition(text, &known));
            let mut statements = self.statements(sql, Section::Transaction, &known);
            known.extend(into.iter().chain(rows).map(String::as_str));
            if condition.is_some() || !into.is_empty() || rows.is_some() {
                self.only_one(&mut statements, "`if`, `into` and `rows` apply to one statement");
            }
            steps.extend(statements.into_iter().map(|statement| Step {
                effect: Effect::of(&statement),
                hides_writes: hides_writes(&statement, routines),
                statement,
                condition: condition.take(),
                into: into.clone(),
                rows: rows.clone(),
                delay: *delay,
            }));
        }
        let script::Transaction { name, parameters, .. } = written.clone();
        let is_read_only = steps.iter().any(|step| declares_read_only(&step.statement));
        let commit_ids = CommitIds::new(position, self.dialect);
        Transaction { name, parameters, steps, is_read_only, commit_ids }
    }

    fn condition(&mut self, text: &Text, known: &[&str]) -> Option<Condition> {
        let Some(condition) = Condition::parse(&text.text) else {
            let accepted = "comparisons such as `balance >= amount` or `id is null`, joined by \
                            `and` or `or`. Do arithmetic in SQL";
            self.mistakes.push(SqlMistake::new(text, 0, "invalid condition", accepted));
            return None;
        };
        for name in condition.variables().filter(|name| !known.contains(name)) {
            let (byte, message) = (text.text.find(name), format!("unknown variable `{name}`"));
            self.mistakes.push(SqlMistake::new(text, byte.unwrap_or(0), message, instead(known)));
        }
        Some(condition)
    }

    fn invariant(&mut self, written: &script::Invariant) -> Option<(String, Statement)> {
        let mut statements = self.statements(&written.query, Section::Invariant, &[]);
        self.only_one(&mut statements, "an invariant must be one query");
        Some((written.name.clone(), statements.pop()?))
    }

    fn only_one(&mut self, statements: &mut Vec<Statement>, message: &str) {
        let second = statements.get(1);
        self.mistakes
            .extend(second.map(|it| it.mistake(0, message, "move this one to its own item")));
        statements.truncate(1);
    }
}

fn instead(known: &[&str]) -> String {
    let declare = "add it to `parameters`, or to `into` or `rows` of an earlier statement";
    match known {
        [] => declare.to_string(),
        _ => format!("{declare}. Known here: {}", known.join(", ")),
    }
}
