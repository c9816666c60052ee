//! Installs the programs that targets need: Debian packages system-wide, and everything else in the
//! user's tools directory.
//!
//! An [`Installation`] lists the steps and [`Installation::run`] performs them. Each tool is built in
//! a temporary directory and then renamed, so a partial one never counts as installed.

mod conda;
mod debian;
mod go;
mod host;
mod identify;
mod maven;
mod npm;
mod pypi;
mod release;
mod work;

use std::collections::{BTreeSet, HashMap};
use std::fmt;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::sync::mpsc;
use std::thread;

use indicatif::MultiProgress;
use sha2::{Digest, Sha256};
use splitbrain_targets::tools;

pub use crate::compat::install::{Installation, is_found, is_installed};
use crate::spec::versions::PackageRegistry;
use crate::spec::{Need, Origin};
use host::Host;
pub(crate) use identify::{first_line, own_installation};
pub(crate) use release::{nearest, published};
use work::Work;

/// Why an installation failed.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("cannot run {program}: {error}")]
    NotRun { program: String, error: io::Error },
    #[error("command failed ({status}): {command}\n{said}")]
    Failed { command: String, status: ExitStatus, said: String },
    #[error(
        "checksum mismatch for {name}: got {found}, expected {wanted}. The recipe is wrong or \
         the download has changed"
    )]
    Checksum { name: String, found: String, wanted: String },
    #[error("{path}: {error}", path = path.display())]
    File { path: PathBuf, error: io::Error },
    #[error("{0}")]
    Refused(String),
}

impl Error {
    fn file(path: &Path, error: io::Error) -> Error {
        Error::File { path: path.to_path_buf(), error }
    }
}

/// Refuses what is not exactly what the recipe wants.
fn check(name: &str, found: &str, wanted: &str) -> Result<(), Error> {
    if !Origin::is_pinned(wanted) {
        return Err(unpinned(name, found));
    }
    if found == wanted {
        return Ok(());
    }
    let [name, found, wanted] = [name, found, wanted].map(str::to_string);
    Err(Error::Checksum { name, found, wanted })
}

fn unpinned(name: &str, found: &str) -> Error {
    Error::Refused(format!(
        "{name} has no checksum. To accept this download, add the line below to its source in \
         `needs`, and install again:\nchecksum: \"{found}\""
    ))
}

/// The SHA-256 in hexadecimal digits.
fn sha256(bytes: &[u8]) -> String {
    Sha256::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// The steps of an installation.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Steps {
    /// Debian packages, which require root.
    pub packages: BTreeSet<String>,
    /// Programs for the tools directory.
    pub tools: Vec<Need>,
    /// Programs that the user has to install.
    pub by_hand: Vec<Need>,
}

impl Steps {
    /// The missing needs, and the programs required to fetch or build them.
    pub fn of(needs: &[Need], is_there: &dyn Fn(&Need) -> bool) -> Steps {
        Steps::on(Host::this(), needs, is_there)
    }

    fn on(host: Host, needs: &[Need], is_there: &dyn Fn(&Need) -> bool) -> Steps {
        let mut installation = Steps::default();
        for need in needs {
            installation.add(host, need, is_there);
        }
        installation
    }

    fn add(&mut self, host: Host, need: &Need, is_there: &dyn Fn(&Need) -> bool) {
        if is_there(need) {
            return;
        }
        let need = &host.adapt(need);
        if self.tools.contains(need) || self.by_hand.contains(need) {
            return;
        }
        let Some(client) = client(need) else {
            match &need.from {
                Origin::Debian(package) => _ = self.packages.insert(package.clone()),
                _ => self.by_hand.push(need.clone()),
            }
            return;
        };
        self.add(host, &client, is_there);
        self.tools.push(need.clone());
    }

    pub fn is_empty(&self) -> bool {
        *self == Steps::default()
    }

