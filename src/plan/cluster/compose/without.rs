//! Leaves out services before they are read, so that their unsupported keys are no errors.

use splitbrain_containers::variables::Values;
use splitbrain_spec::Labels;
use splitbrain_support::document::source::Place;
use splitbrain_support::names::instead_of;

use super::project::Project;
use super::tree::{Data, Field, Value};

/// A service that depended on one of them inherits its dependencies, which keeps the start order.
pub fn leave_out(project: &mut Project, names: &[(String, Place)]) {
    for (name, place) in names {
        if project.services().all(|service| service.key != *name) {
            let accepted = instead_of(name, project.services().map(|service| service.key.as_str()));
            project.decoder.refuse(place, format!("unknown service `{name}`"), accepted);
        }
    }
    let Project { decoder, root, .. } = project;
    let Some(services) = root.get_mut("services") else { return };
    for (name, _) in names {
        let Some(omitted) = services.remove(name) else { continue };
        decoder.warnings.add("services are left out", name);
        let dependencies = omitted.get("depends_on").map_or(&[][..], Value::fields);
        for Field { key, value, .. } in dependencies {
            let condition = value.get("condition").and_then(Value::scalar);
            if condition == Some("service_completed_successfully")
                && let Some(job) = services.get_mut(key)
            {
                add(job, "labels", value.with_map(&[(Labels::JOB, "true")]).fields());
            }
        }
        for service in services.fields_mut() {
            if remove_dependency(&mut service.value, name, &decoder.values) {
                decoder
                    .warnings
                    .add(format!("services start without their dependency `{name}`"), &service.key);
                add(&mut service.value, "depends_on", dependencies);
            }
        }
    }
}

/// Whether the service had `name` in `depends_on` or `links`.
fn remove_dependency(service: &mut Value, name: &str, values: &Values) -> bool {
    let mut found = service.get_mut("depends_on").and_then(|all| all.remove(name)).is_some();
    if let Some(Value { data: Data::List(links), .. }) = service.get_mut("links") {
        let is_to_it = |link: &mut Value| {
            let link = values.expand(link.scalar().unwrap_or_default());
            link.is_ok_and(|link| link.split(':').next() == Some(name))
        };
        found |= links.extract_if(.., is_to_it).count() > 0;
    }
    found
}

/// Adds the fields that the service's map at `key` lacks.
fn add(service: &mut Value, key: &str, fields: &[Field]) {
    let empty = Field::new(key, service.with_map(&[]));
    let Some(map) = service.or_insert(empty) else { return };
    for field in fields {
        map.or_insert(field.clone());
    }
}
