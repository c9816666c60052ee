//! What standard output and standard error can show: colours, and how much in a line.

use std::fmt::Display;
use std::io::{self, IsTerminal};
use std::os::fd::AsFd;
use std::sync::{Mutex, OnceLock, PoisonError};

use anstream::stream::RawStream;
use anstream::{AutoStream, ColorChoice};
use indicatif::{ProgressBar, WeakProgressBar};
use nix::sys::stat::fstat;
use terminal_size::{Width, terminal_size_of};
use textwrap::core::display_width;
use textwrap::{Options, WordSeparator, WordSplitter, WrapAlgorithm};

/// The default width of the output, however wide the terminal.
pub const COLUMNS: usize = 80;
/// A terminal that is narrower breaks lines by itself.
const LEAST: usize = 32;
/// The highest value of `SPLITBRAIN_COLUMNS`.
const MOST: usize = 10_000;

/// Keeps a number on the line of its unit.
const NO_BREAK: char = '\u{a0}';
const UNITS: [&str; 10] = ["ns", "µs", "ms", "s", "min", "h", "%", "KiB", "MiB", "GiB"];

/// How much a command prints.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Detail {
    /// Only the outcome.
    Quiet,
    /// One screen.
    Brief,
    Full,
}

static DETAIL: OnceLock<Detail> = OnceLock::new();

impl Detail {
    /// Sets the level of this process from the flags, or else from `SPLITBRAIN_DETAIL`.
    pub fn choose(verbose: u8, quiet: bool) -> Result<(), String> {
        let variable = std::env::var_os("SPLITBRAIN_DETAIL").unwrap_or_default();
        let detail = match &*variable.to_string_lossy() {
            _ if verbose > 0 => Detail::Full,
            _ if quiet => Detail::Quiet,
            "quiet" => Detail::Quiet,
            "brief" | "" => Detail::Brief,
            "full" => Detail::Full,
            other => {
                return Err(format!(
                    "SPLITBRAIN_DETAIL is `{other}`; expected `quiet`, `brief` or `full`"
                ));
            }
        };
        DETAIL.get_or_init(|| detail);
        Ok(())
    }

    pub fn current() -> Detail {
        DETAIL.get().copied().unwrap_or(Detail::Brief)
    }
}

static WIDTH: OnceLock<usize> = OnceLock::new();

/// Where a text is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Screen {
    pub colours: bool,
    pub columns: usize,
}

impl Screen {
    /// A file or a pipe.
    pub const PLAIN: Screen = Screen { colours: false, columns: COLUMNS };

    pub fn stdout() -> Screen {
        Screen::of(&io::stdout())
    }

    pub fn stderr() -> Screen {
        Screen::of(&io::stderr())
    }

    /// Colours as clap decides on them: not with NO_COLOR, nor where TERM is `dumb`.
    fn of<S: RawStream + AsFd>(stream: &S) -> Screen {
        let columns = terminal_size_of(stream).map_or(COLUMNS, |(Width(width), _)| width.into());
        Screen {
            colours: AutoStream::choice(stream) != ColorChoice::Never,
            columns: WIDTH.get().copied().unwrap_or(columns.clamp(LEAST, COLUMNS)),
        }
    }

    /// Sets the width of this process from `SPLITBRAIN_COLUMNS`, if that has a value.
    pub fn choose_width() -> Result<(), String> {
        let variable = std::env::var_os("SPLITBRAIN_COLUMNS").unwrap_or_default();
        let text = variable.to_string_lossy();
        if !text.is_empty() {
            let columns = text.parse().ok().filter(|it| (LEAST..=MOST).contains(it));
            let columns = columns.ok_or(format!(
                "SPLITBRAIN_COLUMNS is `{text}`; expected a number from {LEAST} to {MOST}"
            ))?;
            WIDTH.get_or_init(|| columns);
        }
        Ok(())
    }

    /// The text in a colour or a style, by its number in ECMA-48 8.3.117, if colours are shown.
    pub fn paint(self, code: &str, text: &str) -> String {
        if self.colours { format!("\u{1b}[{code}m{text}\u{1b}[0m") } else { text.to_string() }
    }

    pub fn bold(self, text: &str) -> String {
        self.paint("1", text)
    }

