//! SASL logins, and the choice of their mechanism.
//!
//! A broker lists its mechanisms in the handshake, but not those for which a user has credentials. So they are
//! tried in turn, each on a new connection, because the broker closes it after a rejection.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::{SaslAuthenticateRequest, SaslHandshakeRequest};
use kafka_protocol::protocol::StrBytes;
use tokio::time::timeout;

use super::scram::{Exchange, Hash, KeyCache};
use super::wire::Connection;
use crate::login::Login;
use crate::members::CONNECT_LIMIT;

const HANDSHAKE_VERSION: i16 = 1;
const AUTHENTICATE_VERSION: i16 = 1;
/// In the order in which they are tried.
const MECHANISMS: [Mechanism; 3] =
    [Mechanism::Plain, Mechanism::Scram(Hash::Sha512), Mechanism::Scram(Hash::Sha256)];

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Mechanism {
    /// RFC 4616.
    #[default]
    Plain,
    Scram(Hash),
}

impl Mechanism {
    fn name(self) -> &'static str {
        match self {
            Mechanism::Plain => "PLAIN",
            Mechanism::Scram(Hash::Sha256) => "SCRAM-SHA-256",
            Mechanism::Scram(Hash::Sha512) => "SCRAM-SHA-512",
        }
    }
}

/// The broker rejected a mechanism or a login, as opposed to a failure of the connection.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct Rejection(String);

/// Opens the connections of all clients, which share the choice of the mechanism.
#[derive(Debug)]
pub struct Connector {
    login: Login,
    negotiation: Mutex<Negotiation>,
    keys: KeyCache,
}

impl Connector {
    pub fn new(login: Login) -> Connector {
        Connector { login, negotiation: Mutex::default(), keys: KeyCache::default() }
    }

    pub fn has_password(&self) -> bool {
        self.login.password.is_some()
    }

    /// Connects and logs in.
    pub async fn open(&self, address: SocketAddr) -> anyhow::Result<Connection> {
        let tls = self.login.tls.as_ref();
        let Some((user, password)) = self.credentials() else {
            return Connection::open(tls, address).await;
        };
        let mut mechanism = self.negotiation().first();
        loop {
            let mut connection = Connection::open(tls, address).await?;
            let name = StrBytes::from_static_str(mechanism.name());
            let request = SaslHandshakeRequest::default().with_mechanism(name);
            let handshake = connection.ask(&request, HANDSHAKE_VERSION).await?;
            let reason = match ResponseError::try_from_code(handshake.error_code) {
                Some(error) => error.to_string(),
                None => match self.log_in(&mut connection, mechanism, user, password).await {
                    Ok(()) => {
                        self.negotiation().accept(mechanism);
                        return Ok(connection);
                    }
                    Err(error) => error.downcast::<Rejection>()?.0,
                },
            };
            let offered: Vec<&str> = handshake.mechanisms.iter().map(|name| &**name).collect();
            mechanism = self.negotiation().reject(mechanism, reason, &offered)?;
        }
    }

    /// Finds the mechanism unless it is known. Kafka delays each rejection, so the search may take longer than an
    /// operation's connect timeout.
    ///
    /// # Errors
    /// The broker rejects the login. An unreachable broker is no error, because another one may respond.
    pub async fn negotiate(&self, address: SocketAddr) -> Result<(), String> {
        if self.credentials().is_none() || self.negotiation().accepted.is_some() {
            return Ok(());
        }
        match timeout(CONNECT_LIMIT, self.open(address)).await {
            Ok(Err(error)) if error.is::<Rejection>() => Err(error.to_string()),
            _ => Ok(()),
        }
    }

    fn credentials(&self) -> Option<(&str, &str)> {
        Some((self.login.user.as_deref()?, self.login.password.as_ref()?.reveal()))
    }

    fn negotiation(&self) -> MutexGuard<'_, Negotiation> {
        self.negotiation.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn log_in(
        &self,
        connection: &mut Connection,
        mechanism: Mechanism,
        user: &str,
        password: &str,
    ) -> anyhow::Result<()> {
        let Mechanism::Scram(hash) = mechanism else {
            return authenticate(connection, format!("\0{user}\0{password}")).await.map(drop);
        };
        let exchange = Exchange::new(hash, user);
        let server_first = authenticate(connection, exchange.client_first()).await?;
        let (client_final, verifier) =
            exchange.client_final(&server_first, password, &self.keys)?;
        verifier.verify(&authenticate(connection, client_final).await?)
    }
}

/// Sends one SASL message, and returns the broker's.
async fn authenticate(connection: &mut Connection, message: String) -> anyhow::Result<String> {
    let request = SaslAuthenticateRequest::default().with_auth_bytes(Bytes::from(message));
    let response = connection.ask(&request, AUTHENTICATE_VERSION).await?;
    let Some(error) = ResponseError::try_from_code(response.error_code) else {
        return Ok(String::from_utf8_lossy(&response.auth_bytes).into_owned());
    };
    let reason = response.error_message.as_deref().map_or_else(|| error.to_string(), String::from);
    Err(Rejection(reason).into())
}

