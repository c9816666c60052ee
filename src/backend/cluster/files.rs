//! The files in a node's data directory: those of the recipe, and the server's own.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, lchown};
use std::path::{Path, PathBuf};

use nix::unistd::geteuid;

/// The contents of a recipe's files, by relative path.
pub type Files = BTreeMap<PathBuf, String>;

pub fn write(root: &Path, files: &Files) -> io::Result<()> {
    for (path, content) in files {
        create(root, path, content)?;
    }
    Ok(())
}

/// Durably replaces the files that differ between two configurations. The others stay, because the
/// server may have edited them.
pub fn replace(root: &Path, old: &Files, new: &Files) -> io::Result<()> {
    for path in old.keys().filter(|path| !new.contains_key(*path)) {
        match fs::remove_file(root.join(path)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            result => result?,
        }
    }
    for (path, content) in new.iter().filter(|(path, content)| old.get(*path) != Some(*content)) {
        create(root, path, content)?.sync_all()?;
    }
    File::open(root)?.sync_all()
}

/// Durably resets the directory to the recipe's files. Returns how many other files it deleted. The
/// directory itself stays, as it may be a mount point.
pub fn wipe(root: &Path, files: &Files) -> io::Result<usize> {
    let deleted = empty(root, &|path| files.keys().all(|own| root.join(own) != path))?;
    if let Some(entry) = fs::read_dir(root)?.next() {
        let path = entry?.path();
        return Err(io::Error::other(format!("{} exists after the wipe", path.display())));
    }
    replace(root, &Files::new(), files)?;
    Ok(deleted)
}

/// Deletes the contents of a directory without following symbolic links, and counts the regular files
/// that are data.
fn empty(directory: &Path, is_data: &dyn Fn(&Path) -> bool) -> io::Result<usize> {
    let mut deleted = 0;
    for entry in fs::read_dir(directory)?.collect::<io::Result<Vec<_>>>()? {
        let (path, kind) = (entry.path(), entry.file_type()?);
        if kind.is_dir() {
            deleted += empty(&path, is_data)?;
            fs::remove_dir(&path)?;
        } else {
            deleted += usize::from(kind.is_file() && is_data(&path));
            fs::remove_file(&path)?;
        }
    }
    Ok(deleted)
}

/// The file and its directories get the owner of `root`, which is the user of a container.
fn create(root: &Path, name: &Path, content: &str) -> io::Result<File> {
    let (path, owner) = (root.join(name), fs::metadata(root)?);
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    let mut file = File::create(path)?;
    file.write_all(content.as_bytes())?;
    for path in name.ancestors().filter(|_| owner.uid() != geteuid().as_raw()) {
        lchown(root.join(path), Some(owner.uid()), Some(owner.gid()))?;
    }
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn files(contents: &[(&str, &str)]) -> Files {
        contents.iter().map(|(path, content)| (path.into(), content.to_string())).collect()
    }

    #[test]
    fn a_wipe_restores_the_recipes_files_and_follows_no_link() {
        let (data, outside) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let recipe = files(&[("db/myid", "1")]);
        write(data.path(), &files(&[("db/myid", "edited"), ("db/wal/1", "x"), (".lock", "")]))
            .unwrap();
        write(outside.path(), &files(&[("kept", "x")])).unwrap();
        std::os::unix::fs::symlink(outside.path(), data.path().join("link")).unwrap();
        assert_eq!(wipe(data.path(), &recipe).unwrap(), 2);
        assert_eq!(fs::read_to_string(data.path().join("db/myid")).unwrap(), "1");
        assert!(outside.path().join("kept").exists() && !data.path().join("db/wal").exists());
        assert_eq!(wipe(data.path(), &recipe).unwrap(), 0);
    }

    #[test]
    fn only_files_that_differ_are_replaced() {
        let data = tempfile::tempdir().unwrap();
        write(data.path(), &files(&[("same", "edited"), ("changed", "1"), ("gone", "")])).unwrap();
        let old = files(&[("same", "a"), ("changed", "1"), ("gone", "")]);
        replace(data.path(), &old, &files(&[("same", "a"), ("changed", "2")])).unwrap();
        let read = |name: &str| fs::read_to_string(data.path().join(name)).ok();
        let expected = [Some("edited".to_string()), Some("2".to_string()), None];
        assert_eq!(["same", "changed", "gone"].map(read), expected);
    }
}
