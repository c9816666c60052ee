# JSON schema definitions for the parts of a target file that have no table of fields in the planner. A driver's
# section has the definition of its name, or else `login`. A test compares them with the fields that drivers read.
#
# Each definition or property with `properties` is an object that allows no others. `is: NAME` refers to a
# definition. No field is required, because a file may inherit it.
#
# Errors quote `examples`, so these are in flow style. The example of a map also serves the fields in it.

login:
  examples: [{ user: app, password: { env: DB_PASSWORD } }]
  properties: &login
    user: { is: secret, description: "Database user name.", examples: [app] }
    password:
      is: secret
      description: "Database password: a string, `{ env: NAME }` or `{ file: PATH }`."
      examples: [{ env: DB_PASSWORD }]
    tls:
      is: tls
      description: "TLS options for database connections, or true for the system's CAs."
      examples: [{ ca: ca.pem }]

secret:
  anyOf:
    - type: [string, number, boolean]
    - properties:
        env: { type: string, description: "The environment variable that has the value.", examples: [DB_PASSWORD] }
        file:
          type: string
          description: "The file that has the value, relative to the target file."
          examples: [password.txt]
        secret: { type: string, examples: [db-login], description: "The Kubernetes Secret that has the value, in the namespace of the database pods." }
        key: { type: string, examples: [password], description: "The key of the value in that Secret." }

pem:
  anyOf:
    - type: string
    - properties:
        secret: { type: string, examples: [db-ca], description: "The Kubernetes Secret that has the file, in the namespace of the database pods." }
        key: { type: string, examples: [ca.crt], description: "The key of the file in that Secret." }

tls:
  anyOf:
    - type: boolean
    - properties:
        ca: { is: pem, description: "PEM file with the CAs to trust, or the servers' own certificates. Default: the system's.", examples: [ca.pem] }
        cert: { is: pem, description: "PEM file with the client's certificate.", examples: [client.pem] }
        key: { is: pem, description: "PEM file with the client's private key.", examples: [client-key.pem] }
        name:
          type: string
          description: "The name in the servers' certificates. Default: each node's address."
          examples: [db.example.com]
        verify: { type: boolean, description: "False encrypts without verifying the servers' certificates.", examples: [false] }
        verify-name:
          type: boolean
          description: "False accepts every certificate that `ca` has issued, whatever its name. An external driver always verifies the name."
          examples: [false]

attached-node:
  anyOf:
    - type: string
    - properties:
        address: { type: string, description: "The client address, as HOST:PORT." }
        process: { type: integer, description: "ID of the node's process. Required with `access: namespace`." }
        ssh: { $ref: "#/then/properties/ssh", description: "SSH options that override those for all nodes." }
        container: { type: string, description: "The container's name, with `access: docker`." }
        port: { type: integer, description: "The client port in the container." }
        ip: { type: string, description: "The container's address. Default: the one that the engine reports." }

postgres:
  examples: [{ database: app }]
  properties:
    <<: *login
    database: &database { type: string, description: "The database in which the driver creates its tables.", examples: [app] }
    max-connections: &max-connections
      type: integer
      description: "Limit on the driver's connections to a server. Default: 64."
      examples: [32]
    options:
      type: string
      description: "Server options of each session, as in libpq's `options`."
      examples: ["-c synchronous_commit=off"]
    publish-tables:
      type: boolean
      description: "Create tables even if a publication sends them to a replication slot. That suits change data capture, but stops a subscriber that lacks them. Default: false."
      examples: [true]
    write-to-replicas: &write-to-replicas
      type: boolean
      description: "Also write to a server that replicates from another, if it accepts writes. That can stop its replication. Default: false."
      examples: [true]

mysql:
  examples: [{ database: app }]
  properties:
    <<: *login
    database: *database
    max-connections: *max-connections
    write-to-replicas: *write-to-replicas
    table:
      type: string
      description: "The table of the registers. Default: `splitbrain_registers`, or `registers` in the database `splitbrain`."
      examples: [test_keys]

