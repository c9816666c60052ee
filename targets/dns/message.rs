//! What is sent for each operation, and what the answers mean.
//!
//! A register is the one TXT record of a name. A write takes away what is there and adds the new
//! record in one update; a compare-and-set does so on condition that the record is the expected
//! one, which the server checks in the same step.

use hickory_net::proto::op::{Message, Query, ResponseCode, UpdateMessage, update_message};
use hickory_net::proto::rr::rdata::TXT;
use hickory_net::proto::rr::{DNSClass, Name as DnsName, RData, Record, RecordType};
use splitbrain_checkers::history::{Function, Name, Value};

use crate::driver::{Reply, Request};
use crate::text::{text_value, value_text};

/// The zone in which all keys are.
const ZONE: &str = "splitbrain.test.";

/// The settings that matter to a caching resolver.
#[derive(Debug, Clone, Copy, Default)]
pub struct Options {
    /// The TTL of written records, in seconds.
    pub ttl: u32,
    pub recursion_desired: bool,
}

/// The message of a request; an error says why there is none.
pub fn of(request: &Request, options: Options) -> Result<Message, String> {
    let zone = DnsName::from_ascii(ZONE).map_err(|error| error.to_string())?;
    let name = name_of(&request.key)?;
    match &request.f {
        Function::Read | Function::ReplicaRead => {
            let mut message = Message::query();
            message.metadata.recursion_desired = options.recursion_desired;
            message.add_query(Query::query(name, RecordType::TXT));
            Ok(message)
        }
        Function::Write => {
            let new = record(&name, &request.value, options.ttl)?;
            let mut message = update_message::delete_rrset(new.clone(), zone, false);
            message.add_update(new);
            Ok(message)
        }
        Function::Cas => {
            let (expected, new) = request.value.as_pair().unwrap_or((&Value::Nil, &Value::Nil));
            // A prerequisite has a TTL of 0 (RFC 2136, section 2.4.2).
            let (expected, new) = (record(&name, expected, 0)?, record(&name, new, options.ttl)?);
            Ok(update_message::compare_and_swap(expected.into(), new.into(), zone, false))
        }
        f if *f == Function::DELETE => deletion(&request.key),
        Function::Other(name) => Err(format!("dns does not support `{name}`")),
    }
}

/// The message that takes away whatever a name has.
pub fn deletion(key: &Name) -> Result<Message, String> {
    let zone = DnsName::from_ascii(ZONE).map_err(|error| error.to_string())?;
    Ok(update_message::delete_all(name_of(key)?, zone, DNSClass::IN, false))
}

fn name_of(key: &Name) -> Result<DnsName, String> {
    let name = DnsName::from_ascii(format!("{key}.{ZONE}"));
    name.map_err(|error| format!("`{key}` is not a valid name in {ZONE}: {error}"))
}

fn record(name: &DnsName, value: &Value, ttl: u32) -> Result<Record, String> {
    let text = value_text(value).and_then(|text| TXT::try_from(text).ok());
    let text = text.ok_or_else(|| format!("dns cannot store the value {value}"))?;
    Ok(Record::from_rdata(name.clone(), ttl, RData::TXT(text)))
}

/// The outcome of a request with this answer.
pub fn reply(f: &Function, answer: &Message) -> Reply {
    let code = answer.metadata.response_code;
    let is_read = matches!(f, Function::Read | Function::ReplicaRead);
    match code {
        ResponseCode::NoError if is_read => value_of(answer),
        ResponseCode::NXDomain if is_read => Reply::Ok(Value::Nil),
        ResponseCode::NoError => Reply::Ok(Value::Nil),
        // The condition does not hold. A write has none.
        ResponseCode::NXRRSet if *f == Function::Cas => Reply::Mismatch,
        ResponseCode::Refused
        | ResponseCode::NotAuth
        | ResponseCode::NotZone
        | ResponseCode::NotImp
        | ResponseCode::FormErr => Reply::Fail(code.to_string()),
        // A server that failed may have done so after it wrote the change down.
        _ => silence(f, code.to_string()),
    }
}

/// The outcome of a request that was sent and has no definite answer.
pub fn silence(f: &Function, text: String) -> Reply {
    match f {
        Function::Read | Function::ReplicaRead => Reply::Fail(text),
        _ => Reply::Info(text),
    }
}

fn value_of(answer: &Message) -> Reply {
    let texts: Vec<&TXT> = answer
        .answers
        .iter()
        .filter_map(|record| match &record.data {
            RData::TXT(text) => Some(text),
            _ => None,
        })
        .collect();
    match texts.as_slice() {
        [] => Reply::Ok(Value::Nil),
        [text] => match String::from_utf8(text.txt_data.concat()) {
            Ok(text) => Reply::Ok(text_value(&text)),
            Err(error) => Reply::Fail(format!("the record is not UTF-8: {error}")),
        },
        more => Reply::Fail(format!("expected one TXT record, found {}", more.len())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(f: Function, code: ResponseCode) -> Reply {
        let mut message = Message::query();
        message.metadata.response_code = code;
        reply(&f, &message)
    }

    #[test]
    fn only_a_refusal_is_definite_for_a_write() {
        assert_eq!(answer(Function::Write, ResponseCode::NoError), Reply::Ok(Value::Nil));
        assert_eq!(answer(Function::Cas, ResponseCode::NXRRSet), Reply::Mismatch);
        for code in [ResponseCode::Refused, ResponseCode::NotAuth, ResponseCode::NotZone] {
            assert!(matches!(answer(Function::Write, code), Reply::Fail(_)), "{code}");
        }
        for code in [ResponseCode::ServFail, ResponseCode::NXRRSet, ResponseCode::YXDomain] {
            assert!(matches!(answer(Function::Write, code), Reply::Info(_)), "{code}");
        }
        assert!(matches!(answer(Function::Read, ResponseCode::ServFail), Reply::Fail(_)));
    }

    #[test]
    fn only_the_new_record_has_the_ttl() {
        let options = Options { ttl: 7, recursion_desired: true };
        let message = |f, value| of(&Request { f, key: "k".into(), value }, options).unwrap();
        let ttls = |records: &[Record]| Vec::from_iter(records.iter().map(|record| record.ttl));
        assert_eq!(ttls(message(Function::Write, Value::Int(1)).updates()), [0, 7]);
        let cas = message(Function::Cas, Value::list([Value::Int(1), Value::Int(2)]));
        assert_eq!(ttls(cas.prerequisites()), [0]);
        assert_eq!(ttls(cas.updates()), [0, 7]);
        assert!(message(Function::Read, Value::Nil).metadata.recursion_desired);
    }

    #[test]
    fn what_has_no_name_or_text_is_not_sent() {
        let write = |key: &str, value| {
            of(&Request { f: Function::Write, key: key.into(), value }, Options::default())
        };
        assert!(write("k1", Value::Int(7)).is_ok());
        assert!(write("k1", Value::Nil).is_err());
        assert!(write("a..b", Value::Int(7)).is_err());
        assert!(write("k1", Value::Text("x".repeat(256).into())).is_err());
    }
}
