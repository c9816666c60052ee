//! Records which options are applied, what differs from the defaults, and what the run must verify.

use serde_json::Value;
use splitbrain_checkers::history::Name;
use splitbrain_faults::kinds::restart::Settings;
use splitbrain_spec::config::syntax::tree;
use splitbrain_spec::config::{
    Applied, Config, Deviation, Line, Omission, Omitted, ReadBack, Step, Unknown, key, strip_loose,
    value,
};
use splitbrain_spec::quoted;

use super::Service;
use super::apply::{flags_of, vendor_timers};
use super::service::{Destination, Report, lookup};
use crate::cluster::layer::Layer;
use crate::cluster::recipe::Recipe;
use crate::cluster::template::{Template, Values};

pub(super) type Options = Vec<(String, Value)>;

impl Recipe {
    /// What the recipe itself gives to a service.
    pub(super) fn own_options(&self, service: &Service, layer: &Layer, values: &Values) -> Options {
        let own = match &service.destination {
            Destination::File { path, .. } => {
                let text =
                    layer.files.as_ref().and_then(|files| Some(files.get(path)?.fill(values)));
                let first = self.first_of(service);
                let items = first.syntax.parse_recipe(&text.unwrap_or_default());
                let of_service = items.unwrap_or_default().into_iter().filter_map(|item| {
                    let (owner, name) = self.owner(path, &item.name).unwrap_or((first, item.name));
                    (owner.name == service.name).then_some((name, item.value))
                });
                of_service.collect()
            }
            Destination::Arguments => flags_of(layer, values),
            Destination::Command(_) => Vec::new(),
        };
        let sets = service.sets.iter().filter(|(name, _)| lookup(&own, name).is_none());
        [sets.map(|(name, it)| (name.clone(), it.fill(values).into())).collect(), own].concat()
    }

    /// What the plan records. `nodes` has the placeholders of each node, and is empty for an existing cluster.
    pub(in crate::cluster) fn resolve_config(
        &self,
        layer: &Layer,
        nodes: &[(Name, Values)],
        settings: &Settings,
    ) -> Config {
        let mut config = Config {
            files: self.config.target_files.clone(),
            record: self.resolve_record(nodes, settings),
            remedies: self.resolve_remedies(&[]),
            ..Config::default()
        };
        let Some((_, first)) = nodes.first() else { return config };
        let mut planned = Vec::new();
        for service in &self.options {
            let own = self.own_options(service, layer, first);
            planned.extend(self.planned_options(service, &own, settings));
            self.describe_given(service, &own, settings, &mut config);
            config.deviations.extend(self.deviations(service, own, settings));
            let steps =
                nodes.iter().map(|(node, values)| self.step(service, node, values, settings));
            config
                .steps
                .extend(steps.filter(|it| !it.commands.is_empty() || it.names().next().is_some()));
        }
        config.remedies = self.resolve_remedies(&planned);
        config.omitted.extend(self.config.renamed.clone());
        config
    }

    pub(super) fn label(&self, service: &Service, node: Option<&Name>, name: &str) -> String {
        let is_first = self.options.first().is_some_and(|first| first.name == service.name);
        let scope = node.map(|it| &**it).into_iter().chain((!is_first).then_some(&*service.name));
        String::from_iter(scope.map(|word| format!("{word}:"))) + &tree::unescaped(name)
    }

