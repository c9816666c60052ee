//! The released functions of [`crate::report`].

pub mod demo;
pub mod junit;
