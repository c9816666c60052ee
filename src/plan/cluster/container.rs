//! The fields of a target file that make a node run an image.

use std::path::{Path, PathBuf};

use splitbrain_sandbox::image::{is_reference, signal_number};
use splitbrain_spec::{ContainerSpec, ImageRef, ImageSource, Mount, MountSource, quoted};
use splitbrain_support::document::{Entry, Kind, Node};

use super::template::{Scope, TARGET_DIR, Template, Values};
use crate::yaml::fields::{Field, Fields, Reader};
use crate::yaml::shape::Shape;
use crate::yaml::values::boolean;

const WORDS: Shape = Shape::List(&Shape::Text);

pub const IMAGE: Field = ("image", "redis:7", Shape::Text);
pub const ENTRYPOINT: Field = ("entrypoint", "[docker-entrypoint.sh]", WORDS);
pub const COMMAND: Field = ("command", "[redis-server, --appendonly, \"yes\"]", WORDS);
pub const RUN_AS: Field = ("run-as", "redis", Shape::Text);
pub const WORKING_DIR: Field = ("working-dir", "/data", Shape::Text);
pub const STOP_SIGNAL: Field = ("stop-signal", "SIGINT", Shape::Text);
pub const INIT: Field = ("init", "true", Shape::Boolean);
pub const VOLUMES: Field =
    ("volumes", "[\"./redis.conf:/etc/redis.conf:ro\"]", Shape::List(&Shape::Text));
pub const TMPFS: Field = ("tmpfs", "[/tmp]", Shape::List(&Shape::Text));

/// The fields that mean nothing without [`IMAGE`].
const OVERRIDES: [Field; 6] = [ENTRYPOINT, COMMAND, WORKING_DIR, INIT, VOLUMES, TMPFS];
/// The suffixes by which a missing file is told from an image's name.
const ARCHIVES: [&str; 4] = [".tar", ".tar.gz", ".tgz", ".tar.zst"];

#[derive(Debug, Default, Clone)]
pub struct Settings {
    image: Option<Template>,
    entrypoint: Option<Vec<Template>>,
    command: Option<Vec<Template>>,
    user: Option<Template>,
    working_dir: Option<Template>,
    pub(super) stop_signal: Option<String>,
    init: Option<bool>,
    volumes: Option<Vec<Volume>>,
    tmpfs: Option<Vec<Template>>,
}

/// `[SOURCE:]TARGET[:ro]`.
#[derive(Debug, Clone)]
struct Volume {
    source: Option<Template>,
    target: Template,
    read_only: bool,
}

impl Settings {
    pub fn read(reader: &Reader, fields: &Fields, names: &[String]) -> Settings {
        let template = |(name, ..): Field, scope| {
            Template::read(reader, &fields.get(name)?.value, name, scope, names)
        };
        let words = |(name, ..): Field| words(reader, fields.get(name)?, names);
        let items =
            |(name, example, _): Field| reader.list(&fields.get(name)?.value, name, example);
        let path = |node: &Node| container_path(reader, node, names);
        Settings {
            image: template(IMAGE, Scope::Piece),
            entrypoint: words(ENTRYPOINT),
            command: words(COMMAND),
            user: template(RUN_AS, Scope::Piece),
            working_dir: fields.get(WORKING_DIR.0).and_then(|entry| path(&entry.value)),
            stop_signal: fields.get(STOP_SIGNAL.0).and_then(|entry| signal(reader, &entry.value)),
            init: boolean(reader, fields, INIT.0),
            volumes: items(VOLUMES)
                .map(|all| all.iter().filter_map(|it| volume(reader, it, names)).collect()),
            tmpfs: items(TMPFS).map(|all| all.iter().filter_map(path).collect()),
        }
    }

    pub fn has_image(&self) -> bool {
        self.image.is_some()
    }

    /// Whether it says what the image runs.
    pub fn has_command(&self) -> bool {
        self.entrypoint.is_some() || self.command.is_some()
    }

    pub fn uses(&self, placeholder: &str) -> bool {
        self.entrypoint.iter().chain(&self.command).flatten().any(|word| word.uses(placeholder))
    }

