//! What a login changes in a section: URLs become `https`, and `{user}` and `{password}` stand for
//! what they are.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use crate::login::{Login, Secret};
use crate::section::Mistake;

/// The section with `https` in every URL if it asks for `tls`, and with `tls` if a URL asks for
/// `https`. Where both kinds of URL are written they stay as they are.
pub fn protected(config: &Json) -> Json {
    let mut config = config.clone();
    let Some(asks_tls) = config.as_object().map(|section| match section.get("tls") {
        None | Some(Json::Bool(false)) => false,
        Some(_) => true,
    }) else {
        return config;
    };
    let mut is_https = false;
    each_url(&mut config, &mut |url| is_https |= url.starts_with("https://"));
    if asks_tls && !is_https {
        each_url(&mut config, &mut |url| {
            if let Some(rest) = url.strip_prefix("http://") {
                *url = format!("https://{rest}");
            }
        });
    }
    if is_https && !asks_tls {
        config["tls"] = json!(true);
    }
    config
}

fn each_url(json: &mut Json, visit: &mut impl FnMut(&mut String)) {
    match json {
        Json::Object(map) => {
            for (name, value) in map {
                match value {
                    Json::String(url) if name == "url" => visit(url),
                    other => each_url(other, visit),
                }
            }
        }
        Json::Array(items) => items.iter_mut().for_each(|item| each_url(item, visit)),
        _ => {}
    }
}

/// Whether a section has a request without an `Authorization` header.
pub fn has_request_to_sign(json: &Json) -> bool {
    match json {
        Json::Object(request) if request.contains_key("url") => {
            let mut names = json["headers"].as_object().into_iter().flat_map(|it| it.keys());
            !names.any(|name| name.eq_ignore_ascii_case("authorization"))
        }
        Json::Object(map) => map.values().any(has_request_to_sign),
        Json::Array(items) => items.iter().any(has_request_to_sign),
        _ => false,
    }
}

/// Adds `{user}` and `{password}`. A password that is sent nowhere is a mistake, and so is one in a
/// URL, which errors quote.
pub fn add_constants(
    login: &Login,
    config: &Json,
    constants: &mut BTreeMap<String, Json>,
    mistakes: &mut Vec<Mistake>,
) {
    const MENTIONED: &str = "{password";
    let password = login.password.as_ref().map(Secret::reveal);
    for (name, value) in [("user", login.user.as_deref()), ("password", password)] {
        if let Some(value) = value {
            constants.entry(name.to_string()).or_insert_with(|| Json::from(value));
        }
    }
    let mut refuse = |message: &str, accepted: &str| {
        let (path, accepted) = (vec!["password".to_string()], accepted.to_string());
        mistakes.push(Mistake { path, message: message.to_string(), accepted });
    };
    if password.is_none() {
        return;
    }
    let mut in_url = false;
    each_url(&mut config.clone(), &mut |url| in_url |= url.contains(MENTIONED));
    if in_url {
        refuse(
            "a password in a URL would appear in error messages",
            "{password} in a header or a body",
        );
    } else if login.user.is_none() && !config.to_string().contains(MENTIONED) {
        let accepted = "`user` as well, for basic authentication, or {password} in a header";
        refuse("`password` is set but never sent", accepted);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tls_and_https_imply_each_other() {
        let section = |url: &str, tls: Json| json!({ "read": { "url": url }, "tls": tls });
        let both = section("https://{ip}", json!(true));
        assert_eq!(protected(&section("http://{ip}", json!(true))), both);
        assert_eq!(protected(&json!({ "read": { "url": "https://{ip}" } })), both);
        let neither = json!({ "read": { "url": "http://{ip}" } });
        assert_eq!(protected(&neither), neither);
        let mixed = json!({ "a": { "url": "http://a" }, "b": { "url": "https://b" }, "tls": {} });
        assert_eq!(protected(&mixed), mixed);
    }
}
