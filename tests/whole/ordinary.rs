//! An ordinary user for a test. When the tests run as root, it is created and removed with the test.

use std::fs;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::thread;
use std::time::Duration;

use nix::unistd::{User, geteuid};

use crate::scene::Scene;
use crate::support::splitbrain;

/// A user who is not root, with a home and a copy of the program in the scene's directory.
pub struct Ordinary {
    binary: PathBuf,
    pub home: PathBuf,
    pub uid: u32,
    /// Made for the test.
    made: Option<User>,
}

impl Ordinary {
    pub fn in_scene(scene: &Scene) -> Ordinary {
        let home = scene.path().join("home");
        fs::create_dir(&home).unwrap();
        let binary = home.join("splitbrain");
        fs::copy(splitbrain().get_program(), &binary).unwrap();
        let made = geteuid().is_root().then(|| make_user(&home));
        if let Some(user) = &made {
            // The scene's own folder is for its owner only.
            fs::set_permissions(scene.path(), fs::Permissions::from_mode(0o755)).unwrap();
            let (uid, gid) = (Some(user.uid.as_raw()), Some(user.gid.as_raw()));
            for path in [&home, &binary] {
                chown(path, uid, gid).unwrap();
            }
        }
        let uid = made.as_ref().map_or(geteuid(), |user| user.uid).as_raw();
        Ordinary { binary, home, uid, made }
    }

    /// `splitbrain ARGUMENTS` as that user, from a login's environment.
    pub fn command(&self, arguments: &[&str]) -> Command {
        self.program(&self.binary, arguments)
    }

    /// A command line as that user, with `splitbrain` on the path.
    pub fn shell(&self, line: &str) -> Command {
        self.program(Path::new("/bin/sh"), &["-c", line])
    }

    fn program(&self, program: &Path, arguments: &[&str]) -> Command {
        let mut command = match &self.made {
            None => Command::new(program),
            Some(user) => {
                let mut command = Command::new("setpriv");
                command
                    .arg(format!("--reuid={}", user.uid))
                    .arg(format!("--regid={}", user.gid))
                    .args(["--clear-groups", "--no-new-privs", "--inh-caps=-all"])
                    .arg(program);
                command
            }
        };
        command
            .args(arguments)
            .env_clear()
            .envs(crate::shared::SEARCHABLE)
            .env("HOME", &self.home)
            .env("PATH", format!("{}:/usr/local/bin:/usr/bin:/bin", self.home.display()))
            .current_dir(&self.home);
        command
    }

    pub fn say(&self, arguments: &[&str]) -> Output {
        self.command(arguments).output().unwrap()
    }
}

impl Drop for Ordinary {
    fn drop(&mut self) {
        if let Some(user) = &self.made {
            // `userdel` refuses while the user's killed processes are still exiting.
            let is_removed = (0..50).any(|attempt| {
                thread::sleep(Duration::from_millis(if attempt == 0 { 0 } else { 200 }));
                let removed = Command::new("userdel").arg(&user.name).output();
                removed.is_ok_and(|output| output.status.success())
            });
            assert!(is_removed, "{} stays", user.name);
        }
    }
}

fn make_user(home: &Path) -> User {
    let name = format!("splitbrain-test-{}", std::process::id());
    let output = Command::new("useradd")
        .args(["--no-create-home", "--shell", "/bin/sh", "--home-dir"])
        .arg(home)
        .arg(&name)
        .output()
        .expect("useradd of the package passwd");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    User::from_name(&name).unwrap().expect("the user that was made")
}
