//! The user's command and its output: a section and a lane of the page, its failing assertion, and the
//! last lines for the terminal and JUnit.

use std::ops::Range;

use serde::Serialize;
use splitbrain_analysis::{Role, RunData};
use splitbrain_checkers::history::Time;
use splitbrain_store::COMMAND_LOG;
use splitbrain_store::command::assertion::{self, uncoloured};
use splitbrain_store::command::{OutputLine, Stream};
use splitbrain_support::screen::Screen;
use splitbrain_support::text::{self, escape};

use super::logs::{row, table};

/// The page shows so many lines from the start and from the end of the output, and so many after the
/// start and after the end of each fault.
const FIRST: usize = 200;
const LAST: usize = 800;
const PER_EVENT: usize = 50;
/// Characters of a line that the page shows.
const WIDTH: usize = 1000;
/// Characters of an assertion that the page shows, and lines of it that the terminal shows.
const ASSERTION_COLUMNS: usize = 100_000;
const ASSERTION_LINES: usize = 30;
/// The last lines that the terminal and JUnit show.
const TERMINAL: usize = 10;
const JUNIT: usize = 200;

/// The command's lane of the timeline. Times are in seconds.
#[derive(Debug, Serialize)]
pub struct Lane {
    from: f64,
    to: f64,
    failed: bool,
    /// The start and the end of each earlier execution.
    earlier: Vec<[f64; 2]>,
    /// The lines that the page shows: time and the start of the text.
    lines: Vec<(f64, String)>,
}

pub fn lane(data: &RunData) -> Option<Lane> {
    let run = data.diagnosis.command.as_ref()?;
    let line = |index: usize| {
        let OutputLine { time, text, .. } = &run.output[index];
        (time.as_secs_f64(), text::fit(&text::plain(text), 120))
    };
    Some(Lane {
        from: run.record.as_ref()?.started.as_secs_f64(),
        to: run.ended().map_or(data.history.end, |ended| ended.time).as_secs_f64(),
        failed: data.violations().any(|result| result.role() == Role::Command),
        earlier: (run.earlier().iter())
            .map(|it| [it.started, it.ended.time].map(|time| time.as_secs_f64()))
            .collect(),
        lines: shown(&run.output, &events(data)).into_iter().map(line).collect(),
    })
}

/// The output between the faults; empty if the run had no command.
pub fn section(data: &RunData) -> String {
    let Some(run) = &data.diagnosis.command else { return String::new() };
    let mut events = events(data);
    let mut rows: Vec<(Time, String)> = Vec::new();
    let mut next = 0;
    for index in shown(&run.output, &events) {
        if index > next {
            let time = run.output[next].time;
            let lines = text::count(index - next, "line", "lines");
            rows.push((time, row("event", &["", ""], &format!("{lines} more in {COMMAND_LOG}"))));
        }
        next = index + 1;
        let OutputLine { time, stream, text } = &run.output[index];
        let class = if *stream == Stream::Note { "event" } else { "" };
        let cells = [&time.to_string(), stream.as_str()];
        rows.push((*time, row(class, &cells, &text::fit(text, WIDTH))));
    }
    let exits = run.earlier().iter().map(|it| &it.ended);
    events.extend(exits.map(|it| (it.time, format!("the command {}", it.status))));
    // The exit comes after the lines that were read with it.
    let last_line = run.output.last().map_or(Time(0), |line| line.time);
    let exit = run.ended().map(|it| (it.time, format!("the command {}", it.status)));
    let exit = exit.map(|(time, text)| (time.max(last_line), (time, text)));
    let events = events.drain(..).map(|event| (event.0, event)).chain(exit);
    rows.extend(
        events.map(|(at, (time, text))| (at, row("event", &[&time.to_string(), ""], &text))),
    );
    rows.sort_by_key(|(time, _)| *time);
    format!(
        "<pre><code>{}</code></pre>{}<p class=\"note\">A \
         line has the time at which splitbrain read it, which is late if the command buffers its \
         output. The log is in <a href=\"{COMMAND_LOG}\">{COMMAND_LOG}</a>.</p>",
        escape(&run.command.to_string()),
        table(&["time", "stream", "line"], rows.into_iter().map(|(_, row)| row)),
    )
}

