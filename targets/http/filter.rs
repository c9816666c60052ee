//! The filters of placeholders, and what is encoded without one.

use std::borrow::Cow;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// How a placeholder's text is written: `{key|base64}`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Filter {
    /// None given: the type is kept where the placeholder stands alone in a body, and data are
    /// percent-encoded in a URL.
    Plain,
    /// As it is, always as text.
    Text,
    Base64,
    Url,
    /// As a JSON string literal, for a query inside the request.
    Quoted,
}

/// The filters, for messages.
pub const FILTERS: &str = "base64, url, text, quoted";

/// Where a template stands, which decides what is encoded unasked.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    Url,
    /// A JSON pointer, in which `~` and `/` of data are escaped.
    Pointer,
    #[default]
    Text,
}

/// What stands between the braces, as its names and its filter.
pub fn parse_placeholder(inner: &str) -> Result<(&str, Filter), String> {
    let (name, filter) = match inner.split_once('|') {
        None => return Ok((inner, Filter::Plain)),
        Some((name, "base64")) => (name, Filter::Base64),
        Some((name, "url")) => (name, Filter::Url),
        Some((name, "text")) => (name, Filter::Text),
        Some((name, "quoted")) => (name, Filter::Quoted),
        Some((_, filter)) => return Err(format!("`{{{inner}}}`: unknown filter `{filter}`")),
    };
    Ok((name, filter))
}

/// Base64 in a URL is percent-encoded as well: its alphabet has `+`, `/` and `=`.
pub fn encode(text: &str, filter: Filter, is_data: bool, place: Place) -> Cow<'_, str> {
    match (filter, place) {
        (Filter::Base64, Place::Text) => STANDARD.encode(text).into(),
        (Filter::Base64, Place::Url) => percent_encode(&STANDARD.encode(text)).into_owned().into(),
        (Filter::Base64, Place::Pointer) => escape(&STANDARD.encode(text)).into(),
        (Filter::Plain | Filter::Text, Place::Pointer) if is_data => escape(text).into(),
        (Filter::Quoted, _) => {
            let literal = serde_json::Value::from(text).to_string();
            encode(&literal, Filter::Plain, true, place).into_owned().into()
        }
        (Filter::Url, _) => percent_encode(text),
        (Filter::Plain, Place::Url) if is_data => percent_encode(text),
        (Filter::Plain | Filter::Text, _) => text.into(),
    }
}

/// RFC 6901, section 3.
fn escape(text: &str) -> String {
    text.replace('~', "~0").replace('/', "~1")
}

/// RFC 3986, section 2.1: everything but unreserved characters.
fn percent_encode(text: &str) -> Cow<'_, str> {
    const ENCODED: &AsciiSet =
        &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, ENCODED).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quoted_value_cannot_end_its_literal() {
        assert_eq!(encode(r#"["a\"#, Filter::Quoted, true, Place::Text), r#""[\"a\\""#);
        assert_eq!(encode("a&", Filter::Quoted, true, Place::Url), "%22a%26%22");
    }
}
