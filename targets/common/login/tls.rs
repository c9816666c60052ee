//! The field `tls` of every driver: `true`, or `{ ca, cert, key, name, verify, verify-name }`.

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, LazyLock};

use rustls::crypto::{CryptoProvider, ring};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use serde_json::Value as Json;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use super::verifier::{Trust, Verifier};
use crate::section::{Mistake, Section};

const ACCEPTED: &str = "true (the system's trusted CAs), or { ca: FILE, cert: FILE, \
                        key: FILE, name: TEXT, verify: false, verify-name: false }, all optional";

/// How connections are protected, and whom they trust.
#[derive(Debug, Clone)]
pub struct Tls {
    pub config: Arc<ClientConfig>,
    /// As it was given, for libraries that read files themselves.
    pub files: Files,
}

/// PEM files, and the name that certificates have to be for instead of the node's address.
#[derive(Debug, Clone, Default)]
pub struct Files {
    /// `None`: the system's.
    pub ca: Option<PathBuf>,
    /// The client's certificate with its key.
    pub identity: Option<(PathBuf, PathBuf)>,
    pub name: Option<String>,
    /// From `verify: false`: every server certificate is accepted.
    pub(crate) skips_verification: bool,
    /// From `verify-name: false`: every certificate that `ca` has issued is accepted.
    skips_name: bool,
}

impl Tls {
    /// Reads the value of `tls` in a driver's section; false: none.
    pub fn read(json: &Json, section: &Section, mistakes: &mut Vec<Mistake>) -> Option<Tls> {
        let files = match json {
            Json::Bool(false) => return None,
            Json::Bool(true) => Files::default(),
            Json::Object(_) => Files::read(json, section, mistakes)?,
            other => {
                mistakes.push(section.not_accepted("tls", other, ACCEPTED));
                return None;
            }
        };
        match files.config() {
            Ok(config) => Some(Tls { config: Arc::new(config), files }),
            Err(message) => {
                let path = section.path("tls");
                mistakes.push(Mistake { path, message, accepted: ACCEPTED.to_string() });
                None
            }
        }
    }

    /// Protects a connection to the server with that address or name.
    pub async fn protect(
        &self,
        stream: TcpStream,
        server: impl Into<ServerName<'static>>,
    ) -> io::Result<TlsStream<TcpStream>> {
        TlsConnector::from(self.config.clone()).connect(server.into(), stream).await
    }
}

/// For clients that do not use TLS, of libraries that want a configuration all the same.
pub fn trusts_nobody() -> Arc<ClientConfig> {
    static CONFIG: LazyLock<Arc<ClientConfig>> = LazyLock::new(|| {
        let nobody = builder().with_root_certificates(RootCertStore::empty());
        Arc::new(nobody.with_no_client_auth())
    });
    CONFIG.clone()
}

fn builder() -> rustls::ConfigBuilder<ClientConfig, rustls::WantsVerifier> {
    let builder = ClientConfig::builder_with_provider(provider());
    builder.with_safe_default_protocol_versions().expect("ring knows TLS 1.2 and 1.3")
}

/// The other provider, which knows key exchanges for after quantum computers, takes minutes to build.
#[expect(deprecated, reason = "nothing here is secret for that long")]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}

impl Files {
    fn read(json: &Json, section: &Section, mistakes: &mut Vec<Mistake>) -> Option<Files> {
        let found = mistakes.len();
        let mut inside = Section::new(json, section.path("tls"), mistakes)?;
        let mut file = |field| inside.take_text(field, "the path of a PEM file", mistakes);
        let (ca, cert, key) = (file("ca"), file("cert"), file("key"));
        let name = inside.take_text("name", "db.example.org", mistakes).map(str::to_string);
        let [skips_verification, skips_name] = ["verify", "verify-name"].map(|field| {
            let value = inside.take(field);
            if let Some(other) = value.filter(|it| !it.is_boolean()) {
                mistakes.push(inside.not_accepted(field, other, "true or false"));
            }
            value == Some(&Json::Bool(false))
        });
        // Anyone can get a certificate from one of the system's CAs.
        if skips_name && (ca.is_none() || name.is_some()) {
            mistakes.push(Mistake {
                path: inside.path("verify-name"),
                message: "`verify-name: false` requires `ca`, and excludes `name`".to_string(),
                accepted: "{ ca: FILE, verify-name: false }".to_string(),
            });
        }
        for field in
            ["ca", "name"].into_iter().filter(|it| skips_verification && json.get(it).is_some())
        {
            mistakes.push(Mistake {
                path: inside.path(field),
                message: format!("`{field}` has no effect with `verify: false`"),
                accepted: "remove one of the two".to_string(),
            });
        }
        if cert.is_some() != key.is_some() {
            mistakes.push(Mistake {
                path: inside.own_path().to_vec(),
                message: "`cert` and `key` must be given together".to_string(),
                accepted: "{ cert: FILE, key: FILE }, which may be the same file".to_string(),
            });
        }
        inside.finish(mistakes);
        let identity = cert.zip(key).map(|(cert, key)| (cert.into(), key.into()));
        (mistakes.len() == found).then(|| Files {
            ca: ca.map(PathBuf::from),
            identity,
            name,
            skips_verification,
            skips_name,
        })
    }

    fn config(&self) -> Result<ClientConfig, String> {
        let trust = (!self.skips_verification).then(|| self.trust()).transpose()?;
        let algorithms = provider().signature_verification_algorithms;
        let verifier = Arc::new(Verifier { trust, algorithms });
        let builder = builder().dangerous().with_custom_certificate_verifier(verifier);
        let Some((cert, key)) = &self.identity else { return Ok(builder.with_no_client_auth()) };
        let chain = certificates(cert)?;
        let no_key =
            |error| format!("{}: no unencrypted private key found: {error}", key.display());
        let private = PrivateKeyDer::from_pem_file(key).map_err(no_key)?;
        let unfit = |error| format!("{} with {}: {error}", cert.display(), key.display());
        builder.with_client_auth_cert(chain, private).map_err(unfit)
    }

    fn trust(&self) -> Result<Trust, String> {
        let name = self.name.clone().map(ServerName::try_from).transpose();
        let name = name.map_err(|error| format!("`name`: {error}"))?;
        let (mut roots, mut pinned) = (RootCertStore::empty(), Vec::new());
        match &self.ca {
            Some(path) => {
                pinned = certificates(path)?;
                for certificate in &pinned {
                    let added = roots.add(certificate.clone());
                    added.map_err(|error| format!("{}: {error}", path.display()))?;
                }
            }
            None => {
                roots.add_parsable_certificates(of_this_system());
                if roots.is_empty() {
                    return Err(
                        "this system has no trusted CA certificates (Debian: apt-get install \
                                ca-certificates)"
                            .to_string(),
                    );
                }
            }
        }
        Ok(Trust { roots, pinned, name, skips_name: self.skips_name })
    }
}

/// The authorities that this system trusts.
pub fn of_this_system() -> Vec<CertificateDer<'static>> {
    rustls_native_certs::load_native_certs().certs
}

/// The certificates of a PEM file; at least one.
fn certificates(path: &PathBuf) -> Result<Vec<CertificateDer<'static>>, String> {
    let wrong = |error: rustls::pki_types::pem::Error| format!("{}: {error}", path.display());
    let found: Result<Vec<_>, _> = CertificateDer::pem_file_iter(path).map_err(wrong)?.collect();
    match found.map_err(wrong)? {
        none if none.is_empty() => Err(format!("{}: no PEM certificate found", path.display())),
        found => Ok(found),
    }
}
