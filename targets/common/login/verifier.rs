//! Decides which server certificates are accepted. The rules are in `docs/reference/existing-clusters.md`.
//!
//! rustls alone rejects what self-managed databases commonly have: a self-signed certificate that is marked as
//! a CA, and a certificate with only a common name.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use super::certificate::Certificate;

#[derive(Debug)]
pub struct Verifier {
    /// `None` accepts every server.
    pub trust: Option<Trust>,
    pub algorithms: WebPkiSupportedAlgorithms,
}

#[derive(Debug)]
pub struct Trust {
    pub roots: RootCertStore,
    /// The certificates in `ca`. A server that presents one of them needs no chain.
    pub pinned: Vec<CertificateDer<'static>>,
    /// Replaces the address that was connected to.
    pub name: Option<ServerName<'static>>,
    /// The chain alone identifies a server.
    pub skips_name: bool,
}

impl Verifier {
    /// Accepts the handshake's signature only from the key of the certificate. The functions of rustls cannot
    /// read a version 1 certificate.
    fn verify_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.trust.is_some() {
            let Certificate { key_algorithm, key, .. } = parse(der)?;
            let schemes = self.algorithms.mapping.iter().filter(|(it, _)| *it == signed.scheme);
            let is_valid = schemes.flat_map(|(_, algorithms)| *algorithms).any(|algorithm| {
                *algorithm.public_key_alg_id() == *key_algorithm
                    && algorithm.verify_signature(key, message, signed.signature()).is_ok()
            });
            if !is_valid {
                return Err(CertificateError::BadSignature.into());
            }
        }
        Ok(HandshakeSignatureValid::assertion())
    }

    /// Whether only [`Verifier::verify_signature`] can handle this certificate.
    fn is_nonstandard(&self, der: &CertificateDer<'_>) -> bool {
        self.trust.is_none() || ParsedCertificate::try_from(der).is_err()
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        der: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        address: &ServerName<'_>,
        _ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(Trust { roots, pinned, name, skips_name }) = &self.trust else {
            return Ok(ServerCertVerified::assertion());
        };
        let certificate = parse(der)?;
        if pinned.iter().any(|it| it[..] == der[..]) {
            verify_validity(&certificate, now)?;
            // The certificate itself identifies the server, at any address.
            name.iter().try_for_each(|name| verify_name(der, &certificate, name))?;
        } else {
            let chain = ParsedCertificate::try_from(der).and_then(|parsed| {
                let all = self.algorithms.all;
                verify_server_cert_signed_by_trust_anchor(&parsed, roots, intermediates, now, all)
            });
            // Otherwise the error would name a CA flag or a version, which `ca` makes irrelevant.
            chain.map_err(|error| match certificate.is_self_issued() {
                true => CertificateError::UnknownIssuer.into(),
                false => error,
            })?;
            if !skips_name {
                verify_name(der, &certificate, name.as_ref().unwrap_or(address))?;
            }
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        match self.is_nonstandard(der) {
            true => self.verify_signature(message, der, signed),
            false => rustls::crypto::verify_tls12_signature(message, der, signed, &self.algorithms),
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        der: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        match self.is_nonstandard(der) {
            true => self.verify_signature(message, der, signed),
            false => rustls::crypto::verify_tls13_signature(message, der, signed, &self.algorithms),
        }
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn parse<'a>(der: &'a CertificateDer<'_>) -> Result<Certificate<'a>, CertificateError> {
    Certificate::parse(der).ok_or(CertificateError::BadEncoding)
}

fn verify_validity(certificate: &Certificate, now: UnixTime) -> Result<(), CertificateError> {
    match i64::try_from(now.as_secs()).unwrap_or(i64::MAX) {
        now if now < certificate.not_before => Err(CertificateError::NotValidYet),
        now if now > certificate.not_after => Err(CertificateError::Expired),
        _ => Ok(()),
    }
}

/// The common name counts only without alternative names (RFC 6125, section 6.4.4).
fn verify_name(
    der: &CertificateDer<'_>,
    certificate: &Certificate,
    name: &ServerName<'_>,
) -> Result<(), Error> {
    if let Ok(parsed) = ParsedCertificate::try_from(der) {
        match verify_server_name(&parsed, name) {
            Err(Error::InvalidCertificate(CertificateError::NotValidForNameContext {
                presented,
                ..
            })) if presented.is_empty() => {}
            result => return result,
        }
    }
    let common_name = certificate.common_name();
    if common_name.is_some_and(|it| it.eq_ignore_ascii_case(&name.to_str())) {
        return Ok(());
    }
    let presented = Vec::from_iter(common_name.map(|it| format!("CommonName({it:?})")));
    Err(CertificateError::NotValidForNameContext { expected: name.to_owned(), presented }.into())
}
