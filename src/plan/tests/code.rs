//! `code`, `env`, and controls that change the client.

use std::fs;

use splitbrain_spec::{RunRequest, RunSpec};
use tempfile::TempDir;

use super::{Mistakes, TARGET, good, limit_warnings, load_spec, registry};
use crate::tests::built_ins::with_registry;
use crate::{plan_file, workload_yaml};

const PHASES: &str = "phases: [healthy: 3s, settle: 3s]";
const UNTYPED: &str = "code: a.py\ninvariants: [sane]\n\
    functions: { sell: { weight: 2, parameters: { id: 1..3 } }, restock: }";

/// A directory with the files `a.py`, `a.mjs` and `b.py`, which all have this source.
struct Project(TempDir);

impl Project {
    fn new(source: &str) -> Project {
        let directory = tempfile::tempdir().unwrap();
        for name in ["a.py", "a.mjs", "b.py"] {
            fs::write(directory.path().join(name), source).unwrap();
        }
        Project(directory)
    }

    fn load(&self, fields: &str, control: bool) -> Result<RunSpec, Mistakes> {
        let (path, has_phases) = (self.0.path().join("w.yaml"), fields.contains("phases"));
        let phases = if has_phases { "" } else { PHASES };
        fs::write(&path, format!("target: store\n{fields}\n{phases}")).unwrap();
        let workload = path.to_string_lossy().into_owned();
        let request = RunRequest { workload, control, ..RunRequest::default() };
        load_spec(&request, &registry(&[("store", TARGET)]))
    }

    fn plan(&self, fields: &str) -> RunSpec {
        self.load(fields, false).unwrap_or_else(|errors| panic!("{errors}"))
    }
}

#[test]
fn code_survives_the_stored_plan_and_a_written_workload() {
    let project = Project::new("");
    for fields in ["type: counter\ncode: a.mjs", "type: set\ncode: { run: ./a 'b' }", UNTYPED] {
        let plan = project.plan(&format!("{fields}\nsetup: a\nenv: {{ A: 1, B: '' }}"));
        let yaml = plan_file::to_yaml(&plan).unwrap();
        assert_eq!(plan_file::parse("plan.yaml", &yaml).unwrap(), plan);
        let written = |plan: &RunSpec| workload_yaml(&plan.workload, &"t.yaml".into(), &[], "");
        assert_eq!(written(&good(&written(&plan), TARGET, &[], None)), written(&plan));
        assert!(plan.again("run".as_ref()).ends_with("run --allow-shell"));
    }
}

#[test]
fn the_text_of_the_file_suggests_the_optional_operations() {
    for (file, source, expected) in [
        ("a.py", "\u{feff}def read(): pass\r\nasync def write(): db.delete()", "read write"),
        ("a.py", "def read(): pass\nwrite = cas = 1\nfrom b import cas", "read write cas"),
        ("a.py", "def read():\ndef write():\ndef replica_read():", "read write replica_read"),
        ("a.py", "from b import *\ndef read(): pass", "read write cas"),
        ("a.py", "", "read write cas"),
        ("a.py", "from b import (\n read,\n write,\n)\n# def cas():", "read write"),
        ("a.mjs", "const read = 1\nconst write = 2\n// function cas() {}", "read write"),
        ("a.mjs", "export const read = 1, write = 2\nexport { write }", "read write"),
        ("a.mjs", "function read(){}\nconst write=1\nexport { x as delete }", "read write delete"),
        ("a.mjs", "module.exports = {\n async read(){},\n write: db.cas() }", "read write"),
    ] {
        let plan = Project::new(source).plan(&format!("type: register\ncode: {file}"));
        let shell = plan.workload.shell.unwrap();
        let functions = Vec::from_iter(shell.operations().map(|it| &*it.1.text));
        assert_eq!(functions.join(" "), expected, "{source}");
    }
}

#[test]
fn the_module_decides_the_optional_functions_unless_operations_does() {
    let project = Project::new("def read(): pass\ndef write(): pass\ndef cas(): pass");
    let optional = |fields: &str| {
        let plan = project.plan(&format!("type: register\ncode: a.py\n{fields}"));
        plan.workload.shell.unwrap().optional_functions
    };
    assert_eq!(optional(""), ["cas", "delete", "replica_read"]);
    assert_eq!(optional("operations: { read: 1, write: 1 }"), ["replica_read"]);
}

#[test]
fn a_written_workload_has_only_the_operations_that_the_user_chose() {
    let project = Project::new("def read(): pass\ndef write(): pass");
    for (fields, is_chosen) in [("", false), ("operations: { read: 2, write: 1 }", true)] {
        let plan = project.plan(&format!("type: register\ncode: a.py\n{fields}"));
        let written = workload_yaml(&plan.workload, &"t.yaml".into(), &[], "");
        assert_eq!(written.contains("operations:"), is_chosen, "{written}");
    }
}

