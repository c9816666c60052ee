//! Reads the fields of an X.509 certificate (RFC 5280, section 4.1) that rustls does not expose. Unlike
//! rustls, it accepts version 1, which `openssl x509 -req -signkey` writes before OpenSSL 3.2.

use chrono::NaiveDateTime;

const VERSION_TAG: u8 = 0xa0;
const UTC_TIME_TAG: u8 = 0x17;
/// The object identifier 2.5.4.3.
const COMMON_NAME: &[u8] = &[0x55, 0x04, 0x03];

pub struct Certificate<'a> {
    issuer: &'a [u8],
    subject: &'a [u8],
    /// In seconds since 1970.
    pub not_before: i64,
    pub not_after: i64,
    /// The contents of the public key's `AlgorithmIdentifier`.
    pub key_algorithm: &'a [u8],
    pub key: &'a [u8],
}

impl<'a> Certificate<'a> {
    /// `None` if the DER encoding is malformed.
    pub fn parse(der: &'a [u8]) -> Option<Certificate<'a>> {
        let signed = first(first(der)?)?;
        let fields = elements(signed).skip_while(|(tag, _)| *tag == VERSION_TAG);
        let [_serial, _algorithm, issuer, validity, subject, key_info, ..] =
            Vec::from_iter(fields.map(|(_, contents)| contents))[..]
        else {
            return None;
        };
        let mut times = elements(validity).map(seconds);
        let (_, key_bits) = elements(key_info).nth(1)?;
        Some(Certificate {
            issuer,
            subject,
            not_before: times.next()??,
            not_after: times.next()??,
            key_algorithm: first(key_info)?,
            key: key_bits.strip_prefix(&[0])?,
        })
    }

    pub fn is_self_issued(&self) -> bool {
        self.issuer == self.subject
    }

    pub fn common_name(&self) -> Option<&'a str> {
        let mut attributes = elements(self.subject).flat_map(|(_, set)| elements(set));
        let (_, attribute) = attributes.find(|(_, it)| first(it) == Some(COMMON_NAME))?;
        str::from_utf8(elements(attribute).nth(1)?.1).ok()
    }
}

/// The tag and the contents of each element, up to the first malformed one.
fn elements(mut der: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    std::iter::from_fn(move || {
        let (&[tag, length], rest) = der.split_first_chunk()?;
        let (length, rest) = match length {
            0..=0x7f => (usize::from(length), rest),
            0x81..=0x83 => {
                let (digits, rest) = rest.split_at_checked(usize::from(length - 0x80))?;
                (digits.iter().fold(0, |sum, digit| (sum << 8) | usize::from(*digit)), rest)
            }
            _ => return None,
        };
        let (contents, rest) = rest.split_at_checked(length)?;
        der = rest;
        Some((tag, contents))
    })
}

fn first(der: &[u8]) -> Option<&[u8]> {
    elements(der).next().map(|(_, contents)| contents)
}

fn seconds((tag, time): (u8, &[u8])) -> Option<i64> {
    let time = str::from_utf8(time).ok()?;
    let century = match tag {
        UTC_TIME_TAG if time < "50" => "20",
        UTC_TIME_TAG => "19",
        _ => "",
    };
    let time = NaiveDateTime::parse_from_str(&format!("{century}{time}"), "%Y%m%d%H%M%SZ");
    Some(time.ok()?.and_utc().timestamp())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_of_a_time_are_read() {
        assert_eq!(seconds((UTC_TIME_TAG, b"700101000010Z")), Some(10));
        assert_eq!(seconds((UTC_TIME_TAG, b"491231235959Z")), Some(2_524_607_999));
        assert_eq!(seconds((0x18, b"20500101000000Z")), Some(2_524_608_000));
    }

    #[test]
    fn a_truncated_element_ends_the_list() {
        let found = Vec::from_iter(elements(&[2, 0x81, 1, 7, 2, 3, 1]));
        assert_eq!(found, [(2, &[7][..])]);
        assert!(Certificate::parse(&[0x30, 2, 0x30, 0]).is_none());
    }
}
