//! The files of a disk in memory. Copies of an image share their contents.

use std::collections::{BTreeMap, HashMap};
use std::ffi::OsString;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use nix::sys::stat::{Mode, SFlag, mknod};

use super::RECORD_LIMIT;
use crate::disk::contents;
use crate::disk::model::{BLOCK, Cached, Inode, blocks_of};

/// A directory, and a name in it.
pub type Name = (Inode, OsString);

#[derive(Debug, Clone, Default)]
pub struct Image {
    pub root: Inode,
    pub names: BTreeMap<Name, Inode>,
    pub attributes: BTreeMap<Inode, Attributes>,
    /// A file that was never written may lack an entry.
    pub files: BTreeMap<Inode, Arc<Cached>>,
}

#[derive(Debug, Clone)]
pub struct Attributes {
    /// With the type of the file.
    pub mode: u32,
    pub owner: (u32, u32),
    /// Of a symbolic link.
    pub target: Option<PathBuf>,
}

/// A change of names.
#[derive(Debug)]
pub enum Relink {
    Create(Name, Inode, Attributes),
    Remove(Name),
    Rename { from: Name, to: Name },
}

impl Attributes {
    /// `metadata` is that of `path`.
    pub fn of(path: &Path, metadata: &fs::Metadata) -> io::Result<Attributes> {
        let target = metadata.is_symlink().then(|| fs::read_link(path)).transpose()?;
        Ok(Attributes { mode: metadata.mode(), owner: (metadata.uid(), metadata.gid()), target })
    }

    fn kind(&self) -> SFlag {
        SFlag::from_bits_truncate(self.mode) & SFlag::S_IFMT
    }
}

impl Image {
    /// Reads a directory on tmpfs. `None` if its files exceed [`RECORD_LIMIT`].
    pub fn read(root: &Path) -> io::Result<Option<Image>> {
        let mut image = Image { root: fs::metadata(root)?.ino(), ..Image::default() };
        let (mut directories, mut bytes) = (vec![(image.root, root.to_path_buf())], 0);
        while let Some((parent, directory)) = directories.pop() {
            for entry in fs::read_dir(directory)? {
                let entry = entry?;
                let (path, metadata) = (entry.path(), entry.metadata()?);
                let inode = metadata.ino();
                image.names.insert((parent, entry.file_name()), inode);
                image.attributes.insert(inode, Attributes::of(&path, &metadata)?);
                if metadata.is_dir() {
                    directories.push((inode, path));
                } else if metadata.is_file() {
                    let (file, mut cached) = (File::open(path)?, Cached::new(metadata.len()));
                    let blocks = contents::data_blocks(&file, blocks_of(0..cached.length))?;
                    bytes += blocks.len() as u64 * BLOCK;
                    if bytes > RECORD_LIMIT {
                        return Ok(None);
                    }
                    for number in blocks {
                        cached.blocks.insert(number, contents::read(&file, number)?);
                    }
                    image.files.insert(inode, Arc::new(cached));
                }
            }
        }
        Ok(Some(image))
    }

    /// Creates its files in an empty directory.
    pub fn write(&self, root: &Path) -> io::Result<()> {
        let mut written = HashMap::new();
        for (path, inode) in self.paths() {
            let path = root.join(path);
            match written.get(&inode) {
                Some(first) => fs::hard_link(first, &path)?,
                None => self.create(inode, &path)?,
            }
            written.insert(inode, path);
        }
        Ok(())
    }

    fn create(&self, inode: Inode, path: &Path) -> io::Result<()> {
        let attributes = &self.attributes[&inode];
        match (attributes.kind(), &attributes.target) {
            (_, Some(target)) => symlink(target, path)?,
            (SFlag::S_IFDIR, _) => fs::create_dir(path)?,
            (kind, _) => mknod(path, kind, Mode::S_IRWXU, 0)?,
        }
        if let Some(cached) = self.files.get(&inode).filter(|it| it.length > 0) {
            let blocks = cached.blocks.iter().filter(|(_, block)| block.is_some());
            contents::restore(&File::create(path)?, cached.length, blocks)?;
        }
        // A change of owner clears the set-ID bits, so it comes first.
        lchown(path, Some(attributes.owner.0), Some(attributes.owner.1))?;
        match attributes.target {
            Some(_) => Ok(()),
            None => fs::set_permissions(path, Permissions::from_mode(attributes.mode & 0o7777)),
        }
    }

    /// Relative to the root. A directory precedes its entries.
    pub fn paths(&self) -> Vec<(PathBuf, Inode)> {
        let (mut paths, mut open) = (Vec::new(), vec![(PathBuf::new(), self.root)]);
        while let Some((directory, parent)) = open.pop() {
            let names = self.names.range((parent, OsString::new())..);
            for ((_, name), inode) in names.take_while(|(name, _)| name.0 == parent) {
                paths.push((directory.join(name), *inode));
                open.push((directory.join(name), *inode));
            }
        }
        paths
    }

    pub fn file(&mut self, inode: Inode) -> &mut Cached {
        Arc::make_mut(self.files.entry(inode).or_insert_with(|| Arc::new(Cached::new(0))))
    }

    /// Links the name to an inode, or removes it. Returns the inode that it had.
    pub fn set_name(&mut self, name: &Name, inode: Option<Inode>) -> Option<Inode> {
        match inode {
            Some(inode) => self.names.insert(name.clone(), inode),
            None => self.names.remove(name),
        }
    }

    pub fn bytes(&self) -> u64 {
        self.files.values().map(|it| it.blocks.len() as u64 * BLOCK).sum()
    }
}
