//! Checks the references to pages: from other pages, from the index and from code.

use std::path::{Path, PathBuf};

use crate::project::Project;

const INDEX: &str = "docs/README.md";
const CONTRIBUTOR_PAGES: [&str; 2] = ["CONTRIBUTING.md", "docs/inside.md"];

/// The file that a link in `page` leads to, relative to the root. The error says what is missing.
fn resolve(project: &Project, page: &Path, link: &str) -> Result<PathBuf, &'static str> {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let page = project.root.join(page);
    let path = if file.is_empty() { page } else { page.with_file_name(file) };
    let path = path.canonicalize().map_err(|_| "no such file")?;
    let path = path.strip_prefix(&project.root).map_err(|_| "outside the project")?;
    // GitHub shows the README of a directory.
    let shown = project.pages.get(path).or_else(|| project.pages.get(&path.join("README.md")));
    match shown {
        Some(page) if !anchor.is_empty() && !page.anchors.contains(anchor) => Err("no such anchor"),
        _ => Ok(path.into()),
    }
}

/// The relative links for which `problem` returns a message. It gets the page and the link.
fn check_links(
    project: &Project,
    problem: impl Fn(&Path, &str) -> Option<&'static str>,
) -> Vec<String> {
    let mut problems = Vec::new();
    for (path, page) in &project.pages {
        // A colon ends the scheme of an absolute URL.
        for (line, link) in page.links.iter().filter(|(_, link)| !link.contains(':')) {
            if let Some(problem) = problem(path, link) {
                problems.push(format!("{}:{line}: {link}: {problem}", path.display()));
            }
        }
    }
    problems
}

pub fn broken_links(project: &Project) -> Vec<String> {
    check_links(project, |page, link| resolve(project, page, link).err())
}

/// Users should not have to read source code to learn a rule or a format.
pub fn links_into_rust(project: &Project) -> Vec<String> {
    check_links(project, |page, link| {
        let is_for_users = CONTRIBUTOR_PAGES.iter().all(|it| page != Path::new(it));
        let is_rust = resolve(project, page, link).ok()?.extension()? == "rs";
        (is_for_users && is_rust).then_some("a Rust file; put the facts on the page")
    })
}

pub fn unlisted_pages(project: &Project) -> Vec<String> {
    let index = Path::new(INDEX);
    let links = project.pages.get(index).into_iter().flat_map(|page| &page.links);
    let listed = Vec::from_iter(links.filter_map(|(_, link)| resolve(project, index, link).ok()));
    let pages = project.pages.keys().filter(|path| path.starts_with("docs") && *path != index);
    let unlisted = pages.filter(|path| !listed.contains(path));
    unlisted.map(|path| format!("{INDEX} does not list {}", path.display())).collect()
}

/// Each `docs/NAME.md` or `docs/NAME.md#ANCHOR` outside Markdown that does not exist.
pub fn broken_mentions(project: &Project) -> Vec<String> {
    let mut problems = Vec::new();
    for (path, text) in &project.sources {
        let lines = (1..).zip(text.lines()).filter(|(_, line)| line.contains("docs/"));
        for (number, line) in lines {
            for mention in mentions(line) {
                if let Err(problem) = resolve(project, Path::new("README.md"), mention) {
                    problems.push(format!("{}:{number}: {mention}: {problem}", path.display()));
                }
            }
        }
    }
    problems
}

fn mentions(line: &str) -> impl Iterator<Item = &str> {
    // A URL is one word, so the pages of other projects are left out.
    let words = line.split(|it: char| !it.is_alphanumeric() && !"/._-#".contains(it));
    let words = words.map(|word| word.trim_matches(['.', '/']));
    words.filter(|it| it.starts_with("docs/") && (it.ends_with(".md") || it.contains(".md#")))
}

#[test]
fn broken_links_and_anchors_are_reported() {
    let good = "# Top\n[a](docs/a.md#one) [b](#top) [c](docs/) [d](https://example.com/x.md)";
    let bad = "# One\n[a](b.md)\n[b](../README.md#one) [c](#top) [d](../..)";
    let (project, _directory) = Project::example(&[("README.md", good), ("docs/a.md", bad)]);
    let problems = [
        "docs/a.md:2: b.md: no such file",
        "docs/a.md:3: ../README.md#one: no such anchor",
        "docs/a.md:3: #top: no such anchor",
        "docs/a.md:3: ../..: outside the project",
    ];
    assert_eq!(broken_links(&project), problems);
}

#[test]
fn only_pages_for_contributors_may_link_into_rust_files() {
    let page = "[a](../a.rs#L1) [b](https://rustup.rs) [c](inside.md)";
    let files = [("a.rs", ""), ("docs/a.md", page), ("docs/inside.md", page)];
    let (project, _directory) = Project::example(&files);
    let problem = "docs/a.md:1: ../a.rs#L1: a Rust file; put the facts on the page";
    assert_eq!(links_into_rust(&project), [problem]);
}

#[test]
fn a_page_that_the_index_lacks_is_reported() {
    let files = [(INDEX, "[a](a.md)"), ("docs/a.md", ""), ("docs/b.md", ""), ("c.md", "")];
    let (project, _directory) = Project::example(&files);
    assert_eq!(unlisted_pages(&project), ["docs/README.md does not list docs/b.md"]);
}

#[test]
fn a_missing_page_in_a_comment_is_reported() {
    let script = "# See docs/a.md#one, https://example.com/docs/c.md and docs/b.md.\n\
                  cat ../docs/a.md # (docs/a.md#two)";
    let (project, _directory) = Project::example(&[("docs/a.md", "# One"), ("bin/run", script)]);
    let problems =
        ["bin/run:1: docs/b.md: no such file", "bin/run:2: docs/a.md#two: no such anchor"];
    assert_eq!(broken_mentions(&project), problems);
}
