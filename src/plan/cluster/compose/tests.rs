mod generate;
mod loading;
mod model;
mod oracle;

use std::fs;
use std::os::unix::net::UnixListener;
use std::time::Duration;

use splitbrain_spec::{Awaited, ImageSource, MountSource, NodeRole, ServerSpec, Site, TargetSpec};
use tempfile::TempDir;

use crate::load::load_target_spec;
use crate::tests::registry;

/// A directory with these files. The first is the target.
pub(super) struct Project(TempDir, String);

impl Project {
    pub fn of(files: &[(&str, &str)]) -> Project {
        let directory = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = directory.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        let target = directory.path().join(files[0].0).to_str().unwrap().into();
        Project(directory, target)
    }

    pub fn load(&self) -> Result<TargetSpec, Vec<String>> {
        let loaded = load_target_spec(&self.1.as_str().into(), &[], &registry(&[]));
        loaded.map_err(|all| {
            all.iter().map(|it| format!("{}: {}", it.place.line(), it.message)).collect()
        })
    }
}

fn server<'a>(target: &'a TargetSpec, node: &str) -> &'a ServerSpec {
    match &target.nodes.get(node).expect(node).site {
        Site::Sandbox(server) => server,
        other => panic!("{other:?}"),
    }
}

fn environment(target: &TargetSpec, node: &str) -> Vec<String> {
    server(target, node).environment.iter().map(|(name, value)| format!("{name}={value}")).collect()
}

const SHOP: &str = r#"
version: "3.9"
name: Shop
x-app: &app
  build: .
  restart: on-failure
  environment: &base { A: 1.10, B: two }
networks: { front: {}, back: }
volumes: { data: }
services:
  web:
    <<: *app
    environment: { <<: [*base, { B: lost, C: true }], A: own }
    command: serve --title "a b" {data}
    networks: [front, back]
    ports: ["8080:80", { target: 81, published: "8081" }, "53/udp"]
    depends_on:
      migrate: { condition: service_completed_successfully }
      db: { condition: service_healthy }
      debug: { condition: service_started, required: false }
    mem_limit: 1g
    logging: { driver: none }
  migrate: { <<: *app, depends_on: [db], networks: [back] }
  worker: { <<: *app, deploy: { replicas: 2 }, labels: [splitbrain.may-exit=true] }
  debug: { image: x, profiles: [debug], pid: host }
  db:
    image: postgres:${SHOP_TAG:-16}
    container_name: shop-db
    hostname: pg
    networks: { back: { aliases: [store] } }
    volumes: [data:/data, "./init:/init:ro", /cache, { type: tmpfs, target: /tmp }]
    healthcheck: { test: pg_isready, interval: 1m30s }
"#;

#[test]
fn an_ordinary_file_becomes_services() {
    let project = Project::of(&[("compose.yaml", SHOP)]);
    let target = project.load().unwrap();
    assert_eq!(target.nodes.all_names().join(" "), "web worker-1 worker-2 db migrate");
    assert_eq!(target.nodes.get("migrate").unwrap().role, NodeRole::Job);
    assert_eq!(environment(&target, "web"), ["A=own", "B=two", "C=true"]);
    assert_eq!(environment(&target, "migrate"), ["A=1.1", "B=two"]);

    let [web, db] = ["web", "db"].map(|node| server(&target, node).container.clone().unwrap());
    assert_eq!(web.command.unwrap(), ["serve", "--title", "a b", "{data}"]);
    assert_eq!(web.image.source, ImageSource::Engine("shop-web".into()));
    assert!(web.image.build_command.unwrap().ends_with("compose.yaml build web"));
    assert_eq!(db.image.source, ImageSource::Engine("postgres:16".into()));
    let health = db.health.unwrap();
    assert_eq!(
        (health.test.join(" "), health.interval),
        ("CMD-SHELL pg_isready".into(), Some(Duration::from_secs(90)))
    );
    let mounts: Vec<_> = db.mounts.into_iter().map(|it| (it.source, it.read_only)).collect();
    let bind = MountSource::Bind(project.0.path().join("init"));
    let expected =
        [MountSource::Volume("data".into()), bind, MountSource::Anonymous, MountSource::Tmpfs];
    assert_eq!(mounts, Vec::from_iter(expected.into_iter().zip([false, true, false, false])));

    let of = |node: &str| &target.stack.deployments[node];
    assert_eq!(of("db").networks["back"], ["db", "db-1", "pg", "shop-db", "shop-db-1", "store"]);
    assert!(
        of("web").shares_network_with(of("db")) && !of("worker-1").shares_network_with(of("db"))
    );
    assert_eq!(of("web").published, [(8080, 80), (8081, 81)].into());
    assert_eq!(of("web").depends_on.len(), 2);
    assert_eq!(of("migrate").depends_on, [("db".into(), Awaited::Started)].into());
    assert!(of("web").restarts_only_at_start && !of("worker-1").restarts_only_at_start);
    assert_eq!(
        target.stack.warnings,
        [
            "`mem_limit` is not applied: web",
            "all networks of a service share one interface, `eth0`: web",
            "only TCP `ports` are published: web"
        ]
    );
}

