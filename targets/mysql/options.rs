//! Reads the server's global variables, which needs no privilege.

use mysql_async::prelude::Queryable;

use super::account::Account;
use crate::connecting::TimeToConnect;
use crate::driver::Node;
use crate::members::CONNECT_LIMIT;

pub async fn ask(
    account: &Account,
    node: &Node,
    names: &[String],
) -> Result<Vec<(String, String)>, String> {
    // A filtered replica may lack the database.
    let time = TimeToConnect::new(CONNECT_LIMIT);
    let mut connection = account.without_database().open(node, time).await?;
    let rows = connection.query::<(String, Option<String>), _>(statement(names)).await;
    let rows = rows.map_err(|error| error.to_string())?;
    Ok(rows.into_iter().map(|(name, value)| (name, value.unwrap_or_default())).collect())
}

/// Not every server can prepare a `SHOW`, so a name that is no identifier is left out.
fn statement(names: &[String]) -> String {
    let names = names.iter().map(|name| name.replace('-', "_"));
    let names = names.filter(|name| name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_'));
    format!(
        "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('{}')",
        Vec::from_iter(names).join("', '")
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_cannot_change_the_statement() {
        let names = ["sync-binlog", "x') OR ('1'='1", "log_bin"].map(String::from);
        assert!(statement(&names).ends_with("IN ('sync_binlog', 'log_bin')"));
    }
}
