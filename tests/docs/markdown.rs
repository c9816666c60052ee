//! Extracts the anchors, links and code of a page of GitHub Flavored Markdown.

use std::collections::BTreeSet;

/// A text with the number of the line where it starts.
pub type Located = (usize, String);

#[derive(Default)]
pub struct Page {
    pub anchors: BTreeSet<String>,
    /// The destinations of links and images.
    pub links: Vec<Located>,
    pub inline_code: Vec<Located>,
    pub blocks: Vec<CodeBlock>,
}

pub struct CodeBlock {
    /// Empty if the block names none.
    pub language: String,
    pub lines: Vec<Located>,
}

impl Page {
    pub fn parse(text: &str) -> Page {
        let mut page = Page::default();
        let mut lines = (1..).zip(text.lines()).peekable();
        let owned = |(number, line): (usize, &str)| (number, line.to_string());
        while let Some((number, line)) = lines.next() {
            if let Some((marker, language)) = fence(line) {
                let body = lines.by_ref().take_while(|(_, it)| !it.trim().starts_with(marker));
                let lines = body.map(owned).collect();
                page.blocks.push(CodeBlock { language: language.into(), lines });
            } else if line.starts_with("    ") {
                let mut body = vec![owned((number, line))];
                while let Some(next) = lines.next_if(|(_, it)| it.starts_with("    ")) {
                    body.push(owned(next));
                }
                page.blocks.push(CodeBlock { language: String::new(), lines: body });
            } else if let Some(title) = heading(line) {
                page.add_heading(title);
                page.add_prose(number, title);
            } else if line.starts_with('|') {
                page.add_prose(number, &line.replace("\\|", "|"));
            } else if !line.trim().is_empty() {
                let mut paragraph = line.to_string();
                while let Some((_, next)) = lines.next_if(|(_, it)| continues_paragraph(it)) {
                    paragraph.extend(["\n", next.trim_start()]);
                }
                page.add_prose(number, &paragraph);
            }
        }
        page
    }

    /// Adds the anchor that GitHub generates (github-slugger). A repeated one gets `-1`, `-2` and so on.
    fn add_heading(&mut self, title: &str) {
        let mut parts = title.split("](");
        let mut text = parts.next().unwrap_or_default().to_string();
        text.extend(parts.map(|part| part.split_once(')').map_or(part, |(_, rest)| rest)));
        let mut slug = text.to_lowercase().replace(' ', "-");
        slug.retain(|it| it.is_alphanumeric() || "-_".contains(it));
        let (mut anchor, mut repeats) = (slug.clone(), 0);
        while !self.anchors.insert(anchor) {
            repeats += 1;
            anchor = format!("{slug}-{repeats}");
        }
    }

    fn add_prose(&mut self, first_line: usize, text: &str) {
        let mut rest = text;
        while let Some(next) = rest.chars().next() {
            let before = &text[..text.len() - rest.len()];
            let line = || first_line + before.matches('\n').count();
            let value = |opening: &str, closing: &[char]| {
                Some(rest.strip_prefix(opening)?.trim_start().split(closing).next()?.to_string())
            };
            let mut length = next.len_utf8();
            if next == '`' {
                length = rest.len() - rest.trim_start_matches('`').len();
                if let Some((code, _)) = rest[length..].split_once(&rest[..length]) {
                    self.inline_code.push((line(), code.replace('\n', " ")));
                    length = 2 * length + code.len();
                }
            } else if let Some(link) = value("](", &[')', ' ', '\n'])
                .or_else(|| value(" href=\"", &['"']))
                .or_else(|| value(" src=\"", &['"']))
                .or_else(|| value("]:", &[' ', '\n']).filter(|_| is_label(before)))
            {
                self.links.push((line(), link));
            } else {
                self.anchors.extend(value("<a id=\"", &['"']));
            }
            rest = &rest[length..];
        }
    }
}

/// Whether the last line is the label of a link definition, as `[name` is in `[name]: page.md`.
fn is_label(text: &str) -> bool {
    let label = text.rsplit('\n').next().and_then(|line| line.strip_prefix('['));
    label.is_some_and(|label| !label.starts_with('^') && !label.contains(']'))
}

/// The marker and the language of a line that opens a code block.
fn fence(line: &str) -> Option<(&str, &str)> {
    let line = line.trim();
    let language = line.trim_start_matches(['`', '~']);
    let marker = &line[..line.len() - language.len()];
    (marker.len() >= 3 && !language.contains('`')).then_some((marker, language.trim()))
}

fn heading(line: &str) -> Option<&str> {
    let title = line.strip_prefix('#')?.trim_start_matches('#').strip_prefix(' ')?;
    Some(title.trim())
}

fn continues_paragraph(line: &str) -> bool {
    !line.trim().is_empty()
        && !line.starts_with('|')
        && fence(line).is_none()
        && heading(line).is_none()
}

#[test]
fn anchors_follow_the_rules_of_github() {
    let page = Page::parse(
        "# Why is my run `unknown`?\n## `--fail-fast`\n## C, halts & co_op\n## See [this](a.md)\n\
         ## Größe\n## Files\n## Files\n```sh\n# a comment\n```\n<a id=\"manual\"></a>\n",
    );
    let anchors = "--fail-fast c-halts--co_op files files-1 größe manual see-this \
                   why-is-my-run-unknown";
    assert_eq!(Vec::from_iter(page.anchors).join(" "), anchors);
}

#[test]
fn links_are_found_in_prose_but_not_in_code() {
    let page = Page::parse(
        "[`a`](a.md) and `[no](no.md)` and [two\nlines](b.md#c \"title\")\n\n```\n[no](no.md)\n```\n\
         | ![d](d.svg) | <img src=\"e.png\"> |\n\n[f]: f.md\n",
    );
    let links = [(1, "a.md"), (2, "b.md#c"), (7, "d.svg"), (7, "e.png"), (9, "f.md")];
    assert_eq!(page.links, links.map(|(line, link)| (line, link.to_string())));
}
