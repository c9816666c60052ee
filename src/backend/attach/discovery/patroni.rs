//! The members that Patroni's REST API lists, which include the standbys that are not streaming.

use std::net::SocketAddrV4;

use serde::Deserialize;
use splitbrain_targets::http::client_builder;
use splitbrain_targets::members::{Member, Roles};

use crate::backend::attach::examine::PATIENCE;
use crate::backend::attach::host::Host;

#[derive(Deserialize)]
struct Listing {
    members: Vec<Listed>,
}

#[derive(Deserialize)]
struct Listed {
    host: Option<String>,
    port: Option<u16>,
}

pub fn is_patroni(host: &Host, process: u32) -> bool {
    ["patroni", "patroni.py"].iter().any(|name| host.is_named(process, name))
}

/// The other servers in the cluster of the one on `port`, which this Patroni process manages. Empty without a
/// response.
pub async fn members(host: &Host, process: u32, port: u16) -> Vec<Member> {
    let Some(&api) = host.listening(process).first() else { return Vec::new() };
    let listed = listed(api).await.unwrap_or_default();
    let server =
        |it: &Listed| Some(Member::new("standby", Roles::NON_VOTER, it.host.as_ref()?, it.port));
    listed.iter().filter(|it| it.port != Some(port)).filter_map(server).collect()
}

async fn listed(api: SocketAddrV4) -> Option<Vec<Listed>> {
    let client = client_builder(None).timeout(PATIENCE).build().ok()?;
    let response = client.get(format!("http://{api}/cluster")).send().await.ok()?;
    let listing: Listing = serde_json::from_slice(&response.bytes().await.ok()?).ok()?;
    Some(listing.members)
}
