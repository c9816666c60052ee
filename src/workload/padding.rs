//! Large values (`value-size`). Clients pad each number before the driver sends it, and verify and
//! strip the padding of each response, so the history holds only the numbers.

use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::{Name, Value};
use splitbrain_targets::driver::{Client, Cluster, Driver, Node, Reply, Request, SessionToken};

/// Needs no escaping in JSON, URLs or SQL.
const ALPHABET: &[u8; 32] = b"abcdefghijklmnopqrstuvwxyz234567";
const SEPARATOR: char = 'x';

/// The number, a separator and pseudo-random letters, `size` bytes in all. The letters depend on the
/// number and on their position, so torn and shifted values are detected, and they compress poorly.
fn padded(number: i64, size: usize) -> String {
    let mut text = format!("{number}{SEPARATOR}").into_bytes();
    let mut state = number as u64;
    while text.len() < size {
        // SplitMix64 (Steele, Lea and Flood, OOPSLA 2014).
        state = state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut bits = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        let letters = (bits ^ (bits >> 31)).to_le_bytes().map(|it| ALPHABET[usize::from(it & 31)]);
        text.extend_from_slice(&letters[..letters.len().min(size - text.len())]);
    }
    String::from_utf8(text).expect("all letters are ASCII")
}

/// The number in an intact value. A damaged one becomes a short text that no client wrote, which the
/// checkers report.
fn stripped(value: &Value, size: usize) -> Value {
    let text = match value {
        Value::Nil => return Value::Nil,
        // Siblings.
        Value::List(values) => return Value::list(values.iter().map(|it| stripped(it, size))),
        other => other.to_string(),
    };
    let digits = text.split(SEPARATOR).next().unwrap_or_default();
    let Ok(number) = digits.parse() else {
        return Value::Text(format!("corrupt value of {} bytes", text.len()).into());
    };
    let expected = padded(number, size);
    if text == expected {
        return Value::Int(number);
    }
    let damage = match text.bytes().zip(expected.bytes()).position(|(one, other)| one != other) {
        Some(offset) => format!("differs at byte {offset}"),
        None => format!("{} bytes instead of {size}", text.len()),
    };
    Value::Text(format!("corrupt {number}: {damage}").into())
}

/// Converts the last element of a list: the value of a transaction step, a log entry or an event.
fn last_of(entry: &Value, convert: impl Fn(&Value) -> Value) -> Value {
    let Value::List(parts) = entry else { return entry.clone() };
    let Some((last, others)) = parts.split_last() else { return entry.clone() };
    Value::list(others.iter().cloned().chain([convert(last)]))
}

fn each_of(list: &Value, convert: impl Fn(&Value) -> Value) -> Value {
    match list {
        Value::List(items) => Value::list(items.iter().map(convert)),
        other => other.clone(),
    }
}

fn pad_request(request: &Request, size: usize) -> Request {
    let pad = |value: &Value| match value {
        Value::Int(number) => Value::Text(padded(*number, size).into()),
        other => other.clone(),
    };
    let value = match request.f.as_str() {
        "write" | "enqueue" | "send" => pad(&request.value),
        "cas" => each_of(&request.value, pad),
        "txn" | "put" | "delete" | "batch" => each_of(&request.value, |step| last_of(step, pad)),
        _ => request.value.clone(),
    };
    Request { f: request.f.clone(), key: request.key.clone(), value }
}

fn strip_response(request: &Request, response: Value, size: usize) -> Value {
    let strip = |value: &Value| stripped(value, size);
    match (request.f.as_str(), &response) {
        ("read" | "replica-read" | "dequeue", _) | ("enqueue", Value::Text(_)) => strip(&response),
        ("txn" | "poll", _) => each_of(&response, |entry| last_of(entry, strip)),
        ("receive", _) => each_of(&response, |message| {
            last_of(message, |events| each_of(events, |event| last_of(event, strip)))
        }),
        ("send", _) => last_of(&response, strip),
        _ => response,
    }
}

/// A driver whose clients send values of `size` bytes.
struct Padded {
    driver: Arc<dyn Driver>,
    size: usize,
}

/// The driver with values of `size` bytes, or as it is without a size.
pub fn with_value_size(driver: Arc<dyn Driver>, size: Option<usize>) -> Arc<dyn Driver> {
    match size {
        Some(size) => Arc::new(Padded { driver, size }),
        None => driver,
    }
}

#[async_trait]
impl Driver for Padded {
    async fn connect(&self, cluster: &Cluster, node: &Node) -> Result<Box<dyn Client>, String> {
        let client = self.driver.connect(cluster, node).await?;
        Ok(Box::new(PaddedClient { client, size: self.size }))
    }

