//! Functions as operations. The files in `$SHARED` stand in for a store.

use crate::scene::{Scene, text};
use crate::shell::{expect, workload};

/// A counter, with plain and async functions and every kind of output.
const PYTHON: &str = "\u{feff}\
import os, subprocess\r
from sibling import path\r
print('loading')\r
def connect(server):\r
    open(path(f'connected-{os.getpid()}'), 'x').close()\r
    return server.node\r
def add(node, key, amount):\r
    os.write(1, b'noise')\r
    with open(path(key), 'a') as file:\r
        file.write('+' * amount * int(os.environ['TIMES']))\r
async def read(node, key):\r
    subprocess.run('echo noise; cat', shell=True)\r
    return b'%d' % os.path.getsize(path(key)) if os.path.exists(path(key)) else None\r
";
const SIBLING: &str = "import os\ndef path(name): return os.environ['SHARED'] + '/' + name";

const COMMON_JS: &str = r#"
const fs = require('fs'), path = name => `${process.env.SHARED}/${name}`
module.exports = {
  connect: async () => fs.writeFileSync(path(`connected-${process.pid}`), '', { flag: 'wx' }),
  add(_, key, amount) {
    fs.writeSync(1, 'noise')
    fs.appendFileSync(path(key), '+'.repeat(amount * process.env.TIMES))
  },
  read: async (_, key) => fs.statSync(path(key), { bigint: true, throwIfNoEntry: false })?.size,
}"#;

#[test]
fn a_client_that_counts_twice_fails_and_its_control_passes() {
    for (name, source) in [("queue.py", PYTHON), ("counter.cjs", COMMON_JS)] {
        let scene = Scene::new();
        scene.file(name, source);
        scene.file("sibling.py", SIBLING);
        let fields = format!(
            "type: counter\ncode: {name}\nclients: 1\nenv: {{ TIMES: 2 }}\ncontrol: {{ env: {{ TIMES: 1 }} }}"
        );
        let file = workload(&scene, &fields);
        expect(&scene, &[&file], 1, &[name]);
        let run = expect(&scene, &[&file, "--control"], 0, &[]).run();
        assert!(text(&run.join("driver/code/n1.log")).contains("noise"));
    }
}

#[test]
fn an_invariant_returns_its_violations() {
    let python = "import os\nseats = []\n\
        def book(_, seat, request_id):\n if seat in seats and os.environ['CHECKS']: return False\n seats.append(seat)\n\
        def twice(_): return [{'seat': it} for it in set(seats) if seats.count(it) > 1]";
    let javascript = "const seats = []\n\
        export const book = (_, { seat }) => !(process.env.CHECKS && seats.includes(seat)) && seats.push(seat)\n\
        export const twice = () => seats.filter((it, at) => seats.indexOf(it) < at).map(seat => ({ seat }))";
    for (name, source, checks, code, text) in
        [("seats.py", python, "", 1, "'seat':"), ("seats.mjs", javascript, "yes", 0, "seats.mjs")]
    {
        let scene = Scene::new();
        scene.file(name, source);
        let fields = format!(
            "code: {name}\nenv: {{ CHECKS: '{checks}' }}\ninvariants: [twice]\n\
             functions: {{ book: {{ parameters: {{ seat: 1..12 }} }} }}"
        );
        expect(&scene, &[&workload(&scene, &fields)], code, &[text]);
    }
}

#[test]
#[ignore = "long: make test-all"]
fn an_error_in_the_file_is_shown_before_any_fault() {
    for (name, source, texts) in [
        ("a.py", "\ndef generate(:", &["cannot load a.py", "line 2", "SyntaxError"][..]),
        ("a.mjs", "\nexport const generate = ;", &["a.mjs:2", "SyntaxError"]),
        ("a.mjs", "\nimport 'no-such-package'", &["a.mjs:2", "no-such-package"]),
        ("a.ts", "import { Options } from './lib'", &["install it and add"]),
        ("a.mjs", "function generate() {}", &["exports no function `generate`"]),
        ("a.py", "def genrate(): pass", &["no function `generate`, only `genrate`"]),
        ("a.py", "def generate(db, key): db.get()", &["no `connect`"]),
        ("a.py", "def generate(_, key): 1 / 0", &["a.py: `generate` at n1", "ZeroDivisionError"]),
    ] {
        let scene = Scene::new();
        scene.file(name, source);
        expect(&scene, &[&workload(&scene, &format!("type: ids\ncode: {name}"))], 255, texts);
    }
}

