//! The [`Finding::summary`](crate::finding::Finding::summary) of a check that runs key by key.

use crate::words::{count, thousands};

/// Totals over all keys.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Totals {
    pub keys: usize,
    pub invalid_keys: usize,
    pub operations: usize,
    pub observations: usize,
    pub violations: usize,
}

impl Totals {
    /// `10,600 operations on 10 keys`.
    pub fn valid(&self) -> String {
        format!("{} on {}", count(self.operations, "operation"), count(self.keys, "key"))
    }

    /// The violations, in the unit that the check counts them in: `127 of 212 keys`.
    pub fn invalid(&self, check: &str) -> String {
        let Totals { keys, invalid_keys, operations, observations, violations } = *self;
        let of = |read: &str| format!("{} of {}", thousands(violations), count(observations, read));
        match check {
            "bank" => format!("{} saw wrong balances", of("read")),
            "counter" => format!("{} returned a stale or wrong sum", of("read")),
            "eventual-counter" => format!("{} returned a wrong sum", of("final read")),
            "set" | "eventual-set" => count(violations, "lost or unexpected element"),
            "set-full" => {
                count(violations, "missing, resurrected, unexpected or duplicate element")
            }
            "text" => format!("at least {} wrong or missing", count(violations, "character")),
            "stock" => format!("{} oversold", count(violations, "unit")),
            _ if keys > 1 => format!("{} of {}", thousands(invalid_keys), count(keys, "key")),
            _ => violations_in(violations, operations),
        }
    }
}

/// The reason for an unknown result if no key has an observation.
pub(crate) fn not_exercised(check: &str) -> String {
    let missing = match check {
        "stock" => "no sold item was requested more often than its stock allows",
        _ => "no operation observed the state",
    };
    format!("not exercised: {missing}")
}

/// `3 violations in 500 operations`.
pub(crate) fn violations_in(violations: usize, operations: usize) -> String {
    format!("{} in {}", count(violations, "violation"), count(operations, "operation"))
}

#[cfg(test)]
mod tests {
    use crate::{notation, registry};

    #[test]
    fn a_summary_counts_in_the_unit_of_its_check() {
        let stale = "0 write@x 1 0..1 \n 0 read@x -> nil 2..3";
        let two_keys = format!("{stale} \n 0 read@y -> nil 4..5");
        let wrong_sum = "0 add 1 0..1 \n 0 read -> 2 2..3 \n 0 read -> 3 4..5";
        let lost = "0 add 1 0..1 \n 0 add 2 2..3 \n 0 read -> [] 4..5";
        for (model, lines, summary) in [
            ("register", "0 write 1 0..1 \n 0 read -> 1 2..3", "2 operations on 1 key"),
            ("register", stale, "1 violation in 2 operations"),
            ("register", &two_keys, "1 of 2 keys"),
            (
                "bank",
                "0 read -> {0 1} 0..1 \n 0 read -> {0 2} 2..3",
                "1 of 2 reads saw wrong balances",
            ),
            ("counter", wrong_sum, "2 of 2 reads returned a stale or wrong sum"),
            ("eventual-counter", wrong_sum, "1 of 1 final read returned a wrong sum"),
            ("set", lost, "2 lost or unexpected elements"),
            ("set-full", lost, "2 missing, resurrected, unexpected or duplicate elements"),
        ] {
            let checker = registry::find(model).unwrap();
            let finding = checker.run(&notation::history(lines), &Default::default());
            assert_eq!(finding.summary, summary, "{model}");
        }
    }
}
