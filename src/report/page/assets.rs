//! The style sheets and scripts that are built into a page.

/// In addition to the style of every page.
pub const STYLE: &str = concat!(
    include_str!("../vendor/uPlot.min.css"),
    include_str!("../logs.css"),
    include_str!("page.css"),
);

const TIMELINE: [&str; 3] = [
    include_str!("../vendor/uPlot.iife.min.js"),
    include_str!("../lanes.js"),
    include_str!("../report.js"),
];

/// Each after those that it imports.
const MODULES: [&str; 11] = [
    include_str!("js/dom.js"),
    include_str!("js/data.js"),
    include_str!("js/format.js"),
    include_str!("js/view.js"),
    include_str!("js/layout.js"),
    include_str!("js/diagram.js"),
    include_str!("js/minimap.js"),
    include_str!("js/details.js"),
    include_str!("js/browser.js"),
    include_str!("js/lane.js"),
    include_str!("js/main.js"),
];

pub fn timeline_scripts() -> String {
    TIMELINE.map(|script| format!("<script>{script}</script>\n")).concat()
}

/// The modules as one, since a single file cannot import. Each `import` must be one line, and top-level
/// names must differ between modules.
pub fn modules() -> String {
    let lines = MODULES.iter().flat_map(|module| module.lines());
    let code = lines.filter(|line| !line.starts_with("import "));
    let code: Vec<&str> = code.map(|line| line.strip_prefix("export ").unwrap_or(line)).collect();
    format!("<script type=\"module\">\n{}\n</script>\n", code.join("\n"))
}
