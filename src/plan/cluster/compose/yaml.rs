//! Parses YAML as Compose does: with several documents, merge keys, `!reset` and `!override`. It reads the
//! parser's events, because [`document::parse`] keeps neither tags nor the style of a scalar.

use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use serde_yaml::granit_parser::{ErrorKind, Event, Parser, ScalarStyle, ScanError, Span, options};
use splitbrain_support::document;
use splitbrain_support::document::mistakes::Mistake;
use splitbrain_support::document::source::{Place, Source};

use super::tree::{Data, Field, Form, Value};

/// The limit for nested values, and for chains of `extends` and `include`.
pub const MAX_DEPTH: usize = 64;
const MAX_ENTRIES: usize = 10_000;
const MAX_MIB: usize = 64;
/// The spaces that are added where YAML requires more than Compose does.
const PADDING: usize = 64;

type Parsed<T> = Result<T, Box<Mistake>>;

/// The bytes that a project has read or copied. Aliases, `extends` and `include` can multiply a small input.
#[derive(Default)]
pub struct Budget(usize);

impl Budget {
    pub fn spend(&mut self, bytes: usize, place: &Place) -> Parsed<()> {
        self.0 += bytes;
        if self.is_spent() {
            let message = format!("the Compose project expands to more than {MAX_MIB} MiB");
            return Err(error(place, message, "use fewer nested aliases, `extends` or `include`"));
        }
        Ok(())
    }

    pub fn is_spent(&self) -> bool {
        self.0 > MAX_MIB << 20
    }
}

/// The documents of a file whose relative paths start in `directory`, except empty ones.
pub fn parse(source: &Arc<Source>, directory: &Path, budget: &mut Budget) -> Parsed<Vec<Value>> {
    let padded = Padded::of(source, budget)?;
    let mut builder = Builder {
        events: &mut events(&padded.text).map_while(Result::ok),
        padded: &padded,
        directory: directory.into(),
        anchors: HashMap::new(),
        budget,
    };
    let mut documents = Vec::new();
    while let Some(root) = builder.node(0)? {
        match root.value.data {
            Data::Null => {}
            Data::Map(_) => documents.push(root.value),
            _ => {
                return Err(error(
                    &root.value.place,
                    "a Compose file must be a map",
                    "`services:`",
                ));
            }
        }
    }
    Ok(documents)
}

fn events(text: &str) -> impl Iterator<Item = Result<(Event<'_>, Span), ScanError>> {
    Parser::new_from_str_with_options(text, options! { emit_comments: false })
}

fn error(place: &Place, message: impl Into<String>, accepted: &str) -> Box<Mistake> {
    Box::new(Mistake { place: place.clone(), message: message.into(), accepted: accepted.into() })
}

/// A file as valid YAML. Compose accepts any indentation inside a quoted string, and a comment without a
/// space before it. Spaces have no meaning in either place.
struct Padded<'a> {
    source: &'a Arc<Source>,
    text: String,
    /// Where `text` has [`PADDING`], in ascending order.
    insertions: Vec<usize>,
}

impl<'a> Padded<'a> {
    fn of(source: &'a Arc<Source>, budget: &mut Budget) -> Parsed<Self> {
        let mut padded = Padded { source, text: source.text.clone(), insertions: Vec::new() };
        loop {
            budget.spend(padded.text.len(), &padded.place(0..0))?;
            let Some(failure) = events(&padded.text).find_map(Result::err) else {
                return Ok(padded);
            };
            let at = failure.marker().byte_offset().unwrap_or(0);
            if !matches!(
                failure.kind(),
                ErrorKind::InvalidQuotedScalarIndent
                    | ErrorKind::TabInIndentation
                    | ErrorKind::CommentNotSeparated
            ) {
                return Err(padded.syntax_error(&failure, at));
            }
            padded.text.insert_str(at, &" ".repeat(PADDING));
            padded.insertions.push(at);
        }
    }

    fn place(&self, bytes: Range<usize>) -> Place {
        let original = |at: usize| {
            at.saturating_sub(PADDING * self.insertions.partition_point(|start| *start < at))
        };
        Place::new(self.source, original(bytes.start)..original(bytes.end))
    }

    /// The strict parser has better hints, unless it stops earlier at something that Compose accepts.
    fn syntax_error(&self, failure: &ScanError, at: usize) -> Box<Mistake> {
        let place = self.place(at..at + 1);
        let strict = document::parse(self.source).err();
        strict.filter(|it| it.place.line() == place.line()).unwrap_or_else(|| {
            let accepted = "check the lines up to here for a missing bracket, quote or colon";
            error(&place, format!("invalid YAML: {}", failure.info()), accepted)
        })
    }
}

#[derive(Clone)]
struct Tagged {
    value: Value,
    /// See [`Field::replaces`].
    replaces: bool,
}

struct Builder<'a, 'text> {
    events: &'a mut dyn Iterator<Item = (Event<'text>, Span)>,
    padded: &'a Padded<'a>,
    directory: Arc<Path>,
    anchors: HashMap<usize, Tagged>,
    budget: &'a mut Budget,
}

