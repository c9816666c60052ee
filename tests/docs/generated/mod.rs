//! Keeps the generated sections of the manual current. `make docs UPDATE_DOCS=1` rewrites them.
//!
//! A section lies between the lines `<!-- generated: SOURCE -->` and `<!-- end -->`. [`generate`] lists the sources.

mod cookbook;
mod fields;
pub mod program;
mod reference;
pub mod samples;

use std::fs;

use crate::project::Project;
use crate::{PROJECT, assert_none};

const END: &str = "<!-- end -->";

fn generate(source: &str) -> String {
    match source.split(' ').collect::<Vec<_>>()[..] {
        ["commands"] => reference::commands(),
        ["list", what] => reference::list(what),
        ["support"] => reference::support(),
        ["settings"] => reference::settings(),
        ["fields", schema] => fields::tables(&serde_json::from_str(&read(schema)).unwrap()),
        ["cookbook"] => cookbook::questions(),
        ["summary", run, outcome, ref flags @ ..] => samples::summary(run, outcome, flags),
        _ => panic!("unknown source of a generated section: {source}"),
    }
}

fn read(path: &str) -> String {
    fs::read_to_string(PROJECT.root.join(path)).expect(path)
}

fn fenced(language: &str, text: &str) -> String {
    let lines = Vec::from_iter(text.trim_end().lines().map(str::trim_end));
    format!("```{language}\n{}\n```\n", lines.join("\n"))
}

/// A row of a table. Outside code, `<` is escaped so that it opens no HTML tag.
fn row(cells: &[impl AsRef<str>]) -> String {
    let escaped = cells.iter().map(|cell| {
        let parts = cell.as_ref().split('`').enumerate();
        let parts =
            parts.map(|(at, it)| if at % 2 == 0 { it.replace('<', "&lt;") } else { it.into() });
        Vec::from_iter(parts).join("`").replace('|', "\\|").replace('\n', " ")
    });
    format!("| {} |\n", Vec::from_iter(escaped).join(" | "))
}

fn header(cells: &[&str]) -> String {
    row(cells) + &row(&vec!["---"; cells.len()])
}

fn source(line: &str) -> Option<&str> {
    line.trim_end().strip_prefix("<!-- generated: ")?.strip_suffix(" -->")
}

fn regenerated(page: &str, generate: fn(&str) -> String) -> String {
    let mut text = String::new();
    let mut lines = page.split_inclusive('\n');
    while let Some(line) = lines.next() {
        text += line;
        if let Some(name) = source(line) {
            let marker = lines.find(|it| it.trim_end() == END || source(it).is_some());
            assert!(marker.map(str::trim_end) == Some(END), "the section `{name}` has no end");
            text += &format!("\n{}\n\n{END}\n", generate(name).trim());
        }
    }
    text
}

/// The first outdated line of each page. With `update`, the pages are rewritten instead.
fn outdated(project: &Project, generate: fn(&str) -> String, update: bool) -> Vec<String> {
    let mut problems = Vec::new();
    for path in project.pages.keys() {
        let file = project.root.join(path);
        let old = fs::read_to_string(&file).unwrap();
        let new = regenerated(&old, generate);
        if new != old && update {
            fs::write(file, new).unwrap();
        } else if new != old {
            let same = old.lines().zip(new.lines()).take_while(|(old, new)| old == new).count();
            let (path, line) = (path.display(), same + 1);
            let expected = new.lines().nth(same).unwrap_or_default();
            problems.push(format!(
                "{path}:{line}: expected {expected:?}; run `make docs UPDATE_DOCS=1`"
            ));
        }
    }
    problems
}

#[test]
fn sections_are_current() {
    let update = std::env::var("UPDATE_DOCS").is_ok_and(|it| it == "1");
    assert_none(&outdated(&PROJECT, generate, update));
}

#[test]
fn the_results_are_what_their_data_file_renders() {
    const PAGE: &str = "docs/results.md";
    let readme = splitbrain_campaign::matrix::report::Readme::open(&PROJECT.root.join(PAGE));
    let (page, rendered) = (read(PAGE), readme.unwrap().rendered().unwrap());
    let difference = page.lines().zip(rendered.lines()).find(|(it, expected)| it != expected);
    assert!(page == rendered, "{PAGE} differs from docs/results.matrix.json: {difference:#?}");
}

#[test]
fn an_outdated_section_is_reported_until_it_is_updated() {
    let page = "before\n<!-- generated: new -->\n\nold\n\n<!-- end -->\nafter";
    let (project, directory) = Project::example(&[("a.md", page)]);
    let check = |update| outdated(&project, str::to_uppercase, update);
    assert_eq!(check(false), ["a.md:4: expected \"NEW\"; run `make docs UPDATE_DOCS=1`"]);
    assert_none(&check(true));
    assert_none(&check(false));
    let updated = fs::read_to_string(directory.path().join("a.md")).unwrap();
    assert_eq!(updated, page.replace("old", "NEW"));
}

#[test]
#[should_panic(expected = "`a` has no end")]
fn a_section_without_an_end_does_not_delete_the_text_after_it() {
    regenerated(
        "<!-- generated: a -->\ntext\n<!-- generated: b -->\n<!-- end -->\n",
        str::to_string,
    );
}

#[test]
fn cells_are_escaped() {
    assert_eq!(row(&["`a<1|2`", "<b>"]), "| `a<1\\|2` | &lt;b> |\n");
}
