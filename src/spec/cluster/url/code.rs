//! The options of the user's URL that a workload's `code` gets in its own URL.
//!
//! That URL has the vendor's form, whatever the user's had, so an option of another form is translated or left out.
//! The canonical URL drops the values of most options, because they may be secret. They travel in an environment
//! variable instead, as the password does.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path;

use percent_encoding::{percent_decode_str, utf8_percent_encode};

use super::options::normal;
use super::{
    Choice, ConnectionUrl, Environment, Protocol, RESERVED_IN_HOSTS, Tls, split_without_scheme,
    syntax,
};

/// libpq's connection parameters, except for the address and the login. It rejects any other.
const OF_LIBPQ: &str = "application_name channel_binding client_encoding connect_timeout \
    fallback_application_name gssdelegation gssencmode gsslib keepalives keepalives_count keepalives_idle \
    keepalives_interval krbsrvname load_balance_hosts max_protocol_version min_protocol_version options \
    passfile sslcert sslcompression sslkey sslmode sslrootcert target_session_attrs tcp_user_timeout";
const SSL_MODES: &str = "disable allow prefer require verify-ca verify-full";
/// The options that other parts of the code's URL replace, as [`normal`] names.
const REPLACED: &str = "user username userid uid password passwd pwd host server datasource addr port \
    dbname database db defaultdatabase mastername servicename sentinelmasterid unapplied via";

/// Names with their decoded values, in the user's order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CodeOptions(Vec<(String, String)>);

impl ConnectionUrl {
    /// The variable that has the options for `code`. Discovery changes hosts and TLS, so they are no part of its name.
    pub fn options_variable(&self) -> String {
        let mut hasher = DefaultHasher::new();
        let (hosts, via, tls) = Default::default();
        let identity = ConnectionUrl { hosts, via, tls, ..self.clone() };
        identity.to_string().hash(&mut hasher);
        format!("SPLITBRAIN_URL_OPTIONS_{:016X}", hasher.finish())
    }

    /// The options that `code` gets on a cluster of so many `nodes`. `overrides` has the settings for which the user
    /// has chosen another value than the URL.
    pub fn code_options(
        &self,
        environment: Environment,
        overrides: &BTreeMap<String, String>,
        nodes: usize,
    ) -> CodeOptions {
        let mut options = match environment(&self.options_variable()) {
            Some(query) => CodeOptions::parse(&query),
            None => CodeOptions::of(self, &self.to_string()),
        };
        for choice in &self.choices {
            if let Some(value) = overrides.get(choice.setting) {
                options.replace(self, choice, value);
            }
        }
        // MongoDB's URL lists all nodes, and PostgreSQL's has the client's own, whatever its role.
        options.0.retain(|(name, value)| match &*normal(name) {
            "directconnection" | "loadbalanced" => nodes == 1 || value == "false",
            "targetsessionattrs" => nodes == 1 || value == "any" || value == "prefer-standby",
            _ => true,
        });
        options
    }
}

impl CodeOptions {
    /// The options of the `text` from which `url` was parsed.
    pub fn of(url: &ConnectionUrl, text: &str) -> CodeOptions {
        let (is_vendor_form, written) = written(url.protocol, text);
        let (mut options, mut is_tls_translated) = (CodeOptions::default(), false);
        let files = [&url.tls.ca, &url.tls.cert, &url.tls.key];
        for (name, value) in written {
            if !is_valid(url, is_vendor_form, &name, &value) {
                is_tls_translated |= is_of_tls(&name);
                continue;
            }
            // The code has another working directory.
            let file = path::absolute(&value).ok().map(|it| it.to_string_lossy().into_owned());
            options.0.push((
                name,
                file.filter(|it| files.iter().any(|file| file.as_ref() == Some(it)))
                    .unwrap_or(value),
            ));
        }
        if url.protocol == Protocol::Postgres {
            options.translate_for_libpq(url, is_tls_translated);
        }
        options
    }

