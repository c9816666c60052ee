//! Finds the socket of the engine that the user's `docker` command talks to.

use std::net::ToSocketAddrs;
use std::path::{Path, PathBuf};
use std::{env, fs};

use serde_json::Value;

use splitbrain_support::netns::is_own;

const DOCKER_SOCKET: &str = "/var/run/docker.sock";
const PODMAN_SOCKET: &str = "/run/podman/podman.sock";

/// `named` if the target file names a socket. Otherwise the one that the environment selects, or the first
/// that exists of Docker's, the user's Podman's and the system's Podman's.
///
/// # Errors
/// If the environment selects an engine on another host, or a Docker context that does not exist. A local
/// engine may have containers of the same names, which must not be hit instead.
pub fn socket(named: Option<&Path>) -> Result<PathBuf, String> {
    let variable = |name: &str| env::var(name).ok().filter(|value| !value.is_empty());
    match named {
        Some(socket) => Ok(socket.to_path_buf()),
        None => resolve(&variable, Path::exists),
    }
}

type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// An engine's address, and the setting that selects it.
struct Selection {
    url: String,
    setting: String,
}

fn resolve(variable: Environment, exists: fn(&Path) -> bool) -> Result<PathBuf, String> {
    let of_variable = |name: &str| Some(Selection { url: variable(name)?, setting: name.into() });
    // Docker's own order: `resolveContextName` in docker/cli.
    let docker = match of_variable("DOCKER_HOST") {
        Some(selection) => Some(selection),
        None => context(variable)?,
    };
    let podman = || of_variable("CONTAINER_HOST").filter(|_| !exists(Path::new(DOCKER_SOCKET)));
    if let Some(Selection { url, setting }) = docker.or_else(podman) {
        match url.strip_prefix("unix://") {
            Some("") => {}
            Some(path) => return Ok(path.into()),
            None if is_this_host(host(&url)) => {}
            None => {
                return Err(format!(
                    "{setting} selects a container engine on another host ({}). Run splitbrain \
                     there, or select a local engine with DOCKER_HOST=unix://PATH",
                    host(&url)
                ));
            }
        }
    }
    let of_user = variable("XDG_RUNTIME_DIR").map(|it| Path::new(&it).join("podman/podman.sock"));
    let usual = [Some(DOCKER_SOCKET.into()), of_user, Some(PODMAN_SOCKET.into())];
    Ok(usual.into_iter().flatten().find(|it| exists(it)).unwrap_or_else(|| DOCKER_SOCKET.into()))
}

/// The current Docker context, unless it is the default one.
fn context(variable: Environment) -> Result<Option<Selection>, String> {
    let of_home = || Some(Path::new(&variable("HOME")?).join(".docker"));
    let directory = variable("DOCKER_CONFIG").map(PathBuf::from).or_else(of_home);
    let json = |file: PathBuf| serde_json::from_slice::<Value>(&fs::read(file).ok()?).ok();
    let configured = || {
        let config = json(directory.as_ref()?.join("config.json"))?;
        config["currentContext"].as_str().map(String::from)
    };
    let name = variable("DOCKER_CONTEXT").or_else(configured);
    let Some(name) = name.filter(|name| !name.is_empty() && name != "default") else {
        return Ok(None);
    };
    let stored = directory.iter().flat_map(|it| fs::read_dir(it.join("contexts/meta"))).flatten();
    let mut contexts = stored.flatten().filter_map(|entry| json(entry.path().join("meta.json")));
    let found = contexts.find(|context| context["Name"] == name).unwrap_or_default();
    let setting = format!("the Docker context `{name}`");
    match found["Endpoints"]["docker"]["Host"].as_str() {
        Some(url) => Ok(Some(Selection { url: url.into(), setting })),
        None => Err(format!(
            "{setting} does not exist. Select an engine with `docker context use` or \
             DOCKER_HOST=unix://PATH"
        )),
    }
}