/// The start and the end of every fault window.
fn events(data: &RunData) -> Vec<(Time, String)> {
    let edges = data.cluster.windows.iter().flat_map(|window| {
        [(window.began, "fault"), (window.heal_commanded, "heal")]
            .map(|(time, edge)| (time, format!("{edge}: {}", window.name)))
    });
    edges.collect()
}

/// The indices of the lines that the page shows, in order.
fn shown(output: &[OutputLine], events: &[(Time, String)]) -> Vec<usize> {
    let after = |(time, _): &(Time, String)| output.partition_point(|line| line.time < *time);
    let starts: Vec<usize> = events.iter().map(after).collect();
    let is_shown = |&index: &usize| {
        index < FIRST
            || index + LAST >= output.len()
            || output[index].stream == Stream::Note
            || starts.iter().any(|&start| (start..start + PER_EVENT).contains(&index))
    };
    (0..output.len()).filter(is_shown).collect()
}

fn last_lines(data: &RunData, count: usize) -> &[OutputLine] {
    let output = data.diagnosis.command.as_ref().map_or(&[][..], |run| run.last_output());
    &output[output.len().saturating_sub(count)..]
}

/// The output, if the command is a reason why the run did not pass, and its failing assertion.
fn failed_output(data: &RunData) -> Option<(&[OutputLine], Option<Range<usize>>)> {
    let is_reason = data.outcome.reasons.iter().any(|it| it.role() == Some(Role::Command));
    let output = data.diagnosis.command.as_ref().filter(|_| is_reason)?.last_output();
    (!output.is_empty()).then(|| (output, assertion::locate(output)))
}

/// For the top of the page: the failing assertion, or else the end of the output.
pub fn failure(data: &RunData) -> String {
    let Some((output, assertion)) = failed_output(data) else { return String::new() };
    let (title, lines) = match assertion {
        Some(lines) => ("Failing assertion", &output[lines]),
        None => ("End of the command's output", last_lines(data, TERMINAL)),
    };
    let text: Vec<String> = lines.iter().map(|it| uncoloured(it).replace('\t', "    ")).collect();
    let text = text::fit(&text.join("\n"), ASSERTION_COLUMNS);
    format!(
        "<h2>{title}, at {}</h2><pre class=\"assertion\">{}</pre>\
         <p class=\"more\"><a href=\"#command\">All output</a></p>",
        lines[0].time,
        text.lines().map(escape).collect::<Vec<_>>().join("\n"),
    )
}

/// The failing assertion with whole lines, and the end of the output after it.
pub fn terminal_lines(data: &RunData, screen: Screen) -> Vec<String> {
    let Some((output, assertion)) = failed_output(data) else { return Vec::new() };
    let mut lines = Vec::new();
    let assertion = assertion.unwrap_or_default();
    if !assertion.is_empty() {
        lines.push(screen.bold(&format!("Failing assertion, at {}", output[assertion.start].time)));
        let options = textwrap::Options::new(screen.columns).initial_indent("  ");
        for line in &output[assertion.clone()] {
            let line = text::plain(&text::fit(&uncoloured(line), WIDTH));
            let parts = textwrap::wrap(&line, options.clone().subsequent_indent("      "));
            lines.extend(parts.into_iter().map(String::from));
        }
        if lines.len() > ASSERTION_LINES {
            lines.truncate(ASSERTION_LINES);
            lines.push(screen.soft("  (the rest is in the report)"));
        }
    }
    let end = &output[assertion.end.max(output.len().saturating_sub(TERMINAL))..];
    let line = |line: &OutputLine| {
        let line = format!("  {:>8.3} s | {}", line.time.as_secs_f64(), text::plain(&line.text));
        text::fit(line.trim_end(), screen.columns)
    };
    lines.extend((!end.is_empty()).then(|| screen.bold("End of the command's output")));
    lines.extend(end.iter().map(line));
    lines
}