    /// Installs everything. `failed` is called for each failure. Other tools are still installed.
    pub fn run(&self, mut failed: impl FnMut(&str, Error)) {
        let folder = tools::folder();
        let bars = MultiProgress::new();
        let _lock = match prepare(&folder) {
            Ok(lock) => lock,
            Err(error) => return failed("the tools", error),
        };
        if !self.packages.is_empty() {
            let installed = Work::new(&folder, "Debian packages", &bars)
                .and_then(|work| debian::install(&work, &self.packages));
            match installed {
                Ok(services) if services.is_empty() => {}
                Ok(services) => eprintln!("new services are disabled: {}", services.join(", ")),
                Err(error) => return failed("Debian packages", error),
            }
        }
        let (ended, results) = mpsc::channel();
        thread::scope(|scope| {
            for needs in self.by_maker() {
                let (ended, folder, bars) = (ended.clone(), &folder, &bars);
                scope.spawn(move || {
                    // Somebody else may have installed one while we waited.
                    for need in needs.into_iter().filter(|need| !is_satisfied(need)) {
                        let result = install(folder, need, bars);
                        ended.send((need, result)).expect("the receiver outlives the threads");
                    }
                });
            }
            drop(ended);
            for (need, result) in &results {
                bars.suspend(|| match result {
                    Ok(()) => eprintln!("installed {}", label(need)),
                    Err(error) => failed(&label(need), error),
                });
            }
        });
    }

    /// The tools by the program that makes them. Different ones run side by side: some wait for the
    /// network while others compile. One runs once at a time, for its cache may bear no more.
    fn by_maker(&self) -> Vec<Vec<&Need>> {
        let mut makers: HashMap<_, Vec<&Need>> = HashMap::new();
        for need in &self.tools {
            makers.entry(client(need).map(|client| client.program)).or_default().push(need);
        }
        makers.into_values().collect()
    }
}

/// What will be done, for the user to read.
impl fmt::Display for Steps {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.packages.is_empty() {
            let packages: Vec<&str> = self.packages.iter().map(String::as_str).collect();
            writeln!(f, "as root (sudo), without removing packages or enabling services:")?;
            writeln!(f, "  apt-get install {}", packages.join(" "))?;
        }
        if !self.tools.is_empty() {
            writeln!(f, "into {}:", tools::folder().display())?;
        }
        for need in &self.tools {
            let name = label(need);
            writeln!(f, "  {name}, from {}", need.from)?;
        }
        if !self.by_hand.is_empty() {
            writeln!(f, "install manually:")?;
        }
        for need in &self.by_hand {
            writeln!(f, "  {}: {}", need.program, need.from)?;
        }
        Ok(())
    }
}

/// The program that downloads a tool. `None` unless it is installed in the tools directory.
fn client(need: &Need) -> Option<Need> {
    Some(match &need.from {
        Origin::Debian(_) | Origin::Install(_) => return None,
        Origin::Pypi(_) => client_of(PackageRegistry::Pypi),
        Origin::Go(_) => client_of(PackageRegistry::Go),
        Origin::Maven(_) => client_of(PackageRegistry::Maven),
        Origin::Npm(_) => Need::new("npm", Origin::Debian("npm".into())),
        Origin::Conda(_) => client_of(PackageRegistry::Conda),
        Origin::Release(source, _) => client_of(source.registry),
    })
}

fn client_of(registry: PackageRegistry) -> Need {
    let (program, from) = match registry {
        PackageRegistry::Pypi => (pypi::CLIENT, Origin::Debian("python3-pip".into())),
        PackageRegistry::Go => {
            ("go", Origin::Install("Go 1.21 or later: https://go.dev/dl".into()))
        }
        PackageRegistry::Maven => ("mvn", Origin::Debian("maven".into())),
        PackageRegistry::Conda => (conda::client(), Origin::Install(conda::HOW_TO_GET.into())),
    };
    Need::new(program, from)
}

/// A tool's name in messages.
fn label(need: &Need) -> String {
    match &need.from {
        Origin::Release(source, version) => format!("versions/{}", source.name(version)),
        _ => need.program.trim_start_matches("{tools}/lib/").into(),
    }
}

/// Makes the folder, waits until nobody else installs, and clears away what a killed installation
/// has left. Others wait as long as the file is open.
fn prepare(folder: &Path) -> Result<File, Error> {
    let failed = |error| Error::file(folder, error);
    fs::create_dir_all(folder.join("bin")).map_err(failed)?;
    let lock = File::create(folder.join(".lock")).map_err(failed)?;
    match lock.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => {
            eprintln!("waiting for another installation to finish");
            lock.lock().map_err(failed)?;
        }
        Err(TryLockError::Error(error)) => return Err(failed(error)),
    }
    for entry in fs::read_dir(folder).map_err(failed)? {
        let entry = entry.map_err(failed)?;
        if entry.file_name().to_string_lossy().starts_with(work::UNFINISHED) {
            fs::remove_dir_all(entry.path()).map_err(failed)?;
        }
    }
    Ok(lock)
}

