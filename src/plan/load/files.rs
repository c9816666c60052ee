//! Finds a workload or target by its built-in name or its path.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use splitbrain_spec::built_in::is_listed;
use splitbrain_support::document::encoding::{Unreadable, decode};
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::{Place, Source};
use splitbrain_support::names::{advice, hint, listed, misspelt};

use super::kinds::Kind;
use crate::cluster::compose;
use crate::registry::Registry;
use crate::yaml::fields::Reader;

/// A workload or target that was found.
#[derive(Clone)]
pub struct Found {
    pub name: String,
    /// What it is; `None`: a file, whose fields have to say.
    pub kind: Option<Kind>,
    /// Where the file is; `None` if it is built in.
    pub folder: Option<PathBuf>,
    pub source: Arc<Source>,
}

/// Finds what is built in under that name, else reads the file of that path, else finds what of the
/// other kind is built in. A mistake goes to the reader of the command line.
pub fn find(
    line: &Reader,
    bytes: &Range<usize>,
    written: &str,
    kind: Kind,
    registry: &Registry,
) -> Option<Found> {
    let built_in = |kind: Kind| {
        let (name, text) = kind.built_in(registry).iter().find(|(name, _)| *name == written)?;
        let source = Source::built_in(kind.as_str(), name, text);
        let name = name.rsplit('/').next().unwrap_or(name);
        Some(Found { name: name.to_string(), kind: Some(kind), folder: None, source })
    };
    if let Some(found) = built_in(kind) {
        return Some(found);
    }
    // The message omits the URL, which may have a password.
    if kind == Kind::Target && written.contains("://") {
        let accepted =
            "to test an existing cluster, remove `target` and pass the URL to `--attach`";
        line.refuse(bytes, "a URL is not a target", accepted);
        return None;
    }
    if kind == Kind::Target && compose::has_listed_files(written.as_ref()) {
        let folder = std::path::absolute(written).ok();
        let name = name_of(&Path::new(written).join(compose::DEFAULT_NAMES[0]));
        // No file stands for the project, so its errors point at the variable.
        let source = Source::new(written, compose::FILE_VARIABLE);
        return Some(Found { name, kind: None, folder, source });
    }
    let in_directory = compose::default_file(Path::new(written)).filter(|_| kind == Kind::Target);
    let path = in_directory.as_deref().unwrap_or(Path::new(written));
    let names = kind.built_in(registry).iter().map(|(name, _)| *name);
    let names: Vec<&str> = names.filter(|name| is_listed(name)).collect();
    // As a target, `causal` means the design of the reference store, and not the workload.
    let of_other_kind = || built_in(kind.other()).filter(|_| advice(written, &names).is_none());
    match std::fs::read(path) {
        Ok(bytes) => {
            let text = decode(&bytes).map_err(|error| line.note(not_utf8(written, error))).ok()?;
            let folder = std::path::absolute(path).ok();
            let folder = folder.and_then(|path| path.parent().map(Path::to_path_buf));
            let source = Source::new(path.to_string_lossy(), text);
            Some(Found { name: name_of(path), kind: None, folder, source })
        }
        Err(error) => of_other_kind().or_else(|| {
            let what = kind.as_str();
            let message = match error.kind() {
                std::io::ErrorKind::NotFound => {
                    format!("`{written}` is neither a built-in {what} nor a file")
                }
                _ => format!("cannot read the {what} `{written}`: {error}"),
            };
            line.refuse(bytes, message, accepted(path, what, &names));
            None
        }),
    }
}

/// A file in the code page of some computer.
fn not_utf8(written: &str, Unreadable { text, start }: Unreadable) -> Mistake {
    let source = Source::new(written, text);
    let end = start + char::REPLACEMENT_CHARACTER.len_utf8();
    Mistake {
        place: Place::new(&source, start..end),
        message: "the file is not valid UTF-8".into(),
        accepted: "save it as UTF-8, or convert it with `iconv -f WINDOWS-1252 -t UTF-8`".into(),
    }
}

/// The file name without its ending; for `cluster.yaml` and `compose.yaml`, the name of the directory.
fn name_of(path: &Path) -> String {
    let stem = |path: &Path| path.file_stem().map(|stem| stem.to_string_lossy().into_owned());
    let folder = || {
        let path = std::path::absolute(path).ok()?;
        Some(path.parent()?.file_name()?.to_string_lossy().into_owned())
    };
    match stem(path) {
        Some(stem) if ["cluster", "compose", "docker-compose"].contains(&&*stem) => {
            folder().unwrap_or(stem)
        }
        Some(stem) => stem,
        None => path.to_string_lossy().into_owned(),
    }
}

