//! Puts the program of `--node` into the Maelstrom recipe.

use std::ops::Range;
use std::path::{self, PathBuf};

use splitbrain_spec::{TargetSource, quoted};
use splitbrain_targets::maelstrom::NAME;

use super::program;
use super::program::ExecError;
use super::recipe::Recipe;
use crate::yaml::fields::Reader;

/// The setting that holds the program and its arguments.
pub const PROGRAM: &str = "program";

/// Puts the program of `--node`, written at `bytes`, into the recipe. Returns the name for the target.
pub(crate) fn use_program(
    line: &Reader,
    bytes: &Range<usize>,
    command: &str,
    recipe: &mut Recipe,
) -> Option<String> {
    let Some(values) = recipe.settings.get_mut(PROGRAM).filter(|_| recipe.driver == NAME) else {
        let advice = match recipe.driver == NAME {
            true => "add `settings: { program: [none] }` to it, and use `{program}` in `start`",
            false => "remove `--target`",
        };
        line.refuse(bytes, "this target does not run Maelstrom programs", advice);
        return None;
    };
    *values = vec![quoted(command)];
    recipe.base.keeps_data.get_or_insert(false);
    let found = split(command).map_err(|(message, advice)| line.refuse(bytes, message, advice));
    let (program, arguments) = found.ok()?;
    let words = [program.to_string_lossy().into_owned()].into_iter().chain(arguments);
    *values = vec![Vec::from_iter(words.map(|word| quoted(&word))).join(" ")];
    Some(program.file_name()?.to_string_lossy().into_owned())
}

/// The executable and its arguments, or an error with advice.
fn split(command: &str) -> Result<(PathBuf, Vec<String>), (String, String)> {
    let invalid = |why| {
        let advice = "a program with its arguments, such as `--node './node --fanout 4'`";
        (format!("invalid `--node`: {why}"), advice.to_string())
    };
    let mut words = TargetSource::node_command(command).map_err(invalid)?.into_iter();
    Ok((executable(&words.next().unwrap_or_default())?, words.collect()))
}

/// The absolute path of a program, or an error with advice. A bare name is looked up in `PATH`.
fn executable(program: &str) -> Result<PathBuf, (String, String)> {
    let missing = || {
        let advice = "the path of an executable file, or a name on `PATH`";
        (format!("there is no program `{program}`"), advice.into())
    };
    match program::resolve(program) {
        Ok(file) if program::lacks_shebang(&file) => Err((
            format!("the script `{program}` has no `#!` line"),
            "add a first line such as `#!/usr/bin/env python3`".into(),
        )),
        Ok(file) => path::absolute(file).map_err(|_| missing()),
        Err(ExecError::NotFound | ExecError::Directory) => Err(missing()),
        Err(ExecError::NotExecutable) => Err((
            format!("`{program}` is not executable"),
            format!("run `chmod +x {}`. A script also needs a `#!` line", quoted(program)),
        )),
        Err(ExecError::Interpreter(interpreter)) => Err((
            format!("the interpreter {interpreter:?} of `{program}` is missing or not executable"),
            "use an installed interpreter in the `#!` line".into(),
        )),
    }
}