    /// These settings where they are given, else those below.
    pub fn over(self, below: Settings) -> Settings {
        Settings {
            image: self.image.or(below.image),
            entrypoint: self.entrypoint.or(below.entrypoint),
            command: self.command.or(below.command),
            user: self.user.or(below.user),
            working_dir: self.working_dir.or(below.working_dir),
            stop_signal: self.stop_signal.or(below.stop_signal),
            init: self.init.or(below.init),
            volumes: self.volumes.or(below.volumes),
            tmpfs: self.tmpfs.or(below.tmpfs),
        }
    }

    /// Applies `run-as` to a command on the host. A nested user namespace gives the sandbox's root that
    /// name, so the user owns the node's files and needs no subordinate IDs.
    pub(crate) fn as_user(&self, command: String, values: &Values) -> String {
        let Some(user) = self.user.as_ref().filter(|_| !self.has_image()) else { return command };
        let user = user.fill(values);
        let (user, group) = match user.split_once(':') {
            Some((user, group)) => (quoted(user), quoted(group)),
            None => {
                (quoted(&user), format!("\"$(id -g {0} 2>/dev/null || echo {0})\"", quoted(&user)))
            }
        };
        format!(
            "exec unshare --user --map-user={user} --map-group={group} sh -c {}",
            quoted(&command)
        )
    }

    /// `None` without an image. Relative paths start in `folder`.
    pub(crate) fn resolve(&self, folder: Option<&Path>, values: &Values) -> Option<ContainerSpec> {
        let folder = folder.unwrap_or(Path::new(""));
        // The usual value of `{target-dir}` may be an alias that exists only in the sandbox.
        let mut host_values = values.clone();
        host_values.named.insert(TARGET_DIR.into(), folder.to_string_lossy().into_owned());
        let fill = |template: &Template| template.fill(values);
        let words =
            |words: &Option<Vec<Template>>| Some(words.as_ref()?.iter().map(fill).collect());
        let volumes = self.volumes.iter().flatten().map(|volume| Mount {
            source: match volume.source.as_ref().map(|source| source.fill(&host_values)) {
                None => MountSource::Anonymous,
                Some(path) if is_path(&path) => MountSource::Bind(host_path(folder, &path)),
                Some(name) => MountSource::Volume(name),
            },
            target: fill(&volume.target),
            read_only: volume.read_only,
            options: None,
        });
        let tmpfs = |it| Mount::new(MountSource::Tmpfs, fill(it), false);
        Some(ContainerSpec {
            image: ImageRef::new(source(folder, &self.image.as_ref()?.fill(&host_values))),
            entrypoint: words(&self.entrypoint),
            command: words(&self.command),
            user: self.user.as_ref().map(fill),
            working_dir: self.working_dir.as_ref().map(fill),
            stop_signal: self.stop_signal.clone(),
            init: self.init == Some(true),
            mounts: volumes.chain(self.tmpfs.iter().flatten().map(tmpfs)).collect(),
            ..ContainerSpec::default()
        })
    }
}

/// Rejects the fields that would have no effect. `has_image` tells whether these fields or those below
/// them have an image.
pub fn reject_unused(reader: &Reader, fields: &Fields, has_image: bool) {
    for entry in OVERRIDES.iter().filter_map(|(name, ..)| fields.get(name)) {
        let name = &entry.key;
        if !has_image {
            let accepted = "add `image: NAME`, or remove it";
            reader.refuse(&entry.key_bytes, format!("`{name}` requires `image`"), accepted);
        } else if [ENTRYPOINT.0, COMMAND.0].contains(&name.as_str())
            && fields.get("start").is_some()
        {
            let message = format!("`{name}` cannot be combined with `start`, which replaces it");
            reader.refuse(&entry.key_bytes, message, "remove one of them");
        }
    }
}

fn is_path(text: &str) -> bool {
    text.starts_with(['.', '/', '~'])
}

fn host_path(folder: &Path, text: &str) -> PathBuf {
    let path = match (text.strip_prefix("~/"), std::env::home_dir()) {
        (Some(rest), Some(home)) => home.join(rest),
        _ => folder.join(text),
    };
    path.components().collect()
}