/// A file or a built-in name near to what was written, or else the built-in names.
fn accepted(path: &Path, kind: &str, built_in: &[&str]) -> String {
    if path.is_symlink() && !path.exists() {
        return "repair or remove this symbolic link, whose file is missing".into();
    }
    if path.is_file() {
        return "make it readable for this user".into();
    }
    let with_slashes = PathBuf::from(path.to_string_lossy().replace('\\', "/"));
    if with_slashes != path && with_slashes.exists() {
        return "use `/` instead of `\\` in paths".into();
    }
    let inside =
        path.join(if kind == Kind::Target.as_str() { "cluster.yaml" } else { "workload.yaml" });
    if let Some(file) = Some(inside).filter(|file| file.is_file()).or_else(|| similar_file(path)) {
        return format!("did you mean `{}`?", file.display());
    }
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    // An image's tag follows a colon, but a target's version an `@`.
    if let Some((target, tag)) = name.split_once(':').filter(|it| built_in.contains(&it.0)) {
        let version = tag.split('-').next().unwrap_or(tag);
        return format!("did you mean `{target}@{version}`?");
    }
    let name = name.split('@').next().unwrap_or_default();
    hint(name.trim_end_matches(".yaml").trim_end_matches(".yml"), built_in).unwrap_or_else(|| {
        let file = "the path of a YAML file (`splitbrain init` writes one)";
        match built_in {
            [] => file.to_string(),
            _ => format!("{file}, or a built-in {kind}: {}", listed(built_in)),
        }
    })
}

/// The YAML file in the same directory whose name is nearest. For a path that ends in `/`, it is a directory.
fn similar_file(path: &Path) -> Option<PathBuf> {
    let wanted = path.file_name()?.to_string_lossy().into_owned();
    let folder = match path.parent() {
        Some(parent) if parent != Path::new("") => parent,
        _ => Path::new("."),
    };
    let mut files: Vec<String> = std::fs::read_dir(folder)
        .ok()?
        .filter_map(|entry| entry.ok()?.file_name().into_string().ok())
        .filter(|name| match path.to_string_lossy().ends_with('/') {
            true => folder.join(name).is_dir(),
            false => name.ends_with(".yaml") || name.ends_with(".yml"),
        })
        .collect();
    files.sort();
    let name = misspelt(&wanted, files.iter().map(String::as_str))?;
    Some(path.with_file_name(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::registry;

    #[test]
    fn a_wrong_path_gets_the_hint_for_its_cause() {
        let root = tempfile::tempdir().unwrap();
        std::fs::create_dir_all(root.path().join("tests/sub")).unwrap();
        std::os::unix::fs::symlink("none", root.path().join("link.yaml")).unwrap();
        for (path, hint) in
            [("test/", "/tests`?"), ("link.yaml", "link"), ("tests\\sub", "use `/`")]
        {
            let given = accepted(&root.path().join(path), "workload", &["text"]);
            assert!(given.contains(hint) && !given.contains(".yaml"), "{given}");
        }
    }

    #[test]
    fn a_tag_leads_to_its_version_and_an_unreadable_file_not_to_itself() {
        let given = accepted(Path::new("postgres:16-alpine"), "target", &["postgres"]);
        assert_eq!(given, "did you mean `postgres@16`?");
        let file = tempfile::Builder::new().suffix(".yaml").tempfile().unwrap();
        assert!(accepted(file.path(), "workload", &[]).contains("readable"));
    }

    #[test]
    fn a_directory_leads_to_its_target_file() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("cluster.yaml"), "").unwrap();
        assert!(accepted(directory.path(), "target", &[]).ends_with("/cluster.yaml`?"));
        assert!(!accepted(directory.path(), "workload", &[]).contains("cluster.yaml"));
    }

    #[test]
    fn a_file_that_is_not_utf8_is_refused_where_it_begins_not_to_be() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(file.path(), b"keys: 1\n# gr\xf6\xdfe\n").expect("written");
        let line = Reader::new(&Source::new("command line", ""));
        let written = file.path().display().to_string();
        assert!(find(&line, &(0..0), &written, Kind::Workload, &registry(&[])).is_none());
        let [mistake] = &line.into_mistakes()[..] else { panic!("one mistake") };
        assert_eq!(mistake.place.source.name, written);
        assert_eq!((mistake.place.line(), mistake.place.column()), (2, 5));
    }

    #[test]
    fn a_url_leads_to_attach_and_is_not_repeated() {
        let line = Reader::new(&Source::new("command line", ""));
        let written = "/workloads/postgres://bob:hunter2@127.0.0.1/shop";
        assert!(find(&line, &(0..0), written, Kind::Target, &registry(&[])).is_none());
        let [mistake] = &line.into_mistakes()[..] else { panic!("one mistake") };
        assert!(mistake.accepted.contains("`--attach`") && !mistake.message.contains("hunter2"));
    }

    #[test]
    fn names_of_files() {
        assert_eq!(name_of(Path::new("workloads/register.yaml")), "register");
        assert_eq!(name_of(Path::new("targets/etcd/cluster.yaml")), "etcd");
    }

    #[test]
    fn a_similar_file_of_the_same_folder_is_named() {
        let folder = tempfile::tempdir().expect("a folder");
        std::fs::write(folder.path().join("register.yaml"), "").expect("written");
        let written = folder.path().join("registr.yaml");
        assert_eq!(similar_file(&written), Some(folder.path().join("register.yaml")));
        let text = accepted(&written, "workload", &["register", "single"]);
        assert!(
            text.starts_with("did you mean `/") && text.ends_with("/register.yaml`?"),
            "{text}"
        );
        let text = accepted(&folder.path().join("mine.yaml"), "workload", &["register", "single"]);
        assert!(text.ends_with("a built-in workload: register, single"), "{text}");
        assert_eq!(similar_file(&folder.path().join("zookeeper.yaml")), None);
    }
}
