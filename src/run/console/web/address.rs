//! The page's listen address, and the `Host` headers that may name it.

use std::net::{Ipv4Addr, SocketAddrV4};

#[derive(Debug, Clone, Copy)]
pub struct PageAddress(pub SocketAddrV4);

impl PageAddress {
    /// The host and port of the page's URL. For 0.0.0.0 this is loopback, which also works outside a
    /// container that publishes the port under the same number.
    pub fn authority(self) -> SocketAddrV4 {
        match self.0.ip().is_unspecified() {
            true => SocketAddrV4::new(Ipv4Addr::LOCALHOST, self.0.port()),
            false => self.0,
        }
    }

    /// DNS rebinding requires a name that the attacker resolves, so only `localhost` and literal addresses
    /// are accepted. Beyond loopback any port is accepted, because a container's published port may differ.
    pub fn accepts_host(self, host: &str) -> bool {
        // Browsers omit the default port.
        let (name, port) = host.split_once(':').unwrap_or((host, "80"));
        let is_own_name = ["127.0.0.1", "localhost"].contains(&name)
            || name.parse() == Ok(*self.authority().ip());
        let is_own_port = |port: u16| port == self.0.port() || !self.0.ip().is_loopback();
        is_own_name && port.parse().is_ok_and(is_own_port)
    }

    pub fn warning(self) -> Option<String> {
        let (address, port) = (self.0, self.0.port());
        (!address.ip().is_loopback()).then(|| {
            format!(
                "the live page listens on {address} without encryption. Anyone who can reach it and \
                 has its URL can inject faults. From a container, publish it on loopback only: \
                 -p 127.0.0.1:{port}:{port}"
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(address: &str) -> PageAddress {
        PageAddress(address.parse().unwrap())
    }

    #[test]
    fn the_printed_address_is_accepted_and_only_loopback_has_no_warning() {
        for (listen, printed, warns) in [
            ("127.0.0.1:81", "127.0.0.1:81", false),
            ("127.0.0.2:81", "127.0.0.2:81", false),
            ("0.0.0.0:81", "127.0.0.1:81", true),
            ("192.0.2.1:81", "192.0.2.1:81", true),
        ] {
            let page = page(listen);
            assert_eq!(page.authority().to_string(), printed);
            assert!(page.accepts_host(printed) && page.accepts_host("localhost:81"), "{listen}");
            assert_eq!(page.warning().is_some(), warns, "{listen}");
        }
    }

    #[test]
    fn another_port_is_accepted_only_beyond_loopback() {
        for host in ["127.0.0.1:82", "localhost"] {
            assert!(page("0.0.0.0:81").accepts_host(host), "{host}");
            assert!(!page("127.0.0.1:81").accepts_host(host), "{host}");
        }
    }

    #[test]
    fn other_hosts_are_always_rejected() {
        for listen in ["127.0.0.1:81", "0.0.0.0:81", "192.0.2.1:81"] {
            for host in [
                "",
                "other.invalid:81",
                "localhost.invalid:81",
                "localhost:81@other.invalid",
                "0.0.0.0:81",
                "192.0.2.2:81",
            ] {
                assert!(!page(listen).accepts_host(host), "{listen} {host}");
            }
        }
    }
}
