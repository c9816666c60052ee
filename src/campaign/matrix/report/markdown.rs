//! The tables for a README, each of which stands there between two marks. What was not measured this time
//! stays as it stands there, if it is of the same version.

use splitbrain_checkers::history::Function;
use splitbrain_checkers::verdict::Kind;

use super::isolation::{Words, words};
use super::{claimed, remark, stale_in_words};
use crate::analysis::Scope;
use crate::analysis::cost::waits_in_short;
use crate::campaign::matrix::{Isolated, Pacelc, Row, Standing, System};
use crate::support::text;

struct Table {
    begin: &'static str,
    end: &'static str,
    head: &'static str,
    /// The rows of a system, with those that stand there. Their first cell is left empty.
    rows: fn(&System, &Block) -> Block,
    /// What the newest run that it shows of a system was about.
    scope: fn(&System) -> Option<&Scope>,
}

/// The rows of a system, each as its cells; the first begins with the system's name.
type Block = Vec<Vec<String>>;

const CUTS: Table = Table {
    begin: "<!-- matrix: written by `splitbrain matrix --readme FILE` -->",
    end: "<!-- end of the matrix -->",
    head: "\
| system | claimed | settings | measured | PACELC | details |
| --- | --- | --- | --- | --- | --- |
",
    rows: in_cuts,
    scope: System::newest_in_cuts,
};
const UNCUT: Table = Table {
    begin: "<!-- matrix, nothing cut: written by `splitbrain matrix --readme FILE` -->",
    end: "<!-- end of the matrix, nothing cut -->",
    head: "\
| system | settings | round trips per read | round trips per write | stale reads | trade-off |
| --- | --- | --- | --- | --- | --- |
",
    rows: uncut,
    scope: System::newest_uncut,
};
const ISOLATED: Table = Table {
    begin: "<!-- matrix, isolation: written by `splitbrain matrix --readme FILE` -->",
    end: "<!-- end of the matrix, isolation -->",
    head: "\
| system | settings | documented | held | violated | transactions |
| --- | --- | --- | --- | --- | --- |
",
    rows: isolated,
    scope: System::newest_isolated,
};
/// How the first row of a system begins, and any row.
const FIRST: &str = "| **";
const ANY: &str = "| ";
/// Between two cells. In a cell a bar follows a backslash.
const BETWEEN: &str = " | ";
const END: &str = " |";

/// There is no place for a table.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the file has no table markers. Add these two lines for the partition table:\n{}\n{}\nThese for the latency \
     table:\n{}\n{}\nThese for the isolation table:\n{}\n{}",
    CUTS.begin, CUTS.end, UNCUT.begin, UNCUT.end, ISOLATED.begin, ISOLATED.end
)]
pub struct NoMarks;

/// The text with its tables written anew. If the systems were asked for by name, the others that are
/// in a table stay there.
pub fn into_markdown(text: &str, systems: &[System]) -> Result<String, NoMarks> {
    let mut written = None;
    for table in [CUTS, UNCUT, ISOLATED] {
        let text = written.as_deref().unwrap_or(text);
        written = table.written_into(text, systems).or(written);
    }
    written.ok_or(NoMarks)
}

impl Table {
    /// `None` if the text has no place for it.
    fn written_into(&self, text: &str, systems: &[System]) -> Option<String> {
        let (before, rest) = text.split_once(self.begin)?;
        let (old, after) = rest.split_once(self.end)?;
        let standing = blocks_of(old);
        let mut blocks = match systems.iter().any(|system| system.named) {
            true => standing.clone(),
            false => Vec::new(),
        };
        for system in systems {
            let is_its = |block: &Block| name(block) == Some(&*system.name);
            let block = self.block(system, standing.iter().find(|block| is_its(block)));
            match blocks.iter().position(is_its) {
                Some(at) => blocks[at] = block,
                None => blocks.push(block),
            }
        }
        let line = |cells: &Vec<String>| format!("{ANY}{}{END}\n", cells.join(BETWEEN));
        let lines: String = blocks.iter().flatten().map(line).collect();
        Some(format!("{before}{}\n{}{lines}\n{}{after}", self.begin, self.head, self.end))
    }

    /// What stands there of another version goes as soon as there is something of this one.
    fn block(&self, system: &System, old: Option<&Block>) -> Block {
        let scope = (self.scope)(system);
        let now = scope.map_or_else(|| system.name.clone(), Scope::target_and_version);
        let now = format!("**{}**", escaped(&now));
        let old = old.filter(|old| scope.is_none() || old[0][0] == now);
        let name = old.map_or(now, |old| old[0][0].clone());
        let mut rows = (self.rows)(system, old.unwrap_or(&Vec::new()));
        rows.iter_mut().take(1).for_each(|first| first[0].clone_from(&name));
        rows
    }
}

