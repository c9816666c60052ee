//! Names a default of the target that decided the result on an existing cluster, where the application would get
//! that of the server.

use splitbrain_spec::{Note, RunSpec};
use splitbrain_support::names::canonical;

use crate::run_data::RunData;

/// The settings that a connection URL leaves to the server.
const OF_THE_SERVER: [&str; 3] = ["isolation", "read-concern", "write-concern"];

pub(super) fn decisive_defaults(data: &RunData) -> Vec<Note> {
    if !data.plan.target.is_attached() {
        return Vec::new();
    }
    let warning = |name: &str| {
        let (value, effect) = (target_default(&data.plan, name)?, effect(data, name)?);
        Some(Note::warning(format!(
            "`{name}={value}` is the target's default, not the server's: {effect}. Use `--set` to match your \
             application."
        )))
    };
    OF_THE_SERVER.into_iter().filter_map(warning).collect()
}

/// The value that the clients used, unless `--set`, the workload or the URL chose it.
fn target_default<'a>(plan: &'a RunSpec, name: &str) -> Option<&'a String> {
    let assigns = |argument: &String| {
        let assigned = argument.split('=').next().unwrap_or_default();
        // With several workloads, it may be `WORKLOAD.NAME`.
        let assigned = assigned.rsplit('.').next().unwrap_or_default().trim();
        canonical(assigned, &OF_THE_SERVER) == Some(name)
    };
    let choices = plan.request.target.source.url().map(|url| url.choices).unwrap_or_default();
    let is_chosen =
        plan.request.set.iter().any(assigns) || choices.iter().any(|it| it.setting == name);
    plan.target.settings.get(name).filter(|_| !is_chosen)
}

/// What the setting did, by the recipe's remedies: it allowed the failure, or prevented one at a price.
fn effect<'a>(data: &'a RunData, name: &str) -> Option<&'a str> {
    let advised = data.diagnosis.remedy.as_ref().and_then(|it| it.change());
    if advised.is_some_and(|it| it.setting == name) {
        return Some("it allows this failure");
    }
    let target = &data.plan.target;
    let mut changes = target.config.remedies.iter().filter_map(|it| it.change.as_ref());
    let applied =
        changes.find(|it| it.setting == name && target.settings.get(name) == Some(&it.to));
    applied.filter(|_| !data.cluster.windows.is_empty()).map(|it| &*it.price)
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use splitbrain_spec::config::recorded::ServerSetting;
    use splitbrain_spec::{Site, TargetSource};

    use super::*;
    use crate::explain::remedy::Match;
    use crate::synthetic;

    fn existing(write_concern: &str) -> RunData {
        let mut data = synthetic::consistent();
        let target = &mut data.plan.target;
        target.nodes.all_mut().iter_mut().for_each(|it| it.site = Site::Local { process: None });
        target.settings.insert("write-concern".into(), write_concern.into());
        let remedy = json!({
            "symptom": "lost-writes", "behaviour": "", "source": "",
            "setting": "write-concern", "from": ["1"], "to": "majority", "effect": "prevents", "price": "it waits",
        });
        target.config.remedies = vec![serde_json::from_value(remedy).unwrap()];
        data
    }

    fn message(data: &RunData) -> String {
        decisive_defaults(data).into_iter().map(|it| it.message).collect()
    }

    #[test]
    fn a_default_is_named_if_it_has_a_price_or_allowed_the_failure() {
        let named = message(&existing("majority"));
        assert!(
            named.contains("`write-concern=majority`") && named.contains("it waits"),
            "{named}"
        );
        let mut weak = existing("1");
        assert_eq!(message(&weak), "");
        let remedy = weak.plan.target.config.remedies[0].clone();
        weak.diagnosis.remedy = Some(Match::of(remedy));
        assert!(message(&weak).contains("allows this failure"));
    }

    #[test]
    fn the_default_of_the_server_counts_only_if_the_clients_state_nothing() {
        let allowing = |of_clients: Option<&str>, of_server: &str| {
            let mut data = existing(of_clients.unwrap_or_default());
            data.plan.target.settings.retain(|_, value| !value.is_empty());
            let values = [("n1".into(), of_server.into())].into();
            data.recorded_settings.servers =
                vec![ServerSetting { name: "defaultWriteConcern.w".into(), values }];
            let change = data.plan.target.config.remedies[0].change.as_ref().unwrap();
            data.actual_settings().allowing(change, &[])
        };
        assert_eq!(allowing(None, "1").as_deref(), Some("1"));
        assert_eq!([allowing(None, "majority"), allowing(Some("majority"), "1")], [None, None]);
    }

    #[test]
    fn a_chosen_value_and_the_sandbox_are_not() {
        let mut set = existing("majority");
        set.plan.request.set = vec!["orders.write-concern=majority".into()];
        let mut url = existing("majority");
        let addresses = "mongodb://localhost/?w=majority".into();
        url.plan.request.target.source = TargetSource::Attach { addresses, supporting: Vec::new() };
        let mut sandbox = existing("majority");
        sandbox.plan.target.nodes = synthetic::consistent().plan.target.nodes;
        assert_eq!([set, url, sandbox].map(|it| message(&it)), ["", "", ""]);
    }
}
