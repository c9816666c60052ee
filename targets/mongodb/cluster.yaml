# yaml-language-server: $schema=../schema.json
driver: mongodb
about: replica set named `splitbrain`; configurable write concern, read concern and read preference
nodes: "{n}"
private-tmp: true
operations: [read, write, cas]
failover-allowance: 25s              # election timeout 10 s; majority writes can take 21 s
max-value-size: 8MB  # a command has at most 16 MiB, and a cas has two values
settings:
  write-concern: [majority, "1", 2 to 7]
  read-concern: [local, majority, linearizable]
  read-preference: [primary, nearest]      # nearest: read from the client's node
  cas: [command, transaction]              # transaction: read, compare and write in one transaction
  isolation: [local, snapshot]             # read concern of multi-statement transactions
  session: [none, causal]                  # causal: a client's requests form a causally consistent session
  n: [3, 4, 5, 7, 3 to 7]                  # nodes
  timers: [short, vendor]        # vendor: the default timeouts of the server and of TCP
  arbiters: ["0", "1"]                     # 1: the last node votes, but holds no data
when:
  - { setting: { read-concern: linearizable }, requires: { read-preference: primary, cas: command, session: none } }
  - { setting: { timers: vendor }, sysctl: {} }
claim:
  verdict: CP
  says: "CP (PC/EC): refuses without a majority; some add that it depends on settings"
  vendor: "only read concern linearizable excludes a deposed primary"
matrix:
  # For 10 s an isolated primary serves writes that will be rolled back.
  - { expect: neither, workload: failover, vendor-default: true, guarantee: durable }
  # It serves stale reads only if a new primary is elected before it steps down.
  - set: { read-concern: majority }
    expect: [CP, neither]
    workload: failover
    audit: true
    counterexample: stale reads at a deposed primary
  - set: { read-concern: majority, cas: transaction }
    expect: [CP, neither]
    workload: failover
    counterexample: stale reads at a deposed primary
  - { set: { read-concern: linearizable }, expect: CP, workload: failover, audit: true, guarantee: linearizable }
  - { set: { write-concern: "1" }, expect: neither, loses: true, workload: failover }
  - { set: { read-concern: majority, read-preference: nearest }, expect: mixed, workload: failover }
  - { set: { isolation: snapshot }, promises: snapshot-isolation, called: read concern snapshot }
needs:
  - program: mongod
    conda:
      package: mongodb
      version: 8.0.23
      build: h8ca7601_0
      checksum: "sha256:029796af887b7f1e696bc64c19990b2a8a489962c7d22ce1ffc9e652f1df5a37"
  - program: mongosh
    npm:                               # the last version that runs on Debian 12's Node.js
      package: mongosh
      version: 2.5.0
      before: 2025-04-15
      checksum: "sha256:2bdadf6b748fac8806eff9861b1d36bd3ade31f491cf3ba4e96b32be0bdfac73"
  - { program: node, debian: nodejs, for: admin }
versions:
  conda: mongodb
  supported: "5.0.0.."
  programs: mongod
  # https://www.mongodb.com/docs/manual/release-notes/, "Upgrade a Replica Set"
  upgrades: { "5.0": "6.0", "6.0": "7.0", "7.0": "8.0", "8.0": "8.2..8.3", "8.2": "8.3" }
lists:
  addresses: { each: "{ip}", join: " " }
  members: { each: "{{ _id: {index}, host: '{ip}:27017', arbiterOnly: {index} > {nodes} - {arbiters} }}", join: ", " }
sysctl:
  # With few retransmissions, a partitioned connection fails and is reopened right after the heal.
  net.ipv4.tcp_retries2: 4
  net.ipv4.tcp_syn_retries: 1
start: >
  mkdir -p {data}/db && exec mongod --replSet splitbrain --bind_ip {ip} --port 27017
  --dbpath {data}/db --nounixsocket $([ ! -s {data}/mongod.conf ] || echo --config {data}/mongod.conf)
  $(grep -q cacheSize {data}/mongod.conf || echo --wiredTigerCacheSizeGB 0.25)
options:
  mongod:
    syntax: yaml
    file: mongod.conf
    reserved: [net.port, "net.bindIp*", net.ipv6, "net.unixDomainSocket.*", "net.tls.*", "net.ssl.*", storage.dbPath,
      systemLog.path, systemLog.destination, "processManagement.*", "security.*", "auditLog.*", "sharding.*",
      "replication.replSet*", "setParameter.*auth*", "*.__exec", "*.__rest", net.proxyPort, "setParameter.*tls*",
      "setParameter.*ssl*", "setParameter.*ldap*"]
    overridden: { readConcern: read-concern, read-concern: read-concern, writeConcern: write-concern,
      write-concern: write-concern, w: write-concern, readPreference: read-preference,
      read-preference: read-preference, isolation: isolation }
    hints:
      priority: >-
        use a target file with `extends: mongodb` and `lists: { members: { each: "{{ _id: {index}, host: '{ip}:27017',
        priority: {index} == 1 ? 10 : 1 }}", join: ", " } }`, because it is an option of a replica set member
      votes: &member >-
        use `lists.members` in a target file with `extends`, because it is an option of a replica set member.
        The target's README has an example
      hidden: *member
      secondaryDelaySecs: *member
      buildIndexes: *member
      arbiterOnly: use `--set arbiters=1`, which makes the last node an arbiter
    memory: { storage.wiredTiger.engineConfig.cacheSizeGB: 1GB }
    sets: { storage.wiredTiger.engineConfig.cacheSizeGB: 0.25 }
    vendor: { storage.wiredTiger.engineConfig.cacheSizeGB: about half of the memory }
    read-back: >
      HOME={data}/admin mongosh --quiet --host {ip} --eval 'print(EJSON.stringify(db.serverCmdLineOpts().parsed))'
  replica-set:
    syntax: yaml
    apply: sh {data}/admin/configure
    names: [electionTimeoutMillis, heartbeatIntervalMillis, heartbeatTimeoutSecs, catchUpTimeoutMillis,
      catchUpTakeoverDelayMillis, chainingAllowed]
    cluster-wide: true
    assumes: { electionTimeoutMillis: 10000, heartbeatIntervalMillis: 2000, heartbeatTimeoutSecs: 10 }
    read-back: >
      HOME={data}/admin mongosh --quiet --host {ip} --eval 'print(EJSON.stringify(rs.conf().settings))'
    unknown: unreported
