//! The fields of a target file that become its [`Traits`].

use splitbrain_spec::Traits;

use crate::yaml::fields::{Field, Fields, Reader};
use crate::yaml::rate;
use crate::yaml::shape::Shape;
use crate::yaml::values::boolean;

pub const FAILOVER: Field = ("failover", "false", Shape::Boolean);
pub const RATE: Field = ("rate", "100/s", Shape::Text);
pub const TIMEOUT: Field = ("timeout", "5s", Shape::Text);
pub const OBSERVE_FAILED_CAS: Field = ("observe-failed-cas", "false", Shape::Boolean);
pub const PRIVATE_TMP: Field = ("private-tmp", "true", Shape::Boolean);
pub const SHARDED: Field = ("sharded", "true", Shape::Boolean);

pub fn of_recipe(reader: &Reader, fields: &Fields) -> Traits {
    Traits {
        private_tmp: boolean(reader, fields, PRIVATE_TMP.0),
        sharded: boolean(reader, fields, SHARDED.0),
        ..of_attached(reader, fields)
    }
}

pub fn of_attached(reader: &Reader, fields: &Fields) -> Traits {
    let (name, example, _) = TIMEOUT;
    Traits {
        failover: boolean(reader, fields, FAILOVER.0),
        recipe_failover: None,
        rate: total_rate(reader, fields),
        timeout: fields.get(name).and_then(|it| reader.duration(&it.value, name, example)),
        observe_failed_cas: boolean(reader, fields, OBSERVE_FAILED_CAS.0),
        private_tmp: None,
        sharded: None,
    }
}

fn total_rate(reader: &Reader, fields: &Fields) -> Option<f64> {
    let (name, example, _) = RATE;
    let value = &fields.get(name)?.value;
    let reject = |(message, number): (String, &str)| {
        let hint = format!("use the rate of all clients together, such as `{number}/s`");
        reader.refuse(&value.bytes, message, hint);
    };
    rate::parse(&reader.text(value, name, example)?).map_err(reject).ok()
}
