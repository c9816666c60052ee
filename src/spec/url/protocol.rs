//! The protocols that have connection URLs, and the conventions of their clients.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Protocol {
    Postgres,
    Mysql,
    Redis,
    Mongodb,
    Nats,
}

impl Protocol {
    /// With whether the scheme demands TLS.
    pub fn of_scheme(scheme: &str) -> Result<(Protocol, bool), String> {
        let scheme = scheme.to_ascii_lowercase();
        let scheme = scheme.strip_prefix("jdbc:").unwrap_or(&scheme);
        // SQLAlchemy appends its client library, as in `postgresql+psycopg`.
        let (name, suffix) = scheme.split_once('+').unwrap_or((scheme, ""));
        let is_secure = suffix.contains("ssl") || suffix.contains("tls");
        Ok(match (name, suffix) {
            (_, "srv") => {
                return Err("SRV records are not looked up. List the hosts instead".into());
            }
            ("postgres" | "postgresql", _) => (Protocol::Postgres, is_secure),
            ("mysql" | "mysql2" | "mariadb", _) => (Protocol::Mysql, is_secure),
            ("redis" | "valkey", "") => (Protocol::Redis, false),
            ("rediss" | "valkeys", "") => (Protocol::Redis, true),
            ("mongodb", "") => (Protocol::Mongodb, false),
            ("nats", "") => (Protocol::Nats, false),
            ("tls", "") | ("nats", "tls") => (Protocol::Nats, true),
            _ => {
                return Err("it must begin with postgres://, mysql://, redis://, mongodb:// or nats://. For \
                            another database, give HOST:PORT, and the login in a target file".into());
            }
        })
    }

    pub fn scheme(self) -> &'static str {
        match self {
            Protocol::Postgres => "postgres",
            Protocol::Mysql => "mysql",
            Protocol::Redis => "redis",
            Protocol::Mongodb => "mongodb",
            Protocol::Nats => "nats",
        }
    }

    /// The protocol of a driver.
    pub fn of_driver(driver: &str) -> Option<Protocol> {
        Some(Protocol::of_scheme(driver.split('-').next()?).ok()?.0)
    }

    /// A driver that can ask every variant which one it is.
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
        }
    }

    /// That of the vendor's command-line client. mongosh has none.
    pub fn password_variable(self, has_user: bool) -> &'static str {
        match self {
            Protocol::Postgres => "PGPASSWORD",
            Protocol::Mysql => "MYSQL_PWD",
            Protocol::Redis => "REDISCLI_AUTH",
            Protocol::Mongodb => "MONGODB_PASSWORD",
            Protocol::Nats if has_user => "NATS_PASSWORD",
            Protocol::Nats => "NATS_TOKEN",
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
