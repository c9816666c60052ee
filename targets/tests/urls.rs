//! Compares the controller's reading of generated, well-formed URLs with that of the client libraries. The parser
//! is included by its path, because only this package depends on the libraries.

#[allow(dead_code, unused_imports, reason = "the controller uses the rest")]
#[path = "../../src/spec/cluster/url/mod.rs"]
mod url;

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

use self::url::{ConnectionUrl, ParsedUrl};

const CASES: u64 = 1000;

/// What every parser reports.
#[derive(Debug, PartialEq)]
struct Reading {
    user: Option<String>,
    password: Option<String>,
    hosts: Vec<String>,
    database: Option<String>,
}

fn ours(text: &str) -> (Reading, ConnectionUrl) {
    let ParsedUrl { url, password } =
        ConnectionUrl::parse(text, &|_| None).unwrap_or_else(|error| panic!("{text}: {error}"));
    let ConnectionUrl { user, hosts, database, .. } = url.clone();
    (Reading { user, password, hosts, database }, url)
}

fn address(host: &str, port: u16) -> String {
    match host.trim_matches(['[', ']']) {
        ip if ip.contains(':') => format!("[{ip}]:{port}"),
        name => format!("{name}:{port}"),
    }
}

fn encoded(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

struct Generator(ChaCha8Rng);

impl Generator {
    fn each() -> impl Iterator<Item = Generator> {
        (0..CASES).map(|seed| Generator(ChaCha8Rng::seed_from_u64(seed)))
    }

    fn pick(&mut self, choices: &[&'static str]) -> &'static str {
        choices.choose(&mut self.0).unwrap()
    }

    fn word(&mut self, characters: &str) -> String {
        let (characters, length) = (Vec::from_iter(characters.chars()), self.0.random_range(1..8));
        (0..length).map(|_| characters.choose(&mut self.0).unwrap()).collect()
    }

    fn user(&mut self) -> String {
        self.word("abZ09_-.@:ü +")
    }

    fn password(&mut self) -> String {
        self.word("abZ09@:/?#&=%+,;'\"\\ ü[]$")
    }

    /// With its `@`, or empty.
    fn login(&mut self) -> String {
        let login = format!("{}:{}@", encoded(&self.user()), encoded(&self.password()));
        if self.0.random_bool(0.8) { login } else { String::new() }
    }

    fn hosts(&mut self, most: usize) -> String {
        let count = self.0.random_range(1..=most);
        let host = |_| {
            let name = self.pick(&[
                "localhost",
                "db-1.example.org",
                "192.0.2.7",
                "[::1]",
                "[2001:db8::7]",
            ]);
            format!("{name}{}", self.pick(&["", ":1", ":6432", ":65535"]))
        };
        Vec::from_iter((0..count).map(host)).join(",")
    }

    /// Some of the options, each with one of its values.
    fn query(&mut self, options: &[(&str, &[&'static str])]) -> String {
        let mut query = String::new();
        for (name, values) in options {
            if self.0.random_bool(0.5) {
                query += &format!(
                    "{}{name}={}",
                    if query.is_empty() { '?' } else { '&' },
                    self.pick(values)
                );
            }
        }
        query
    }
}

#[test]
fn redis_urls_are_read_as_by_its_client() {
    use redis::{ConnectionAddr, IntoConnectionInfo};

    for mut draw in Generator::each() {
        let login =
            if draw.0.random() { draw.login() } else { format!(":{}@", encoded(&draw.password())) };
        let (scheme, path) = (draw.pick(&["redis", "valkey"]), draw.pick(&["/0", "/15", "/3/"]));
        let text = format!(
            "{scheme}://{login}{}{path}{}",
            draw.hosts(1),
            draw.query(&[("protocol", &["2", "3"])])
        );
        let theirs = text.as_str().into_connection_info().unwrap();
        let (ConnectionAddr::Tcp(host, port), login) = (theirs.addr(), theirs.redis_settings())
        else {
            panic!("{text}")
        };
        let expected = Reading {
            user: login.username().map(Into::into),
            password: login.password().map(Into::into),
            hosts: vec![address(host, *port)],
            database: Some(login.db().to_string()),
        };
        assert_eq!(ours(&text).0, expected, "{text}");
    }
}

#[test]
fn postgres_urls_and_keywords_are_read_as_by_its_client() {
    use tokio_postgres::Config;
    use tokio_postgres::config::{Host, SslMode, TargetSessionAttrs};

    use self::url::TlsMode;

    let quoted = |text: String| format!("'{}'", text.replace('\\', r"\\").replace('\'', r"\'"));
    for mut draw in Generator::each() {
        let query = draw.query(&[
            ("sslmode", &["disable", "prefer", "require"]),
            ("target_session_attrs", &["read-write", "read-only"]),
            ("options", &["-cwork_mem%3D1MB", "-c%20search_path%3Da%2Cb"]),
            ("application_name", &["shop"]),
        ]);
        let url = format!(
            "postgresql://{}{}/{}{query}",
            draw.login(),
            draw.hosts(3),
            encoded(&draw.user())
        );
        let keywords = format!(
            "{} user = {} password={} dbname={}{}",
            draw.pick(&["host=a", "host=a,b port=1", "port=1,2  host=a,::1"]),
            quoted(draw.user()),
            quoted(draw.password()),
            draw.word("ab_0"),
            query.replace(['?', '&'], " "),
        );
        for text in [url, keywords] {
            let theirs: Config = text.parse().unwrap();
            let ports = theirs.get_ports().iter().cycle().chain(std::iter::repeat(&5432));
            let host = |(host, port): (&Host, &u16)| match host {
                Host::Tcp(name) => address(name, *port),
                Host::Unix(_) => panic!("{text}"),
            };
            let expected = Reading {
                user: theirs.get_user().map(Into::into),
                password: theirs.get_password().map(|it| String::from_utf8_lossy(it).into()),
                hosts: theirs.get_hosts().iter().zip(ports).map(host).collect(),
                database: theirs.get_dbname().map(Into::into),
            };
            let (reading, url) = ours(&text);
            assert_eq!(reading, expected, "{text}");
            assert_eq!(url.server_options.as_deref(), theirs.get_options(), "{text}");
            let mode = match theirs.get_ssl_mode() {
                SslMode::Disable => TlsMode::Off,
                SslMode::Require => TlsMode::Encrypt,
                _ => TlsMode::Prefer,
            };
            assert_eq!(url.tls.mode.unwrap_or(TlsMode::Prefer), mode, "{text}");
            let read = match theirs.get_target_session_attrs() {
                TargetSessionAttrs::ReadWrite => Some("primary"),
                TargetSessionAttrs::ReadOnly => Some("own"),
                _ => None,
            };
            assert_eq!(url.choices.first().map(|it| &*it.value), read, "{text}");
        }
    }
}

#[test]
fn mysql_urls_are_read_as_by_its_client() {
    for mut draw in Generator::each() {
        let query = draw.query(&[("pool_max", &["20"]), ("tcp_nodelay", &["true"])]);
        let text = format!(
            "mysql://{}{}/{}{query}",
            draw.login(),
            draw.hosts(1),
            encoded(&draw.word("ab_-$ü"))
        );
        let theirs = mysql_async::Opts::from_url(&text).unwrap();
        let expected = Reading {
            user: theirs.user().map(Into::into),
            password: theirs.pass().map(Into::into),
            hosts: vec![address(theirs.ip_or_hostname(), theirs.tcp_port())],
            database: theirs.db_name().map(Into::into),
        };
        assert_eq!(ours(&text).0, expected, "{text}");
    }
}

#[test]
fn mongodb_urls_and_their_concerns_are_read_as_by_its_client() {
    use mongodb::options::{
        Acknowledgment, ConnectionString, HostInfo, ReadPreference, ServerAddress, Tls,
    };

    for mut draw in Generator::each() {
        let query = draw.query(&[
            ("w", &["1", "3", "majority", "east"]),
            ("journal", &["true", "false"]),
            ("readConcernLevel", &["local", "majority", "linearizable"]),
            (
                "readPreference",
                &["primary", "primaryPreferred", "secondary", "secondaryPreferred", "nearest"],
            ),
            ("tls", &["true", "false"]),
            ("replicaSet", &["rs0"]),
        ]);
        let text =
            format!("mongodb://{}{}/{}{query}", draw.login(), draw.hosts(3), draw.word("ab_-0"));
        let theirs = ConnectionString::parse(&text).unwrap();
        let HostInfo::HostIdentifiers(hosts) = &theirs.host_info else { panic!("{text}") };
        let host = |host: &ServerAddress| match host {
            ServerAddress::Tcp { host, port } => address(host, port.unwrap_or(27017)),
            _ => panic!("{text}"),
        };
        let login = theirs.credential.unwrap_or_default();
        let expected = Reading {
            user: login.username,
            password: login.password,
            hosts: hosts.iter().map(host).collect(),
            database: theirs.default_database,
        };
        let (reading, url) = ours(&text);
        assert_eq!(reading, expected, "{text}");
        let setting =
            |name| url.choices.iter().find(|it| it.setting == name).map(|it| it.value.clone());
        let concern = theirs.write_concern.unwrap_or_default();
        let nodes = concern.w.map(|it| match it {
            Acknowledgment::Nodes(count) => count.to_string(),
            Acknowledgment::Custom(tag) => tag,
            _ => "majority".into(),
        });
        assert_eq!((setting("write-concern"), url.journal), (nodes, concern.journal), "{text}");
        let level = theirs.read_concern.map(|it| format!("{:?}", it.level).to_lowercase());
        assert_eq!(setting("read-concern"), level, "{text}");
        let reads_at_primary = theirs.read_preference.map(|it| it == ReadPreference::Primary);
        assert_eq!(
            setting("read-preference").map(|it| it == "primary"),
            reads_at_primary,
            "{text}"
        );
        let is_encrypted = theirs.tls.map(|it| matches!(it, Tls::Enabled(_)));
        assert_eq!(url.tls.mode.map(|it| it == url::TlsMode::Verify), is_encrypted, "{text}");
    }
}

#[test]
fn lists_of_nats_urls_are_read_as_by_its_client() {
    use async_nats::ServerAddr;

    // The library leaves the login encoded.
    let decoded =
        |text: &str| percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned();
    for mut draw in Generator::each() {
        let start = format!("{}://{}", draw.pick(&["nats", "tls"]), draw.login());
        let urls = [(); 2].map(|()| format!("{start}{}", draw.hosts(1)));
        let theirs = urls.each_ref().map(|it| it.parse::<ServerAddr>().unwrap());
        let expected = Reading {
            user: theirs[0].username().map(decoded),
            password: theirs[0].password().map(decoded),
            hosts: theirs.iter().map(|it| address(it.host(), it.port())).collect(),
            database: None,
        };
        let (reading, url) = ours(&urls.join(","));
        assert_eq!(
            (reading, url.tls.mode.is_some()),
            (expected, theirs[0].tls_required()),
            "{urls:?}"
        );
    }
}