nats:
  examples: [{ bucket: test-keys, stream: test-logs }]
  properties:
    <<: *login
    bucket:
      type: string
      description: "The key-value bucket of the registers. Default on an existing cluster: `splitbrain`."
      examples: [test-keys]
    stream:
      type: string
      description: "The stream of the logs, whose subjects are `NAME.>`. Default: `splitbrain-logs`."
      examples: [test-logs]

mongodb:
  examples: [{ database: app }]
  properties:
    <<: *login
    database:
      type: string
      description: "The database of the collection `splitbrain_registers`. Default: the collection `registers` in the database `splitbrain`."
      examples: [app]
    auth-source: { type: string, description: "The database in which the user is defined. Default: `admin`.", examples: [app] }
    journal: { type: boolean, description: "Whether writes wait for the on-disk journal. Default: the server's.", examples: [true] }

zookeeper:
  examples: [{ chroot: /shop }]
  properties:
    <<: *login
    chroot: { type: string, description: "The existing znode below which the driver works. Default: the root.", examples: [/shop] }

redis:
  examples: [{ port: 7480 }]
  properties:
    <<: *login
    port: { type: integer, description: "The client port of nodes that have none of their own. Default: 6379.", examples: [7480] }
    not-leader:
      type: string
      description: "Text in the error with which a follower rejects a command without executing it. The client then tries the other nodes."
      examples: [not the leader]

redis-replication:
  examples: [{ database: 2 }]
  properties: &redis
    <<: *login
    database: { type: integer, description: "The number of the database. Default: 0.", examples: [2] }

redis-sentinel:
  examples: [{ group: mymaster }]
  properties:
    <<: *redis
    sentinels:
      type: array
      items: { type: string }
      description: "The sentinels, each as HOST:PORT."
      examples: [["10.0.0.1:26379", "10.0.0.2:26379"]]
    group:
      type: string
      description: "The name under which the sentinels monitor the primary."
      examples: [mymaster]

external:
  examples: [{ command: python3 driver.py }]
  properties:
    <<: *login
    command:
      type: string
      description: Shell command that starts the driver, once per node, in the directory of this file.
      examples: [python3 driver.py]
    types:
      type: array
      items: { type: string }
      description: The data types that the driver implements. Others are built on compare-and-set.
      examples: [[queue, lock]]
    cuts:
      examples: [true]
      type: boolean
      description: "Whether each request lists the nodes that a partition has cut off. Default: false."
    request-ids:
      examples: [true]
      type: boolean
      description: "Whether each request has a `client-id` and a `request-id`, which a retry repeats. Default: false."

texts:
  anyOf: [{ type: string }, { type: array, items: { type: string } }]

status:
  anyOf: [{ type: [integer, string] }, { type: array, items: { type: [integer, string] } }]

condition:
  anyOf:
    - type: [integer, string]
    - { type: array, items: { is: condition } }
    - properties: &condition
        status:
          is: status
          description: "An HTTP status, a range such as 500-599, a gRPC status such as NOT_FOUND, or a list of them."
          examples: [409]
        contains: { is: texts, description: "Text that the body contains, or a list of texts.", examples: [conflict] }
        matches:
          examples: ["^error"]
          is: texts
          description: A regular expression, or a list of them, to search in the body or in the value at `pointer`.
        absent: { is: texts, description: "A JSON pointer, or a list of them, that finds nothing.", examples: [/value] }
        present:
          is: texts
          description: "A JSON pointer, or a list of them, that finds something."
          examples: [/error]
        pointer:
          type: string
          description: "JSON pointer to the value for `equals` or `matches`."
          examples: [/code]
        equals: { description: "The value that `pointer` must find.", examples: [100] }
        not: { is: condition, description: "A condition that must not match.", examples: [{ contains: timeout }] }

place:
  anyOf:
    - type: string
    - properties:
        header: { type: string, description: "The response header that has the value.", examples: [ETag] }

