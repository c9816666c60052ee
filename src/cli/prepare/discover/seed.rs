//! From the value of `--attach` to a server that reports its members: chooses the driver, asks for a password,
//! negotiates TLS, and steps past proxies.

use std::io::{self, IsTerminal};
use std::net::SocketAddrV4;

use console::Term;
use splitbrain_backend::attach;
use splitbrain_backend::attach::discovery::{self, Discovered, Obstacle, Place};
use splitbrain_drivers::hints;
use splitbrain_spec::cluster::url::{ConnectionUrl, Protocol, TlsMode, variable};
use splitbrain_spec::{TargetRef, TargetSource, TargetSpec};
use splitbrain_support::exit::Exit;
use splitbrain_support::netns;
use splitbrain_support::screen::{self, inform};
use splitbrain_targets::loopback::{self, endpoint};

use super::{advice, published};
use crate::cli::commands::{refuse, runtime};
use crate::cli::prepare::loading;
use crate::cli::urls;

/// The result of a discovery.
pub struct Explored {
    /// With its driver, and servers instead of proxies.
    pub target: TargetRef,
    pub listed: TargetSpec,
    /// Empty if the driver cannot ask, or a Compose project supplies the nodes.
    pub members: Vec<Discovered>,
}

/// Unless the members are `required`, a driver that cannot ask leaves the nodes as listed. An error has been
/// printed.
pub fn explore(given: &TargetRef, required: bool) -> Result<Explored, Exit> {
    let mut target = with_driver(given)?;
    let stated_tls = target.source.url().and_then(|url| url.tls.mode);
    let (mut proxies, mut unreachable) = (Vec::new(), Vec::new());
    loop {
        let (listed, url) = (loading::target(&target, &[])?, target.source.url());
        match (runtime()?.block_on(ask(&target, &listed)), url) {
            (Ok((members, variant)), url) => {
                let is_down = |address| members.iter().any(|it| it.place == Place::Down(address));
                if let Some((_, error)) = unreachable.into_iter().find(|(it, _)| !is_down(*it)) {
                    return Err(refuse(error));
                }
                if listed.is_containerized()
                    || members.iter().any(|it| it.member.is_self && !it.member.is_supporting)
                {
                    screen::conceal_user(None);
                }
                if url.is_some_and(|it| it.tls.mode != stated_tls) {
                    require_no_tls(&target, &listed, &members)?;
                }
                if let Some(variant) = variant.filter(|_| given.base.is_empty()) {
                    target.base = variant.into();
                }
                let listed = published::keep_own_cluster(&mut target, listed)?;
                return Ok(Explored { target, listed, members });
            }
            (Err(Obstacle::Unsupported), _) if !required => {
                inform("this server does not report its members, so list every node");
                return Ok(Explored { target, listed, members: Vec::new() });
            }
            (Err(Obstacle::Refused { error, .. }), Some(url))
                if hints::declines_tls(&error)
                    && matches!(url.tls.mode, None | Some(TlsMode::Prefer)) =>
            {
                change_url(&mut target, |url| url.tls.mode = Some(TlsMode::Off));
            }
            (Err(Obstacle::Refused { error, .. }), Some(url))
                if hints::is_of_login(&error) && may_prompt(&url) =>
            {
                prompt(&url)?
            }
            // The other servers decide whether this is a member that is down, or a wrong address.
            (Err(Obstacle::Refused { address, error }), _)
                if hints::is_refused(&error)
                    && matches!(target.source, TargetSource::Attach { .. })
                    && addresses(&listed).contains(&address)
                    && addresses(&listed).iter().any(|it| *it != address) =>
            {
                let obstacle = Obstacle::Refused { address, error };
                unreachable.push((address, advice::explain(obstacle, &target, &listed)));
                let mut others = addresses(&listed);
                others.retain(|it| *it != address);
                set_addresses(&mut target, &others);
            }
            (Err(Obstacle::Proxy { index, program, server: Ok(server) }), url)
                if target.attaches() && !proxies.contains(&endpoint(server).to_string()) =>
            {
                let proxy = listed.nodes.all()[index].address();
                let coverage = match url {
                    Some(_) => "and one more measures the downtime through the proxy",
                    None => "so the proxy is not tested",
                };
                inform(format!(
                    "{proxy} is `{program}` in front of {}. The clients connect to the \
                     servers directly, {coverage}",
                    endpoint(server)
                ));
                let mut addresses = addresses(&listed);
                addresses[index] = server;
                set_addresses(&mut target, &addresses);
                change_url(&mut target, |url| url.tls.mode = stated_tls);
                proxies.push(proxy);
            }
            (Err(obstacle), _) => {
                // The faults of another run explain why a server does not respond.
                runtime()?.block_on(attach::require_free_host()).map_err(refuse)?;
                return Err(refuse(advice::explain(obstacle, &target, &listed)));
            }
        }
    }
}

