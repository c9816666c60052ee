//! Why this machine would not let us make a sandbox, and what its owner can do about it.

use std::{fmt, fs};

use nix::errno::Errno;
use serde::{Deserialize, Serialize};

/// Names every flag, because each missing one hides the next: seccomp denies the namespaces, AppArmor the
/// mounts, and the kernel mounts no /proc while parts of the container's are masked.
pub const CONTAINER_FLAGS: &str = "In a container, pass these flags to `docker run`: --user \
    \"$(id -u):$(id -g)\" --security-opt seccomp=unconfined --security-opt apparmor=unconfined \
    --security-opt systempaths=unconfined (or --privileged)";

/// The rules of docs/splitbrain.apparmor. Messages quote them, because `cargo install` installs no such file.
const APPARMOR_PROFILE: &str =
    "abi <abi/4.0>, profile splitbrain /**/splitbrain flags=(unconfined) { userns, }";
/// Where the user installs the profile.
pub const APPARMOR_FILE: &str = "/etc/apparmor.d/splitbrain";

/// The effect of the AppArmor profile, and how to remove it.
pub fn apparmor_notice() -> String {
    format!(
        "With the AppArmor profile, every program named splitbrain, and whatever runs through it, \
         gains user namespaces (to remove it: sudo apparmor_parser -R {APPARMOR_FILE} && sudo rm \
         {APPARMOR_FILE})"
    )
}

/// A step on the way into the sandbox that the kernel refused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    /// What was tried, as a noun: `mounting /proc`.
    pub step: String,
    /// The kernel's error number.
    pub errno: i32,
    /// Whether the caller was root.
    pub root: bool,
    /// The settings of this machine that decide about it.
    pub facts: Facts,
}

/// Kernel settings that forbid user namespaces; `None` where the kernel does not have them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Facts {
    /// Debian's kernel.unprivileged_userns_clone: 0 forbids.
    pub unprivileged_userns_clone: Option<String>,
    /// user.max_user_namespaces: 0 forbids.
    pub max_user_namespaces: Option<String>,
    /// Ubuntu's kernel.apparmor_restrict_unprivileged_userns: 1 takes their capabilities away.
    pub apparmor_restrict: Option<String>,
}

impl Facts {
    /// Reads the settings of this machine.
    pub fn read() -> Facts {
        let setting = |name: &str| {
            let text = fs::read_to_string(format!("/proc/sys/{}", name.replace('.', "/")));
            text.ok().map(|text| text.trim().to_string())
        };
        Facts {
            unprivileged_userns_clone: setting("kernel.unprivileged_userns_clone"),
            max_user_namespaces: setting("user.max_user_namespaces"),
            apparmor_restrict: setting("kernel.apparmor_restrict_unprivileged_userns"),
        }
    }

    /// The commands that lift what is forbidden by settings; empty if no setting forbids it.
    pub fn mend(&self) -> Vec<String> {
        let mut commands = Vec::new();
        if self.unprivileged_userns_clone.as_deref() == Some("0") {
            commands.push("sudo sysctl -w kernel.unprivileged_userns_clone=1".to_string());
        }
        if self.max_user_namespaces.as_deref() == Some("0") {
            commands.push("sudo sysctl -w user.max_user_namespaces=15000".to_string());
        }
        if self.apparmor_restrict.as_deref() == Some("1") {
            commands.push(format!("echo '{APPARMOR_PROFILE}' | sudo tee {APPARMOR_FILE}"));
            commands.push(format!("sudo apparmor_parser -r {APPARMOR_FILE}"));
        }
        commands
    }

    /// The commands of [`Facts::mend`] as one line, with their side effects. `None` if there are none.
    pub fn advice(&self) -> Option<String> {
        let commands = self.mend().join(" && ");
        if self.apparmor_restrict.as_deref() == Some("1") {
            return Some(format!("`{commands}`. {}", apparmor_notice()));
        }
        (!commands.is_empty()).then_some(commands)
    }
}

