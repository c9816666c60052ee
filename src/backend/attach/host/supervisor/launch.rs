//! The script that starts a plain process again as it ran before. The node agent runs it as root.

use std::net::SocketAddr;

use splitbrain_spec::quoted;
use splitbrain_support::process::Privileges;

use super::run;
use crate::access::Machine;

/// Prints the directory of a process, its standard output and error, its network namespace and its cgroup, and then the
/// inode of each of those outputs that is open for writing. A NUL ends each.
const PLACES: &str = r#"
for link in cwd fd/1 fd/2 ns/net; do readlink -z "/proc/$1/$link" || printf '\0'; done
mount=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET)
printf '%s\0' "${mount:+$mount$(sed -n 's/^0:://p' "/proc/$1/cgroup")}"
for output in 1 2; do
    awk '/^flags:.*[12]$/ { writes = 1 } /^ino:/ && writes { printf "%s", $2 }' "/proc/$1/fdinfo/$output"
    printf '\0'
done
"#;

/// How a process runs.
pub struct Surroundings {
    privileges: Privileges,
    /// As `/proc/PID/environ` has it.
    environment: String,
    directory: String,
    /// Where its standard output and error lead.
    outputs: [String; 2],
    /// Their inodes. Empty before Linux 5.14.
    inodes: [String; 2],
    network: String,
    cgroup: String,
}

impl Surroundings {
    pub async fn read(machine: &dyn Machine, process: u32) -> Result<Surroundings, String> {
        let read = async |name| {
            machine.read(&format!("/proc/{process}/{name}")).await.map_err(|it| it.to_string())
        };
        let unreadable = || format!("cannot read how process {process} runs");
        let privileges = Privileges::parse(&read("status").await?, &read("limits").await?);
        let places = run(machine, &["sh", "-c", PLACES, "sh", &process.to_string()]).await?;
        let places = Vec::from_iter(places.split_terminator('\0').map(String::from));
        let [directory, output, error, network, cgroup, output_inode, error_inode] =
            places.try_into().map_err(|_| unreadable())?;
        Ok(Surroundings {
            privileges: privileges.ok_or_else(unreadable)?,
            environment: String::from_utf8_lossy(&read("environ").await?).into_owned(),
            directory,
            outputs: [output, error],
            inodes: [output_inode, error_inode],
            network,
            cgroup,
        })
    }

    /// Fails if the shell would not find the program of `command`, which would leave the server down.
    pub async fn require_program(
        &self,
        machine: &dyn Machine,
        command: &str,
    ) -> Result<(), String> {
        let is_literal =
            |word: &&str| word.chars().all(|it| it.is_alphanumeric() || "/._-".contains(it));
        let program = command.split_whitespace().find(|it| *it != "exec");
        let Some(program) = program.filter(is_literal) else { return Ok(()) };
        let path = self.environment.split('\0').find(|it| it.starts_with("PATH="));
        let lookup =
            ["/bin/sh", "-c", r#"cd "$1" && command -v "$2""#, "sh", &self.directory, program];
        let words = Vec::from_iter(["env", "-i"].into_iter().chain(path).chain(lookup));
        run(machine, &words).await.map(drop).map_err(|_| {
            format!("the server's shell would not find `{program}` of its start command. Give the absolute path")
        })
    }

    /// Starts `command` in the background, unless something listens at the address.
    pub fn script(&self, command: &str, address: SocketAddr) -> String {
        let Privileges { user, group, groups, umask, open_files } = &self.privileges;
        let groups = match Vec::from_iter(groups.iter().map(u32::to_string)).join(",") {
            groups if groups.is_empty() => "--clear-groups".into(),
            groups => format!("--groups={groups}"),
        };
        let [network, cgroup, directory] =
            [&self.network, &self.cgroup, &self.directory].map(|it| quoted(it));
        let (ip, port, as_user) = (address.ip(), address.port(), quoted(&self.as_user(command)));
        let redirections = self.redirections();
        // Inside its cgroup, the server is on its side of a partition from the first packet. The pipe keeps its
        // environment out of all arguments.
        format!(
            "[ \"$(readlink /proc/self/ns/net)\" = {network} ] || exit 0\n\
             ! timeout 1 bash --norc -c ': </dev/tcp/{ip}/{port}' 2>/dev/null || exit 0\n\
             [ ! -d {cgroup} ] || echo $$ >{cgroup}/cgroup.procs\n\
             cd {directory} || exit\n\
             umask {umask:o}\n\
             ulimit -n {open_files}\n\
             exec >/dev/null 2>&1 9>&-\n\
             {redirections}\
             printf %s {as_user} | setsid setpriv --reuid={user} --regid={group} {groups} env -i /bin/sh &\n"
        )
    }

    /// Reopens the logs that root had opened for the server. Its user gets no other file, even through a link.
    fn redirections(&self) -> String {
        let redirection = |((path, inode), descriptor): ((&String, &String), u8)| {
            let [path, inode] = [path, inode].map(|it| quoted(it));
            format!(
                "[ -f {path} ] && [ \"$(stat -Lc %i {path})\" = {inode} ] && exec {descriptor}>>{path}\n\
                 [ \"$(stat -Lc %i /proc/$$/fd/{descriptor})\" = {inode} ] || exec {descriptor}>/dev/null\n"
            )
        };
        self.outputs.iter().zip(&self.inodes).zip(1..).map(redirection).collect()
    }

    /// The part that runs without root's rights. It also opens a log that has been rotated.
    fn as_user(&self, command: &str) -> String {
        let is_name = |name: &str| {
            name.starts_with(|it: char| !it.is_ascii_digit())
                && name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
        };
        // A process title may have overwritten some variables.
        let variables = self.environment.split('\0').filter_map(|it| it.split_once('='));
        let exports = variables
            .filter(|(name, _)| is_name(name))
            .map(|(name, value)| format!("export {name}={}\n", quoted(value)));
        let redirections = self.outputs.iter().zip(1..).map(|(path, descriptor)| {
            format!("[ -f {0} ] && [ -w {0} ] && exec {descriptor}>>{0}\n", quoted(path))
        });
        // The shell reads the whole block before it replaces its input.
        let steps = String::from_iter(exports.chain(redirections));
        format!("{{\nexec </dev/null\n{steps}eval {}\n}}\n", quoted(command))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::Write;
    use std::process::{Command, Stdio};

    use super::*;

    #[test]
    fn the_command_gets_the_environment_as_text_and_appends_to_the_log() {
        let directory = tempfile::tempdir().unwrap();
        let log = directory.path().join("it's a log");
        fs::write(&log, "earlier\n").unwrap();
        let value = "$(exit 1) '\n}\n";
        let surroundings = Surroundings {
            privileges: Privileges::default(),
            environment: format!("\0title: x=y\01X=z\0ODD={value}\0"),
            directory: String::new(),
            outputs: [log.to_str().unwrap().into(), "pipe:[7]".into()],
            inodes: Default::default(),
            network: String::new(),
            cgroup: String::new(),
        };
        let mut shell = Command::new("sh").stdin(Stdio::piped()).spawn().unwrap();
        let script = surroundings.as_user("cat; printf %s \"$ODD\"");
        shell.stdin.take().unwrap().write_all(script.as_bytes()).unwrap();
        assert!(shell.wait().unwrap().success());
        assert_eq!(fs::read_to_string(log).unwrap(), format!("earlier\n{value}"));
    }
}
