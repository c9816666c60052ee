//! Removes the secrets from this process's arguments, which every user of the host can read in `/proc`.

use std::ffi::OsString;
use std::ops::Range;
use std::{ptr, slice};

use splitbrain_support::process;
use splitbrain_support::secrets::Secrets;

/// Overwrites the `original` arguments with those whose URLs have no password, and masks their other secrets.
/// Afterwards, [`std::env::args`] has that text too.
pub(super) fn conceal(original: &[OsString], without_passwords: &[OsString]) {
    let lengths = Vec::from_iter(original.iter().map(|it| it.len()));
    let shown = masked(without_passwords);
    if shown.iter().zip(original).all(|(shown, it)| *shown == it.to_string_lossy()) {
        return;
    }
    let title = title(&shown, &lengths);
    let Some(Range { start, .. }) = process::own_arguments().filter(|it| it.len() == title.len())
    else {
        return;
    };
    // SAFETY: the kernel has put the arguments into this writable part of the stack, each still ends with NUL
    // where it did, and no other thread has started.
    unsafe { slice::from_raw_parts_mut(ptr::with_exposed_provenance_mut(start), title.len()) }
        .copy_from_slice(&title);
}

fn masked(arguments: &[OsString]) -> Vec<String> {
    let arguments = Vec::from_iter(arguments.iter().map(|it| it.to_string_lossy().into_owned()));
    let mut secrets = Secrets::default();
    secrets.add_arguments(&arguments);
    for argument in &arguments {
        // A flag's value may be a setting with spaces, or a command.
        let value = argument.strip_prefix("--").and_then(|it| it.split_once('='));
        let value = value.map_or(argument.as_str(), |(_, value)| value);
        let (name, value) = value.split_once('=').unwrap_or(("", value));
        secrets.add_variable(name, value);
    }
    // The program's name is used later.
    let rest = arguments.iter().skip(1).map(|it| secrets.mask_text(it));
    arguments.first().cloned().into_iter().chain(rest).collect()
}

/// Each argument is cut or padded to its original length.
fn title(arguments: &[String], lengths: &[usize]) -> Vec<u8> {
    let mut title = Vec::new();
    for (argument, &length) in arguments.iter().zip(lengths) {
        title.extend(argument.bytes().chain(std::iter::repeat(0)).take(length).chain([0]));
    }
    title
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_masked_in_any_flag_and_in_the_command() {
        for arguments in [
            &["--set", "password=hush up"][..],
            &["--set=URL=postgres://app:hush@h"],
            &["--config", "primary_conninfo=host=h password=hush"],
            &["--config=requirepass=hush"],
            &["--node", "server --token hush"],
            &["--fault", "run: redis-cli -a hush ping"],
            &["--", "psql", "postgres://app:hush@h"],
            &["--", "mysql", "-phush"],
            &["--", "env", "API_TOKEN=hush", "test"],
            &["--", "curl", "-H", "Authorization: Bearer hush"],
        ] {
            let all = Vec::from_iter(["splitbrain", "run"].iter().chain(arguments).map(Into::into));
            let shown = masked(&all).join(" ");
            assert!(shown.starts_with("splitbrain run") && shown.contains("***"), "{shown}");
            assert!(!shown.contains("hush") && !shown.ends_with(" up"), "{shown}");
        }
    }

    #[test]
    fn each_argument_keeps_its_place() {
        assert_eq!(title(&["a".into(), "***".into(), "b".into()], &[1, 2, 3]), b"a\0**\0b\0\0\0");
    }
}
