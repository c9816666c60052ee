//! Whether the replication filters of a channel let a table through.

use super::fields::Fields;

/// `channel` is a row of `SHOW REPLICA STATUS`. The rules and their order are those of "How Servers Evaluate
/// Replication Filtering Rules" in MySQL's manual, for statements whose default database is the table's.
pub fn excludes(channel: &Fields, database: &str, table: &str) -> bool {
    let rules = |name: &str| {
        let list = channel.get(&format!("replicate_{name}")).split(',');
        Vec::from_iter(list.map(str::trim).filter(|it| !it.is_empty()))
    };
    // MySQL prints `(FROM,TO)`, and MariaDB `FROM->TO`.
    let is_source =
        |it: &&str| it.strip_prefix('(').or(it.split_once("->").map(|it| it.0)) == Some(database);
    let is_database_excluded = match rules("do_db") {
        only if only.is_empty() => rules("ignore_db").contains(&database),
        only => !only.contains(&database),
    };
    if is_database_excluded || rules("rewrite_db").iter().any(is_source) {
        return true;
    }
    let name = format!("{database}.{table}");
    let lists = |rule| rules(rule).contains(&&*name);
    let matches = |rule| rules(rule).iter().any(|it| is_like(name.as_bytes(), it.as_bytes()));
    if lists("do_table") || !lists("ignore_table") && matches("wild_do_table") {
        return false;
    }
    lists("ignore_table")
        || matches("wild_ignore_table")
        || !rules("do_table").is_empty()
        || !rules("wild_do_table").is_empty()
}

/// SQL's `LIKE`.
fn is_like(text: &[u8], pattern: &[u8]) -> bool {
    match pattern {
        [] => text.is_empty(),
        [b'%', rest @ ..] => (0..=text.len()).any(|skipped| is_like(&text[skipped..], rest)),
        [b'_', rest @ ..] => !text.is_empty() && is_like(&text[1..], rest),
        [b'\\', byte, rest @ ..] | [byte, rest @ ..] => {
            text.first() == Some(byte) && is_like(&text[1..], rest)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_filter_that_concerns_the_table_excludes_it() {
        for (rules, expected) in [
            (&[][..], false),
            (&[("Replicate_Do_DB", "crm,shop")], false),
            (&[("Replicate_Do_DB", "crm")], true),
            (&[("Replicate_Ignore_DB", "mysql")], false),
            (&[("Replicate_Ignore_DB", "shop")], true),
            (&[("Replicate_Do_Table", "shop.orders")], true),
            (&[("Replicate_Ignore_Table", "shop.orders")], false),
            (&[("Replicate_Wild_Do_Table", "sh_p.%")], false),
            (&[("Replicate_Wild_Do_Table", "shop.ord%")], true),
            (&[("Replicate_Wild_Ignore_Table", r"%.our\_%")], true),
            (
                &[("Replicate_Wild_Do_Table", "%.%"), ("Replicate_Ignore_Table", "shop.our_keys")],
                true,
            ),
            (&[("Replicate_Rewrite_DB", "shop->copy")], true),
            (&[("Replicate_Rewrite_DB", "(shop,copy)")], true),
            (&[("Replicate_Rewrite_DB", "(old,shop)")], false),
        ] {
            let channel = Fields::new(rules.iter().copied());
            assert_eq!(excludes(&channel, "shop", "our_keys"), expected, "{rules:?}");
        }
    }
}
