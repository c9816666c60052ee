//! Applies a connection URL to a recipe. Its login, database and TLS options go into the driver's section, and the
//! options that decide a verdict become settings.

use splitbrain_faults::kinds::restart::Settings;
use splitbrain_spec::cluster::url::{
    Choice, ConnectionUrl, ParsedUrl, Protocol, Tls, TlsMode, variable,
};
use splitbrain_spec::{Note, NoteKind};
use splitbrain_support::document::{Entry, Kind, Node};
use splitbrain_support::text::list;
use splitbrain_targets::login;
use splitbrain_workload::types::shell::Shell;

use super::flags::{Flag, entry, map, text};
use crate::cluster::recipe::{Recipe, range};

const ISOLATION: &str = "isolation";

impl Flag<'_> {
    /// Returns the URL's hosts. Its values take precedence over those of the target file, except for `tls`.
    pub(super) fn apply_url(&self, written: &str, recipe: &mut Recipe) -> Option<Vec<Node>> {
        let reject = |message: &str, advice: String| {
            self.line.refuse(&self.bytes, message, advice);
            None
        };
        let ParsedUrl { mut url, password } = match ConnectionUrl::parse(written, &variable) {
            Ok(parsed) => parsed,
            Err(error) => {
                return reject(
                    &format!("invalid URL: {error}"),
                    "see docs/reference/existing-clusters.md".into(),
                );
            }
        };
        if password.is_some() {
            let advice = format!("remove it, and set {}", url.password_variable());
            return reject("the password of this URL would be stored with the results", advice);
        }
        if self.protocol_of(recipe) != Some(url.protocol) {
            let message = format!("the driver `{}` does not match the URL", recipe.driver);
            let advice = match url.protocol {
                Protocol::Etcd => format!(
                    "an HTTP URL stands for etcd. For this target, use `{}`, and give a login or TLS in a target file",
                    url.hosts.join(",")
                ),
                _ => "remove `--target`: the URL selects the driver".into(),
            };
            return reject(&message, advice);
        }
        if recipe.driver != "redis-sentinel" && url.group.take().is_some() {
            url.unapplied.insert("master_name".into());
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
        // etcd's endpoints always have a scheme, so `https` alone is no second configuration.
        if is_own("tls") && url.protocol == Protocol::Etcd && url.tls.mode != Some(TlsMode::Off) {
            url.tls = Tls::default();
        }
        if is_own("tls") && url.tls.mode.is_some() {
            return reject("both the URL and the target file configure TLS", "remove one".into());
        }
        let bytes = &recipe.driver_bytes;
        let mut fields = fields(&url, is_own);
        fields.iter_mut().for_each(|field| field.place_at(bytes));
        let earlier = recipe.section.iter().flat_map(|it| it.value.as_map().unwrap_or_default());
        // The section of a built-in recipe has the login of its sandbox, or else the requests of the driver `http`.
        let is_request =
            |name: &str| url.protocol == Protocol::Etcd && !login::FIELDS.contains(&name);
        let kept = earlier.filter(|it| {
            (is_own(&it.key) || is_request(&it.key)) && fields.iter().all(|new| new.key != it.key)
        });
        let all = kept.chain(&fields).cloned().collect();
        recipe.section = Some(entry(&recipe.driver, map(all, bytes)));
        // A variant such as `patroni` has the default of its sandbox. A target file keeps that.
        if url.protocol.is_relational() && recipe.folder.is_none() {
            recipe.optional_settings.extend(recipe.settings.remove_entry(ISOLATION));
        }
        let hosts = url.hosts.iter().map(|host| text(host, &self.bytes)).collect();
        recipe.url = Some(url);
        Some(hosts)
    }

    /// etcd shares its driver with other stores, so the target that the file names decides.
    fn protocol_of(&self, recipe: &Recipe) -> Option<Protocol> {
        let named =
            ["driver", "extends"].into_iter().find_map(|it| self.file.entry(it)?.value.as_text());
        Protocol::of_driver(&recipe.driver).or_else(|| Protocol::of_driver(named?))
    }
}

impl Recipe {
    /// The settings that the URL chooses, as far as the target has them.
    pub(crate) fn settings_of_url(&self) -> impl Iterator<Item = (String, String)> {
        let choices = self.url.iter().flat_map(|url| &url.choices);
        choices.filter(|it| self.offers(it)).map(|it| (it.setting.into(), it.value.clone()))
    }

    fn offers(&self, choice: &Choice) -> bool {
        self.offered_settings()
            .get(choice.setting)
            .is_some_and(|it| range::allows(it, &choice.value))
    }

