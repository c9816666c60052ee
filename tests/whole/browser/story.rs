//! Steps through "How it happened", on the report of stale reads at an isolated n3.

use super::{browser_directory, write};
use crate::scene::eventually;
use crate::web::tab::Tab;

const NEXT_FRAMES: &str = "new Promise((done) => {
    requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(done, 200)));
    setTimeout(done, 2000);
})";

pub fn step_through(report: &str) {
    let directory = browser_directory();
    let address = format!("file://{}", write(directory.path(), "report.html", report).display());
    let mut tab = Tab::open(&address);
    tab.resize(1280, 800);
    tab.wait_for("#story-position", "Step ");
    the_first_screen_shows_the_violation(&mut tab);
    a_step_moves_the_picture_and_the_timeline(&mut tab);
    links_open_folded_sections(&mut tab, &address);
    tab.resize(360, 800);
    eventually("a page as narrow as its window", || {
        tab.evaluate("document.documentElement.scrollWidth <= 360") == true
    });
    assert!(tab.errors.is_empty(), "{:?}", tab.errors);
}

fn bottom(tab: &mut Tab, selector: &str) -> f64 {
    let edge = format!("document.querySelector({selector:?}).getBoundingClientRect().bottom");
    tab.evaluate(&edge).as_f64().unwrap()
}

fn the_first_screen_shows_the_violation(tab: &mut Tab) {
    let edges =
        ["#story", "#why", "#marks .u-axis", "#violations", "body"].map(|it| bottom(tab, it));
    assert!(edges.is_sorted() && edges[0] <= 800.0 && edges[4] <= 2_500.0, "{edges:?}");
    assert!((3..=6).contains(&tab.count("#story label")));
    assert_eq!(tab.count("svg.witness, #history-diagram"), 1);
    assert_eq!([tab.count("table.steps"), tab.count(".requests table.steps")], [1, 1]);
}

fn a_step_moves_the_picture_and_the_timeline(tab: &mut Tab) {
    let whole_run = tab.evaluate("view");
    tab.click("#story label[data-kind=fault]", "n3");
    assert_eq!(tab.count("[data-group='n1 n2'], [data-group=n3], .link.blocked"), 3);
    assert_eq!(tab.count(".link:not(.blocked), .node.alarm"), 0);
    let at_the_fault = tab.evaluate("view");
    assert_ne!(at_the_fault, whole_run);

    tab.click("#story label[data-kind=violation]", "n3");
    assert_eq!(tab.count(".node.alarm[data-node=n3]"), 1);
    assert_ne!(tab.text("[data-node=n3] .flag text"), tab.text("[data-node=n1] .flag text"));
    assert_ne!(tab.evaluate("view"), at_the_fault);

    tab.click("#story label", "");
    for number in 1..=tab.count("#story label") {
        let time = tab.text(&format!("#story label:nth-child({number}) time"));
        tab.wait_for("#story-position", &format!("Step {number}, at {time}"));
        tab.wait_for("#step-lane .current", &number.to_string());
        let seconds: f64 = time.trim_end_matches(" s").parse().unwrap();
        assert!((tab.evaluate("highlighted[0]").as_f64().unwrap() - seconds).abs() < 0.1);
        tab.press("ArrowDown", 40);
    }

    tab.click("#controls button", "reset");
    tab.click("#step-lane .step-number", "2");
    tab.wait_for("#story-position", "Step 2,");
}

fn links_open_folded_sections(tab: &mut Tab, address: &str) {
    for _ in 0..2 {
        assert_eq!(tab.count("#consistency"), 0);
        tab.click("nav a", "Consistency");
        tab.wait_for("#consistency", "Weakest model violated");
        // Chromium opens the section before the page's `hashchange` handler opens it and scrolls.
        tab.evaluate(NEXT_FRAMES);
        tab.click("summary", "Consistency");
        eventually("a folded section", || tab.count("#consistency") == 0);
    }
    tab.click("#why a", "Show in the history");
    tab.wait_for("#history-details", "Stale read at n3");
    Tab::open(&format!("{address}#again")).wait_for("#again", "splitbrain run");
}
