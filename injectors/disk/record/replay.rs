//! The state that a power cut leaves at any instant of a record. Pure.

use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use super::{Crash, Image, Name, Record, Relink, Step};
use crate::disk::breakpoint::FileCall;
use crate::disk::lapses::Lapses;
use crate::disk::loss::{Damage, Survival, UndoneChange};
use crate::disk::model::{BLOCK, Change, CrashState, Inode, Model};

/// The disk after the first steps of a record.
pub(super) struct Replay<'r> {
    steps: &'r [(Duration, Step)],
    image: Image,
    /// The latest name of each inode.
    links: HashMap<Inode, Name>,
    model: Model,
    /// For each change of entries that the model has seen, the inodes that its names had before.
    undo: Vec<(UndoneChange, Names)>,
    lapses: Lapses,
}

type Names = Vec<(Name, Option<Inode>)>;

/// A step that a program's call caused.
pub(super) struct Call {
    pub kind: FileCall,
    pub inode: Inode,
    /// For a rename, the new path comes first.
    pub paths: Vec<PathBuf>,
    pub has_failed: bool,
}

impl Record {
    pub fn state(&self, Crash { time, power_cut }: Crash) -> (Image, Damage) {
        let mut replay = Replay::new(self);
        replay.advance(time);
        let damage = power_cut.map(|survival| replay.power_cut(time, survival));
        (replay.image, damage.unwrap_or_default())
    }

    /// A digest of each [`state`](Self::state), which equal states share. The times must ascend.
    pub fn digests(&self, crashes: &[Crash]) -> Vec<u64> {
        let (mut replay, mut digests) = (Replay::new(self), Digests::default());
        let digest = |crash: &Crash| {
            replay.advance(crash.time);
            let left = crash.power_cut.map(|it| replay.after(&replay.model.after_power_cut(it)));
            digests.of(left.as_ref().unwrap_or(&replay.image), &self.start)
        };
        crashes.iter().map(digest).collect()
    }
}