    fn translate_for_libpq(&mut self, url: &ConnectionUrl, has_other_tls_options: bool) {
        let Tls { mode, ca, cert, key } = &url.tls;
        let mode = mode.map(|it| it.name().to_string());
        let tls = [("sslmode", &mode), ("sslrootcert", ca), ("sslcert", cert), ("sslkey", key)];
        for (name, value) in tls.into_iter().filter(|_| has_other_tls_options) {
            self.0.retain(|it| it.0 != name);
            self.0.extend(value.clone().map(|value| (name.into(), value)));
        }
        let all = url.server_options.as_deref().unwrap_or_default();
        if let Some(schema) = all.rfind("-c search_path=").map(|at| &all[at..])
            && !self.get("options").is_some_and(|it| it.contains(schema))
        {
            self.add_server_option(url, schema);
        }
        for choice in &url.choices {
            if !self.carries(choice) {
                self.replace(url, choice, &choice.value);
            }
        }
    }

    fn parse(query: &str) -> CodeOptions {
        let pairs = query.split('&').filter_map(|it| it.split_once('='));
        let decoded = |(name, value): (&str, &str)| {
            (name.to_string(), percent_decode_str(value).decode_utf8_lossy().into_owned())
        };
        CodeOptions(pairs.map(decoded).collect())
    }

    /// The value for [`ConnectionUrl::options_variable`]. It is never empty, which would count as unset.
    pub fn exported(&self) -> String {
        self.query() + "&"
    }

    /// `w=1&appName=shop`.
    pub fn query(&self) -> String {
        let pairs = self.0.iter().map(|(name, value)| {
            format!("{name}={}", utf8_percent_encode(value, RESERVED_IN_HOSTS))
        });
        Vec::from_iter(pairs).join("&")
    }

    /// The value of an option, in any spelling of its name.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().rfind(|it| normal(&it.0) == normal(name)).map(|it| &*it.1)
    }

    pub fn configures_tls(&self) -> bool {
        self.0.iter().any(|it| is_of_tls(&it.0))
    }

    /// Whether the code gets an option for this choice's setting.
    pub fn carries(&self, choice: &Choice) -> bool {
        self.get(&choice.option.0).is_some()
            || match choice.setting {
                "isolation" => self
                    .get("options")
                    .is_some_and(|it| normal(it).contains("defaulttransactionisolation")),
                "read" => self.get("target_session_attrs").is_some(),
                _ => false,
            }
    }

    /// Replaces the option of a choice by one for this value of its setting, if the vendor's form has one.
    fn replace(&mut self, url: &ConnectionUrl, choice: &Choice, value: &str) {
        let name = &choice.option.0;
        self.0.retain(|it| normal(&it.0) != normal(name));
        match (url.protocol, choice.setting) {
            (Protocol::Mongodb, _) => self.0.push((name.clone(), value.into())),
            // The server takes the last of several values.
            (Protocol::Postgres, "isolation") => {
                let level = value.replace('-', r"\ ");
                self.add_server_option(url, &format!("-c default_transaction_isolation={level}"));
            }
            (Protocol::Postgres, _) => {
                let role = if value == "primary" { "read-write" } else { "any" };
                self.0.retain(|it| it.0 != "target_session_attrs");
                self.0.push(("target_session_attrs".into(), role.into()));
            }
            _ => {}
        }
    }

    /// `options` in a URL hides `PGOPTIONS`, so a new one starts with that.
    fn add_server_option(&mut self, url: &ConnectionUrl, option: &str) {
        let earlier = self.get("options").or(url.server_options.as_deref()).unwrap_or_default();
        let all = format!("{} {option}", earlier.trim_end_matches(option).trim_end());
        self.0.retain(|it| it.0 != "options");
        self.0.push(("options".into(), all.trim_start().into()));
    }
}

/// Whether the text is a URL of the vendor's form, and its options.
fn written(protocol: Protocol, text: &str) -> (bool, Vec<(String, String)>) {
    let text = syntax::unwrapped(text);
    let (is_vendor_form, parts) = match syntax::split_scheme(syntax::split_list(text)[0]) {
        Some((scheme, rest)) => (!scheme.starts_with("jdbc"), syntax::url(protocol, rest).ok()),
        None => (false, split_without_scheme(text).and_then(Result::ok).map(|it| it.1)),
    };
    (is_vendor_form, parts.map(|it| it.options).unwrap_or_default())
}

