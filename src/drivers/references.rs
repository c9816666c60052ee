//! Gives the services of a Compose file the values of their variables, and keeps those out of the logs.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;
use std::{fs, io};

use splitbrain_checkers::history::Name;
use splitbrain_containers::variables::{Values, host_path, words};
use splitbrain_spec::{
    ContainerSpec, Hook, Mount, MountOptions, MountSource, ServerSpec, Site, TargetSpec,
};
use splitbrain_support::secrets::{Grade, Secrets, is_random};

use crate::password;

/// Where the sandbox keeps the secrets and configs that have no file on the host.
const FILES: &str = "/run/splitbrain-files";
/// A value of this length counts as a secret whatever its name, unless it looks like text or an address.
const TOKEN_LENGTH: usize = 12;
/// A longer file is no password or key, and masking its lines would be slow.
const LONGEST_SECRET: u64 = 64 << 10;

/// The values of a target's variables, read once per run. It must never be stored.
pub struct Expanded {
    /// The servers of a Compose file, with literal strings.
    servers: BTreeMap<Name, ServerSpec>,
    pub secrets: Arc<Secrets>,
}

impl Expanded {
    /// Reads the environment and the files of variables. The images must have been pinned.
    ///
    /// # Errors
    /// If a file or a variable that the plan relies on is missing now.
    pub fn of(target: &TargetSpec) -> Result<Expanded, String> {
        let (mut servers, mut secrets) = (BTreeMap::new(), target.config.secrets());
        for node in target.nodes.all() {
            if let Site::Sandbox(server) = &node.site
                && node.site.container().is_some_and(|it| it.references.is_some())
            {
                let mut server = server.clone();
                expand(&mut server, &mut secrets)
                    .map_err(|why| format!("cannot start {}: {why}", node.name))?;
                servers.insert(node.name.clone(), server);
            }
        }
        // The password of a built-in recipe is public, and stays in the plan.
        if !target.stack.is_empty() || !target.driver_config["password"].is_string() {
            password::of(target).iter().for_each(|password| secrets.add(password));
        }
        Ok(Expanded { servers, secrets: Arc::new(secrets) })
    }

    pub fn server(&self, node: &Name) -> &ServerSpec {
        &self.servers[node]
    }

    /// The target with these values. Call it inside the sandbox: it writes the secrets and configs that have
    /// no file, and mounts them.
    pub fn apply(&self, target: &TargetSpec) -> io::Result<TargetSpec> {
        let mut target = target.clone();
        for node in target.nodes.all_mut() {
            if let Some(server) = self.servers.get(&node.name) {
                node.site = Site::Sandbox(server.clone());
            }
        }
        for (node, container) in target.containers_mut().enumerate() {
            let Some(references) = &container.references else { continue };
            for (number, (target, content)) in references.files.iter().enumerate() {
                let path = Path::new(FILES).join(format!("{node}-{number}"));
                fs::create_dir_all(FILES)?;
                fs::write(&path, content)?;
                let file = references.attributes.get(target).copied().unwrap_or_default();
                fs::set_permissions(&path, fs::Permissions::from_mode(file.mode))?;
                let mount = Mount::new(MountSource::Bind(path), target, false);
                container.mounts.push(Mount { options: Some(MountOptions::Inline(file)), ..mount });
            }
        }
        Ok(target)
    }
}

