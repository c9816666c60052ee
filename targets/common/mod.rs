//! The driver interface and the code that several drivers share. The crate root re-exports these modules.

pub mod bounded;
pub mod braces;
pub(crate) mod cluster;
pub mod connecting;
pub mod containers;
pub mod driver;
pub mod duration;
pub mod exchange;
pub mod hazards;
pub mod idle;
pub mod last_lines;
pub(crate) mod leaders;
pub mod login;
pub mod loopback;
pub mod members;
pub mod options;
pub(crate) mod primary;
pub(crate) mod section;
pub mod shell;
pub(crate) mod sources;
pub mod sql;
pub mod tables;
pub mod text;
pub mod tools;
pub mod transaction;
pub mod types;
