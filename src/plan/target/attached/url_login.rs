//! Puts the login, the database and the TLS options of a connection URL into the driver's section.

use super::flags::{Flag, entry, map, text};
use crate::document::{Entry, Kind, Node};
use crate::plan::target::recipe::Recipe;
use crate::spec::url::{ConnectionUrl, ParsedUrl, Protocol, TlsMode, variable};

impl Flag<'_> {
    /// Returns the URL's hosts. Its values take precedence over those of the target file, except for `tls`.
    pub(super) fn apply_url(&self, written: &str, recipe: &mut Recipe) -> Option<Vec<Node>> {
        let reject = |message: &str, advice: String| {
            self.line.refuse(&self.bytes, message, advice);
            None
        };
        let ParsedUrl { url, password, ignored } = match ConnectionUrl::parse(written, &variable) {
            Ok(parsed) => parsed,
            Err(error) => {
                return reject(&format!("invalid URL: {error}"), "see docs/urls.md".into());
            }
        };
        if password.is_some() {
            let advice = format!("remove it, and set {}", url.password_variable());
            return reject("the password of this URL would be stored with the results", advice);
        }
        if Protocol::of_driver(&recipe.driver) != Some(url.protocol) {
            let message = format!("the driver `{}` does not match the URL", recipe.driver);
            return reject(&message, "remove `--target`: the URL selects the driver".into());
        }
        let is_own = |name: &str| {
            let section = self.file.entry(&recipe.driver).and_then(|it| it.value.entry(name));
            self.file.entry(name).or(section).is_some()
        };
        let has_password = variable(url.password_variable()).is_some() || is_own("password");
        if url.user.is_some() && !url.protocol.is_relational() && !has_password {
            let advice = format!("use the environment variable {}", url.password_variable());
            return reject("the URL's user has no password", advice);
        }
        if is_own("tls") && url.tls.mode.is_some() {
            return reject("both the URL and the target file configure TLS", "remove one".into());
        }
        let bytes = &recipe.driver_bytes;
        let mut fields = fields(&url, is_own);
        fields.iter_mut().for_each(|field| field.place_at(bytes));
        let earlier = recipe.section.iter().flat_map(|it| it.value.as_map().unwrap_or_default());
        // The login of a built-in recipe is that of its sandbox.
        let kept =
            earlier.filter(|it| is_own(&it.key) && fields.iter().all(|new| new.key != it.key));
        let all = kept.chain(&fields).cloned().collect();
        recipe.section = Some(entry(&recipe.driver, map(all, bytes)));
        recipe
            .warnings
            .extend(ignored.iter().map(|it| format!("`{it}` in the URL is not applied")));
        Some(url.hosts.iter().map(|host| text(host, &self.bytes)).collect())
    }
}

/// `is_own` tells whether the target file has a field.
fn fields(url: &ConnectionUrl, is_own: impl Fn(&str) -> bool) -> Vec<Entry> {
    let node = |kind| Node { bytes: 0..0, kind };
    let field = |name: &str, value: Option<&str>| Some(entry(name, text(value?, &(0..0))));
    let default = |name: &str, value| field(name, value).filter(|_| !is_own(name));
    let (user, database) = (url.user.as_deref(), url.database.as_deref());
    let mut fields = Vec::from_iter(field("user", user));
    if variable(url.password_variable()).is_some() {
        let reference = Vec::from_iter(field("env", Some(url.password_variable())));
        fields.push(entry("password", node(Kind::Map(reference))));
    }
    fields.extend(match url.protocol {
        Protocol::Postgres => field("database", database).or(default("database", user)),
        Protocol::Redis => {
            let number = database.and_then(|it| it.parse::<u32>().ok());
            let number = number.filter(|it| *it != 0 || is_own("database"));
            number.map(|it| entry("database", node(Kind::Number(it.into()))))
        }
        // As a path, `admin` only says where the user is defined.
        Protocol::Mongodb => field("database", database.filter(|it| *it != "admin")),
        Protocol::Mysql | Protocol::Nats => field("database", database),
    });
    let implied = database.filter(|_| url.protocol == Protocol::Mongodb && user.is_some());
    fields.extend(
        field("auth-source", url.auth_source.as_deref()).or(default("auth-source", implied)),
    );
    let files = [("ca", &url.tls.ca), ("cert", &url.tls.cert), ("key", &url.tls.key)];
    let mut tls = Vec::from_iter(files.iter().filter_map(|(name, it)| field(name, it.as_deref())));
    let prefers_tls = url.protocol.is_relational() && !is_own("tls");
    match url.tls.mode.or(prefers_tls.then_some(TlsMode::Prefer)) {
        None | Some(TlsMode::Off) => return fields,
        // Discovery turns `Prefer` off if the server has no TLS.
        Some(TlsMode::Prefer | TlsMode::Encrypt) => {
            tls.push(entry("verify", node(Kind::Bool(false))))
        }
        Some(TlsMode::Verify) => tls.extend(field("name", url.host_name())),
    }
    fields.push(entry("tls", node(Kind::Map(tls))));
    fields
}
