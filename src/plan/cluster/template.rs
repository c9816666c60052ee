//! Placeholders in a recipe's commands, files and probes: `{ip}`, `{NAME}`, and [literal braces](braces).

#[cfg(test)]
mod properties;
mod quoting;

use std::collections::BTreeMap;
use std::ops::Range;

use splitbrain_support::document::Node;
use splitbrain_support::names::instead_of;
use splitbrain_targets::braces::{self, Ambiguity};

use crate::yaml::fields::Reader;

/// Placeholders of one node that are known before the run.
const OF_A_NODE: [&str; 4] = ["node", "index", "ip", SECOND_IP];
/// A further address, which nodes have if the recipe mentions it.
pub const SECOND_IP: &str = "ip2";
/// The node's data folder; the run fills it in.
pub const DATA: &str = "data";
/// The splitbrain binary; the run fills it in.
const SELF: &str = "self";
/// The folder of what splitbrain has installed; the run fills it in.
const TOOLS: &str = "tools";
/// The directory of the target file. Not reserved: a setting or list of this name takes precedence.
pub const TARGET_DIR: &str = "target-dir";

/// The address of the node at which a command about another one is run; the run fills it in.
const AT: &str = "at";

/// The client port of a node of an existing cluster; the run fills it in.
const PORT: &str = "port";

// Derived placeholders are not reserved: a setting or list of the same name takes precedence.
pub const NODES: &str = "nodes";
pub const MAJORITY: &str = "majority";
pub const MINORITY: &str = "minority";
pub const FOLLOWERS: &str = "followers";
pub const FIRST_IP: &str = "first-ip";
pub const FIRST_NODE: &str = "first-node";
pub const SHARED: &str = "shared";
/// The addresses of all nodes, separated by spaces.
pub const IPS: &str = "ips";
/// `IP:PORT` of one node, as in the `http` section.
pub const ADDRESS: &str = "address";
/// The field `flags`, each after a space.
pub const FLAGS: &str = "flags";
/// The output of `members.add`.
pub const ADDED: &str = "added";
/// The derived placeholders that are the same on all nodes.
const OF_A_CLUSTER: [&str; 8] =
    [NODES, MAJORITY, MINORITY, FOLLOWERS, FIRST_IP, FIRST_NODE, SHARED, IPS];

/// The values of the placeholders that are known before the run.
#[derive(Debug, Clone, Default)]
pub struct Values {
    /// Settings, lists, and the node's name, number and addresses.
    pub named: BTreeMap<String, String>,
    /// Separate, so that a user's setting of the same name does not change an inherited command.
    pub derived: BTreeMap<&'static str, String>,
}

/// Whether a setting or a list cannot have that name.
pub fn is_reserved(name: &str) -> bool {
    OF_A_NODE.contains(&name) || [DATA, SELF, TOOLS].contains(&name)
}

/// Which placeholders a template may use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scope {
    /// A command, file or probe of one node: all of them.
    Node,
    /// A command about one node that is run at another one: also the address of that.
    OtherNode,
    /// The item of a list for one node.
    Item,
    /// The image, user and mounts of a node, which exist before its `{data}`.
    Piece,
    /// What is run once for the whole cluster: `{tools}`, `{self}`, `{target-dir}`, settings and lists.
    Cluster,
    /// The first start of a new member: also the output of `members.add`.
    NewMember,
    /// A command about a node of an existing cluster.
    Attached,
}

impl Scope {
    fn built_in(self) -> Vec<&'static str> {
        let node = OF_A_NODE.to_vec();
        match self {
            Scope::Node | Scope::NewMember | Scope::Item => {
                [node, vec![DATA, TOOLS, SELF, TARGET_DIR]].concat()
            }
            Scope::OtherNode => [node, vec![DATA, TOOLS, SELF, TARGET_DIR, AT]].concat(),
            Scope::Piece => [node, vec![TOOLS, SELF, TARGET_DIR]].concat(),
            Scope::Cluster => vec![TOOLS, SELF, TARGET_DIR],
            Scope::Attached => vec!["node", "index", "ip", PORT],
        }
    }

    fn derived(self) -> Vec<&'static str> {
        let own: &[&'static str] = match self {
            Scope::Attached => return Vec::new(),
            Scope::Piece | Scope::Cluster => &[],
            Scope::Item | Scope::OtherNode => &[ADDRESS],
            Scope::Node => &[ADDRESS, FLAGS],
            Scope::NewMember => &[ADDRESS, FLAGS, ADDED],
        };
        [&OF_A_CLUSTER[..], own].concat()
    }
}