/// An image's name, or the path of its archive or layout.
pub(super) fn source(folder: &Path, text: &str) -> ImageSource {
    let (file, name) = match text.rsplit_once('#') {
        Some((file, name)) if is_reference(name) && !host_path(folder, text).exists() => {
            (file, Some(name.to_string()))
        }
        _ => (text, None),
    };
    let path = host_path(folder, file);
    // A directory of the image's name is usually its build context.
    let is_layout = ["oci-layout", "manifest.json"].iter().any(|it| path.join(it).is_file())
        && !path.join("Dockerfile").exists();
    if is_path(file) || is_layout || ARCHIVES.iter().any(|suffix| file.ends_with(suffix)) {
        return ImageSource::File { path, name };
    }
    ImageSource::Engine(text.into())
}

/// A list of arguments, or a string that is split as a shell would.
pub fn words(reader: &Reader, entry: &Entry, names: &[String]) -> Option<Vec<Template>> {
    let (node, what) = (&entry.value, &entry.key);
    let word = |node: &Node| match &node.kind {
        Kind::Text(text) if text.is_empty() => Some(Template::default()),
        _ => Template::read(reader, node, what, Scope::Node, names),
    };
    if let Kind::List(items) = &node.kind {
        return Vec::from_iter(items.iter().map(word)).into_iter().collect();
    }
    let text = word(node)?.escaped();
    let Some(words) = shlex::split(&text) else {
        let message = format!("{what} has an unclosed quote");
        reader.refuse(&node.bytes, message, "close it, or write a list of arguments");
        return None;
    };
    words.iter().map(|word| Template::parse(word, names)).collect()
}

fn container_path(reader: &Reader, node: &Node, names: &[String]) -> Option<Template> {
    let what = "a path in the container";
    if !reader.text(node, what, "/data")?.starts_with('/') {
        reader.refuse(&node.bytes, format!("{what} must be absolute"), "a path such as `/data`");
        return None;
    }
    Template::read(reader, node, what, Scope::Piece, names)
}

fn signal(reader: &Reader, node: &Node) -> Option<String> {
    let name = reader.text(node, STOP_SIGNAL.0, STOP_SIGNAL.1)?;
    if signal_number(&name).is_none() {
        let accepted = "a name such as `SIGINT`, or a number";
        reader.refuse(&node.bytes, format!("unknown signal `{name}`"), accepted);
    }
    Some(name)
}

fn volume(reader: &Reader, node: &Node, names: &[String]) -> Option<Volume> {
    let text = Template::read(reader, node, "a volume", Scope::Piece, names)?.escaped();
    let (source, target, mode) = match text.split(':').collect::<Vec<_>>()[..] {
        [target] => (None, target, "rw"),
        [source, target] => (Some(source), target, "rw"),
        [source, target, mode] => (Some(source), target, mode),
        _ => (None, "", ""),
    };
    let is_absolute = target.starts_with('/') && Path::new(target).parent().is_some();
    if !is_absolute || source == Some("") || !["ro", "rw"].contains(&mode) {
        let accepted = "`/data`, `NAME:/data` or `./FILE:/etc/FILE`; the last two can end in `:ro`";
        reader.refuse(&node.bytes, format!("invalid volume `{text}`"), accepted);
        return None;
    }
    let (source, target) =
        (source.and_then(|it| Template::parse(it, names)), Template::parse(target, names)?);
    Some(Volume { source, target, read_only: mode == "ro" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_image_is_a_name_or_a_path() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        for file in ["layout/oci-layout", "web/manifest.json", "web/Dockerfile"] {
            std::fs::create_dir_all(folder.join(file).parent().unwrap()).unwrap();
            std::fs::write(folder.join(file), "").unwrap();
        }
        for name in ["redis:7", "localhost:5000/a/b@sha256:00", "web"] {
            assert_eq!(source(folder, name), ImageSource::Engine(name.into()));
        }
        for (text, path, name) in [
            ("./missing", "missing", None),
            ("layout", "layout", None),
            ("images/all.tar.gz#local/db:1", "images/all.tar.gz", Some("local/db:1".into())),
        ] {
            assert_eq!(source(folder, text), ImageSource::File { path: folder.join(path), name });
        }
    }
}
