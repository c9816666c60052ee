//! The options of a connection URL. Client libraries spell them differently, so case, `-` and `_` do not count,
//! and every spelling works with every protocol.

use std::path::{self, Path};

use super::{Environment, Protocol, decode};

pub(super) const NO_SOCKETS: &str = "Unix sockets are not supported. Give the server's TCP address";

/// An unknown option with one of these in its name is rejected, because ignoring it could weaken the connection.
const SECURITY_WORDS: [&str; 8] =
    ["ssl", "tls", "cert", "secur", "encrypt", "gssenc", "channelbinding", "auth"];

/// From weak to strong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum TlsMode {
    Off,
    /// As `Encrypt`, unless the server has no TLS.
    Prefer,
    /// The server's certificate is not verified.
    Encrypt,
    Verify,
}

impl TlsMode {
    /// As libpq's `sslmode`.
    pub(super) fn name(self) -> &'static str {
        ["disable", "prefer", "require", "verify-full"][self as usize]
    }
}

/// The files are absolute paths.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Tls {
    /// `None` if the URL says nothing about TLS.
    pub mode: Option<TlsMode>,
    pub ca: Option<String>,
    pub cert: Option<String>,
    pub key: Option<String>,
}

#[derive(Default)]
pub(super) struct Options {
    pub user: Option<String>,
    pub password: Option<String>,
    pub hosts: Option<String>,
    pub port: Option<String>,
    pub database: Option<String>,
    pub auth_source: Option<String>,
    pub ignored: Vec<String>,
    tls: Tls,
    skips_verification: bool,
}

fn normal(word: &str) -> String {
    word.to_ascii_lowercase().replace(['-', '_'], "")
}

