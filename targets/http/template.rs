//! Text with placeholders: `{key}`, `{value|base64}`, and [literal braces](braces).
//!
//! A template is compiled once. Settings and variables are known by then and become constants;
//! what an operation brings (key, values, node) stays a slot that every request fills anew.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use serde_json::Value as Json;
use splitbrain_checkers::history::Value;

use super::filter::{FILTERS, Filter, Place, encode, parse_placeholder};
use super::protocol::Protocol;
use crate::braces::{self, Ambiguity};
use crate::driver::Node;
use crate::exchange::Ids;

/// What a request fills in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Slot {
    Key,
    Value,
    Expected,
    New,
    /// The two values of a text's `insert`. Elsewhere a setting or variable may have these names.
    Position,
    Character,
    Ip,
    /// `IP:PORT`. Known only if the section says `port`.
    Address,
    Node,
    Index,
    Client,
    Request,
    /// What the request before this one took, by its position in [`Scope::taken`].
    Taken(usize),
}

/// Those that have a name of their own, which nothing else may take.
pub const ALL_SLOTS: [Slot; 8] = [
    Slot::Key,
    Slot::Value,
    Slot::Expected,
    Slot::New,
    Slot::Ip,
    Slot::Address,
    Slot::Node,
    Slot::Index,
];

/// Available in every request, unless the user has given the name another meaning.
const ID_SLOTS: [Slot; 2] = [Slot::Client, Slot::Request];

impl Slot {
    /// `None` for what was taken: the section names it.
    pub fn name(self) -> Option<&'static str> {
        Some(match self {
            Slot::Key => "key",
            Slot::Value => "value",
            Slot::Expected => "expected",
            Slot::New => "new",
            Slot::Position => "position",
            Slot::Character => "character",
            Slot::Ip => "ip",
            Slot::Address => "address",
            Slot::Node => "node",
            Slot::Index => "index",
            Slot::Client => "client",
            Slot::Request => "request",
            Slot::Taken(_) => return None,
        })
    }

    /// Whether it comes from the operation or the database; such text is percent-encoded inside
    /// a URL.
    fn is_data(self) -> bool {
        matches!(self, Slot::Key | Slot::Value | Slot::Expected | Slot::New | Slot::Taken(_))
    }
}

#[derive(Debug, Clone, PartialEq)]
enum Piece {
    Constant(String),
    Placeholder(Vec<Part>, Filter),
}

/// What a placeholder has side by side: `{key '/' value|base64}` has three.
#[derive(Debug, Clone, PartialEq)]
enum Part {
    Text(String),
    Slot(Slot),
}

/// A compiled template; the default one is empty text.
#[derive(Debug, Default, Clone, PartialEq)]
pub struct Template {
    pieces: Vec<Piece>,
    place: Place,
}

/// What placeholders may stand for in one section.
#[derive(Debug, Clone)]
pub struct Scope<'a> {
    pub slots: &'a [Slot],
    /// What the request before this one takes.
    pub taken: &'a [String],
    /// Settings and variables with their values.
    pub constants: &'a BTreeMap<String, Json>,
    /// The protocol of the section.
    pub protocol: Protocol,
    /// That of relative URLs.
    pub scheme: &'static str,
}

#[cfg(test)]
pub const NO_PLACEHOLDERS: Scope = Scope {
    slots: &[],
    taken: &[],
    constants: &NO_CONSTANTS,
    protocol: Protocol::Http,
    scheme: "http",
};
#[cfg(test)]
static NO_CONSTANTS: BTreeMap<String, Json> = BTreeMap::new();

impl Scope<'_> {
    /// The slot that a placeholder of this name is.
    pub fn slot(&self, name: &str) -> Option<Slot> {
        let slot = self.slots.iter().find(|slot| slot.name() == Some(name)).copied();
        slot.or_else(|| self.taken.iter().position(|taken| taken == name).map(Slot::Taken))
            .or_else(|| self.ids().find(|slot| slot.name() == Some(name)))
    }

    fn ids(&self) -> impl Iterator<Item = Slot> {
        let own = || self.taken.iter().chain(self.constants.keys());
        ID_SLOTS.into_iter().filter(move |slot| own().all(|name| slot.name() != Some(name)))
    }

    /// Every name that a placeholder may have here, for messages.
    pub fn accepted(&self) -> String {
        let slots =
            self.slots.iter().copied().chain(self.ids()).filter_map(Slot::name).map(str::to_string);
        let taken = self.taken.iter().cloned();
        let names: Vec<_> = slots.chain(taken).chain(self.constants.keys().cloned()).collect();
        format!(
            "{{NAME}} or {{NAME|FILTER}} with NAME one of {} and FILTER one of {FILTERS}; \
             {{NAME 'text' NAME|FILTER}} to concatenate; {{{{ and }}}} for literal braces",
            names.join(", ")
        )
    }
}