impl Builder<'_, '_> {
    /// `None` at the end of the enclosing list, map or file.
    fn node(&mut self, depth: usize) -> Parsed<Option<Tagged>> {
        let (event, span) = loop {
            match self.events.next() {
                None | Some((Event::SequenceEnd | Event::MappingEnd, _)) => return Ok(None),
                Some((event, span)) if event.is_node() => break (event, span),
                Some(_) => {}
            }
        };
        let place = self.padded.place(span.byte_range().unwrap_or_default());
        let aliased = event.alias_id().and_then(|id| self.anchors.get(&id));
        if depth + aliased.map_or(0, |it| it.value.depth()) > MAX_DEPTH {
            let message = format!("values are nested more than {MAX_DEPTH} levels deep");
            return Err(error(&place, message, "use fewer levels"));
        }
        self.budget.spend(aliased.map_or(size_of::<Field>(), |it| it.value.size()), &place)?;
        if let Some(aliased) = aliased {
            return Ok(Some(aliased.clone()));
        }
        let tag = event.tag().map(|tag| tag.original()).unwrap_or_default();
        let replaces = tag == "!reset" || tag == "!override";
        if !replaces && tag.len() > 1 && !tag.starts_with("!!") {
            return Err(error(&place, format!("unknown tag `{tag}`"), "`!reset` or `!override`"));
        }
        let (form, data) = match &event {
            Event::Scalar(text, ScalarStyle::Plain, ..) if tag != "!!str" => match &**text {
                "" | "~" | "null" | "Null" | "NULL" => (Form::Plain, Data::Null),
                _ if replaces => (Form::Ordinary, Data::Scalar(text.to_string())),
                _ => (Form::Plain, Data::Scalar(text.to_string())),
            },
            Event::Scalar(text, ..) => (Form::Ordinary, Data::Scalar(text.to_string())),
            Event::SequenceStart(..) => (Form::Ordinary, Data::List(self.items(depth + 1)?)),
            Event::MappingStart(..) => (Form::Ordinary, Data::Map(self.fields(depth + 1)?)),
            _ => return Err(error(&place, "the alias is inside its own anchor", "remove it")),
        };
        let form = if tag == "!reset" { Form::Reset } else { form };
        let value = Value { place, directory: self.directory.clone(), form, data };
        let node = Tagged { value, replaces };
        if let Some(id) = event.anchor_id() {
            self.budget.spend(node.value.size(), &node.value.place)?;
            self.anchors.insert(id, node.clone());
        }
        Ok(Some(node))
    }

    fn items(&mut self, depth: usize) -> Parsed<Vec<Value>> {
        let mut items = Vec::new();
        while let Some(Tagged { value, .. }) = self.node(depth)? {
            check_length(items.len(), &value.place)?;
            items.extend(Some(value).filter(|value| value.form != Form::Reset));
        }
        Ok(items)
    }

    /// A map's own keys override merged ones, and earlier merged maps override later ones.
    fn fields(&mut self, depth: usize) -> Parsed<Vec<Field>> {
        let (mut fields, mut keys, mut merged) = (Vec::new(), HashSet::new(), Vec::new());
        while let Some(Tagged { value: key, .. }) = self.node(depth)?
            && let Some(Tagged { mut value, replaces }) = self.node(depth)?
        {
            let Value { data: Data::Scalar(key), place, .. } = key else {
                return Err(error(&key.place, "a key must be a string", "put it in quotes"));
            };
            check_length(fields.len(), &place)?;
            if value.place.bytes.is_empty() {
                value.place = place.clone();
            }
            if key == "<<" {
                merged.extend(merged_fields(value, &place)?);
            } else if keys.insert(key.clone()) {
                fields.push(Field { key, place, replaces, value });
            } else {
                return Err(error(
                    &place,
                    format!("duplicate key `{key}`"),
                    "remove one of the two",
                ));
            }
        }
        // As in Compose, `!reset` does not hide a merged key.
        for reset in fields.iter().filter(|field| field.value.form == Form::Reset) {
            keys.remove(&reset.key);
        }
        for mut field in merged {
            if field.value.form == Form::Reset || keys.insert(field.key.clone()) {
                fields.push(field);
            } else if has_tags(&field) {
                // The value is hidden, but its tags still apply to earlier files.
                field.value.form = Form::Reset;
                fields.push(field);
            }
        }
        Ok(fields)
    }
}

fn has_tags(field: &Field) -> bool {
    field.replaces || field.value.fields().iter().any(has_tags)
}

fn check_length(length: usize, place: &Place) -> Parsed<()> {
    if length == MAX_ENTRIES {
        let message = format!("a list or map has more than {MAX_ENTRIES} entries");
        return Err(error(place, message, "use fewer entries"));
    }
    Ok(())
}

/// The fields that the merge key at `place` adds.
fn merged_fields(value: Value, place: &Place) -> Parsed<Vec<Field>> {
    let maps = match value.data {
        Data::List(maps) => maps,
        _ => vec![value],
    };
    let mut all = Vec::new();
    for map in maps {
        let Data::Map(fields) = map.data else {
            let accepted = "an alias such as `*defaults`, or a list of them";
            return Err(error(place, "`<<` can merge only maps", accepted));
        };
        all.extend(fields);
    }
    Ok(all)
}
