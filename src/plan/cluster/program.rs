//! Finds out before the cluster starts whether a user's program can be executed.

use std::env;
use std::ffi::OsStr;
use std::fs::File;
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use nix::unistd::{AccessFlags, access};
use splitbrain_spec::quoted;

/// Where `execvp` looks if `PATH` is not set.
const DEFAULT_PATH: &str = "/bin:/usr/bin";

/// Why a program cannot be executed.
#[derive(Debug)]
pub enum ExecError {
    NotFound,
    Directory,
    NotExecutable,
    /// The interpreter in its `#!` line is missing or not executable.
    Interpreter(PathBuf),
}

/// Why `execvp` would fail, and what to do about it.
pub fn rejection(program: &str) -> Option<String> {
    let why = match resolve(program).err()? {
        ExecError::Directory => "it is a directory".into(),
        ExecError::NotExecutable => {
            format!("it is not executable. Run `chmod +x {}`", quoted(program))
        }
        ExecError::Interpreter(interpreter) => {
            format!("its interpreter {interpreter:?} is missing or not executable")
        }
        ExecError::NotFound if program.contains([' ', '=']) => {
            format!("not found. For shell syntax, use `-- sh -c {}`", quoted(program))
        }
        ExecError::NotFound if program.contains('/') => "no such file".into(),
        ExecError::NotFound if Path::new(program).is_file() => {
            format!("not found in PATH. Use `./{program}` for the file in this directory")
        }
        ExecError::NotFound => "not found in PATH".into(),
    };
    Some(format!("cannot run the command `{program}`: {why}"))
}

/// The file that `execvp` would execute. A bare name is looked up in `PATH`.
pub fn resolve(program: &str) -> Result<PathBuf, ExecError> {
    let file = find(Path::new(program))?;
    match missing_interpreter(&head(&file)) {
        Some(interpreter) => Err(ExecError::Interpreter(interpreter.into())),
        None => Ok(file),
    }
}

/// Whether the file is text without a `#!` line. `execvp` passes such a file to the shell, but `execve` fails.
pub fn lacks_shebang(file: &Path) -> bool {
    let head = head(file);
    !head.is_empty() && !head.starts_with(b"#!") && !head.contains(&0)
}

fn find(program: &Path) -> Result<PathBuf, ExecError> {
    if !program.as_os_str().as_bytes().contains(&b'/') {
        let path = env::var_os("PATH").unwrap_or_else(|| DEFAULT_PATH.into());
        let mut files = env::split_paths(&path).map(|directory| directory.join(program));
        return files.find(|file| is_executable(file)).ok_or(ExecError::NotFound);
    }
    match program {
        file if is_executable(file) => Ok(file.into()),
        file if file.is_dir() => Err(ExecError::Directory),
        file if file.exists() => Err(ExecError::NotExecutable),
        _ => Err(ExecError::NotFound),
    }
}

fn is_executable(file: &Path) -> bool {
    file.is_file() && access(file, AccessFlags::X_OK).is_ok()
}

/// The 256 bytes in which the kernel looks for a `#!` line.
fn head(file: &Path) -> Vec<u8> {
    let mut head = Vec::new();
    // A binary need not be readable.
    let _ = File::open(file).and_then(|file| file.take(256).read_to_end(&mut head));
    head
}

/// The interpreter of a script, or the program that it names after `env`, if that cannot be executed.
fn missing_interpreter(head: &[u8]) -> Option<&Path> {
    let line = head.strip_prefix(b"#!")?.split(|&byte| byte == b'\n').next()?;
    let mut words = line.split(|byte| b" \t".contains(byte)).filter(|word| !word.is_empty());
    let interpreter = Path::new(OsStr::from_bytes(words.next()?));
    if !is_executable(interpreter) {
        return Some(interpreter);
    }
    // Other options, assignments and expansions can change what `env` runs.
    let is_plain = |word: &&[u8]| word[0] != b'-' && !word.iter().any(|it| b"=$'\"".contains(it));
    let program = Path::new(OsStr::from_bytes(words.find(|word| *word != b"-S").filter(is_plain)?));
    (interpreter.ends_with("env") && find(program).is_err()).then_some(program)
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
        assert_eq!(rejection("sh"), None);
        for text in ["#! /bin/sh -e\n", ":", "#!/usr/bin/env sh\n", "#!/usr/bin/env -S A=b sh\n"] {
            assert_eq!(rejection(&file("good", text, 0o755)), None);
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
            (&file("env", "#!/usr/bin/env no-such\n", 0o755), "interpreter \"no-such\""),
            (&file("split", "#!/usr/bin/env -S no-such -u\n", 0o755), "interpreter \"no-such\""),
        ] {
            let rejection = rejection(program).expect(program);
            assert!(rejection.contains(why), "{rejection}");
        }
    }
}
