//! Gives the services of a Compose file the values of their variables, and keeps those out of the logs.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::os::unix::fs::FileExt;
use std::path::Path;

use crate::spec::{ContainerSpec, Mount, MountSource, ServerSpec, Site, TargetSpec};
use crate::store::RunFolder;
use crate::store::node_logs::LogFile;
use crate::support::secrets::Secrets;
use crate::variables::{host_path, words};

/// Where the sandbox keeps the secrets and configs that have no file on the host.
const FILES: &str = "/run/splitbrain-files";
/// A value of this length counts as a secret whatever its name, unless it looks like text or an address.
const TOKEN_LENGTH: usize = 12;
/// Where containers have their Compose `secrets`.
const SECRETS: &str = "/run/secrets/";
/// A longer file is no password or key, and masking its lines would be slow.
const LONGEST_SECRET: u64 = 64 << 10;

/// A target whose strings are literal. It must never be stored.
pub(crate) struct Expanded {
    pub target: TargetSpec,
    secrets: Secrets,
}

impl Expanded {
    /// Reads the environment and the files of variables.
    ///
    /// # Errors
    /// If a file or a variable that the plan relies on is missing now.
    pub fn of(target: &TargetSpec) -> Result<Expanded, String> {
        let (mut target, mut secrets) = (target.clone(), Secrets::default());
        for node in target.nodes.all_mut() {
            if let Site::Sandbox(server) = &mut node.site {
                expand(server, &mut secrets)
                    .map_err(|why| format!("cannot start {}: {why}", node.name))?;
            }
        }
        Ok(Expanded { target, secrets })
    }

    /// Writes and mounts the secrets and configs that have no file. Call it inside the sandbox.
    pub fn mount_files(&mut self) -> io::Result<()> {
        for (node, container) in self.target.containers_mut().enumerate() {
            let files = container.references.iter().flat_map(|references| &references.files);
            for (number, (target, content)) in files.enumerate() {
                let path = Path::new(FILES).join(format!("{node}-{number}"));
                fs::create_dir_all(FILES)?;
                fs::write(&path, content)?;
                let source = MountSource::Bind(path);
                container.mounts.push(Mount { source, target: target.clone(), read_only: true });
            }
        }
        Ok(())
    }

    pub fn mask(&self, text: &str) -> String {
        masked(&self.secrets, text.as_bytes())
    }

    /// Masks the secrets in the logs of a run that has ended.
    pub fn mask_logs(&self, folder: &RunFolder) -> io::Result<()> {
        if self.target.stack.compose_files.is_empty() {
            return Ok(());
        }
        let of_nodes =
            LogFile::all(&self.target).into_iter().map(|log| folder.nodes().join(log.path()));
        of_nodes.chain([folder.command_log(), folder.log()]).try_for_each(|log| self.mask_log(&log))
    }

    /// Masks the secrets in a log, if it exists. Every line keeps its length, because the results refer to
    /// logs by byte offsets.
    fn mask_log(&self, path: &Path) -> io::Result<()> {
        let log = match File::options().read(true).write(true).open(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
            log => log?,
        };
        let mut offset = 0;
        for line in BufReader::new(&log).split(b'\n') {
            let line = line?;
            let masked = self.secrets.mask(&line);
            if *masked != *line {
                let mut masked = masked.into_owned();
                masked.resize(line.len(), b' ');
                log.write_all_at(&masked, offset)?;
            }
            offset += line.len() as u64 + 1;
        }
        Ok(())
    }
}

/// The output of a server's command, without the secrets in its expanded environment and arguments.
pub(super) fn masked_output(server: &ServerSpec, output: &[u8]) -> String {
    let mut secrets = Secrets::default();
    add_secrets(server, &mut secrets);
    // Any of these values may have come from a variable.
    server.environment.values().filter(|value| is_token(value)).for_each(|it| secrets.add(it));
    masked(&secrets, output)
}

fn is_token(value: &str) -> bool {
    value.len() >= TOKEN_LENGTH && !value.contains([' ', '/', ':', ','])
}

fn masked(secrets: &Secrets, text: &[u8]) -> String {
    String::from_utf8_lossy(&secrets.mask(text)).into_owned()
}

fn add_secrets(server: &ServerSpec, secrets: &mut Secrets) {
    server.environment.iter().for_each(|(name, value)| secrets.add_variable(name, value));
    let Some(ContainerSpec { entrypoint, command, health, .. }) = &server.container else { return };
    let lists = entrypoint.iter().chain(command).chain(health.iter().map(|health| &health.test));
    lists.for_each(|arguments| secrets.add_arguments(arguments));
}

/// Leaves out short lines, such as the braces of a JSON file.
fn add_secret_file(content: &str, secrets: &mut Secrets) {
    let shortest = if content.trim().contains('\n') { TOKEN_LENGTH } else { 4 };
    for line in content.lines().filter(|line| line.trim().len() >= shortest) {
        secrets.add(line);
    }
}