/// Only libpq has a complete list. For other databases, the options of a URL are those of the user's library.
fn is_valid(url: &ConnectionUrl, is_vendor_form: bool, name: &str, value: &str) -> bool {
    let has = |list: &str, word: &str| list.split(' ').any(|it| it == word);
    let key = normal(name);
    match url.protocol {
        Protocol::Postgres => has(OF_LIBPQ, name) && (name != "sslmode" || has(SSL_MODES, value)),
        // The canonical URL has libpq's names for TLS.
        _ if !is_vendor_form || has(REPLACED, &key) || has(OF_LIBPQ, name) && is_of_tls(name) => {
            false
        }
        Protocol::Mysql | Protocol::Mongodb => true,
        // The scheme states TLS, and the URL is that of one server.
        Protocol::Redis => {
            !has("ssl tls usessl", &key)
                && !key.starts_with("sentinel")
                && Choice::of(url.protocol, name, value).is_none()
        }
        Protocol::Nats | Protocol::Etcd | Protocol::Zookeeper | Protocol::Memcached => false,
    }
}

fn is_of_tls(name: &str) -> bool {
    let name = normal(name);
    name.contains("ssl") || name.contains("tls")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The query that `code` gets in a process that has only the canonical URL and the variable.
    fn query(text: &str, overrides: &[(&str, &str)], nodes: usize) -> String {
        let url = ConnectionUrl::parse(text, &|_| None).unwrap().url;
        let (variable, value) = (url.options_variable(), CodeOptions::of(&url, text).exported());
        let mut later = ConnectionUrl::parse(&url.to_string(), &|_| None).unwrap().url;
        later.hosts.push("discovered:1".into());
        let overrides =
            overrides.iter().map(|(name, it)| (name.to_string(), it.to_string())).collect();
        later
            .code_options(&|name| (name == variable).then(|| value.clone()), &overrides, nodes)
            .query()
    }

    #[test]
    fn valid_options_stay_as_they_were_written() {
        for (start, options) in [
            (
                "mongodb://u:p@h/d",
                "replicaSet=r&w=0&retryWrites=false&readPreferenceTags=dc:a,rack:b",
            ),
            (
                "postgres://h/d",
                "options=-c%20default_transaction_isolation%3Dserializable&connect_timeout=2",
            ),
            (
                "postgres://h/d",
                "sslmode=verify-ca&sslrootcert=/ca.pem&target_session_attrs=read-write",
            ),
            ("mysql+pymysql://h/d", "charset=utf8mb4&ssl_ca=/ca.pem"),
            ("rediss://h/1", "socket_timeout=0.5&ssl_cert_reqs=none"),
            ("postgres://h/d", ""),
        ] {
            assert_eq!(query(&format!("{start}?{options}"), &[], 1), options);
        }
    }

    #[test]
    fn other_options_are_translated_or_left_out() {
        for (text, expected) in [
            (
                "postgres://h/d?password=p&connection_limit=3&schema=s",
                "options=-c%20search_path%3D%22s%22",
            ),
            ("jdbc:postgresql://h/d?ssl=true&prepareThreshold=0", "sslmode=verify-full"),
            (
                "jdbc:postgresql://h/d?transactionIsolation=repeatable_read",
                "options=-c%20default_transaction_isolation%3Drepeatable%5C%20read",
            ),
            ("host=h dbname=d application_name=a password=p", "application_name=a"),
            ("postgres://a,b/d?target_session_attrs=read-write", ""),
            ("jdbc:mysql://h/d?autoReconnect=true", ""),
            ("u:p@tcp(h:1)/d?parseTime=true", ""),
            ("redis://h?master_name=g&addr=b&read_only=true&max_retries=1", "max_retries=1"),
            ("mongodb://h/?directConnection=true&w=1", "w=1"),
        ] {
            assert_eq!(query(text, &[], 3), expected, "{text}");
        }
    }

    #[test]
    fn a_chosen_setting_replaces_its_option() {
        assert_eq!(
            query("mongodb://h/?w=1&j=true", &[("write-concern", "majority")], 3),
            "j=true&w=majority"
        );
        let text = "postgres://h/?options=--default_transaction_isolation%3Dserializable";
        assert!(
            query(text, &[("isolation", "read-committed")], 3).ends_with("%3Dread%5C%20committed")
        );
    }

    #[test]
    fn without_the_variable_the_options_are_those_of_the_canonical_url() {
        let url =
            ConnectionUrl::parse("mongodb://h/?w=1&tls=true&appName=a", &|_| None).unwrap().url;
        assert_eq!(url.code_options(&|_| None, &BTreeMap::new(), 3).query(), "w=1");
    }
}