/// The members, and the built-in target that fits their servers.
async fn ask(
    target: &TargetRef,
    listed: &TargetSpec,
) -> Result<(Vec<Discovered>, Option<&'static str>), Obstacle> {
    if matches!(target.source, TargetSource::Compose { .. }) {
        let first = published::addressed(target, listed).await.first().copied().unwrap_or_default();
        return Ok((Vec::new(), discovery::container_variant(listed, first).await?));
    }
    let members = discovery::discover(listed).await?;
    let variant = members.iter().find_map(|it| it.member.status.variant);
    Ok((members, variant))
}

/// All nodes share one TLS setting, so a server without TLS must not turn it off for another.
fn require_no_tls(
    target: &TargetRef,
    listed: &TargetSpec,
    members: &[Discovered],
) -> Result<(), Exit> {
    let found = members.iter().filter_map(|it| match it.place {
        Place::At(address) if !it.member.is_supporting => Some(address),
        _ => None,
    });
    let mut probe = target.clone();
    set_addresses(&mut probe, &Vec::from_iter(addresses(listed).into_iter().chain(found)));
    change_url(&mut probe, |url| url.tls.mode = Some(TlsMode::Prefer));
    let probe = loading::target(&probe, &[])?;
    if let Some(address) = runtime()?.block_on(discovery::first_responding(&probe)) {
        return Err(refuse(format!(
            "{address} offers TLS, but another server does not. Enable it on all, or add `sslmode=disable` to the URL"
        )));
    }
    inform("the servers offer no TLS, and the URL does not require it");
    Ok(())
}

/// The target with a driver that can ask its servers. A bare address becomes a URL if its program has one, so
/// that the vendor's variables apply. An error has been printed.
pub fn with_driver(given: &TargetRef) -> Result<TargetRef, Exit> {
    let mut target = given.clone();
    let Some(addresses) = target.source.attach_mut() else { return Ok(target) };
    // ZooKeeper's connection string is a list of addresses with a path.
    let has_path = addresses.contains('/') && !addresses.contains("://");
    if given.source.url().is_none() && (given.base.is_empty() || has_path) {
        let first = addresses.split([',', '/']).next().unwrap_or_default().trim();
        let proposed = if given.base.is_empty() { proposed_target(first)? } else { &given.base };
        match Protocol::of_driver(proposed) {
            Some(protocol) => {
                let url = format!("{}://{}", protocol.scheme(), addresses.replace(' ', ""));
                *addresses = urls::accept(&url).map_err(refuse)?.to_string();
            }
            None => target.base = proposed.into(),
        }
    }
    let Some(url) = target.source.url() else { return Ok(target) };
    // The clients of a Compose project connect to its containers, whatever hosts the URL has.
    if matches!(target.source, TargetSource::Attach { .. }) {
        let hosts = local_hosts(&url).map_err(refuse)?;
        change_url(&mut target, |url| url.hosts = hosts);
        published::follow(&mut target)?;
    }
    if target.base.is_empty() {
        target.base = url.driver().into();
    }
    // These drivers reject a user without a password, unless a target file has it.
    let needs_password =
        url.user.is_some() && !url.protocol.is_relational() && loading::registry().knows(&target);
    if needs_password && variable(url.password_variable()).is_none() {
        match may_prompt(&url) {
            true => prompt(&url)?,
            false => {
                return Err(refuse(format!(
                    "the URL has no password. {}",
                    advice::set_password(&url)
                )));
            }
        }
    }
    Ok(target)
}

