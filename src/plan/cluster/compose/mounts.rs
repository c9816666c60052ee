//! `volumes`, `tmpfs`, `secrets` and `configs` of a service.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

use splitbrain_containers::variables::{InlineFile, host_path, interpolate};
use splitbrain_sandbox::container::is_plain_device;
use splitbrain_spec::{Mount, MountOptions, MountSource};

use super::decoder::{Decoder, Warnings};
use super::keys::WAY_OUT;
use super::project::Project;
use super::resources::{SHM, long_tmpfs, short_tmpfs};
use super::tree::{Field, Value};
use crate::cluster::services::{Launch, ServiceRecipe};

/// The sandbox has directories of its own there.
const OF_THE_HOST: [&str; 5] = ["/dev", "/proc", "/sys", "/run", "/var/run"];

const LONG_SYNTAX: [&str; 9] =
    ["type", "source", "target", "read_only", "bind", "volume", "tmpfs", "image", "consistency"];

/// What a service mounts. A later entry for a path replaces an earlier one.
#[derive(Default)]
pub struct Mounts {
    pub mounts: Vec<Mount>,
    /// The path and content template of each secret or config that has no file.
    pub files: BTreeMap<String, String>,
    /// Of the `files` that have other than the default ones.
    pub attributes: BTreeMap<String, InlineFile>,
    /// The paths of the secrets.
    pub secrets: BTreeSet<String>,
}

pub fn read(project: &Project, service: &Value) -> Mounts {
    let (decoder, mut all) = (&project.decoder, Mounts::default());
    for item in decoder.items_of(service, "volumes") {
        let mount = if item.is_map() { long(project, item) } else { short(project, item) };
        all.add(decoder, item, mount);
    }
    for item in decoder.items_of(service, "tmpfs") {
        let mount = decoder.text(item, "an item of `tmpfs`").map(|text| {
            let (target, options) = text.split_once(':').unwrap_or((&text, ""));
            let (tmpfs, read_only) = short_tmpfs(decoder, target, options);
            let options = Some(MountOptions::Tmpfs(tmpfs));
            Mount { options, ..Mount::new(MountSource::Tmpfs, target, read_only) }
        });
        all.add(decoder, item, mount);
    }
    for (key, directory) in [("secrets", "/run/secrets"), ("configs", "/")] {
        for item in decoder.items_of(service, key) {
            let target = all.grant(project, key, Path::new(directory), item);
            all.secrets.extend(target.filter(|_| key == "secrets"));
        }
    }
    all
}

/// Only equal host paths are shared, so writes do not cross between a directory and its parent.
pub fn warn_about_nested_binds(services: &[ServiceRecipe], warnings: &Warnings) {
    let mut binds: Vec<(&str, &Path, bool)> = Vec::new();
    for service in services {
        let Launch::Compose(server) = &service.launch else { continue };
        for mount in server.container.iter().flat_map(|container| &container.mounts) {
            if let MountSource::Bind(path) = &mount.source {
                binds.push((service.name.as_str(), path.as_path(), !mount.read_only));
            }
        }
    }
    for &(name, inner, is_writable) in &binds {
        let is_nested = binds.iter().any(|&(other, outer, is_outer_writable)| {
            other != name
                && outer != inner
                && inner.starts_with(outer)
                && (is_writable || is_outer_writable)
        });
        if is_nested && !inner.is_file() {
            warnings.add("a bind mount inside that of another service is a separate copy", name);
        }
    }
}

impl Mounts {
    fn add(&mut self, decoder: &Decoder, item: &Value, mount: Option<Mount>) {
        let Some(mut mount) = mount else { return };
        let target: PathBuf = Path::new(&mount.target).components().collect();
        if !target.is_absolute() || target.parent().is_none() {
            let accepted = "an absolute path other than `/`, as in `data:/var/lib/data`";
            return decoder.refuse(&item.place, "invalid path in the container", accepted);
        }
        mount.target = target.to_string_lossy().into_owned();
        self.mounts.retain(|earlier| earlier.target != mount.target);
        self.mounts.push(mount);
    }

