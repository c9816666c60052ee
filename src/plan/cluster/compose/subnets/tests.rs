use splitbrain_spec::TargetSpec;

use crate::cluster::compose::tests::Project;

/// Each service, named s0, s1 and so on, has these keys.
fn load(networks: &str, services: &[&str]) -> Result<TargetSpec, Vec<String>> {
    let service = |(number, keys)| format!("  s{number}: {{ image: x, {keys} }}\n");
    let services: String = services.iter().enumerate().map(service).collect();
    let file = format!("name: shop\nnetworks: {{ {networks} }}\nservices:\n{services}");
    Project::of(&[("compose.yaml", &file)]).load()
}

fn lan(config: &str) -> String {
    format!("lan: {{ ipam: {{ config: [{{ {config} }}] }} }}")
}

fn at(ip: &str) -> String {
    format!("networks: {{ lan: {{ ipv4_address: {ip} }} }}")
}

fn addresses(target: &TargetSpec) -> String {
    let hosts = target.hosts(false, false);
    hosts.addresses().iter().map(|(_, base)| format!("{:?}", hosts.ipv4(*base))).collect()
}

#[test]
fn automatic_addresses_avoid_the_fixed_ones() {
    let network = lan("subnet: 172.20.0.0/16, aux_addresses: { printer: 172.20.0.4 }");
    let services = ["networks: [lan], scale: 2", &at("172.20.0.2"), "networks: [default, lan]", ""];
    let target = load(&network, &services).unwrap();
    let expected = "[172.20.0.3][172.20.0.5][172.20.0.2][172.20.0.6, 10.77.0.4][10.77.0.5]";
    assert_eq!(addresses(&target), expected);
    assert_eq!(target.stack.networks["lan"].name, "shop_lan");

    let network = lan("subnet: 10.0.0.0/8, ip_range: 10.1.2.0/24, gateway: 10.0.0.9");
    let target = load(&network, &["networks: [lan]", &at("10.0.0.1")]).unwrap();
    assert_eq!(addresses(&target), "[10.1.2.0][10.0.0.1]");
    assert_eq!(target.stack.warnings, [""; 0]);
}

#[test]
fn impossible_addresses_are_rejected() {
    let usual = "subnet: 172.20.0.0/24";
    for (config, service, expected) in [
        (usual, at("172.21.0.3"), "in no subnet"),
        (usual, at("172.20.0.1"), "is the gateway"),
        (usual, at("172.20.0.255"), "broadcast"),
        (usual, at("172.20.0.2"), "already in use"),
        (usual, at("172.20.0"), "invalid value of `ipv4_address`"),
        (usual, at("172.20.0.3") + ", scale: 2", "only one replica"),
        (usual, at("10.77.0.3"), "which the sandbox uses"),
        ("subnet: 172.20.0.0/30", "networks: [lan]".into(), "too few addresses"),
        ("subnet: 172.20.0.0/24, gateway: 172.21.0.1", String::new(), "`gateway`"),
        ("subnet: 172.20.0.0/24, ip_range: 172.20.0.0/16", String::new(), "`ip_range`"),
        ("subnet: 172.20.0.0/24 }, { subnet: 172.20.0.0/16", String::new(), "overlaps"),
        ("subnet: 172.20.0.0/24 }, { subnet: 127.0.0.0/8", String::new(), "`subnet`"),
    ] {
        let errors = load(&lan(config), &[&at("172.20.0.2"), &service]).unwrap_err();
        assert!(errors.len() == 1 && errors[0].contains(expected), "{expected}: {errors:?}");
    }
}

#[test]
fn differences_from_docker_are_named() {
    let member = "networks: [lan]";
    for (network, service, expected) in [
        ("lan: { external: true }", &*at("172.20.0.1"), "assumed to be a /24: lan"),
        (&lan("subnet: 10.77.0.0/24"), member, "is not applied: lan"),
        ("lan: { enable_ipv6: true }", member, "no AAAA records: lan"),
        ("lan: { driver_opts: { mtu: 1400 } }", member, "`driver_opts` is not applied: lan"),
        ("lan: {}", "networks: { lan: { ipv6_address: 'fd00::2' } }", "`ipv6_address` is not"),
        ("lan: {}", "networks: [default, lan]", "one interface"),
        ("", "network_mode: bridge", "resolve on the default bridge"),
        ("", "network_mode: none", "`network_mode: none`"),
        ("", "extra_hosts: ['db:192.0.2.1']", "outside the sandbox"),
        ("", "extra_hosts: ['tests:host-gateway']", "lead only to the command"),
        ("", "environment: { URL: 'http://host.docker.internal' }", "lead only to the command"),
    ] {
        let warnings = load(network, &[service]).unwrap().stack.warnings;
        assert!(warnings.iter().any(|it| it.contains(expected)), "{expected}: {warnings:?}");
    }
}
