//! The parts of a service's name, image and command that identify its software.

use splitbrain_support::proxies;

/// Programs that only start another one.
const LAUNCHERS: [&str; 8] =
    ["bash", "catatonit", "docker-init", "dumb-init", "env", "podman-init", "sh", "tini"];

/// Whether a service is a proxy, a sentinel or an arbiter, which is no database node even on the driver's port.
pub fn holds_no_data(service: &str, image: &str, command: &str) -> bool {
    is_proxy(service, image, command) || is_sentinel(command) || service.contains("arbiter")
}

pub fn is_proxy(service: &str, image: &str, command: &str) -> bool {
    let program = leading_words(command).into_iter().take(2);
    program.chain([stem(service), repository(image)]).any(proxies::is_proxy)
}

pub fn is_sentinel(command: &str) -> bool {
    const WORDS: [&str; 4] = ["redis-sentinel", "valkey-sentinel", "--sentinel", "[sentinel]"];
    command.split_whitespace().any(|word| WORDS.contains(&word.rsplit('/').next().unwrap_or(word)))
}

/// The service without its number: `etcd` of `etcd-2`.
pub fn stem(service: &str) -> &str {
    service.trim_end_matches(|c: char| c.is_ascii_digit() || c == '-' || c == '_')
}

/// The image without registry and tag, or the name of its archive.
pub fn repository(image: &str) -> &str {
    // An image without a name is listed by its ID.
    let name = image.strip_prefix("sha256:").unwrap_or(image);
    let name = name.rsplit(['/', '#']).next().unwrap_or_default();
    name.split([':', '@']).next().unwrap_or_default().trim_end_matches(".tar")
}

/// The program and its subcommands: `etcd gateway` of `/sbin/tini -- /bin/etcd gateway --debug`.
pub fn leading_words(command: &str) -> Vec<&str> {
    let words = command.split_whitespace().map(|word| word.trim_matches(['\'', '"', ':']));
    let names = words.map(|word| match word.starts_with('-') {
        true => word,
        false => word.rsplit('/').next().unwrap_or(word),
    });
    let names = names.skip_while(|name| name.starts_with('-') || LAUNCHERS.contains(name));
    names.take_while(|name| !name.starts_with('-')).collect()
}
