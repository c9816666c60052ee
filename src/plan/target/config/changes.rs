//! The options and settings of the user that another option overrides.

use crate::config::{key, value};
use crate::plan::target::recipe::Recipe;
use crate::spec::{Change, ChangeKind, Site, TargetSpec};

impl Recipe {
    /// `target` is this recipe, resolved. The messages have no value of the user, which may be a secret.
    pub(crate) fn config_changes(&self, target: &TargetSpec) -> Vec<Change> {
        let overridden = self.config.overridden.iter();
        let options =
            overridden.map(|it| format!("{it} is replaced by a later `config` or `--config`"));
        let settings = target.settings.iter().filter_map(|it| self.overridden_setting(it, target));
        options.chain(settings).map(|it| ChangeKind::Config.with(it)).collect()
    }

    /// A setting can select a file of options that is named after its value. The user's options follow those.
    fn overridden_setting(
        &self,
        (name, chosen): (&String, &String),
        target: &TargetSpec,
    ) -> Option<String> {
        let Site::Sandbox(server) = &target.nodes.database().first()?.site else { return None };
        let is_default = self.settings.get(name)?.first() == Some(chosen);
        let text = server.files.get(&format!("{chosen}.conf")).filter(|_| !is_default)?;
        let mut own = self.options.first()?.syntax.parse_recipe(text).ok()?;
        own.retain(|own| {
            let mut given = self.config.options.iter().filter(|it| it.key == key(&own.name));
            given
                .any(|it| !value::is_same(&value::text(&it.option.value), &value::text(&own.value)))
        });
        let options = Vec::from_iter(own.iter().map(|it| format!("`{}`", it.text))).join(" and ");
        (!own.is_empty()).then(|| {
            format!("`{name}={chosen}` is not fully applied: `config` replaces its {options}")
        })
    }
}
