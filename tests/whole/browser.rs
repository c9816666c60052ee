//! The report of a real run in a real browser: nothing goes wrong, nothing is loaded, the charts
//! are drawn, and the keys work.
//!
//! Chromium runs without a window. A copy of the page gets a script at its end that presses a key
//! and writes into the document what a reader would see; the document is then printed.

mod history;
mod story;
mod variants;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use splitbrain_targets::tools;
use tempfile::TempDir;

use crate::support::{run, splitbrain};

/// Stale reads on the cut side, in a few seconds.
const WORKLOAD: &str = "\
type: register
operations: { read: 1, write: 1 }
keys: 5
clients: 3
rate: 50/s
timeout: 1s
phases:
  - healthy: 1s
  - partition: { isolate: n3 }
    for: 4s
  - healthy: 1s
  - settle: 2s
check: [linearizable, convergent]
";

/// Presses `n`, then counts the colours of each chart, and says whether values can be read while the
/// charts are looked at, and who gets the arrow keys.
const LOOK: &str = r##"<script>
addEventListener("load", () => setTimeout(() => {
  dispatchEvent(new Event("resize"));
  document.dispatchEvent(new KeyboardEvent("keydown", { key: "n", bubbles: true }));
  setTimeout(() => {
    for (const canvas of document.querySelectorAll("#hero canvas")) {
      const { width, height } = canvas;
      const pixels = canvas.getContext("2d").getImageData(0, 0, width, height).data;
      const colours = new Set();
      for (let i = 0; i < pixels.length; i += 4) {
        if (pixels[i + 3] > 0) colours.add(pixels.slice(i, i + 4).join());
      }
      const seen = document.createElement("output");
      seen.textContent = "chart " + canvas.closest("#hero [id]").id + ": " + colours.size + " colours;";
      document.body.append(seen);
    }
    const hero = document.getElementById("hero");
    if (hero) {
      const presses = (element) => {
        element.focus();
        const key = { key: "ArrowRight", bubbles: true, cancelable: true };
        return !element.dispatchEvent(new KeyboardEvent("keydown", key));
      };
      const readout = document.getElementById("readout");
      const wasHidden = readout.hidden;
      const lane = document.getElementById("nodes-over");
      lane.scrollIntoView({ block: "end" });
      const nodes = lane.getBoundingClientRect();
      const pointer = { clientX: nodes.left + 200, clientY: nodes.top + 5, bubbles: true };
      for (const type of ["mouseenter", "mousemove"]) lane.dispatchEvent(new MouseEvent(type, pointer));
      const { top, bottom } = readout.getBoundingClientRect();
      const marks = [...document.querySelectorAll(".violation-marks a")]
        .map((mark) => mark.getBoundingClientRect()).sort((a, b) => a.left - b.left);
      document.body.append(
        "readout hidden at first: " + wasHidden + ", " +
        "in view: " + (!readout.hidden && top >= 0 && bottom <= innerHeight) + ", " +
        "covers the nodes: " + (top < nodes.bottom && bottom > nodes.top) + "; " +
        "markers overlap: " + marks.some((mark, i) => i > 0 && mark.left < marks[i - 1].right - 1) + "; " +
        "arrows are for the timeline: " + presses(hero) + ", " +
        "in a table: " + presses(document.querySelector(".scroll")) + "; ");
    }
    const loads = performance.getEntriesByType("resource").map((load) => load.name);
    document.body.append("loads: " + (loads.join(" ") || "none"));
  }, 300);
}, 300));
</script></body>"##;

/// What the browser made of a page.
struct Seen {
    /// The document as it was at the end.
    document: String,
    /// What the page wrote to the console. Errors are there too, and so is everything that the
    /// page's own policy (`default-src 'none'`) refused to load.
    console: Vec<String>,
}

/// Chromium without a window or any traffic of its own.
pub const HEADLESS: [&str; 12] = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-extensions",
    "--disable-default-apps",
    "--window-size=1280,720",
    // Chromium would still check for updates.
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
];

const SNAP: &str = "/snap/bin/chromium";

/// The browser. A snap's directory is not always on PATH.
pub fn chromium() -> PathBuf {
    tools::find("chromium").or_else(|| tools::find(SNAP)).expect("this test needs Chromium")
}

/// A temporary directory that Chromium can access. A snap has a private /tmp.
pub fn browser_directory() -> TempDir {
    if !Path::new(SNAP).exists() {
        return tempfile::tempdir().unwrap();
    }
    let shared = PathBuf::from(std::env::var_os("HOME").unwrap()).join("snap/chromium/common");
    fs::create_dir_all(&shared).unwrap();
    tempfile::tempdir_in(shared).unwrap()
}

/// Opens a copy of a page, and closes it again when its scripts have nothing more to do.
fn open(page: &Path) -> Seen {
    let folder = browser_directory();
    let page = write(folder.path(), "page.html", &fs::read_to_string(page).unwrap());
    let output = Command::new(chromium())
        .args(HEADLESS)
        .args(["--enable-logging=stderr", "--v=0", "--virtual-time-budget=5000", "--dump-dom"])
        .arg(format!("--user-data-dir={}", folder.path().join("profile").display()))
        .arg(format!("file://{}", page.display()))
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "chromium ended with {}\n{said}", output.status);
    let console = said.lines().filter(|line| line.contains(":CONSOLE"));
    Seen {
        document: String::from_utf8_lossy(&output.stdout).into_owned(),
        console: console.map(str::to_string).collect(),
    }
}

