//! The analysis reads the names of faults back as a run has written them.

use splitbrain_checkers::history::Name;
use splitbrain_checkers::partition::Partition;
use splitbrain_faults::fault_names::*;
use splitbrain_faults::kinds::partition::cut::union;
use splitbrain_faults::{Choice, FaultRecord, FaultSpec, Resolved, Roles, Spelling, Topology};
use splitbrain_spec::Partition as Shape;

use crate::synthetic;

/// As a run names the fault on three nodes, of which n2 is the primary.
fn resolved(mut spec: FaultSpec, mode: Option<&str>) -> Resolved {
    mode.into_iter().for_each(|mode| spec.options.set("mode", mode.into()));
    let roles = Roles { primary: Some("n2".into()), ..Roles::default() };
    spec.resolve(&Topology::of_database(["n1", "n2", "n3"].map(Name::from)), &roles, 0).unwrap()
}

#[test]
fn partitions_are_read_as_they_are_named() {
    let cut = |shape, mode| resolved(FaultSpec::partition(shape), mode).cut.unwrap();
    let template = synthetic::consistent().cluster.windows.remove(0);
    let record = |name: &str| Partition { name: name.into(), ..template.clone() };
    let cuts =
        [cut(Shape::IsolatePrimary, None), cut(Shape::IsolateNode("n3".into()), Some("reject"))];
    let both = record(&union(&cuts).name);
    assert!(partitions(&both).eq(cuts.iter().map(|cut| &*cut.name)));
    let cluster = ["n1", "n2", "n3"].map(Name::from);
    assert_eq!(listed_nodes(&both, &cluster), [&cluster[1..2], &cluster[2..]]);
    assert_eq!(cuts.each_ref().map(|cut| rejects(&record(&cut.name))), [false, true]);
    assert_eq!(["n2", "n3"].map(|node| isolates_primary(&both, node)), [true, false]);
    assert!(isolates(&both) && !isolates(&record(&cut(Shape::Bridge("n1".into()), None).name)));
}

#[test]
fn only_the_roles_of_a_name_have_two_spellings() {
    for (stored, display) in [
        ("kill primary replica", "kill primary replica"),
        ("kill leader (replica)", "kill leader (follower)"),
        (
            "isolate replica (primary) (mode reject) and isolate primary (replica)",
            "isolate replica (leader) (mode reject) and isolate primary (follower)",
        ),
    ] {
        assert_eq!(record_name(stored, Spelling::Display), display);
        assert_eq!(record_name(display, Spelling::Stored), stored);
    }
}

#[test]
fn the_affected_nodes_are_read_as_they_are_named() {
    let name = resolved(FaultSpec::on_nodes("kill", Choice::Primary), None).name;
    assert_eq!(
        affected(&FaultRecord { name, ..crate::synthetic::cost::slow(0, 5) }),
        "n2 (primary)"
    );
}

#[test]
fn the_nodes_of_a_label_are_read_back() {
    let nodes = Choice::Nodes(vec!["n1".into(), "n3".into()]);
    let name = resolved(FaultSpec::on_nodes("link", nodes), None).name;
    let record = FaultRecord { name, ..crate::synthetic::cost::slow(0, 1) };
    assert_eq!(names_in_label(affected(&record)), ["n1", "n3"].into());
}
