//! What an error says about whether the command was executed: the one place where it is decided.

use redis::{ErrorKind, RedisError, ServerErrorKind};

use crate::driver::{NOT_LEADER, Reply, UNSUPPORTED};

/// Another server has the key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Redirect {
    pub address: String,
    /// `ASK`: for this one command, after `ASKING`.
    pub ask: bool,
}

/// Why a command gave no result.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Trouble {
    /// Not executed here.
    Redirected(Redirect),
    /// Rejected by a follower, so another node may be tried.
    NotLeader(String),
    /// Definitely not executed: never sent, or rejected.
    Refused(String),
    /// Sent, without a definite response: it may have been executed.
    Silent(String),
    /// The server does not have the command.
    Unsupported(String),
}

impl Trouble {
    pub fn text(self) -> String {
        match self {
            Trouble::Redirected(redirect) => format!("redirected to {}", redirect.address),
            Trouble::NotLeader(text) => format!("{NOT_LEADER}{text}"),
            Trouble::Refused(text) | Trouble::Silent(text) | Trouble::Unsupported(text) => text,
        }
    }

    pub fn of_a_read(self) -> Reply {
        match self {
            Trouble::Unsupported(text) => Reply::Broken(format!("{UNSUPPORTED}{text}")),
            other => Reply::Fail(other.text()),
        }
    }

    /// The outcome of a write or a compare-and-set.
    pub fn of_a_write(self) -> Reply {
        match self {
            Trouble::Silent(text) => Reply::Info(text),
            definite => definite.of_a_read(),
        }
    }
}

/// Error codes with which Redis rejects a command before it runs. Our scripts cannot fail after their write.
const REJECTIONS: [&str; 12] = [
    "BUSY",
    "CLUSTERDOWN",
    "CROSSSLOT",
    "LOADING",
    "MASTERDOWN",
    "MISCONF",
    "NOAUTH",
    "NOPERM",
    "NOREPLICAS",
    "OOM",
    "TRYAGAIN",
    "WRONGTYPE",
];

/// Whether an error says that the server lacks the command. RESP has no code for that.
pub fn is_unknown_command(error: &str) -> bool {
    const PHRASES: [&str; 8] = [
        "unknown command",
        "invalid command",
        "unrecognized command",
        "no such command",
        "command not found",
        "unsupported",
        "not supported",
        "not implemented",
    ];
    let error = error.to_lowercase();
    PHRASES.iter().any(|phrase| error.contains(phrase))
}

/// The error as the server sent it. `None` if it is no response.
pub fn error_response(error: &RedisError) -> Option<String> {
    Some(format!("{} {}", error.code()?, error.detail().unwrap_or_default()).trim_end().into())
}

/// Classifies an error that occurred after a command was sent to `address`.
///
/// Other codes are indeterminate, including the generic `ERR`: proxies and compatible servers use them for
/// timeouts of commands that they have already forwarded.
pub fn classify(address: &str, error: &RedisError) -> Trouble {
    let text = format!("{address}: {error}");
    match error.kind() {
        ErrorKind::Server(kind @ (ServerErrorKind::Moved | ServerErrorKind::Ask)) => {
            match error.redirect_node().and_then(|(next, _)| complete(address, next)) {
                Some(next) => Trouble::Redirected(Redirect {
                    address: next,
                    ask: kind == ServerErrorKind::Ask,
                }),
                None => Trouble::Refused(text),
            }
        }
        _ if error.code() == Some("READONLY") => Trouble::Refused(format!("{NOT_LEADER}{text}")),
        _ if error.code().is_some_and(|code| REJECTIONS.contains(&code)) => Trouble::Refused(text),
        _ => match error_response(error).filter(|it| is_unknown_command(it)) {
            Some(response) => Trouble::Unsupported(format!("{address}: {response}")),
            None => Trouble::Silent(text),
        },
    }
}

/// A server that does not know its peer's host leaves it out: it is the host that was asked.
fn complete(address: &str, next: &str) -> Option<String> {
    let (host, port) = next.rsplit_once(':')?;
    match host {
        "" => Some(format!("{}:{port}", address.rsplit_once(':')?.0)),
        _ => Some(next.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn trouble(reply: &[u8]) -> Trouble {
        let error = redis::parse_redis_value(reply).unwrap().extract_error().unwrap_err();
        classify("10.0.0.1:6379", &error)
    }

    #[test]
    fn rejections_are_definite() {
        for reply in [
            &b"-CLUSTERDOWN The cluster is down\r\n"[..],
            b"-TRYAGAIN Multiple keys\r\n",
            b"-READONLY You can't write against a read only replica.\r\n",
            b"-LOADING Redis is loading the dataset in memory\r\n",
            b"-NOREPLICAS Not enough good replicas to write.\r\n",
            b"-MASTERDOWN Link with MASTER is down\r\n",
            b"-OOM command not allowed\r\n",
        ] {
            assert!(matches!(trouble(reply), Trouble::Refused(_)), "{reply:?}");
        }
    }

    #[test]
    fn other_error_replies_are_indeterminate() {
        for reply in [&b"-ERR Connection timed out\r\n"[..], b"-TIMEOUT not committed yet\r\n"] {
            assert!(matches!(trouble(reply).of_a_write(), Reply::Info(_)), "{reply:?}");
        }
    }

    #[test]
    fn redirections_are_followed() {
        let redirect = |address: &str, ask| {
            Trouble::Redirected(Redirect { address: address.to_string(), ask })
        };
        assert_eq!(trouble(b"-MOVED 7 10.0.0.2:6379\r\n"), redirect("10.0.0.2:6379", false));
        assert_eq!(trouble(b"-ASK 7 10.0.0.3:6379\r\n"), redirect("10.0.0.3:6379", true));
        assert_eq!(trouble(b"-MOVED 7 :6380\r\n"), redirect("10.0.0.1:6380", false));
    }

    #[test]
    fn a_broken_connection_leaves_a_write_open() {
        for kind in [
            std::io::ErrorKind::BrokenPipe,
            std::io::ErrorKind::TimedOut,
            std::io::ErrorKind::ConnectionReset,
            std::io::ErrorKind::UnexpectedEof,
        ] {
            let error = RedisError::from(std::io::Error::from(kind));
            let reply = classify("10.0.0.1:6379", &error).of_a_write();
            assert!(matches!(reply, Reply::Info(_)), "{kind}: {reply:?}");
        }
    }
}
