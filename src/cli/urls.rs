//! Takes the password out of a connection URL before anything can print or store it.
//!
//! It moves to the vendor's environment variable. Plans refer to that, and child processes inherit it.

use std::ffi::OsString;

use crate::spec::url::{ConnectionUrl, ParsedUrl, Protocol, variable};
use crate::support::screen::{self, inform};
use crate::support::text;

/// The arguments without passwords. A URL counts in any position, because usage errors quote arguments. The
/// user's command after `--` stays as it is.
pub(super) fn without_passwords(mut arguments: Vec<OsString>) -> Result<Vec<OsString>, String> {
    for argument in arguments.iter_mut().take_while(|it| *it != "--") {
        let Some(text) = argument.to_str() else { continue };
        let flag = text.find('=').filter(|_| text.starts_with("--")).map_or(0, |at| at + 1);
        let (flag, value) = text.split_at(flag);
        let scheme = value.split_once("://").and_then(|(scheme, _)| scheme.split('+').next());
        if scheme.is_some_and(|it| Protocol::of_scheme(it).is_ok()) {
            *argument = format!("{flag}{}", accept(value)?).into();
        }
    }
    Ok(arguments)
}

/// Parses a URL, exports its password, and lists the options that do not apply.
pub(super) fn accept(text: &str) -> Result<ConnectionUrl, String> {
    let parsed = ConnectionUrl::parse(text, &variable);
    let ParsedUrl { url, password, ignored } =
        parsed.map_err(|why| format!("cannot use the URL: {why}"))?;
    if url.protocol.allows_lone_password() && password.is_none() && !text.contains(":@") {
        // Until a server accepts it as a user, the word before `@` may be a password.
        screen::conceal_user(url.encoded_user());
    }
    password.map_or(Ok(()), |it| export_password(&url, &it))?;
    if !ignored.is_empty() {
        inform(format!(
            "these options of the URL are not applied: {}. `--set` chooses what the \
             clients request",
            text::plain(&ignored.join(", "))
        ));
    }
    Ok(url)
}

pub(super) fn export_password(url: &ConnectionUrl, password: &str) -> Result<(), String> {
    if password.contains('\0') {
        return Err("the password contains a NUL character. Check its percent-encoding".into());
    }
    // SAFETY: commands select their target before they start a thread, and each runtime of the discovery has
    // been dropped, which joins its threads.
    unsafe { std::env::set_var(url.password_variable(), password) };
    Ok(())
}
