//! Validates the methods, bodies and pointers of a section against the descriptors.
//!
//! A misspelt pointer would otherwise match no response, or every one, and cause false violations. This reads
//! the section as it was written, because with server reflection it runs long after the compilation.

use prost_reflect::{DescriptorPool, Kind, MessageDescriptor};
use serde_json::{Value as Json, json};

use super::json::{Shape, encode, request_field};
use super::{find_method, is_unary};
use crate::http::protocol::split_method;
use crate::http::template::ALL_SLOTS;
use crate::section::Mistake;

/// Fields that hold the user's data, in which `method` means something else.
const DATA: [&str; 6] = ["body", "headers", "send", "same", "put", "variables"];

/// A gRPC request of the section.
pub struct Call<'a> {
    pub service: &'a str,
    method: &'a str,
    fields: &'a Json,
    path: Vec<String>,
}

/// The gRPC requests at or below `path`.
pub fn calls<'a>(json: &'a Json, path: &[String]) -> Vec<Call<'a>> {
    let method = json["method"].as_str().filter(|_| json.get("url").is_none());
    let own = method.and_then(|method| {
        Some(Call { service: split_method(method)?.0, method, fields: json, path: path.into() })
    });
    // A data type has the operations `send` and `take`.
    let is_type = matches!(path, [types, _] if types == "types");
    let inner =
        children(json).filter(|(name, _)| is_type || name != "take" && !DATA.contains(&&**name));
    own.into_iter().chain(inner.flat_map(|(name, it)| calls(it, &join(path, &name)))).collect()
}

pub fn section(section: &Json, descriptors: &DescriptorPool) -> Vec<Mistake> {
    let (mut errors, mut responses) = (Errors::default(), Vec::new());
    for call in calls(section, &[]) {
        match find_method(descriptors, call.method) {
            Ok(method) => {
                let [request, response] = [method.input(), method.output()].map(Shape::of_message);
                errors.body(&call, &request, &call.fields["body"], &join(&call.path, "body"));
                errors.rules(&response, call.fields, &call.path);
                responses.push(response);
            }
            Err(message) => errors.add(&join(&call.path, "method"), message, methods(descriptors)),
        }
    }
    // `leader` applies to every operation, but only some responses may have its fields.
    let of_leader = responses.iter().map(|response| {
        let mut errors = Errors::default();
        errors.rules(response, &section["leader"], &["leader".into()]);
        errors.0
    });
    errors.0.extend(of_leader.min_by_key(Vec::len).unwrap_or_default());
    errors.0
}

#[derive(Default)]
struct Errors(Vec<Mistake>);

impl Errors {
    fn add(&mut self, path: &[String], message: String, accepted: impl Into<String>) {
        self.0.push(Mistake { path: path.into(), message, accepted: accepted.into() });
    }

    fn body(&mut self, call: &Call, shape: &Shape, json: &Json, path: &[String]) {
        match (shape, json) {
            (Shape::Opaque, _) | (_, Json::Null) => {}
            (_, Json::String(text)) if text.contains('{') => self.template(call, shape, text, path),
            (Shape::Message(message), Json::Object(fields)) => {
                for (name, value) in fields.iter().filter(|(name, _)| !name.contains('{')) {
                    let path = &join(path, name);
                    let Some(field) = request_field(message, name) else {
                        self.add(path, no_field(message, name), field_names(message));
                        continue;
                    };
                    let (shape, before) = (Shape::of_field(&field), self.0.len());
                    self.body(call, &shape, value, path);
                    if self.0.len() == before
                        && !value.to_string().contains('{')
                        && encode(message.clone(), json!({ name: value })).is_err()
                    {
                        self.wrong_type(&shape, value, path);
                    }
                }
            }
            (Shape::List(item), Json::Array(_)) | (Shape::Map(item), Json::Object(_)) => {
                children(json).for_each(|(name, it)| self.body(call, item, it, &join(path, &name)));
            }
            (Shape::Scalar(_), Json::Bool(_) | Json::Number(_) | Json::String(_)) => {}
            _ => self.wrong_type(shape, json, path),
        }
    }

