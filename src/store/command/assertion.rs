//! Finds the first failing assertion in the output of a test runner.

use std::ops::Range;

use splitbrain_support::text;

use super::OutputLine;

/// The most characters of a [`quote`].
const QUOTE: usize = 160;
const TRACEBACK: &str = "Traceback (most recent call last):";
/// The most lines of one assertion.
const LINES: usize = 200;
/// How far above pytest's error the failing statement may begin.
const STATEMENT: usize = 20;

/// The line with which other runners begin a failure: Go, Jest, TAP and minitest.
const HEADINGS: [&str; 4] = ["--- FAIL", "● ", "not ok ", "Failure:"];
/// Text in the first line of a failure in Rust, Java, Node.js and C.
const MESSAGES: [&str; 7] = [
    "panicked at",
    "AssertionError",
    "AssertionFailedError",
    "ComparisonFailure",
    "Assertion failed",
    "assertion failed",
    "Assertion `",
];

/// Its lines; `None` if no known format is recognised.
pub fn locate(output: &[OutputLine]) -> Option<Range<usize>> {
    let lines = Vec::from_iter(output.iter().map(uncoloured));
    find(&Vec::from_iter(lines.iter().map(String::as_str)))
}

/// Why a command failed, in one line: the message of its assertion, after pytest's name of the test, or else its last line.
pub fn quote(output: &[OutputLine]) -> Option<String> {
    let line = match locate(output) {
        Some(found) => {
            let lines = Vec::from_iter(output[..found.end].iter().map(uncoloured));
            let test = lines[..found.start].iter().rev().find_map(|line| pytest_heading(line));
            test.map(|it| format!("{it}: ")).unwrap_or_default() + &message(&lines[found])
        }
        None => output.iter().map(uncoloured).rfind(|line| !line.is_empty())?,
    };
    Some(text::fit(&Vec::from_iter(line.split_whitespace()).join(" "), QUOTE))
}

/// The statement of the test and its location, if the Python exception at `found` is from an installed library.
pub fn calling_frame(output: &[OutputLine], found: &Range<usize>) -> Option<Range<usize>> {
    let lines = Vec::from_iter(output[..found.end].iter().map(uncoloured));
    match lines[found.start] == TRACEBACK {
        true => traceback_caller(&lines, found),
        false => pytest_caller(&lines, found),
    }
}

fn is_in_library(location: &str) -> bool {
    location.contains("-packages/") || location.contains("/lib/python")
}

/// The innermost frame outside the libraries.
fn traceback_caller(lines: &[String], found: &Range<usize>) -> Option<Range<usize>> {
    let frames = Vec::from_iter(found.clone().filter(|at| lines[*at].starts_with("  File ")));
    let own = frames.iter().rposition(|at| !is_in_library(&lines[*at]))?;
    Some(frames[own]..*frames.get(own + 1)?)
}

fn pytest_caller(lines: &[String], found: &Range<usize>) -> Option<Range<usize>> {
    lines.last().filter(|location| is_in_library(location))?;
    let heading = lines[..found.start].iter().rposition(|line| pytest_heading(line).is_some())?;
    let statement = (heading..found.start).find(|at| lines[*at].starts_with('>'))?;
    let location = (statement..found.start).find(|at| lines[*at].contains(".py:"))?;
    Some(statement..location + 1)
}

pub fn uncoloured(line: &OutputLine) -> String {
    anstream::adapter::strip_str(line.text.trim_end()).to_string()
}

/// The test in `____ test_name ____`. The separator of stack frames, `_ _ _`, names none.
fn pytest_heading(line: &str) -> Option<&str> {
    let name = line.strip_prefix("__")?.trim_matches('_').strip_prefix(' ')?.strip_suffix(' ')?;
    line.ends_with("__").then_some(name)
}

/// An assertion without its source code and its stack.
fn message(lines: &[String]) -> String {
    let lines = || lines.iter().map(String::as_str);
    let of_pytest = lines().find_map(|line| line.strip_prefix("E   "));
    let of_traceback =
        lines().skip_while(|it| *it != TRACEBACK).skip(1).find(|it| !is_indented(it));
    let before_stack = lines().take_while(|line| !line.trim_start().starts_with("at "));
    of_pytest.or(of_traceback).map_or_else(|| Vec::from_iter(before_stack).join(" "), String::from)
}

