//! Removes secrets and the paths of this host from text.

use std::path::{Path, PathBuf};
use std::{env, slice};

use crate::backend::cluster::references::Expanded;
use crate::document::source::Source;
use crate::document::{self, Entry, Kind, Node};
use crate::drivers::password;
use crate::spec::RunSpec;
use crate::support::secrets::Secrets;

/// Paths below these directories mean the same on other hosts.
const SYSTEM: [&str; 14] = [
    "/bin",
    "/dev",
    "/etc",
    "/lib",
    "/proc",
    "/run",
    "/sbin",
    "/sys",
    "/usr",
    "/var/cache",
    "/var/lib",
    "/var/log",
    "/var/run",
    "/var/www",
];
/// A plain word, so that a server and its clients still share a valid password.
pub(super) const PLACEHOLDER: &str = "redacted";
/// A shorter value is more likely a setting than a secret, as in `--auth trust`.
const SHORTEST_GUESS: usize = 8;

/// The tags around a page's own code. Its data is in other elements.
const CODE: [(&str, &str); 3] =
    [("<script>", "</script>"), ("<script type=\"module\">", "</script>"), ("<style>", "</style>")];

/// The default keeps secrets.
#[derive(Default)]
pub struct Redactor {
    secrets: Option<Secrets>,
    /// Never guessed to be secrets: `PGPASSWORD=postgres` must not rename the driver.
    names: Vec<String>,
}

impl Redactor {
    /// Knows the secrets that a run masks in its logs, and those in the arguments of its command and in the
    /// environment, which servers inherit.
    pub fn of(plan: &RunSpec) -> Result<Redactor, String> {
        password::recall(plan.target.driver_name(), &plan.target.driver_config)?;
        let login = &plan.target.driver_config["password"];
        if let Some(source) = login["env"].as_str().or(login["file"].as_str())
            && password::of(&plan.target).is_none()
        {
            return Err(format!("the password is not in {source}. Supply it as for the run"));
        }
        let mut secrets = Secrets::clone(&Expanded::of(&plan.target)?.secrets);
        plan.command.iter().for_each(|command| secrets.add_arguments(&command.arguments));
        let mut inherited = Secrets::default();
        for (name, value) in env::vars_os() {
            inherited.add_variable(&name.to_string_lossy(), &value.to_string_lossy());
        }
        let mut redactor = Redactor::new(secrets, &plan.target.name, plan.target.driver_name());
        redactor.add_guesses(inherited);
        Ok(redactor)
    }

    fn new(secrets: Secrets, target: &str, driver: &str) -> Redactor {
        // Recipes use the program's name for tokens, and the issue text needs it.
        let names = [target, driver, env!("CARGO_PKG_NAME")].map(String::from).into();
        Redactor { secrets: Some(secrets), names }
    }

    fn add_guesses(&mut self, guesses: Secrets) {
        let Redactor { secrets: Some(secrets), names } = self else { return };
        secrets.add_matching(guesses, |it| {
            is_likely_secret(it) && names.iter().all(|name| name != it)
        });
    }

    /// Adds the secrets that are written in the user's target file. Those of built-in recipes are public.
    pub(super) fn add_target_file(&mut self, yaml: &str) {
        let Ok(root) = document::parse(&Source::new("", yaml)) else { return };
        let mut guesses = Secrets::default();
        guess(&root, "", &mut guesses);
        self.add_guesses(guesses);
    }

    pub fn without_secrets(&self, text: &str) -> String {
        self.secrets.as_ref().map_or_else(|| text.into(), |it| it.substitute(text, PLACEHOLDER))
    }

    /// Also shortens each path of this host to `.../NAME`.
    pub fn output(&self, text: &str) -> String {
        let shortened = |path: &str| format!(".../{}", path.rsplit('/').next().unwrap_or_default());
        self.without_secrets(&replace_host_paths(text, shortened))
    }

    /// As [`output`](Self::output), but a secret such as `test` must not change the page's own code.
    pub fn page(&self, mut html: &str) -> String {
        let mut page = String::new();
        let next_code = |html: &str| {
            let element = |(open, close)| {
                let start = html.find(open)?;
                Some((start, start + html[start..].find(close)?))
            };
            CODE.into_iter().filter_map(element).min()
        };
        while let Some((start, end)) = next_code(html) {
            page += &(self.output(&html[..start]) + &html[start..end]);
            html = &html[end..];
        }
        page + &self.output(html)
    }
}

