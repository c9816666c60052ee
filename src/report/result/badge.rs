//! `badge.svg`: the outcome of a run, for a project's README.

use splitbrain_analysis::{Outcome, Status};
use splitbrain_checkers::verdict::Kind;
use splitbrain_support::text::escape;

/// Pixels beside each text.
const PADDING: usize = 6;

/// The badge of a run: `partitions: CP, pass`, `faults: fail, writes lost`.
pub(crate) fn of_outcome(outcome: &Outcome) -> String {
    let cap = outcome.cap.map_or("", Kind::as_str);
    let label = if outcome.label == cap { "" } else { &outcome.label };
    let mut parts = vec![cap, outcome.status.as_str(), label];
    parts.retain(|part| !part.is_empty());
    let subject = if outcome.cap.is_some() { "partitions" } else { "faults" };
    svg(subject, &parts.join(", "), status_colour(outcome.status))
}

/// The badge of a CAP verdict alone; `None`: the run ended without a verdict.
pub fn badge(kind: Option<Kind>) -> String {
    svg("partitions", kind.map_or("no verdict", Kind::as_str), colour(kind))
}

fn status_colour(status: Status) -> &'static str {
    match status {
        Status::Pass => "#1a7f37",
        Status::Fail => "#cf222e",
        Status::Unknown => "#9a6700",
    }
}

fn svg(label: &str, verdict: &str, colour: &str) -> String {
    let (label_width, verdict_width) = (width(label), width(verdict));
    let verdict = &escape(verdict);
    let (left, right) = (label_width + 2 * PADDING, verdict_width + 2 * PADDING);
    let all = left + right;
    // The length of a text is fixed, so that it fits whatever the reader's font is.
    let text = |at: usize, length: usize, text: &str| {
        format!("<text x=\"{at}\" y=\"14\" textLength=\"{length}\">{text}</text>")
    };
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{all}\" height=\"20\" role=\"img\" \
         aria-label=\"{label}: {verdict}\">\n\
         <title>{label}: {verdict}</title>\n\
         <clipPath id=\"r\"><rect width=\"{all}\" height=\"20\" rx=\"3\"/></clipPath>\n\
         <g clip-path=\"url(#r)\">\n\
         <rect width=\"{left}\" height=\"20\" fill=\"#484f58\"/>\n\
         <rect x=\"{left}\" width=\"{right}\" height=\"20\" fill=\"{colour}\"/>\n\
         </g>\n\
         <g fill=\"#fff\" font-family=\"Verdana, DejaVu Sans, sans-serif\" font-size=\"11\">\n\
         {}\n{}\n\
         </g>\n\
         </svg>\n",
        text(PADDING, label_width, label),
        text(left + PADDING, verdict_width, verdict),
    )
}

/// As on the page of the matrix; dark enough for white text.
fn colour(kind: Option<Kind>) -> &'static str {
    match kind {
        Some(Kind::CP) => "#0072b2",
        Some(Kind::CHalts) => "#3b6f94",
        Some(Kind::AP) => "#b85c00",
        Some(Kind::Mixed) => "#00704f",
        Some(Kind::Neither) => "#a8326e",
        Some(Kind::SingleCopy | Kind::Inconclusive) | None => "#59636e",
    }
}

/// Of a text in 11 pixels of Verdana, in pixels.
fn width(text: &str) -> usize {
    let tenths = |letter: char| match letter {
        'i' | 'l' => 30,
        ' ' | ',' | 'r' | 't' => 43,
        'm' => 107,
        'C' | 'A' => 76,
        _ => 67,
    };
    text.chars().map(tenths).sum::<usize>().div_ceil(10)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Relative luminance as WCAG 2.1 defines it.
    fn luminance(colour: &str) -> f64 {
        let channel = |at: usize| {
            let value = f64::from(u8::from_str_radix(&colour[at..at + 2], 16).unwrap()) / 255.0;
            if value <= 0.039_28 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) }
        };
        0.2126 * channel(1) + 0.7152 * channel(3) + 0.0722 * channel(5)
    }

    #[test]
    fn white_text_can_be_read_on_every_colour() {
        let statuses = [Status::Pass, Status::Fail, Status::Unknown].map(status_colour);
        for colour in Kind::ALL.map(Some).into_iter().chain([None]).map(colour).chain(statuses) {
            let contrast = 1.05 / (luminance(colour) + 0.05);
            assert!(contrast >= 4.5, "{colour}: {contrast}");
        }
    }

    #[test]
    fn it_names_the_verdict() {
        let badge = badge(Some(Kind::CP));
        assert!(badge.contains("<title>partitions: CP</title>"), "{badge}");
        assert!(super::badge(None).contains("no verdict</text>"));
    }
}