    pub fn soft(self, text: &str) -> String {
        self.paint("2", text)
    }
}

/// Whether standard error can show progress, which is drawn over and over.
pub fn shows_progress() -> bool {
    io::stderr().is_terminal() && std::env::var_os("TERM").is_none_or(|term| term != "dumb")
}

/// The subcommands with which a message may end.
const ADVISED_COMMANDS: [&str; 3] = ["doctor", "heal", "run"];

static PROGRESS: OnceLock<WeakProgressBar> = OnceLock::new();

/// Makes [`say`] print above this bar, which would otherwise draw over the message.
pub fn say_above(bar: &ProgressBar) {
    PROGRESS.get_or_init(|| bar.downgrade());
}

/// Prints a warning on standard error.
pub fn warn(text: impl Display) {
    say(format!("splitbrain: warning: {text}"));
}

/// Prints a remark on standard error.
pub fn inform(text: impl Display) {
    say(format!("splitbrain: note: {text}"));
}

static ANNOUNCED: Mutex<Vec<String>> = Mutex::new(Vec::new());

/// Prints a message before a run, whose summary may have it too.
pub fn announce(label: &str, message: &str) {
    say(format!("splitbrain: {label}: {}", crate::text::plain(message)));
    let mut announced = ANNOUNCED.lock().unwrap_or_else(PoisonError::into_inner);
    announced.push(message.trim_end_matches('.').into());
}

/// Whether the reader of standard output has seen the message, because standard error goes to the same place.
pub fn was_announced(message: &str) -> bool {
    let announced = ANNOUNCED.lock().unwrap_or_else(PoisonError::into_inner);
    announced.iter().any(|it| it == message.trim_end_matches('.')) && shares_one_stream()
}

fn shares_one_stream() -> bool {
    let streams = [fstat(io::stdout()), fstat(io::stderr())];
    matches!(streams, [Ok(out), Ok(err)] if (out.st_dev, out.st_ino) == (err.st_dev, err.st_ino))
}

/// Says something on standard error. On a terminal it is broken between words; elsewhere somebody
/// may search for it.
pub fn say(text: impl Display) {
    let text = concealed(text.to_string());
    match PROGRESS.get().and_then(WeakProgressBar::upgrade) {
        Some(bar) => bar.suspend(|| print_folded(&text)),
        None => print_folded(&text),
    }
}

static CONCEALED_USER: Mutex<Option<String>> = Mutex::new(None);

/// Masks this user in the URLs of all later messages. `None` ends that.
pub fn conceal_user(user: Option<String>) {
    *CONCEALED_USER.lock().unwrap_or_else(PoisonError::into_inner) = user;
}

/// The mask has the user's length, so that an underline stays in place.
pub fn concealed(text: String) -> String {
    match &*CONCEALED_USER.lock().unwrap_or_else(PoisonError::into_inner) {
        Some(user) => text.replace(&format!("//{user}"), &format!("//{}", "*".repeat(user.len()))),
        None => text,
    }
}

fn print_folded(text: &str) {
    match terminal_size_of(io::stderr()) {
        Some((Width(width), _)) => {
            let columns = usize::from(width).max(LEAST);
            text.lines().flat_map(|line| fold(line, columns)).for_each(|line| eprintln!("{line}"));
        }
        None => eprintln!("{text}"),
    }
}

/// A line that may be indented and may have a name before its text: what follows stands below the text.
/// What others have written, behind a `|`, stays as it is.
fn fold(line: &str, columns: usize) -> Vec<String> {
    let words = line.trim_start();
    let indent = line.len() - words.len();
    if indent > 0 && words.starts_with('|') {
        return vec![line.to_string()];
    }
    let name = words.find("  ").filter(|_| indent > 0).map_or("", |end| &words[..end]);
    let text = words[name.len()..].trim_start();
    let head = &line[..line.len() - text.len()];
    wrap_with_command(head, text, columns)
}