impl Refusal {
    pub(super) fn new(step: &str, errno: Errno) -> Refusal {
        Refusal {
            step: step.to_string(),
            errno: errno as i32,
            root: nix::unistd::geteuid().is_root(),
            facts: Facts::read(),
        }
    }

    /// The suggested fix, as complete sentences.
    pub fn mend(&self) -> String {
        let settings = if let Some(advice) = self.facts.advice().filter(|_| !self.root) {
            format!("A kernel setting forbids it. To allow it: {advice}")
        } else if self.errno == Errno::ENOSPC as i32 {
            "The limit on namespaces is reached. To raise it: sudo sysctl -w \
             user.max_user_namespaces=15000 user.max_net_namespaces=15000"
                .to_string()
        } else {
            CONTAINER_FLAGS.to_string()
        };
        if self.root { format!("{settings}.") } else { format!("{settings}. Or run it with sudo.") }
    }
}

impl Refusal {
    /// What failed, without the advice.
    pub fn cause(&self) -> String {
        let errno = Errno::from_raw(self.errno);
        format!("cannot create the sandbox: {} failed: {} ({errno:?}).", self.step, errno.desc())
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.cause(), self.mend())
    }
}

impl std::error::Error for Refusal {}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(errno: Errno, step: &str, root: bool, facts: Facts) -> Refusal {
        Refusal { step: step.to_string(), errno: errno as i32, root, facts }
    }

    #[test]
    fn a_forbidding_setting_is_named_with_its_command() {
        let facts = Facts {
            apparmor_restrict: Some("1".into()),
            max_user_namespaces: Some("0".into()),
            ..Facts::default()
        };
        let text = refusal(Errno::EACCES, "making mounts private", false, facts).to_string();
        assert!(text.contains("making mounts private failed"), "{text}");
        assert!(text.contains("EACCES"), "{text}");
        for part in [APPARMOR_PROFILE, "parser -r", "gains user namespaces", "parser -R"] {
            assert!(text.contains(part), "{text}");
        }
        assert!(!text.contains("apparmor_restrict_unprivileged_userns"), "{text}");
        assert!(text.contains("user.max_user_namespaces=15000"), "{text}");
        assert!(text.ends_with("Or run it with sudo."), "{text}");
    }

    #[test]
    fn the_quoted_profile_is_the_shipped_one() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/splitbrain.apparmor");
        let file = fs::read_to_string(path).unwrap();
        let rules = file.lines().filter(|line| !line.starts_with('#'));
        let words: Vec<&str> = rules.flat_map(str::split_whitespace).collect();
        assert_eq!(words.join(" "), APPARMOR_PROFILE);
    }

    #[test]
    fn settings_that_allow_it_are_not_blamed() {
        let facts = Facts {
            unprivileged_userns_clone: Some("1".into()),
            max_user_namespaces: Some("96365".into()),
            apparmor_restrict: Some("0".into()),
        };
        assert_eq!(facts.mend(), Vec::<String>::new());
        let text = refusal(Errno::EPERM, "a user namespace", false, facts).to_string();
        for flag in ["seccomp=", "apparmor=", "systempaths=", "--privileged"] {
            assert!(text.contains(flag), "{text}");
        }
        assert!(!text.contains("sysctl"), "{text}");
    }

    #[test]
    fn root_is_not_told_to_become_root() {
        let text = refusal(Errno::EPERM, "a fresh /proc", true, Facts::default()).to_string();
        assert!(text.contains("systempaths=unconfined"), "{text}");
        assert!(!text.contains("sudo"), "{text}");
    }

    #[test]
    fn a_reached_limit_is_told_apart() {
        let text = refusal(Errno::ENOSPC, "a user namespace", false, Facts::default()).to_string();
        assert!(text.contains("limit on namespaces"), "{text}");
    }
}
