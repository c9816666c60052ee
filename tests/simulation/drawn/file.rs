//! Draws a workload file that a reader of the manual might write.

use std::collections::BTreeMap;

use rand::Rng;
use rand::seq::IndexedRandom;
use splitbrain_spec::{Check, RunSpec};
use splitbrain_workload::DataType;

use super::choices::{Choice, Choices};
use super::ledger::{Design, Flaw};
use crate::case::pick;

#[derive(Clone)]
pub struct File {
    pub workloads: Vec<Workload>,
    phases: Vec<&'static str>,
}

#[derive(Clone)]
pub struct Workload {
    /// They select its [choices](Choice).
    tags: Vec<&'static str>,
    /// A list or map lacks its brackets.
    fields: BTreeMap<&'static str, String>,
}

impl File {
    pub fn draw(design: Design, random: &mut impl Rng) -> File {
        let mut tags = vec![design.flaw.tag()];
        tags.extend((design.nodes == 1).then_some("one-node"));
        tags.extend((design.flaw == Flaw::Diverges).then_some("diverging"));
        let mut phases = Vec::new();
        for choice in &Choices::get().phases {
            if let Some(phase) = choice.draw(&tags, random) {
                tags.push(choice.name.as_str());
                phases.push(phase);
            }
        }
        let count = pick(random, &[1, 1, 1, 1, 1, 1, 1, 2]);
        tags.extend((count > 1).then_some("several"));
        let workloads = (0..count).map(|_| Workload::draw(design, tags.clone(), random)).collect();
        File { workloads, phases }
    }

    /// The same file with one more check, a tighter limit or a written default for the workload at `position`, which
    /// has this plan.
    pub fn stricter(&self, position: usize, plan: &RunSpec, random: &mut impl Rng) -> File {
        let mut file = self.clone();
        let workload = &mut file.workloads[position];
        let has_settle = self.phases.iter().any(|it| it.contains("settle"));
        match random.random_range(0..6) {
            0 | 1 => workload.add_check(plan, random),
            2 | 3 => workload.tighten_limit(),
            4 if !has_settle => file.phases.push("settle: 10s"),
            _ => workload.write_default(random),
        }
        file
    }

    pub fn text(&self) -> String {
        let clients = match &self.workloads[..] {
            [only] => only.entries().join("\n"),
            several => {
                let line = |(workload, name): (&Workload, char)| {
                    format!("\n  {name}: {{ {} }}", workload.entries().join(", "))
                };
                format!("workloads:{}", String::from_iter(several.iter().zip('a'..).map(line)))
            }
        };
        format!("{clients}\nphases: [{}]\n", self.phases.join(", "))
    }
}

impl Workload {
    fn draw(design: Design, mut tags: Vec<&'static str>, random: &mut impl Rng) -> Workload {
        let choices = Choices::get();
        let mut types = Vec::from_iter(&choices.types);
        if design.flaw == Flaw::Diverges {
            types.retain(|(name, _)| DataType::find(name).unwrap().copies.is_some());
        }
        let name = types.choose_weighted(random, |it| *it.1).unwrap().0.as_str();
        tags.push(name);
        tags.extend(design.emulates(DataType::find(name).unwrap()).then_some("emulated"));
        let clients: usize = pick(random, &[1, 2, 4]);
        let mut fields = BTreeMap::from([
            ("type", name.to_string()),
            ("clients", clients.to_string()),
            ("rate", format!("{}/s", choices.rate / (clients * design.nodes))),
        ]);
        for choice in &choices.fields {
            if let Some(value) = choice.draw(&tags, random) {
                tags.push(choice.name.as_str());
                fields.entry(choice.name.as_str()).or_insert_with(|| value.to_string());
            }
        }
        Workload { tags, fields }
    }

    fn field(&self, name: &str) -> Option<&str> {
        self.fields.get(name).map(String::as_str)
    }

    /// Whether a correct store may violate its limit.
    pub fn has_tight_limit(&self) -> bool {
        Choices::get().tight.iter().any(|it| self.field("expect") == Some(it.as_str()))
    }

    fn checks(&self, name: &str) -> bool {
        self.field("check").is_some_and(|all| all.split(", ").any(|it| it == name))
    }

    /// The rule for replicas: only `diverges` lets them stay different.
    pub fn allows_divergence(&self) -> bool {
        self.field("diverges").is_some()
    }

    /// The rule for lost writes: how many a limit allows, or `None` if the file allows any number by name.
    pub fn allowed_loss(&self) -> Option<usize> {
        let is_lossy =
            (self.checks("at-most-once") || self.checks("cache")) && !self.checks("durable");
        match self.field("expect").and_then(|it| it.strip_prefix("lost")) {
            Some(limit) => {
                Some(limit.strip_prefix('<').map_or(0, |it| it.parse::<usize>().unwrap() - 1))
            }
            None if is_lossy || self.field("loses").is_some() => None,
            None => Some(0),
        }
    }

    fn choices(&self, field: &str) -> Vec<&'static Choice> {
        let all = Choices::get().fields.iter();
        all.filter(|it| it.name == field && it.applies(&self.tags)).collect()
    }

    /// Lists the effective checks and a further one. As a default, `available` is only informational.
    fn add_check(&mut self, plan: &RunSpec, random: &mut impl Rng) {
        let effective = plan.judged_checks().into_iter().filter(|it| *it != Check::Available);
        let mut checks: Vec<&str> = effective.map(|it| it.as_str()).collect();
        let lists = self.choices("check").into_iter().flat_map(|it| &it.values);
        let mut others: Vec<&str> = lists.flat_map(|it| it.split(", ")).collect();
        others.retain(|it| !checks.contains(it));
        checks.extend(others.choose(random).copied());
        self.fields.insert("check", checks.join(", "));
    }

    /// Takes the next limit on the same metric, or forbids loss if there is no limit.
    fn tighten_limit(&mut self) {
        let next = match self.field("expect") {
            None => Some("lost=0".to_string()),
            Some(limit) => {
                let mut steps =
                    self.choices("expect").into_iter().flat_map(|it| it.values.windows(2));
                steps.find(|it| it[0] == limit).map(|it| it[1].clone())
            }
        };
        self.fields.extend(next.map(|it| ("expect", it)));
    }

    fn write_default(&mut self, random: &mut impl Rng) {
        let mut unwritten = Vec::from_iter(&Choices::get().defaults);
        unwritten.retain(|it| it.applies(&self.tags) && self.field(&it.name).is_none());
        if let Some(&default) = unwritten.choose(random) {
            self.fields.insert(default.name.as_str(), default.values[0].clone());
        }
    }

    fn entries(&self) -> Vec<String> {
        let entry = |(name, value): (&&str, &String)| match *name {
            "operations" => format!("{name}: {{ {value} }}"),
            "check" | "expect" => format!("{name}: [{value}]"),
            _ => format!("{name}: {value}"),
        };
        self.fields.iter().map(entry).collect()
    }
}