/// Installs one tool.
fn install(folder: &Path, need: &Need, bars: &MultiProgress) -> Result<(), Error> {
    let work = Work::new(folder, &label(need), bars)?;
    let version = version_folder(need);
    let place = match &version {
        Some(version) => folder.join(version),
        None => tools::place(&need.program),
    };
    let made = match &need.from {
        Origin::Go(module) => go::build(&work, module)?,
        Origin::Maven(artifacts) => maven::fetch(&work, artifacts)?,
        Origin::Npm(package) => npm::install(&work, &need.program, package)?,
        Origin::Conda(package) => {
            work.in_place(&place, || conda::install(&work, &need.program, package, &place))?;
            place.clone()
        }
        Origin::Pypi(package) => pypi::install(&work, &need.program, package)?,
        Origin::Release(source, version) => return release::install(&work, source, version),
        Origin::Debian(_) | Origin::Install(_) => return Ok(()),
    };
    if made != place {
        work.place(&made, &place)?;
    }
    match version {
        Some(version) => work.link(&folder.join("bin").join(&need.program), &link(need, &version)),
        None => Ok(()),
    }
}

/// Where among the tools a version of a program lies; its name in `bin` is a link to that.
fn version_folder(need: &Need) -> Option<PathBuf> {
    let folder = |version: &str| Path::new("lib").join(format!("{}-{version}", need.program));
    match &need.from {
        Origin::Go(go) => Some(folder(go.version.trim_start_matches('v'))),
        Origin::Npm(_) if npm::is_library(&need.program) => None,
        // Packages find each other in folders of this name only.
        Origin::Npm(npm) => Some(folder(&npm.version).join("node_modules")),
        Origin::Conda(conda) => Some(folder(&conda.version)),
        Origin::Debian(_)
        | Origin::Maven(_)
        | Origin::Pypi(_)
        | Origin::Release(..)
        | Origin::Install(_) => None,
    }
}

/// What the link in `bin` says.
fn link(need: &Need, version: &Path) -> PathBuf {
    let version = Path::new("..").join(version);
    match &need.from {
        Origin::Npm(_) => version.join(".bin").join(&need.program),
        Origin::Conda(_) => version.join("bin").join(&need.program),
        _ => version,
    }
}

/// A missing need with the advice that applies on this host, for messages.
pub(crate) fn for_this_host(need: &Need) -> Need {
    Host::this().adapt(need)
}

/// Whether the program or its `or` alternative is present.
pub(crate) fn is_present(need: &Need) -> bool {
    tools::find(&need.program).is_some() || has_another(need)
}

fn has_another(need: &Need) -> bool {
    need.or.as_ref().is_some_and(|other| tools::find(other).is_some())
}