/// The values of one request.
#[derive(Debug, Clone, Copy)]
pub struct Arguments<'a> {
    pub node: &'a Node,
    /// The node's `IP:PORT`; empty without a `port` in the section, and no template has it then.
    pub address: &'a str,
    pub key: &'a str,
    /// The value to write.
    pub value: &'a Value,
    /// The two values of a compare-and-set or an insert.
    pub expected: &'a Value,
    pub new: &'a Value,
    /// What the request before this one took; null: there was nothing.
    pub taken: &'a [Json],
    pub ids: Ids,
}

/// The [`Arguments`] of a request, kept with its response.
#[derive(Debug, Clone)]
pub struct Sent {
    node: Node,
    address: String,
    key: String,
    values: [Value; 3],
    taken: Vec<Json>,
    ids: Ids,
}

impl Sent {
    pub fn new(arguments: &Arguments) -> Sent {
        Sent {
            node: arguments.node.clone(),
            address: arguments.address.to_string(),
            key: arguments.key.to_string(),
            values: [arguments.value, arguments.expected, arguments.new].map(Value::clone),
            taken: arguments.taken.to_vec(),
            ids: arguments.ids,
        }
    }

    pub fn arguments(&self) -> Arguments<'_> {
        let Sent { node, address, key, values: [value, expected, new], taken, ids } = self;
        Arguments { node, address, key, value, expected, new, taken, ids: *ids }
    }
}

/// For a request without placeholders.
impl Default for Sent {
    fn default() -> Sent {
        Sent {
            node: Node { name: "".into(), index: 0, ip: Ipv4Addr::UNSPECIFIED, port: None },
            address: String::new(),
            key: String::new(),
            values: [Value::Nil, Value::Nil, Value::Nil],
            taken: Vec::new(),
            ids: Ids { client: 0, request: 0 },
        }
    }
}

/// `{address}` of a node; `usual` is the section's `port`. Empty without one.
pub fn address_of(node: &Node, usual: Option<u16>) -> String {
    usual.map_or_else(String::new, |port| node.endpoint(port).to_string())
}

impl<'a> Arguments<'a> {
    /// For a request of no operation.
    pub fn at(node: &'a Node, address: &'a str) -> Arguments<'a> {
        let (nil, ids) = (&Value::Nil, Ids::fresh());
        Arguments { node, address, key: "", value: nil, expected: nil, new: nil, taken: &[], ids }
    }

    /// For a request that precedes the operation's own, which a server must not take for its duplicate.
    pub fn with_fresh_ids(&self) -> Arguments<'a> {
        Arguments { ids: Ids::fresh(), ..*self }
    }

    /// Whether there was nothing that this slot could stand for.
    pub fn lacks(&self, slot: Slot) -> bool {
        matches!(slot, Slot::Taken(_)) && self.json(slot).is_null()
    }

    fn text(&self, slot: Slot) -> Cow<'_, str> {
        match slot {
            Slot::Key => self.key.into(),
            Slot::Address => self.address.into(),
            _ => text_of(&self.json(slot)).into(),
        }
    }

    pub fn json(&self, slot: Slot) -> Json {
        match slot {
            Slot::Key => Json::from(self.key),
            Slot::Value => scalar(self.value),
            Slot::Expected | Slot::Position => scalar(self.expected),
            Slot::New | Slot::Character => scalar(self.new),
            Slot::Ip => Json::from(crate::loopback::url_host(self.node.ip)),
            Slot::Address => Json::from(self.address),
            Slot::Node => Json::from(&*self.node.name),
            Slot::Index => Json::from(self.node.index),
            Slot::Client => Json::from(self.ids.client),
            Slot::Request => Json::from(self.ids.request),
            Slot::Taken(position) => self.taken.get(position).cloned().unwrap_or_default(),
        }
    }
}

/// A value of the history as JSON.
fn scalar(value: &Value) -> Json {
    match value {
        Value::Nil => Json::Null,
        Value::Bool(value) => Json::from(*value),
        Value::Int(value) => Json::from(*value),
        Value::Text(value) => Json::from(&**value),
        Value::List(items) => Json::from(items.iter().map(scalar).collect::<Vec<_>>()),
    }
}