record:
  # The default concerns are in neither `read-back`.
  driver: [defaultWriteConcern.w, defaultReadConcern.level, writeConcernMajorityJournalDefault, electionTimeoutMillis]
  clients: [write-concern, read-concern, read-preference, session]
remedies:
  - symptom: lost-writes
    behaviour: MongoDB documents that a failover rolls back writes that no majority has
    source: https://www.mongodb.com/docs/manual/core/replica-set-rollbacks/
    setting: write-concern
    from: "1"
    to: majority
    effect: prevents
    caveat: That needs journaling on every voting member. Set `wtimeout`, because with an arbiter one failed node can block writes
    price: each write waits for a majority, and a minority acknowledges none
  - symptom: stale-reads
    behaviour: MongoDB documents that reads can be stale unless they are linearizable
    source: https://www.mongodb.com/docs/manual/reference/read-concern-linearizable/
    setting: read-concern
    from: [local, majority, unset]
    to: linearizable
    with: { read-preference: primary, write-concern: majority, cas: command, session: none }
    effect: prevents
    caveat: That holds only for a read whose filter identifies one document. Set `maxTimeMS`, or a read without a majority can block indefinitely
    price: each read waits for a majority, and a minority serves none
  - symptom: anomalies
    behaviour: MongoDB documents that a transaction reads from a snapshot, and can miss concurrent writes unless it locks each document, as `findOneAndUpdate` does
    source: https://www.mongodb.com/docs/manual/core/transactions-production-consideration/
    keeps: snapshot-isolation
errors: ['^*,"s":"F",**Invariant failure', '^*,"s":"F",**Fatal assertion', '^*,"s":"F",**Got signal: ']
listens: 27017
# mongosh writes a log to the home directory.
prepare: >
  set -- {addresses}; HOME=$TMPDIR mongosh --quiet --host $1
  --eval "rs.initiate({{ _id: 'splitbrain', members: [{members}] }})"
admin:
  # The old primary cannot be elected for 5 s, and waits at most 4 s for a secondary to catch up.
  transfer-leader: node {data}/admin/command.js admin replSetStepDown=5 secondaryCatchUpPeriodSecs=4
  snapshot: node {data}/admin/command.js admin fsync=1
  compact: node {data}/admin/command.js splitbrain compact=registers force=true
files:
  mongod.conf: ""
  # Sets a field of the replica set's `settings`, if this node is the primary.
  admin/configure: |
    HOME={data}/admin NAME=$1 VALUE=$2 exec mongosh --quiet --host {ip} --eval '
      let hello
      while (!(hello = db.hello()).primary || hello.primary == hello.me && !hello.isWritablePrimary) sleep(200)
      if (hello.isWritablePrimary) {{
        const config = rs.conf()
        config.settings[process.env.NAME] = JSON.parse(process.env.VALUE)
        rs.reconfig(config)
      }}'
  # Sends one command as an OP_MSG. mongosh takes seconds to start, which would delay the fault.
  admin/command.js: |
    const [database, ...fields] = process.argv.slice(2)
    const int = (number) => Buffer.from(Int32Array.of(number).buffer)
    const sized = (...parts) => Buffer.concat([int(4 + Buffer.concat(parts).length), ...parts])
    const element = ([name, value]) => value === 'true' ? [Buffer.from(`\x08${{name}}\0\x01`)] : /^\d+$/.test(value)
      ? [Buffer.from(`\x10${{name}}\0`), int(value)]
      : [Buffer.from(`\x02${{name}}\0`), int(value.length + 1), Buffer.from(`${{value}}\0`)]
    const elements = [...fields, `$db=${{database}}`].flatMap((field) => element(field.split('=')))
    const socket = require('net').connect(27017, '{ip}')
    socket.write(sized(int(1), int(0), int(2013), int(0), Buffer.of(0), sized(...elements, Buffer.of(0))))
    let response = Buffer.alloc(0)
    process.exitCode = 1
    socket.on('data', (bytes) => {{
      response = Buffer.concat([response, bytes])
      if (response.length < 4 || response.length < response.readInt32LE()) return
      const text = response.toString('latin1')
      console.log(text.match(/\x02errmsg\0[^]{{4}}([^\0]*)/)?.[1] ?? '')
      // The field `ok` with the double 1.
      process.exit(text.includes('\x01ok\0\0\0\0\0\0\0\xf0\x3f') ? 0 : 1)
    }})
version: mongod --version | sed -n 's/^db version v//p'
