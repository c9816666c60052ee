//! The `if` of a statement: comparisons of variables and literals, joined by `and` and `or`.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use splitbrain_checkers::history::Value;

use super::lexer::is_name;

/// The parameters and results of one transaction. A variable that was not set is NULL.
pub type Variables<'a> = BTreeMap<&'a str, Value>;

/// Each operator with the orderings for which it is true.
const OPERATORS: [(&str, &[Ordering]); 8] = [
    ("=", &[Ordering::Equal]),
    ("==", &[Ordering::Equal]),
    ("!=", &[Ordering::Less, Ordering::Greater]),
    ("<>", &[Ordering::Less, Ordering::Greater]),
    ("<", &[Ordering::Less]),
    ("<=", &[Ordering::Less, Ordering::Equal]),
    (">", &[Ordering::Greater]),
    (">=", &[Ordering::Greater, Ordering::Equal]),
];

/// True if all tests of any alternative are.
#[derive(Debug)]
pub struct Condition(Vec<Vec<Test>>);

#[derive(Debug)]
enum Test {
    Compare(Operand, &'static [Ordering], Operand),
    IsNull(Operand, bool),
}

#[derive(Debug)]
enum Operand {
    Variable(String),
    Literal(Value),
}

impl Condition {
    /// `None` if the syntax is invalid.
    pub fn parse(text: &str) -> Option<Condition> {
        let words = words(text)?;
        let alternative = |words: &[&str]| -> Option<Vec<Test>> {
            words.split(|word| word.eq_ignore_ascii_case("and")).map(Test::parse).collect()
        };
        let alternatives = words.split(|word| word.eq_ignore_ascii_case("or"));
        alternatives.map(alternative).collect::<Option<_>>().map(Condition)
    }

    pub fn variables(&self) -> impl Iterator<Item = &str> {
        let operands = self.0.iter().flatten().flat_map(|test| match test {
            Test::Compare(left, _, right) => vec![left, right],
            Test::IsNull(operand, _) => vec![operand],
        });
        operands.filter_map(|operand| match operand {
            Operand::Variable(name) => Some(name.as_str()),
            Operand::Literal(_) => None,
        })
    }

    pub fn holds(&self, variables: &Variables) -> bool {
        let value = |operand: &Operand| match operand {
            Operand::Variable(name) => variables.get(name.as_str()).cloned().unwrap_or_default(),
            Operand::Literal(value) => value.clone(),
        };
        let holds = |test: &Test| match test {
            Test::IsNull(operand, expected) => (value(operand) == Value::Nil) == *expected,
            Test::Compare(left, accepted, right) => {
                compare(&value(left), &value(right)).is_some_and(|it| accepted.contains(&it))
            }
        };
        self.0.iter().any(|tests| tests.iter().all(holds))
    }
}

impl Test {
    fn parse(words: &[&str]) -> Option<Test> {
        let lower: Vec<String> = words.iter().map(|word| word.to_lowercase()).collect();
        let operand = |at: usize| Operand::parse(words[at]);
        let compare = |left, operator: &str, right| {
            let (_, accepted) = OPERATORS.iter().find(|(name, _)| *name == operator)?;
            Some(Test::Compare(left, accepted, right))
        };
        let falsehood = Operand::Literal(Value::Bool(false));
        match lower.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            [_, "is", "null"] => Some(Test::IsNull(operand(0)?, true)),
            [_, "is", "not", "null"] => Some(Test::IsNull(operand(0)?, false)),
            [_, operator, _] => compare(operand(0)?, operator, operand(2)?),
            ["not", _] => compare(operand(1)?, "=", falsehood),
            [_] => compare(operand(0)?, "!=", falsehood),
            _ => None,
        }
    }
}

impl Operand {
    fn parse(word: &str) -> Option<Operand> {
        let name = word.strip_prefix(':').unwrap_or(word);
        Some(match word.to_lowercase().as_str() {
            "true" => Operand::Literal(Value::Bool(true)),
            "false" => Operand::Literal(Value::Bool(false)),
            // `x = null` would never hold.
            "null" => return None,
            _ if word.starts_with('\'') => Operand::Literal(word[1..word.len() - 1].into()),
            _ if is_name(name) => Operand::Variable(name.to_string()),
            _ if word.parse::<f64>().is_ok() => Operand::Literal(word.into()),
            _ => return None,
        })
    }
}

/// Strings, operators and other words. `None` if a string is not terminated.
fn words(text: &str) -> Option<Vec<&str>> {
    let is_operator = |character: char| "<>=!".contains(character);
    let (mut words, mut rest) = (Vec::new(), text.trim());
    while let Some(first) = rest.chars().next() {
        let ends = |it: char| it.is_whitespace() || is_operator(it) != is_operator(first);
        let length = match first {
            '\'' => rest[1..].find('\'')? + 2,
            _ => rest.find(ends).unwrap_or(rest.len()),
        };
        words.push(&rest[..length]);
        rest = rest[length..].trim_start();
    }
    Some(words)
}

/// As numbers if both are numbers, else as text. Booleans are 0 and 1, as MySQL returns them. NULL has no
/// order.
fn compare(left: &Value, right: &Value) -> Option<Ordering> {
    let text = |value: &Value| match value {
        Value::Nil => None,
        Value::Bool(value) => Some(u8::from(*value).to_string()),
        other => Some(other.to_string()),
    };
    let (left, right) = (text(left)?, text(right)?);
    if let (Ok(left), Ok(right)) = (left.parse::<i128>(), right.parse::<i128>()) {
        return Some(left.cmp(&right));
    }
    match (left.parse::<f64>(), right.parse::<f64>()) {
        (Ok(left), Ok(right)) if left.is_finite() && right.is_finite() => left.partial_cmp(&right),
        _ => Some(left.cmp(&right)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn conditions_follow_sql() {
        let variables = Variables::from([
            ("n", 10.into()),
            ("price", "9.50".into()),
            ("state", "on hold".into()),
            ("paid", Value::Bool(true)),
            ("big", i64::MAX.into()),
        ]);
        let holds = |text: &str| Condition::parse(text).expect(text).holds(&variables);
        for text in [
            "n > 9",
            ":n>=10 AND n<>-1",
            "price < n and price = 9.5",
            "state = 'on hold'",
            "paid and paid = 1 and n",
            "unset is null and n IS NOT NULL",
            "n = 1 and n = 2 or n = 10",
            "big > 9223372036854775806",
        ] {
            assert!(holds(text), "{text}");
        }
        for text in ["n < 9", "unset = 0", "unset != 0", "unset", "not unset", "not paid"] {
            assert!(!holds(text), "{text}");
        }
    }

    #[test]
    fn anything_else_is_rejected() {
        for text in ["", "n >", "n + 1 > 2", "n => 2", "(n > 1)", "n = null", "n = 'a", "n and"] {
            assert!(Condition::parse(text).is_none(), "{text}");
        }
    }
}