/// The rows of a table that has been written before, put together by system.
fn blocks_of(table: &str) -> Vec<Block> {
    let mut blocks: Vec<Block> = Vec::new();
    for line in table.lines() {
        let Some(cells) = line.strip_prefix(ANY).and_then(|line| line.strip_suffix(END)) else {
            continue;
        };
        let mut cells = cells.split(BETWEEN).map(str::to_string).collect();
        add_pacelc(&mut cells);
        match blocks.last_mut() {
            _ if line.starts_with(FIRST) => blocks.push(vec![cells]),
            Some(block) => block.push(cells),
            // The head.
            None => {}
        }
    }
    blocks
}

/// Adds the column that the table of cuts did not have once, as far as the verdict beside it says.
fn add_pacelc(cells: &mut Vec<String>) {
    if let [_, _, _, behaved, _] = &cells[..] {
        let words = behaved.trim_start_matches("**");
        let verdict = Kind::ALL.into_iter().find(|kind| words.starts_with(kind.as_str()));
        let both = Pacelc::new(verdict, None, verdict != Some(Kind::SingleCopy));
        cells.insert(4, both.to_string());
    }
}

/// The system's name, without its version.
fn name(block: &Block) -> Option<&str> {
    block.first()?.first()?.strip_prefix("**")?.split([' ', '*']).next()
}

/// A row for every choice of settings; one for all if none could ever be run.
fn in_cuts(system: &System, old: &Block) -> Block {
    let [settings_at, behaved_at, both_at, seen_at] = [2, 3, 4, 5];
    let is_measured = |cells: &&Vec<String>| cells[behaved_at].starts_with("**");
    let never_run = system.rows.iter().all(|row| row.standing == Standing::NotRunHere)
        && !old.iter().any(|cells| is_measured(&cells));
    let rows = system.rows.iter().take(if never_run { 1 } else { usize::MAX });
    let row = |(position, row): (usize, &Row)| {
        let claimed = if position == 0 { claimed(system.claim.as_ref()) } else { String::new() };
        let settings = match system.rows.len() {
            several @ 2.. if never_run => format!("{several} configurations"),
            _ => row.settings_in_words(),
        };
        let cells = [
            String::new(),
            claimed,
            settings,
            behaved(row),
            row.pacelc.to_string(),
            seen(system, row),
        ];
        let mut cells = cells.map(|cell| escaped(&cell));
        if let Some(old) = old.iter().find(|old| old[settings_at] == cells[settings_at]) {
            let both = row.pacelc.clone().or(Pacelc::read(&old[both_at]));
            cells[both_at] = both.to_string();
            if row.runs.is_empty() && is_measured(&old) {
                [behaved_at, seen_at].into_iter().for_each(|at| cells[at].clone_from(&old[at]));
            }
        }
        cells.into()
    };
    rows.enumerate().map(row).collect()
}

/// The row of these settings that was written before, if there is one.
fn earlier(old: &Block, settings: &str) -> Option<Vec<String>> {
    const SETTINGS: usize = 1;
    let mut row = old.iter().find(|old| old[SETTINGS] == settings)?.clone();
    row[0].clear();
    Some(row)
}

/// A row for every choice of settings that was ever run while nothing was cut.
fn uncut(system: &System, old: &Block) -> Block {
    let row = |row: &Row| {
        let settings = escaped(&row.settings_in_words());
        let Some((run, cost)) = row.uncut.shown().and_then(|run| Some((run, run.cost.as_ref()?)))
        else {
            return earlier(old, &settings);
        };
        let [read, write] =
            [Function::Read, Function::Write].map(|kind| waits_in_short(cost, &kind));
        let chose = match run.choice() {
            Some(choice) => format!("**{}**", choice.as_str()),
            None => format!("? ({})", run.why_open()),
        };
        let cells = [read, write, stale_in_words(cost), chose].map(|cell| escaped(&cell));
        Some([String::new(), settings].into_iter().chain(cells).collect())
    };
    system.rows.iter().filter_map(row).collect()
}

/// A row for every choice of settings of which transactions were ever run.
fn isolated(system: &System, old: &Block) -> Block {
    let row = |row: &Isolated| {
        let Words { settings, promised, held, refuted, transactions, state } = words(row);
        let settings = escaped(&settings);
        if transactions.is_empty() {
            return earlier(old, &settings);
        }
        let held = format!("{} **{held}**", state.mark());
        let cells = [promised, held, refuted, transactions].map(|cell| escaped(&cell));
        Some([String::new(), settings].into_iter().chain(cells).collect())
    };
    system.isolated.iter().filter_map(row).collect()
}

fn behaved(row: &Row) -> String {
    match (row.standing, row.runs.is_empty()) {
        (Standing::NotRunHere, _) => "not run here".to_string(),
        (_, true) => row.verdict_in_words(),
        (_, false) => format!("**{}**", row.verdict_in_words()),
    }
}

/// What the verdict says; without a run, why there is none.
fn seen(system: &System, row: &Row) -> String {
    let Some(run) = row.shown() else { return system.missing.join("; ") };
    let mut seen = run.reason().to_string();
    let remark = remark(row);
    if !remark.is_empty() {
        seen += &format!(" ({remark})");
    }
    seen
}

/// A cell of a Markdown table is one line without bars, and its text is no markup of its own.
fn escaped(text: &str) -> String {
    text::plain(text).replace('|', "\\|").replace('<', "&lt;")
}
