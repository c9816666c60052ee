//! Transactions as the reports print them: `T(append x 1, r y -> [1 2])`.

use std::fmt;

use crate::history::{Operation, Outcome, Value};

/// Micro-operations beyond this number are counted instead of printed.
const MICRO_OPERATIONS_MAX: usize = 32;

/// Shows a transaction on one line; what reads returned if it was acknowledged.
pub(crate) struct Shown<'o>(pub &'o Operation);

impl fmt::Display for Shown<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_ok = self.0.outcome == Outcome::Ok;
        let value = if is_ok { &self.0.output } else { &self.0.input };
        let Value::List(micro_operations) = value else { return write!(f, "T({value:#})") };
        f.write_str("T(")?;
        for (position, micro_operation) in
            micro_operations.iter().take(MICRO_OPERATIONS_MAX).enumerate()
        {
            if position > 0 {
                f.write_str(", ")?;
            }
            match micro_operation {
                Value::List(parts) => match parts.as_ref() {
                    [Value::Text(name), key, value] if matches!(&**name, "r" | "read") => {
                        match is_ok {
                            true => write!(f, "r {key:#} -> {value:#}")?,
                            false => write!(f, "r {key:#}")?,
                        }
                    }
                    [name @ Value::Text(_), key, value] => write!(f, "{name:#} {key:#} {value:#}")?,
                    _ => write!(f, "{micro_operation:#}")?,
                },
                _ => write!(f, "{micro_operation:#}")?,
            }
        }
        if micro_operations.len() > MICRO_OPERATIONS_MAX {
            write!(f, ", … {} more", micro_operations.len() - MICRO_OPERATIONS_MAX)?;
        }
        f.write_str(")")
    }
}

#[cfg(test)]
mod tests {
    use crate::notation;

    #[test]
    fn transactions_are_shown_on_one_line() {
        let shown = |line: &str| notation::history(line).operations[0].to_string();
        let line = "0 txn [[append x 1] [r y nil]] -> [[append x 1] [r y [1 2]]] 0..1";
        assert_eq!(shown(line), "T(append x 1, r y -> [1 2])");
        assert_eq!(shown("0 txn [[w x 1] [r y nil]] 0..1 info"), "T(w x 1, r y)");
        let long = shown("0 txn [[r 1 [1 2 3 4 5 6 7 8 9 10 11 12 13]]] 0..1");
        assert_eq!(long, "T(r 1 -> [1 2 3 … 11 12 13] (13 items))");
        let many = shown(&format!("0 txn [{}] 0..1", "[w x 1] ".repeat(40)));
        assert!(many.ends_with("w x 1, … 8 more)"), "{many}");
        assert_eq!(shown("0 txn 7 0..1"), "T(7)");
        assert_eq!(shown("0 txn [[r x] 5] 0..1"), "T([r x], 5)");
    }
}
