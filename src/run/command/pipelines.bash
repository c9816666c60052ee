# shellcheck shell=bash
# Runs before the script of a `command`. pipelines.rs has the rules.
#
# Bash runs the DEBUG trap before it forks each stage of a pipeline. The trap then shadows the stage's program with a
# function that corrects its exit code, and removes the function at its next call.

shopt -s inherit_errexit
set -o pipefail

# The script in the spelling of $BASH_COMMAND.
_splitbrain_script=$(
    eval "_splitbrain() { $BASH_EXECUTION_STRING"$'\n}' 2>/dev/null && declare -f _splitbrain
) || true
_splitbrain_shell=$BASHPID _splitbrain_shadowed=''

# Runs a program for the shell with this process ID.
_splitbrain_stage() {
    local _splitbrain_parent=$1 _splitbrain_code=0
    shift
    # The last stage has the output of its shell.
    if [[ ! -p /dev/stdout || /dev/stdout -ef /proc/$_splitbrain_parent/fd/1 ]]; then
        command "$@"
        return
    fi
    # A builtin such as `echo` gets the signal in this process.
    ((BASHPID == _splitbrain_parent)) || trap 'exit 0' PIPE
    command "$@" || _splitbrain_code=$?
    case $_splitbrain_code in
    141) ;;
    1) _splitbrain_is_grep "$@" ;;
    *) return "$_splitbrain_code" ;;
    esac
}

_splitbrain_is_grep() {
    local word
    for word; do
        case ${word##*/} in
        grep | ?grep | rg) return 0 ;;
        *=* | -* | [0-9]* | env | git | stdbuf | sudo | timeout) ;;
        *) return 1 ;;
        esac
    done
    return 1
}

# Prints the first word of this command after its assignments.
_splitbrain_program() {
    while [[ ${1%%[[:space:]]*} == [A-Za-z_]*=* && $1 == *' '* ]]; do
        case ${1#*=} in
        \"*) set -- "${1#*\"*\"}" ;;
        \'*) set -- "${1#*\'*\'}" ;;
        esac
        set -- "${1#* }"
    done
    set -- "${1%%[[:space:]]*}"
    # Quotes and variables can be expanded without side effects.
    [[ $1 == *[^[:alnum:]_\"\'\$\{\}/.+-]* ]] || eval "printf %s $1"
}

_splitbrain_step() {
    local _splitbrain_command=${BASH_COMMAND%%$'\n'*} _splitbrain_name
    [[ ${FUNCNAME[1]-} != _splitbrain_* && ${FUNCNAME[1]-.} != "$_splitbrain_shadowed" ]] || return 0
    [[ -z $_splitbrain_shadowed ]] || unset -f "$_splitbrain_shadowed"
    _splitbrain_shadowed=''
    # A loop, a group or a function is a stage in a subshell of its own.
    if ((BASHPID != _splitbrain_shell)); then
        _splitbrain_shell=$BASHPID
        trap 'exit 0' PIPE
        trap '(($? != 141)) || exit 0' EXIT
    fi
    # The script's text lacks the pipelines of `source` and `eval`, so any `grep` may be a stage.
    [[ $_splitbrain_script == *"$_splitbrain_command |"[^\|]* || ${_splitbrain_command%% *} == *grep ]] || return 0
    _splitbrain_name=$(_splitbrain_program "$_splitbrain_command") || return 0
    if [[ $_splitbrain_name != *[^[:alnum:]_/.+-]* ]] && ! declare -F "$_splitbrain_name" && type -P "$_splitbrain_name"; then
        eval "function $_splitbrain_name {
            { local -; set +x; } 2>/dev/null
            _splitbrain_stage $BASHPID $_splitbrain_name \"\$@\"
        }"
        _splitbrain_shadowed=$_splitbrain_name
    fi
}

set -o functrace
# The last argument restores `$_`.
trap '{ _splitbrain_step "$_"; } &>/dev/null' DEBUG
