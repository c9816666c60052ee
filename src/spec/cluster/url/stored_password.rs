//! The passwords that the vendors' clients find outside the URL and their password variable.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use super::{ConnectionUrl, Environment, Protocol};

impl ConnectionUrl {
    /// The password in libpq's password file, or in `ETCDCTL_USER=USER:PASSWORD`.
    pub fn stored_password(&self, environment: Environment) -> Option<String> {
        match self.protocol {
            Protocol::Postgres => self.password_in_file(&password_file(environment)?),
            Protocol::Etcd => {
                let login = environment("ETCDCTL_USER")?;
                let (user, password) = login.split_once(':')?;
                (self.user.as_deref() == Some(user)).then(|| password.into())
            }
            _ => None,
        }
    }

    /// The first line `HOST:PORT:DATABASE:USER:PASSWORD` that matches one of the hosts. `*` matches anything.
    pub(super) fn password_in_file(&self, file: &str) -> Option<String> {
        let user = self.user.as_deref().unwrap_or("postgres");
        let database = self.database.as_deref().unwrap_or(user);
        let lines = Vec::from_iter(file.lines().filter(|it| !it.starts_with('#')).map(fields));
        self.hosts.iter().find_map(|address| {
            let (host, port) = address.rsplit_once(':')?;
            let wanted = [host.trim_matches(['[', ']']), port, database, user];
            let matches = |line: &&Vec<String>| {
                line.iter().zip(wanted).all(|(it, own)| it == "*" || it == own)
            };
            lines.iter().filter(matches).find_map(|line| line.get(wanted.len()).cloned())
        })
    }
}

/// libpq ignores a file that others may access.
fn password_file(environment: Environment) -> Option<String> {
    let path = environment("PGPASSFILE").or_else(|| Some(environment("HOME")? + "/.pgpass"))?;
    let is_private =
        fs::metadata(&path).is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o077 == 0);
    is_private.then(|| fs::read_to_string(path).ok())?
}

/// Splits a line at its colons. A backslash escapes the next character.
fn fields(line: &str) -> Vec<String> {
    let (mut fields, mut field, mut characters) = (Vec::new(), String::new(), line.chars());
    while let Some(character) = characters.next() {
        match character {
            ':' => fields.push(std::mem::take(&mut field)),
            '\\' => field.push(characters.next().unwrap_or('\\')),
            other => field.push(other),
        }
    }
    fields.push(field);
    fields
}
