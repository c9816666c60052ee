//! Reads a target file into a recipe, and resolves the recipe with the chosen settings.

pub mod admin;
pub mod attached;
pub mod compose;
pub mod config;
pub mod container;
pub mod fault_options;
pub mod layer;
pub mod login;
pub mod maelstrom;
pub mod matrix;
mod naming;
pub mod needs;
pub mod program;
pub mod recipe;
pub mod resolve;
mod roles;
pub mod services;
mod storage;
pub mod template;
mod traits;
pub mod versions;
