//! Gives each key of a service one syntax, so that files can be merged and readers have one case.

use splitbrain_containers::variables::Values;
use splitbrain_containers::variables::interpolate::{escape, split};

use super::scalar;
use super::tree::{Data, Field, Form, Value};

/// Normalises the services of a document. What is invalid stays as it is, for the readers to report.
pub fn normalise(root: &mut Value, values: &Values) {
    for Field { key, value, .. } in root.values_mut("services").flat_map(Value::fields_mut) {
        match (key.as_str(), &value.data) {
            ("environment" | "labels" | "sysctls", Data::Map(_)) => {
                for field in value.fields_mut() {
                    // Compose does not interpolate keys.
                    field.key = escape(&field.key);
                    if let (Form::Plain, Data::Scalar(text)) =
                        (field.value.form, &mut field.value.data)
                    {
                        *text = scalar::canonical(text);
                    }
                }
            }
            ("environment" | "labels" | "sysctls", _) => {
                into_map(value, |item, text| pair(item, text, values, key == "environment"));
                value.form = Form::Pairs;
            }
            ("depends_on", _) => into_map(value, |item, name| {
                let defaults = [("condition", "service_started"), ("required", "true")];
                Field::new(literal(name, values), item.with_map(&defaults))
            }),
            ("networks", _) => {
                into_map(value, |item, name| {
                    Field::new(literal(name, values), item.with(Data::Null))
                });
            }
            ("env_file" | "tmpfs" | "dns" | "dns_search", Data::Scalar(_)) => {
                value.data = Data::List(vec![value.clone()]);
            }
            ("extra_hosts", Data::Map(hosts)) => {
                value.data = Data::List(hosts.iter().flat_map(host_items).collect());
            }
            _ => {}
        }
    }
}

/// The template without variables, since keys are compared after their expansion.
fn literal(template: &str, values: &Values) -> String {
    values.expand(template).map_or(template.into(), |text| escape(&text))
}

/// Converts a list of strings.
fn into_map(list: &mut Value, convert: impl Fn(&Value, &str) -> Field) {
    let Data::List(items) = &list.data else { return };
    let mut fields: Vec<Field> = Vec::new();
    for item in items {
        let Some(text) = item.scalar() else { return };
        fields.push(convert(item, text));
    }
    list.data = Data::Map(fields);
}

/// `NAME` or `NAME=VALUE`. The `=` may come from a variable, as in `${DEBUG:+LEVEL=debug}`.
fn pair(item: &Value, text: &str, values: &Values, may_be_secret: bool) -> Field {
    let written = split(text, '=')[0];
    let (name, rest) = (literal(written, values), &text[written.len()..]);
    match name.split_once('=').filter(|_| name != written) {
        Some((name, _)) if may_be_secret => {
            Field::new(name, Value { form: Form::Assignment, ..item.clone() })
        }
        Some((name, start)) => Field::new(name, item.with(Data::Scalar(format!("{start}{rest}")))),
        None => {
            let data = rest.strip_prefix('=').map_or(Data::Null, |it| Data::Scalar(it.into()));
            Field::new(name, item.with(data))
        }
    }
}

fn host_items(host: &Field) -> Vec<Value> {
    let item = |address: &Value| {
        let text = format!("{}={}", escape(&host.key), address.scalar().unwrap_or_default());
        address.with(Data::Scalar(text))
    };
    match &host.value.data {
        Data::List(addresses) => addresses.iter().map(item).collect(),
        _ => vec![item(&host.value)],
    }
}