/// The host of `[SCHEME://][USER@]HOST[:PORT][/PATH]`. Empty for `fd://` and `tcp://:2375`.
fn host(url: &str) -> &str {
    let rest = match url.split_once("://") {
        Some(("fd", _)) => "",
        Some((_, rest)) => rest,
        None => url,
    };
    let authority = rest.split('/').next().and_then(|it| it.rsplit('@').next()).unwrap_or_default();
    let host = match authority.strip_prefix('[') {
        Some(ipv6) => ipv6.split(']').next(),
        None => authority.split(':').next(),
    };
    host.unwrap_or_default()
}

/// A name that does not resolve, such as an alias of ssh, is another host.
fn is_this_host(host: &str) -> bool {
    host.is_empty()
        || nix::unistd::gethostname().is_ok_and(|own| own == host)
        || (host, 0).to_socket_addrs().is_ok_and(|mut all| all.all(|it| is_own(it.ip())))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// On a host that has only Podman's socket.
    fn resolved(variables: &[(&str, &str)]) -> Result<String, String> {
        let variable = |name: &str| {
            variables.iter().find(|(key, _)| *key == name).map(|(_, value)| value.to_string())
        };
        let socket = resolve(&variable, |path| path == Path::new(PODMAN_SOCKET));
        socket.map(|socket| socket.display().to_string())
    }

    #[test]
    fn only_an_engine_on_another_host_is_rejected() {
        for name in ["DOCKER_HOST", "CONTAINER_HOST"] {
            assert_eq!(resolved(&[(name, "unix:///run/a.sock")]).as_deref(), Ok("/run/a.sock"));
            for local in [
                "tcp://localhost:2375",
                "tcp://127.0.0.1:2375",
                "tcp://0.0.0.0:2375",
                "tcp://[::1]:2376",
                "tcp://:2375",
                "127.0.0.1:2375",
                "ssh://admin@localhost:22/run/a.sock",
                "fd://3",
                "unix://",
            ] {
                assert_eq!(resolved(&[(name, local)]).as_deref(), Ok(PODMAN_SOCKET), "{local}");
            }
            for (remote, host) in [
                ("tcp://192.0.2.7:2376", "(192.0.2.7)"),
                ("192.0.2.7", "(192.0.2.7)"),
                ("ssh://admin:secret@192.0.2.7", "(192.0.2.7)"),
                ("tcp://[2001:db8::7]:2376", "(2001:db8::7)"),
            ] {
                let error = resolved(&[(name, remote)]).unwrap_err();
                assert!(error.starts_with(name) && error.contains(host), "{error}");
            }
        }
    }

    #[test]
    fn contexts_are_followed_in_dockers_order() {
        let home = tempfile::tempdir().unwrap();
        let config = home.path().join(".docker");
        for (name, url) in [("staging", "ssh://192.0.2.7"), ("rootless", "unix:///run/b.sock")] {
            let directory = config.join("contexts/meta").join(format!("digest-of-{name}"));
            fs::create_dir_all(&directory).unwrap();
            let meta = json!({"Name": name, "Endpoints": {"docker": {"Host": url}}});
            fs::write(directory.join("meta.json"), meta.to_string()).unwrap();
        }
        let home = ("HOME", home.path().to_str().unwrap());
        assert_eq!(resolved(&[home]).as_deref(), Ok(PODMAN_SOCKET));

        fs::write(config.join("config.json"), r#"{"currentContext":"staging"}"#).unwrap();
        for variable in [home, ("DOCKER_CONFIG", config.to_str().unwrap())] {
            let error = resolved(&[variable]).unwrap_err();
            assert!(error.starts_with("the Docker context `staging` selects"), "{error}");
        }
        let with = |name| resolved(&[home, ("DOCKER_CONTEXT", name)]);
        assert_eq!(with("rootless").as_deref(), Ok("/run/b.sock"));
        assert_eq!(with("default").as_deref(), Ok(PODMAN_SOCKET));
        assert!(with("gone").unwrap_err().contains("`gone` does not exist"));
        let both = [home, ("DOCKER_CONTEXT", "staging"), ("DOCKER_HOST", "unix:///run/a.sock")];
        assert_eq!(resolved(&both).as_deref(), Ok("/run/a.sock"));
    }
}
