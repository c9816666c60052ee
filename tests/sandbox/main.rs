//! The sandbox, the prober and the nemesis on this machine's kernel, from outside.
//!
//! A harness of its own: the sandbox has to be entered before a thread is started, so every
//! scenario runs in a process of its own, `sandbox --scenario NAME`, and the checks look at its
//! output, its exit code and what is left of it. Run by root, everything is done once as root
//! and once more as an ordinary user (`nobody`). `--ignored` prints its speed on this host.
//!
//!     cargo test -p splitbrain --test sandbox [PART OF A CHECK'S NAME]

mod checks;
mod measure;
mod scenarios;
mod stage;

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use libtest_mimic::{Arguments, Trial};

const NOBODY: u32 = 65_534;

/// Who runs the scenarios.
#[derive(Debug, Clone)]
pub struct Runner {
    /// This program, where that user can read it.
    program: PathBuf,
    /// `None`: as whoever runs the tests.
    uid: Option<u32>,
    /// A folder that this user may write to.
    folder: PathBuf,
}

impl Runner {
    /// A command that runs one of the scenarios.
    pub fn scenario(&self, name: &str) -> Command {
        let mut command = Command::new(&self.program);
        command.args(["--scenario", name]).current_dir(&self.folder);
        if let Some(uid) = self.uid {
            command.uid(uid).gid(uid).env("PATH", "/usr/local/bin:/usr/bin:/bin");
        }
        command
    }
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let [option, scenario, rest @ ..] = &*arguments
        && option == "--scenario"
    {
        return scenarios::run(scenario, rest);
    }
    let users = match nix::unistd::geteuid().is_root() {
        true => vec![("as root", None), ("as an ordinary user", Some(NOBODY))],
        false => vec![("as an ordinary user", None)],
    };
    let mut trials = Vec::new();
    for (user, uid) in users {
        for (name, check) in checks::ALL {
            let trial = Trial::test(format!("{name} ({user})"), move || {
                let folder = tempfile::tempdir()?;
                check(&runner(folder.path(), uid));
                Ok(())
            });
            trials.push(trial.with_ignored_flag(name == checks::MEASURED));
        }
    }
    // The checks compare the host before and after a scenario.
    let arguments = Arguments { test_threads: Some(1), ..Arguments::from_args() };
    libtest_mimic::run(&arguments, trials).exit_code()
}

fn runner(directory: &Path, uid: Option<u32>) -> Runner {
    let own = std::env::current_exe().expect("this program");
    fs::set_permissions(directory, fs::Permissions::from_mode(0o755)).expect("own folder");
    let (program, folder) = (directory.join("program"), directory.join("work"));
    fs::copy(own, &program).expect("a copy of this program");
    fs::create_dir(&folder).expect("a folder");
    std::os::unix::fs::chown(&folder, uid, uid).expect("chown of an own folder");
    Runner { program, uid, folder }
}