fn find(lines: &[&str]) -> Option<Range<usize>> {
    let found = pytest(lines).or_else(|| traceback(lines)).or_else(|| block(lines))?;
    Some(found.start..found.end.min(found.start + LINES))
}

/// The first line from `start` on that does not belong.
fn end(lines: &[&str], start: usize, belongs: impl Fn(&str) -> bool) -> usize {
    start + lines[start..].iter().take_while(|line| belongs(line)).count()
}

fn is_indented(line: &str) -> bool {
    line.starts_with([' ', '\t'])
}

/// The end of the lines before `last`, without blank ones.
fn trimmed(lines: &[&str], last: usize) -> usize {
    last - lines[..last].iter().rev().take_while(|line| line.trim().is_empty()).count()
}

/// A separator in unittest's output.
fn is_rule(line: &str) -> bool {
    line.starts_with("----------") || line.starts_with("==========")
}

/// The statement behind `>`, the lines behind `E`, and the location after them.
fn pytest(lines: &[&str]) -> Option<Range<usize>> {
    let first = lines.iter().position(|line| line.starts_with("E   "))?;
    let above = first.saturating_sub(STATEMENT)..first;
    let start = above.rev().find(|at| lines[*at].starts_with('>')).unwrap_or(first);
    let last = end(lines, first, |line| line == "E" || line.starts_with("E "));
    let next = end(lines, last, |line| line.trim().is_empty());
    let has_location = lines.get(next).is_some_and(|line| line.contains(".py:"));
    Some(start..if has_location { next + 1 } else { last })
}

/// Python's traceback, with the exception's message up to an empty line. One with an `AssertionError`
/// is preferred, and else the last, since a program may log tracebacks and continue.
fn traceback(lines: &[&str]) -> Option<Range<usize>> {
    let starts = (0..lines.len()).filter(|at| lines[*at] == TRACEBACK);
    let all: Vec<(usize, usize)> =
        starts.map(|start| (start, end(lines, start + 1, is_indented))).collect();
    let is_assertion =
        |it: &&(usize, usize)| lines.get(it.1).is_some_and(|it| it.starts_with("AssertionError"));
    let &(start, message) = all.iter().find(is_assertion).or(all.last())?;
    // unittest puts a diff after an empty line, and each failure between two rules.
    let rule = end(lines, message, |line| !is_rule(line));
    if start > 0 && is_rule(lines[start - 1]) && rule < lines.len() {
        return Some(start..trimmed(lines, rule));
    }
    Some(start..end(lines, message, |line| !line.is_empty()))
}