/// Registers in SQLite, with a `connect` that resets them. The text suggests `delete` instead of `cas`.
const SQLITE: &str = r#"
"""
def delete(): ...
"""
import os, sqlite3, threading
from . import sibling
local, threads = threading.local(), {}
def db():
    if not hasattr(local, 'db'):
        local.db = sqlite3.connect(sibling.path('db'), isolation_level=None)
        local.db.execute('PRAGMA synchronous = OFF')
    return local.db
def connect(server):
    db().executescript('CREATE TABLE IF NOT EXISTS r (k PRIMARY KEY, v); DELETE FROM r')
def write(_, key, value, client_id):
    if threads.setdefault(client_id, threading.get_ident()) != threading.get_ident(): os._exit(3)
    db().execute('REPLACE INTO r VALUES (?, ?)', [key, value])
def read(_, key):
    return (db().execute('SELECT v FROM r WHERE k = ?', [key]).fetchone() or [None])[0]
if True:
    def cas(_, key, old, new):
        cursor = db().execute('UPDATE r SET v = ? WHERE k = ? AND v = ?', [new, key, old])
        return (new,) if cursor.rowcount else None
"#;

#[test]
fn a_correct_file_passes_although_it_resets_the_data_and_returns_a_row_or_none() {
    let scene = Scene::new();
    std::fs::create_dir(scene.path().join("app")).unwrap();
    scene.file("app/__init__.py", "");
    scene.file("app/sibling.py", SIBLING);
    scene.file("app/a.py", SQLITE);
    let file = workload(
        &scene,
        "type: register\ncode: app/a.py\nclients: 8\ncheck: [linearizable, durable]",
    );
    let texts = ["`cas` returned `None`, which is ambiguous", "`False` for a refusal"];
    let history = text(&expect(&scene, &[&file], 0, &texts).run().join("history.jsonl"));
    assert!(history.contains("\"cas\"") && !history.contains("\"delete\""));
}

#[test]
#[ignore = "long: make test-all"]
fn state_within_one_process_does_not_pass() {
    let cache = "sets = {}\ndef add(_, key, it): sets.setdefault(key, []).append(it)\n\
        def read(_, key): return list(sets.get(key, []))";
    let lock = r#"
import os, threading, time
lock = threading.Lock()
def read(_, key):
    path = f"{os.environ['SHARED']}/{key}"
    return os.path.getsize(path) if os.path.exists(path) else 0
def add(_, key, amount):
    with lock:
        count = read(_, key)
        time.sleep(0.04)
        with open(f"{os.environ['SHARED']}/{key}", "a") as file:
            file.truncate(count + amount)
"#;
    for (source, fields) in [(cache, "type: set\nclients: 1"), (lock, "type: counter\nkeys: 1")] {
        let scene = Scene::new();
        scene.file("a.py", source);
        let file = workload(&scene, &format!("{fields}\ncode: a.py\ncheck: [durable]"));
        expect(&scene, &[&file], 1, &["lost"]);
    }
}

#[test]
fn a_function_that_cannot_tell_a_refusal_stops_the_run() {
    for (data_type, function, occasion) in
        [("names", "claim", "a name that is taken"), ("stock", "take", "is out of stock")]
    {
        let scene = Scene::new();
        scene.file("a.mjs", &format!("export const {function} = () => ({{ rowCount: 0 }})"));
        let texts = [&format!("`{function}` at n1"), occasion, "`false` for a refusal"];
        let file = workload(&scene, &format!("type: {data_type}\ncode: a.mjs"));
        expect(&scene, &[&file], 255, &texts);
    }
}

#[test]
#[ignore = "long: make test-all"]
fn a_function_that_raises_its_refusals_ends_the_run_before_its_fault() {
    let scene = Scene::new();
    scene.file(
        "a.py",
        "import os\ndef book(_, seat): open(f\"{os.environ['SHARED']}/{seat}\", 'x').close()\n\
         def sane(_): return []",
    );
    let fields = "code: a.py\nclients: 12\ninvariants: [sane]\n\
        functions: { book: { parameters: { seat: 1..12 } } }";
    let file = workload(&scene, fields);
    let with_fault = text(&scene.path().join("commands.yaml"))
        .replace("2s, settle: 2s", "4s, { pause: n1, for: 1s }");
    scene.file("commands.yaml", &with_fault);
    let texts = ["no fault was injected", "FileExistsError in `book`", "return `False`"];
    expect(&scene, &[&file], 2, &texts);
}

