//! The form of a [`Configuration`] in `plan.yaml` and `faults.jsonl`, which has the container beside the server.

use serde::{Deserialize, Serialize};
use splitbrain_checkers::history::Name;
use splitbrain_sandbox::image::spec::ContainerSpec;

use crate::kinds::restart::Settings;
use crate::recipe::{Configuration, ServerSpec};

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct StoredConfiguration {
    node: Name,
    settings: Settings,
    server: ServerSpec,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    container: Option<ContainerSpec>,
}

impl From<StoredConfiguration> for Configuration {
    fn from(stored: StoredConfiguration) -> Configuration {
        let StoredConfiguration { node, settings, server, container } = stored;
        Configuration { node, settings, server: ServerSpec { container, ..server } }
    }
}

impl From<&Configuration> for StoredConfiguration {
    fn from(configuration: &Configuration) -> StoredConfiguration {
        let Configuration { node, settings, mut server } = configuration.clone();
        StoredConfiguration { node, settings, container: server.container.take(), server }
    }
}