fn proposed_target(address: &str) -> Result<&'static str, Exit> {
    let (_, resolved) = netns::resolve(address).map_err(refuse)?;
    let listener = runtime()?.block_on(discovery::listener(resolved));
    let proposed =
        listener.and_then(|it| it.target.ok_or(format!("`{}` listens there", it.program)));
    proposed.map_err(|why| {
        refuse(format!(
            "cannot choose a driver for {address}: {why}. Add `--target`, or give a connection URL"
        ))
    })
}

/// A pasted URL may be that of production, so other hosts get no connection attempt.
fn local_hosts(url: &ConnectionUrl) -> Result<Vec<String>, String> {
    let (mut local, mut remote) = (Vec::new(), Vec::new());
    for host in &url.hosts {
        let ip = (*netns::resolve(host)?.1.ip()).into();
        let is_local = netns::is_own(ip) || netns::is_in_namespace(ip);
        if is_local { &mut local } else { &mut remote }.push(host.clone());
    }
    let note = format!("not on this host, and not contacted: {}", remote.join(", "));
    if local.is_empty() {
        return Err(format!(
            "{note}. To test other hosts, use a target file with `access: ssh` (docs/existing-cluster.md)"
        ));
    } else if !remote.is_empty() {
        inform(note);
    }
    Ok(local)
}

fn may_prompt(url: &ConnectionUrl) -> bool {
    let has_account = url.user.is_some()
        || url.protocol == Protocol::Postgres
        || url.protocol.allows_lone_password();
    has_account
        && variable(url.password_variable()).is_none()
        && io::stdin().is_terminal()
        && Term::stderr().is_term()
}

fn prompt(url: &ConnectionUrl) -> Result<(), Exit> {
    eprint!("Password{}: ", url.user.as_ref().map(|it| format!(" for {it}")).unwrap_or_default());
    match Term::stderr().read_secure_line() {
        Ok(password) if !password.is_empty() => {
            urls::export_password(url, &password).map_err(refuse)
        }
        _ => Err(refuse(format!("no password was entered. {}", advice::set_password(url)))),
    }
}

/// Those of the database nodes.
pub fn addresses(listed: &TargetSpec) -> Vec<SocketAddrV4> {
    let nodes = listed.nodes.database().iter();
    nodes.map(|node| SocketAddrV4::new(node.ip, node.port.unwrap_or_default())).collect()
}

/// Replaces the addresses of `--attach`. A URL keeps the application's hosts, and its host name, for which the
/// certificates are valid.
pub fn set_addresses(target: &mut TargetRef, all: &[SocketAddrV4]) {
    let url = target.source.url();
    let name = url.as_ref().and_then(ConnectionUrl::host_name);
    let mut hosts = Vec::new();
    for address in all {
        let named = name.map(|name| format!("{name}:{}", address.port()));
        let named = named.filter(|it| netns::resolve(it).is_ok_and(|it| it.1 == *address));
        let host = named.unwrap_or_else(|| loopback::endpoint(*address).to_string());
        hosts.extend((!hosts.contains(&host)).then_some(host));
    }
    if let TargetSource::Attach { addresses, .. } = &mut target.source {
        *addresses = match url {
            Some(url) => {
                let via = url.application_hosts().to_vec();
                ConnectionUrl { hosts, via, ..url }.to_string()
            }
            None => hosts.join(","),
        };
    }
}

pub fn change_url(target: &mut TargetRef, change: impl FnOnce(&mut ConnectionUrl)) {
    if let (Some(mut url), Some(addresses)) = (target.source.url(), target.source.attach_mut()) {
        change(&mut url);
        *addresses = url.to_string();
    }
}
