//! The protocols that have connection URLs, and the conventions of their clients.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Protocol {
    Postgres,
    Mysql,
    Redis,
    Mongodb,
    Nats,
    Etcd,
    Zookeeper,
    Memcached,
}

impl Protocol {
    /// The protocol that a word of a scheme names, such as `postgis` or `mysql2`.
    pub(super) fn of_word(word: &str) -> Option<Protocol> {
        let begins = |names: &[&str]| names.iter().any(|name| word.starts_with(name));
        Some(match word {
            "pg" | "psql" => Protocol::Postgres,
            _ if begins(&["postg", "pgsql", "pgx"]) => Protocol::Postgres,
            // The X Protocol has another port.
            "mysqlx" => return None,
            _ if begins(&["mysql", "maria", "trilogy"]) => Protocol::Mysql,
            _ if begins(&["redis", "valkey", "sentinel"]) => Protocol::Redis,
            _ if begins(&["mongo"]) => Protocol::Mongodb,
            "nats" => Protocol::Nats,
            _ if begins(&["etcd"]) => Protocol::Etcd,
            "zookeeper" | "zk" => Protocol::Zookeeper,
            _ if word.contains("memcache") => Protocol::Memcached,
            _ => return None,
        })
    }

    pub fn scheme(self) -> &'static str {
        match self {
            Protocol::Postgres => "postgres",
            Protocol::Mysql => "mysql",
            Protocol::Redis => "redis",
            Protocol::Mongodb => "mongodb",
            Protocol::Nats => "nats",
            Protocol::Etcd => "etcd",
            Protocol::Zookeeper => "zookeeper",
            Protocol::Memcached => "memcached",
        }
    }

    /// The protocol of a driver, or of a built-in target that is named after its database.
    pub fn of_driver(driver: &str) -> Option<Protocol> {
        Protocol::of_word(driver.split('-').next()?)
    }

    /// A driver or target that can ask every variant which one it is.
    pub fn driver(self) -> &'static str {
        if self == Protocol::Redis { "redis-replication" } else { self.scheme() }
    }

    pub(super) fn port(self) -> u16 {
        match self {
            Protocol::Postgres => 5432,
            Protocol::Mysql => 3306,
            Protocol::Redis => 6379,
            Protocol::Mongodb => 27017,
            Protocol::Nats => 4222,
            Protocol::Etcd => 2379,
            Protocol::Zookeeper => 2181,
            Protocol::Memcached => 11211,
        }
    }

    /// The form of its URLs, for errors.
    pub(super) fn template(self) -> &'static str {
        match self {
            Protocol::Postgres => "postgres://USER:PASSWORD@HOST:PORT,.../DATABASE?NAME=VALUE&...",
            Protocol::Mysql => "mysql://USER:PASSWORD@HOST:PORT,.../DATABASE?NAME=VALUE&...",
            Protocol::Redis => "redis://USER:PASSWORD@HOST:PORT,.../NUMBER?NAME=VALUE&...",
            Protocol::Mongodb => "mongodb://USER:PASSWORD@HOST:PORT,.../DATABASE?NAME=VALUE&...",
            Protocol::Nats => "nats://USER:PASSWORD@HOST:PORT,...",
            Protocol::Etcd => "http://USER:PASSWORD@HOST:PORT,...",
            Protocol::Zookeeper => "zookeeper://USER:PASSWORD@HOST:PORT,.../CHROOT",
            Protocol::Memcached => "memcached://HOST:PORT,...",
        }
    }

    /// That of the vendor's command-line client, if it has one.
    pub fn password_variable(self, has_user: bool) -> &'static str {
        match self {
            Protocol::Postgres => "PGPASSWORD",
            Protocol::Mysql => "MYSQL_PWD",
            Protocol::Redis => "REDISCLI_AUTH",
            Protocol::Mongodb => "MONGODB_PASSWORD",
            Protocol::Nats if has_user => "NATS_PASSWORD",
            Protocol::Nats => "NATS_TOKEN",
            Protocol::Etcd => "ETCDCTL_PASSWORD",
            Protocol::Zookeeper => "ZOOKEEPER_PASSWORD",
            Protocol::Memcached => "MEMCACHED_PASSWORD",
        }
    }

    /// Whether a login without a colon is a password or a token.
    pub fn allows_lone_password(self) -> bool {
        matches!(self, Protocol::Redis | Protocol::Nats)
    }

    /// SQL servers negotiate TLS on their plain port, and can have users without a password.
    pub fn is_relational(self) -> bool {
        matches!(self, Protocol::Postgres | Protocol::Mysql)
    }
}