    /// Mounts a secret or a config, and returns its path. A relative target is in `directory`.
    fn grant(
        &mut self,
        project: &Project,
        key: &str,
        directory: &Path,
        item: &Value,
    ) -> Option<String> {
        let decoder = &project.decoder;
        let name = decoder.text(item.get("source").unwrap_or(item), "`source`")?;
        let target = directory.join(decoder.text_of(item, "target").unwrap_or(name.clone()));
        let target = target.components().collect::<PathBuf>().to_string_lossy().into_owned();
        let definition = &project.definition(key, &name, item)?.value;
        if let Some(file) = definition.get("file") {
            let path = decoder.path(file, "`file`")?;
            if !path.exists() {
                let message = format!("the `file` of `{name}` does not exist");
                return decoder.reject(&file.place, message, "create it, or correct the path");
            }
            let source = bind(decoder, &decoder.template(file, "`file`")?, file);
            self.add(decoder, item, source.map(|source| Mount::new(source, &target, true)));
        } else if let Some(content) = definition.get("content") {
            self.files.insert(target.clone(), decoder.template(content, "`content`")?);
        } else if let Some(variable) = decoder.text_of(definition, "environment") {
            let template = format!("${{{variable}?}}");
            decoder.expand(&template, &definition.get("environment")?.place)?;
            self.files.insert(target.clone(), template);
        } else {
            let place = definition.field("external").map_or(&item.place, |field| &field.place);
            let message = format!("`{name}` of `{key}` is `external` or has no content");
            return decoder.reject(place, message, "add `file` or `environment` to its definition");
        }
        // Compose ignores the attributes of a `file` too.
        let attributes = self.files.contains_key(&target).then(|| attributes(decoder, item));
        if let Some(attributes) = attributes.filter(|it| *it != InlineFile::default()) {
            self.attributes.insert(target.clone(), attributes);
        }
        Some(target)
    }
}

fn attributes(decoder: &Decoder, item: &Value) -> InlineFile {
    let [uid, gid] = ["uid", "gid"].map(|key| decoder.count_of(item, key).unwrap_or(0));
    InlineFile { mode: decoder.mode_of(item).unwrap_or(InlineFile::default().mode), uid, gid }
}

/// `[SOURCE:]TARGET[:OPTIONS]`.
fn short(project: &Project, item: &Value) -> Option<Mount> {
    let decoder = &project.decoder;
    let template = decoder.template(item, "an item of `volumes`")?;
    let text = decoder.expand(&template, &item.place)?;
    let parts: Vec<&str> = text.split(':').collect();
    let (source, target, options) = match parts[..] {
        [target] => return Some(Mount::new(MountSource::Anonymous, target, false)),
        [source, target] if !source.is_empty() => (source, target, ""),
        [source, target, options] if !source.is_empty() => (source, target, options),
        _ => {
            let accepted = "`SOURCE:TARGET` or `SOURCE:TARGET:ro`";
            return decoder.reject(&item.place, "invalid item of `volumes`", accepted);
        }
    };
    let source = if Path::new(target) == Path::new(SHM) {
        MountSource::Tmpfs
    } else if source.starts_with(['.', '/', '~']) {
        // One variable may hold both the source and the target.
        let written = interpolate::split(&template, ':')[0];
        let is_source = decoder.values.expand(written).is_ok_and(|expanded| expanded == source);
        bind(decoder, &if is_source { written.into() } else { interpolate::escape(source) }, item)?
    } else {
        volume(project, source, item)?
    };
    let has = |name| options.split(',').any(|option| option == name);
    let options = has("nocopy").then_some(MountOptions::NoCopy);
    Some(Mount { options, ..Mount::new(source, target, has("ro")) })
}

fn long(project: &Project, item: &Value) -> Option<Mount> {
    let decoder = &project.decoder;
    decoder.allow_keys(item, "an item of `volumes`", &LONG_SYNTAX);
    if let Some(subpath) = item.get("volume").and_then(|volume| volume.field("subpath")) {
        return decoder.reject(
            &subpath.place,
            "`subpath` is not supported",
            "use a separate volume",
        );
    }
    let target = decoder.text_of(item, "target").unwrap_or_default();
    let kind = decoder.text_of(item, "type");
    let source = match (kind.as_deref(), item.get("source")) {
        _ if Path::new(&target) == Path::new(SHM) => MountSource::Tmpfs,
        (Some("volume") | None, None) => MountSource::Anonymous,
        (Some("volume") | None, Some(name)) => {
            volume(project, &decoder.text(name, "`source`")?, name)?
        }
        (Some("bind"), Some(path)) => bind(decoder, &decoder.template(path, "`source`")?, path)?,
        (Some("tmpfs"), _) => MountSource::Tmpfs,
        _ => {
            let message = "this `type` of `volumes` is not supported, or lacks a `source`";
            return decoder.reject(&item.place, message, "`volume`, `bind` or `tmpfs`");
        }
    };
    let options = if kind.as_deref() == Some("tmpfs") {
        let tmpfs = item.get("tmpfs").map(|options| long_tmpfs(decoder, options));
        Some(MountOptions::Tmpfs(tmpfs.unwrap_or_default()))
    } else {
        let no_copy = item.get("volume").and_then(|volume| decoder.flag_of(volume, "nocopy"));
        (no_copy == Some(true)).then_some(MountOptions::NoCopy)
    };
    let read_only = decoder.flag_of(item, "read_only") == Some(true);
    Some(Mount { source, target, read_only, options })
}

