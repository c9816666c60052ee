//! Warnings about a target file that is valid, but unlikely to do what its author meant.
//!
//! They depend only on the file, so a fault that changes a setting does not change them.

use splitbrain_support::document::{Entry, Kind, Node};

/// Regular expression syntax that is rare in the text of a log.
const REGEX_SYNTAX: [&str; 8] = ["|", ".*", ".+", "\\d", "\\s", "\\w", "\\[", "(?i)"];
/// The fields whose text has placeholders.
const TEMPLATES: [&str; 8] =
    ["start", "flags", "setup", "after-start", "prepare", "beside", "files", "environment"];
/// `${index}` and `${nodes}` are omitted: they select a positional parameter.
const NOT_NUMBERS: [&str; 5] = ["ip", "node", "data", "first-ip", "shared"];

/// The warnings for the top level of a file, its `when` entries and its services.
pub fn of_file(root: &Node) -> Vec<String> {
    let mut warnings = Vec::new();
    let nested = ["when", "services"].into_iter().filter_map(|name| root.entry(name));
    for layer in [root].into_iter().chain(nested.flat_map(|entry| children(&entry.value))) {
        entries(layer).iter().for_each(|field| check_field(field, &mut warnings));
    }
    if let Some(http) = root.entry("http").or(root.entry("grpc")) {
        check_requests(http, &mut warnings);
        let operations = root.entry("operations").map(|it| texts(&it.value)).unwrap_or_default();
        let has = |request: &str| http.value.entry(request).is_some();
        let inherits = root.entry("extends").is_some();
        for name in ["cas", "delete"] {
            if operations.contains(&name) && has("write") && !has(name) && !inherits {
                warnings.push(format!(
                    "`operations` has `{name}`, but `{}` has no `{name}` request",
                    http.key
                ));
            }
        }
    }
    warnings
}

fn check_field(Entry { key, value, .. }: &Entry, warnings: &mut Vec<String>) {
    let text_of = |name: &str| value.entry(name).and_then(|entry| entry.value.as_text());
    match key.as_str() {
        "errors" => {
            for pattern in texts(value) {
                if let Some(syntax) = REGEX_SYNTAX.iter().find(|it| pattern.contains(**it)) {
                    warnings.push(format!(
                        "the `errors` pattern `{pattern}` is not a regular expression, so \
                         `{syntax}` does not work as in one. Use one pattern per alternative; \
                         after a leading `^`, `**` skips any text"
                    ));
                }
            }
        }
        "environment" => {
            for Entry { key: name, value, .. } in entries(value) {
                let text = value.as_text().unwrap_or_default().replace("${{", "$");
                let mut variables = [name.as_str(), "PATH", "HOME", "PWD"].into_iter();
                if let Some(variable) = variables.find(|it| text.contains(&format!("${it}"))) {
                    warnings.push(format!(
                        "`${variable}` is not expanded in `environment`. Use `export {name}=...` \
                         in the commands, or set it before running splitbrain"
                    ));
                }
            }
        }
        "start" if value.as_text().is_some_and(|text| text.trim_end().ends_with(" &")) => {
            let warning = "`start` ends with `&`, so its shell exits, which counts as a crash. \
                           Run the server in the foreground";
            warnings.push(warning.into());
        }
        "ready" => {
            // Another placeholder may supply the scheme.
            let lacks_scheme = |url: &str| {
                !url.contains("://") && (url.starts_with("{ip}") || !url.starts_with(['{', '/']))
            };
            if text_of("http").is_some_and(lacks_scheme) {
                warnings.push("`ready.http` has no scheme. Start it with `http://`".into());
            }
        }
        "primary" => {
            let is_constant = |name| text_of(name).is_some_and(|text| !text.contains('{'));
            if is_constant("command") && is_constant("contains") {
                let warning = "`primary.command` runs on this host and has no placeholder, so its \
                               result is the same for every node. Use `{ip}`";
                warnings.push(warning.into());
            }
        }
        _ => {}
    }
    if TEMPLATES.contains(&key.as_str()) {
        let text = texts(value).join("\n");
        for name in NOT_NUMBERS {
            let placeholder = format!("{{{name}}}");
            let doubled = format!("{{{placeholder}}}");
            if text.contains(&format!("${placeholder}")) {
                warnings.push(format!(
                    "`${placeholder}` in `{key}` keeps its `$` before the value. Use `{placeholder}`"
                ));
            }
            if text.match_indices(&doubled).any(|(at, _)| !text[..at].ends_with(['$', '{'])) {
                warnings.push(format!(
                    "`{doubled}` in `{key}` is literal text. Use `{placeholder}` for the value"
                ));
            }
        }
    }
}

