//! SQL values that keep enough of their type to be compared and to be bound again unchanged.

use std::cmp::Ordering;
use std::fmt;

use splitbrain_checkers::history::Value;

use super::Rows;

/// A parameter or a field of a result.
#[derive(Debug, Clone, Default, PartialEq)]
pub enum Datum {
    #[default]
    Null,
    Bool(bool),
    Int(i64),
    /// Any other number in decimal notation, with all its digits.
    Number(String),
    /// MySQL's `FLOAT`, which does not equal its own decimal notation at the server.
    Float(f32),
    Text(String),
    /// A `char(n)` without its padding. Trailing spaces do not count in comparisons.
    Padded(String),
    /// A PostgreSQL bit string such as `0101`.
    Bits(String),
    /// A MySQL binary string.
    Bytes(Vec<u8>),
    /// A value that only the server can [compare](super::Session::compare), such as a timestamp.
    Other {
        text: String,
        /// The protocol's number for the type.
        type_id: u32,
    },
}

impl Datum {
    /// A number in decimal notation, as an integer if it is one.
    pub fn number(text: &str) -> Datum {
        text.parse().map_or_else(|_| Datum::Number(text.into()), Datum::Int)
    }
}

/// The text form. Bytes that are not printable text are hexadecimal: `0xF81D`.
impl fmt::Display for Datum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Datum::Null => f.write_str("NULL"),
            Datum::Bool(value) => write!(f, "{value}"),
            Datum::Int(value) => write!(f, "{value}"),
            Datum::Float(value) => write!(f, "{value}"),
            Datum::Number(text)
            | Datum::Text(text)
            | Datum::Padded(text)
            | Datum::Bits(text)
            | Datum::Other { text, .. } => f.write_str(text),
            Datum::Bytes(bytes) => match str::from_utf8(bytes) {
                Ok(text) if !text.contains(char::is_control) => f.write_str(text),
                _ => {
                    f.write_str("0x")?;
                    bytes.iter().try_for_each(|byte| write!(f, "{byte:02X}"))
                }
            },
        }
    }
}

impl From<&Value> for Datum {
    fn from(value: &Value) -> Datum {
        match value {
            Value::Nil => Datum::Null,
            Value::Bool(value) => Datum::Bool(*value),
            Value::Int(value) => Datum::Int(*value),
            other => Datum::Text(other.to_string()),
        }
    }
}

impl From<&Datum> for Value {
    fn from(datum: &Datum) -> Value {
        match datum {
            Datum::Null => Value::Nil,
            Datum::Bool(value) => Value::Bool(*value),
            Datum::Int(value) => Value::Int(*value),
            other => other.to_string().as_str().into(),
        }
    }
}

/// [`Rows`] whose values keep their types.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct TypedRows {
    pub count: u64,
    pub columns: Vec<String>,
    pub first: Vec<Vec<Datum>>,
}

impl From<Rows> for TypedRows {
    fn from(Rows { count, columns, first }: Rows) -> TypedRows {
        TypedRows { count, columns, first: first.iter().map(|row| converted(row)).collect() }
    }
}

impl From<TypedRows> for Rows {
    fn from(TypedRows { count, columns, first }: TypedRows) -> Rows {
        Rows { count, columns, first: first.iter().map(|row| converted(row)).collect() }
    }
}

/// Converts values to datums, or datums to values.
pub(crate) fn converted<'a, A, B: From<&'a A>>(row: &'a [A]) -> Vec<B> {
    row.iter().map(B::from).collect()
}

/// A comparison operator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operator {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

impl Operator {
    /// Whether it holds for operands in this order.
    pub fn accepts(self, ordering: Ordering) -> bool {
        match self {
            Operator::Equal => ordering.is_eq(),
            Operator::NotEqual => ordering.is_ne(),
            Operator::Less => ordering.is_lt(),
            Operator::LessOrEqual => ordering.is_le(),
            Operator::Greater => ordering.is_gt(),
            Operator::GreaterOrEqual => ordering.is_ge(),
        }
    }
}

/// As SQL.
impl fmt::Display for Operator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Operator::Equal => "=",
            Operator::NotEqual => "<>",
            Operator::Less => "<",
            Operator::LessOrEqual => "<=",
            Operator::Greater => ">",
            Operator::GreaterOrEqual => ">=",
        })
    }
}
