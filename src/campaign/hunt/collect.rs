//! Several parts of a hunt as one.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use super::coverage::Coverage;
use super::record::{self, Asked, Ended, Part, Record, Shown};
use crate::store::PLAN;

/// A hunt, as far as its parts came back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Together {
    pub asked: Asked,
    /// All that was found, the smallest first, each with its workload file.
    pub found: Vec<(Shown, PathBuf)>,
    /// How many runs refuted nothing, of parts that searched for the whole time.
    pub runs: usize,
    pub coverage: Coverage,
    /// Parts that were cut short.
    pub cut_short: Vec<Part>,
    /// Parts of which nothing came back.
    pub missing: Vec<Part>,
}

impl Together {
    /// The smallest case of each distinct failure, with the seeds of the others as its duplicates.
    pub fn distinct(&self) -> Vec<(Shown, PathBuf)> {
        let mut distinct: Vec<(Shown, PathBuf)> = Vec::new();
        for (shown, file) in &self.found {
            match distinct.iter_mut().find(|(known, _)| known.signature == shown.signature) {
                Some((known, _)) => {
                    known.duplicates.extend(shown.duplicates.iter().chain([&shown.seed]))
                }
                None => distinct.push((shown.clone(), file.clone())),
            }
        }
        distinct
    }
}

/// The hunts with a part somewhere below these folders. Links are not followed.
///
/// # Errors
/// If a folder or a record cannot be read.
pub fn collect(folders: &[PathBuf]) -> io::Result<Vec<Together>> {
    let mut hunts: BTreeMap<Asked, Vec<(Record, PathBuf)>> = BTreeMap::new();
    let mut seen = BTreeSet::new();
    for folder in folders {
        for (record, folder) in records(&folder.canonicalize()?)? {
            if seen.insert(folder.clone()) {
                hunts.entry(record.asked.clone()).or_default().push((record, folder));
            }
        }
    }
    Ok(hunts.into_iter().map(|(asked, records)| together(asked, &records)).collect())
}

/// Of a run nothing is looked at: no hunt keeps its results in one.
fn records(folder: &Path) -> io::Result<Vec<(Record, PathBuf)>> {
    let named =
        |error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", folder.display()));
    let record = Record::read(folder).map_err(named)?;
    let mut records: Vec<_> =
        record.map(|record| (record, folder.to_path_buf())).into_iter().collect();
    for entry in std::fs::read_dir(folder).map_err(named)? {
        let entry = entry.map_err(named)?;
        if entry.file_type().map_err(named)?.is_dir() && !folder.join(PLAN).is_file() {
            records.extend(self::records(&entry.path())?);
        }
    }
    Ok(records)
}

fn together(asked: Asked, records: &[(Record, PathBuf)]) -> Together {
    let (mut found, mut runs, mut coverage) = (Vec::new(), 0, Coverage::default());
    let (mut cut_short, mut missing) = (Vec::new(), Vec::new());
    for number in 1..=asked.parts {
        // One may have been made again.
        let tries: Vec<_> = records.iter().filter(|(record, _)| record.part == number).collect();
        tries.iter().for_each(|(record, _)| coverage.merge(&record.coverage));
        let shown = tries.iter().flat_map(|(record, folder)| {
            let findings = record.findings().into_iter().enumerate();
            findings.map(|(position, shown)| (shown.clone(), record::found(folder, position)))
        });
        let shown: Vec<_> = shown.collect();
        let nothing = tries.iter().filter_map(|(record, _)| match record.ended {
            Ended::Nothing { runs } => Some(runs),
            _ => None,
        });
        let part = Part { number, of: asked.parts };
        match nothing.max() {
            _ if !shown.is_empty() => found.extend(shown),
            Some(its_runs) => runs += its_runs,
            None if tries.is_empty() => missing.push(part),
            None => cut_short.push(part),
        }
    }
    found.sort();
    Together { asked, found, runs, coverage, cut_short, missing }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn parts_are_put_together_and_the_missing_are_named() {
        let folder = tempfile::tempdir().unwrap();
        // As the releases stored them.
        let asked = json!({
            "workload": "hunt", "target": "etcd", "set": [], "length": "1m", "seed": 1, "parts": 6,
        });
        let found = |faults: usize| {
            json!({ "found": {
                "faults": faults, "nodes": 3, "length": "1m", "clients": 1, "keys": 1, "seed": 7,
                "witness": "",
            } })
        };
        for (name, part, ended) in [
            ("a/hunt/1-of-6", 1, found(3)),
            ("b/hunt/2-of-6", 2, found(2)),
            ("b/hunt/3-of-6", 3, json!("cut-short")),
            ("c/hunt/3-of-6", 3, json!({ "nothing": { "runs": 5 } })),
            ("c/hunt/5-of-6", 5, json!("cut-short")),
        ] {
            let folder = folder.path().join(name);
            std::fs::create_dir_all(&folder).unwrap();
            let record = json!({ "asked": asked, "part": part, "ended": ended });
            std::fs::write(folder.join("hunt.json"), record.to_string()).unwrap();
        }
        // A folder that is named twice counts once.
        let folders = [folder.path().to_path_buf(), folder.path().join("a")];
        let [hunt] = &collect(&folders).unwrap()[..] else { panic!("one hunt") };
        let faults: Vec<usize> = hunt.found.iter().map(|(shown, _)| shown.faults).collect();
        assert_eq!((faults, hunt.runs), (vec![2, 3], 5));
        let [(smallest, file)] = &hunt.distinct()[..] else { panic!("one finding") };
        assert_eq!((smallest.faults, smallest.duplicates.len()), (2, 1));
        assert!(file.ends_with("2-of-6/found.yaml"), "{file:?}");
        let numbers = |parts: &[Part]| parts.iter().map(|part| part.number).collect::<Vec<_>>();
        assert_eq!((numbers(&hunt.cut_short), numbers(&hunt.missing)), (vec![5], vec![4, 6]));
    }
}
