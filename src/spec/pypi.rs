//! Pinned PyPI packages among a target's needs.

use super::Origin;

const PREFIX: &str = "pip install ";

/// One package, without its dependencies, in a directory of its own.
///
/// [`Origin`] is exhaustive and released, so it is stored there as the instruction that installs it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PypiPackage {
    pub package: String,
    pub version: String,
    /// Of the wheel or source archive: `sha256:` and 64 digits.
    pub checksum: String,
}

impl PypiPackage {
    /// Its line in a requirements file.
    pub fn requirement(&self) -> String {
        format!("{}=={} --hash={}", self.package, self.version, self.checksum)
    }

    /// Whether a name or a version is one word to pip, and neither an option nor a URL.
    pub(crate) fn is_word(text: &str) -> bool {
        text.starts_with(|c: char| c.is_ascii_alphanumeric())
            && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
    }
}

impl From<PypiPackage> for Origin {
    fn from(package: PypiPackage) -> Origin {
        Origin::Install(format!("{PREFIX}{}", package.requirement()))
    }
}

impl Origin {
    /// The user's `install:` text, which is only shown. If it reads like a stored package, a trailing space
    /// tells it apart.
    pub(crate) fn instruction(text: &str) -> Origin {
        let origin = Origin::Install(text.into());
        if origin.is_manual() { origin } else { Origin::Install(format!("{text} ")) }
    }

    pub(crate) fn pypi(&self) -> Option<PypiPackage> {
        let Origin::Install(text) = self else { return None };
        let (package, rest) = text.strip_prefix(PREFIX)?.split_once("==")?;
        let (version, digits) = rest.split_once(" --hash=sha256:")?;
        [package, version, digits].into_iter().all(PypiPackage::is_word).then(|| PypiPackage {
            package: package.into(),
            version: version.into(),
            checksum: format!("sha256:{digits}"),
        })
    }

    /// Whether the user has to install it.
    pub(crate) fn is_manual(&self) -> bool {
        matches!(self, Origin::Install(_)) && self.pypi().is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_pinned_package_is_installed() {
        let [package, version, checksum] = ["a-b", "1.2", "sha256:0f"].map(String::from);
        let package = PypiPackage { package, version, checksum };
        let text = format!("pip install {}", package.requirement());
        assert_eq!(Origin::from(package.clone()).pypi(), Some(package));
        let stored = serde_yaml::to_string(&Origin::instruction(&text)).unwrap();
        let instruction: Origin = serde_yaml::from_str(&stored).unwrap();
        assert!(instruction.is_manual() && instruction.to_string() == text, "{stored}");
        for text in ["pip install redis", "pip install -e .==1 --hash=sha256:0f", "see the manual"]
        {
            assert!(Origin::Install(text.into()).is_manual(), "{text}");
        }
    }
}
