//! Finds a Compose project's containers by their labels, from its name or from its file.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use splitbrain_containers::engine::Listed;

use super::Rejection;
use crate::cluster::compose::DEFAULT_NAMES;

// Docker Compose and podman-compose both set these labels.
const DIRECTORY: &str = "com.docker.compose.project.working_dir";
/// Separated by commas. Compose 1 writes them relative to the directory.
const FILES: &str = "com.docker.compose.project.config_files";

/// The name of the project that was started from a Compose file, or from one in a directory. `all` are the
/// engine's containers.
pub fn started_from(path: &Path, all: &[Listed]) -> Result<String, Rejection> {
    let shown = path.display();
    let path = fs::canonicalize(path).map_err(|error| {
        let advice = "a Compose file, its directory, or PROJECT[/SERVICE[:PORT],...]";
        Rejection::new(format!("cannot open {shown}: {error}"), advice)
    })?;
    let projects = |matches: &dyn Fn(&Path) -> bool| -> BTreeSet<&str> {
        let own = all.iter().filter(|it| files(it).iter().any(|file| matches(file)));
        own.filter_map(Listed::project).collect()
    };
    let is_default = |file: &Path| {
        DEFAULT_NAMES
            .iter()
            .any(|name| fs::canonicalize(path.join(name)).is_ok_and(|it| it == file))
    };
    let mut found = projects(&|file| file == path || is_default(file));
    if found.is_empty() {
        found = projects(&|file| file.parent() == Some(&path));
    }
    match Vec::from_iter(found)[..] {
        [project] => Ok(project.into()),
        [] => {
            Err(Rejection::new(format!("no project was started from {shown}"), how_to_start(all)))
        }
        ref several => Err(Rejection::new(
            format!("several projects were started from {shown}"),
            format!("use one of: {}", several.join(", ")),
        )),
    }
}

/// The Compose files of a container that still exist.
fn files(container: &Listed) -> Vec<PathBuf> {
    let directory = Path::new(container.label(DIRECTORY).unwrap_or("/"));
    let files = container.label(FILES).into_iter().flat_map(|files| files.split(','));
    files.filter_map(|file| fs::canonicalize(directory.join(file)).ok()).collect()
}

/// The project's containers, running or not, except those of `docker compose run`.
pub fn containers<'a>(project: &str, all: &'a [Listed]) -> Vec<&'a Listed> {
    all.iter().filter(|it| it.project() == Some(project)).collect()
}

pub fn how_to_start(all: &[Listed]) -> String {
    let projects: BTreeSet<&str> = all.iter().filter_map(Listed::project).collect();
    let start = "use `docker compose up -d` to start it";
    match projects.is_empty() {
        true => start.into(),
        false => format!("{start}, or use one of: {}", Vec::from_iter(projects).join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const PROJECT: &str = "com.docker.compose.project";

    #[test]
    fn a_file_or_directory_selects_the_project_that_was_started_from_it() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        for file in ["compose.yaml", "test.yaml", "unused.yaml"] {
            fs::write(path(file), "").unwrap();
        }
        let listed = |project: &str, files: &str| -> Listed {
            let labels = json!({ PROJECT: project, DIRECTORY: directory.path(), FILES: files });
            serde_json::from_value(json!({ "Labels": labels })).unwrap()
        };
        let absolute = format!("{},gone.yaml", path("compose.yaml").display());
        let all =
            [listed("test", "test.yaml"), listed("shop", &absolute), listed("b", "test.yaml")];
        let found = |name, all: &[Listed]| started_from(&path(name), all).map_err(|it| it.advice);
        assert_eq!(found("compose.yaml", &all).unwrap(), "shop");
        assert_eq!(found(".", &all).unwrap(), "shop");
        assert_eq!(found(".", &all[..1]).unwrap(), "test");
        assert_eq!(found("test.yaml", &all).unwrap_err(), "use one of: b, test");
        assert!(found("unused.yaml", &all).unwrap_err().ends_with("one of: b, shop, test"));
        assert!(found("missing.yaml", &all).unwrap_err().starts_with("a Compose file"));
    }
}
