//! Text of users that runs from right to left, or says that it does: it does not turn round what
//! stands beside it.

use std::fmt::Write;

use super::escape;

/// Whether the character steers the direction of text and is itself invisible (Unicode Standard
/// Annex 9, table 4).
fn steers(c: char) -> bool {
    matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Whether the character is of a block whose scripts run from right to left.
fn is_right_to_left(c: char) -> bool {
    matches!(c, '\u{590}'..='\u{8ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefc}'
        | '\u{10800}'..='\u{10fff}' | '\u{1e800}'..='\u{1efff}')
}

/// The text with its steering characters shown by their code: `[U+202E]`.
pub fn visible(text: &str) -> String {
    if !text.contains(steers) {
        return text.to_string();
    }
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if steers(c) {
            write!(out, "[U+{:04X}]", u32::from(c)).expect("a String takes all");
        } else {
            out.push(c);
        }
    }
    out
}

/// A sentence as HTML, in which words that run from right to left stand for themselves.
pub fn isolated(sentence: &str) -> String {
    let mut out = String::new();
    let mut rest = sentence;
    while let Some(start) = rest.find(is_right_to_left) {
        let words = &rest[start..];
        // Up to the last letter before one that runs from left to right.
        let turn = words.find(|c: char| c.is_alphabetic() && !is_right_to_left(c));
        let reach = &words[..turn.unwrap_or(words.len())];
        let last = reach.char_indices().rfind(|(_, c)| is_right_to_left(*c));
        let end = last.map_or(reach.len(), |(position, c)| position + c.len_utf8());
        out.push_str(&escape(&rest[..start]));
        write!(out, "<bdi>{}</bdi>", escape(&words[..end])).expect("a String takes all");
        rest = &words[end..];
    }
    out + &escape(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steering_characters_are_shown_by_their_code() {
        assert_eq!(visible("w(\"\u{202e}abc\") at n1"), "w(\"[U+202E]abc\") at n1");
        assert_eq!(visible("plain"), "plain");
    }

    #[test]
    fn words_from_right_to_left_stand_for_themselves() {
        let sentence = "w(\"שלום עולם\") at 3.1 s & r -> \"مرحبا\"";
        let expected = "w(&quot;<bdi>שלום עולם</bdi>&quot;) at 3.1 s &amp; r -&gt; \
                        &quot;<bdi>مرحبا</bdi>&quot;";
        assert_eq!(isolated(sentence), expected);
        assert_eq!(isolated("n1 & n2"), "n1 &amp; n2");
    }
}