#[test]
fn a_target_file_adds_a_driver_and_profiles() {
    let target = |fields: &str| {
        let file = format!("compose: app/compose.yaml\n{fields}");
        Project::of(&[("t.yaml", &file), ("app/compose.yaml", SHOP)]).load()
    };
    let with_driver = target("driver: postgres\nservice: db").unwrap();
    assert_eq!(with_driver.nodes.topology().label("n1"), "n1 (db)");
    assert!(target("profiles: [debug]").unwrap_err()[0].contains("`pid` is not supported"));
    assert!(target("profiles: [none]").unwrap_err()[0].contains("no service has the profile"));
}

#[test]
fn overrides_extends_and_includes_are_merged() {
    let base = "include: [cache/compose.yaml]\nservices:\n  a:\n    extends: { file: lib/base.yaml, service: base }\n    \
                command: [one]\n    environment: [A=1, B=1]\n    ports: ['1:1']\n    expose: [7]\n    pid: host";
    let later = "services:\n  a:\n    command: [two]\n    environment: { B: 2 }\n    volumes: ['./new:/b']\n    \
                 ports: !override ['2:2']\n    expose: [8]\n    pid: !reset null";
    let project = Project::of(&[
        ("compose.yaml", base),
        ("compose.override.yaml", later),
        (
            "lib/base.yaml",
            "services: { base: { image: x, environment: [C=3], volumes: ['./a:/a', './b:/b'] } }",
        ),
        ("cache/compose.yaml", "services: { cache: { image: '${SHOP_IMAGE}' } }"),
        ("cache/.env", "SHOP_IMAGE=redis"),
    ]);
    let target = project.load().unwrap();
    assert_eq!(environment(&target, "a"), ["A=1", "B=2", "C=3"]);
    let container = |node| server(&target, node).container.clone().unwrap();
    assert_eq!(container("a").command.unwrap(), ["two"]);
    let sources: Vec<_> = container("a").mounts.into_iter().map(|mount| mount.source).collect();
    assert_eq!(
        sources,
        ["lib/a", "new"].map(|path| MountSource::Bind(project.0.path().join(path)))
    );
    assert_eq!(target.nodes.get("a").unwrap().service.as_ref().unwrap().ports, [2, 7, 8]);
    assert_eq!(container("cache").image.source, ImageSource::Engine("redis".into()));
    assert_eq!(target.stack.compose_files.len(), 4);
}

#[test]
fn the_target_has_references_and_no_values() {
    let file = r#"
services:
  a:
    image: x
    command: serve --password ${SHOP_SECRET}
    user: ${SHOP_SECRET}
    env_file: [a.env, { path: missing.env, required: false }]
    environment: [SHOP_SECRET, "URL=x://${SHOP_SECRET:?}", SHOP_UNSET, "EMPTY=$SHOP_NOTHING"]
    volumes: ["./${SHOP_SECRET}:/a"]
    healthcheck: { test: [CMD, probe, $SHOP_SECRET] }
    secrets: [token]
secrets: { token: { environment: SHOP_SECRET } }
"#;
    let files =
        [("compose.yaml", file), (".env", "\u{feff}SHOP_SECRET=hush-1\r\n"), ("a.env", "B=hush-2")];
    let target = Project::of(&files).load().unwrap();
    assert!(!format!("{target:?}").contains("hush"), "{target:?}");
    let references = server(&target, "a").container.as_ref().unwrap().references.as_ref();
    assert_eq!(references.unwrap().secrets, ["/run/secrets/token".to_string()].into());
    let expected =
        ["EMPTY=$SHOP_NOTHING", "SHOP_SECRET=${SHOP_SECRET}", "URL=x://${SHOP_SECRET:?}"];
    assert_eq!(environment(&target, "a"), expected);
    assert_eq!(
        target.stack.warnings,
        ["variables that are not set expand to nothing: SHOP_NOTHING"]
    );
}

