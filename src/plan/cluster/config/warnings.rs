//! Warns of options that do not have the effect that the user may expect.

use nix::sys::sysinfo::sysinfo;
use splitbrain_spec::TargetSpec;
use splitbrain_spec::config::syntax::Syntax;
use splitbrain_spec::config::{ServerOption, TIMERS, value};
use splitbrain_support::text::list;

use super::dialects::standbys;
use super::given::Written;
use super::service::{lookup, matches_any};
use crate::cluster::recipe::Recipe;

/// A timer that is longer than `failover-allowance` assumes.
struct LongTimer {
    description: String,
    /// Whether the allowance of `timers=vendor` covers it.
    fits_vendor: bool,
}

impl Recipe {
    /// `target` is this recipe, resolved.
    pub(crate) fn config_warnings(&self, target: &TargetSpec) -> Vec<String> {
        let of_options = self.config.options.iter().flat_map(|it| {
            [
                line_warning(it),
                self.standby_warning(&it.option, target),
                self.memory_warning(&it.option, target),
            ]
        });
        self.timer_warning(target).into_iter().chain(of_options.flatten()).collect()
    }

    fn standby_warning(&self, option: &ServerOption, target: &TargetSpec) -> Option<String> {
        let ServerOption { service, name, value, .. } = option;
        self.options.iter().find(|it| it.name == *service && matches_any(&it.standbys, name))?;
        // Without a failover, the first node is never a standby.
        let nodes =
            target.nodes.all().iter().skip(usize::from(target.traits.failover == Some(false)));
        let nodes = Vec::from_iter(nodes.map(|node| node.name.to_string()));
        let missing = standbys(value).into_iter().find(|it| !nodes.contains(it))?;
        Some(format!(
            "no standby is called `{missing}`, so `{name}` may block every commit. The standbys are {}",
            list(&nodes)
        ))
    }

    fn memory_warning(&self, option: &ServerOption, target: &TargetSpec) -> Option<String> {
        let service = self.options.iter().find(|it| it.name == option.service)?;
        let text = value::text(&option.value);
        let size = value::size(
            &text,
            &value::text(lookup(&service.memory, &service.canonical(&option.name))?),
        )?;
        let nodes = if option.node.is_some() { 1 } else { target.nodes.all().len() };
        let [total, host] = [size * nodes as f64, sysinfo().ok()?.ram_total() as f64]
            .map(|it| it / f64::from(1 << 30));
        let label = self.label(service, option.node.as_ref(), &option.name);
        (total > host).then(|| {
            format!(
                "`{label}={text}` lets the nodes use {total:.0} GiB, but this host has {host:.0} GiB. \
                 Override it with `--config {label}=SIZE`"
            )
        })
    }

    fn timer_warning(&self, target: &TargetSpec) -> Option<String> {
        let options = self.config.options.iter();
        let long = Vec::from_iter(options.filter_map(|it| self.long_timer(&it.option, target)));
        if long.is_empty() || target.traits.failover == Some(false) {
            return None;
        }
        let advice = match long.iter().all(|it| it.fits_vendor) {
            true => "add `--set timers=vendor`",
            false => "raise it in a target file with `extends`",
        };
        let timers = Vec::from_iter(long.into_iter().map(|it| it.description)).join(", ");
        Some(format!(
            "`config` sets longer timers than `failover-allowance` assumes: {timers}. If failovers \
             now take longer, {advice}"
        ))
    }

    fn long_timer(&self, option: &ServerOption, target: &TargetSpec) -> Option<LongTimer> {
        let service = self.options.iter().find(|it| it.name == option.service)?;
        let label = self.label(service, option.node.as_ref(), &option.name);
        let applied = target.config.applied.iter().find(|it| it.label == label)?;
        let vendor = lookup(&service.timers, &service.canonical(&option.name)).map(value::text);
        let assumed = match &vendor {
            Some(vendor) if self.allows_vendor_timers(target) => vendor.clone(),
            Some(_) => applied.replaces.clone()?,
            None => {
                let usual = value::text(lookup(&service.assumes, &option.name)?);
                let setting = service.setting_of(&option.name);
                setting.and_then(|name| target.settings.get(name)).cloned().unwrap_or(usual)
            }
        };
        // A recipe can shorten a timer of 0 only if that means no limit.
        let length = |text: &str| match text {
            "0" if vendor.as_deref() == Some("0") => Some(f64::INFINITY),
            _ => value::timer_length(text),
        };
        let given = length(&applied.value)?;
        let fits_vendor = target.settings.contains_key(TIMERS.0)
            && vendor.as_deref().and_then(length).is_some_and(|it| given <= it);
        let description = format!("`{label}={}` instead of {assumed}", applied.value);
        (given > length(&assumed)?).then_some(LongTimer { description, fits_vendor })
    }

    /// Whether `timers=vendor` is chosen, or would not raise the allowance.
    fn allows_vendor_timers(&self, target: &TargetSpec) -> bool {
        let mut vendor = target.settings.clone();
        let has_setting = vendor.insert(TIMERS.0.into(), TIMERS.1.into()).is_some();
        has_setting
            && self.effective_on(None, &vendor).failover_allowance
                <= self.effective_on(None, &target.settings).failover_allowance
    }
}

/// For a line of a file that the server may read differently than its author does.
fn line_warning(written: &Written) -> Option<String> {
    let file = written.file.as_ref()?;
    let text = value::text(&written.option.value);
    let has_comment = text.split_whitespace().last() == Some("#");
    let problem = match (file.syntax, &file.condition) {
        (Syntax::Mysql, Some(_)) => {
            "is not applied unless the server has the version of that group"
        }
        (_, Some(_)) => {
            "stays where it is, and the server may not read it there. Check its indentation"
        }
        (Syntax::Java | Syntax::Redis | Syntax::Sentinel, _) if has_comment => {
            "has a comment that the server reads as part of the value. The run keeps only its `#`. \
             Move the comment to a line of its own"
        }
        _ => return None,
    };
    Some(format!("{} {problem}", file.label))
}
