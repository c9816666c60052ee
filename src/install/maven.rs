//! Folders with the jars of Maven's artifacts and of all that they depend on.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use splitbrain_spec::MavenArtifacts;
use splitbrain_spec::cluster::versions::Version;

use super::Error;
use super::checksum::{check, sha256};
use super::work::Work;

/// What copies the jars; a version of it too, so that the same happens everywhere.
const COPY: &str = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies";

/// Fills a folder in that of the work; where it is then.
pub fn fetch(work: &Work, wanted: &MavenArtifacts) -> Result<PathBuf, Error> {
    let jars = copy(work, &wanted.dependencies, &wanted.managed)?;
    let found = checksum(&jars).map_err(|error| Error::file(&jars, error))?;
    check(&wanted.dependencies.join(", "), &found, &wanted.checksum)?;
    Ok(jars)
}

/// Returns a directory with the jars of the artifacts and of their dependencies.
pub fn copy(work: &Work, dependencies: &[String], managed: &[String]) -> Result<PathBuf, Error> {
    work.write("pom.xml", &pom(dependencies, managed))?;
    let options = ["--batch-mode", "-DoutputDirectory=jars", "-DincludeScope=runtime"];
    work.run("mvn", &[&options[..], &[COPY]].concat())?;
    Ok(work.folder().join("jars"))
}

/// Maven has no command that lists versions. To resolve a parent's version range it downloads the list,
/// through the user's mirrors and without a plugin. No version matches, so it downloads nothing else.
pub fn versions(work: &Work, package: &str) -> Result<Vec<Version>, Error> {
    let (group, artifact) = package.split_once(':').unwrap_or_default();
    let project = format!(
        "<project><modelVersion>4.0.0</modelVersion>\n\
         <parent><groupId>{group}</groupId><artifactId>{artifact}</artifactId>\
         <version>(0,0.0.0.1)</version><relativePath/></parent>\n\
         <artifactId>tool</artifactId><version>1</version></project>\n"
    );
    work.write("pom.xml", &project)?;
    let resolved = work.run("mvn", &["--batch-mode", "-Dmaven.repo.local=repository", "validate"]);
    let directory = work.folder().join("repository").join(group.replace('.', "/")).join(artifact);
    let files = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let metadata: String = files.flat_map(|file| std::fs::read_to_string(file.path())).collect();
    let version = |rest: &str| Version::parse(rest.split_once("</version>")?.0);
    let versions = Vec::from_iter(metadata.split("<version>").filter_map(version));
    if versions.is_empty() {
        resolved?;
    }
    Ok(versions)
}

/// A project that has the wanted dependencies and does nothing.
fn pom(dependencies: &[String], managed: &[String]) -> String {
    let list = |artifacts: &[String]| {
        let mut text = String::new();
        for artifact in artifacts {
            let mut parts = artifact.split(':');
            let mut part = || parts.next().unwrap_or_default();
            writeln!(
                text,
                "<dependency><groupId>{}</groupId><artifactId>{}</artifactId>\
                 <version>{}</version></dependency>",
                part(),
                part(),
                part()
            )
            .expect("writing to a string does not fail");
        }
        format!("<dependencies>\n{text}</dependencies>\n")
    };
    format!(
        "<project xmlns=\"http://maven.apache.org/POM/4.0.0\">\n\
         <modelVersion>4.0.0</modelVersion>\n\
         <groupId>splitbrain</groupId><artifactId>tool</artifactId><version>1</version>\n\
         <dependencyManagement>\n{}</dependencyManagement>\n{}</project>\n",
        list(managed),
        list(dependencies)
    )
}

/// The checksum of a folder of files: that of the lines which `sha256sum *` prints.
fn checksum(folder: &Path) -> std::io::Result<String> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(folder)? {
        files.push(entry?.file_name());
    }
    files.sort();
    let mut lines = String::new();
    for name in files {
        let sum = sha256(&std::fs::read(folder.join(&name))?);
        lines += &format!("{sum}  {}\n", name.to_string_lossy());
    }
    Ok(format!("sha256:{}", sha256(lines.as_bytes())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_project_with_managed_versions() {
        let dependencies = ["org.a:store:1.0".into(), "org.a:rest:2.0-hadoop3".into()];
        let text = pom(&dependencies, &["org.b:common:3.3.6".into()]);
        let managed = "<dependencyManagement>\n<dependencies>\n<dependency><groupId>org.b</groupId>\
                       <artifactId>common</artifactId><version>3.3.6</version></dependency>\n";
        assert!(text.contains(managed), "{text}");
        let rest = "<artifactId>rest</artifactId><version>2.0-hadoop3</version></dependency>\n\
                    </dependencies>\n</project>\n";
        assert!(text.ends_with(rest), "{text}");
    }

    /// `printf a > b.jar; printf b > a.jar; sha256sum * | sha256sum`
    #[test]
    fn the_checksum_is_that_of_sha256sum() {
        let folder = tempfile::tempdir().expect("a folder");
        std::fs::write(folder.path().join("b.jar"), "a").expect("written");
        std::fs::write(folder.path().join("a.jar"), "b").expect("written");
        let found = checksum(folder.path()).expect("readable");
        assert_eq!(
            found,
            "sha256:60dc406980fe3d9d760a884c0524fb6f247f20e09a29814a6e5668ccb52b08ba"
        );
    }
}
