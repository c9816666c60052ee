//! `ulimits`, `shm_size` and the options of a tmpfs.

use std::collections::BTreeMap;

use splitbrain_sandbox::image::Ulimit;
use splitbrain_spec::{Mount, MountOptions, Tmpfs};

use super::decoder::Decoder;
use super::tree::{Field, Value};

pub const SHM: &str = "/dev/shm";
/// Docker's, in bytes.
const DEFAULT_SHM_SIZE: u64 = 64 << 20;

pub fn ulimits(decoder: &Decoder, name: &str, service: &Value) -> BTreeMap<String, Ulimit> {
    let Some(all) = service.get("ulimits") else { return BTreeMap::new() };
    decoder.allow_keys(all, "`ulimits`", &Ulimit::names());
    let number = |map: &Value, key: &str| {
        decoder.parsed_of(map, key, "a whole number, or -1", |text| text.parse().ok())
    };
    let read = |Field { key, place, value, .. }: &Field| {
        let limit = if value.is_map() {
            decoder.allow_keys(value, "an item of `ulimits`", &["soft", "hard"]);
            if value.get("soft").and(value.get("hard")).is_none() {
                return decoder.reject(
                    place,
                    format!("`{key}` lacks a limit"),
                    "`soft` and `hard`",
                );
            }
            Ulimit { soft: number(value, "soft")?, hard: number(value, "hard")? }
        } else {
            number(all, key).map(|both| Ulimit { soft: both, hard: both })?
        };
        if !limit.values().is_sorted() {
            let message = format!("the soft limit of `{key}` exceeds its hard limit");
            return decoder.reject(place, message, "lower `soft`");
        }
        let (_, [_, hard]) = limit.on_host(key)?;
        if hard < limit.values()[1] {
            let difference =
                format!("`ulimits.{key}` is lowered to this host's hard limit of {hard}");
            decoder.warnings.add(difference, name);
        }
        Some((key.clone(), limit))
    };
    all.fields().iter().filter(|field| !field.key.starts_with("x-")).filter_map(read).collect()
}

/// The options of /dev/shm. `None` if it stands in for a directory of the host or a volume.
pub fn shm(decoder: &Decoder, name: &str, service: &Value, mounts: &[Mount]) -> Option<Tmpfs> {
    let size = size_of(decoder, service, "shm_size").or(Some(DEFAULT_SHM_SIZE));
    match mounts.iter().find(|mount| mount.target == SHM).map(|mount| mount.options) {
        Some(Some(MountOptions::Tmpfs(tmpfs))) => Some(tmpfs),
        Some(_) => {
            decoder.warnings.add("a mount on /dev/shm is replaced by a private, empty one", name);
            None
        }
        None if decoder.text_of(service, "ipc").as_deref() == Some("host") => None,
        None => Some(Tmpfs { size, ..Tmpfs::default() }),
    }
}

/// The `tmpfs` map of an item of `volumes`.
pub fn long_tmpfs(decoder: &Decoder, options: &Value) -> Tmpfs {
    decoder.allow_keys(options, "`tmpfs`", &["size", "mode"]);
    let mode = decoder.mode_of(options).filter(|mode| *mode != 0);
    Tmpfs { mode, size: size_of(decoder, options, "size"), ..Tmpfs::default() }
}

/// The options of `TARGET:OPTION,...`, and whether it is read-only.
pub fn short_tmpfs(decoder: &Decoder, target: &str, options: &str) -> (Tmpfs, bool) {
    let (mut tmpfs, mut read_only) = (Tmpfs::default(), false);
    let mut apply = |name: &str, value: &str| {
        match name {
            "mode" => tmpfs.mode = Some(u32::from_str_radix(value, 8).ok()?),
            "uid" => tmpfs.uid = value.parse().ok()?,
            "gid" => tmpfs.gid = value.parse().ok()?,
            "size" => tmpfs.size = Some(size(value)?),
            "exec" | "noexec" => tmpfs.exec = name == "exec",
            "ro" | "rw" => read_only = name == "ro",
            "" | "defaults" | "nodev" | "nosuid" | "relatime" => {}
            _ => return None,
        }
        Some(())
    };
    for option in options.split(',') {
        let (name, value) = option.split_once('=').unwrap_or((option, ""));
        if apply(name, value).is_none() {
            decoder.warnings.add(format!("the `tmpfs` option `{name}` is not applied"), target);
        }
    }
    (tmpfs, read_only)
}

/// Zero counts as absent.
fn size_of(decoder: &Decoder, map: &Value, key: &str) -> Option<u64> {
    decoder.parsed_of(map, key, "a size such as `256m` or `1gb`", size).filter(|size| *size > 0)
}

/// Bytes. Docker's units are binary however they are spelled.
fn size(text: &str) -> Option<u64> {
    let text = text.to_lowercase();
    let text = text.strip_suffix("ib").or(text.strip_suffix('b')).unwrap_or(&text);
    let with_unit = |(unit, power)| Some((text.strip_suffix(unit)?, power));
    let (number, power) = "kmgtp".chars().zip(1..).find_map(with_unit).unwrap_or((text, 0));
    let bytes = number.trim_end().parse::<f64>().ok()? * 1024_f64.powi(power);
    (0.0..1e18).contains(&bytes).then_some(bytes as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_binary() {
        let sizes = ["100", "100b", "2k", "1.5 GB", "64MiB"].map(size);
        assert_eq!(sizes, [100, 100, 2048, 3 << 29, 64 << 20].map(Some));
        assert_eq!(["", "m", "-1", "50%", "inf"].map(size), [None; 5]);
    }
}