#[test]
fn the_settings_of_django_are_not_those_of_the_target() {
    for (source, is_read) in [
        ("level = server.settings['isolation']", true),
        ("from shop.settings import DEBUG\nsettings.configure()", false),
        ("os.environ['DJANGO_SETTINGS_MODULE'] = 'shop.settings'", false),
    ] {
        let project = Project::new(source);
        let plan = project.plan("type: counter\ncode: a.py");
        assert_eq!(plan.workload.shell.unwrap().reads_setting("isolation"), is_read, "{source}");
    }
}

#[test]
fn the_checks_of_the_client_can_stand_alone() {
    let project = Project::new("");
    for checks in ["[client-recovers]", "[client-crash-free, client-recovers]", "[]"] {
        let plan = project.plan(&format!("type: register\ncode: a.py\ncheck: {checks}"));
        assert_eq!(plan.workload.checks, []);
    }
    assert!(project.load("type: register\ncheck: [client-recovers]", false).is_err());
}

#[test]
fn a_built_in_client_does_not_shadow_a_file() {
    let project = Project::new("");
    let load = |file: &str| project.load(&format!("type: counter\ncode: {file}"), false);
    let is_built_in =
        |file: &str| load(file).unwrap().workload.code().unwrap().built_in().is_some();
    assert!(is_built_in("findings/redis-py.py"));
    fs::create_dir(project.0.path().join("findings")).unwrap();
    fs::write(project.0.path().join("findings/redis-py.py"), "").unwrap();
    let errors = load("findings/redis-py.py").unwrap_err().to_string();
    assert!(errors.contains("both a built-in client and your own file"), "{errors}");
    assert!(!is_built_in("./findings/redis-py.py"));
}

#[test]
fn nothing_that_was_written_is_ignored() {
    for (fields, error) in [
        ("type: ids\ncode: missing.py", "cannot read"),
        ("type: ids\ncode: a.rb", "not a Python, JavaScript or TypeScript file"),
        ("type: ids\ncode: a.py\nshell: { generate: a }", "both `shell` and `code`"),
        ("type: ids\ncode: a.py\nfunctions: [a]", "without a `type`"),
        ("type: ids\ncode: a.py\nenv: { HOST: a }", "sets `$HOST` itself"),
        ("type: ids\ncode: a.py\nenv: { a=b: c }", "invalid name"),
        ("type: ids\ncode: a.py\ncontrol: { code: missing.py }", "cannot read"),
        ("type: register\nenv: { A: b }", "`env` requires"),
        ("type: watch\ncode: a.py", "does not support `code`"),
        ("code: a.py", "requires a `type` or `invariants`"),
        ("code: a.py\ninvariants: [a]", "`functions`"),
        ("code: a.py\ninvariants: [a]\nfunctions: [b, b]", "listed twice"),
    ] {
        let errors = Project::new("").load(fields, false).expect_err(fields);
        assert!(errors.iter().count() == 1 && errors.to_string().contains(error), "{errors}");
    }
}

#[test]
fn a_control_changes_the_client() {
    let project = Project::new("");
    let client = |fields: &str, control| {
        let plan = project.load(&format!("type: counter\n{fields}"), control).unwrap();
        let shell = plan.workload.shell.unwrap();
        let code = shell.code.iter().map(|it| it.name());
        let commands = shell.all().map(|it| &*it.1.text).chain(code);
        let rest = shell.env.values().chain(plan.command.iter().map(|it| &it.program));
        Vec::from_iter(commands.chain(rest.map(String::as_str))).join(" ")
    };
    for (fields, usual, of_control) in [
        ("code: a.py\ncontrol: { code: b.py }", "a.py", "b.py"),
        ("code: a.py\nenv: { A: 1, B: 2 }\ncontrol: { env: { B: 3 } }", "a.py 1 2", "a.py 1 3"),
        ("shell: { add: a, read: b }\ncontrol: { shell: { read: c } }", "a b", "a c"),
        ("shell: { add: a, read: b }\ncontrol: { code: a.py }", "a b", "a.py"),
        ("code: a.py\ncommand: x\ncontrol: { command: y }", "a.py x", "a.py y"),
    ] {
        assert_eq!([client(fields, false), client(fields, true)], [usual, of_control]);
    }
}

#[test]
fn a_library_may_retry_by_itself() {
    let fields = "type: ids\ncode: a.py\n\
        phases: [healthy: 1s, { link: { to: clients, lost-responses: 9% }, for: 1s }, healthy: 1s]";
    assert_eq!(limit_warnings(&Project::new("").plan(fields)).concat(), "");
}

#[test]
fn the_target_of_redis_py_requires_a_client() {
    let load = |workload: &str| {
        let target = "findings/redis-py".into();
        let request = RunRequest { workload: workload.into(), target, ..RunRequest::default() };
        with_registry(|it| Ok(load_spec(&request, it))).unwrap()
    };
    let plan = load("findings/redis-py-retries").unwrap();
    assert!(plan.workload.code().unwrap().built_in().unwrap().contains("from redis import"));
    let errors = load("single").unwrap_err().to_string();
    assert!(errors.contains("`code"), "{errors}");
}
