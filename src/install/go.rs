//! Programs that are built from Go modules.
//!
//! `go install MODULE@VERSION` refuses modules that replace others, so the module is built as a
//! dependency of one of our own, which takes over what the module says of its dependencies: the
//! versions, their checksums, and what it replaces and excludes.

use std::fmt::Write;
use std::path::PathBuf;
use std::process::Command;

use serde::Deserialize;
use splitbrain_spec::GoModule;
use splitbrain_spec::cluster::versions;

use super::Error;
use super::checksum::check;
use super::work::Work;

/// The first version of Go that fetches the version which a module asks for.
const OLDEST: (u32, u32) = (1, 21);

/// What `go mod download -json` says.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Download {
    error: String,
    dir: PathBuf,
    sum: String,
    go_mod_sum: String,
}

/// What `go mod edit -json` says of a module.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct GoMod {
    go: String,
    exclude: Option<Vec<Version>>,
    replace: Option<Vec<Replace>>,
}

/// A module, at one version or at all.
#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
struct Version {
    path: String,
    version: String,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Replace {
    old: Version,
    new: Version,
}

/// Builds the program in the folder of the work; where it is then.
pub fn build(work: &Work, wanted: &GoModule) -> Result<PathBuf, Error> {
    refuse_old_toolchain(&go(work, &["env", "GOVERSION"])?)?;
    let name = format!("{}@{}", wanted.module, wanted.version);
    let downloaded = download(work, &name)?;
    check(&name, &downloaded.sum, &wanted.checksum)?;
    let its_mod = downloaded.dir.join("go.mod");
    let its_mod: GoMod = json(&go(work, &["mod", "edit", "-json", &its_mod.to_string_lossy()])?)?;
    let its_sums = downloaded.dir.join("go.sum");
    let its_sums =
        std::fs::read_to_string(&its_sums).map_err(|error| Error::file(&its_sums, error))?;
    work.write("go.mod", &go_mod(wanted, &its_mod))?;
    work.write("go.sum", &go_sum(wanted, &downloaded, &its_sums))?;
    let package = match &wanted.main {
        Some(main) => {
            work.write("main.go", main)?;
            "."
        }
        None => &wanted.package,
    };
    let words = [
        "build",
        "-mod=mod",
        "-trimpath",
        // Without what a debugger needs, a program is built a tenth sooner.
        "-gcflags=all=-dwarf=false",
        "-ldflags=-w",
        "-o",
        "program",
        package,
    ];
    go(work, &words)?;
    Ok(work.folder().join("program"))
}

/// Lets `go` fetch the toolchain that a module requires, as Go does by default. Some distributions turn
/// that off (<https://go.dev/doc/toolchain>).
fn go(work: &Work, arguments: &[&str]) -> Result<String, Error> {
    let toolchain = std::env::var_os("GOTOOLCHAIN").unwrap_or("auto".into());
    work.run_command(Command::new("go").args(arguments).env("GOTOOLCHAIN", toolchain))
}

/// `name` is `MODULE@VERSION`.
fn download(work: &Work, name: &str) -> Result<Download, Error> {
    let downloaded: Download = json(&go(work, &["mod", "download", "-json", name])?)?;
    if downloaded.error.is_empty() { Ok(downloaded) } else { Err(Error::Refused(downloaded.error)) }
}

/// The checksum of `MODULE@VERSION`, which `go` verifies against its checksum database.
pub fn checksum(work: &Work, name: &str) -> Result<String, Error> {
    Ok(download(work, name)?.sum)
}

pub fn versions(work: &Work, module: &str) -> Result<Vec<versions::Version>, Error> {
    let listed = go(work, &["list", "-m", "-versions", module])?;
    Ok(listed.split_whitespace().skip(1).filter_map(versions::Version::parse).collect())
}

fn json<T: for<'a> Deserialize<'a>>(text: &str) -> Result<T, Error> {
    serde_json::from_str(text).map_err(|error| {
        Error::Refused(format!("cannot parse the output of `go` ({error}): {}", text.trim()))
    })
}

/// `version` is like `go1.26.8`.
fn refuse_old_toolchain(version: &str) -> Result<(), Error> {
    let mut numbers = version.trim().trim_start_matches("go").split('.').map(str::parse::<u32>);
    match (numbers.next(), numbers.next()) {
        (Some(Ok(major)), Some(Ok(minor))) if (major, minor) < OLDEST => {
            Err(Error::Refused(format!(
                "{} is too old: install Go {}.{} or later (https://go.dev/dl)",
                version.trim(),
                OLDEST.0,
                OLDEST.1
            )))
        }
        _ => Ok(()),
    }
}

/// The `go.mod` of a module that does nothing but use the wanted one. What that replaces by a
/// folder of its own repository is not in the module; then the published version counts.
fn go_mod(wanted: &GoModule, its: &GoMod) -> String {
    let mut text = format!(
        "module splitbrain/tool\n\ngo {}\n\nrequire {} {}\n",
        its.go, wanted.module, wanted.version
    );
    for Version { path, version } in its.exclude.iter().flatten() {
        writeln!(text, "exclude {path} {version}").expect("writing to a string does not fail");
    }
    let published = |replace: &&Replace| !replace.new.version.is_empty();
    for Replace { old, new } in its.replace.iter().flatten().filter(published) {
        let old = format!("{} {}", old.path, old.version);
        writeln!(text, "replace {} => {} {}", old.trim(), new.path, new.version)
            .expect("writing to a string does not fail");
    }
    text
}

/// The checksums of everything that the module uses, and its own.
fn go_sum(wanted: &GoModule, downloaded: &Download, its: &str) -> String {
    let (module, version) = (&wanted.module, &wanted.version);
    let Download { sum, go_mod_sum, .. } = downloaded;
    format!("{its}{module} {version} {sum}\n{module} {version}/go.mod {go_mod_sum}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wanted() -> GoModule {
        GoModule {
            module: "a.org/store".into(),
            version: "v1.2.3".into(),
            package: "a.org/store/cmd".into(),
            checksum: "h1:own".into(),
            main: None,
        }
    }

    #[test]
    fn what_the_module_says_of_others_is_taken_over() {
        let its = r#"{ "Module": { "Path": "a.org/store" }, "Go": "1.24.0",
            "Require": [{ "Path": "b.org/b", "Version": "v1.0.0" }],
            "Exclude": [{ "Path": "c.org/c", "Version": "v1.1.5" }],
            "Replace": [
                { "Old": { "Path": "a.org/store/api" }, "New": { "Path": "./api" } },
                { "Old": { "Path": "d.org/d" }, "New": { "Path": "e.org/d", "Version": "v0.5.1" } },
                { "Old": { "Path": "f.org/f", "Version": "v1.0.0" },
                  "New": { "Path": "f.org/f", "Version": "v1.0.1" } }] }"#;
        let text = go_mod(&wanted(), &json(its).expect("it is what go prints"));
        assert_eq!(
            text,
            "module splitbrain/tool\n\ngo 1.24.0\n\nrequire a.org/store v1.2.3\n\
             exclude c.org/c v1.1.5\n\
             replace d.org/d => e.org/d v0.5.1\n\
             replace f.org/f v1.0.0 => f.org/f v1.0.1\n"
        );
        let nothing =
            go_mod(&wanted(), &json(r#"{ "Go": "1.22", "Replace": null }"#).expect("too"));
        assert!(nothing.ends_with("require a.org/store v1.2.3\n"), "{nothing}");
    }

    #[test]
    fn its_own_checksums_are_added() {
        let downloaded =
            Download { sum: "h1:own".into(), go_mod_sum: "h1:mod".into(), ..Download::default() };
        assert_eq!(
            go_sum(&wanted(), &downloaded, "b.org/b v1.0.0 h1:b\n"),
            "b.org/b v1.0.0 h1:b\na.org/store v1.2.3 h1:own\na.org/store v1.2.3/go.mod h1:mod\n"
        );
    }

    #[test]
    fn a_toolchain_that_cannot_fetch_another_is_refused() {
        for (version, fits) in
            [("go1.19.8\n", false), ("go1.21.0", true), ("go1.26.8", true), ("devel +abc", true)]
        {
            assert_eq!(refuse_old_toolchain(version).is_ok(), fits, "{version}");
        }
    }
}