/// A scalar as text: strings without quotes.
fn text_of(json: &Json) -> String {
    match json {
        Json::String(text) => text.clone(),
        other => other.to_string(),
    }
}

impl Template {
    /// Compiles `source`.
    ///
    /// # Errors
    /// One sentence per mistake: unknown name, unknown filter, a brace that is not closed.
    pub fn new(source: &str, place: Place, scope: &Scope) -> Result<Template, Vec<String>> {
        Template::of_escaped(source, place, scope).or_else(|mistakes| {
            // GraphQL's `{ value }` is a selection.
            match braces::escape(source, |_, inner| inner == inner.trim() && is_placeholder(inner))
            {
                Ok(escaped) => Template::of_escaped(&escaped, place, scope),
                Err(Ambiguity::Unmatched(_)) => Err(mistakes),
                Err(Ambiguity::Mixed(_)) => {
                    Err(vec![format!("`{source}` doubles only some of its literal braces")])
                }
            }
        })
    }

    fn of_escaped(source: &str, place: Place, scope: &Scope) -> Result<Template, Vec<String>> {
        let mut template = Template { pieces: Vec::new(), place };
        let mut mistakes = Vec::new();
        let mut rest = source;
        while let Some(at) = rest.find(['{', '}']) {
            template.push_text(&rest[..at]);
            let brace = &rest[at..=at];
            rest = &rest[at + 1..];
            if let Some(after) = rest.strip_prefix(brace) {
                template.push_text(brace);
                rest = after;
            } else if brace == "}" {
                mistakes.push(format!("unmatched `}}` in `{source}`"));
            } else if let Some(end) = rest.find('}') {
                if let Err(mistake) = template.push_placeholder(&rest[..end], scope) {
                    mistakes.push(mistake);
                }
                rest = &rest[end + 1..];
            } else {
                mistakes.push(format!("unclosed `{{` in `{source}`"));
            }
        }
        template.push_text(rest);
        if mistakes.is_empty() { Ok(template) } else { Err(mistakes) }
    }

    /// A template in which braces mean nothing.
    pub fn literal(text: &str) -> Template {
        let mut template = Template::default();
        template.push_text(text);
        template
    }

    fn push_text(&mut self, text: &str) {
        match self.pieces.last_mut() {
            Some(Piece::Constant(constant)) => constant.push_str(text),
            _ if text.is_empty() => {}
            _ => self.pieces.push(Piece::Constant(text.to_string())),
        }
    }

    fn push_placeholder(&mut self, inner: &str, scope: &Scope) -> Result<(), String> {
        let (names, filter) = parse_placeholder(inner)?;
        let part = |(is_text, name): (bool, &str)| {
            let constant = || scope.constants.get(name).map(|json| Part::Text(text_of(json)));
            match scope.slot(name) {
                _ if is_text => Some(Part::Text(name.to_string())),
                // GraphQL's `{ client }` is a selection.
                Some(Slot::Client | Slot::Request) if inner != inner.trim() => None,
                Some(slot) => Some(Part::Slot(slot)),
                None => constant(),
            }
        };
        let parts: Option<Vec<Part>> = side_by_side(names).map(part).collect();
        match parts.as_deref() {
            Some([Part::Text(constant)]) => {
                self.push_text(&encode(constant, filter, false, self.place));
            }
            Some([_, ..]) => self.pieces.extend(parts.map(|it| Piece::Placeholder(it, filter))),
            _ => return Err(format!("unknown placeholder `{{{inner}}}`")),
        }
        Ok(())
    }

    /// The slots that it mentions.
    pub fn slots(&self) -> impl Iterator<Item = Slot> + '_ {
        let parts = self.pieces.iter().flat_map(|piece| match piece {
            Piece::Placeholder(parts, _) => &parts[..],
            Piece::Constant(_) => &[],
        });
        parts.filter_map(Part::slot)
    }

    /// Whether it mentions what there was nothing of.
    pub fn lacks(&self, arguments: &Arguments) -> bool {
        self.slots().any(|slot| arguments.lacks(slot))
    }

    /// The text of one request.
    pub fn render(&self, arguments: &Arguments) -> String {
        let mut text = String::with_capacity(64);
        for piece in &self.pieces {
            match piece {
                Piece::Constant(constant) => text.push_str(constant),
                Piece::Placeholder(parts, filter) => {
                    let raw = parts.iter().map(|part| match part {
                        Part::Text(text) => Cow::from(text),
                        Part::Slot(slot) => arguments.text(*slot),
                    });
                    let raw = raw.reduce(|all, next| all + next).unwrap_or_default();
                    let is_data = parts.iter().filter_map(Part::slot).any(Slot::is_data);
                    text.push_str(&encode(&raw, *filter, is_data, self.place));
                }
            }
        }
        text
    }
}

