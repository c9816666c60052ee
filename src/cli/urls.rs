//! Takes the password out of a connection URL before anything can print or store it.
//!
//! It moves to the vendor's environment variable. Plans refer to that, and child processes inherit it. The options
//! for a workload's `code` may be secret too, and move to a variable of their own.

use std::ffi::OsString;

use splitbrain_spec::cluster::url;
use splitbrain_spec::cluster::url::{CodeOptions, ConnectionUrl, ParsedUrl, Protocol, variable};
use splitbrain_support::screen;

/// Their values are the user's own text, which may contain a connection string for another purpose.
const FREE_TEXT: [&str; 3] = ["--set", "--config", "--fault"];

/// The arguments without passwords. A URL counts in any position, because usage errors quote arguments. The
/// user's command after `--` stays as it is.
pub(super) fn without_passwords(mut arguments: Vec<OsString>) -> Result<Vec<OsString>, String> {
    let (mut previous, mut has_keywords) = (String::new(), false);
    for argument in arguments.iter_mut().take_while(|it| *it != "--") {
        let text = argument.to_string_lossy().into_owned();
        let at = text.find('=').filter(|_| text.starts_with("--")).map_or(0, |at| at + 1);
        let (prefix, value) = text.split_at(at);
        let flag = prefix.strip_suffix('=').unwrap_or(&previous);
        if has_keywords && !text.starts_with('-') && text.contains('=') {
            return Err(
                "cannot use the URL: the shell has split it at its spaces. Put it in quotes".into(),
            );
        }
        let is_attached = flag == "--attach" && url::is_url(value);
        let is_free_text = FREE_TEXT.contains(&flag) || value.contains(" --");
        if is_attached
            || url::has_database_scheme(value)
            || !is_free_text && url::has_password(value)
        {
            *argument = format!("{prefix}{}", accept(value)?).into();
        }
        has_keywords = is_attached && !value.contains("://");
        previous = text;
    }
    Ok(arguments)
}

/// Parses a URL, and exports its password and options.
pub(super) fn accept(text: &str) -> Result<ConnectionUrl, String> {
    let endpoints = variable("ETCDCTL_ENDPOINTS").filter(|_| text == "etcd://");
    let endpoints =
        endpoints.map(|it| if it.contains("://") { it } else { format!("etcd://{it}") });
    let parsed = ConnectionUrl::parse(endpoints.as_deref().unwrap_or(text), &variable);
    let ParsedUrl { url, password } = parsed.map_err(|why| format!("cannot use the URL: {why}"))?;
    if url.protocol.allows_lone_password() && password.is_none() && !text.contains(":@") {
        // Until a server accepts it as a user, the word before `@` may be a password.
        screen::conceal_user(url.encoded_user());
    }
    // A child process gets the canonical URL, which has fewer options.
    if variable(&url.options_variable()).is_none() {
        export(&url.options_variable(), &CodeOptions::of(&url, text).exported());
    }
    let stored =
        || url.stored_password(&variable).filter(|_| variable(url.password_variable()).is_none());
    password.or_else(stored).map_or(Ok(()), |it| export_password(&url, &it))?;
    Ok(url)
}

pub(super) fn export_password(url: &ConnectionUrl, password: &str) -> Result<(), String> {
    if password.contains('\0') {
        return Err("the password contains a NUL character. Check its percent-encoding".into());
    }
    export(url.password_variable(), password);
    // With a password in its own variable, etcdctl would take `USER:PASSWORD` for the user's name.
    if let (Protocol::Etcd, Some(user)) = (url.protocol, &url.user)
        && !user.contains('\0')
    {
        export("ETCDCTL_USER", user);
    }
    Ok(())
}

fn export(name: &str, value: &str) {
    // SAFETY: commands select their target before they start a thread, and each runtime of the discovery has
    // been dropped, which joins its threads.
    unsafe { std::env::set_var(name, value) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cleaned(arguments: &[&str]) -> Result<Vec<OsString>, String> {
        without_passwords(arguments.iter().map(Into::into).collect())
    }

    /// A valid one would change the environment of the other tests.
    #[test]
    fn an_invalid_url_is_rejected_in_any_position_before_it_can_be_quoted() {
        for arguments in [
            &["--attach", "host=h", "password=hush"][..],
            &["--attach=app:hush@h:1"],
            &["--attach", "mysql -h h -u app -phush"],
            &["run", "amqp://app:hush@h"],
            &["run", "DATABASE_URL=postgres://app:hush@h:x"],
            &["run", "host=/run password=hush"],
            &["--atach=app:hush@tcp(h:x)/shop"],
            &["-t", "jdbc:mysql://h/shop;password=hush"],
        ] {
            assert!(!cleaned(arguments).unwrap_err().contains("hush"), "{arguments:?}");
        }
    }

    #[test]
    fn other_text_stays_as_it_is() {
        for arguments in [
            &["--set", "URL=postgres://app:pw@h"][..],
            &["--config", "primary_conninfo=host=h password=pw"],
            &["--attach", "127.0.0.1:1,127.0.0.1:2", "--set", "read=own"],
            &["-t", "redis@8.8.0"],
            &["--", "psql", "postgres://app:pw@h"],
        ] {
            assert_eq!(cleaned(arguments).unwrap(), arguments);
        }
    }
}