    async fn primary(&self, cluster: &Cluster) -> Result<Option<Name>, String> {
        self.driver.primary(cluster).await
    }
}

struct PaddedClient {
    client: Box<dyn Client>,
    size: usize,
}

#[async_trait]
impl Client for PaddedClient {
    async fn request(&mut self, request: &Request) -> Reply {
        let padded = pad_request(request, self.size);
        match self.client.request(&padded).await {
            Reply::Ok(response) => Reply::Ok(strip_response(request, response, self.size)),
            Reply::Fail(error) => Reply::Fail(shortened(error)),
            Reply::Info(error) => Reply::Info(shortened(error)),
            other => other,
        }
    }

    fn changed_nothing(&self) -> bool {
        self.client.changed_nothing()
    }

    fn has_only_read(&self) -> bool {
        self.client.has_only_read()
    }

    fn take_session(&mut self) -> Option<SessionToken> {
        self.client.take_session()
    }

    fn resume_session(&mut self, token: SessionToken) {
        self.client.resume_session(token);
    }

    async fn delete(&mut self, key: &Name) -> Result<(), String> {
        self.client.delete(key).await
    }
}

/// An error may quote the whole value.
fn shortened(error: String) -> String {
    const LETTERS: usize = 500;
    match error.char_indices().nth(LETTERS) {
        Some((end, _)) => format!("{}…", &error[..end]),
        None => error,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use splitbrain_checkers::history::Function;

    use super::*;

    const SIZE: usize = 100;

    fn value(json: serde_json::Value) -> Value {
        serde_json::from_value(json).unwrap()
    }

    #[test]
    fn values_are_padded_and_offsets_and_keys_are_not() {
        let (seven, eight) = (padded(7, SIZE), padded(8, SIZE));
        assert_eq!(seven.len(), SIZE);
        let none = json!(null);
        for (f, asked, sent, received, recorded) in [
            ("write", json!(7), json!(seven), none.clone(), none.clone()),
            ("cas", json!([7, 8]), json!([seven, eight]), none.clone(), none.clone()),
            ("read", none.clone(), none.clone(), json!(seven), json!(7)),
            ("read", none.clone(), none.clone(), json!([seven, eight]), json!([7, 8])),
            ("dequeue", none.clone(), none.clone(), none.clone(), none.clone()),
            ("send", json!(7), json!(seven), json!([3, seven]), json!([3, 7])),
            ("poll", json!(3), json!(3), json!([[3, seven]]), json!([[3, 7]])),
            ("put", json!([["a", 7]]), json!([["a", seven]]), json!([3, []]), json!([3, []])),
            (
                "receive",
                none.clone(),
                none.clone(),
                json!([["events", [[3, "a", seven], [4, "a", null]]], ["progress", 4]]),
                json!([["events", [[3, "a", 7], [4, "a", null]]], ["progress", 4]]),
            ),
            (
                "txn",
                json!([["w", "k1", 7], ["r", "k2", null]]),
                json!([["w", "k1", seven], ["r", "k2", null]]),
                json!([["w", "k1", seven], ["r", "k2", eight]]),
                json!([["w", "k1", 7], ["r", "k2", 8]]),
            ),
        ] {
            let request =
                Request { f: Function::from_name(f), key: "k".into(), value: value(asked) };
            assert_eq!(pad_request(&request, SIZE).value, value(sent), "{f}");
            assert_eq!(strip_response(&request, value(received), SIZE), value(recorded), "{f}");
        }
    }

    #[test]
    fn a_damaged_value_is_never_taken_for_its_number() {
        let (seven, eight) = (padded(7, SIZE), padded(8, SIZE));
        for (read, expected) in [
            (json!(seven[..60]), "corrupt 7: 60 bytes instead of 100"),
            (json!(format!("{seven}a")), "corrupt 7: 101 bytes instead of 100"),
            (json!(format!("{}!", &seven[..99])), "corrupt 7: differs at byte 99"),
            (json!(format!("{}{}", &seven[..50], &eight[50..])), "corrupt 7: differs at byte 5"),
            (json!(format!("8{}", &seven[1..])), "corrupt 8: differs at byte"),
            (json!(7), "corrupt 7: 1 bytes instead of 100"),
            (json!("\0\0\0"), "corrupt value of 3 bytes"),
        ] {
            let recorded = stripped(&value(read), SIZE).to_string();
            assert!(recorded.starts_with(expected), "{recorded}");
        }
    }
}
