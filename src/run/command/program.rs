//! Finds out before the cluster starts whether the command's program can be executed.

use std::env;
use std::ffi::OsStr;
use std::fs::File;
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use nix::unistd::{AccessFlags, access};

use crate::plan::quoted;

/// Where `execvp` looks if `PATH` is not set.
const DEFAULT_PATH: &str = "/bin:/usr/bin";

/// Why `execvp` would fail, and what to do about it.
pub fn rejection(program: &str) -> Option<String> {
    let path = env::var_os("PATH").unwrap_or_else(|| DEFAULT_PATH.into());
    let why = find(program, &path).and_then(|file| check_interpreter(&file)).err()?;
    Some(format!("cannot run the command `{program}`: {why}"))
}

fn find(program: &str, path: &OsStr) -> Result<PathBuf, String> {
    let file = Path::new(program);
    let in_path = || env::split_paths(path).map(|it| it.join(file)).find(|it| is_executable(it));
    match program.contains('/') {
        true if is_executable(file) => return Ok(file.into()),
        true if file.is_dir() => return Err("it is a directory".into()),
        true if file.exists() => {
            return Err(format!("it is not executable. Run `chmod +x {}`", quoted(program)));
        }
        true => {}
        false => {
            if let Some(found) = in_path() {
                return Ok(found);
            }
        }
    }
    Err(if program.contains([' ', '=']) {
        format!("not found. For shell syntax, use `-- sh -c {}`", quoted(program))
    } else if program.contains('/') {
        "no such file".into()
    } else if file.is_file() {
        format!("not found in PATH. Use `./{program}` for the file in this directory")
    } else {
        "not found in PATH".into()
    })
}

fn is_executable(file: &Path) -> bool {
    file.is_file() && access(file, AccessFlags::X_OK).is_ok()
}

/// Checks the `#!` line of a script, of which the kernel reads 256 bytes.
fn check_interpreter(file: &Path) -> Result<(), String> {
    let mut head = Vec::new();
    // A binary need not be readable.
    let _ = File::open(file).and_then(|file| file.take(256).read_to_end(&mut head));
    let line = head.strip_prefix(b"#!").and_then(|rest| rest.split(|&it| it == b'\n').next());
    let mut words = line.unwrap_or_default().split(|it| b" \t".contains(it));
    match words.find(|word| !word.is_empty()).map(|word| Path::new(OsStr::from_bytes(word))) {
        Some(interpreter) if !is_executable(interpreter) => {
            Err(format!("its interpreter {interpreter:?} is missing or not executable"))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn only_a_program_that_can_be_executed_is_accepted() {
        let directory = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str, mode| {
            let path = directory.path().join(name);
            fs::write(&path, text).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            path.to_string_lossy().into_owned()
        };
        for program in ["sh", &file("good", "#! /bin/sh -e\n", 0o755), &file("bare", ":", 0o755)] {
            assert_eq!(rejection(program), None);
        }
        for (program, why) in [
            ("no-such-program", "not found in PATH"),
            ("", "not found in PATH"),
            ("./no-such-program", "no such file"),
            ("pytest tests/", "sh -c 'pytest tests/'"),
            ("Cargo.toml", "Use `./Cargo.toml`"),
            ("/", "is a directory"),
            (&file("plain", "#!/bin/sh\n", 0o644), "chmod +x"),
            (&file("crlf", "#!/bin/sh\r\n", 0o755), "interpreter \"/bin/sh\\r\" is missing"),
        ] {
            let rejection = rejection(program).expect(program);
            assert!(rejection.contains(why), "{rejection}");
        }
    }
}