fn is_token(value: &str) -> bool {
    value.len() >= TOKEN_LENGTH && !value.contains([' ', '/', ':', ','])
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

fn expand_hook(hook: &mut Hook, values: &Values, secrets: &mut Secrets) -> Result<(), String> {
    let Hook { command, splits_command, user, working_dir, environment } = hook;
    for text in command.iter_mut().chain(&mut *environment).chain([user, working_dir]) {
        *text = values.expand(text)?;
    }
    if *splits_command {
        *command = words::split(&command.concat())?.0;
    }
    secrets.add_arguments(command);
    for (name, value) in environment.iter().filter_map(|it| it.split_once('=')) {
        secrets.add_variable(name, value);
    }
    Ok(())
}

fn expand(server: &mut ServerSpec, secrets: &mut Secrets) -> Result<(), String> {
    let Some(container) = &mut server.container else { return Ok(()) };
    let ContainerSpec {
        entrypoint,
        command,
        user,
        working_dir,
        mounts,
        health,
        post_start,
        references,
        ..
    } = container;
    let Some(references) = references else { return Ok(()) };
    let values = references.load()?;
    server.environment = values.environment(&server.environment, &references.assignments)?;
    post_start.iter_mut().try_for_each(|hook| expand_hook(hook, &values, secrets))?;
    let arguments =
        entrypoint.iter_mut().chain(&mut *command).chain(health.iter_mut().map(|it| &mut it.test));
    let texts = arguments.flatten().chain(&mut *user).chain(&mut *working_dir);
    for text in texts.chain(references.files.values_mut()) {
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
            if references.secrets.contains(&mount.target) && path.metadata().is_ok_and(is_small) {
                add_secret_file(&fs::read_to_string(path).unwrap_or_default(), secrets);
            }
        }
    }
    for (target, content) in &references.files {
        if references.secrets.contains(target) {
            add_secret_file(content, secrets);
        }
    }
    let of_files = values.read(&references.env_files, &server.environment)?;
    for (name, value) in of_files.iter().chain(&values.take_used()) {
        secrets.add_variable(name, value);
        if is_token(value) {
            let grade = if is_random(value) { Grade::Likely } else { Grade::Possible };
            secrets.add_graded(value, grade);
        }
    }
    for (name, value) in of_files {
        server.environment.entry(name).or_insert(value);
    }
    server.environment.retain(|name, _| !container.unset.contains(name));
    add_secrets(server, secrets);
    Ok(())
}

#[cfg(test)]
mod tests {
    use splitbrain_containers::variables::{EnvFile, Origin, References};
    use splitbrain_spec::sample;

    use super::*;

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
        let secrets = ["/etc/db".to_string(), "/run/secrets/key".to_string()].into();
        let container = ContainerSpec {
            mounts: vec![Mount::new(source, "/etc/db", true)],
            references: Some(References { files: files.into(), secrets, ..References::default() }),
            ..ContainerSpec::default()
        };
        let mut server = ServerSpec { container: Some(container), ..ServerSpec::default() };
        let mut secrets = Secrets::default();
        expand(&mut server, &mut secrets).unwrap();
        assert_eq!(secrets.mask_text("hush { long-line-of-a-key } plain"), "*** { *** } plain");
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
            mounts: vec![Mount::new(source, "/etc", true)],
            references: Some(references),
            ..ContainerSpec::default()
        };
        let environment = [("A".into(), "own".into())].into();
        let server =
            ServerSpec { container: Some(container), environment, ..ServerSpec::default() };
        let mut target = sample::of_three_nodes().target;
        target.nodes.all_mut()[0].site = Site::Sandbox(server);

        let expanded = Expanded::of(&target).unwrap();
        let applied = expanded.apply(&target).unwrap();
        let Site::Sandbox(server) = &applied.nodes.all()[0].site else { panic!("a server") };
        let container = server.container.as_ref().unwrap();
        assert_eq!(
            container.command.as_ref().unwrap().join("|"),
            "serve|-a|-b|--password|hush|$HOME"
        );
        assert_eq!(container.mounts[0].source, MountSource::Bind("/app/conf".into()));
        assert_eq!(Vec::from_iter(server.environment.values()), ["own", "hush-long-value"]);

        let log = expanded.secrets.mask_text("conf\nis hush!\nhush-long-value");
        assert_eq!(log, "conf\nis ***!\n***");

        file(".env", "");
        assert!(Expanded::of(&target).is_err_and(|why| why.contains("had a value for SHOP_X")));
    }
}