#[test]
fn all_that_the_sandbox_cannot_run_is_rejected_with_its_key() {
    let cases = [
        ("gpus: all", "`gpus`"),
        ("network_mode: host", "`network_mode`"),
        ("network_mode: 'service:s0'", "`network_mode`"),
        ("volumes: ['/var/run/docker.sock:/d']", "`volumes` cannot mount a socket"),
        (
            "volumes: [{ type: bind, source: sockets/agent, target: /d }]",
            "`volumes` cannot mount a socket",
        ),
        ("volumes: ['./sockets:/d:ro']", "a directory that contains a socket"),
        ("volumes: ['/dev:/d']", "`volumes` cannot mount the host's"),
        ("volumes: ['nowhere:/d']", "`nowhere` is not defined"),
        ("networks: [nowhere]", "`nowhere` is not defined"),
        ("networks: { default: { ipv4_address: 10.0.0.2 } }", "`ipv4_address`"),
        ("devices: [/dev/kvm]", "`devices`"),
        ("ulimits: { files: 1 }", "unknown key `files`"),
        ("ulimits: { nofile: { soft: -1, hard: 5 } }", "exceeds its hard limit"),
        ("ulimits: { nofile: { soft: 5 } }", "lacks a limit"),
        ("shm_size: much", "invalid value of `shm_size`"),
        ("pid: host", "`pid`"),
        ("enviroment: {}", "unknown key `enviroment`"),
        ("environment: { A: '${SHOP_NOTHING:?}' }", "SHOP_NOTHING has no value"),
        ("env_file: missing.env", "`env_file`: cannot read"),
        ("command: a 'b", "never closed"),
        ("restart: often", "invalid value of `restart`"),
        ("healthcheck: { test: [curl] }", "invalid `test`"),
        ("ports: [http]", "invalid item of `ports`"),
        ("depends_on: [nobody]", "unknown service `nobody`"),
        ("scale: 2, container_name: a", "`container_name`"),
        ("volumes: ['kept:/d']", "`kept` is `external`"),
    ];
    let service = |(number, (keys, _)): (usize, &(&str, &str))| {
        format!("  s{number}: {{ image: x, {keys} }}\n")
    };
    let services: String = cases.iter().enumerate().map(service).collect();
    let file = format!("services:\n{services}volumes: {{ kept: {{ external: true }} }}");
    let project = Project::of(&[("compose.yaml", &file), ("sockets/file", "")]);
    let _socket = UnixListener::bind(project.0.path().join("sockets/agent")).unwrap();
    let errors = project.load().unwrap_err();
    assert_eq!(errors.len(), cases.len(), "{errors:#?}");
    for (error, (keys, expected)) in errors.iter().zip(cases) {
        assert!(error.contains(expected), "{keys}: {error}");
    }
    assert!(errors[0].starts_with("2: "), "{errors:?}");
}

#[test]
fn limits_and_mounts_that_differ_from_docker_get_a_warning() {
    let file = r#"
services:
  same: { image: x, tty: true, ulimits: { core: 0 }, volumes: ["/dev/null:/a"], tmpfs: ["/b:size=1m"] }
  other: { image: x, ulimits: { nofile: -1 }, volumes: ["/dev/shm:/dev/shm"], tmpfs: ["/c:nr_inodes=9"] }
"#;
    let warnings = Project::of(&[("compose.yaml", file)]).load().unwrap().stack.warnings;
    assert!(warnings[0].starts_with("`ulimits.nofile` is lowered"), "{warnings:?}");
    let others = [
        "a mount on /dev/shm is replaced by a private, empty one: other",
        "the `tmpfs` option `nr_inodes` is not applied: /c",
    ];
    assert_eq!(warnings[1..], others);
}

#[test]
fn a_bind_mount_inside_that_of_another_service_gets_a_warning() {
    let file = r#"
services:
  web: { image: x, volumes: ["./app:/app", "./app/cache:/cache"] }
  proxy: { image: x, volumes: ["./app/static:/static:ro"] }
  cron: { image: x, volumes: ["./app/crontab:/crontab:ro", "./application:/app"] }
"#;
    let target = Project::of(&[("compose.yaml", file), ("app/crontab", "")]).load().unwrap();
    assert_eq!(
        target.stack.warnings,
        ["a bind mount inside that of another service is a separate copy: proxy"]
    );
}

#[test]
fn a_privileged_service_runs_without_privileges_after_a_warning() {
    let project =
        Project::of(&[("compose.yaml", "services: { a: { image: x, privileged: true } }")]);
    assert_eq!(project.load().unwrap().stack.warnings, ["`privileged` is not applied: a"]);
}

#[test]
fn a_cycle_of_files_is_an_error() {
    for (file, error) in [
        ("services: { a: { extends: b }, b: { extends: a } }", "`extends` forms a cycle"),
        ("include: [compose.yaml]\nservices: { a: { image: x } }", "`include` forms a cycle"),
    ] {
        let errors = Project::of(&[("compose.yaml", file)]).load().unwrap_err();
        assert!(errors.iter().any(|it| it.contains(error)), "{errors:?}");
    }
}

#[test]
fn an_error_names_the_variable_that_is_not_set() {
    let error = |keys: &str| {
        let file = format!("services:\n  db: {{ {keys} }}");
        Project::of(&[("compose.yaml", &file)]).load().unwrap_err().concat()
    };
    for keys in [
        "image: a, volumes: ['${SHOP_NONE}:/data']",
        "image: a, volumes: ['./data:$SHOP_NONE']",
        "image: a, ports: ['80:${SHOP_NONE}']",
        "image: '${SHOP_NONE}'",
    ] {
        assert!(error(keys).ends_with(": SHOP_NONE is not set"), "{}", error(keys));
    }
    let unrelated =
        error("image: a, user: $SHOP_NONE, volumes: ['${SHOP_NONE:-a}:$$SHOP_NONE:c:d']");
    assert!(unrelated.ends_with("invalid item of `volumes`"), "{unrelated}");
}
