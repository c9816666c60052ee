//! Clusters that run already, with real servers: what such tests stand on, and checks of that.
//!
//! A *world* is a cluster in network namespaces of its own. It vanishes with the test, also with
//! one that is killed, and leaves nothing on this machine. Needs root.

mod access;
mod advice;
mod application;
mod bypasses;
mod command;
mod compose;
mod databases;
mod deployments;
mod differential;
mod docker;
mod docker_search;
mod docker_services;
mod endings;
mod engine;
mod flags;
mod foreign;
mod game_day;
mod groups;
mod harm;
mod holder;
mod hosts;
mod kubernetes;
mod leaves;
mod lifecycle;
mod links;
mod managers;
#[path = "../whole/manual.rs"]
mod manual;
mod members;
mod namespace;
mod partitions;
mod paths;
mod pauses;
mod plain;
mod podman;
mod published;
mod quick_starts;
mod random;
#[path = "../shared/runs.rs"]
mod runs;
mod scene;
mod servers;
#[path = "../shared/mod.rs"]
mod shared;
mod slowness;
mod support;
mod systemd;
mod tables;
mod urls;
mod verdicts;
mod worlds;