value:
  properties:
    pointer:
      type: string
      description: "JSON pointer to the value, or to the list. Default: the whole body."
      examples: [/value]
    each: { type: string, description: "JSON pointer to the value inside each item of the list.", examples: [/value] }
    offset:
      type: string
      description: "JSON pointer to the offset inside each item, for a log's `poll`."
      examples: [/offset]
    decode: { enum: [base64], description: "The encoding of the value.", examples: [base64] }

requests:
  anyOf:
    - is: request
    - { type: array, items: { is: request } }

request:
  properties: &request
    method:
      anyOf: [{ enum: [GET, PUT, POST, DELETE, PATCH, HEAD] }, { type: string, pattern: "[./]" }]
      description: "The HTTP method, or the gRPC method as package.Service/Method."
      examples: [GET]
    url: &url
      type: string
      description: >-
        The URL, or a path at the node's {address}. Placeholders include {ip}, {key}, {value}, and {expected} and {new} in a
        compare-and-set.
      examples: ["http://{address}/{key}"]
    headers: &headers
      examples: [{ Accept: application/json }]
      type: object
      additionalProperties: { type: string }
      description: Request headers or gRPC metadata, with placeholders.
    body:
      description: "The request body, with placeholders. A string is sent as it is, a map or a list as JSON."
      examples: [{ consistent: true }]

operation:
  properties: &operation
    <<: *request
    ok: { is: condition, description: "The responses that mean success. Default: 2xx.", examples: [200] }
    fail:
      is: condition
      description: "The responses that guarantee that nothing was applied."
      examples: [{ status: 503, contains: no leader }]
    info:
      is: condition
      description: "The responses after which the outcome of an update is indeterminate."
      examples: [504]
    missing:
      is: condition
      description: "The response of a read if the key does not exist or is empty."
      examples: [404]
    not-held:
      is: condition
      description: "The response of a `replica-read` if the node is not one of the key's replicas."
      examples: [421]
    mismatch:
      is: condition
      description: "The response if a precondition failed and nothing was applied."
      examples: [409]
    outdated:
      examples: [412]
      is: condition
      description: The response if another client changed the key first and nothing was applied. It is retried.
    value:
      is: value
      description: "Where the result is in the response. Default: the whole body."
      examples: [{ pointer: /value }]
    first:
      is: operation
      description: "A read before the update, which supplies a revision with `take`."
      examples: [{ method: GET, url: "http://{address}/{key}", missing: 404, take: { revision: /revision } }]
    take:
      examples: [{ revision: /revision }]
      type: object
      additionalProperties: { is: place }
      description: "Placeholders for later requests, each from a JSON pointer or `{ header: NAME }` of the response."
    patience:
      examples: [200ms]
      type: string
      description: How long a blocking `acquire` waits before the client closes its session.