/// Whether the text between two braces has the syntax of a placeholder.
pub fn is_placeholder(inner: &str) -> bool {
    let is_syntax = |letter: char| letter.is_alphanumeric() || "-_|' ".contains(letter);
    let mut outside_quotes = inner.split('\'').step_by(2);
    !inner.is_empty() && outside_quotes.all(|part| part.chars().all(is_syntax))
}

impl Part {
    fn slot(&self) -> Option<Slot> {
        match self {
            Part::Slot(slot) => Some(*slot),
            Part::Text(_) => None,
        }
    }
}

/// The names in `key '/' value`, and the texts between the quotes, each with whether it is one.
fn side_by_side(names: &str) -> impl Iterator<Item = (bool, &str)> {
    names.split('\'').enumerate().flat_map(|(position, piece)| {
        let is_text = position % 2 == 1;
        let words = piece.split_whitespace().filter(move |_| !is_text);
        is_text.then_some(piece).into_iter().chain(words).map(move |word| (is_text, word))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn constants() -> BTreeMap<String, Json> {
        [("read".to_string(), json!("quorum")), ("serializable".to_string(), json!(true))].into()
    }

    fn render(source: &str, place: Place) -> String {
        let constants = constants();
        let scope = Scope {
            slots: &[Slot::Key, Slot::Value, Slot::Ip, Slot::Address],
            taken: &["revision".to_string()],
            constants: &constants,
            ..NO_PLACEHOLDERS
        };
        let node =
            Node { name: "n1".into(), index: 1, ip: "10.0.0.1".parse().unwrap(), port: None };
        let arguments = Arguments {
            node: &node,
            address: "10.0.0.1:80",
            key: "a b/c",
            value: &Value::Int(7),
            expected: &Value::Nil,
            new: &Value::Nil,
            taken: &[json!("1-a/b")],
            ids: Ids { client: 3, request: 9 },
        };
        Template::new(source, place, &scope).unwrap().render(&arguments)
    }

    #[test]
    fn data_are_percent_encoded_in_urls_only() {
        assert_eq!(render("http://{ip}/{key}", Place::Url), "http://10.0.0.1/a%20b%2Fc");
        assert_eq!(render("http://{address}/", Place::Url), "http://10.0.0.1:80/");
        assert_eq!(render("{key|text}", Place::Url), "a b/c");
        assert_eq!(render("{key}", Place::Text), "a b/c");
        assert_eq!(render("{key|base64}", Place::Text), "YSBiL2M=");
        assert_eq!(render("{key|base64}", Place::Url), "YSBiL2M%3D");
        assert_eq!(render("?rev={revision}", Place::Url), "?rev=1-a%2Fb");
        assert_eq!(render("{key '/ ' value|text}{value}", Place::Text), "a b/c/ 77");
        assert_eq!(render("{key '/'|base64}", Place::Text), "YSBiL2Mv");
    }

    #[test]
    fn braces_and_constants() {
        assert_eq!(render("{client}-{request} { client }", Place::Text), "3-9 { client }");
        assert_eq!(render(r#"{"a":{"v":{value}}}"#, Place::Text), r#"{"a":{"v":7}}"#);
        assert_eq!(render("{ put(v: {value}) { value } }", Place::Text), "{ put(v: 7) { value } }");
        assert_eq!(
            render(r#"{{"v":{value},"r":"{read}"}}"#, Place::Text),
            r#"{"v":7,"r":"quorum"}"#
        );
    }

    #[test]
    fn every_mistake_is_named() {
        let constants = constants();
        let scope = Scope { slots: &[Slot::Key], constants: &constants, ..NO_PLACEHOLDERS };
        let mistakes = Template::new("{keys} {key|hex} } {key", Place::Text, &scope).unwrap_err();
        assert_eq!(mistakes.len(), 4, "{mistakes:?}");
        assert!(mistakes[0].contains("{keys}"));
        assert!(mistakes[1].contains("hex"));
    }
}
