//! The TLS options of a connection URL.

use std::path;

use super::Protocol;
use super::options::normal;

/// From weak to strong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TlsMode {
    Off,
    /// As `Encrypt`, unless the server has no TLS.
    Prefer,
    /// The server's certificate is not verified.
    Encrypt,
    /// Its issuer is verified, but not its name.
    VerifyCa,
    Verify,
}

impl TlsMode {
    /// As libpq's `sslmode`.
    pub(super) fn name(self) -> &'static str {
        ["disable", "prefer", "require", "verify-ca", "verify-full"][self as usize]
    }
}

/// The files are absolute paths.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tls {
    /// `None` if the URL says nothing about TLS.
    pub mode: Option<TlsMode>,
    pub ca: Option<String>,
    pub cert: Option<String>,
    pub key: Option<String>,
}

#[derive(Default)]
pub(super) struct TlsOptions {
    /// With the strongest mode that the scheme or an option demands.
    pub given: Tls,
    skips_verification: bool,
    skips_name: bool,
}

impl TlsOptions {
    /// Returns false if it is no supported TLS option. `name` is [`normal`].
    pub fn set(&mut self, name: &str, value: &str) -> bool {
        let file = || path::absolute(value).ok().map(|it| it.to_string_lossy().into_owned());
        let mut mode = None;
        match (name, &*normal(value)) {
            ("sslmode" | "ssl" | "tls" | "usessl", "disable" | "disabled" | "false" | "0")
            | ("ssldisabled", "true" | "1")
            | ("sslmode", "none") => mode = Some(TlsMode::Off),
            ("sslmode" | "ssl" | "tls", "allow" | "prefer" | "preferred") => {
                mode = Some(TlsMode::Prefer)
            }
            (
                "sslmode" | "ssl" | "tls",
                "require" | "required" | "noverify" | "skipverify" | "trust",
            )
            | ("usessl" | "requiressl", "true") => mode = Some(TlsMode::Encrypt),
            ("sslmode" | "ssl", "verifyca") | ("sslverifycert", "true" | "1") => {
                mode = Some(TlsMode::VerifyCa)
            }
            ("sslmode" | "ssl", "verifyfull" | "verifyidentity")
            | ("ssl" | "tls" | "verifyservercertificate" | "sslverifyidentity", "true" | "1")
            | ("sslcertreqs", "required" | "certrequired")
            | ("sslaccept", "strict")
            | ("sslrootcert", "system") => mode = Some(TlsMode::Verify),
            ("tlsinsecure" | "tlsallowinvalidcertificates" | "skipverify", "true" | "1")
            | ("sslcertreqs", "none" | "certnone")
            | ("sslaccept", "acceptinvalidcerts")
            | ("sslfactory", "org.postgresql.ssl.nonvalidatingfactory") => {
                self.skips_verification = true
            }
            ("tlsallowinvalidhostnames", "true") | ("sslcheckhostname", "false") => {
                self.skips_name = true
            }
            (
                "sslrootcert" | "sslca" | "sslcacerts" | "tlscafile" | "rootcertificate"
                | "serversslcert",
                _,
            ) => {
                self.given.ca = file();
            }
            ("sslcert" | "sslcertfile", _) => self.given.cert = file(),
            ("sslkey" | "sslkeyfile", _) => self.given.key = file(),
            ("tlscertificatekeyfile", _) => (self.given.cert, self.given.key) = (file(), file()),
            _ => return false,
        }
        self.given.mode = self.given.mode.max(mode);
        true
    }

    /// A file implies TLS, and a CA implies verification.
    pub fn finish(self, protocol: Protocol) -> Result<Tls, String> {
        let mut tls = self.given;
        if tls.cert.is_some() != tls.key.is_some() {
            let message = "a client certificate needs both `sslcert` and `sslkey`. \
                           For the server's CA, use `sslrootcert`";
            return Err(message.into());
        }
        tls.mode = match tls.mode {
            Some(TlsMode::Off) => return Ok(Tls { mode: tls.mode, ..Tls::default() }),
            _ if self.skips_verification => {
                tls.ca = None;
                Some(TlsMode::Encrypt)
            }
            _ if tls.ca.is_some() && self.skips_name => Some(TlsMode::VerifyCa),
            // libpq treats `require` with a CA as `verify-ca`.
            Some(mode) if tls.ca.is_some() && protocol.is_relational() => {
                Some(mode.max(TlsMode::VerifyCa))
            }
            Some(TlsMode::VerifyCa) if tls.ca.is_some() => tls.mode,
            // Anyone can get a certificate from one of the system's CAs, so there only the name identifies a server.
            Some(TlsMode::VerifyCa) => Some(TlsMode::Verify),
            _ if tls.ca.is_some() => Some(TlsMode::Verify),
            None if tls.cert.is_some() && !protocol.is_relational() => Some(TlsMode::Verify),
            mode => mode.max(tls.cert.as_ref().map(|_| TlsMode::Encrypt)),
        };
        Ok(tls)
    }
}
