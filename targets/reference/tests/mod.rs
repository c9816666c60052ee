//! Whole clusters in one process, on loopback, driven through their HTTP front.

mod admin;
mod bugs;
mod cluster;
mod front;
mod modes;
mod table;
