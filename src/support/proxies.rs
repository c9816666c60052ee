//! The names of programs that accept clients on behalf of the nodes.

/// Programs, subcommands, images and services.
const NAMES: [&str; 19] = [
    "caddy",
    "envoy",
    "gateway",
    "grpc-proxy",
    "haproxy",
    "lb",
    "maxscale",
    "mysqlrouter",
    "nginx",
    "nutcracker",
    "odyssey",
    "pgbouncer",
    "pgcat",
    "pgpool",
    "proxy",
    "proxysql",
    "socat",
    "toxiproxy",
    "traefik",
];

pub fn is_proxy(name: &str) -> bool {
    NAMES.contains(&name)
}