fn write(folder: &Path, name: &str, page: &str) -> PathBuf {
    let path = folder.join(name);
    fs::write(&path, page).unwrap();
    path
}

const POLICY: &str = "content=\"default-src 'none'";

#[test]
fn the_report_of_a_run_works_in_a_browser_and_loads_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let workload = write(folder.path(), "short.yaml", WORKLOAD);
    let set = ["--set", "mode=majority-local-reads"];
    let run = run(folder.path(), workload.to_str().unwrap(), "reference", &set);
    assert_eq!(run.exit, 1, "{}", run.story());
    let report = fs::read_to_string(run.folder.join("report.html")).unwrap();
    let watched = write(folder.path(), "watched.html", &report.replace("</body>", LOOK));

    let seen = open(&watched);
    assert_eq!(seen.console, Vec::<String>::new());
    assert!(seen.document.contains(POLICY) && seen.document.contains("loads: none"));
    for chart in ["violations", "nodes", "leaders", "links", "reads", "writes", "rate"] {
        let colours = seen.document.split(&format!("chart {chart}: ")).nth(1);
        let colours = colours.and_then(|rest| rest.split_once(' ')?.0.parse::<usize>().ok());
        assert!(colours.is_some_and(|colours| colours > 3), "{chart} has {colours:?} colours");
    }
    for text in [
        "<b>healthy</b>",
        ">FAIL</span> <h1>short on reference (mode=majority-local-reads): ",
        ">isolate n3 <small>· n1 n2",
        "Counterexample for ",
        "chart marks: ",
        "readout hidden at first: true, in view: true, covers the nodes: false;",
        "markers overlap: false;",
        "arrows are for the timeline: true, in a table: false;",
    ] {
        assert!(seen.document.contains(text), "{text} is missing in\n{}", seen.document);
    }

    assert!(run.story().contains("; served: n1:"), "no status in\n{}", run.story());
    story::step_through(&report);
    variants::inspect(&report);
    the_run_is_listed_and_opened(folder.path(), &run.folder);
}

fn the_run_is_listed_and_opened(results: &Path, run: &Path) {
    let in_results = |arguments: &[&str]| {
        let mut command = splitbrain();
        command.args(arguments).arg("--results").arg(results);
        command.env("BROWSER", format!("cp -t {}", results.display())).output().unwrap()
    };
    let listed = in_results(&["list", "runs", "--json"]);
    let listed: serde_json::Value = serde_json::from_slice(&listed.stdout).unwrap();
    assert_eq!(listed.as_array().map(Vec::len), Some(1), "{listed:#}");
    assert_eq!(listed[0]["status"], "fail");
    assert_eq!(listed[0]["directory"], *run.to_string_lossy());
    let index = fs::read_to_string(results.join("index.html")).unwrap();
    let link = run.strip_prefix(results).unwrap().join("report.html");
    assert!(index.contains(&format!("href=\"{}\"", link.display())), "{index}");

    assert_eq!(in_results(&["report", "latest", "--open"]).status.code(), Some(1));
    crate::scene::eventually("the browser's copy", || results.join("report.html").is_file());
}

#[test]
#[ignore = "long: make test-all"]
fn the_page_of_the_demo_works_in_a_browser_and_loads_nothing() {
    let results = tempfile::tempdir().unwrap();
    let demo = splitbrain()
        .args(["demo", "--mode", "single", "--results"])
        .arg(results.path())
        .output()
        .unwrap();
    assert_eq!(demo.status.code(), Some(0), "{}", String::from_utf8_lossy(&demo.stderr));
    let seen = open(&results.path().join("demo.html"));
    assert_eq!(seen.console, Vec::<String>::new());
    assert!(seen.document.contains(POLICY));
    assert!(seen.document.contains("1 of 1 came out as expected"), "{}", seen.document);
}

/// What the tests above rely on.
#[test]
fn an_error_or_a_load_in_a_page_would_be_noticed() {
    let folder = tempfile::tempdir().unwrap();
    let broken = "<!doctype html><body><script>nobody.home()</script></body>";
    let seen = open(&write(folder.path(), "broken.html", broken));
    assert!(seen.console.iter().any(|line| line.contains("ReferenceError")), "{:?}", seen.console);
    let image = "<body><img src='http://127.0.0.1:9/picture.png'>";
    let policy = format!("<meta http-equiv='Content-Security-Policy' {POLICY}\">");
    let seen = open(&write(folder.path(), "refused.html", &format!("{policy}{image}")));
    assert!(seen.console.iter().any(|line| line.contains("picture.png")), "{:?}", seen.console);
    let page = format!("{image}{LOOK}");
    let seen = open(&write(folder.path(), "loading.html", &page));
    let loads = "loads: http://127.0.0.1:9/picture.png";
    assert!(seen.document.contains(loads), "{}", seen.document);
}
