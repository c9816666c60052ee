//! The section `mongodb:` of a target: the login, and where the documents are.

use crate::login::Login;
use crate::section::{Mistake, Section};

/// The default database, and the only one that the driver may shard or drop.
pub const OWN_DATABASE: &str = "splitbrain";

#[derive(Debug, Clone)]
pub struct Account {
    pub login: Login,
    /// The database in which the user is defined. `None` means `admin`.
    pub auth_source: Option<String>,
    pub database: String,
    /// Whether writes wait for the on-disk journal. `None` leaves that to the server.
    pub journal: Option<bool>,
}

impl Account {
    pub fn read(config: &serde_json::Value, mistakes: &mut Vec<Mistake>) -> Account {
        let (mut login, mut auth_source, mut database) = (Login::default(), None, None);
        let mut journal = None;
        if !config.is_null()
            && let Some(mut section) = Section::new(config, Vec::new(), mistakes)
        {
            login = Login::take(&mut section, mistakes);
            database = section.take_text("database", "the database's name", mistakes);
            auth_source = section.take_text("auth-source", "the user's database", mistakes);
            journal = config.get("journal").and(Some(section.take_switch("journal", mistakes)));
            section.finish(mistakes);
        }
        login.require_password("mongodb", mistakes);
        let database = database.unwrap_or(OWN_DATABASE).into();
        Account { login, auth_source: auth_source.map(Into::into), database, journal }
    }

    pub fn owns_database(&self) -> bool {
        self.database == OWN_DATABASE
    }

    pub fn collection(&self) -> &'static str {
        if self.owns_database() { "registers" } else { "splitbrain_registers" }
    }

    pub fn anonymous(&self) -> Account {
        let login = Login { user: None, password: None, ..self.login.clone() };
        Account { login, ..self.clone() }
    }
}