impl<'r> Replay<'r> {
    pub fn new(record: &'r Record) -> Replay<'r> {
        let (model, undo, lapses) = Default::default();
        let image = record.start.clone();
        Replay { steps: &record.steps, links: links(&image), image, model, undo, lapses }
    }

    fn advance(&mut self, until: Duration) {
        while let [(time, step), later @ ..] = self.steps
            && *time <= until
        {
            self.steps = later;
            self.apply(*time, step);
        }
    }

    /// Returns the step's call, unless it has none or its file has no name.
    pub fn apply(&mut self, time: Duration, step: &Step) -> Option<Call> {
        let call = match step {
            Step::Change(change) => self.change(change),
            Step::FailedWrite(inode) => {
                let paths = vec![self.path(*inode)?];
                Some(Call { kind: FileCall::Write, inode: *inode, paths, has_failed: true })
            }
            Step::Entries(entries, relink) => {
                self.model.apply(Change::Entries(entries.clone()));
                Some(self.relink(relink))
            }
            Step::Attributes(inode, attributes) => {
                self.image.attributes.insert(*inode, attributes.clone());
                None
            }
            Step::PowerCut(survival) => {
                self.power_cut(time, *survival);
                None
            }
        }?;
        self.lapses.observe(call.kind, &call.paths, !call.has_failed, time);
        Some(call)
    }

    fn change(&mut self, change: &Change) -> Option<Call> {
        self.model.apply(change.clone());
        let (kind, inode) = match *change {
            Change::Write { inode, offset, ref data, writer, .. } => {
                self.image.file(inode).write(offset, data, writer);
                (FileCall::Write, inode)
            }
            Change::SetLength { inode, length } => {
                self.image.file(inode).set_length(length);
                (FileCall::Truncate, inode)
            }
            Change::Allocate { inode, ref bytes, zeroes, extends } => {
                self.image.file(inode).allocate(bytes.clone(), zeroes, extends);
                (FileCall::Truncate, inode)
            }
            Change::Sync(inode, _) | Change::FailedSync(inode) | Change::SyncDirectory(inode) => {
                (FileCall::Fsync, inode)
            }
            Change::SyncAll => {
                self.lapses.sync_all();
                return None;
            }
            _ => return None,
        };
        let has_failed = matches!(change, Change::FailedSync(_));
        Some(Call { kind, inode, paths: vec![self.path(inode)?], has_failed })
    }

    fn relink(&mut self, relink: &Relink) -> Call {
        let (kind, inode, names) = match relink {
            Relink::Create(name, inode, attributes) => {
                self.image.attributes.insert(*inode, attributes.clone());
                (FileCall::Create, *inode, vec![(name, Some(*inode))])
            }
            Relink::Remove(name) => (FileCall::Unlink, self.image.names[name], vec![(name, None)]),
            Relink::Rename { from, to } => {
                let inode = self.image.names[from];
                (FileCall::Rename, inode, vec![(to, Some(inode)), (from, None)])
            }
        };
        let paths = Vec::from_iter(names.iter().map(|(name, _)| self.path_of(name)));
        let path = |position: usize| paths[position].to_string_lossy().into_owned();
        let change = match relink {
            Relink::Create(..) => UndoneChange::Create { path: path(0) },
            Relink::Remove(_) => UndoneChange::Remove { path: path(0) },
            Relink::Rename { .. } => UndoneChange::Rename { path: path(1), to: path(0) },
        };
        let mut before = Vec::new();
        for (name, linked) in names {
            before.push((name.clone(), self.image.set_name(name, linked)));
            self.links.extend(linked.map(|inode| (inode, name.clone())));
        }
        self.undo.push((change, before));
        Call { kind, inode, paths, has_failed: false }
    }

    /// Relative to the root, which is `.` itself. `None` for a file that was removed.
    fn path(&self, inode: Inode) -> Option<PathBuf> {
        if inode == self.image.root {
            return Some(".".into());
        }
        let name = self.links.get(&inode)?;
        (self.image.names.get(name) == Some(&inode)).then(|| self.path_of(name))
    }

    fn path_of(&self, (parent, name): &Name) -> PathBuf {
        self.links.get(parent).map(|it| self.path_of(it)).unwrap_or_default().join(name)
    }

    /// The files in that state.
    fn after(&self, state: &CrashState) -> Image {
        let mut image = self.image.clone();
        for (_, before) in self.undo[state.entries as usize..].iter().rev() {
            for (name, inode) in before {
                image.set_name(name, *inode);
            }
        }
        for (inode, left) in &state.files {
            let file = image.file(*inode);
            file.blocks.extend(left.blocks.clone());
            file.set_length(left.length);
        }
        image
    }

    fn power_cut(&mut self, time: Duration, survival: Survival) -> Damage {
        let state = self.model.after_power_cut(survival);
        let image = self.after(&state);
        // A file keeps its newest path, unless only the power cut gave it one again.
        let paths = image.paths().into_iter().chain(self.image.paths());
        let paths = paths.map(|(path, inode)| (inode, path.to_string_lossy().into_owned()));
        let undone = self.undo.drain(state.entries as usize..).map(|(change, _)| change);
        let mut damage = state.damage(paths.collect(), undone.rev().collect());
        self.lapses.power_cut(&mut damage, time);
        (self.links, self.model, self.undo) = (links(&image), Model::default(), Vec::new());
        self.image = image;
        damage
    }
}

fn links(image: &Image) -> HashMap<Inode, Name> {
    image.names.iter().map(|(name, inode)| (*inode, name.clone())).collect()
}

type Page = [u8; BLOCK as usize];

/// The digests of pages by their addresses. It keeps the pages, so that no address is used twice.
#[derive(Default)]
struct Digests(HashMap<*const Page, (Arc<Page>, u64)>);

impl Digests {
    /// Skips what the image shares with `start`, which is most of a large store.
    fn of(&mut self, image: &Image, start: &Image) -> u64 {
        let mut hasher = DefaultHasher::new();
        for (name, inode) in &image.names {
            (name, inode).hash(&mut hasher);
            let old = start.files.get(inode);
            let Some(file) = image.files.get(inode) else { continue };
            let is_new_and_empty = old.is_none() && file.length == 0;
            if is_new_and_empty || old.is_some_and(|it| Arc::ptr_eq(it, file)) {
                continue;
            }
            file.length.hash(&mut hasher);
            for (number, block) in &file.blocks {
                if *block != old.and_then(|it| it.block(*number)) {
                    (number, block.as_ref().map(|it| self.of_page(it))).hash(&mut hasher);
                }
            }
        }
        hasher.finish()
    }

    fn of_page(&mut self, page: &Arc<Page>) -> u64 {
        let hash = || {
            let mut hasher = DefaultHasher::new();
            hasher.write(&**page);
            (Arc::clone(page), hasher.finish())
        };
        self.0.entry(Arc::as_ptr(page)).or_insert_with(hash).1
    }
}
