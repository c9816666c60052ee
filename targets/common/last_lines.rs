//! The end of a log, as a message quotes it.

use std::collections::VecDeque;

/// Keeps the last lines of a log. Of each stack trace of Java, Node.js or .NET it keeps only the first frame, because
/// the others would push the error out of sight.
#[derive(Debug)]
pub struct LastLines {
    count: usize,
    /// Each with the number of lines before it in the log.
    lines: VecDeque<(usize, String)>,
    seen: usize,
    /// The length of the run of stack frames with which the log ends so far.
    frames: usize,
}

impl LastLines {
    /// Keeps at most `count` lines.
    pub fn new(count: usize) -> LastLines {
        LastLines { count, lines: VecDeque::new(), seen: 0, frames: 0 }
    }

    /// Takes the next line of the log.
    pub fn push(&mut self, line: &str) {
        self.frames = if is_stack_frame(line) { self.frames + 1 } else { 0 };
        match (self.frames, self.lines.back_mut()) {
            (0 | 1, _) => self.keep(line),
            (2, Some((_, first_frame))) => first_frame.push_str(" ..."),
            _ => {}
        }
        self.seen += 1;
    }

    fn keep(&mut self, line: &str) {
        // A log can have millions of lines, so each takes the buffer of the one that it pushes out.
        let is_full = self.lines.len() >= self.count;
        let (_, mut kept) = is_full.then(|| self.lines.pop_front()).flatten().unwrap_or_default();
        line.clone_into(&mut kept);
        self.lines.push_back((self.seen, kept));
        self.lines.truncate(self.count);
    }

    /// The number of lines before the first one that is kept, and those that are kept.
    pub fn finish(self) -> (usize, Vec<String>) {
        let skipped = self.lines.front().map_or(self.seen, |(before, _)| *before);
        (skipped, self.lines.into_iter().map(|(_, line)| line).collect())
    }
}

fn is_stack_frame(line: &str) -> bool {
    line.starts_with([' ', '\t']) && line.trim_start().starts_with("at ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stack_frames_do_not_push_out_their_error() {
        for frame in ["\tat Main.run(Main.java:7)", "    at load (node:internal/modules:9:1)"] {
            let mut last = LastLines::new(4);
            let log = [
                &["start", "ready", "Error: no such module"][..],
                &[frame; 30],
                &["at 5 s", frame],
            ];
            log.concat().into_iter().for_each(|line| last.push(line));
            let expected = ["Error: no such module", &format!("{frame} ..."), "at 5 s", frame];
            assert_eq!(last.finish(), (2, expected.map(String::from).to_vec()));
        }
    }
}
