//! Which workloads may search crash states.

use std::time::Duration;

use splitbrain_spec::{RunRequest, RunSpec};

use super::registry;
use crate::{load_spec, workload_yaml};

fn load(text: &str) -> Result<RunSpec, String> {
    let file = tempfile::NamedTempFile::with_suffix(".yaml").unwrap();
    std::fs::write(&file, text).unwrap();
    let workload = file.path().to_str().unwrap().into();
    let request = RunRequest { workload, target: "store".into(), ..RunRequest::default() };
    let targets = [("store", "driver: sql\nnodes: 3\nstart: exec true")];
    load_spec(&request, &registry(&targets)).map_err(|mistakes| mistakes.to_string())
}

fn workload(fields: &str, fault: &str) -> String {
    format!(
        "{fields}\ncrash-states: 20s\nphases: [healthy: 2s, {{ {fault}, for: 1s }}, healthy: 2s]"
    )
}

const REGISTER: &str = "type: register\noperations: { read: 1, write: 1 }";

#[test]
fn a_search_gets_a_disk_and_is_written_to_a_found_workload() {
    let plan = load(&workload(REGISTER, "kill: n1")).unwrap();
    assert!(plan.workload.needs().disk);
    let written = workload_yaml(&plan.workload, &plan.request.target, &[], "");
    assert_eq!(load(&written).unwrap().workload.crash_states, Duration::from_secs(20));
}

#[test]
fn a_search_that_cannot_work_is_rejected_unless_it_is_an_audit() {
    for (fields, fault, reason) in [
        ("type: list-append", "kill: n1", "`type: register`"),
        (&format!("{REGISTER}\nloses: true"), "kill: n1", "allows lost writes"),
        (REGISTER, "kill: { node: n1, wipe: true }", "the effect of"),
        (REGISTER, "disk: { node: n1, flip: 1 bit in x }", "the effect of"),
    ] {
        let mistakes = load(&workload(fields, fault)).unwrap_err();
        assert!(mistakes.contains(reason), "{mistakes}");
    }
    let audit =
        load(&workload(&format!("{REGISTER}\nloses: true\nadapt: audit"), "kill: n1")).unwrap();
    assert!(!audit.workload.searches_crash_states());
    assert!(audit.decisions.changes.iter().any(|it| it.message.contains("allows lost writes")));
}