fn is_likely_secret(value: &str) -> bool {
    let is_path = value.starts_with('/') && Path::new(value).exists();
    value.len() >= SHORTEST_GUESS
        && !value.contains(['{', '}'])
        && !value.starts_with('$')
        && !is_path
}

/// Finds the variables, headers and options with the name of a secret, and the passwords in URLs.
fn guess(node: &Node, field: &str, secrets: &mut Secrets) {
    match &node.kind {
        Kind::Text(text) if field.eq_ignore_ascii_case("authorization") => {
            secrets.add(text.rsplit(' ').next().unwrap_or_default());
        }
        Kind::Text(text) => secrets.add_arguments(slice::from_ref(text)),
        Kind::List(items) => {
            secrets.add_arguments(&Vec::from_iter(
                items.iter().filter_map(Node::as_text).map(String::from),
            ));
            items.iter().for_each(|item| guess(item, field, secrets));
        }
        Kind::Map(entries) => {
            for Entry { key, value, .. } in entries {
                if let ("environment" | "headers", Some(text)) = (field, value.as_text()) {
                    secrets.add_variable(key, text);
                }
                guess(value, key, secrets);
            }
        }
        Kind::Null | Kind::Bool(_) | Kind::Number(_) => {}
    }
}

pub fn is_in_path(letter: char) -> bool {
    letter.is_alphanumeric() || "/._-+~".contains(letter)
}

/// Replaces each absolute path whose first two directories exist on this host, except those of the system.
pub fn replace_host_paths(text: &str, mut replace: impl FnMut(&str) -> String) -> String {
    let mut replaced = String::with_capacity(text.len());
    for piece in text.split_inclusive(|letter| !is_in_path(letter)) {
        let word = piece.trim_end_matches(|letter| !is_in_path(letter));
        // In JSON, a path may follow an escape such as `\n`. After a placeholder, a path is relative.
        let escape = usize::from(replaced.ends_with('\\') && word.starts_with(['n', 't']));
        if is_of_host(Path::new(&word[escape..])) && !replaced.ends_with('}') {
            replaced.extend([&word[..escape], &replace(&word[escape..]), &piece[word.len()..]]);
        } else {
            replaced += piece;
        }
    }
    replaced
}

pub fn is_of_host(path: &Path) -> bool {
    // A project may be below a system directory, as in /var/lib/jenkins.
    let is_in_project = |system: &str| {
        std::env::current_dir().is_ok_and(|here| here.starts_with(system) && path.starts_with(here))
    };
    path.is_absolute()
        && path.components().count() > 2
        && !SYSTEM.iter().any(|system| path.starts_with(system) && !is_in_project(system))
        && PathBuf::from_iter(path.components().take(3)).exists()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_of_this_host_are_shortened_and_others_stay() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("a/store.py");
        let text = format!(r"--file={0}:7 \n{0}", path.display());
        assert_eq!(Redactor::default().output(&text), r"--file=.../store.py:7 \n.../store.py");
        let portable = "#!/usr/bin/env sh </td> http://n1/v3/kv /tmp /v3/kv/put 5/s ü";
        assert_eq!(Redactor::default().output(portable), portable);
    }

    #[test]
    fn the_secrets_in_a_target_file_are_replaced_but_not_its_settings() {
        let yaml = "
driver: postgres
environment: { PGPASSWORD: postgres, API_TOKEN: hush-hush1, DSN: 'db://me:hush-hush2@db', MODE: replicated }
start: db --admin-password=hush-hush3 --auth trust --token splitbrain --key {data}/node.key
command: [--requirepass, hush-hush4]
http: { read: { url: '/?key=prefix-{key}', headers: { X-Api-Key: hush-hush5, Authorization: Bearer hush-hush6 } } }";
        let expected = (1..=6)
            .fold(yaml.to_string(), |it, n| it.replace(&format!("hush-hush{n}"), PLACEHOLDER));
        for (mut redactor, expected) in [
            (Redactor::new(Secrets::default(), "db", "postgres"), &*expected),
            (Redactor::default(), yaml),
        ] {
            redactor.add_target_file(yaml);
            assert_eq!(redactor.without_secrets(yaml), expected);
        }
    }

    #[test]
    fn a_secret_is_replaced_in_a_page_but_not_in_its_code() {
        let mut secrets = Secrets::default();
        secrets.add("test");
        let page = |word| format!("{word}<script>a.test()</script><script type=x>{word}</script>");
        assert_eq!(Redactor::new(secrets, "db", "http").page(&page("test")), page(PLACEHOLDER));
    }
}