    /// The options of the URL that a run with these settings does not apply as written.
    pub(crate) fn url_changes(&self, settings: &Settings) -> Vec<Note> {
        let Some(url) = &self.url else { return Vec::new() };
        let describe = |choice: &Choice| {
            let Choice { option: (name, written), setting, value, difference } = choice;
            let result = match (settings.get(*setting), self.offered_settings().get(*setting)) {
                (Some(used), _) if used == value => {
                    format!("is applied as `{setting}={value}`: {}", (*difference)?)
                }
                (Some(used), _) if self.offers(choice) => {
                    format!("is not applied: `{setting}={used}` overrides it")
                }
                (_, Some(values)) => {
                    format!("is not applied: `--set {setting}` accepts only {}", list(values))
                }
                (_, None) => format!("is not applied: the target has no setting `{setting}`"),
            };
            Some(format!("the URL's `{name}={written}` {result}"))
        };
        let others = not_applied(url.unapplied.iter(), "not applied");
        let changes = url.choices.iter().filter_map(describe).chain(others);
        changes.map(|it| NoteKind::Setting.with(it)).collect()
    }

    /// Tells the `code` of a workload which settings override the URL and which do not reach it. Returns the options
    /// of the URL that it does not get as written.
    pub(crate) fn pass_to_code(
        &self,
        shell: &mut Shell,
        settings: &Settings,
        nodes: usize,
    ) -> Vec<Note> {
        let unread = self.record.clients.iter().filter(|it| !shell.reads_setting(it));
        shell.unused_settings = unread.cloned().collect();
        let Some(url) = &self.url else { return Vec::new() };
        let overridden = url.choices.iter().filter(|it| self.offers(it));
        let used = overridden
            .filter_map(|it| settings.get_key_value(it.setting).filter(|used| *used.1 != it.value));
        shell.url_overrides = used.map(|(name, value)| (name.clone(), value.clone())).collect();
        let options = url.code_options(&variable, &shell.url_overrides, nodes);
        let (mut changes, mut passed) = (Vec::new(), Vec::new());
        let mut dropped =
            Vec::from_iter(url.unapplied.iter().filter(|it| options.get(it).is_none()));
        for choice in &url.choices {
            let (Choice { option: (name, written), setting, .. }, is_passed) =
                (choice, options.carries(choice));
            match shell.url_overrides.get(*setting) {
                _ if !is_passed => dropped.push(name),
                Some(used) => {
                    passed.push(*setting);
                    changes.push(format!("the URL's `{name}={written}` is not applied: `{setting}={used}` overrides it"));
                }
                // The code gets the option itself, and no setting that only resembles it.
                None => passed.extend(
                    (self.offers(choice) && choice.difference.is_none()).then_some(*setting),
                ),
            }
        }
        shell.unused_settings.retain(|it| !passed.contains(&it.as_str()));
        changes.extend(not_applied(dropped.into_iter(), "not passed to the code"));
        changes.into_iter().map(|it| NoteKind::Setting.with(it)).collect()
    }
}

/// `None` if there are no such options.
fn not_applied<'a>(names: impl Iterator<Item = &'a String>, predicate: &str) -> Option<String> {
    let names = Vec::from_iter(names.map(|name| format!("`{name}`")));
    let verb = if names.len() == 1 { "is" } else { "are" };
    (!names.is_empty()).then(|| format!("the URL's {} {verb} {predicate}", list(&names)))
}

/// `is_own` tells whether the target file has a field.
fn fields(url: &ConnectionUrl, is_own: impl Fn(&str) -> bool) -> Vec<Entry> {
    let node = |kind| Node { bytes: 0..0, kind };
    let field = |name: &str, value: Option<&str>| Some(entry(name, text(value?, &(0..0))));
    let default = |name: &str, value| field(name, value).filter(|_| !is_own(name));
    let (user, database) = (url.user.as_deref(), url.database.as_deref());
    let mut fields = Vec::from_iter(field("user", user));
    // etcdctl ignores a password without a user.
    let is_anonymous = url.protocol == Protocol::Etcd && user.is_none() && !is_own("user");
    if variable(url.password_variable()).is_some() && !is_anonymous {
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
        Protocol::Mysql => field("database", database),
        Protocol::Zookeeper => field("chroot", database.map(|it| format!("/{it}")).as_deref()),
        Protocol::Nats | Protocol::Etcd | Protocol::Memcached => None,
    });
    fields.extend(field("group", url.group.as_deref()));
    fields.extend(field("options", url.server_options.as_deref()));
    fields.extend(url.journal.map(|it| entry("journal", node(Kind::Bool(it)))));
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
        Some(TlsMode::VerifyCa) => tls.push(entry("verify-name", node(Kind::Bool(false)))),
        Some(TlsMode::Verify) => tls.extend(field("name", url.host_name())),
    }
    fields.push(entry("tls", node(Kind::Map(tls))));
    fields
}