fn expand(server: &mut ServerSpec, secrets: &mut Secrets) -> Result<(), String> {
    let Some(container) = &mut server.container else { return Ok(()) };
    let ContainerSpec {
        entrypoint, command, user, working_dir, mounts, health, references, ..
    } = container;
    let Some(references) = references else { return Ok(()) };
    let values = references.load()?;
    let arguments =
        entrypoint.iter_mut().chain(&mut *command).chain(health.iter_mut().map(|it| &mut it.test));
    let texts = arguments.flatten().chain(&mut *user).chain(&mut *working_dir);
    for text in texts.chain(server.environment.values_mut()).chain(references.files.values_mut()) {
        *text = values.expand(text)?;
    }
    for (list, splits) in
        [(entrypoint, references.splits_entrypoint), (command, references.splits_command)]
    {
        if let Some(list) = list.as_mut().filter(|_| splits) {
            *list = words::split(&list.concat())?.0;
        }
    }
    // As in Docker, an empty string leaves the image's value.
    for text in [user, working_dir] {
        text.take_if(|text| text.is_empty());
    }
    for mount in mounts {
        if let MountSource::Bind(path) = &mut mount.source {
            *path =
                host_path(&references.origin.directory, &values.expand(&path.to_string_lossy())?);
            let is_small = |file: fs::Metadata| file.is_file() && file.len() <= LONGEST_SECRET;
            if mount.target.starts_with(SECRETS) && path.metadata().is_ok_and(is_small) {
                add_secret_file(&fs::read_to_string(path).unwrap_or_default(), secrets);
            }
        }
    }
    for (target, content) in &references.files {
        if target.starts_with(SECRETS) {
            add_secret_file(content, secrets);
        }
    }
    let of_files = values.read(&references.env_files)?;
    for (name, value) in of_files.iter().chain(&values.take_used()) {
        secrets.add_variable(name, value);
        if is_token(value) {
            secrets.add(value);
        }
    }
    for (name, value) in of_files {
        server.environment.entry(name).or_insert(value);
    }
    add_secrets(server, secrets);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::analysis::synthetic;
    use crate::variables::{EnvFile, Origin, References};

    #[test]
    fn the_contents_of_secrets_are_masked() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("db");
        fs::write(&path, "hush\n").unwrap();
        let source = MountSource::Bind(path);
        let files = [
            ("/run/secrets/key".to_string(), "{\nlong-line-of-a-key\n}".to_string()),
            ("/config".to_string(), "plain".to_string()),
        ];
        let container = ContainerSpec {
            mounts: vec![Mount { source, target: "/run/secrets/db".into(), read_only: true }],
            references: Some(References { files: files.into(), ..References::default() }),
            ..ContainerSpec::default()
        };
        let mut server = ServerSpec { container: Some(container), ..ServerSpec::default() };
        let mut secrets = Secrets::default();
        expand(&mut server, &mut secrets).unwrap();
        assert_eq!(masked(&secrets, b"hush { long-line-of-a-key } plain"), "*** { *** } plain");
    }

    #[test]
    fn values_reach_the_server_and_are_masked_in_its_log() {
        let directory = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str| {
            let path = directory.path().join(name);
            fs::write(&path, text).unwrap();
            EnvFile { path, raw: false }
        };
        let dotenv = vec![file(".env", "SHOP_FLAGS='-a -b'\nSHOP_X=hush\nSHOP_DIR=conf")];
        let references = References {
            origin: Origin { directory: "/app".into(), dotenv, ..Origin::default() },
            variables: ["SHOP_X".into()].into(),
            env_files: vec![file("a.env", "A=of-file\nB=${SHOP_X}-long-value")],
            splits_command: true,
            ..References::default()
        };
        let source = MountSource::Bind("./$SHOP_DIR".into());
        let container = ContainerSpec {
            command: Some(vec!["serve $SHOP_FLAGS --password ${SHOP_X} '$$HOME'".into()]),
            mounts: vec![Mount { source, target: "/etc".into(), read_only: true }],
            references: Some(references),
            ..ContainerSpec::default()
        };
        let environment = [("A".into(), "own".into())].into();
        let server =
            ServerSpec { container: Some(container), environment, ..ServerSpec::default() };
        let mut target = synthetic::consistent().plan.target;
        target.nodes.all_mut()[0].site = Site::Sandbox(server);

        let expanded = Expanded::of(&target).unwrap();
        let Site::Sandbox(server) = &expanded.target.nodes.all()[0].site else {
            panic!("a server")
        };
        let container = server.container.as_ref().unwrap();
        assert_eq!(
            container.command.as_ref().unwrap().join("|"),
            "serve|-a|-b|--password|hush|$HOME"
        );
        assert_eq!(container.mounts[0].source, MountSource::Bind("/app/conf".into()));
        assert_eq!(Vec::from_iter(server.environment.values()), ["own", "hush-long-value"]);

        let log = file("log", "conf\nis hush!\nhush-long-value").path;
        expanded.mask_log(&log).unwrap();
        assert_eq!(fs::read_to_string(log).unwrap(), "conf\nis ***! \n***            ");

        file(".env", "");
        assert!(Expanded::of(&target).is_err_and(|why| why.contains("had a value for SHOP_X")));
    }
}
