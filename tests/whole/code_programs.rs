//! The loops that `init go` and `init java` write, with clients whose store is the files in `$SHARED`.

use std::process::Command;

use splitbrain_targets::tools;

use crate::scene::{Scene, text};
use crate::shared::tier;
use crate::shell::{expect, workload};
use crate::support::splitbrain;

struct Language {
    compiler: &'static str,
    /// The client and the loop, each with its name.
    files: [(&'static str, &'static str); 2],
    /// The workload's fields that compile and start them.
    fields: &'static str,
}

const GO: Language = Language {
    compiler: "go",
    files: [
        ("client.go", GO_CLIENT),
        ("splitbrain.go", include_str!("../../src/cli/commands/init/templates/splitbrain.go")),
    ],
    fields: include_str!("../../src/cli/commands/init/templates/go.yaml"),
};

const GO_CLIENT: &str = r#"package main
import ("context"; "errors"; "fmt"; "os"; "strings")
type Client struct{}
type Seat struct{ number int }
func path(name string) string { return os.Getenv("SHARED") + "/data-" + name }
func main() { fmt.Println("INFO starting"); Serve(Client{}) }
func (Client) Add(_ context.Context, key string, amount int, ids IDs) error {
    fmt.Print("no line break")
    file, err := os.OpenFile(path(key), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
    if err != nil || ids.Request == 0 { return errors.New("cannot add") }
    defer file.Close()
    _, err = file.WriteString(strings.Repeat(os.Getenv("MARKS"), amount))
    return err
}
func (Client) Read(key string) int { marks, _ := os.ReadFile(path(key)); return len(marks) }
func (Client) Claim(key, name string) int { return 0 }
func (Client) Book(row string, seat int) bool { return os.WriteFile(path(row), nil, 0o600) == nil && seat > 0 }
func (Client) BookedSeats() (seats []Seat) {
    if _, err := os.Stat(path("front")); err == nil { seats = append(seats, Seat{4711}) }
    return seats
}
"#;

const JAVA: Language = Language {
    compiler: "javac",
    files: [
        ("Client.java", JAVA_CLIENT),
        ("Splitbrain.java", include_str!("../../src/cli/commands/init/templates/Splitbrain.java")),
    ],
    fields: include_str!("../../src/cli/commands/init/templates/java.yaml"),
};

const JAVA_CLIENT: &str = r#"import java.io.*; import java.util.*; import java.util.concurrent.*;
public class Client {
  record Seat(int number) {}
  static final Map<Long, Thread> threads = new ConcurrentHashMap<>();
  static File path(String name) { return new File(System.getenv("SHARED"), "data-" + name); }
  public static void main(String[] arguments) throws Exception {
    System.out.println("INFO starting");
    Splitbrain.serve(new Client());
  }
  public void add(String key, int amount, Splitbrain.Ids ids) throws Exception {
    System.out.print("no line break");
    if (threads.computeIfAbsent(ids.client(), it -> Thread.currentThread()) != Thread.currentThread()) System.exit(3);
    try (var file = new FileWriter(path(key), true)) { file.write(System.getenv("MARKS").repeat(amount)); }
  }
  public Future<Long> read(String key) { return CompletableFuture.completedFuture(path(key).length()); }
  public long read(String key, java.time.Duration timeout) { return -1; }
  public long add(String key) { return -1; }
  public int claim(String key, String name) { return 0; }
  public boolean book(String row, long seat) throws Exception { return path(row).createNewFile() || seat > 0; }
  public List<Seat> bookedSeats() { return path("front").exists() ? List.of(new Seat(4711)) : List.of(); }
}
"#;

fn verify(language: &Language) {
    if tools::find(language.compiler).is_none() {
        return tier::skip(&format!("{} is not installed", language.compiler));
    }
    let scene = Scene::new();
    for (name, source) in language.files {
        scene.file(name, source);
    }
    let file = |fields: &str| workload(&scene, &format!("{}\n{fields}", language.fields));

    let counter = file("type: counter\nenv: { MARKS: ++ }\ncontrol: { env: { MARKS: + } }");
    expect(&scene, &[&counter], 1, &["counted twice"]);
    let run = expect(&scene, &[&counter, "--control"], 0, &[]).run();
    let log = text(&run.join("driver/code/n1.log"));
    assert!(log.contains("INFO starting") && log.contains("no line break"), "{log}");

    let seats = "functions: { book: { parameters: { row: [front], seat: 1..9 } } }\n\
        invariants: [booked_seats]";
    expect(&scene, &[&file(seats)], 1, &["booked_seats", "4711"]);
    expect(&scene, &[&file("type: names")], 255, &["`claim`", "ambiguous result `0`"]);
}

#[test]
#[ignore = "long: make test-all"]
fn the_methods_of_a_go_client_get_true_verdicts() {
    verify(&GO);
}

#[test]
#[ignore = "long: make test-all"]
fn the_methods_of_a_java_client_get_true_verdicts() {
    verify(&JAVA);
}

#[test]
fn the_files_of_init_go_leave_the_users_own_program_buildable() {
    if tools::find("go").is_none() {
        return tier::skip("go is not installed");
    }
    let scene = Scene::new();
    scene.file("go.mod", "module shop\n\ngo 1.18\n");
    scene.file("main.go", "package main\n\nfunc main() {}\n");
    assert!(
        splitbrain()
            .args(["init", "go"])
            .current_dir(scene.path())
            .output()
            .unwrap()
            .status
            .success()
    );
    let listed =
        Command::new("go").args(["list", "-f", "{{.GoFiles}}"]).current_dir(scene.path()).output();
    assert_eq!(String::from_utf8(listed.unwrap().stdout).unwrap(), "[main.go]\n");
}