    fn template(&mut self, call: &Call, shape: &Shape, text: &str, path: &[String]) {
        let inner = text.strip_prefix('{').and_then(|it| it.strip_suffix('}'));
        let lone = inner.filter(|it| !it.contains('{'));
        let is_built_in = |name| ALL_SLOTS.iter().any(|slot| slot.name() == Some(name));
        match (shape, lone) {
            (Shape::Scalar(Kind::String), _) => {}
            (
                Shape::Scalar(
                    Kind::Int32 | Kind::Uint32 | Kind::Sint32 | Kind::Fixed32 | Kind::Sfixed32,
                ),
                Some("request"),
            ) => {
                let accepted = "use a 64-bit or string field, or `{value}` if that is unique";
                self.add(path, "`{request}` does not fit into 32 bits".into(), accepted);
            }
            (Shape::List(item), Some(list @ ("same" | "put")))
                if path[call.path.len()] == "body" =>
            {
                self.body(call, item, &call.fields[list], &join(&call.path, list));
            }
            // A variable or a taken value can have any type.
            (_, Some(name)) if !is_built_in(name) && !name.contains(['|', ' ', '\'']) => {}
            (Shape::Scalar(Kind::Bytes), Some(inner)) if inner.ends_with("|base64") => {}
            (Shape::Scalar(Kind::Bytes), _) => {
                let names = lone.and_then(|it| it.split('|').next()).unwrap_or("'prefix/' key");
                let message = "a `bytes` field takes base64".into();
                self.add(path, message, format!("\"{{{names}|base64}}\""));
            }
            (Shape::Scalar(_), _) if !text.contains("{key}") => {}
            _ => self.wrong_type(shape, &text.into(), path),
        }
    }

    fn wrong_type(&mut self, shape: &Shape, found: &Json, path: &[String]) {
        self.add(path, format!("{found} does not have the field's type"), describe(shape));
    }

    /// Validates the pointers of a request, a condition or a list of conditions.
    fn rules(&mut self, response: &Shape, rules: &Json, path: &[String]) {
        for (name, json) in children(rules) {
            let inside = &join(path, &name);
            match &*name {
                _ if rules.is_array() => self.rules(response, json, inside),
                "ok" | "fail" | "info" | "missing" | "mismatch" | "outdated" | "not-held"
                | "differs" | "not" => {
                    self.rules(response, json, inside);
                }
                "absent" | "present" | "equal" | "take" | "address" | "revision" | "results" => {
                    for pointer in children(json).map(|(_, it)| it).chain([json]) {
                        self.resolve(response, pointer, inside);
                    }
                }
                "pointer" => {
                    if let Some(shape) = self.resolve(response, json, inside)
                        && let Some(value) = rules.get("equals").filter(|it| !can_equal(&shape, it))
                    {
                        self.wrong_type(&shape, value, &join(path, "equals"));
                    }
                }
                "value" => self.value(response, json, inside),
                _ => {}
            }
        }
    }

    fn value(&mut self, response: &Shape, value: &Json, path: &[String]) {
        let mut shape = self.resolve(response, &value["pointer"], &join(path, "pointer"));
        if let Some(Shape::List(item)) = shape {
            self.resolve(&item, &value["offset"], &join(path, "offset"));
            shape =
                self.resolve(&item, value.get("each").unwrap_or(&json!("")), &join(path, "each"));
        }
        match shape {
            Some(Shape::Scalar(Kind::Bytes)) if value.get("decode").is_none() => {
                self.add(path, "a `bytes` field is read as base64".into(), "add `decode: base64`");
            }
            Some(Shape::Message(message)) => {
                let accepted = format!("a pointer to one of its fields: {}", field_names(&message));
                self.add(
                    path,
                    format!("the value is the message `{}`", message.full_name()),
                    accepted,
                );
            }
            _ => {}
        }
    }