/// As [`wrap_beside`]. A command at the end, as in `To include them: splitbrain run ...`, can still be pasted.
pub fn wrap_with_command(head: &str, text: &str, columns: usize) -> Vec<String> {
    let indent = display_width(head);
    let lines = wrap_beside(head, indent, text, columns);
    let starts = ADVISED_COMMANDS.iter().filter_map(|it| text.find(&format!(": splitbrain {it} ")));
    let Some(colon) = starts.min().filter(|_| lines.len() > 1) else { return lines };
    let (sentence, command) = text.split_at(colon + ": ".len());
    let command = wrap_command(&" ".repeat(indent), command, columns);
    [wrap_beside(head, indent, sentence, columns), command].concat()
}

/// A long command continues over several lines as in a shell.
pub fn wrap_command(head: &str, command: &str, columns: usize) -> Vec<String> {
    let mut lines = wrap_beside(head, display_width(head), command, columns - " \\".len());
    // A line break inside quotes would change the command.
    if lines.iter().any(|line| line.matches('\'').count() % 2 == 1) {
        return vec![format!("{head}{command}")];
    }
    let last = lines.pop();
    lines.into_iter().map(|line| line + " \\").chain(last).collect()
}

/// Lines of at most that many columns, broken at spaces. A longer word stays whole, since it may be a path
/// or a command to copy.
pub fn wrap(text: &str, columns: usize) -> Vec<String> {
    wrap_beside("", 0, text, columns)
}

/// The same behind a head; the lines that follow are indented. Blanks and line breaks in the text
/// count as one blank.
pub fn wrap_beside(head: &str, indent: usize, text: &str, columns: usize) -> Vec<String> {
    let indent = " ".repeat(indent);
    let options = Options::new(columns)
        .initial_indent(head)
        .subsequent_indent(&indent)
        .word_separator(WordSeparator::AsciiSpace)
        .word_splitter(WordSplitter::NoHyphenation)
        .break_words(false)
        .wrap_algorithm(WrapAlgorithm::FirstFit);
    let mut words = String::new();
    for word in text.split_whitespace() {
        let is_unit = UNITS.contains(&word.trim_end_matches([',', '.', ';', ':', ')']));
        words.extend(words.chars().next_back().map(|last| {
            if last == '≥' || is_unit && last.is_ascii_digit() { NO_BREAK } else { ' ' }
        }));
        words += word;
    }
    if words.is_empty() {
        return vec![head.trim_end().to_string()];
    }
    let lines = textwrap::wrap(&words, options);
    lines.into_iter().map(|line| line.trim_end().replace(NO_BREAK, " ")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_broken_between_words_and_never_within() {
        assert_eq!(wrap("aa  bb\ncc", 5), ["aa bb", "cc"]);
        assert_eq!(wrap("a bbbbbb c", 4), ["a", "bbbbbb", "c"]);
        assert_eq!(wrap_beside("head  ", 6, "aa bb", 9), ["head  aa", "      bb"]);
        assert_eq!(wrap_beside("head  ", 6, "", 9), ["head"]);
    }

    #[test]
    fn a_wrapped_command_can_be_pasted() {
        let text = "to repeat: splitbrain run w.yaml --rate 5";
        assert_eq!(
            wrap_with_command("fix ", text, 28),
            ["fix to repeat:", "    splitbrain run w.yaml \\", "    --rate 5"]
        );
        assert_eq!(fold(text, 80), [text]);
        assert_eq!(wrap_command("", "sh -c 'a b c d'", 12), ["sh -c 'a b c d'"]);
    }

    #[test]
    fn a_number_stays_with_its_unit() {
        assert_eq!(wrap("after 10.9 s, or 5 sets", 10), ["after", "10.9 s, or", "5 sets"]);
        assert_eq!(wrap("down ≥ 3 ms", 8), ["down", "≥ 3 ms"]);
    }

    #[test]
    fn names_stay_beside_their_text_and_quotations_as_they_are() {
        assert_eq!(fold("  set    a b c", 12), ["  set    a b", "         c"]);
        assert_eq!(fold("  | a b c d e", 8), ["  | a b c d e"]);
        assert_eq!(fold("a b c", 3), ["a b", "c"]);
    }

    #[test]
    fn colours_are_left_out_where_they_are_not_shown() {
        assert_eq!(Screen::PLAIN.bold("a"), "a");
        assert_eq!(Screen { colours: true, ..Screen::PLAIN }.bold("a"), "\u{1b}[1ma\u{1b}[0m");
    }
}
