//! Drivers against real servers on loopback.
//!
//! One program: linking one for each file takes longer than running them.

mod cassandra;
mod dns;
mod etcd;
mod grpc;
mod logins;
mod mariadb;
mod members;
mod memcached;
mod mongodb;
mod nats;
mod olric;
mod postgres;
mod reconnects;
mod redis;
mod redis_sentinel;
mod support;
mod urls;
mod zookeeper;
