//! Parses the verdicts and limits of a workload, and `--expect`, which adds to them.

use std::ops::Range;

use super::Draft;
use crate::document::mistakes::Mistakes;
use crate::document::source::Source;
use crate::plan::rules::{Cluster, Subject, Unclear, expectations};
use crate::plan::yaml::fields::Reader;
use crate::spec::expect::{Expectation, NotExpected};
use crate::spec::{RunSpec, WorkloadSpec};

/// What was written on the command line, with its places.
type Written = [(String, Range<usize>)];

/// Adds a verdict or a limit of the workload file.
pub fn push(reader: &Reader, bytes: &Range<usize>, written: &str, draft: &mut Draft) -> Option<()> {
    let expectation = parse(reader, bytes, written)?;
    draft.put(Subject::Expectation(draft.workload.expect.len()), bytes);
    draft.workload.expect.push(expectation);
    Some(())
}

fn parse(reader: &Reader, bytes: &Range<usize>, written: &str) -> Option<Expectation> {
    match written.parse() {
        Ok(expectation) => Some(expectation),
        Err(NotExpected { message, accepted }) => {
            reader.refuse(bytes, message, accepted);
            None
        }
    }
}

/// Notes what is wrong in itself, where nothing is known of the workload.
pub fn check(line: &Reader, written: &Written) {
    for (text, bytes) in written {
        parse(line, bytes, text);
    }
}

/// Adds what was written on the command line, as far as it fits.
pub fn add(
    line: &Reader,
    written: &Written,
    workload: &mut WorkloadSpec,
    unclear: Unclear,
    cluster: &Cluster,
) {
    for (text, bytes) in written {
        let Some(expectation) = parse(line, bytes, text) else { continue };
        for (message, accepted) in expectations::problems(&expectation, workload, unclear, cluster)
        {
            line.refuse(bytes, message, accepted);
        }
        if !workload.expect.contains(&expectation) {
            workload.expect.push(expectation);
        }
    }
}

/// Adds to a plan that there is already what each `--expect` says.
///
/// # Errors
/// All that is wrong with that.
pub fn add_expectations(plan: &mut RunSpec, written: &[String]) -> Result<(), Mistakes> {
    let mut text = String::new();
    let mut places = Vec::new();
    for written in written {
        text += if text.is_empty() { "--expect " } else { " --expect " };
        places.push((written.clone(), text.len()..text.len() + written.len()));
        text += written;
    }
    let line = Reader::new(&Source::new("command line", text));
    let target = &plan.target;
    let cluster = Cluster {
        description: target.name.clone(),
        nodes: Some(target.nodes.topology()),
        ..Cluster::default()
    };
    add(&line, &places, &mut plan.workload, Unclear::default(), &cluster);
    let mistakes = Mistakes::new(line.into_mistakes());
    if mistakes.is_empty() { Ok(()) } else { Err(mistakes) }
}