#[derive(Debug, Clone, PartialEq)]
enum Piece {
    Text(String),
    Placeholder(String),
    Derived(&'static str),
}

/// A text whose placeholders are all known.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Template(Vec<Piece>);

impl Template {
    /// Takes a text apart. `names` are the settings and lists that it may use.
    pub fn read(
        reader: &Reader,
        node: &Node,
        what: &str,
        scope: Scope,
        names: &[String],
    ) -> Option<Template> {
        let text = reader.text(node, what, "a string, optionally with {placeholders}")?;
        let mut known = scope.built_in();
        known.extend(names.iter().map(String::as_str));
        // In released recipes, `${ips}` and `${address}` are variables of the shell.
        let (late, derived): (Vec<_>, Vec<_>) =
            scope.derived().into_iter().partition(|name| [IPS, ADDRESS].contains(name));
        known.extend(derived);
        let reject = |problem: &str, part: &str| {
            let accepted =
                "use `{NAME}` for a placeholder, and `{{` and `}}` for all literal braces";
            reader.refuse(
                &find(reader, node, part),
                format!("{problem} `{part}` in {what}"),
                accepted,
            );
        };
        let escaped = escape(&text, &known).map_err(|ambiguity| match ambiguity {
            Ambiguity::Unmatched(at) => reject("invalid placeholder", &excerpt(&text[at..])),
            Ambiguity::Mixed(at) => reject("doubled braces are mixed with", &excerpt(&text[at..])),
        });
        known.extend(late);
        let pieces = split(&escaped.ok()?).map_err(|it| reject("invalid placeholder", &it)).ok()?;
        let mut complete = true;
        for piece in &pieces {
            if let Piece::Placeholder(name) = piece
                && !known.contains(&name.as_str())
            {
                reader.refuse(
                    &find(reader, node, &format!("{{{name}}}")),
                    format!("unknown placeholder `{{{name}}}` in {what}"),
                    unknown_hint(name, scope, &known),
                );
                complete = false;
            }
        }
        complete.then(|| Template::new(pieces, names))
    }

    /// A part of an [`escaped`](Self::escaped) template.
    pub fn parse(text: &str, names: &[String]) -> Option<Template> {
        split(text).ok().map(|pieces| Template::new(pieces, names))
    }

    /// Whether a text that has not been validated has that placeholder.
    pub fn mentions(text: &str, name: &str) -> bool {
        let escaped = escape(text, &[name]);
        Template::parse(escaped.as_deref().unwrap_or(text), &[]).is_some_and(|it| it.uses(name))
    }

    /// Its text with doubled literal braces, whose parts keep their meaning if it is split.
    pub fn escaped(&self) -> String {
        let written = |piece: &Piece| match piece {
            Piece::Text(text) => text.replace('{', "{{").replace('}', "}}"),
            Piece::Placeholder(name) => format!("{{{name}}}"),
            Piece::Derived(name) => format!("{{{name}}}"),
        };
        self.0.iter().map(written).collect()
    }

    /// Marks the derived placeholders that none of `names` hides.
    fn new(mut pieces: Vec<Piece>, names: &[String]) -> Template {
        for name in Scope::NewMember.derived() {
            if names.iter().all(|own| own != name) {
                let written = Piece::Placeholder(name.into());
                let uses = pieces.iter_mut().filter(|piece| **piece == written);
                uses.for_each(|piece| *piece = Piece::Derived(name));
            }
        }
        Template(pieces)
    }

    pub fn prepend(&mut self, text: String) {
        self.0.insert(0, Piece::Text(text));
    }

    /// A URL, in which a path alone is at the node's `{address}`.
    pub fn into_url(self) -> Template {
        match self.0.first() {
            Some(Piece::Text(text)) if text.starts_with('/') => Template(
                [vec![Piece::Text("http://".into()), Piece::Derived(ADDRESS)], self.0].concat(),
            ),
            _ => self,
        }
    }

    /// Whether it has that derived placeholder.
    pub fn derives(&self, name: &'static str) -> bool {
        self.0.contains(&Piece::Derived(name))
    }

    /// Whether it has only the placeholders of `scope` and `names`.
    pub fn fits(&self, scope: Scope, names: &[String]) -> bool {
        self.0.iter().all(|piece| match piece {
            Piece::Text(_) => true,
            Piece::Placeholder(name) => names.contains(name) || scope.built_in().contains(&&**name),
            Piece::Derived(name) => scope.derived().contains(name),
        })
    }

    /// Replaces a placeholder with another template, without its final line break.
    pub fn splice(self, name: &str, other: &Template) -> Template {
        let mut inserted = other.0.clone();
        if let Some(Piece::Text(last)) = inserted.last_mut() {
            last.truncate(last.trim_end().len());
        }
        let replace = |piece: Piece| match &piece {
            Piece::Placeholder(used) if used == name => inserted.clone(),
            _ => vec![piece],
        };
        Template(self.0.into_iter().flat_map(replace).collect())
    }

    /// Replaces a derived placeholder in a shell command with the value of a shell variable.
    pub fn with_variable(&self, name: &'static str, variable: &str) -> Template {
        let mut done = Template::default();
        for piece in &self.0 {
            let piece = match *piece == Piece::Derived(name) {
                true => Piece::Text(quoting::reference(&done.fill(&Values::default()), variable)),
                false => piece.clone(),
            };
            done.0.push(piece);
        }
        done
    }

    /// Whether it has that placeholder.
    pub fn uses(&self, name: &str) -> bool {
        self.0.iter().any(|piece| matches!(piece, Piece::Placeholder(used) if used == name))
    }

