//! The table of the registers, and the statements on it.

use std::collections::BTreeMap;

use super::account::Account;
use super::schema::OWN_DATABASE;
use crate::tables::{PLAIN_NAME, default_name};

#[derive(Debug)]
pub struct Registers {
    pub table: &'static str,
    pub read: String,
    pub write: String,
    pub append: String,
    /// Rows found are counted, not rows changed, so that a value set to itself is no mismatch.
    pub compare_and_set: String,
    pub delete: String,
}

impl Registers {
    pub fn of(account: &Account, settings: &BTreeMap<String, String>) -> Registers {
        let table = account.table.unwrap_or(match &*account.database {
            OWN_DATABASE => PLAIN_NAME,
            _ => default_name("splitbrain_registers", settings),
        });
        let upsert =
            format!("INSERT INTO `{table}` (name, value) VALUES (?, ?) ON DUPLICATE KEY UPDATE");
        Registers {
            table,
            read: format!("SELECT value FROM `{table}` WHERE name = ?"),
            write: format!("{upsert} value = VALUES(value)"),
            append: format!("{upsert} value = CONCAT(value, VALUES(value))"),
            compare_and_set: format!("UPDATE `{table}` SET value = ? WHERE name = ? AND value = ?"),
            delete: format!("DELETE FROM `{table}` WHERE name = ?"),
        }
    }
}
