//! Checks the documentation: its links, its index, its command lines and its generated sections.

mod commands;
mod generated;
#[path = "../shared/hermetic.rs"]
mod hermetic;
mod links;
mod markdown;
mod project;
mod screens;
#[path = "../shared/mod.rs"]
#[expect(dead_code, reason = "nothing here is retried")]
mod shared;
mod shell;

use std::path::Path;
use std::sync::LazyLock;

use project::Project;

/// Cargo also sets the variable at run time, which lets a built test check another checkout.
static PROJECT: LazyLock<Project> = LazyLock::new(|| {
    let root = std::env::var("CARGO_MANIFEST_DIR");
    Project::read(Path::new(root.as_deref().unwrap_or(env!("CARGO_MANIFEST_DIR"))))
});

#[track_caller]
fn assert_none(problems: &[String]) {
    assert!(problems.is_empty(), "{} problems:\n{}", problems.len(), problems.join("\n"));
}

#[test]
fn relative_links_and_anchors_resolve() {
    assert_none(&links::broken_links(&PROJECT));
}

#[test]
fn user_pages_do_not_link_into_rust_files() {
    assert_none(&links::links_into_rust(&PROJECT));
}

#[test]
fn the_index_lists_every_page() {
    assert_none(&links::unlisted_pages(&PROJECT));
}

#[test]
fn pages_named_in_code_exist() {
    assert_none(&links::broken_mentions(&PROJECT));
}

#[test]
fn documented_command_lines_parse() {
    assert_none(&commands::rejected(&PROJECT));
}

#[test]
fn the_checks_see_the_manual() {
    let readme = &PROJECT.pages[Path::new("README.md")];
    assert!(!readme.links.is_empty() && !commands::documented(readme).is_empty());
    assert!(PROJECT.pages.contains_key(Path::new("targets/etcd/README.md")));
    assert!(PROJECT.sources.contains_key(Path::new("src/main.rs")));
}