    /// The text with every value filled in; `{data}`, `{tools}` and `{self}` stay for the run.
    pub fn fill(&self, values: &Values) -> String {
        self.0
            .iter()
            .map(|piece| match piece {
                Piece::Text(text) => text.clone(),
                Piece::Placeholder(name) => {
                    values.named.get(name).cloned().unwrap_or_else(|| format!("{{{name}}}"))
                }
                Piece::Derived(name) => match values.derived.get(name) {
                    Some(value) => value.clone(),
                    // The node has no port. An error that quotes the text shows the cause.
                    None if *name == ADDRESS => format!("{{{name}}}"),
                    None => String::new(),
                },
            })
            .collect()
    }
}

/// An unknown word in braces counts as a misspelt placeholder, unless it is a shell's `${HOME}`, curl's
/// `%{http_code}` or a repetition such as `{3}`.
fn escape(text: &str, known: &[&str]) -> Result<String, Ambiguity> {
    braces::escape(text, |before, inner| {
        let is_word = is_name(inner) && inner.starts_with(char::is_alphabetic);
        known.contains(&inner.trim()) || is_word && !before.ends_with(['$', '%'])
    })
}

fn is_name(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || "-_.".contains(c))
}

fn excerpt(text: &str) -> String {
    text.chars().take_while(|c| *c != '\n').take(12).collect()
}

fn unknown_hint(name: &str, scope: Scope, known: &[&str]) -> String {
    if scope == Scope::Cluster && (OF_A_NODE.contains(&name) || name == ADDRESS) {
        return "use `{first-ip}`, `{first-node}`, `{ips}` or `lists`, because this field applies to the \
                whole cluster. `after-start` runs on each node"
            .into();
    }
    let hint = instead_of(name, known.iter().copied());
    let stop = if hint.ends_with('?') { "" } else { "." };
    format!("{hint}{stop} Use `{{{{{name}}}}}` for literal braces")
}

/// Where a part of a text was written; the whole text if the file writes it in another way.
fn find(reader: &Reader, node: &Node, part: &str) -> Range<usize> {
    match reader.source.text[node.bytes.clone()].find(part) {
        Some(offset) => {
            let start = node.bytes.start + offset;
            start..start + part.len()
        }
        None => node.bytes.clone(),
    }
}

/// Splits an escaped text at its placeholders. An error is the part of the text with a brace that fits nowhere,
/// or with an escaped `{{data}}`, which the run could not tell from a placeholder.
fn split(text: &str) -> Result<Vec<Piece>, String> {
    let (mut pieces, mut literal, mut rest) = (Vec::new(), String::new(), text);
    while let Some(position) = rest.find(['{', '}']) {
        literal += &rest[..position];
        rest = &rest[position..];
        for reserved in ["{{data}}", "{{self}}", "{{tools}}"] {
            if rest.starts_with(reserved) {
                return Err(reserved.to_string());
            }
        }
        if rest.starts_with("{{") || rest.starts_with("}}") {
            literal += &rest[..1];
            rest = &rest[2..];
            continue;
        }
        let end = rest.find('}').unwrap_or(rest.len());
        let name = rest[..end].trim_start_matches('{');
        if !rest.starts_with('{') || end == rest.len() || !is_name(name) {
            return Err(excerpt(rest));
        }
        pieces.push(Piece::Text(std::mem::take(&mut literal)));
        pieces.push(Piece::Placeholder(name.to_string()));
        rest = &rest[end + 1..];
    }
    pieces.push(Piece::Text(literal + rest));
    Ok(pieces)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fill(text: &str) -> String {
        let values = [("ip", "10.77.0.1"), ("read", "serializable")];
        let named = values.map(|(name, value)| (name.to_string(), value.to_string())).into();
        Template(split(text).expect("splits")).fill(&Values { named, ..Values::default() })
    }

    #[test]
    fn placeholders_and_braces() {
        assert_eq!(fill("{ip}:80 {read}"), "10.77.0.1:80 serializable");
        assert_eq!(fill("{{\"a\": {{}}}} ${{HOME}}"), "{\"a\": {}} ${HOME}");
        assert_eq!(fill("{{{ip}}}"), "{10.77.0.1}");
        assert_eq!(fill("{self} --data {data}"), "{self} --data {data}");
        assert_eq!(fill("no braces"), "no braces");
    }

    #[test]
    fn an_unknown_placeholder_gets_a_hint_for_its_context() {
        let known = [Scope::Node.built_in(), Scope::Node.derived()].concat();
        let hint = |name, scope| unknown_hint(name, scope, &known);
        assert!(hint("ip", Scope::Cluster).contains("`{first-ip}`"));
        assert!(hint("host", Scope::Node).starts_with("did you mean `ip`? Use"));
    }

    #[test]
    fn braces_that_fit_nowhere() {
        for (text, part) in [
            ("a {", "{"),
            ("a } b", "} b"),
            ("{\"a\": 1}", "{\"a\": 1}"),
            ("echo {} x", "{} x"),
            ("{{data}}", "{{data}}"),
            ("a {{tools}}", "{{tools}}"),
        ] {
            assert_eq!(split(text), Err(part.to_string()), "{text}");
        }
    }
}
