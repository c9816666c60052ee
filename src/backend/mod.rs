//! The cluster under test: started in the sandbox (`cluster`), or an existing one ([`attach`]).

pub mod access;
pub mod attach;
pub(crate) mod cluster;
pub mod doctor;
pub(crate) mod sweeper;
