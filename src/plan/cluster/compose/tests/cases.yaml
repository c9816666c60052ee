# Projects with lines that their model `has`, text that it `lacks`, or an `error`. `oracle.rs` also compares
# each whole model with that of Compose.

COMPOSE_FILE replaces the default files:
  files:
    .env: COMPOSE_FILE=compose.yaml:fast.yaml
    compose.yaml: "services: { a: { image: x, environment: { SYNC: always } } }"
    compose.override.yaml: "services: { unused: { image: x } }"
    fast.yaml: "services: { a: { environment: { SYNC: never } } }"
  has: [a.environment.SYNC=never]
  lacks: [unused]
COMPOSE_FILE leads to another directory:
  files:
    .env: "COMPOSE_PATH_SEPARATOR=;\nCOMPOSE_FILE=deploy/base.yaml;app.yaml\nSHOP_A=outer"
    deploy/.env: "SHOP_A=inner\nSHOP_B=$SHOP_A"
    deploy/base.yaml: "networks: { back: }"
    app.yaml: "services: { a: { image: x, user: $SHOP_A-$SHOP_B-$COMPOSE_PROJECT_NAME, volumes: [./d:/d] } }"
  has: [a.user=outer-outer-deploy]
COMPOSE_FILE names a missing file:
  files: { .env: COMPOSE_FILE=none.yaml, compose.yaml: "services: { a: { image: x } }" }
  error: none.yaml
only the override has services:
  files:
    compose.yaml: "name: shop"
    compose.override.yml: "services: { a: { image: x, user: $COMPOSE_PROJECT_NAME } }"
  has: [a.user=shop]
included files share networks and volumes:
  files:
    compose.yaml: |
      name: p
      include: [db.yaml]
      services: { a: { image: x, networks: [back], volumes: ["data:/d"] } }
      networks: { default: { name: shop }, front: }
    db.yaml: |
      services: { db: { image: x }, c: { image: x, networks: [front] } }
      networks: { back: }
      volumes: { data: }
  has: [db.host-name=db]
  lacks: [p_default]
a file is included twice:
  files:
    compose.yaml: "include: [a.yaml, b.yaml]"
    a.yaml: "include: [db.yaml]"
    b.yaml: "include: [db.yaml]"
    db.yaml: "services: { db: { image: x, ports: ['90:80'], tmpfs: /t, post_start: [{ command: a }] } }"
  has: [db.published.90=80]
an included service is overridden and extended:
  files:
    compose.yaml: "{ include: [db/c.yaml], services: { a: { extends: db }, db: { user: '${SHOP_B:-unset}' } } }"
    compose.override.yaml: "services: { db: { environment: { C: later } } }"
    .env: SHOP_A=outer
    db/.env: "SHOP_A=inner\nSHOP_B=$SHOP_A"
    db/c.yaml: "services: { db: { image: x, environment: [A=$SHOP_A, B=$SHOP_B] } }"
  has: [db.user=unset, db.environment.A=outer, a.environment.B=outer, db.environment.C=later]
  lacks: [a.environment.C]
files include each other:
  files:
    compose.yaml: "include: [a.yaml, b.yaml]"
    a.yaml: "include: [b.yaml, compose.yaml]"
    b.yaml: "include: [a.yaml, compose.yaml]"
  error: "`include` forms a cycle: a.yaml -> b.yaml -> a.yaml"
services of two files extend each other:
  files:
    compose.yaml: "services: { a: { extends: { file: b.yaml, service: b } } }"
    b.yaml: "services: { b: { extends: { file: compose.yaml, service: a } } }"
  error: "`extends` forms a cycle: a -> b -> a"
scalars:
  files:
    compose.yaml: |
      services:
        a:
          image: x
          environment: { A: True, B: 1.10, C: 0022, D: "0022", E: !!str 1.0, F: 2024-1-02, G: yes, H: 1e6, I: 08,
            J: -0, K: 2024-01-02T03:04:05.50+02:00, L: 2024-01-02 03:04:05, M: 2024-13-01, N: 1:30, O: tRUE,
            P: 2024-01-02T03:04:10Z, Q: 1e999, R: -0.0, S: 0.00001, T: 1.2.3, U: -inf }
  has: [a.environment.A=true, a.environment.B=1.1, a.environment.C=18, a.environment.D=0022, a.environment.E=1.0,
    "a.environment.F=2024-01-02 00:00:00 +0000 UTC", a.environment.G=yes, a.environment.H=1e+06]
