//! The commands on a page of the manual.

/// Each `$ command` of the page, with the first word of the output shown under it.
pub fn commands(page: &'static str) -> Vec<(&'static str, Option<&'static str>)> {
    let lines: Vec<&str> = page.lines().collect();
    let command = |pair: &[&'static str]| {
        let output = Some(pair[1]).filter(|line| !line.starts_with(['$', '`']));
        Some((pair[0].strip_prefix("$ ")?, output.and_then(|line| line.split(' ').next())))
    };
    lines.windows(2).filter_map(command).collect()
}