    fn describe_given(
        &self,
        service: &Service,
        own: &Options,
        settings: &Settings,
        config: &mut Config,
    ) {
        let own = |name: &str| {
            let wanted = key(&service.canonical(name));
            own.iter().rfind(|it| key(&it.0) == wanted).map(|it| value::text(&it.1))
        };
        for written in self.config.options.iter().filter(|it| it.option.service == service.name) {
            let option = &written.option;
            let section = written.condition().map(|it| format!("[{it}] ")).unwrap_or_default();
            let label = self.label(service, option.node.as_ref(), &(section + &option.name));
            let value = value::text(&option.value);
            match self.overruling(option, settings) {
                Some(set) => config.omitted.push(Omitted { label, reason: Omission::Setting(set) }),
                None => {
                    let replaces = own(&option.name).filter(|own| {
                        written.condition().is_none() && !value::is_same(own, &value)
                    });
                    let is_other = |name: &&String| {
                        let chosen = settings.get(*name);
                        option.node.is_none()
                            && chosen.is_some_and(|it| !value::is_same(it, value::unquoted(&value)))
                    };
                    config
                        .unused_settings
                        .extend(service.setting_of(&option.name).filter(is_other).cloned());
                    let name = service.canonical(&option.name);
                    let recorded_as = self.record.recorded_name(&service.name, &name).cloned();
                    config.applied.push(Applied { label, value, replaces, recorded_as });
                }
            }
        }
        for (label, option) in self.config.reserved.iter().filter(|it| it.1.service == service.name)
        {
            let setting = service.overridden_by(&option.name);
            let reason = match setting.and_then(|name| settings.get_key_value(name)) {
                Some((name, value)) => {
                    let setting = format!("{name}={value}");
                    match self.as_client_setting(name, &option.value).as_ref() == Some(value) {
                        true => Omission::Setting(setting),
                        false => Omission::Clients {
                            setting,
                            advice: self.instead_of_reserved(service, option),
                        },
                    }
                }
                None => own(&option.name).map_or(Omission::Dropped, |_| Omission::Replaced),
            };
            config.omitted.push(Omitted { label: label.clone(), reason });
        }
    }

    /// The recipe's own options that are in effect, unless they are reserved or have the vendor's value.
    /// One that a setting controls counts only if the recipe states the vendor's value.
    fn deviations(&self, service: &Service, own: Options, settings: &Settings) -> Vec<Deviation> {
        let given = self.given(service, None, settings);
        let deviation = |(name, value): (String, Value)| {
            let (value, vendor) = (value::text(&value), service.default_of(&name).map(value::text));
            let is_hidden = match &vendor {
                Some(vendor) => value::is_same(vendor, &value),
                None => service.reserves(&name) || service.setting_of(&name).is_some(),
            };
            let is_changed = lookup(vendor_timers(service, settings), &name).is_some()
                || service.is_displaced(&name, &given);
            let label = self.label(service, None, &name);
            let is_timer = lookup(&service.timers, &name).is_some();
            (!is_hidden && !is_changed).then_some(Deviation { label, value, vendor, is_timer })
        };
        own.into_iter().filter_map(deviation).collect()
    }

    /// A command for one node, with the programs of the selected version.
    fn node_command(&self, command: &Template, values: &Values, settings: &Settings) -> String {
        let layer = Layer { start: Some(command.clone()), ..Layer::default() };
        let command = self.versions.activate(layer, settings).start.unwrap_or_default();
        command.fill(values).trim_end().to_string()
    }

    pub(super) fn read_back(
        &self,
        service: &Service,
        values: &Values,
        settings: &Settings,
    ) -> Option<ReadBack> {
        service.read_back.as_ref().map(|report| match report {
            Report::Command(report) => {
                ReadBack::Command(self.node_command(report, values, settings))
            }
            Report::Log(log) => log.clone(),
        })
    }

    fn step(&self, service: &Service, node: &Name, values: &Values, settings: &Settings) -> Step {
        let commands = match &service.destination {
            Destination::Command(apply) => {
                let set = |(name, value): (String, Value)| {
                    let (name, value) = (service.canonical(&name), value::text(&value));
                    let apply = self.node_command(apply, values, settings);
                    format!("{apply} {} {}", quoted(&name), quoted(&value))
                };
                self.changes(service, Some(node), settings)
                    .into_iter()
                    .flat_map(|it| it.options)
                    .map(set)
                    .collect()
            }
            _ => Vec::new(),
        };
        let (mut expected, mut lines) = (Vec::new(), Vec::new());
        // A switch without a value has no counterpart to compare.
        for it in
            self.given(service, Some(node), settings).iter().filter(|it| !it.option.value.is_null())
        {
            let (name, value) = (tree::unescaped(&it.option.name), value::text(&it.option.value));
            match &it.file {
                None => expected.push((name, value)),
                // That service reports only what is under its prefix.
                Some(file) if file.is_local && self.first_of(service).name == service.name => {}
                Some(file) => {
                    let is_optional = service.unknown != Unknown::Rejected
                        || file.condition.is_some()
                        || file.statements.iter().any(|it| strip_loose(&it.text).is_some());
                    lines.push(Line { label: file.label.clone(), name, value, is_optional });
                }
            }
        }
        Step {
            node: node.clone(),
            commands,
            read_back: self.read_back(service, values, settings),
            expected,
            lines,
            unknown: service.unknown,
        }
    }
}