a service name starts with x-:
  files: { compose.yaml: "services: { x-ray: { image: x, user: u } }" }
  has: [x-ray.user=u]
null and the short syntax in an override:
  files:
    compose.yaml: |
      services:
        a: { image: x, user: u, command: [one], environment: [A=1], depends_on: { b: { condition: service_healthy } } }
        b: { image: x, healthcheck: { test: probe } }
    compose.override.yaml: "services: { a: { user: , command: , environment: { A: }, depends_on: [b] }, b: }"
  has: [a.user=u, a.depends-on.b=started]
  lacks: [a.command, a.environment.A]
an override replaces a mount that would be rejected:
  files:
    compose.yaml: "services: { a: { image: x, volumes: [./engine.sock:/s] } }"
    compose.override.yaml: "services: { a: { volumes: [./plain:/s] } }"
  lacks: [engine.sock]
an override replaces a subnet:
  files:
    compose.yaml: |
      services: { a: { image: x, user: u, networks: { net: { ipv4_address: 172.30.0.5 } } } }
      networks: { net: { ipam: { config: [{ subnet: 172.29.0.0/24 }] } } }
    compose.override.yaml: "networks: { net: { ipam: { config: [{ subnet: 172.30.0.0/24 }] } } }"
  has: [a.user=u]
  lacks: ["172.29"]
env_file sees environment, which overrides it:
  files:
    compose.yaml: "services: { a: { image: x, env_file: a.env, environment: [SHOP_A, SHOP_HOST=db] } }"
    a.env: |
      SHOP_A=1
      URL=pg://${SHOP_HOST:?}/x
      ESCAPES="\a\b\f\v\0101\01 \q"
      COMMENT= # text
  has: ["a.environment.URL=pg://db/x"]
  lacks: [a.environment.SHOP_A]
a variable holds a whole assignment:
  files:
    .env: "SHOP_ON=1\nSHOP_PAIR=B=c=d"
    compose.yaml: "services: { a: { image: x, environment: ['${SHOP_ON:+A=b}', $SHOP_PAIR, '${SHOP_OFF:+C=d}'] } }"
  has: [a.environment.A=b, a.environment.B=c=d]
  lacks: [a.environment.C]
braces in defaults:
  files:
    .env: SHOP_A=a
    compose.yaml: |
      services:
        a:
          image: x
          environment: { A: "${SHOP_B:-{}}", B: "${SHOP_A:-{}}", C: "${SHOP_B:-{{.Name}}}", D: "${SHOP_B:-a{b}",
            E: "${SHOP_A:-{{.Name}}}", F: "${SHOP_A:-{}} ${SHOP_A}" }
  has: ["a.environment.A={}", a.environment.B=a]
tags in the first file:
  files:
    compose.yaml: |
      x-base: &base { image: x, expose: [80] }
      services:
        a: { <<: *base, expose: !override [90] }
        b: { image: x, user: u, profiles: [never] }
        c: { extends: b, profiles: !reset [] }
  has: ["a.ports=[90]", c.user=u]
  lacks: [b.user]
several documents:
  files:
    compose.yaml: |
      services: { a: { image: x }, gone: { image: x } }
      ---
      services: { a: { user: u }, gone: !reset null }
  has: [a.user=u]
  lacks: [gone]
lines without indentation:
  files:
    compose.yaml: |
      services:
        a:
          image: x
          command: "one
          two
      three"
          entrypoint: [
          "four
        five"
          ]
  has: ['a.command=["one","two","three"]', 'a.entrypoint=["four five"]']
a tab in a quoted string:
  files: { compose.yaml: "services:\n  a:\n    image: x\n    command: 'one\n\ttwo'\n" }
  has: ['a.command=["one","two"]']
a comment directly after a quote:
  files: { compose.yaml: "services:\n  a:\n    image: x\n    user: 'u'# text\n" }
  has: [a.user=u]
a duplicate key:
  files: { compose.yaml: "services: { a: { image: x, image: y } }" }
  error: duplicate key `image`
an alias inside its anchor:
  files: { compose.yaml: "services: &all { a: *all }" }
  error: inside its own anchor
one port on two addresses:
  files:
    compose.yaml: |
      services:
        a: { image: x, ports: ["127.0.0.2:90:80"] }
        b: { image: x, ports: ["127.0.0.1:90:81"] }
  has: ["a.published-at.127.0.0.2:90=80", b.published.90=81]
  lacks: [a.published.90]
