//! Drivers against real servers on loopback.
//!
//! One program: linking one for each file takes longer than running them.

#[cfg(feature = "cassandra")]
mod cassandra;
#[cfg(feature = "dns")]
mod dns;
mod etcd;
#[cfg(feature = "grpc")]
mod grpc;
mod logins;
#[cfg(feature = "mysql")]
mod mariadb;
mod members;
#[cfg(feature = "memcached")]
mod memcached;
#[cfg(feature = "mongodb")]
mod mongodb;
#[cfg(feature = "nats")]
mod nats;
mod olric;
#[cfg(feature = "postgres")]
mod postgres;
mod redis;
mod redis_sentinel;
mod support;
mod urls;
mod zookeeper;