http:
  examples:
    - { port: 8080, read: { method: GET, url: "http://{address}/{key}", missing: 404 }, write: { method: PUT,
        url: "http://{address}/{key}", body: "{value}" } }
  properties:
    <<: *login
    port: { type: integer, description: "The client port of the nodes. Required for {address} and gRPC.", examples: [8080] }
    proto:
      is: texts
      description: "Only for `grpc`: a .proto file or a list of them, relative to this file. Default: server reflection."
      examples: [kv.proto]
    variables:
      examples: [{ stale: { from: read, map: { linearizable: false, serializable: true } } }]
      type: object
      description: Placeholders whose value depends on a setting.
      additionalProperties:
        properties:
          from: { type: string, description: "The name of the setting.", examples: [read] }
          map:
            type: object
            description: "The variable's value for each value of the setting."
            examples: [{ linearizable: false, serializable: true }]
    read:
      is: operation
      description: "Reads {key}. Requires `missing`."
      examples: [{ method: GET, url: "http://{address}/{key}", missing: 404 }]
    write:
      is: operation
      description: "Writes {value} to {key}."
      examples: [{ method: PUT, url: "http://{address}/{key}", body: "{value}" }]
    cas:
      is: operation
      description: "Replaces {expected} with {new}. Requires `mismatch`, or `first` and `outdated`."
      examples:
        - { method: PUT, url: "http://{address}/{key}", body: { old: "{expected}", new: "{new}" }, mismatch: 409 }
    replica-read:
      is: operation
      description: "Reads the node's local replica, for `convergent`. Default: `read`."
      examples: [{ method: GET, url: "http://{address}/{key}?local", missing: 404 }]
    delete:
      is: operation
      description: "Deletes {key}: the register operation, and the cleanup after a run on an existing cluster."
      examples: [{ method: DELETE, url: "http://{address}/{key}" }]
    cleanup:
      is: operation
      description: "Replaces `delete` for the cleanup. With `first`, it is repeated until {key} is missing."
      examples: [{ method: DELETE, url: "http://{address}/{key}" }]
    table-name:
      type: string
      description: "The value of {table}. Default: `splitbrain` on an existing cluster, and `registers` in the sandbox."
      examples: [splitbrain-acme]
    table:
      examples:
        - { inspect: { method: GET, url: "http://{address}/{table}" }, missing: 404, empty: { pointer: /rows,
            equals: 0 }, create: { method: PUT, url: "http://{address}/{table}" }, drop: { method: DELETE,
            url: "http://{address}/{table}" } }
      description: The requests that manage the table, bucket or database that holds the keys.
      properties:
        inspect: { is: request, description: "Shows whether the table exists and has rows." }
        missing: { is: condition, description: "The response to `inspect` if the table does not exist." }
        scan:
          is: request
          description: "Shows whether the table has rows, if `inspect` does not."
          examples: [{ method: GET, url: "http://{address}/{table}/rows" }]
        empty: { is: condition, description: "The response to `scan`, or else to `inspect`, if the table has no rows." }
        fail:
          is: condition
          description: "Any other response to either that is an error despite its 2xx status."
          examples: [{ present: /error }]
        schema:
          description: "Inspects the schema of a table that exists before the run."
          examples: [{ method: GET, url: "http://{address}/{table}/schema", differs: { absent: /columns/value } }]
          properties:
            <<: *request
            differs: { is: condition, description: "The response if the table has another schema, and must not be used." }
        objects:
          type: array
          items: { type: string }
          description: "What `create` creates, for the confirmation. Default: {table}."
          examples: [["{table}.key", "{table}.value"]]
        create: { is: requests, description: "Creates the table before a run, if it is missing." }
        drop: { is: requests, description: "Drops it from an existing cluster, if the run created it and it is empty." }
    first-use:
      is: operation
      description: "Initialises {key} before its first operation, unless it exists."
      examples: [{ method: POST, url: "http://{address}/{key}" }]
    types:
      type: object
      description: The data types that the database supports natively, each with one request per operation.
      additionalProperties:
        properties:
          add:
            is: operation
            description: "Adds {value} to a set or a counter."
            examples: [{ method: POST, url: "http://{address}/{key}", body: "{value}" }]
          insert:
            is: operation
            description: "Inserts {character} at {position} of a text, and returns the text."
            examples:
              - { method: POST, url: "http://{address}/{key}", body: { at: "{position}", text: "{character}" },
                  value: { pointer: /value } }
          remove:
            is: operation
            description: "Removes {value} from a set or a text. Without it, a set is grow-only."
            examples: [{ method: DELETE, url: "http://{address}/{key}/{value}", mismatch: 404 }]
          read:
            is: operation
            description: "Reads the elements of a set, a text or a counter."
            examples: [{ method: GET, url: "http://{address}/{key}", value: { pointer: /value }, missing: 404 }]
          replica-read:
            is: operation
            description: "Reads the node's local replica. Default: `read`."
            examples: [{ method: GET, url: "http://{address}/{key}?local", value: { pointer: /value }, missing: 404 }]
          enqueue:
            is: operation
            description: "Adds {value} to a queue."
            examples: [{ method: POST, url: "http://{address}/{key}", body: "{value}" }]
          dequeue:
            is: operation
            description: "Removes and returns the next item of a queue. Requires `missing`."
            examples: [{ method: POST, url: "http://{address}/{key}/pop", missing: 404 }]
          send:
            is: operation
            description: "Appends {value} to a log."
            examples: [{ method: POST, url: "http://{address}/{key}", body: "{value}", value: { pointer: /offset } }]
          poll:
            is: operation
            description: "Reads a log from the offset {value}."
            examples:
              - { method: GET, url: "http://{address}/{key}?from={value}", value: { pointer: /records, each: /value,
                  offset: /offset } }
          acquire:
            is: operation
            description: "Acquires a lock. `mismatch` is the response if it is held."
            examples: [{ method: PUT, url: "http://{address}/{key}", mismatch: 409 }]
          release:
            is: operation
            description: "Releases a lock."
            examples: [{ method: DELETE, url: "http://{address}/{key}" }]
          generate:
            is: operation
            description: "Returns an ID that is unique for {key}."
            examples: [{ method: POST, url: "http://{address}/{key}" }]
          claim:
            is: operation
            description: "Claims the name {value}. `mismatch` is the response if it is taken."
            examples: [{ method: PUT, url: "http://{address}/{key}/{value}", mismatch: 409 }]
          take:
            is: operation
            description: "Takes the item {value}. `mismatch` is the response if none is left."
            examples: [{ method: POST, url: "http://{address}/{key}/{value}", mismatch: 409 }]
      examples: [{ ids: { generate: { method: POST, url: "http://{address}/{key}" } } }]
    primary:
      examples: [{ method: GET, url: "http://{address}/status", pointer: /leader }]
      description: The request that finds the leader, so that faults can select it. It is sent to every node.
      properties:
        <<: *request
        equal:
          is: texts
          description: "Two JSON pointers. The responding node leads if their values are equal."
          examples: [[/leader, /id]]
        contains:
          is: texts
          description: "The responding node leads if its body contains this text."
          examples: [leader]
        matches:
          is: texts
          description: "The responding node leads if this regular expression is found."
          examples: ["role: +leader"]
        not:
          is: condition
          description: "The responding node leads unless this condition matches."
          examples: [{ contains: follower }]
        pointer: { type: string, description: "JSON pointer to the leader's name or IP address, or to the value for `equals`." }
        equals: { description: "The responding node leads if `pointer` finds this value.", examples: [true] }
    leader:
      examples: [{ status: 421, address: /leader }]
      description: A follower's rejection, and how to find the leader to which the request is then sent.
      properties:
        <<: *condition
        redirect: { is: status, description: "The statuses of a redirect to the leader.", examples: [307] }
        address: { is: place, description: "Where the rejection names the leader: a JSON pointer or a header." }
        ask:
          enum: [primary, all]
          description: "`primary` uses that request, and `all` tries each node."
          examples: [all]
    version:
      examples: [{ method: GET, url: "http://{address}/version", pointer: /version }]
      description: The request for the version of an existing cluster.
      properties:
        <<: *request
        pointer: { type: string, description: "JSON pointer to the version. Default: the first line of the body." }
    members:
      enum: [etcd]
      description: The API that reports the members of the cluster and their roles.
      examples: [etcd]
    aws-sigv4:
      examples: [{ service: s3, region: us-east-1 }]
      description: Signs requests with AWS Signature Version 4. `user` is the access key, and `password` the secret key.
      properties:
        service: { type: string, description: "The service name. Default: s3." }
        region: { type: string, description: "The region. Default: us-east-1." }
    token:
      examples:
        - { method: POST, url: "http://{address}/login", body: { name: "{user}", password: "{password}" },
            take: /token, send: { Authorization: "Bearer {token}" } }
      description: The request that exchanges {user} and {password} for a token.
      properties:
        <<: *request
        take: { is: place, description: "Where the response has the token: a JSON pointer or a header." }
        send: { type: object, description: "Headers with {token}, which are added to every other request." }
        expired: { is: condition, description: "The response if the token has expired. Default: 401.", examples: [401] }
    session:
      examples: [{ method: POST, url: "http://{address}/sessions", take: { session: /id } }]
      description: The request that opens a client's session or lease, for locks.
      properties:
        <<: *operation
        renew:
          examples: [{ method: PUT, url: "http://{address}/sessions/{session}", every: 1s }]
          description: The request that keeps the session alive.
          properties:
            <<: *operation
            every: { type: string, description: "The interval between renewals." }
        close:
          is: operation
          description: "The request that closes the session."
          examples: [{ method: DELETE, url: "http://{address}/sessions/{session}" }]
        ended: { is: condition, description: "The response if the session has expired.", examples: [410] }
    transaction:
      examples:
        - { method: POST, url: "http://{address}/commit", body: { if: "{same}", then: "{put}" }, mismatch: 409,
            read: { method: GET, url: "http://{address}/{key}", missing: 404, take: { revision: /revision } },
            same: { key: "{key}", revision: "{revision}" }, put: { key: "{key}", value: "{value}" } }
      description: The request that commits writes to several keys, if the keys that were read are unchanged.
      properties:
        <<: *operation
        begin:
          is: operation
          description: "Begins an interactive transaction, in place of `same`."
          examples: [{ method: POST, url: "http://{address}/begin", take: { id: /id } }]
        read: { is: operation, description: "Reads {key} in a transaction." }
        same: { description: "The JSON for one key that was read. {same} in the commit is the list of them." }
        put: { description: "The JSON for one key that is written. {put} in the commit is the list of them." }
    watch:
      examples:
        - { write: { method: POST, url: "http://{address}/batch", body: { changes: "{changes}" },
            put: { put: "{key}", value: "{value}" }, delete: { delete: "{key}" }, revision: /revision,
            results: /results, deleted: { present: /deleted } }, subscribe: { url: "http://{address}/watch",
            create: { prefix: "{key}", from: "{from}" }, request-progress: { progress: true },
            messages: { created: { present: /created }, progress: { present: /progress }, revision: /revision,
            compacted: /compacted, events: { pointer: /events, revision: /revision, key: { pointer: /key },
            value: { pointer: /value }, deleted: { present: /deleted } } } } }
      description: "The requests of `type: watch`."
      properties:
        write:
          description: The request that changes several keys in one revision.
          properties:
            <<: *operation
            put: { description: "The JSON for one write. {changes} in the request is the list of changes." }
            delete: { description: "The JSON for one deletion." }
            revision: { type: string, description: "JSON pointer to the new revision." }
            results: { type: string, description: "JSON pointer to the list with one result per change." }
            deleted: { is: condition, description: "Matches the result of a deletion if the key existed." }
        subscribe:
          description: A subscription over a WebSocket with JSON messages.
          properties:
            url: *url
            headers: *headers
            create: { description: "The first message. {key} is the prefix, and {from} the first revision." }
            request-progress: { description: "The message that requests a progress notification." }
            messages:
              description: How the server's messages are recognised.
              properties:
                created: { is: condition, description: "Matches the server's first message." }
                progress: { is: condition, description: "Matches a progress notification." }
                revision: { type: string, description: "JSON pointer to the revision in those two messages." }
                compacted: { type: string, description: "JSON pointer to the oldest revision left by a compaction." }
                events:
                  description: The events in a message.
                  properties:
                    pointer: { type: string, description: "JSON pointer to the list of events." }
                    revision: { type: string, description: "JSON pointer to the revision in an event." }
                    key: { is: value, description: "Where an event has its key." }
                    value: { is: value, description: "Where an event has its value." }
                    deleted: { is: condition, description: "Matches the event of a deletion." }

grpc:
  is: http
  examples:
    - { port: 50051, proto: kv.proto, read: { method: kv.Store/Get, body: { key: "{key}" }, value: { pointer: /value },
        missing: NOT_FOUND }, write: { method: kv.Store/Put, body: { key: "{key}", value: "{value}" } } }

reference-store: { is: http }
