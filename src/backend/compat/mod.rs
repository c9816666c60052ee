//! The released functions of [`crate::backend`].

pub mod access;
pub mod attach;
