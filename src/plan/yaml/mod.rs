//! Reads the fields of a parsed file, from tables that also generate its JSON schema.

mod examples;
pub mod fields;
pub mod rate;
pub mod replication;
pub mod sections;
pub mod shape;
pub mod values;
