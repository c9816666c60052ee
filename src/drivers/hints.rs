//! Suggests a fix for the error of a first request. Drivers pass on the messages of servers and client
//! libraries, so causes are recognised by those.

use serde_json::Value as Json;

/// Parts of messages in lower case, and the fix. The first match wins.
const CAUSES: [(&[&str], &str); 17] = [
    (
        &["commonname of client sending a request against gateway"],
        "with authentication enabled, etcd's HTTP gateway rejects a client certificate that has a common \
         name. Use a certificate without one, and log in with `user` and `password`",
    ),
    (
        &["unknownissuer", "badsignature"],
        "the server's certificate is not trusted. Set `tls: { ca: FILE }` to its CA, or to the certificate \
         itself if it is self-signed. `tls: { verify: false }` skips the verification",
    ),
    (
        &["certificate not valid for name"],
        "the server's certificate is for another name. Set `name` in `tls` to one that it is valid for",
    ),
    (
        &["certificate expired", "certificate: expired", "not valid yet", "notvalidyet"],
        "the server's certificate is not valid at this time. Renew it or correct the clock, or set \
         `tls: { verify: false }`",
    ),
    (
        &["invalid peer certificate"],
        "the server's certificate cannot be verified. Set `tls: { ca: FILE }` to the certificate itself, or \
         set `tls: { verify: false }`",
    ),
    (
        &[
            "certificaterequired",
            "badcertificate",
            "certificateunknown",
            "unknownca",
            "valid client certificate",
        ],
        "the server requires a client certificate that it trusts. Set `cert` and `key` in `tls`",
    ),
    (&["does not support tls", "received corrupt message"], NO_TLS),
    (&["insecure transport", "http request to an https server"], REQUIRES_TLS),
    (
        &["no encryption"],
        "pg_hba.conf allows this user no connection without TLS. Set `tls` in a target file, or add a `host` line",
    ),
    (&["pg_hba.conf"], "allow this user, database and address in pg_hba.conf"),
    (
        &["permission denied for schema", "no schema has been selected"],
        "the user may not create tables. Run `GRANT USAGE, CREATE ON SCHEMA public TO USER`, or select a \
         database that it owns with `postgres: { database: NAME }`",
    ),
    (
        &[
            "permission denied for",
            "etcdserver: permission denied",
            "noperm",
            "command denied",
            "' to database '",
            "not authorized on",
            "authorization_failed",
            "permissions violation",
        ],
        "the user lacks a privilege. Grant it, or set `user` and `password` in a target file",
    ),
    (
        &[
            "noauth",
            "user name is empty",
            "requires authentication",
            "password missing",
            "using password: no",
        ],
        REQUIRES_LOGIN,
    ),
    (
        &[
            "authentication failed",
            "wrongpass",
            "access denied for user",
            "access_refused",
            "authorization violation",
            "password are incorrect",
            "invalid username or password",
            "fatal: role \"",
        ],
        WRONG_LOGIN,
    ),
    (
        &["fatal: database \"", "unknown database"],
        "create the database, or set `database` in the driver's section of the target file",
    ),
    (
        &["no such master with that name", "does not monitor `"],
        "correct or remove `group` in the section `redis-sentinel`. `SENTINEL MASTERS` lists the groups",
    ),
    (
        &["no sentinel responded"],
        "check the sentinels' addresses. A sentinel has its own port, 26379 by default",
    ),
];
const REQUIRES_LOGIN: &str =
    "the server requires a login. Set `user` and `password` in a target file";
const WRONG_LOGIN: &str =
    "the server rejected the login. Check `user` and `password` in the target file";
const REQUIRES_TLS: &str = "the server requires TLS. Set `tls` in a target file";
const NO_TLS: &str = "the server has no TLS on this port. Remove `tls`, or use its TLS port. In a URL, `sslmode=disable` turns TLS off";
/// Most servers drop a connection without an error if only one side uses TLS.
const DROPPED: [&str; 7] = [
    "connection reset",
    "connection closed",
    "peer closed",
    "broken pipe",
    "end of file",
    " eof",
    "invalid http version",
];
/// Others wait for the rest of what they take for a request.
const UNANSWERED: [&str; 2] = ["cannot connect: no response", "connection timed out"];

/// Whether the login is missing or wrong.
pub fn is_of_login(error: &str) -> bool {
    matches!(fix(error, &Json::Null), Some(REQUIRES_LOGIN | WRONG_LOGIN))
}

/// Whether the login works, but a SQL server demands a privilege to list the members.
pub fn names_a_grant(error: &str) -> bool {
    error.contains("`GRANT ")
}

/// Whether a SQL server has declined to negotiate TLS.
pub fn declines_tls(error: &str) -> bool {
    error.contains("does not support TLS")
}

/// Whether nothing listens at the address.
pub fn is_refused(error: &str) -> bool {
    error.contains("Connection refused")
}

/// The fix for `error`, if its cause is known. `section` is the driver's.
pub fn fix(error: &str, section: &Json) -> Option<&'static str> {
    let error = error.to_lowercase();
    let has = |parts: &[&str]| parts.iter().any(|part| error.contains(part));
    let has_tls = !matches!(section["tls"], Json::Null | Json::Bool(false));
    match CAUSES.iter().find(|(parts, _)| has(parts)) {
        Some((_, fix)) => Some(fix),
        None if has_tls && (has(&DROPPED) || has(&UNANSWERED)) => Some(
            "the server is busy, or did not accept the TLS connection. Remove `tls` if this port has no TLS, or set \
             `cert` and `key` in it if the server requires a client certificate",
        ),
        None if has(&DROPPED) => Some(
            "the server closed the connection, as it does if it requires TLS. Set `tls` in a target file, or \
             check that this is the client port",
        ),
        None => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The messages are those of Redis 7.0, etcd 3.4 and PostgreSQL 15.
    #[test]
    fn each_cause_has_its_own_fix() {
        for (error, tls, part) in [
            (
                "cannot get a token: 400 CommonName of client sending a request against gateway",
                true,
                "common name",
            ),
            (
                "cannot get a token: 400 etcdserver: authentication failed, invalid user ID",
                false,
                "rejected the login",
            ),
            (
                "cannot get a token: connection closed before message completed",
                false,
                "requires TLS",
            ),
            ("cannot get a token: tls handshake eof", true, "Remove `tls`"),
            ("cannot get a token: received fatal alert: BadCertificate", true, "`cert` and `key`"),
            (
                "cannot connect: invalid peer certificate: UnknownIssuer",
                true,
                "`tls: { ca: FILE }`",
            ),
            ("cannot connect: server does not support TLS", true, "has no TLS"),
            ("FATAL: no pg_hba.conf entry for host, no encryption", false, "Set `tls`"),
            ("ERROR: permission denied for schema public", false, "GRANT"),
            ("\"NOAUTH\": Authentication required.", false, "requires a login"),
            ("NoPerm: this user has no permissions", false, "lacks a privilege"),
            (
                "no sentinel responded: the sentinel 127.0.0.1:5999: Connection refused",
                false,
                "26379",
            ),
        ] {
            let found = fix(error, &json!({ "tls": tls }));
            assert!(found.is_some_and(|it| it.contains(part)), "{error}: {found:?}");
        }
        for error in ["cannot get a token: Connection refused", "no response within 5 s"] {
            assert_eq!(fix(error, &json!({ "tls": true })), None, "{error}");
        }
    }
}