/// The progress of the search for a mechanism. It outlives a connection attempt that times out.
#[derive(Debug, Default)]
struct Negotiation {
    accepted: Option<Mechanism>,
    next: Mechanism,
    /// The brokers' reasons.
    rejected: BTreeMap<Mechanism, String>,
}

impl Negotiation {
    fn first(&self) -> Mechanism {
        self.accepted.unwrap_or(self.next)
    }

    fn accept(&mut self, mechanism: Mechanism) {
        self.accepted = Some(mechanism);
        self.rejected.remove(&mechanism);
    }

    /// Returns the next mechanism to try, or an error if all that the broker offers were rejected.
    fn reject(
        &mut self,
        mechanism: Mechanism,
        reason: String,
        offered: &[&str],
    ) -> Result<Mechanism, Rejection> {
        let usable: Vec<Mechanism> =
            MECHANISMS.into_iter().filter(|it| offered.contains(&it.name())).collect();
        if usable.is_empty() {
            return Err(unsupported(offered));
        }
        let position = usable.iter().position(|it| *it == mechanism);
        if position.is_some() {
            self.rejected.insert(mechanism, reason);
        }
        if let Some(untried) = usable.iter().find(|it| !self.rejected.contains_key(it)) {
            self.next = *untried;
            return Ok(*untried);
        }
        // The user may be created later, so further connections try one mechanism each, in rotation.
        self.next = usable[position.map_or(0, |position| (position + 1) % usable.len())];
        let reasons: Vec<String> =
            usable.iter().map(|it| format!("{} ({})", it.name(), self.rejected[it])).collect();
        Err(Rejection(format!(
            "the broker rejected the login with {}. Check `user` and `password`",
            reasons.join(", ")
        )))
    }
}

fn unsupported(offered: &[&str]) -> Rejection {
    Rejection(match offered {
        [] => "the broker's listener does not use SASL. Remove `user` and `password`, or use the port of a \
               SASL listener"
            .to_string(),
        _ => format!(
            "the broker offers only SASL {}. Use the port of a listener with one of {}",
            offered.join(", "),
            MECHANISMS.map(Mechanism::name).join(", ")
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: [&str; 4] = ["SCRAM-SHA-256", "GSSAPI", "SCRAM-SHA-512", "PLAIN"];

    /// One call of `Connector::open`, for a user who has credentials for `valid`. Returns the mechanisms that it
    /// tried, and its error.
    fn open(
        negotiation: &mut Negotiation,
        offered: &[&str],
        valid: &str,
    ) -> (Vec<&'static str>, Option<String>) {
        let (mut mechanism, mut tried) = (negotiation.first(), Vec::new());
        loop {
            tried.push(mechanism.name());
            if mechanism.name() == valid && offered.contains(&valid) {
                negotiation.accept(mechanism);
                return (tried, None);
            }
            match negotiation.reject(mechanism, "no".to_string(), offered) {
                Ok(next) => mechanism = next,
                Err(error) => return (tried, Some(error.to_string())),
            }
        }
    }

    #[test]
    fn offered_mechanisms_are_tried_in_turn_and_the_accepted_one_is_kept() {
        for (offered, valid, tried) in [
            (&ALL[..], "PLAIN", vec!["PLAIN"]),
            (&ALL[..], "SCRAM-SHA-256", vec!["PLAIN", "SCRAM-SHA-512", "SCRAM-SHA-256"]),
            (&ALL[..1], "SCRAM-SHA-256", vec!["PLAIN", "SCRAM-SHA-256"]),
            (&ALL[2..3], "SCRAM-SHA-512", vec!["PLAIN", "SCRAM-SHA-512"]),
        ] {
            let mut negotiation = Negotiation::default();
            assert_eq!(open(&mut negotiation, offered, valid), (tried, None));
            assert_eq!(open(&mut negotiation, offered, valid), (vec![valid], None));
            // As when a restarted broker has not loaded the credentials yet.
            assert!(open(&mut negotiation, offered, "").1.is_some());
            assert_eq!(open(&mut negotiation, offered, valid), (vec![valid], None));
        }
    }

    #[test]
    fn a_wrong_password_names_each_mechanism_and_then_costs_one_attempt() {
        let mut negotiation = Negotiation::default();
        let expected = "the broker rejected the login with PLAIN (no), SCRAM-SHA-512 (no), \
                        SCRAM-SHA-256 (no). Check `user` and `password`";
        assert_eq!(open(&mut negotiation, &ALL, "").1.as_deref(), Some(expected));
        let again = open(&mut negotiation, &ALL, "SCRAM-SHA-512");
        assert_eq!(again, (vec!["PLAIN"], Some(expected.to_string())));
        assert_eq!(open(&mut negotiation, &ALL, "SCRAM-SHA-512"), (vec!["SCRAM-SHA-512"], None));
    }

    #[test]
    fn a_listener_without_a_supported_mechanism_is_explained() {
        let error = |offered: &[&str]| open(&mut Negotiation::default(), offered, "").1.unwrap();
        assert!(error(&["GSSAPI"]).contains("offers only SASL GSSAPI. Use the port"));
        assert!(error(&[]).contains("does not use SASL. Remove `user`"));
    }
}
