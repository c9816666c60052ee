//! Parses the documented command lines with the program's parser.

use clap::Command;
use clap::error::{ContextKind, ContextValue, ErrorKind};

use crate::markdown::{CodeBlock, Located, Page};
use crate::project::Project;
use crate::shell;

const PROGRAM: &str = "splitbrain";

/// A line of shell that mentions the program.
pub struct Example {
    line: usize,
    text: String,
    /// Prose may name a command or a flag without its required arguments.
    is_inline: bool,
}

pub fn documented(page: &Page) -> Vec<Example> {
    let blocks = page.blocks.iter().flat_map(shell_lines).map(|line| (line, false));
    let parser = splitbrain::cli::definition();
    // Prose often omits the program's name, as in `hunt --collect`.
    let completed = |text: &String| match text.split_once(' ') {
        Some((first, _)) if text.contains(" -") && parser.find_subcommand(first).is_some() => {
            format!("{PROGRAM} {text}")
        }
        _ => text.clone(),
    };
    let inline = page.inline_code.iter().map(|(line, text)| ((*line, completed(text)), true));
    let lines = blocks.chain(inline).filter(|((_, text), _)| text.contains(PROGRAM));
    lines.map(|((line, text), is_inline)| Example { line, text, is_inline }).collect()
}

pub fn rejected(project: &Project) -> Vec<String> {
    let mut parser = splitbrain::cli::definition();
    let mut problems = Vec::new();
    for (path, page) in &project.pages {
        for example in documented(page) {
            if let Err(problem) = check(&mut parser, &example) {
                let Example { line, text, .. } = example;
                problems.push(format!("{}:{line}: {text}: {problem}", path.display()));
            }
        }
    }
    problems
}

/// The lines of a block that a shell would get, with continuation lines joined.
fn shell_lines(block: &CodeBlock) -> Vec<Located> {
    let language = block.language.as_str();
    let has_prompts = block.lines.iter().any(|(_, line)| line.trim_start().starts_with("$ "));
    let mut lines = block.lines.iter().peekable();
    let mut found = Vec::new();
    while let Some((number, line)) = lines.next() {
        let text = line.trim();
        let prompted = text.strip_prefix("$ ").or(text.strip_prefix("# "));
        let command = match language {
            "yaml" | "yml" => Some(yaml_command(text)),
            "sh" | "bash" | "shell" => Some(text.trim_start_matches("$ ")),
            "dockerfile" => text.strip_prefix("RUN "),
            "" if !has_prompts => prompted.or(Some(text)),
            "" | "console" | "text" => prompted,
            _ => None,
        };
        let Some(mut command) = command.map(str::to_string) else { continue };
        if command == ">" || command == ">-" {
            let column = |line: &str| line.len() - line.trim_start_matches([' ', '-']).len();
            command.clear();
            while let Some((_, folded)) = lines.next_if(|(_, it)| column(it) > column(line)) {
                command.extend([folded.trim(), " "]);
            }
        }
        while command.ends_with('\\')
            && let Some((_, next)) = lines.next()
        {
            command.pop();
            command += next.trim();
        }
        found.push((*number, command));
    }
    found
}

/// The command in a step of GitHub Actions or GitLab CI. Other lines are returned as they are.
fn yaml_command(line: &str) -> &str {
    let item = line.trim_start_matches("- ");
    let value = item.strip_prefix("run: ").or(item.strip_prefix("script: ")).unwrap_or(item);
    let unquoted = |quote: char| value.strip_prefix(quote)?.strip_suffix(quote);
    unquoted('"').or(unquoted('\'')).unwrap_or(value)
}

/// The program's arguments, if this command runs it.
fn arguments(words: &[String]) -> Option<&[String]> {
    let (first, rest) = words.split_first()?;
    match first.as_str() {
        "docker" | "podman" if rest.first()? == "run" => {
            let is_image = |pair: &[String]| pair[1] == PROGRAM && pair[0] != "--name";
            let arguments = &rest[rest.windows(2).position(is_image)? + 2..];
            (!rest.iter().any(|word| word.starts_with("--entrypoint"))).then_some(arguments)
        }
        "tests/docker/engine" => arguments(rest.get(2..)?),
        "-u" | "timeout" => arguments(rest.get(1..)?),
        "sudo" | "env" | "time" | "nice" | "exec" | "do" | "then" | "if" | "!" | "-E" => {
            arguments(rest)
        }
        assignment if assignment.contains('=') => arguments(rest),
        program => (program.rsplit('/').next() == Some(PROGRAM)).then_some(rest),
    }
}

