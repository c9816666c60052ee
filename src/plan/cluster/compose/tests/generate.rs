//! Seeded projects in which overrides, includes, `extends` and anchors define the same few services.

use std::collections::BTreeMap;

use rand::seq::IndexedRandom;
use rand::{Rng, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// The alternatives for each key. `TEXT` stands for a template, `PLAIN` for a scalar, and `#` for the
/// service's number.
const KEYS: [(&str, &[&str]); 18] = [
    (
        "environment",
        &[
            "{ A: PLAIN, B: 'TEXT' }",
            "{ A: null, SHOP_B: null, C: PLAIN }",
            "{ B: !reset null, D: PLAIN }",
        ],
    ),
    (
        "environment",
        &["['A=TEXT', SHOP_A, SHOP_C]", "[B, 'C=TEXT', 'C=TEXT']", "['${SHOP_A:+D=}E', A=]"],
    ),
    (
        "env_file",
        &["a.env", "[b.env, a.env]", "[a.env, b.env]", "[{ path: none.env, required: false }]"],
    ),
    ("command", &["'run TEXT \"b c\"'", "[run, 'TEXT']", "[]", "''"]),
    ("entrypoint", &["'start TEXT'", "['TEXT']"]),
    ("user", &["'uTEXT'", "'1:2'"]),
    ("working_dir", &["'/wTEXT'"]),
    ("restart", &["always", "'no'", "'${SHOP_NONE:-on-failure}'"]),
    ("ports", &["[80]", "['81-82']", "[{ target: 83 }, '53/udp']"]),
    ("expose", &["[90]", "['91', 90]"]),
    (
        "volumes",
        &[
            "['data:/a', /b]",
            "['./x${SHOP_A:-}:/a:ro']",
            "[{ type: bind, source: ./y, target: /b }]",
            "['../z:/c']",
        ],
    ),
    ("networks", &["[front]", "[back, default]", "{ front: { aliases: [f#] } }", "{ back: null }"]),
    ("depends_on", &["[db]", "{ db: { condition: service_healthy } }"]),
    (
        "healthcheck",
        &[
            "{ test: 'probe TEXT', retries: 010 }",
            "{ test: [CMD, 'TEXT'] }",
            "{ interval: 1m5s }",
            "{ disable: true }",
        ],
    ),
    ("extra_hosts", &["['h:127.0.0.2']", "{ h: 127.0.0.3, i: ['::1'] }"]),
    ("sysctls", &["[net.core.somaxconn=100]", "{ net.core.somaxconn: 0x20 }"]),
    ("ulimits", &["{ nofile: 100 }", "{ nofile: { soft: 200, hard: 300 } }"]),
    (
        "configs",
        &[
            "[site]",
            "[{ source: site, target: /site, mode: 0440 }]",
            "[{ source: site, target: /s, mode: '0550' }]",
        ],
    ),
];

const RESOURCES: &str = "networks: { front: {}, back: { name: 'b${SHOP_B:-}' } }\nvolumes: { data: }\n\
                         configs: { site: { content: 'cTEXT' } }\n";

struct Generator(ChaCha8Rng);

/// The files of a project, by path.
pub fn project(seed: u64) -> BTreeMap<String, String> {
    let mut generator = Generator(ChaCha8Rng::seed_from_u64(seed));
    let includes = [
        "",
        "one/c.yaml",
        "one/c.yaml, two/c.yaml",
        "{ path: [two/c.yaml, lib/c.yaml] }",
        "{ path: two/c.yaml, project_directory: one, env_file: lib/.env }",
    ];
    let mut main = generator.document(&includes, Some("lib/c.yaml"));
    main += "  db: { image: db, healthcheck: { test: probe } }\n";
    main += &generator.fill(RESOURCES);
    if generator.0.random_bool(0.2) {
        main = main + "---\n" + &generator.document(&[""], None);
    }
    let mut files = BTreeMap::from([
        ("compose.yaml".to_string(), main),
        ("one/c.yaml".into(), generator.document(&["", "../two/c.yaml"], Some("../lib/c.yaml"))),
        ("two/c.yaml".into(), generator.document(&[""], None) + &generator.fill(RESOURCES)),
        ("lib/c.yaml".into(), generator.document(&[""], None)),
    ]);
    if generator.0.random() {
        let later = generator.document(&["", "", "two/c.yaml"], Some("lib/c.yaml"));
        files.insert("compose.override.yaml".into(), later);
    }
    for (number, directory) in ["", "one/", "two/", "lib/"].into_iter().enumerate() {
        let mut variables = String::new();
        for name in ["SHOP_A", "SHOP_B", "SHOP_C"] {
            let line =
                generator.pick(&["", "", "", "N=", "N=v#", "export N='w#'", "N=\"${SHOP_A-d}#\""]);
            variables += &(line.replace('N', name).replace('#', &number.to_string()) + "\n");
        }
        files.insert(format!("{directory}.env"), variables);
        for name in ["a", "b"] {
            let text = generator.fill(&format!("A={name}\nF={name}{number}\nG=${{B:-}}TEXT\n"));
            files.insert(format!("{directory}{name}.env"), text);
        }
    }
    files
}

impl Generator {
    fn pick<'a>(&mut self, options: &[&'a str]) -> &'a str {
        options.choose(&mut self.0).unwrap()
    }

    /// It ends with its services, of which `s0` always exists.
    fn document(&mut self, includes: &[&str], base_file: Option<&str>) -> String {
        let mut text = format!("include: [{}]\n", self.pick(includes));
        // Compose merges extensions too, and rejects those of different types.
        let unique: u32 = self.0.random();
        text += &format!("x-{unique}: &base\n{}services:\n", self.service(9, &[""]));
        for number in 0..3 {
            if number > 0 && self.0.random() {
                continue;
            }
            let tags = ["", "", "", "", "", "!reset ", "!override "];
            text += &format!("  s{number}:\n{}", self.service(number, &tags));
            match (self.0.random_range(0..5), base_file) {
                (0, _) => text += "    <<: *base\n",
                (1, _) if number > 0 => text += "    extends: s0\n",
                (2, Some(file)) => {
                    text += &format!("    extends: {{ file: {file}, service: s0 }}\n")
                }
                _ => {}
            }
        }
        text
    }

    fn service(&mut self, number: u32, tags: &[&str]) -> String {
        let keys: BTreeMap<_, _> = KEYS.choose_multiple(&mut self.0, 5).copied().collect();
        let mut text = "    image: i${SHOP_C:-}\n".to_string();
        for (key, values) in keys {
            let value = self.pick(values).replace('#', &number.to_string());
            let tag = if value.contains('!') { "" } else { self.pick(tags) };
            text += &format!("    {key}: {tag}{value}\n");
        }
        self.fill(&text)
    }

    fn fill(&mut self, text: &str) -> String {
        let mut text = text.to_string();
        while text.contains("TEXT") {
            let template = self.pick(&[
                "t",
                "$SHOP_A",
                "${SHOP_B}",
                "$$SHOP_C",
                "TEXT-TEXT",
                "${SHOP_A:-TEXT}",
                "${SHOP_B-TEXT}",
                "${SHOP_C:+TEXT}",
                "${SHOP_C+TEXT}",
                "${COMPOSE_PROJECT_NAME}",
            ]);
            text = text.replacen("TEXT", template, 1);
        }
        while text.contains("PLAIN") {
            let parts: [&[&str]; 4] = [
                &["", "", "-", "+"],
                &["", "", "0", "0x", "0o", "0b", "."],
                &["0", "1", "10", "8", "1_0", "1234567", "18446744073709551615", "True"],
                &["", "", ".", ".50", "e3", "E-7", "f"],
            ];
            text = text.replacen("PLAIN", &parts.map(|options| self.pick(options)).concat(), 1);
        }
        text
    }
}