impl Options {
    /// `is_secure` is true if the scheme demands TLS.
    pub fn read(&mut self, query: &str, is_secure: bool) -> Result<(), String> {
        self.tls.mode = is_secure.then_some(TlsMode::Verify);
        let mut errors = Vec::new();
        let is_login =
            |pair: &str| ["user=", "username=", "password="].iter().any(|it| pair.starts_with(it));
        // It could also be the end of a login whose password has `?NAME=`.
        if query.split('&').any(|pair| pair.contains('@') && !is_login(pair)) {
            return Err(
                "it has an `@` after `?`. Write `%40` in an option, and `%3F` in a password".into(),
            );
        }
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) =
                pair.split_once('=').ok_or("an option is not of the form NAME=VALUE")?;
            errors.extend(decode(value).and_then(|value| self.set(name, value).err()));
        }
        if errors.is_empty() { Ok(()) } else { Err(errors.join(". ")) }
    }

    fn set(&mut self, name: &str, value: String) -> Result<(), String> {
        let file = || path::absolute(&value).ok().map(|it| it.to_string_lossy().into_owned());
        let mut mode = None;
        match (&*normal(name), &*normal(&value)) {
            ("user" | "username", _) => self.user = Some(value),
            ("password", _) => self.password = Some(value),
            ("host", _) => self.hosts = Some(value),
            ("port", _) => self.port = Some(value),
            ("dbname" | "database" | "db", _) => self.database = Some(value),
            ("authsource", _) => self.auth_source = Some(value),
            ("socket" | "socketpath" | "unixsocket", _) => return Err(NO_SOCKETS.into()),
            ("hostaddr" | "service", _) => {
                return Err(format!("`{name}` is not supported. Give the server as HOST:PORT"));
            }
            ("sslmode" | "ssl" | "tls" | "usessl", "disable" | "disabled" | "false" | "0") => {
                mode = Some(TlsMode::Off);
            }
            ("sslmode" | "ssl" | "tls", "allow" | "prefer" | "preferred") => {
                mode = Some(TlsMode::Prefer)
            }
            ("sslmode" | "ssl" | "tls", "require" | "required" | "noverify" | "skipverify")
            | ("usessl" | "requiressl", "true") => mode = Some(TlsMode::Encrypt),
            ("sslmode" | "ssl", "verifyca" | "verifyfull" | "verifyidentity")
            | ("ssl" | "tls" | "verifyservercertificate", "true" | "1")
            | ("sslcertreqs", "required" | "certrequired")
            | ("sslaccept", "strict")
            | ("sslrootcert", "system") => mode = Some(TlsMode::Verify),
            ("tlsinsecure" | "tlsallowinvalidcertificates", "true")
            | ("sslcertreqs", "none" | "certnone") => self.skips_verification = true,
            ("sslrootcert" | "sslca" | "sslcacerts" | "tlscafile", _) => self.tls.ca = file(),
            ("sslcert" | "sslcertfile", _) => self.tls.cert = file(),
            ("sslkey" | "sslkeyfile", _) => self.tls.key = file(),
            ("tlscertificatekeyfile", _) => (self.tls.cert, self.tls.key) = (file(), file()),
            // These demand nothing that the drivers lack.
            ("channelbinding" | "gssencmode", "prefer" | "disable")
            | ("authmechanism", "default" | "scramsha1" | "scramsha256")
            | ("tlsallowinvalidhostnames", _)
            | (_, "false") => self.ignored.push(name.into()),
            (other, _) if SECURITY_WORDS.iter().any(|word| other.contains(word)) => {
                return Err(format!(
                    "`{name}` or its value is not supported, and ignoring it could weaken the connection. \
                     Remove it, or use `sslmode`, `sslrootcert`, `sslcert` and `sslkey`"
                ));
            }
            _ => self.ignored.push(name.into()),
        }
        self.tls.mode = self.tls.mode.max(mode);
        Ok(())
    }

    /// libpq's variables, and its default CA.
    pub fn add_libpq_defaults(&mut self, environment: Environment) -> Result<(), String> {
        for (variable, name, is_given) in [
            ("PGUSER", "user", self.user.is_some()),
            ("PGHOST", "host", self.hosts.is_some()),
            ("PGPORT", "port", self.port.is_some()),
            ("PGDATABASE", "dbname", self.database.is_some()),
            ("PGSSLMODE", "sslmode", self.tls.mode.is_some()),
            ("PGSSLROOTCERT", "sslrootcert", self.tls.ca.is_some()),
            ("PGSSLCERT", "sslcert", self.tls.cert.is_some()),
            ("PGSSLKEY", "sslkey", self.tls.key.is_some()),
            ("PGCHANNELBINDING", "channel_binding", false),
            ("PGGSSENCMODE", "gssencmode", false),
            ("PGREQUIREAUTH", "require_auth", false),
            ("PGSSLCRL", "sslcrl", false),
        ] {
            if let Some(value) = environment(variable).filter(|_| !is_given) {
                self.set(name, value).map_err(|error| format!("{variable}: {error}"))?;
            }
        }
        if self.tls.ca.is_none() && self.tls.mode >= Some(TlsMode::Encrypt) {
            let default = environment("HOME").map(|home| format!("{home}/.postgresql/root.crt"));
            self.tls.ca = default.filter(|file| Path::new(file).is_file());
        }
        Ok(())
    }

    /// A file implies TLS, and a CA implies verification.
    pub fn tls(&self, protocol: Protocol) -> Result<Tls, String> {
        let mut tls = self.tls.clone();
        if tls.cert.is_some() != tls.key.is_some() {
            return Err("a client certificate needs both `sslcert` and `sslkey`".into());
        }
        tls.mode = match tls.mode {
            Some(TlsMode::Off) => return Ok(Tls { mode: tls.mode, ..Tls::default() }),
            _ if self.skips_verification => {
                tls.ca = None;
                Some(TlsMode::Encrypt)
            }
            _ if tls.ca.is_some() => Some(TlsMode::Verify),
            None if tls.cert.is_some() && !protocol.is_relational() => Some(TlsMode::Verify),
            mode => mode.max(tls.cert.as_ref().map(|_| TlsMode::Encrypt)),
        };
        Ok(tls)
    }
}