#[test]
fn a_file_may_have_the_name_of_the_package_that_it_imports() {
    let scene = Scene::new();
    for directory in ["orders", "faults"] {
        std::fs::create_dir(scene.path().join(directory)).unwrap();
    }
    scene.file("orders/__init__.py", "");
    scene.file("orders/ids.py", "def generate(_, key, request_id): return request_id");
    scene.file("faults/orders.py", "from orders.ids import generate");
    expect(&scene, &[&workload(&scene, "type: ids\ncode: faults/orders.py")], 0, &[]);
}

#[test]
fn replica_reads_go_to_a_function_that_only_the_module_shows() {
    let source = r#"
import os
def path(key): return f"{os.environ['SHARED']}/{key}"
def add(_, key, amount):
    with open(path(key), 'a') as file: file.write('+' * amount)
def read(_, key): return os.path.getsize(path(key)) if os.path.exists(path(key)) else 0
globals()['replica' + '_read'] = lambda _, key: print('at the replica') or read(_, key)
"#;
    let scene = Scene::new();
    scene.file("a.py", source);
    let file = workload(&scene, "type: counter\ncode: a.py\ncheck: [convergent]");
    let target = text(&scene.path().join("store.yaml"));
    scene.file("store.yaml", &target.replace("nodes: 1", "nodes: 2"));
    let run = expect(&scene, &[&file], 0, &[]).run();
    assert!(text(&run.join("driver/code/n2.log")).contains("at the replica"));
    let record: serde_json::Value = serde_json::from_str(&text(&run.join("client.json"))).unwrap();
    assert_eq!(record["replica_reads"], true);
}

#[test]
fn a_program_may_log_to_its_standard_output() {
    let program = r#"
import json, os, sys, threading
os.write(1, b'INFO starting\n\xff\n{"level": "info", "id": 3}\n')
for request in map(json.loads, sys.stdin):
    if "id" in request:
        line = json.dumps({"id": request["id"], "type": "ok", "value": request.get("request-id")})
        delay = request["value"] if request["f"] == "sleep" else 0
        threading.Timer(delay, os.write, [1, line.encode() + b"\n"]).start()
"#;
    let scene = Scene::new();
    scene.file("a.py", program);
    let file = workload(&scene, "type: ids\ncode: { run: python3 a.py }");
    let run = expect(&scene, &[&file], 0, &[]).run();
    let log = std::fs::read(run.join("driver/code/n1.log")).unwrap();
    assert!(String::from_utf8_lossy(&log).contains("INFO starting"));
}

#[test]
fn the_short_tcp_timeouts_of_a_recipe_do_not_apply_to_the_client() {
    let scene = Scene::new();
    scene.file(
        "a.py",
        "import shutil\nshutil.copyfile('/proc/sys/net/ipv4/tcp_retries2', 'retries')\n\
         def generate(_, key, request_id): return request_id",
    );
    let file = workload(&scene, "type: ids\ncode: a.py");
    let target = text(&scene.path().join("store.yaml"));
    scene.file("store.yaml", &format!("{target}\nsysctl: {{ net.ipv4.tcp_retries2: 4 }}"));
    expect(&scene, &[&file], 0, &[]);
    assert_ne!(text(&scene.path().join("retries")).trim(), "4");
}

#[test]
fn stored_code_runs_only_with_the_flag() {
    let scene = Scene::new();
    scene.file(
        "a.py",
        "open('ran', 'a').write('+')\ndef generate(_, key, request_id): return request_id",
    );
    let stored = expect(&scene, &[&workload(&scene, "type: ids\ncode: a.py")], 0, &[]).run();
    let stored = stored.canonicalize().unwrap();
    expect(&scene, &[stored.to_str().unwrap()], 254, &["code: a.py", "--allow-shell"]);
    let once = text(&scene.path().join("ran"));
    assert_eq!(once, "+++", "two processes for the clients, and one for the final reads");
    expect(&scene, &[stored.to_str().unwrap(), "--allow-shell"], 0, &[]);
    assert_eq!(text(&scene.path().join("ran")), once.repeat(2));
}

#[test]
#[ignore = "long: make test-all"]
fn a_slow_import_is_no_outage() {
    let scene = Scene::new();
    scene.file(
        "a.py",
        "import time\ntime.sleep(20)\ndef generate(_, key, request_id): return request_id",
    );
    expect(&scene, &[&workload(&scene, "type: ids\ncode: a.py")], 0, &[]);
}