/// A heading with the indented lines below it, or a message up to an empty line.
fn block(lines: &[&str]) -> Option<Range<usize>> {
    let is_heading = |line: &str| HEADINGS.iter().any(|it| line.trim_start().starts_with(it));
    let is_message = |line: &str| MESSAGES.iter().any(|it| line.contains(it));
    let first = lines.iter().position(|line| is_heading(line) || is_message(line))?;
    // `go test -v` prints the messages above the heading.
    let is_go = lines[first].starts_with("--- FAIL");
    let above = lines[..first].iter().rev().take_while(|line| is_go && is_indented(line)).count();
    let text = match is_heading(lines[first]) && !lines[first].ends_with(':') {
        true => first + 1,
        false => end(lines, first, |line| !line.is_empty()),
    };
    let last = end(lines, text, |line| line.is_empty() || is_indented(line));
    Some(first - above..trimmed(lines, last))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn logged(output: &str) -> Vec<OutputLine> {
        let log: String = output.lines().map(|line| format!("1 stdout {line}\n")).collect();
        super::super::log::parse(&log)
    }

    #[test]
    fn a_quote_is_the_message_of_the_assertion_or_else_the_last_line() {
        for (output, expected) in [
            (
                ">  assert a\nE    AssertionError: lost\nE    assert []\n1 failed",
                "AssertionError: lost",
            ),
            (
                "Traceback (most recent call last):\n  File \"t\"\nOSError: refused\n\nbye",
                "OSError: refused",
            ),
            ("--- FAIL: TestA\n    a_test.go:7: got 1\nFAIL", "--- FAIL: TestA a_test.go:7: got 1"),
            (
                "java.lang.AssertionError: 1\n\tat A.b(A.java:1)\n\nBUILD",
                "java.lang.AssertionError: 1",
            ),
            (
                "___ test_a ___\n_ _ _ _\n>  assert a\nE   assert []\n___ test_b ___\nE   other",
                "test_a: assert []",
            ),
            ("started\n3 orders are missing\n \n", "3 orders are missing"),
        ] {
            assert_eq!(quote(&logged(output)).unwrap(), expected);
        }
        assert_eq!(quote(&[]), None);
    }

    #[test]
    fn an_error_in_a_library_leads_to_the_statement_of_the_test() {
        let frame = |location: &str| {
            let output = format!(
                "___ test_a ___\n>  db.set(1)\n\nt.py:3:\n_ _ _\n>  raise error\nE   OSError\n\n{location}"
            );
            let output = logged(&output);
            calling_frame(&output, &locate(&output).unwrap())
        };
        assert_eq!(frame("v/site-packages/db/client.py:9: OSError"), Some(1..4));
        assert_eq!(frame("helpers.py:9: OSError"), None);
    }

    #[test]
    fn a_traceback_from_a_library_leads_to_the_innermost_frame_of_the_test() {
        let frame = |file: &str| {
            let output = format!(
                "{TRACEBACK}\n  File \"t.py\"\n    main()\n  File \"t.py\"\n    db.set(1)\n  \
                 File \"{file}\"\n    raise error\nOSError"
            );
            let output = logged(&output);
            calling_frame(&output, &locate(&output).unwrap())
        };
        assert_eq!(frame("v/site-packages/db/client.py"), Some(3..5));
        assert_eq!(frame("/usr/lib/python3.11/socket.py"), Some(3..5));
        assert_eq!(frame("helpers.py"), None);
    }

    /// The expected lines are between `<<` and `>>`.
    #[test]
    fn the_assertion_of_common_runners_is_found_whole() {
        for output in [
            "def test():\n  a = 1\n<<>   assert a == \\\n      2\nE   assert 1 == 2\nE\nE   diff\n\n\
             t.py:3: AssertionError>>\n== summary ==\nFAILED t.py - AssertionError",
            "Traceback (most recent call last):\n  File \"a\"\nOSError: refused\n\n\
             <<Traceback (most recent call last):\n  File \"t\"\nAssertionError: 1 != 2\n- 1\n+ 2>>\n\nRan 1",
            "----------\n<<Traceback (most recent call last):\n  File \"t\"\nAssertionError: differ\n\n\
             - 1\n+ 2>>\n\n----------\nRan 1",
            "=== RUN TestA\n<<    a_test.go:7: got 1\n--- FAIL: TestA (0.00s)>>\nFAIL",
            "ok\n<<--- FAIL: TestA (0.00s)\n    a_test.go:7: got 1>>\nFAIL",
            "running\n<<thread 'a' panicked at a.rs:1:1:\nassertion `left == right` failed\n  left: 1>>\n\nfailures:",
            "FAIL a.js\n<<  ● adds\n\n    Expected: 3\n    Received: 4>>\n\nTests: 1 failed",
            "<<org.opentest4j.AssertionFailedError: expected: 1\n\tat A.b(A.java:1)>>",
        ] {
            let expected = &output[output.find("<<").unwrap() + 2..output.rfind(">>").unwrap()];
            let output = output.replacen("<<", "", 1).replace(">>", "");
            let lines: Vec<&str> = output.lines().collect();
            assert_eq!(lines[find(&lines).expect(expected)].join("\n"), expected);
        }
        assert_eq!(find(&["Error: 3 orders are missing", "E"]), None);
    }
}