/// Whether there is nothing to install. Another version counts only if the user has installed it in
/// place of a built-in recipe's.
pub(crate) fn is_satisfied(need: &Need) -> bool {
    if has_another(need) {
        return true;
    }
    let Some(found) = tools::find(&need.program) else { return false };
    match (version_folder(need), found.read_link()) {
        (Some(version), Ok(to)) if found.starts_with(tools::folder()) => to == link(need, &version),
        _ => identify::conflict(need).is_none(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::spec::{CondaPackage, GoModule, MavenArtifacts};

    const DEBIAN: Host = Host { has_apt: true, architecture: "x86_64" };

    fn need(program: &str, from: Origin) -> Need {
        Need { program: program.into(), or: None, only_for_members: false, from }
    }

    fn go(version: &str) -> Need {
        need(
            "store",
            Origin::Go(GoModule {
                module: "a.org/store".into(),
                version: version.into(),
                package: "a.org/store".into(),
                checksum: "h1:a".into(),
                main: None,
            }),
        )
    }

    fn maven() -> Need {
        need(
            "{tools}/lib/rows-1.0",
            Origin::Maven(MavenArtifacts {
                dependencies: vec!["a.org:rows:1.0".into()],
                managed: Vec::new(),
                checksum: "sha256:a".into(),
            }),
        )
    }

    fn conda() -> Need {
        need(
            "documents",
            Origin::Conda(CondaPackage {
                package: "store".into(),
                version: "8.0.23".into(),
                build: "h1_0".into(),
                checksum: "sha256:a".into(),
            }),
        )
    }

    #[test]
    fn what_is_missing_brings_what_makes_it_and_nothing_comes_twice() {
        let debian = |program: &str| need(program, Origin::Debian("columns-server".into()));
        let needs = [debian("columns"), debian("columnsctl"), maven(), go("v1.2.3"), maven()];
        let installation = Steps::on(DEBIAN, &needs, &|need| need.program == "columns");
        assert_eq!(installation.packages, ["columns-server", "maven"].map(String::from).into());
        assert_eq!(installation.tools, [maven(), go("v1.2.3")]);
        assert_eq!(installation.by_hand.len(), 1);
        assert_eq!(installation.by_hand[0].program, "go");
        let text = installation.to_string();
        for line in [
            "  apt-get install columns-server maven\n",
            "  store, from Go module a.org/store@v1.2.3\n",
            "  rows-1.0, from Maven",
            "  go: Go 1.21 or later: https://go.dev/dl\n",
        ] {
            assert!(text.contains(line), "{text}");
        }
        assert!(Steps::of(&needs, &|_| true).is_empty());
    }

    #[test]
    fn without_apt_missing_programs_are_named_and_no_package_is_installed() {
        let needs = [need("columns", Origin::Debian("columns-server".into())), maven()];
        let installation = Steps::on(Host { has_apt: false, ..DEBIAN }, &needs, &|_| false);
        assert!(installation.packages.is_empty());
        let programs: Vec<&str> = installation.by_hand.iter().map(|need| &*need.program).collect();
        assert_eq!(programs, ["columns", "mvn"]);
        let text = installation.to_string();
        assert!(text.contains("columns-server") && !text.contains("sudo"), "{text}");
    }

    /// Which of the clients that is depends on the machine.
    #[test]
    fn a_client_of_conda_is_up_to_the_user() {
        let installation = Steps::of(&[conda()], &|_| false);
        assert_eq!(installation.tools, [conda()]);
        let text = installation.to_string();
        assert!(
            text.contains("  documents, from conda-forge") && text.contains("store 8.0.23\n"),
            "{text}"
        );
        assert!(text.ends_with("mamba or conda\n"), "{text}");
    }

    #[test]
    fn each_maker_makes_one_tool_at_a_time() {
        let installation = Steps { tools: vec![go("v1"), maven(), go("v2")], ..Steps::default() };
        let (first, second, other) = (go("v1"), go("v2"), maven());
        let mut makers = installation.by_maker();
        makers.sort_by_key(Vec::len);
        assert_eq!(makers, [vec![&other], vec![&first, &second]]);
    }

    #[test]
    fn what_does_in_its_place_is_enough() {
        let mut missing = need("no-such-program", Origin::Debian("none".into()));
        assert!(!is_present(&missing) && !is_satisfied(&missing));
        missing.or = Some("no-other-program".into());
        assert!(!is_present(&missing) && !is_satisfied(&missing));
        missing.or = Some("sh".into());
        assert!(is_present(&missing) && is_satisfied(&missing));
    }

    #[test]
    fn each_version_has_a_place_of_its_own() {
        let version = version_folder(&go("v1.2.3")).expect("it is among the tools");
        assert_eq!(version, Path::new("lib/store-1.2.3"));
        assert_eq!(link(&go("v1.2.3"), &version), Path::new("../lib/store-1.2.3"));
        assert_eq!(version_folder(&maven()), None);
        let version = version_folder(&conda()).expect("it is among the tools");
        let program = Path::new("../lib/documents-8.0.23/bin/documents");
        assert_eq!(link(&conda(), &version), program);
    }

    #[test]
    fn something_else_than_what_the_recipe_wants_is_refused() {
        assert!(check("store", "h1:a", "h1:a").is_ok());
        let error = check("store", "h1:a", "h1:b").expect_err("another checksum").to_string();
        assert!(error.contains("checksum mismatch for store: got h1:a, expected h1:b"), "{error}");
        let error = check("store", "h1:a", "h1:...").expect_err("unpinned").to_string();
        assert!(error.ends_with("\nchecksum: \"h1:a\""), "{error}");
    }
}
