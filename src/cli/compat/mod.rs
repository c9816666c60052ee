//! The released types and functions of the command line. [`crate::cli`] re-exports them.

pub mod arguments;
pub mod commands;
mod conclusion;
mod convert;
pub mod parser;