/// At most `count` lines of the failing assertion, or else of the end of the output.
pub fn excerpt(data: &RunData, count: usize, screen: Screen) -> Vec<String> {
    let Some((output, assertion)) = failed_output(data) else { return Vec::new() };
    // The headline has the message, so a library's frame would add nothing.
    let assertion = assertion.map(|it| assertion::calling_frame(output, &it).unwrap_or(it));
    let shown = assertion.map_or_else(|| last_lines(data, count), |lines| &output[lines]);
    let line = |it: &OutputLine| {
        text::fit(&format!("  | {}", text::plain(&uncoloured(it))), screen.columns)
    };
    let mut lines = Vec::from_iter(shown.iter().map(line));
    if lines.len() > count {
        // Test runners put the message at either end.
        lines.splice(count / 2..lines.len() - (count - 1) / 2, ["  | …".to_string()]);
    }
    lines
}

/// The end of the output as in the log, for the JUnit case of the command.
pub fn junit_output(data: &RunData) -> String {
    // XML has no way to write these two.
    let output: String = last_lines(data, JUNIT).iter().map(OutputLine::formatted).collect();
    output.replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}

#[cfg(test)]
mod tests {
    use splitbrain_analysis::synthetic::command::run;
    use splitbrain_store::command::CommandStatus;

    use super::*;
    use crate::page::html;
    use crate::result::junit;
    use crate::terminal;

    /// A failed command that wrote a line every millisecond for 8 s.
    fn chatty(text: &str) -> RunData {
        let mut data = run(8_000, CommandStatus::Code(1));
        let line = |number: u64| OutputLine {
            time: Time(number * 1_000_000),
            stream: Stream::Stdout,
            text: format!("{text} {number}."),
        };
        data.diagnosis.command.as_mut().unwrap().output = (0..8_000).map(line).collect();
        data
    }

    #[test]
    fn the_page_shows_both_ends_and_the_lines_after_a_fault_in_order() {
        let data = chatty("line");
        let section = section(&data);
        let after_fault = format!("line {}.", data.cluster.windows[0].began.0 / 1_000_000 + 1);
        let parts = ["line 0.", "lines more", "fault: isolate n1", &after_fault, "line 7999."];
        let parts = parts.into_iter().chain(["exited with code 1", "heal: isolate n1"]);
        let places: Vec<usize> = parts.map(|part| section.find(part).expect(part)).collect();
        assert!(places.is_sorted() && !section.contains("line 3000."), "{places:?}");
    }

    #[test]
    fn a_failing_assertion_is_shown_whole_however_much_follows() {
        let mut data = chatty("line");
        let message = format!("E   assert <b>{} == 'end'", "7 ".repeat(200));
        data.diagnosis.command.as_mut().unwrap().output[4_000].text = message;
        assert!(failure(&data).contains("assert &lt;b&gt;7 7") && failure(&data).contains("end"));
        let lines = terminal_lines(&data, Screen::PLAIN);
        assert!(lines.iter().all(|line| text::columns(line) <= 80), "{lines:#?}");
        assert!(lines.concat().contains("== 'end'") && lines.concat().contains("line 7999."));
        assert_eq!(failure(&run(60_000, CommandStatus::Code(0))), "");
    }

    #[test]
    fn the_brief_summary_states_the_exit_code_once() {
        let mut data = chatty("line");
        data.diagnosis.story = splitbrain_analysis::explain::story::of_run(&data);
        let brief = splitbrain_support::screen::Detail::Brief;
        let result = &crate::result::TestResult::of_run(&data);
        let frame = crate::terminal::frame::Frame { result, detail: brief, screen: Screen::PLAIN };
        let summary = terminal::printout(&data, frame, Vec::new()).to_string();
        assert_eq!(summary.matches("exited").count(), 1, "{summary}");
        assert!(summary.contains("| line 7999.") && summary.lines().count() < 24, "{summary}");
    }

    #[test]
    fn markup_in_the_output_stays_text() {
        let data = chatty("</script><b>größe]]>");
        let (page, xml) = (html::html(&data).unwrap(), junit::junit(&data).unwrap());
        assert!(page.contains("&lt;b&gt;größe") && !page.contains("<b>größe"));
        let report = quick_junit::Report::deserialize_from_str(&xml).unwrap();
        let cases = &report.test_suites[0].test_cases;
        let case = cases.iter().find(|case| case.name.as_str() == "command").unwrap();
        assert!(case.system_out.as_ref().unwrap().as_str().contains("<b>größe]]> 7999."));
        assert!(terminal::terminal(&data, Screen::PLAIN).contains("größe]]> 7999."));
    }
}
