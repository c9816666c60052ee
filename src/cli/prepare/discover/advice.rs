//! Why a discovery stopped, and the next step.

use std::net::SocketAddrV4;

use splitbrain_backend::attach::discovery::{self, Obstacle};
use splitbrain_drivers::hints;
use splitbrain_spec::cluster::url::{ConnectionUrl, Protocol, variable};
use splitbrain_spec::{TargetRef, TargetSpec};
use splitbrain_support::text;
use splitbrain_targets::loopback::endpoint;

use crate::cli::commands::runtime;

pub fn explain(obstacle: Obstacle, target: &TargetRef, listed: &TargetSpec) -> String {
    match obstacle {
        Obstacle::Unsupported => format!(
            "the driver of `{}` cannot ask for the members. Remove `--discover`, and list every node",
            listed.name
        ),
        Obstacle::Refused { address, error } if hints::is_refused(&error) => format!(
            "{} is down, or its address is wrong: the connection was refused\nhelp: start the server, or \
             correct the address. In a list of addresses, you can also remove it",
            endpoint(address)
        ),
        Obstacle::Refused { address, error } => {
            // The `Driver` trait has only text for an error, which may end in its own advice.
            let has_next_step = error.contains(". Give ") || error.contains(". Run `");
            let help = (!has_next_step).then(|| next_step(address, &error, target, listed));
            let shown = endpoint(address);
            let error = error.trim_start_matches("n1: ").trim_start_matches(&format!("{shown}: "));
            let help = help.map(|it| format!("\nhelp: {it}")).unwrap_or_default();
            format!("{shown} did not report its members: {error}{help}")
        }
        Obstacle::Proxy { index, program, server } => format!(
            "{} is `{program}`, a router or proxy, so a fault there would miss the servers\nhelp: {}",
            listed.nodes.all()[index].address(),
            server.map_or_else(|fix| fix, |it| format!("give the address {}", endpoint(it)))
        ),
        Obstacle::TwoClusters(one, other) => format!(
            "{one} and {other} report separate clusters\nhelp: give the address of one cluster, or restore \
             the replication between them"
        ),
        Obstacle::HiddenMember(address) => format!(
            "{} is connected to the members, but they do not list it to this login, as with a hidden member. \
             Data would cross every partition through it\nhelp: grant the login the role `clusterMonitor` on \
             `admin`, or use a login that has it",
            endpoint(address)
        ),
        Obstacle::RemotePrimary(address) => format!(
            "the primary {address} is not on this host, and was not contacted. The clients would write to \
             it\nhelp: use a target file with `access: ssh`, or `--compose` for containers"
        ),
    }
}

pub fn set_password(url: &ConnectionUrl) -> String {
    let name = url.password_variable();
    format!("Set {name}, which sudo passes on with `--preserve-env={name}`")
}

fn next_step(
    address: SocketAddrV4,
    error: &str,
    target: &TargetRef,
    listed: &TargetSpec,
) -> String {
    let (url, protocol) = (target.source.url(), Protocol::of_driver(listed.driver_name()));
    let listener = || runtime().ok().and_then(|it| it.block_on(discovery::listener(address)).ok());
    if url.as_ref().is_some_and(|it| it.protocol == Protocol::Etcd)
        && let Some(other) = listener().filter(|it| it.target.is_none())
    {
        return format!(
            "an HTTP URL stands for etcd, but `{}` listens there. For another store, give `--target NAME --attach \
             {}`, and a login in a target file",
            other.program,
            endpoint(address)
        );
    }
    if hints::is_of_login(error) {
        return url
            .map_or_else(|| login_in_file(address, listed, protocol), |it| login_in_url(&it));
    }
    if hints::names_a_grant(error) || error.contains("requires the") {
        return "grant that, or use a login that has it".into();
    }
    let listener = listener();
    // etcd shares its driver with other stores.
    let of_driver = |name| Protocol::of_driver(name).filter(|it| *it != Protocol::Etcd);
    if let Some(listener) = &listener
        && let Some(proposed) = listener.target
        && (of_driver(proposed) != protocol
            || protocol.is_none() && listed.folder.is_none() && !listed.name.starts_with(proposed))
    {
        return format!(
            "`{}` listens there. Give only `--attach {}`, which selects its driver",
            listener.program,
            endpoint(address)
        );
    }
    let mut help = String::from(match hints::fix(error, &listed.driver_config) {
        Some(fix)
            if fix.contains("`tls")
                && url.as_ref().is_some_and(|it| it.protocol == Protocol::Etcd) =>
        {
            "check the scheme (http or https), the host name, ETCDCTL_CACERT, ETCDCTL_CERT and ETCDCTL_KEY. sudo \
             passes variables on with `--preserve-env`"
        }
        Some(fix) if url.is_some() && fix.contains("`group`") => {
            "correct the group's name in the URL. `SENTINEL MASTERS` lists the groups"
        }
        Some(fix) if url.is_some() && fix.contains("`tls") => {
            "the URL's TLS options may not fit the server. Check its host name, `sslmode` (disable, require, \
             verify-ca or verify-full), `sslrootcert`, `sslcert` and `sslkey`"
        }
        Some(fix) if url.is_some() && fix.contains("`database`") => {
            "name an existing database in the URL's path, and not a pooler's alias"
        }
        Some(fix) => fix,
        None => "check the address, the target, the login and TLS",
    });
    if let Some(listener) = listener.filter(|it| !it.other_ports.is_empty()) {
        let ports = Vec::from_iter(listener.other_ports.iter().map(u16::to_string));
        help += &format!(
            ". If this is not its client port: `{}` also listens on {}",
            listener.program,
            text::list(&ports)
        );
    }
    help
}

fn login_in_url(url: &ConnectionUrl) -> String {
    let example = ConnectionUrl { user: Some("USER".into()), ..url.clone() };
    let user = url.user.is_none().then(|| format!(". To name a user: --attach '{example}'"));
    let password = match variable(url.password_variable()) {
        Some(_) => {
            format!("check the user, and the password in the URL or in {}", url.password_variable())
        }
        None => format!("the server requires a password. {}", set_password(url)),
    };
    password + &user.unwrap_or_default()
}

fn login_in_file(address: SocketAddrV4, listed: &TargetSpec, protocol: Option<Protocol>) -> String {
    if listed.folder.is_some() {
        return "check `user` and `password` in the target file".into();
    }
    let (name, user) =
        if protocol == Some(Protocol::Redis) { ("", "") } else { ("USER", "\n  user: USER") };
    let url = protocol.map(|it| {
        format!("\nor give a URL: --attach {}://{name}:PASSWORD@{}", it.scheme(), endpoint(address))
    });
    format!(
        "the server requires a login. Pass this file to `--target`:\n  driver: {}{user}\n  password: {{ env: \
         DB_PASSWORD }}{}",
        listed.name,
        url.unwrap_or_default()
    )
}