fn check(parser: &mut Command, example: &Example) -> Result<(), String> {
    let Some(commands) = shell::commands(&example.text) else {
        let is_command = example.text.starts_with(&format!("{PROGRAM} "));
        return if is_command { Err("a quote is not closed".into()) } else { Ok(()) };
    };
    for arguments in commands.iter().filter_map(|words| arguments(words)) {
        let words = arguments.iter().map(String::as_str).filter(|word| *word != "...");
        let words: Vec<&str> = [PROGRAM].into_iter().chain(words).collect();
        match parse(parser, &words) {
            Err(error) if words.len() > 1 && !(example.is_inline && is_incomplete(&error)) => {
                let message = error.to_string();
                let first_paragraph = message.split("\n\n").next().unwrap_or_default();
                return Err(Vec::from_iter(first_paragraph.split_whitespace()).join(" "));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Parses a command line. A placeholder such as `SEED` or `$SEED` stands for any valid value.
fn parse(parser: &mut Command, words: &[&str]) -> Result<(), clap::Error> {
    let error = match parser.try_get_matches_from_mut(words) {
        Err(error) if error.use_stderr() => error,
        _ => return Ok(()),
    };
    let Some(placeholder) = invalid_value(&error).filter(|it| is_placeholder(it)) else {
        return Err(error);
    };
    let values = match error.get(ContextKind::ValidValue) {
        Some(ContextValue::Strings(values)) => values.iter().map(String::as_str).collect(),
        _ => vec!["1", "1s", "1/1"],
    };
    let accepts = |value: &str| {
        let replace = |word: &&str| match word.strip_suffix(placeholder) {
            Some(flag) if flag.is_empty() || flag.ends_with('=') => format!("{flag}{value}"),
            _ => word.to_string(),
        };
        let replaced: Vec<String> = words.iter().map(replace).collect();
        replaced != words
            && parse(parser, &Vec::from_iter(replaced.iter().map(String::as_str))).is_ok()
    };
    if values.into_iter().any(accepts) { Ok(()) } else { Err(error) }
}

fn invalid_value(error: &clap::Error) -> Option<&str> {
    match error.get(ContextKind::InvalidValue)? {
        ContextValue::String(value) => Some(value),
        _ => None,
    }
}

fn is_placeholder(value: &str) -> bool {
    value.contains('$')
        || (value.starts_with(char::is_uppercase) && !value.contains(char::is_lowercase))
}

fn is_incomplete(error: &clap::Error) -> bool {
    use ErrorKind::{DisplayHelpOnMissingArgumentOrSubcommand as NoArguments, *};
    matches!(error.kind(), MissingRequiredArgument | MissingSubcommand | NoArguments)
        || invalid_value(error) == Some("")
}

fn problems(page: &str) -> Vec<String> {
    rejected(&Project::example(&[("a.md", page)]).0)
}

#[test]
fn a_wrong_flag_is_reported_in_every_notation() {
    for page in [
        "```console\n$ splitbrain run register FLAG etcd  # comment\nsplitbrain prints this\n```",
        "```console\n# splitbrain run register FLAG etcd\n```",
        "```console\n$ sudo -v && sudo -E A=b ./bin/splitbrain run register FLAG etcd\n```",
        "```console\n$ cat x | splitbrain run register FLAG etcd 2>&1 | less\n```",
        "```console\n$ docker run --rm -v \"$PWD:/work\" splitbrain run register FLAG etcd\n```",
        "```sh\n# splitbrain is here\nsplitbrain run register \\\n  FLAG etcd > out\n```",
        "```yaml\nsteps:\n  - run: splitbrain run register FLAG ${{ matrix.target }}\n```",
        "```yaml\n- run: |\n    make\n    splitbrain run register FLAG etcd\n```",
        "```yaml\n- run: >\n    splitbrain run register\n    FLAG etcd\n- run: make\n```",
        "```yaml\nscript:\n  - \"splitbrain run register FLAG etcd\"\n```",
        "1. Run it:\n   ```\n   splitbrain run register FLAG etcd\n   ```",
        "Run it:\n\n    splitbrain run register FLAG etcd -- pytest --wrong",
        "Use `splitbrain run WORKLOAD\nFLAG etcd`.",
        "Use `run register FLAG etcd` for `up to 20/s`.",
        "```console\n# tests/docker/engine exec mine splitbrain run register FLAG etcd\n```",
        "| `splitbrain hunt --seed SEED --for $TIME --plan=SCHEDULER FLAG etcd \\| sh` |",
    ] {
        assert_eq!(problems(&page.replace("FLAG", "--target")), [""; 0], "{page}");
        assert_eq!(problems(&page.replace("FLAG", "--wrong")).len(), 1, "{page}");
    }
}

#[test]
fn a_problem_has_the_place_the_line_and_the_error() {
    let expected = "a.md:3: splitbrain demo --al: error: unexpected argument '--al' found";
    assert_eq!(problems("# Demo\n\n`splitbrain demo --al`"), [expected]);
}

#[test]
fn wrong_commands_values_and_quotes_are_reported() {
    for line in ["serve", "run", "audit -t etcd --only wifi", "run x --seed one", "inject 'kill"] {
        assert_eq!(problems(&format!("```console\n$ splitbrain {line}\n```")).len(), 1, "{line}");
    }
}

#[test]
fn names_of_commands_and_other_programs_are_accepted() {
    let page = "`splitbrain`, `splitbrain run`, `splitbrain targets`, `splitbrain hunt --for`, \
                `splitbrain --help`, `sudo install target/release/splitbrain /usr/local/bin/`";
    assert_eq!(problems(page), [""; 0]);
}
