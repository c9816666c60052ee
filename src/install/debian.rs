//! Debian packages: the only step that requires root.

use std::collections::BTreeSet;
use std::process::Command;

use nix::unistd::Uid;

use super::Error;
use super::work::Work;

/// Also run by `scripts/install-dependencies`.
const INSTALL: &str = include_str!("apt.sh");
/// How the script reports a service that it disabled.
const DISABLED: &str = "disabled at boot: ";
/// From apt's error under `--no-remove`.
const CONFLICT: &str = "remove is disabled";

/// Installs packages and returns the new services, which are disabled. `sudo` prompts for the
/// password on the terminal.
pub fn install(work: &Work, packages: &BTreeSet<String>) -> Result<Vec<String>, Error> {
    let mut words = vec!["sh", "-c", INSTALL, "install"];
    words.extend(packages.iter().map(String::as_str));
    if !Uid::effective().is_root() {
        // Prompt before the progress bar takes over the terminal. `--validate` would also prompt
        // users who need no password.
        let asked = Command::new("sudo").arg("true").status();
        let asked = asked.map_err(|error| Error::NotRun { program: "sudo".into(), error })?;
        if !asked.success() {
            return Err(Error::Refused("sudo did not grant root privileges".into()));
        }
        words.insert(0, "sudo");
    }
    match work.run(words[0], &words[1..]) {
        Ok(output) => {
            let disabled = output.lines().filter_map(|line| line.strip_prefix(DISABLED));
            Ok(disabled.map(str::to_string).collect())
        }
        Err(Error::Failed { status, mut said, .. }) => {
            if said.contains(CONFLICT) {
                said += "\nThe packages conflict with installed ones, and splitbrain never removes a \
                         package. Use a container or another host.";
            }
            let packages: Vec<&str> = packages.iter().map(String::as_str).collect();
            let command = format!("apt-get install {}", packages.join(" "));
            Err(Error::Failed { command, status, said })
        }
        Err(error) => Err(error),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::process::Output;

    use super::*;

    /// Whether this host denies user namespaces. If so, reports the test as skipped.
    fn is_skipped() -> bool {
        let mount = "unshare --user --map-root-user --mount mount -t tmpfs none /run";
        let is_denied = !Command::new("sh").args(["-c", mount]).output().unwrap().status.success();
        if is_denied {
            crate::tier::skip("user namespaces are not allowed");
        }
        is_denied
    }

    /// Runs the script in a user namespace with an empty /run, `root` as the system's root, and a
    /// shell script in place of `apt-get`.
    fn install_with(root: &Path, setup: &str, apt: &str) -> Output {
        const WORLD: &str = "\
set -e
mount -t tmpfs none /run
cd \"$DPKG_ROOT\"
sh -ec \"$1\"
mkdir /run/programs
printf '#!/bin/sh\\n%s\\n' \"$2\" > /run/programs/apt-get
printf '#!/bin/sh\\necho \"$@\" >> update-rc.d\\n' > /run/programs/update-rc.d
chmod +x /run/programs/*
PATH=/run/programs:$PATH exec sh -c \"$3\" install store";
        Command::new("unshare")
            .args(["--user", "--map-root-user", "--mount"])
            .args(["sh", "-c", WORLD, "world", setup, apt, INSTALL])
            .env("DPKG_ROOT", root)
            .output()
            .expect("unshare runs")
    }

    fn printed(setup: &str, apt: &str) -> String {
        let output = install_with(tempfile::tempdir().unwrap().path(), setup, apt);
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).expect("text")
    }

    #[test]
    fn apt_sees_no_systemd_and_can_resolve_names() {
        if is_skipped() {
            return;
        }
        let apt = "cd /run/systemd; find . -type d -print -o -type f -exec cat {} +";
        let resolver = "mkdir -p /run/systemd/system /run/systemd/resolve; \
                        echo 'nameserver 127.0.0.53' > /run/systemd/resolve/stub-resolv.conf";
        // Once for `apt-get update` and once for `apt-get install`.
        assert_eq!(printed(resolver, apt), ".\n./resolve\nnameserver 127.0.0.53\n".repeat(2));
        assert_eq!(printed("mkdir -p /run/systemd/system", apt), ".\n".repeat(2));
    }

    #[test]
    fn apt_is_forbidden_to_remove_packages() {
        if is_skipped() {
            return;
        }
        let calls = printed("true", "echo \"$@\"");
        assert_eq!(calls, "update -q\ninstall -y -q --no-remove --no-install-recommends store\n");
    }

    #[test]
    fn only_new_services_are_disabled_even_if_apt_fails() {
        if is_skipped() {
            return;
        }
        const WANTS: &str = "etc/systemd/system/multi-user.target.wants";
        let setup = format!(
            "mkdir -p lib/systemd/system etc/init.d {WANTS}; \
             touch lib/systemd/system/own.service lib/systemd/system/upgraded.service etc/init.d/own; \
             ln -s /lib/systemd/system/own.service {WANTS}"
        );
        for exit in [0, 100] {
            let apt = format!(
                "[ $1 = install ] || exit 0; touch lib/systemd/system/store.service etc/init.d/store; \
                 ln -s /lib/systemd/system/store.service /lib/systemd/system/upgraded.service {WANTS}; \
                 ln -s /lib/systemd/system/store.service etc/systemd/system/alias.service; exit {exit}"
            );
            let root = tempfile::tempdir().unwrap();
            let output = install_with(root.path(), &setup, &apt);
            assert_eq!(output.status.code(), Some(exit), "{output:?}");
            assert_eq!(output.stdout, format!("{DISABLED}store.service\n").as_bytes());
            let enabled = |unit: &str| root.path().join(WANTS).join(unit).is_symlink();
            assert!(enabled("own.service") && enabled("upgraded.service"));
            assert!(!enabled("store.service") && !enabled("../alias.service"));
            let calls = std::fs::read_to_string(root.path().join("update-rc.d")).unwrap();
            assert_eq!(calls, "store disable\n");
        }
    }
}
