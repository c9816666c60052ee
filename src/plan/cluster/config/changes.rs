//! The options and settings of the user that another option overrides.

use splitbrain_spec::config::{key, value};
use splitbrain_spec::{Note, NoteKind, TargetSpec};

use super::Service;
use super::describe::Options;
use crate::cluster::recipe::Recipe;

impl Recipe {
    /// `target` is this recipe, resolved. The messages have no value of the user, which may be a secret.
    pub(crate) fn config_changes(&self, target: &TargetSpec) -> Vec<Note> {
        let overridden = self.config.overridden.iter();
        let options =
            overridden.map(|it| format!("{it} is replaced by a later `config` or `--config`"));
        let settings = target.settings.iter().filter_map(|it| self.overridden_setting(it, target));
        options.chain(settings).map(|it| NoteKind::Config.with(it)).collect()
    }

    /// A setting's options are those that the recipe lacks with its default value.
    fn overridden_setting(
        &self,
        (name, chosen): (&String, &String),
        target: &TargetSpec,
    ) -> Option<String> {
        let default = self.settings.get(name)?.first().filter(|it| *it != chosen)?;
        let mut without = target.clone();
        without.settings.insert(name.clone(), default.clone());
        let mut replaced = Vec::new();
        for service in &self.options {
            let mut given = Vec::from_iter(&self.config.options);
            given.retain(|it| {
                it.option.service == service.name
                    && self.overruling(&it.option, &target.settings).is_none()
            });
            if given.is_empty() {
                continue;
            }
            let [own, usual] = [target, &without].map(|it| self.with_includes(service, it));
            for (option, value) in own.iter().filter(|it| !usual.contains(it)) {
                let value = value::text(value);
                let mut same = given.iter().filter(|it| it.key == key(&service.canonical(option)));
                if same.any(|it| !value::is_same(&value::text(&it.option.value), &value)) {
                    replaced.push(format!("`{option}={value}`"));
                }
            }
        }
        (!replaced.is_empty()).then(|| {
            format!(
                "`{name}={chosen}` is not fully applied: `config` replaces its {}",
                replaced.join(" and ")
            )
        })
    }

    /// The recipe's options for the first node, and those of the files that they name.
    fn with_includes(&self, service: &Service, target: &TargetSpec) -> Options {
        let Some(values) = self.placeholders(target).into_iter().next() else { return Vec::new() };
        let layer = self.effective_on(None, &target.settings);
        let own = self.own_options(service, &layer, &values);
        let files = own
            .iter()
            .filter_map(|(_, it)| layer.files.as_ref()?.get(value::unquoted(&value::text(it))));
        let included = files.filter_map(|it| service.syntax.parse_recipe(&it.fill(&values)).ok());
        [included.flatten().map(|it| (it.name, it.value)).collect(), own].concat()
    }
}
