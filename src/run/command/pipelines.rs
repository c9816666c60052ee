//! Keeps a pipeline in the user's script from hiding a failed test.
//!
//! The script runs under `pipefail`. That option alone would also fail `seq 999999 | head` and `grep x | wc -l`, so a
//! stage whose output is piped counts as successful after SIGPIPE, or if it is a `grep` without a match.

use std::borrow::Cow;
use std::process::Command;

use splitbrain_spec::command::UserCommand;

const PRELUDE: &str = include_str!("pipelines.bash");
const VARIABLE: &str = "SPLITBRAIN_PRELUDE";

/// The command's arguments. For a script, they refer to a variable that this adds to `process`.
pub(super) fn arguments<'a>(command: &'a UserCommand, process: &mut Command) -> Cow<'a, [String]> {
    let Some(script) = command.script() else { return Cow::Borrowed(&command.arguments[..]) };
    process.env(VARIABLE, format!("unset {VARIABLE}\n{PRELUDE}"));
    // On the script's first line, so that its errors keep their line numbers.
    let script = format!("eval \"${VARIABLE}\"; {script}");
    Cow::Owned(UserCommand::words_of_script(script)[1..].to_vec())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The exit code. `TEST` exits with 3.
    fn run(script: &str) -> i32 {
        let words = UserCommand::words_of_script(script.replace("TEST", "sh -c 'exit 3'"));
        let command = UserCommand::new(&words, None).unwrap();
        let mut process = Command::new(&command.program);
        let arguments = arguments(&command, &mut process);
        process.args(&*arguments).output().unwrap().status.code().unwrap()
    }

    #[test]
    fn a_failed_stage_fails_the_script() {
        for script in [
            "TEST | tee /dev/null",
            "TEST 2>&1 | tee /dev/null | tail -n 5\necho later",
            "TEST|cat",
            "A=1 TEST |&\n  tail -5 # comment",
            "grep -q a <<< a\n(true; TEST) | tail -1",
            "for i in 1; do TEST; done | tee /dev/null",
            "now=$(date)\n(cd /; TEST | tee /dev/null)",
            "check() { TEST | tail -1; }; check",
            "until false; do TEST | tee /dev/null || exit; done",
            "yes | TEST | tee /dev/null",
            "TEST <<END | tail -1\ninput\nEND",
            "set -ux; TEST | tee /dev/null",
            "value=$(TEST; echo)",
            "output=$(TEST | tee /dev/null)",
            "TEST | LC_ALL=C stdbuf -oL tee /dev/null",
            "echo | TEST 2>&1 | { cat; echo a; } | grep -v DEBUG",
            "TEST | sort || exit",
            "TEST | head -1",
            "newest=$(TEST | tail -1)",
            "(TEST) | sort; exit 0",
            "TEST | while read line; do true; done",
            "grep x /dev/null | wc -l\nTEST | sort",
            "grep x /dev/null | TEST | sort",
        ] {
            assert_eq!(run(script), 3, "{script}");
        }
    }

    #[test]
    fn sigpipe_a_grep_without_a_match_and_a_handled_failure_do_not() {
        for script in [
            "echo $UNSET_VARIABLE; source /dev/null",
            "TEST | tee /dev/null || true",
            "seq 999999 | head -1 | tee /dev/null",
            "yes | true | tee /dev/null",
            "grep x /dev/null | wc -l\nfor i in 1; do true; done",
            "[ $(grep x /dev/null | wc -l) = 0 ]",
            "grep x /dev/null | tail -1",
            "LC_ALL=C grep x /dev/null | tee /dev/null",
            "cat /dev/zero | true | tee /dev/null",
            "true | tee /dev/null; seq 999999 | grep -q 1",
            "cat /dev/zero | { true; }",
            "false || [ $? = 1 ]; : a; [ $_ = a ]",
            "seq 999999 | head -1 || exit 1",
            "if seq 999999 | grep -q 1; then true; else false; fi",
            "program=seq; A='a b' \"$program\" 999999 | sed 1q",
            "'seq' 999999 | head -1; /usr/bin/env seq 999999 | head -1",
            "/usr/bin/env grep x /dev/null | wc -l; timeout 9 grep x /dev/null | wc -l",
            "while true; do echo a; done | head -1",
            "list() { seq 999999; }; list | head -1; (cd /; seq 999999) | head -1",
            "A=1 sh -c '[ $A = 1 ]' | cat; printf '%99999s\\n' a b | true",
            "eval 'grep x /dev/null | wc -l'",
            "if TEST | sort; then false; fi; ! TEST | sort",
            "check() { TEST | sort; }; check || true",
            "set +e; TEST | true; [ ${PIPESTATUS[0]} = 3 ]",
            "set +o pipefail; TEST | sort",
            "seq 1 | cat; [ $(type -t seq) = file ]",
        ] {
            assert_eq!(run(script), 0, "{script}");
        }
    }

    #[test]
    fn any_other_grep_keeps_its_exit_code() {
        for (script, code) in [
            ("echo a | grep x", 1),
            ("found=$(echo a | grep x)", 1),
            ("grep x /dev/null | cat; grep x /dev/null", 1),
            ("echo a | grep x | cat; echo a | grep x", 1),
            ("grep x /dev/null > /dev/null", 1),
            ("grep x /no/such/file | wc -l", 2),
        ] {
            assert_eq!(run(script), code, "{script}");
        }
    }
}