fn volume(project: &Project, name: &str, at: &Value) -> Option<MountSource> {
    let decoder = &project.decoder;
    let definition = &project.definition("volumes", name, at)?.value;
    let known = ["name", "driver", "driver_opts", "external", "labels"];
    decoder.allow_keys(definition, &format!("the volume `{name}`"), &known);
    if let Some(place) = project.external(definition) {
        let message =
            format!("the volume `{name}` is `external`, but every run starts with empty volumes");
        return decoder.reject(
            place,
            message,
            "remove `external`, and fill the volume in a setup job",
        );
    }
    let options = definition.get("driver_opts");
    let is_tmpfs = options.and_then(|options| decoder.text_of(options, "type"));
    if is_tmpfs.as_deref() == Some("tmpfs") {
        decoder.warnings.add("`driver_opts` is not applied, so the data survives a restart", name);
    } else if let Some(device) = options.and_then(|options| options.get("device")) {
        let mode = options.and_then(|options| decoder.text_of(options, "o")).unwrap_or_default();
        return match mode.split(',').any(|option| option.ends_with("bind")) {
            true => bind(decoder, &decoder.template(device, "`device`")?, device),
            false => {
                decoder.reject(&device.place, "`driver_opts.device` is not supported", WAY_OUT)
            }
        };
    }
    if decoder.text_of(definition, "driver").is_some_and(|driver| driver != "local") {
        let place = &definition.field("driver")?.place;
        return decoder.reject(place, "only the volume `driver` `local` is supported", WAY_OUT);
    }
    // Two keys with one `name` are one volume.
    let same = |other: &&Field| {
        let name_of = |definition| decoder.text_of(definition, "name");
        name_of(definition).is_some_and(|name| name_of(&other.value) == Some(name))
    };
    let first = decoder.fields_of(&project.root, "volumes").iter().find(same);
    Some(MountSource::Volume(first.map_or(name, |first| &first.key).into()))
}

/// The source stays a template if it has variables.
fn bind(decoder: &Decoder, template: &str, at: &Value) -> Option<MountSource> {
    let written = decoder.expand(template, &at.place)?;
    let path = host_path(&at.directory, &written);
    if let Some(why) = why_not_mountable(&path) {
        return decoder.reject(&at.place, format!("`volumes` cannot mount {why}"), WAY_OUT);
    }
    let escaped = |path: &Path| PathBuf::from(interpolate::escape(&path.to_string_lossy()));
    Some(MountSource::Bind(if !template.contains('$') {
        escaped(&path)
    } else if host_path(&decoder.origin.directory, &written) == path {
        template.into()
    } else {
        escaped(&at.directory).join(template)
    }))
}

/// A socket would let a node act outside the sandbox.
fn why_not_mountable(path: &Path) -> Option<&'static str> {
    let real = path.canonicalize().unwrap_or(path.into());
    let is_socket = |path: &Path| fs::metadata(path).is_ok_and(|it| it.file_type().is_socket());
    let mut entries = fs::read_dir(&real).into_iter().flatten().flatten();
    if is_plain_device(&real) {
        None
    } else if is_socket(&real)
        || path.extension().is_some_and(|end| end == "sock" || end == "socket")
    {
        Some("a socket of the host")
    } else if real.parent().is_none() || OF_THE_HOST.iter().any(|own| real.starts_with(own)) {
        Some("the host's /, /dev, /proc, /sys or /run")
    } else if entries.any(|entry| entry.file_type().is_ok_and(|kind| kind.is_socket())) {
        Some("a directory that contains a socket")
    } else {
        None
    }
}
