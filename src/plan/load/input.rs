//! The workload or the target that the command line names: found, parsed, and told from the other.

use std::ops::Range;

use super::files::{self, Found};
use super::kinds::Kind;
use crate::document::mistakes::Mistake;
use crate::document::source::Source;
use crate::document::{self, Node};
use crate::plan::arguments::Arguments;
use crate::plan::registry::Registry;
use crate::plan::target::maelstrom::use_program;
use crate::plan::target::recipe::{self, Recipe};
use crate::plan::target::{attached, login};
use crate::plan::yaml::fields::Reader;
use crate::spec::{RunRequest, SourceFlag, TargetRef};

const COMMAND_LINE: &str = "command line";

/// A file that was found and parsed.
pub struct Opened {
    found: Found,
    root: Node,
    pub kind: Kind,
    /// As it was named, with its flag if it has one.
    written: String,
}

/// What was read from a file, and the reader with its mistakes.
pub struct Read<T> {
    pub reader: Reader,
    pub value: T,
}

/// Finds and parses what is named there as that kind; what it is may be the other one.
pub fn open(
    reader: &Reader,
    (written, bytes): (&str, &Range<usize>),
    kind: Kind,
    registry: &Registry,
    mistakes: &mut Vec<Mistake>,
) -> Option<Opened> {
    let target = TargetRef::parse(written);
    if kind == Kind::Target && target.attaches() && registry.knows(target) {
        let (text, base, _) = target.line();
        let source = Source::new(COMMAND_LINE, text);
        let found = Found { name: target.base.into(), kind: Some(kind), folder: None, source };
        let root = attached::driver_only(target.base, &base);
        return Some(Opened { found, root, kind, written: written.into() });
    }
    let name = if kind == Kind::Target { target.base } else { written };
    let found = files::find(reader, bytes, name, kind, registry)?;
    let root = document::parse(&found.source).map_err(|mistake| mistakes.push(*mistake)).ok()?;
    let kind = found.kind.or_else(|| Kind::of(&root, registry)).unwrap_or(kind);
    Some(Opened { found, root, kind, written: written.into() })
}

impl Opened {
    pub fn is_built_in(&self) -> bool {
        self.found.kind.is_some()
    }

    /// Whether it is what it was named as; if not, that is the mistake.
    pub fn is(&self, wanted: Kind, reader: &Reader, bytes: &Range<usize>) -> bool {
        if self.kind != wanted {
            let (is, wanted) = (self.kind.as_str(), wanted.as_str());
            let written = &reader.source.text[bytes.clone()];
            let message = format!("`{written}` is a {is}, not a {wanted}");
            let accepted =
                format!("a {wanted} file or a built-in {wanted} (see `splitbrain list {wanted}s`)");
            reader.refuse(bytes, message, accepted);
        }
        self.kind == wanted
    }

    pub fn read<T>(self, read: impl FnOnce(&Reader, &Node, &str) -> T) -> Read<T> {
        let reader = Reader::new(&self.found.source);
        let value = read(&reader, &self.root, &self.found.name);
        Read { reader, value }
    }
}

/// The recipe of the target that the command line names, with the target's name.
pub fn open_recipe(
    line: &Reader,
    arguments: &Arguments,
    request: &RunRequest,
    registry: &Registry,
    mistakes: &mut Vec<Mistake>,
) -> Option<Read<(String, Recipe)>> {
    open(line, (&request.target, &arguments.target), Kind::Target, registry, mistakes)
        .filter(|file| file.is(Kind::Target, line, &arguments.target))
        .map(|file| read_recipe(file, registry))
}

pub fn read_recipe(file: Opened, registry: &Registry) -> Read<(String, Recipe)> {
    let (folder, written) = (file.found.folder.clone(), file.written.clone());
    let target = TargetRef::parse(&written);
    file.read(|reader, root, name| {
        let recipe = match target.attaches() {
            true => attached::read_without_nodes(reader, root, registry),
            false => recipe::read(reader, root, registry),
        };
        let mut recipe = Recipe { folder, ..recipe };
        login::settle(&mut recipe, &reader.source);
        let (text, _, bytes) = target.line();
        let line = Reader::new(&Source::new(COMMAND_LINE, text));
        let flag = attached::Flag { line: &line, bytes, file: root, registry };
        let mut name = name.to_string();
        match target.flag {
            Some((SourceFlag::Attach, addresses)) => flag.attach(addresses, &mut recipe),
            Some((SourceFlag::Compose, project)) => flag.compose(project, &mut recipe),
            Some((SourceFlag::Node, program)) => {
                name = use_program(&line, &flag.bytes, program, &mut recipe).unwrap_or(name);
            }
            None => {}
        }
        line.into_mistakes().into_iter().for_each(|mistake| reader.note(mistake));
        (name, recipe)
    })
}
