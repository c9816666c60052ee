//! Compares named texts with a file in `recordings/`.
//!
//! In the file, `=== NAME` starts a text. Most texts repeat long parts of earlier ones, which are stored
//! as `@@ COUNT lines from line FIRST of NAME`.

use std::collections::HashMap;
use std::fmt::Write;
use std::path::Path;
use std::{env, fs};

const UPDATE: &str = "SPLITBRAIN_RECORD";
/// The shortest repetition that is stored as a reference, in lines.
const SHORTEST_REFERENCE: usize = 6;
/// The most differences that a failure shows.
const SHOWN: usize = 5;

/// A name and its text. `None` if this build lacks a driver that the text requires.
pub type Case = (String, Option<String>);
type Text<'a> = (&'a str, Vec<&'a str>);

/// Fails unless `recordings/FILE` has exactly these cases. Rewrites it if `SPLITBRAIN_RECORD` is set.
pub fn check(file: &str, cases: &[Case]) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/compat/recordings").join(file);
    if env::var_os(UPDATE).is_some() {
        let texts = cases.iter().map(|(name, text)| {
            let text = text.as_ref().expect("recording requires `--all-features`");
            (name.as_str(), text.lines().collect())
        });
        fs::write(&path, encode(&texts.collect::<Vec<_>>())).unwrap();
    }
    let stored = fs::read_to_string(&path).unwrap();
    let mut recorded: HashMap<_, _> = decode(&stored).into_iter().collect();
    let mut differences = Vec::new();
    for (name, text) in cases {
        match (recorded.remove(name.as_str()), text) {
            (None, _) => differences.push(format!("=== {name}\nis not recorded\n")),
            (Some(_), None) => println!("skipped without its driver: {name}"),
            (Some(old), Some(new)) => {
                let lines = diff(&old, &new.lines().collect::<Vec<_>>());
                differences.extend((!lines.is_empty()).then(|| format!("=== {name}\n{lines}")));
            }
        }
    }
    differences.extend(recorded.keys().map(|name| format!("=== {name}\nno longer exists\n")));
    assert!(
        differences.is_empty(),
        "{} texts differ from {} (- recorded, + now). If that is intended, run this test with \
         {UPDATE}=1.\n{}",
        differences.len(),
        path.display(),
        differences[..differences.len().min(SHOWN)].concat()
    );
}

fn encode(texts: &[Text]) -> String {
    let mut file = String::new();
    // Where each sequence of lines occurs: the indices of the text and of the line.
    let mut seen: HashMap<&[&str], Vec<(usize, usize)>> = HashMap::new();
    for (index, (name, lines)) in texts.iter().enumerate() {
        writeln!(file, "=== {name}").unwrap();
        let mut rest = &lines[..];
        while let [line, ..] = rest {
            assert!(!line.starts_with("=== ") && !line.starts_with("@@ "), "{name}: {line}");
            let places = rest.get(..SHORTEST_REFERENCE).and_then(|start| seen.get(start));
            let matches = places.into_iter().flatten().rev().map(|&(text, first)| {
                let (source, earlier) = &texts[text];
                let same = earlier[first..].iter().zip(rest).take_while(|(old, new)| old == new);
                (same.count(), first + 1, source)
            });
            let longest = matches.max_by_key(|(count, ..)| *count);
            match longest {
                Some((count, first, source)) => {
                    writeln!(file, "@@ {count} lines from line {first} of {source}").unwrap();
                }
                None => writeln!(file, "{line}").unwrap(),
            }
            rest = &rest[longest.map_or(1, |(count, ..)| count)..];
        }
        for (first, window) in lines.windows(SHORTEST_REFERENCE).enumerate() {
            seen.entry(window).or_default().push((index, first));
        }
    }
    file
}

fn decode(file: &str) -> Vec<Text<'_>> {
    let mut texts: Vec<Text> = Vec::new();
    for line in file.lines() {
        if let Some(name) = line.strip_prefix("=== ") {
            texts.push((name, Vec::new()));
            continue;
        }
        let lines = match line.splitn(8, ' ').collect::<Vec<_>>()[..] {
            ["@@", count, "lines", "from", "line", first, "of", source] => {
                let (_, earlier) = texts.iter().find(|(name, _)| *name == source).expect(line);
                earlier[first.parse::<usize>().unwrap() - 1..][..count.parse().unwrap()].to_vec()
            }
            _ => vec![line],
        };
        texts.last_mut().expect("the file starts with a name").1.extend(lines);
    }
    texts
}

/// The lines that are not in the longest common subsequence, with their numbers.
fn diff(old: &[&str], new: &[&str]) -> String {
    let mut text = String::new();
    if old == new {
        return text;
    }
    let mut common = vec![vec![0; new.len() + 1]; old.len() + 1];
    for i in (0..old.len()).rev() {
        for j in (0..new.len()).rev() {
            common[i][j] = match old[i] == new[j] {
                true => common[i + 1][j + 1] + 1,
                false => common[i + 1][j].max(common[i][j + 1]),
            };
        }
    }
    let (mut i, mut j) = (0, 0);
    while i < old.len() || j < new.len() {
        if old.get(i) == new.get(j) {
            (i, j) = (i + 1, j + 1);
        } else if j == new.len() || (i < old.len() && common[i + 1][j] >= common[i][j + 1]) {
            writeln!(text, "{:4} - {}", i + 1, old[i]).unwrap();
            i += 1;
        } else {
            writeln!(text, "{:4} + {}", j + 1, new[j]).unwrap();
            j += 1;
        }
    }
    text
}

#[test]
fn repeated_lines_are_stored_once() {
    let words = |text: &'static str| text.split(' ').collect::<Vec<_>>();
    let texts = [("one text", words("a b c d e f g h")), ("another", words("x b c d e f g y"))];
    let file = encode(&texts);
    assert!(file.ends_with("=== another\nx\n@@ 6 lines from line 2 of one text\ny\n"), "{file}");
    assert_eq!(decode(&file), texts);
}

#[test]
fn a_difference_shows_only_the_changed_lines() {
    let lines = diff(&["a", "b", "c"], &["a", "x", "c", "d"]);
    assert_eq!(lines, "   2 - b\n   2 + x\n   4 + d\n");
}
