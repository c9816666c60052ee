//! Whether splitbrain can install a missing program on this host.

use splitbrain_targets::tools;

use crate::spec::{Need, Origin};

#[derive(Debug, Clone, Copy)]
pub struct Host {
    pub has_apt: bool,
}

impl Host {
    pub fn this() -> Host {
        Host { has_apt: tools::find("apt-get").is_some() }
    }

    /// Turns a missing need into a manual step if installing cannot satisfy it here.
    pub fn adapt(self, need: &Need) -> Need {
        let manual = |program, step| Need { program, from: Origin::Install(step), ..need.clone() };
        if let Some((name, versions)) = tools::versioned(&need.program)
            && let Some(found) = tools::find(name)
        {
            let program = match versions.into_inner() {
                (lowest, highest) if lowest == highest => format!("{name} {lowest}"),
                (lowest, highest) => format!("{name} {lowest} to {highest}"),
            };
            let version = tools::major_version(&found)
                .map_or("an unknown version".into(), |version| format!("version {version}"));
            let found = found.display();
            return manual(
                program,
                format!("{found} is {version}. Put a supported one first on PATH"),
            );
        }
        match &need.from {
            Origin::Debian(package) if !self.has_apt => manual(
                need.program.clone(),
                format!("use this host's package manager (the Debian package is {package})"),
            ),
            _ => need.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_version_on_path_is_named_and_an_absent_program_is_installed() {
        let need = |program: &str| {
            let from = Origin::Debian("shell".into());
            Need { program: program.into(), or: None, only_for_members: false, from }
        };
        let host = Host { has_apt: true };
        let wrong = host.adapt(&need("bash@1-2"));
        assert_eq!(wrong.program, "bash 1 to 2");
        let Origin::Install(step) = wrong.from else { panic!("{wrong:?}") };
        assert!(step.contains("/bash is version "), "{step}");
        assert_eq!(host.adapt(&need("no-such-program@1-2")), need("no-such-program@1-2"));
    }
}
