//! `power-cut`: all processes of a node stop at once, and its unsynced data is discarded.

use std::io;
use std::sync::Arc;

use async_trait::async_trait;
use splitbrain_checkers::history::Name;
use splitbrain_injectors::disk::{Damage, FileSystem, Lost, Survivors};
use splitbrain_sandbox::SharedDisk;
use splitbrain_support::text;

use crate::dropped::Dropped;
use crate::effect::Unverified;
use crate::options::share;
use crate::wipe::{WIPE, Wiped};
use crate::{
    Effect, Evidence, Fault, FaultContext, FaultSpec, Injector, InvalidOption, Needs, NodeState,
    Ongoing, Options, wipe,
};

pub const POWER_CUT: Fault = Fault {
    name: "power-cut",
    about: "simulates power loss: kills the node, discards its unsynced writes (`keep: 50%` keeps half, \
            `wipe: true` discards all data) and restarts it when the fault ends",
    example: "all",
    done: "without power",
    options: &[("keep", "50%"), (FILESYSTEM, "ext4"), WIPE],
    subject: None,
    leaves: NodeState::Ended,
    may_lose_data: true,
    is_recorded: true,
    injector: &PowerCut,
};

const FILESYSTEM: &str = "filesystem";

struct PowerCut;

#[async_trait]
impl Injector for PowerCut {
    fn needs(&self, _: &Options) -> Needs {
        Needs { disk: true, ..Needs::default() }
    }

    fn validate(&self, options: &Options) -> Vec<InvalidOption> {
        let invalid = |option, accepted: &str, error: Option<String>| {
            Some(InvalidOption { option, message: error?, accepted: accepted.into() })
        };
        let keep = invalid("keep", "`50%`", kept(options).err());
        let file_system = invalid(FILESYSTEM, "`ext4`, `xfs`", file_system(options).err());
        keep.into_iter().chain(file_system).chain(wipe::validate(options)).collect()
    }

    fn label(&self, nodes: &str, options: &Options) -> Option<String> {
        let verb = wipe::verb(POWER_CUT.name, options);
        options
            .value("keep")
            .or(options.value(FILESYSTEM))
            .is_none()
            .then(|| format!("{verb} {nodes}"))
    }

    async fn begin(&self, context: FaultContext) -> io::Result<Box<dyn Ongoing>> {
        // All nodes are paused first, so that none sees another fail and no sync in progress completes.
        context.each(|server| server.halt()).await?;
        context.each(|server| async { server.disk()?.power_off().await }).await?;
        let mut volumes = SharedVolumes::power_off(&context).await?;
        context.each(|server| server.set_powered(false)).await?;
        context.each(|server| server.kill()).await?;
        volumes.discard_writes(&context).await?;
        let wiped = wipe::apply(&context).await?;
        Ok(Box::new(PoweredOff { context, wiped, volumes }))
    }
}

struct PoweredOff {
    context: FaultContext,
    wiped: Wiped,
    volumes: SharedVolumes,
}

/// The volumes that the affected nodes share with other writers.
#[derive(Default)]
struct SharedVolumes {
    off: Vec<Arc<SharedDisk>>,
    /// They keep their power, because a writer is not affected.
    on: Vec<Arc<SharedDisk>>,
    damage: Vec<(Name, Damage)>,
    /// About one on which such a writer uses the same files.
    spared: Option<Unverified>,
}

impl SharedVolumes {
    async fn power_off(context: &FaultContext) -> io::Result<SharedVolumes> {
        let (affected, mut volumes) = (Vec::from_iter(context.names()), SharedVolumes::default());
        let shared = context.each(|server| async { Ok(server.disk()?.shared.clone()) }).await?;
        for volume in shared.concat() {
            if volumes.off.iter().chain(&volumes.on).any(|other| Arc::ptr_eq(other, &volume)) {
                continue;
            }
            if volume.writers.iter().all(|writer| affected.contains(writer)) {
                volume.disk.power_off().await?;
                volumes.off.push(volume);
            } else {
                volumes.on.push(volume);
            }
        }
        Ok(volumes)
    }

    /// Discards what the killed nodes wrote to the volumes that keep their power.
    async fn discard_writes(&mut self, context: &FaultContext) -> io::Result<()> {
        let killed = context.each(|server| async { Ok(server.disk()?.writer) }).await?;
        for volume in &self.on {
            match volume.disk.discard_writes_of(&killed, survivors(context)?).await? {
                Some(damage) => self.damage.push((label(volume), damage)),
                None => {
                    let (volume, writers) = (volume.name.clone(), volume.writers.clone());
                    self.spared = Some(Unverified::SharedVolume { volume, writers });
                }
            }
        }
        Ok(())
    }
}

fn label(volume: &SharedDisk) -> Name {
    format!("the volume {}", volume.name).into()
}

fn survivors(context: &FaultContext) -> io::Result<Survivors> {
    let share = kept(&context.options).map_err(io::Error::other)?;
    let file_system = file_system(&context.options).map_err(io::Error::other)?;
    Ok(Survivors { share, seed: context.seed, file_system })
}