    /// The shape at a pointer. `None` if the pointer is invalid, or the shape is not known in advance.
    fn resolve(&mut self, root: &Shape, pointer: &Json, path: &[String]) -> Option<Shape> {
        let mut shape = root.clone();
        for step in pointer.as_str()?.split('/').skip(1) {
            shape = match shape {
                Shape::Map(item) => *item,
                Shape::Opaque => return None,
                _ if step.contains('{') => return None,
                Shape::List(item) if step.parse::<usize>().is_ok() => *item,
                Shape::Message(message) => {
                    let field = message.get_field_by_name(step);
                    if field.is_none() {
                        self.add(path, no_field(&message, step), field_names(&message));
                    }
                    Shape::of_field(&field?)
                }
                other => {
                    let message = format!("{pointer} looks for `{step}` in {}", describe(&other));
                    self.add(path, message, "field names and list indexes, as in /kvs/0/value");
                    return None;
                }
            };
        }
        Some(shape)
    }
}

fn can_equal(shape: &Shape, value: &Json) -> bool {
    match shape {
        Shape::Scalar(Kind::Bool) => value.is_boolean(),
        Shape::Scalar(Kind::String | Kind::Bytes) => value.is_string(),
        Shape::Scalar(Kind::Enum(names)) => names.values().any(|it| value == it.name()),
        Shape::Scalar(Kind::Float | Kind::Double) => value.is_f64(),
        Shape::Scalar(_) => value.is_i64() || value.is_u64(),
        Shape::List(_) => value.is_array(),
        Shape::Message(_) | Shape::Map(_) => value.is_object(),
        Shape::Opaque => true,
    }
}

fn describe(shape: &Shape) -> String {
    match shape {
        Shape::Scalar(Kind::Bool) => "a boolean".into(),
        Shape::Scalar(Kind::String) => "a string".into(),
        Shape::Scalar(Kind::Bytes) => "a base64 string".into(),
        Shape::Scalar(Kind::Enum(names)) => {
            format!("one of {}", listed(names.values().map(|it| it.name().into())))
        }
        Shape::Scalar(Kind::Float | Kind::Double) => "a number with a decimal point".into(),
        Shape::Scalar(integer) => format!("an integer ({integer:?})"),
        Shape::List(item) => format!("a list, of which each item is {}", describe(item)),
        Shape::Message(message) => format!("a map with the fields {}", field_names(message)),
        Shape::Map(_) => "a map".into(),
        Shape::Opaque => "the JSON form of its well-known type".into(),
    }
}

fn no_field(message: &MessageDescriptor, name: &str) -> String {
    format!("`{}` has no field `{name}`", message.full_name())
}

fn field_names(message: &MessageDescriptor) -> String {
    listed(message.fields().map(|field| field.name().into()))
}

fn methods(descriptors: &DescriptorPool) -> String {
    let all = descriptors.services().flat_map(|service| Vec::from_iter(service.methods()));
    listed(
        all.filter(is_unary).map(|it| format!("{}/{}", it.parent_service().full_name(), it.name())),
    )
}

fn listed(names: impl Iterator<Item = String>) -> String {
    names.reduce(|all, name| all + ", " + &name).unwrap_or_else(|| "(none)".into())
}

/// The fields of a map, or the items of a list by index.
fn children(json: &Json) -> impl Iterator<Item = (String, &Json)> {
    let fields = json.as_object().into_iter().flatten().map(|(name, it)| (name.clone(), it));
    let items = json.as_array().into_iter().flatten().enumerate();
    fields.chain(items.map(|(index, it)| (index.to_string(), it)))
}

fn join(path: &[String], name: &str) -> Vec<String> {
    [path, &[name.into()]].concat()
}
