//! The two parts of a URL: the server, which is parsed once, and what is asked of it.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hyper::Uri;
use hyper::header::HeaderValue;
use percent_encoding::percent_decode_str;
use reqwest::Url;
use rustls::pki_types::ServerName;

/// A server, as URLs begin.
#[derive(Debug)]
pub struct Origin {
    /// Scheme, host and port.
    pub uri: Uri,
    /// For the header `Host`.
    pub host: HeaderValue,
    /// Whom its certificate has to be for; `None` without TLS.
    pub certified: Option<ServerName<'static>>,
    /// For the header `Authorization`, if a user stands before the host.
    pub login: Option<HeaderValue>,
}

impl Origin {
    /// Reads the first part of a [`split`] URL.
    ///
    /// # Errors
    /// Why that names no server.
    pub fn parse(text: &str) -> Result<Origin, String> {
        let url = Url::parse(text).map_err(|error| error.to_string())?;
        let name = url.host_str().ok_or("no host")?;
        let host = url.port().map_or_else(|| name.to_string(), |port| format!("{name}:{port}"));
        let certified = (url.scheme() == "https")
            .then(|| ServerName::try_from(name.trim_matches(['[', ']']).to_string()));
        let [user, password] = [url.username(), url.password().unwrap_or_default()]
            .map(|text| percent_decode_str(text).decode_utf8_lossy());
        let uri = Uri::try_from(format!("{}://{host}", url.scheme()));
        Ok(Origin {
            uri: uri.map_err(|error| error.to_string())?,
            host: HeaderValue::try_from(host).map_err(|error| error.to_string())?,
            certified: certified.transpose().map_err(|error| error.to_string())?,
            login: (!user.is_empty() || !password.is_empty()).then(|| basic(&user, &password)),
        })
    }
}

/// The header `Authorization` of basic authentication (RFC 7617).
pub fn basic(user: &str, password: &str) -> HeaderValue {
    let basic = format!("Basic {}", STANDARD.encode(format!("{user}:{password}")));
    let mut basic = HeaderValue::try_from(basic).expect("base64 is plain ASCII");
    basic.set_sensitive(true);
    basic
}

/// A URL up to its path, and path and query as they are sent: encoded, and without `..` or a fragment.
///
/// # Errors
/// Why it is no URL.
pub fn split(url: &str) -> Result<(&str, Cow<'_, str>), String> {
    let from_host = url.split_once(':').map_or(url, |(_, rest)| rest.trim_start_matches('/'));
    let rest = from_host.trim_start_matches(|letter| !matches!(letter, '/' | '\\' | '?' | '#'));
    let asked = if is_as_sent(rest) {
        Cow::Borrowed(rest)
    } else {
        let url = Url::parse(url).map_err(|error| error.to_string())?;
        let query = url.query().map(|query| format!("?{query}"));
        Cow::Owned(format!("{}{}", url.path(), query.unwrap_or_default()))
    };
    Ok((&url[..url.len() - rest.len()], asked))
}

/// Whether parsing would surely change nothing, as with most requests.
fn is_as_sent(path: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"/-_?=&".contains(&byte);
    path.starts_with('/') && path.bytes().all(is_plain)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_asked_for_is_encoded_as_browsers_do() {
        for (rest, sent) in [
            ("/kv/k-1?cas=7&raw", "/kv/k-1?cas=7&raw"),
            ("", "/"),
            ("?q=1", "/?q=1"),
            ("//a", "//a"),
            ("/a/../b#c", "/b"),
            ("/ä%2F?q=SELECT \"v\"", "/%C3%A4%2F?q=SELECT%20%22v%22"),
        ] {
            let url = format!("http://n1:81{rest}");
            let (origin, asked) = split(&url).unwrap();
            assert_eq!((origin, &*asked), ("http://n1:81", sent));
        }
    }

    #[test]
    fn an_origin_says_host_login_and_whom_a_certificate_is_for() {
        let plain = Origin::parse("http://N1:80").unwrap();
        assert_eq!(plain.host, "n1");
        assert_eq!((plain.certified, plain.login), (None, None));
        let whole = Origin::parse("https://app:p%40ss@[::1]:8443").unwrap();
        assert_eq!(whole.uri, "https://[::1]:8443/");
        assert_eq!(whole.host, "[::1]:8443");
        assert_eq!(whole.certified.unwrap().to_str(), "::1");
        assert_eq!(whole.login.unwrap(), "Basic YXBwOnBAc3M=");
        assert_eq!(Origin::parse("http://n1:port").unwrap_err(), "invalid port number");
    }
}
