//! Converts messages from and to JSON, by <https://protobuf.dev/programming-guides/json>.

use hyper::header::HeaderMap;
use prost::Message;
use prost_reflect::{
    DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, ReflectMessage, SerializeOptions,
    Value,
};
use serde_json::Value as Json;

use crate::http::condition::Answer;
use crate::http::pool::Cause;

/// [`link`](super::descriptors::link) always includes it.
const EMPTY: &str = "google.protobuf.Empty";

/// The JSON form of a field.
#[derive(Clone)]
pub enum Shape {
    Scalar(Kind),
    Message(MessageDescriptor),
    List(Box<Shape>),
    Map(Box<Shape>),
    /// A well-known type with a form of its own, such as `Struct` or `Timestamp`.
    Opaque,
}

impl Shape {
    pub fn of_message(message: MessageDescriptor) -> Shape {
        if message.package_name() != "google.protobuf" || message.name() == "Empty" {
            return Shape::Message(message);
        }
        let wrapped = message.get_field_by_name("value").filter(|_| message.fields().len() == 1);
        wrapped.map_or(Shape::Opaque, |field| Shape::Scalar(field.kind()))
    }

    pub fn of_field(field: &FieldDescriptor) -> Shape {
        let item = match field.kind() {
            Kind::Message(entry) if field.is_map() => {
                Shape::Map(Shape::of_field(&entry.map_entry_value_field()).into())
            }
            Kind::Message(message) => Shape::of_message(message),
            scalar => Shape::Scalar(scalar),
        };
        if field.is_list() { Shape::List(item.into()) } else { item }
    }

    /// Gives placeholders the type of their field: `{value}` is a number, and a setting is a string.
    fn coerce(&self, json: &mut Json) {
        match (self, &mut *json) {
            (Shape::Scalar(Kind::String), Json::Number(_) | Json::Bool(_)) => {
                *json = json.to_string().into();
            }
            (Shape::Scalar(Kind::Bool | Kind::Enum(_)), Json::String(text)) => {
                if let Ok(parsed @ (Json::Bool(_) | Json::Number(_))) = text.parse() {
                    *json = parsed;
                }
            }
            (Shape::List(item), Json::Array(items)) => {
                items.iter_mut().for_each(|it| item.coerce(it))
            }
            (Shape::Map(item), Json::Object(map)) => {
                map.values_mut().for_each(|it| item.coerce(it))
            }
            (Shape::Message(message), Json::Object(map)) => {
                for (name, value) in map {
                    if let Some(field) = request_field(message, name) {
                        Shape::of_field(&field).coerce(value);
                    }
                }
            }
            _ => {}
        }
    }
}

/// A request may also use the lowerCamelCase name.
pub fn request_field(message: &MessageDescriptor, name: &str) -> Option<FieldDescriptor> {
    message.get_field_by_json_name(name).or_else(|| message.get_field_by_name(name))
}

pub fn encode(message: MessageDescriptor, mut json: Json) -> Result<Vec<u8>, serde_json::Error> {
    Shape::of_message(message.clone()).coerce(&mut json);
    Ok(DynamicMessage::deserialize(message, json)?.encode_to_vec())
}

/// The response to a call that succeeded.
pub fn decode(message: MessageDescriptor, bytes: &[u8]) -> Result<Answer, Cause> {
    let mut message = DynamicMessage::decode(message, bytes)?;
    hide_unknown_types(&mut message);
    let to_json = |skips_defaults| {
        let options = SerializeOptions::new()
            .use_proto_field_name(true)
            .stringify_64_bit_integers(false)
            .skip_default_fields(skips_defaults);
        message.serialize_with_options(serde_json::value::Serializer, &options)
    };
    let answer = Answer::new(200, HeaderMap::new(), to_json(false)?.to_string());
    Ok(Answer { set_fields: Some(to_json(true)?), ..answer })
}

/// Replaces the contents of each `Any` whose type is not among the descriptors, because they have no JSON form.
fn hide_unknown_types(message: &mut DynamicMessage) {
    let descriptor = message.descriptor();
    if descriptor.full_name() != "google.protobuf.Any" {
        return message.fields_mut().for_each(|(_, value)| hide_in(value));
    }
    let url = message.get_field_by_name("type_url").and_then(|it| it.as_str().map(String::from));
    let name = url.as_deref().and_then(|it| it.rsplit('/').next()).unwrap_or_default();
    if descriptor.parent_pool().get_message_by_name(name).is_none() {
        let empty = format!("type.googleapis.com/{EMPTY}");
        message.set_field_by_name("type_url", Value::String(empty));
        message.clear_field_by_name("value");
    }
}

fn hide_in(value: &mut Value) {
    match value {
        Value::Message(message) => hide_unknown_types(message),
        Value::List(items) => items.iter_mut().for_each(hide_in),
        Value::Map(entries) => entries.values_mut().for_each(hide_in),
        _ => {}
    }
}
