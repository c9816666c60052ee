//! The connection URL that `code` gets.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value as Json, json};
use splitbrain_drivers::default_login;
use splitbrain_spec::RunSpec;
use splitbrain_spec::cluster::url::{CodeOptions, TlsMode, variable};
use splitbrain_targets::login::Login;

/// All but the unreserved characters of RFC 3986.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// `addresses` start with the client's own node. `None` if the driver's database has no usual form of URL.
pub fn of(plan: &RunSpec, login: &Login, addresses: &[String]) -> Option<String> {
    let (target, overrides) = (&plan.target, &plan.workload.shell.as_ref()?.url_overrides);
    let given = plan.request.target.source.url().map(|url| UserUrl {
        options: url.code_options(&variable, overrides, target.nodes.database().len()),
        demands_tls: url.tls.mode > Some(TlsMode::Prefer),
    });
    of_driver(target.driver.as_deref()?, &target.driver_config, login, addresses, given.as_ref())
}

/// The URL of `--attach`.
struct UserUrl {
    options: CodeOptions,
    demands_tls: bool,
}

fn of_driver(
    driver: &str,
    section: &Json,
    login: &Login,
    addresses: &[String],
    given: Option<&UserUrl>,
) -> Option<String> {
    // Unless a URL says otherwise, the SQL drivers use TLS if it is offered. The code's library has its own default.
    let is_optional = matches!(driver, "postgres" | "mysql")
        && given.is_some_and(|it| !it.demands_tls)
        && section["tls"] == json!({ "verify": false });
    let has_tls = login.tls.is_some() && !is_optional;
    let adds_tls = has_tls && !given.is_some_and(|it| it.options.configures_tls());
    let either = |plain, secure| if has_tls { secure } else { plain };
    let field = |name: &str| match &section[name] {
        Json::String(text) => Some(text.clone()),
        other => other.as_u64().map(|it| it.to_string()),
    };
    let (mut user, mut database) = (login.user.as_deref(), field("database"));
    let (mut servers, mut options) = (addresses.first()?.clone(), Vec::new());
    let ca = login.tls.as_ref().and_then(|it| it.files.ca.as_ref()).filter(|_| adds_tls);
    let ca = ca.map(|it| it.to_string_lossy().into_owned());
    let verifies = section["tls"]["verify"] != false;
    let scheme = match driver {
        "postgres" => {
            user = user.or(default_login(driver, "user"));
            database = database.or(default_login(driver, "database").map(String::from));
            let mode = if verifies { "verify-full" } else { "require" };
            options.extend([("sslmode", adds_tls.then(|| mode.into())), ("sslrootcert", ca)]);
            "postgresql"
        }
        // Its libraries do not agree on an option for TLS, and a URL without one would send the login unprotected.
        "mysql" if !adds_tls => "mysql",
        "redis" | "redis-replication" | "redis-sentinel" => either("redis", "rediss"),
        "mongodb" => {
            servers = addresses.join(",");
            let source = user.map(|_| field("auth-source").unwrap_or("admin".into()));
            let implied = given
                .map(|it| it.options.get("authSource").or(database.as_deref()).unwrap_or("admin"));
            options.extend([
                ("authSource", source.filter(|it| implied != Some(it))),
                ("tls", adds_tls.then(|| "true".into())),
                ("tlsCAFile", ca),
            ]);
            database = database.or(Some(String::new()));
            "mongodb"
        }
        "nats" => either("nats", "tls"),
        "rabbitmq" => either("amqp", "amqps"),
        // Their logins are not part of a URL.
        "http" | "etcd" | "dynamodb" => {
            return Some(format!("{}://{servers}", either("http", "https")));
        }
        _ => return None,
    };
    let escaped = |text: &str| utf8_percent_encode(text, ESCAPED).to_string();
    let mut url = format!("{scheme}://{}", escaped(user.unwrap_or_default()));
    url.extend(login.password.as_ref().map(|it| format!(":{}", escaped(it.reveal()))));
    if user.is_some() || login.password.is_some() {
        url.push('@');
    }
    url += &servers;
    url.extend(database.map(|it| format!("/{}", escaped(&it))));
    let own = options
        .into_iter()
        .filter_map(|(name, value)| Some(format!("{name}={}", escaped(&value?))));
    let of_user = given.map(|it| it.options.query()).filter(|it| !it.is_empty());
    for (index, option) in of_user.into_iter().chain(own).enumerate() {
        url += &format!("{}{option}", if index == 0 { '?' } else { '&' });
    }
    Some(url)
}

#[cfg(test)]
mod tests {
    use splitbrain_spec::cluster::url::ConnectionUrl;

    use super::*;

    #[test]
    fn a_url_has_the_login_and_the_database() {
        let addresses = ["10.0.0.2:7".to_string(), "10.0.0.1:7".to_string()];
        let login = json!({ "user": "app", "password": "a@b/c", "database": "my shop" });
        for (driver, section, expected) in [
            ("postgres", Json::Null, Some("postgresql://postgres@10.0.0.2:7/postgres")),
            ("mysql", login.clone(), Some("mysql://app:a%40b%2Fc@10.0.0.2:7/my%20shop")),
            ("redis", json!({ "password": "p", "database": 2 }), Some("redis://:p@10.0.0.2:7/2")),
            ("redis-sentinel", Json::Null, Some("redis://10.0.0.2:7")),
            ("mongodb", Json::Null, Some("mongodb://10.0.0.2:7,10.0.0.1:7/")),
            (
                "postgres",
                json!({ "tls": { "verify": false } }),
                Some("postgresql://postgres@10.0.0.2:7/postgres?sslmode=require"),
            ),
            ("http", login, Some("http://10.0.0.2:7")),
            ("kafka", Json::Null, None),
        ] {
            let login = Login::alone(driver, &section, &mut Vec::new());
            assert_eq!(of_driver(driver, &section, &login, &addresses, None).as_deref(), expected);
        }
    }

    #[test]
    fn the_users_url_decides_the_options() {
        let unverified = json!({ "user": "u", "database": "d", "tls": { "verify": false } });
        let plain = json!({ "user": "u", "password": "p", "database": "d", "auth-source": "d" });
        for (driver, section, text, expected) in [
            ("postgres", &unverified, "postgres://u@h/d", Some("postgresql://u@n:7/d")),
            ("mysql", &unverified, "mysql://u@h/d", Some("mysql://u@n:7/d")),
            (
                "mysql",
                &unverified,
                "mysql://u@h/d?ssl-mode=REQUIRED",
                Some("mysql://u@n:7/d?ssl-mode=REQUIRED"),
            ),
            ("mysql", &unverified, "jdbc:mysql://h/d?user=u&sslMode=REQUIRED", None),
            ("mongodb", &plain, "mongodb://u:p@h/d?w=1", Some("mongodb://u:p@n:7/d?w=1")),
        ] {
            let url = ConnectionUrl::parse(text, &|_| None).unwrap().url;
            let demands_tls = url.tls.mode > Some(TlsMode::Prefer);
            let given = UserUrl { options: CodeOptions::of(&url, text), demands_tls };
            let login = Login::alone(driver, section, &mut Vec::new());
            let url = of_driver(driver, section, &login, &["n:7".into()], Some(&given));
            assert_eq!(url.as_deref(), expected, "{text}");
        }
    }
}