/// Checks the entry and all maps inside it.
fn check_requests(Entry { key, value, .. }: &Entry, warnings: &mut Vec<String>) {
    if ["body", "headers"].contains(&key.as_str()) {
        return;
    }
    let text_of = |name: &str| value.entry(name).and_then(|entry| entry.value.as_text());
    let authority =
        text_of("url").and_then(|url| url.split_once("://")?.1.split(['/', '?']).next());
    if authority
        .is_some_and(|it| it.rsplit_once(':').is_some_and(|(_, port)| port.contains("{key")))
    {
        warnings
            .push(format!("the `url` of `{key}` has `{{key}}` in its port. Add a `/` before it"));
    }
    if let Some(fail) = value.entry("fail") {
        let matches = |status| matches_status(&fail.value, status) == Some(true);
        if matches(200) {
            warnings.push(format!(
                "`fail` of `{key}` matches status 200 and takes precedence over `ok`"
            ));
        }
        let statuses = fail.value.one_or_many().iter().filter_map(|it| it.as_text());
        let mut timeouts = statuses.filter(|it| ["DEADLINE_EXCEEDED", "CANCELLED"].contains(it));
        if let Some(status) = timeouts.next().or(matches(504).then_some("504"))
            && !key.contains("read")
            && text_of("method") != Some("GET")
        {
            warnings.push(format!(
                "`fail` of `{key}` matches status {status}, after which a write may have been applied. \
                 This causes false violations. List only responses that guarantee no effect"
            ));
        }
    }
    let is_delimited =
        |it: &&str| it.starts_with("/^") || it.starts_with('/') && it.ends_with("/i");
    if key == "matches"
        && let Some(pattern) = texts(value).into_iter().find(is_delimited)
    {
        warnings.push(format!(
            "the slashes in `matches: {pattern}` are literal. Remove them, and use `(?i)` to ignore case"
        ));
    }
    value.one_or_many().iter().flat_map(entries).for_each(|entry| check_requests(entry, warnings));
}

/// Whether an HTTP condition matches a response with this status. `None` if that depends on the body.
fn matches_status(condition: &Node, status: u64) -> Option<bool> {
    match &condition.kind {
        Kind::Number(number) => Some(number.as_u64()? == status),
        Kind::Text(text) => {
            let (low, high) = text.split_once('-').unwrap_or((text.as_str(), text.as_str()));
            let [low, high] = [low, high].map(|bound| bound.trim().parse::<u64>().ok());
            Some((low?..=high?).contains(&status))
        }
        Kind::List(items) => {
            let results: Vec<_> = items.iter().map(|it| matches_status(it, status)).collect();
            let any = results.contains(&Some(true));
            (any || !results.contains(&None)).then_some(any)
        }
        Kind::Map(fields) => fields.iter().try_fold(true, |all, field| match field.key.as_str() {
            "status" => Some(all && matches_status(&field.value, status)?),
            "not" => Some(all && !matches_status(&field.value, status)?),
            _ => None,
        }),
        _ => None,
    }
}

fn entries(node: &Node) -> &[Entry] {
    match &node.kind {
        Kind::Map(entries) => entries,
        _ => &[],
    }
}

/// The items of a list, or the values of a map.
fn children(node: &Node) -> Vec<&Node> {
    match &node.kind {
        Kind::List(items) => items.iter().collect(),
        _ => entries(node).iter().map(|entry| &entry.value).collect(),
    }
}

/// All strings in a value, at any depth.
fn texts(node: &Node) -> Vec<&str> {
    node.as_text().into_iter().chain(children(node).into_iter().flat_map(texts)).collect()
}

/// Whether a value has the setting as a placeholder, a key or a string, at any depth.
pub fn mentions(node: &Node, setting: &str) -> bool {
    let is_used = |text: &str| {
        text == setting
            || ['}', '|', ' '].iter().any(|end| text.contains(&format!("{{{setting}{end}")))
    };
    node.as_text().is_some_and(is_used)
        || node.entry(setting).is_some()
        || children(node).into_iter().any(|child| mentions(child, setting))
}

#[cfg(test)]
mod tests {
    use splitbrain_support::document;
    use splitbrain_support::document::source::Source;

    use super::*;

    fn warnings(text: &str) -> Vec<String> {
        of_file(&document::parse(&Source::new("t.yaml", text)).expect(text))
    }

    #[test]
    fn likely_mistakes_get_one_warning() {
        for (text, expected) in [
            ("errors: ['panic|FATAL']", "not a regular expression"),
            ("when: [{ errors: ['^.*FATAL'] }]", "`.*`"),
            ("services: { a: { errors: 'code \\d' } }", "`\\d`"),
            ("http: { write: { fail: 500-599 } }", "status 504"),
            ("http: { cas: { fail: [409, { not: { status: 200 } }] } }", "status 504"),
            ("http: { write: { fail: 200 } }", "status 200"),
            ("http: { read: { url: 'http://{ip}:80{key}' } }", "in its port"),
            ("http: { read: { ok: [{ matches: '/^OK$/i' }] } }", "slashes"),
            ("operations: [cas]\nhttp: { write: {} }", "no `cas` request"),
            ("environment: { PATH: '/opt/bin:$PATH' }", "`$PATH` is not expanded"),
            ("environment: { A: '${{HOME}}/a' }", "`$HOME` is not expanded"),
            ("start: store ${ip}", "`${ip}` in `start`"),
            ("files: { a: 'bind {{ip}}' }", "`{{ip}}` in `files`"),
            ("start: store &", "foreground"),
            ("ready: { http: '{ip}:80/health' }", "no scheme"),
            ("primary: { command: ctl role, contains: master }", "same for every node"),
        ] {
            let warnings = warnings(text);
            assert!(warnings.len() == 1 && warnings[0].contains(expected), "{text}: {warnings:?}");
        }
    }

    #[test]
    fn correct_files_get_none() {
        let own = [
            "errors: ['^*] PANIC: ', '^a**b']",
            "http: { read: { fail: 500-599 }, write: { fail: [400-499, 503] } }",
            "http: { write: { fail: { status: 200, not: { contains: ok } } } }",
            "http: { write: { fail: { status: 504, contains: rejected }, body: { fail: 200 } } }",
            "start: 'a & b ${{ip}} {{{ip}}} ${index}'",
            "primary: { command: ctl leader }",
        ];
        let built_in = splitbrain_spec::built_in::TARGETS.iter().map(|(_, text)| *text);
        for text in own.into_iter().chain(built_in) {
            assert_eq!(warnings(text), [""; 0], "{text}");
        }
    }
}
