//! What was seen in cuts: from the foot of the ladder of models to its top, and, from left to right, how much
//! was answered. Where a system is said to be there is a ghost.

use std::path::Path;

use splitbrain_checkers::ladder::{Model, Standing};
use splitbrain_checkers::verdict::Kind;

use super::{Line, Map, Mark, Meaning, add, arrange, name, place};
use crate::analysis::{Summary, meaning};
use crate::campaign::matrix::System;
use crate::campaign::matrix::report::page::{address, kind_style};
use crate::plan::Claim;

const RULED_OUT: &str = "the CAP theorem rules out this corner";

/// Rows that have a place on the map, and those that have none.
#[derive(Default)]
struct Measured<'a> {
    points: Vec<Mark>,
    /// Claims that the default settings did not bear out, each with the point.
    differing: Vec<(&'a Claim, usize)>,
    others: Vec<String>,
}

/// The map of all rows in whose runs a cut counted.
pub fn map(systems: &[System], folder: &Path) -> Map {
    let mut measured = Measured::default();
    systems.iter().for_each(|system| measured.add(system, folder));
    let Measured { mut points, differing, others } = measured;
    let claims = systems.iter().filter_map(|system| system.claim.as_ref());
    let is_claimed = |kind: &Kind| claims.clone().any(|claim| claim.verdicts.contains(kind));
    let mut ghosts: Vec<Mark> =
        Kind::ALL.into_iter().filter(is_claimed).filter_map(ghost).collect();
    let names = Model::STEPS.iter().map(|step| step.name()).chain(["none of these"]);
    let names: Vec<&'static str> = names.collect();
    let (bands, foot) = arrange(&names, RULED_OUT, ghosts.iter_mut().chain(&mut points).collect());
    let mut lines = Vec::new();
    for (claim, point) in differing {
        let styles: Vec<&str> = claim.verdicts.iter().map(|kind| kind_style(*kind)).collect();
        let from = ghosts.iter().filter(|ghost| styles.contains(&ghost.style));
        lines.extend(from.map(|ghost| line(ghost, &points[point])));
    }
    let mut notes = vec![
        "A ring marks a claimed verdict. A dashed line leads to the measured default settings if their \
         verdict differs."
            .to_string(),
        "↑: the check of a stronger model timed out, so the point may belong higher.".to_string(),
    ];
    if !others.is_empty() {
        notes.push(format!(
            "Not shown, because they have no CP or AP position: {}.",
            others.join(", ")
        ));
    }
    let tick = |percent: u32| (place(f64::from(percent) / 100.0), format!("{percent} %"));
    Map {
        title: "Consistency and availability during a network partition",
        lead: "Vertical: the strongest consistency model that held in a complete check. Horizontal: the share \
               of operations that got a response on the least available live node, with reads and writes \
               weighted equally.",
        height: foot + 40.0,
        bands,
        points,
        ghosts,
        lines,
        ticks: [0, 25, 50, 75, 100].map(tick).into(),
        axis: "availability of the least available live node during a partition",
        foot,
        ruled_out: RULED_OUT,
        legend: Kind::ALL.map(in_the_legend).into(),
        notes,
    }
}

fn in_the_legend(kind: Kind) -> Meaning {
    Meaning { style: kind_style(kind), name: kind.as_str(), meaning: meaning(kind) }
}

impl<'a> Measured<'a> {
    fn add(&mut self, system: &'a System, folder: &Path) {
        let mut points = Vec::new();
        for row in &system.rows {
            let Some(run) = row.shown() else { continue };
            let name = name(system, row);
            match run.worst_served.filter(|_| run.kind != Kind::Inconclusive) {
                Some(share) => add(&mut points, row, point(name, run, share, folder)),
                None => self.others.push(format!("{name} ({})", run.behaviour())),
            }
        }
        let claim = system.claim.as_ref();
        if let (Some(claim), Some(point)) = (claim, points.first())
            && !claim.verdicts.iter().any(|kind| kind_style(*kind) == point.style)
        {
            self.differing.push((claim, self.points.len()));
        }
        self.points.extend(points);
    }
}

/// Where a row was measured: at the strongest model that a complete check did not refute.
fn point(name: String, run: &Summary, share: f64, folder: &Path) -> Mark {
    let kept = run.strongest_kept();
    let band = kept.and_then(|kept| Model::STEPS.iter().position(|step| *step == kept));
    let band = band.unwrap_or(Model::STEPS.len());
    let is_unknown = |(_, standing): (&Model, &Standing)| *standing == Standing::Unknown;
    Mark {
        may_be_higher: run.ladder.iter().take(band).any(is_unknown),
        report: address(&run.report, folder),
        title: run.sentence.clone(),
        ..Mark::new(share, band, kind_style(run.kind), name)
    }
}

/// Where those are that are said to be of this kind; `None` if it has no place.
fn ghost(kind: Kind) -> Option<Mark> {
    let (share, model) = match kind {
        Kind::CP | Kind::CHalts => (0.0, Model::Linearizable),
        Kind::Mixed => (0.5, Model::Sequential),
        Kind::AP => (1.0, Model::Eventual),
        Kind::Neither | Kind::SingleCopy | Kind::Inconclusive => return None,
    };
    let band = Model::STEPS.iter().position(|step| *step == model)?;
    Some(Mark::new(share, band, kind_style(kind), format!("claimed {kind}")))
}

/// A bow, so that lines between the same bands do not hide each other.
fn line(from: &Mark, to: &Mark) -> Line {
    let (middle_x, middle_y) = ((from.x + to.x) / 2.0, (from.y + to.y) / 2.0);
    let bow = (to.x - from.x).abs().min(60.0);
    Line {
        path: format!(
            "M{:.0} {:.0}Q{:.0} {:.0} {:.0} {:.0}",
            from.x,
            from.y,
            middle_x + bow / 3.0,
            middle_y - bow,
            to.x,
            to.y
        ),
    }
}
