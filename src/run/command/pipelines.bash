# shellcheck shell=bash
# Runs before the script of a `command`. pipelines.rs has the rules.
#
# Bash runs the DEBUG trap before it starts each stage of a pipeline, so the trap can choose `pipefail` for that
# pipeline alone. Its next call gets the exit codes of all stages.

shopt -s inherit_errexit
exec {_splitbrain_notes}>&2

# The script in the spelling of $BASH_COMMAND.
_splitbrain_script=$(
    eval "_splitbrain() { $BASH_EXECUTION_STRING"$'\n}' 2>/dev/null && declare -f _splitbrain
) || true
_splitbrain_previous='(start)' _splitbrain_is_strict='' _splitbrain_is_captured=''
_splitbrain_depth=0
# The programs of the current pipeline. A compound command is `(...)`.
_splitbrain_stages=()

# Reports the failed stages of the pipeline that has ended with these exit codes.
_splitbrain_report() {
    local -a codes=("${@}")
    local count=${#_splitbrain_stages[@]} stage
    ((count == $#)) || return 0
    for ((stage = 0; stage < count - 1; stage++)); do
        local program=${_splitbrain_stages[stage]} next
        printf -v next ' | %s' "${_splitbrain_stages[@]:stage+1}"
        case "${codes[stage]} $program " in
        '0 '* | '141 '* | '1 '*'grep '* | '1 rg '*) ;;
        *) echo "splitbrain: ignored exit code ${codes[stage]} of \`$program\`, which is piped to \`${next# | }\`" ;;
        esac
    done >&"$_splitbrain_notes"
}

# Whether the pipeline has a single program whose input is only supplied, and whose output is only passed on.
_splitbrain_passes_on() {
    local program programs=0
    [[ ${#_splitbrain_stages[@]} -gt 1 ]] || return 1
    for program in "${_splitbrain_stages[@]}"; do
        case $program in
        *grep | rg | head) return 1 ;;
        cat | echo | less | more | printf | tail | tee | ts | yes) ;;
        *) programs=$((programs + 1)) ;;
        esac
    done
    case $programs$program in
    1cat | 1less | 1more | 1tee | 1ts) ;;
    # In `$(...)`, it selects a value.
    1tail) [[ -z $_splitbrain_is_captured ]] ;;
    *) return 1 ;;
    esac
}

# Sets `name` to the program of this command, without its directory, assignments and wrappers.
_splitbrain_name() {
    local rest=$1
    while name=${rest%%[[:space:]]*} && [[ $name != "$rest" ]]; do
        case $name in
        *=* | -* | command | env | stdbuf | sudo) rest=${rest#*[[:space:]]} ;;
        *) break ;;
        esac
    done
    name=${name##*[/\\]}
}

_splitbrain_step() {
    local command=$BASH_COMMAND previous=$_splitbrain_previous
    local program=${command%%[[:space:]]*} name
    _splitbrain_name "$command"
    _splitbrain_previous=$command
    if ((BASH_SUBSHELL != _splitbrain_depth)); then
        _splitbrain_depth=$BASH_SUBSHELL _splitbrain_stages=()
        [[ $previous != *[\(\`]*"$program"* ]] || _splitbrain_is_captured=1
    fi
    # After a here-document, the next stage is on a later line.
    if [[ $_splitbrain_script == *"$previous | $command"* ||
        $_splitbrain_script == *"${previous%%$'\n'*} |"$'\n'* ]]; then
        _splitbrain_stages+=("$name")
        # A subshell inherits no trap, but may have one of the user's.
        if ((BASH_SUBSHELL)) && [[ $_splitbrain_script != *'trap '* ]]; then
            trap : EXIT
        fi
    else
        if [[ $# -gt $((${#_splitbrain_stages[@]} + 1)) && $_splitbrain_script == *"$previous | "* ]]; then
            _splitbrain_stages+=('(...)')
        fi
        [[ -n $_splitbrain_is_strict ]] || _splitbrain_report "${@:1:$#-1}"
        _splitbrain_stages=("$name")
        if [[ $name = tee || $_splitbrain_script == *" | $command"* ]]; then
            _splitbrain_stages=('(...)' "$name")
        fi
    fi
    if [[ -n $_splitbrain_is_strict ]]; then
        set +o pipefail
        _splitbrain_is_strict=''
    fi
    if [[ ! -o pipefail ]] && _splitbrain_passes_on; then
        set -o pipefail
        _splitbrain_is_strict=1
    fi
}

# They get SIGPIPE if the next stage does not read all of its input.
cat() { command cat "$@" || (($? == 141)); }
yes() { command yes "$@" || true; }

set -o functrace
# The last pipeline is reported before this command. The last argument restores `$_`.
trap : EXIT
trap '{ _splitbrain_step "${PIPESTATUS[@]}" "$_"; } 2>/dev/null' DEBUG