#[async_trait]
impl Ongoing for PoweredOff {
    async fn end(self: Box<Self>) -> io::Result<Evidence> {
        Ok(self.heal().await?.0)
    }

    async fn heal(self: Box<Self>) -> io::Result<(Evidence, Effect)> {
        let PoweredOff { context, wiped, volumes } = *self;
        let survivors = survivors(&context)?;
        let damage = context
            .each(|server| async { server.disk()?.power_on_with_damage(survivors).await })
            .await?;
        let mut damage: Vec<(Name, Damage)> =
            context.names().zip(damage).chain(volumes.damage).collect();
        for volume in volumes.off {
            damage.push((label(&volume), volume.disk.power_on_with_damage(survivors).await?));
        }
        let (mut sync_callers, mut untraced) = (None, None);
        if let Some((_, server)) = context.affected().next() {
            let (outside, nodes) = (Arc::clone(&server.disk()?.outside), context.nodes.clone());
            sync_callers = outside.take_sync_callers(&nodes);
            untraced = outside.refusal().map(|detail| Unverified::Untraced { detail });
            tokio::task::spawn_blocking(move || outside.note_power_cut(&nodes)).await?;
        }
        context.each(|server| server.set_powered(true)).await?;
        context.start().await?;
        if wipe::is_requested(&context.options) {
            let words = format!("all processes were killed{}", wiped.words);
            return Ok((words.into(), Effect::unverified(wiped.unverified)));
        }
        let lost: Vec<Lost> = damage.iter().map(|(_, damage)| damage.lost).collect();
        // A database that keeps its files elsewhere would survive any power cut.
        let is_unused = damage.iter().all(|(_, damage)| !damage.was_written);
        let unverified =
            volumes.spared.or(is_unused.then_some(Unverified::NoDiskWrite)).or(untraced);
        let dropped = Dropped::of(&damage).map(|it| it.with_sync_callers(sync_callers));
        Ok((evidence(&lost).into(), Effect { unverified, dropped, ..Effect::default() }))
    }
}

/// The share of unsynced data that survives.
fn kept(options: &Options) -> Result<f64, String> {
    let Some(text) = options.text("keep") else { return Ok(0.0) };
    share(&text).ok_or_else(|| format!("`{text}` is not a percentage from 0% to 100%"))
}

/// The `filesystem` that all power cuts among these faults name, if they name the same.
pub fn common_file_system<'a>(faults: impl Iterator<Item = &'a FaultSpec>) -> Option<FileSystem> {
    let cuts = faults.filter(|it| it.fault == POWER_CUT.name);
    let mut named = cuts.map(|it| file_system(&it.options).ok().flatten());
    let first = named.next()?;
    first.filter(|_| named.all(|it| it == first))
}

fn file_system(options: &Options) -> Result<Option<FileSystem>, String> {
    let Some(text) = options.text(FILESYSTEM) else { return Ok(None) };
    match text.to_lowercase().as_str() {
        "ext4" => Ok(Some(FileSystem::Ext4)),
        "xfs" => Ok(Some(FileSystem::Xfs)),
        _ => Err(format!("the simulated disk has no model of `{text}`")),
    }
}

/// `all processes were killed; unsynced data lost: 17 sectors in 3 files`.
fn evidence(lost: &[Lost]) -> String {
    let sum = |figure: fn(&Lost) -> u64| lost.iter().map(figure).sum::<u64>() as usize;
    let (files, sectors) = (sum(|lost| lost.files), sum(|lost| lost.sectors));
    let (names, survived) = (sum(|lost| lost.entries), sum(|lost| lost.survived));
    let mut lost = Vec::new();
    if files > 0 {
        let (sectors, files) =
            (text::count(sectors, "sector", "sectors"), text::count(files, "file", "files"));
        lost.push(format!("{sectors} in {files}"));
    }
    if names > 0 {
        lost.push(text::count(names, "directory change", "directory changes"));
    }
    if lost.is_empty() {
        lost.push("none".into());
    }
    let survived = match survived {
        0 => String::new(),
        sectors => format!("; {} survived", text::count(sectors, "sector", "sectors")),
    };
    format!("all processes were killed; unsynced data lost: {}{survived}", lost.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keep_is_a_percentage() {
        let keep = |text: &str| {
            let mut options = Options::default();
            options.set("keep", text.into());
            kept(&options)
        };
        assert_eq!(kept(&Options::default()), Ok(0.0));
        assert_eq!(keep("12.5%"), Ok(0.125));
        for wrong in ["0.5", "101%", "-1%", "half", "NaN%"] {
            assert_eq!(keep(wrong), Err(format!("`{wrong}` is not a percentage from 0% to 100%")));
        }
    }

    #[test]
    fn losses_are_summed_over_all_nodes() {
        let lost = Lost { files: 1, sectors: 2000, survived: 0, entries: 0 };
        assert_eq!(
            evidence(&[lost, Lost { entries: 1, ..lost }]),
            "all processes were killed; unsynced data lost: 4,000 sectors in 2 files, 1 directory \
             change"
        );
        let torn = Lost { survived: 1, ..Lost::default() };
        assert_eq!(
            evidence(&[torn]),
            "all processes were killed; unsynced data lost: none; 1 sector survived"
        );
    }
}