/// A correct counter, with a flaw that starts after the trial.
const FLAWED: &str = r#"
import itertools, os
FLAW, calls = os.environ["FLAW"], itertools.count()
def path(name): return f"{os.environ['SHARED']}/{name}"
if FLAW == "exclusive": open(path("port"), "x").close()
def add(_, key, amount):
    with open(path(key), "a") as file: file.write("+" * amount)
def read(_, key):
    call = next(calls)
    if FLAW == "raises" and call > 5 and call % 5: raise KeyError(key)
    total = os.path.getsize(path(key)) if os.path.exists(path(key)) else 0
    return f"{total}#?!" if FLAW == "damages" and call == 20 else total
"#;

#[test]
#[ignore = "long: make test-all"]
fn a_flaw_that_hides_results_from_the_checks_does_not_pass() {
    for (flaw, code, texts) in [
        ("raises", 2, &["no fault was injected", "calls of `read` got no usable response"][..]),
        ("damages", 1, &["damaged value", "#?!"]),
        ("exclusive", 2, &["a second process of a.py did not start"]),
    ] {
        let scene = Scene::new();
        scene.file("a.py", FLAWED);
        let fields = format!(
            "type: counter\ncode: a.py\nenv: {{ FLAW: {flaw} }}\noperations: {{ add: 1, read: 1 }}"
        );
        let file = workload(&scene, &fields);
        let with_fault = text(&scene.path().join("commands.yaml"))
            .replace("2s, settle", "3s, { pause: n1, for: 500ms }, healthy: 1s, settle");
        scene.file("commands.yaml", &with_fault);
        expect(&scene, &[&file], code, texts);
    }
}

#[test]
fn an_invariant_that_raises_an_assertion_does_not_pass() {
    let scene = Scene::new();
    let source = "import itertools\ncalls = itertools.count()\ndef book(_): pass\n\
        def sane(_):\n assert next(calls) != 5, 'oversold'\n return []";
    scene.file("a.py", source);
    let fields = "code: a.py\nfunctions: [book]\ninvariants: [sane]\n\
        operations: { transaction: 1, invariant: 1 }";
    expect(&scene, &[&workload(&scene, fields)], 2, &["sane failed with `raised AssertionError"]);
}

/// Keeps a list for each key in a file.
const IN_FILES: &str = r#"
import fcntl, itertools, json, os
from contextlib import contextmanager
calls = itertools.count()
@contextmanager
def stored(key):
    with open(f"{os.environ['SHARED']}/{key}", "a+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        items = json.loads(file.read() or "[]")
        yield items
        file.truncate(0)
        json.dump(items, file)
"#;

#[test]
#[ignore = "long: make test-all"]
fn an_allowed_loss_allows_nothing_else() {
    let register = |wrong: &str| {
        format!(
            "def write(_, key, value):\n with stored(key) as items: items.append(value)\n\
             def read(_, key):\n if next(calls) == 12: return {wrong}\n \
             with stored(key) as items: return items[-1] if items else None"
        )
    };
    let set = "def add(_, key, element):\n with stored(key) as items: items.append(element)\n\
        def remove(_, key, element):\n with stored(key) as items:\n  \
        if next(calls) < 3 and element in items: items.remove(element)\n\
        def read(_, key):\n with stored(key) as items: return list(set(items))";
    let queue = "def enqueue(_, key, item):\n call = next(calls)\n \
        with stored(key) as items: items.extend([item] * {6: 0, 8: 2}.get(call, 1))\n\
        def dequeue(_, key):\n with stored(key) as items: return items.pop(0) if items else None";
    let registers = "type: register\ncheck: [durable]";
    // Of a few removes, each may be undone by a later add.
    let sets = "type: set\nkeys: 1\noperations: { add: 3, remove: 2, read: 1 }";
    for (source, fields, code, text) in [
        (&*register("987654"), format!("{registers}\nloses: true"), 1, "of unwritten values"),
        (&register("'4#?!'"), format!("{registers}\nexpect: [lost<5]"), 1, "damaged value"),
        (set, format!("{sets}\nexpect: [lost<500]"), 1, "came back"),
        (set, format!("{sets}\nloses: true"), 0, "came back"),
        (queue, "type: queue\ncheck: [total-queue]\nloses: true".into(), 1, "duplicated"),
        (queue, "type: queue\ncheck: [at-least-once]\nloses: true".into(), 0, "allowed:"),
    ] {
        let scene = Scene::new();
        scene.file("a.py", &format!("{IN_FILES}{source}"));
        expect(&scene, &[&workload(&scene, &format!("code: a.py\n{fields}"))], code, &[text]);
    }
}
