//! The nodes of a Kubernetes cluster. `selector` parses a selection, `discover` asks the API server for its
//! pods, and `nodes` makes a node of each. `proposal` serves `--discover`.

mod discover;
mod nodes;
mod proposal;
mod selector;
#[cfg(test)]
pub(crate) mod tests;

use std::ops::Range;

pub(crate) use proposal::Proposal;
use splitbrain_drivers::kube_secret;
use splitbrain_spec::{AGENT_IMAGE, Clients, NodeSpec, PodSelection};
use splitbrain_support::document::Entry;

use super::{Attached, Rejection};
use crate::cluster::layer::NodeCount;
use crate::cluster::recipe::Recipe;
use crate::cluster::storage;
use crate::yaml::fields::{Field, Reader, Schema};
use crate::yaml::shape::Shape;
use crate::yaml::values::boolean;

pub const FIELD: Field = (
    "kubernetes",
    "{ context: kind-kind, namespace: test, pods: statefulset/etcd }",
    Shape::Fields(&SECTION),
);

const SECTION: Schema = Schema {
    what: "`kubernetes`",
    fields: &[
        ("pods", "statefulset/etcd", Shape::Text),
        ("context", "kind-kind", Shape::Text),
        ("namespace", "test", Shape::Text),
        ("container", "etcd", Shape::Text),
        ("supporting", "[deployment/pooler]", Shape::List(&Shape::Text)),
        ("operator", "deployment/operator@operators", Shape::Text),
        ("agent-image", AGENT_IMAGE, Shape::Text),
        ("allow-delete", "true", Shape::Boolean),
    ],
};

/// Reads the section of a target file. `None` if it has an error, so that no default takes a field's place.
pub(super) fn read_section(
    reader: &Reader,
    entry: &Entry,
    required: &[&str],
) -> Option<PodSelection> {
    let own = Reader::new(&reader.source);
    let selection = own.fields(&entry.value, &entry.key_bytes, &SECTION).map(|fields| {
        let entry = |name: &str| {
            if required.contains(&name) { fields.require(name) } else { fields.get(name) }
        };
        let text = |name: &str| own.text(&entry(name)?.value, name, fields.example(name));
        let (name, example) = ("supporting", "deployment/pooler");
        let supporting = entry(name).and_then(|it| own.list(&it.value, name, example));
        PodSelection {
            pods: text("pods"),
            context: text("context"),
            namespace: text("namespace"),
            container: text("container"),
            supporting: supporting
                .into_iter()
                .flatten()
                .filter_map(|it| own.text(it, name, example))
                .collect(),
            operator: text("operator"),
            agent_image: text("agent-image"),
            allow_delete: boolean(&own, &fields, "allow-delete") == Some(true),
            proposes: false,
        }
    });
    let errors = own.into_mistakes();
    let selection = selection.filter(|_| errors.is_empty());
    errors.into_iter().for_each(|error| reader.note(error));
    selection
}

/// Finds the selected pods, unless `pinned` has the nodes of a session. Errors are reported at `bytes`.
pub(super) fn attach(
    reader: &Reader,
    bytes: &Range<usize>,
    selection: &PodSelection,
    storage: Option<&Entry>,
    pinned: Option<&[NodeSpec]>,
    recipe: &mut Recipe,
) {
    // An unknown driver has been reported.
    if recipe.driver.is_empty() {
        return;
    }
    let (port, secrets) = (recipe.driver_port(), kube_secret::names(recipe.written_section()));
    let discover = || discover::discover(selection, port, &secrets);
    let reject = |errors: Vec<Rejection>| {
        errors.into_iter().for_each(|it| reader.refuse(bytes, it.message, it.advice))
    };
    if selection.proposes {
        let proposal = discover()
            .and_then(|it| proposal::propose(selection, &it, port).map_err(|it| vec![it]));
        recipe.proposal = proposal.map_err(reject).ok();
        return;
    }
    let build = || -> Result<Vec<NodeSpec>, Vec<Rejection>> {
        nodes::build(selection, &discover()?, |candidates| match storage {
            Some(entry) => storage::read(reader, entry, candidates),
            None => storage::recognise(&recipe.driver, candidates),
        })
    };
    match pinned.map_or_else(build, |nodes| Ok(nodes.to_vec())) {
        Ok(nodes) => {
            recipe.base.nodes = Some(NodeCount::Fixed(nodes.len()));
            recipe.attached = Some(Attached { nodes, clients: Clients::Outside });
        }
        Err(errors) => reject(errors),
    }
}
