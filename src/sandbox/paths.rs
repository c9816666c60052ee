//! Paths that recipes can use anywhere without quoting.
//!
//! A placeholder may stand in single quotes, in double quotes, in a nested `sh -c`, or in a
//! configuration file, so no quoting is right everywhere. A path with special characters is therefore
//! replaced by an alias that goes through a symbolic link in the sandbox's private `/run`.

use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use splitbrain_targets::tools;

use super::Inside;

const LINKS: &str = "/run/splitbrain-paths";

/// A host path that a placeholder stands for.
#[derive(Debug, Clone)]
pub struct HostPath {
    /// Name of its link.
    name: &'static str,
    path: PathBuf,
}

impl HostPath {
    /// The splitbrain binary.
    pub fn program() -> io::Result<HostPath> {
        Ok(HostPath { name: "self", path: std::env::current_exe()? })
    }

    /// The directory of installed tools.
    pub fn tools() -> HostPath {
        HostPath { name: "tools", path: tools::folder() }
    }

    /// The directory of a target file.
    pub fn target_dir(path: &Path) -> HostPath {
        HostPath { name: "target-dir", path: path.to_path_buf() }
    }

    /// Fills in `{self}` and `{tools}`, for use in the sandbox.
    pub fn fill_in(text: &str) -> io::Result<String> {
        Ok(text
            .replace("{self}", &HostPath::program()?.plain())
            .replace("{tools}", &HostPath::tools().plain()))
    }

    /// Whether the path has no character that needs quoting.
    pub fn is_plain(&self) -> bool {
        self.split().is_none()
    }

    /// The path itself if it is plain. Otherwise an alias, which is valid only in the sandbox.
    pub fn plain(&self) -> String {
        self.plain_in(Path::new(LINKS))
    }

    fn plain_in(&self, links: &Path) -> String {
        let path = match self.split() {
            Some((_, rest)) => links.join(self.name).iter().chain(rest).collect(),
            None => self.path.clone(),
        };
        path.to_string_lossy().into_owned()
    }

    fn link_in(&self, links: &Path) -> io::Result<()> {
        let Some((linked, _)) = self.split() else { return Ok(()) };
        std::fs::create_dir_all(links)?;
        symlink(linked, links.join(self.name))
    }

    /// Splits after the last component with a special character. The rest stays in the alias, which
    /// preserves the program's name and the meaning of `..`.
    fn split(&self) -> Option<(&Path, &Path)> {
        let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"._-+".contains(byte);
        let is_special = |path: &&Path| {
            path.file_name().is_some_and(|name| !name.as_bytes().iter().all(is_plain))
        };
        let linked = self.path.ancestors().find(is_special)?;
        Some((linked, self.path.strip_prefix(linked).ok()?))
    }
}

impl Inside {
    /// Creates the links behind `{self}`, `{tools}` and `{target-dir}`. Call it once, before any
    /// command of the recipe runs.
    pub fn link_paths(&self, target_dir: Option<&Path>) -> io::Result<()> {
        let paths = [HostPath::program()?, HostPath::tools()];
        let mut paths = paths.into_iter().chain(target_dir.map(HostPath::target_dir));
        paths.try_for_each(|path| path.link_in(Path::new(LINKS)))
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    #[test]
    fn a_plain_path_is_unchanged() {
        let path = HostPath::target_dir(Path::new("/home/a/store-1.2/../tests"));
        assert_eq!(path.plain(), "/home/a/store-1.2/../tests");
    }

    #[test]
    fn an_alias_works_with_any_quoting() {
        for name in ["my projects", "it's", "a\"b", "$HOME `id`", "{data}", "a:b", "größe\n"] {
            for rest in ["", "store/tests"] {
                let root = tempfile::tempdir().unwrap();
                let directory = root.path().join(name).join(rest);
                std::fs::create_dir_all(&directory).unwrap();
                std::fs::write(directory.join("file"), "x").unwrap();
                let (path, links) = (HostPath::target_dir(&directory), root.path().join("links"));
                path.link_in(&links).unwrap();
                let alias = path.plain_in(&links);
                assert!(alias.ends_with(rest), "{alias}");
                let script = "cat @/file '@/file' \"@/file\" '@'/fil*; sh -c 'cat @/file'"
                    .replace('@', &alias);
                let output = Command::new("sh").args(["-c", &script]).output().unwrap();
                assert_eq!(output.stdout, b"xxxxx", "{name}: {output:?}");
            }
        }
    }
}
