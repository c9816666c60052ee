//! Request signing with AWS Signature Version 4, as specified in the IAM User Guide ("Create a signed AWS
//! API request").

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use hyper::Request;
use hyper::header::{AUTHORIZATION, HeaderValue};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};
use ring::{digest, hmac};

use crate::login::{Login, Secret};
use crate::section::{Mistake, Section};

pub const FIELD: &str = "aws-sigv4";

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
const S3: &str = "s3";
/// Everything but the unreserved characters of RFC 3986.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

#[derive(Debug, Clone)]
pub struct Signer {
    access_key: String,
    secret_key: Secret,
    service: String,
    region: String,
}

impl Signer {
    /// Reads the section. The login's user is the access key, and its password the secret key.
    pub fn read(
        mut section: Section,
        login: &Login,
        mistakes: &mut Vec<Mistake>,
    ) -> Option<Signer> {
        let [service, region] =
            [("service", S3), ("region", "us-east-1")].map(|(field, default)| {
                let accepted = format!("a name such as {default}");
                let name = section.take_text(field, &accepted, mistakes).unwrap_or(default);
                if !is_word(name) {
                    mistakes.push(section.not_accepted(field, &name.into(), &accepted));
                }
                name.to_string()
            });
        let keys = login.user.clone().filter(|key| is_word(key)).zip(login.password.clone());
        if keys.is_none() {
            mistakes.push(Mistake {
                path: section.own_path().to_vec(),
                message: format!("`{FIELD}` requires an access key and a secret key"),
                accepted: "the access key as `user`, without spaces, `/` or `,`, and the secret \
                           key as `password`"
                    .into(),
            });
        }
        section.finish(mistakes);
        keys.map(|(access_key, secret_key)| Signer { access_key, secret_key, service, region })
    }

    /// Signs the method, the URI, all headers and the body, which must not change afterwards.
    pub fn sign(&self, request: &mut Request<String>, now: DateTime<Utc>) {
        let header = |text: &str| HeaderValue::from_str(text).expect("it is printable ASCII");
        let (time, body) = (now.format("%Y%m%dT%H%M%SZ").to_string(), sha256(request.body()));
        request.headers_mut().insert("x-amz-date", header(&time));
        request.headers_mut().insert("x-amz-content-sha256", header(&body));

        let (headers, names) = canonical_headers(request);
        let path = self.canonical_path(request.uri().path());
        let query = canonical_query(request.uri().query().unwrap_or_default());
        let canonical =
            format!("{}\n{path}\n{query}\n{headers}\n{names}\n{body}", request.method());
        let scope = format!("{}/{}/{}/aws4_request", &time[..8], self.region, self.service);
        let signed = format!("{ALGORITHM}\n{time}\n{scope}\n{}", sha256(&canonical));

        let secret = format!("AWS4{}", self.secret_key.reveal()).into_bytes();
        let signature = scope.split('/').chain([&*signed]).fold(secret, |key, text| {
            hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), text.as_bytes()).as_ref().to_vec()
        });
        let mut authorization = header(&format!(
            "{ALGORITHM} Credential={}/{scope}, SignedHeaders={names}, Signature={}",
            self.access_key,
            hex(&signature)
        ));
        authorization.set_sensitive(true);
        request.headers_mut().insert(AUTHORIZATION, authorization);
    }

    /// S3 signs the object key as it is. Other services drop empty segments and encode a second time.
    fn canonical_path(&self, path: &str) -> String {
        if self.service == S3 {
            return Vec::from_iter(path.split('/').map(reencode)).join("/");
        }
        let segments = path.split('/').filter(|segment| !segment.is_empty());
        let encoded = segments.map(|it| format!("/{}", percent_encode(it.as_bytes(), RESERVED)));
        encoded.chain(path.ends_with('/').then(|| "/".into())).collect()
    }
}

/// Whether it can be a part of the `Credential` parameter.
fn is_word(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_graphic() && !"/,".contains(c))
}

/// One line per header, and the list of their names.
fn canonical_headers(request: &Request<String>) -> (String, String) {
    let mut sorted: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    for (name, value) in request.headers() {
        let value = String::from_utf8_lossy(value.as_bytes());
        let value = Vec::from_iter(value.split_ascii_whitespace()).join(" ");
        sorted.entry(name.as_str()).or_default().push(value);
    }
    let lines = sorted.iter().map(|(name, values)| format!("{name}:{}\n", values.join(",")));
    (lines.collect(), Vec::from_iter(sorted.keys().copied()).join(";"))
}

fn canonical_query(query: &str) -> String {
    // Servers decode `+` in a query as a space.
    let query = query.replace('+', "%20");
    let pairs = query.split('&').filter(|pair| !pair.is_empty());
    let pairs = pairs.map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let mut pairs = Vec::from_iter(pairs.map(|(name, value)| [reencode(name), reencode(value)]));
    pairs.sort();
    Vec::from_iter(pairs.iter().map(|pair| pair.join("="))).join("&")
}

fn reencode(text: &str) -> String {
    percent_encode(&Vec::from_iter(percent_decode_str(text)), RESERVED).to_string()
}

fn sha256(text: &str) -> String {
    hex(digest::digest(&digest::SHA256, text.as_bytes()).as_ref())
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// botocore computed the expected signatures.
    #[test]
    fn signatures_equal_those_of_the_aws_sdk() {
        let object = "8034a68e9553cdbda1edcb57ab034acb988cd5f2b7826222ea41088f57207931";
        for (service, method, uri, body, expected) in [
            (
                S3,
                "GET",
                "/b/k",
                "",
                "62eb54f74896a71b284f3cf2f7ff24756e4aa1f8c22c87cf332298de93760912",
            ),
            (S3, "PUT", "/b//a%20%C3%A4%3A~", "7", object),
            (S3, "PUT", "/b//a%20%c3%a4:%7E", "7", object),
            (
                S3,
                "GET",
                "/b?prefix=a%2Fb%20c&acl&a-b=1&a=2",
                "",
                "c9672cbb4342ab70c332bd403c5defa5a8fd17e427332106b48c5c8febbe8e34",
            ),
            (
                "dynamodb",
                "POST",
                "/a%20b//c/",
                "{}",
                "963624eba28ba0528487d7afffc3f576b2d4a7079f772e76fda430ddc5f10960",
            ),
        ] {
            let errors = &mut Vec::new();
            let login = Login::alone("http", &json!({ "user": "app", "password": "hush" }), errors);
            let fields = json!({ "service": service, "region": "eu-west-1" });
            let section = Section::new(&fields, Vec::new(), errors).unwrap();
            let signer = Signer::read(section, &login, errors).unwrap();
            let request = Request::builder().method(method).uri(uri).header("host", "n1:8333");
            let mut request = request.header("if-match", "\"a   b\"").body(body.into()).unwrap();
            signer.sign(&mut request, "2026-01-02T03:04:05Z".parse().unwrap());
            let expected = format!(
                "{ALGORITHM} Credential=app/20260102/eu-west-1/{service}/aws4_request, \
                 SignedHeaders=host;if-match;x-amz-content-sha256;x-amz-date, Signature={expected}"
            );
            assert_eq!(request.headers()[AUTHORIZATION].to_str().unwrap(), expected, "{uri}");
        }
    }
}
