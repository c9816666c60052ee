//! `splitbrain show`: prints a built-in workload or target, to read or to copy.

use clap::{Args, ValueEnum};
use splitbrain_checkers::registry;
use splitbrain_plan::{Kind, Registry, is_listed};
use splitbrain_spec::CHECKS;
use splitbrain_support::exit::Exit;
use splitbrain_support::names::hint;

use super::refuse;
use crate::cli::prepare::loading::with_registry;

#[derive(Debug, Args)]
#[command(allow_missing_positional = true)]
pub(crate) struct ShowArgs {
    /// Only needed if a workload and a target have the same name
    #[arg(value_enum)]
    pub kind: Option<Kind>,
    /// Built-in workload or target, or a check (see `splitbrain list workloads` and `splitbrain list targets`)
    pub name: String,
}

pub(crate) fn execute(arguments: &ShowArgs) -> Exit {
    match with_registry(|registry| Ok(text(arguments, registry))) {
        Ok(Ok(text)) => {
            print!("{text}");
            Exit::Valid
        }
        Ok(Err(error)) => refuse(error),
        Err(exit) => exit,
    }
}

/// What the check or the model of this name requires.
pub(crate) fn meaning(name: &str) -> Option<&'static str> {
    let of_workload = CHECKS.iter().find(|it| it.0 == name).map(|it| it.1);
    of_workload.or_else(|| Some(registry::find(name)?.about))
}

/// The file without its link to the schema, which is relative to the repository.
fn text(ShowArgs { kind, name }: &ShowArgs, registry: &Registry) -> Result<String, String> {
    let kinds = if kind.is_some() { kind.as_slice() } else { Kind::value_variants() };
    let files = || kinds.iter().flat_map(|kind| kind.built_in(registry));
    match files().filter(|(known, _)| known == name).collect::<Vec<_>>()[..] {
        [(_, text)] => {
            let lines = text.split_inclusive('\n');
            Ok(lines.filter(|line| !line.starts_with("# yaml-language-server:")).collect())
        }
        [] => {
            if let Some(meaning) = meaning(name).filter(|_| kind.is_none()) {
                return Ok(format!(
                    "{name}: {meaning}\n\n`splitbrain list checkers` describes all checks.\n"
                ));
            }
            let known: Vec<&str> =
                files().map(|(name, _)| *name).filter(|it| is_listed(it)).collect();
            let kinds: Vec<&str> = kinds.iter().map(|kind| kind.as_str()).collect();
            let lists = format!("see `splitbrain list {}s`", kinds.join("s` or `splitbrain list "));
            let hint = hint(name, &known).unwrap_or(lists);
            Err(format!("`{name}` is not a built-in {}: {hint}", kinds.join(" or ")))
        }
        _ => Err(format!(
            "`{name}` is both a workload and a target. Use `splitbrain show workload {name}` or \
             `splitbrain show target {name}`"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::{CommandArgs, parse};

    fn show(line: &str) -> Result<String, String> {
        let words = ["splitbrain", "show"].into_iter().chain(line.split(' '));
        let CommandArgs::Show(arguments) = parse(words).unwrap().command else { panic!("{line}") };
        with_registry(|registry| Ok(text(&arguments, registry))).unwrap()
    }

    #[test]
    fn a_name_selects_one_file() {
        for (line, part) in [
            ("register", "\ntype: register\n"),
            ("etcd", "\ndriver: http\n"),
            ("linearizable", "behaves like a single copy"),
            ("findings/etcd-locks", "\ntype: lock\n"),
            ("workload kafka", "\ntype: log\n"),
            ("target kafka", "\ndriver: kafka\n"),
        ] {
            let text = format!("\n{}", show(line).unwrap());
            assert!(text.contains(part) && !text.contains("$schema"), "{line}: {text}");
        }
        for (line, part) in [
            ("kafka", "`splitbrain show target kafka`"),
            ("etdc", "did you mean `etcd`?"),
            ("target register", "not a built-in target: see `splitbrain list targets`"),
        ] {
            let error = show(line).unwrap_err();
            assert!(error.contains(part), "{line}: {error}");
        }
    }
}
