# shellcheck shell=sh
# appendonly.sh PID FILE: prints the values of `appendonly` in a configuration file of that Redis, and in the files
# that it includes. It fails if one of them cannot be read.
values() {
    case $1 in
        /*) set -- "/proc/$process/root$1" ;;
        *) set -- "/proc/$process/cwd/$1" ;;
    esac
    # shellcheck disable=SC2086 # An include may be a pattern.
    for file in $1; do
        # A pattern may match nothing.
        case $file in *[*?]*) continue ;; esac
        lines=$(tr -d "\"'\r" <"$file") || exit 1
        printf '%s\n' "$lines" | while IFS=' 	' read -r name value; do
            case $name in
                [Aa][Pp][Pp][Ee][Nn][Dd][Oo][Nn][Ll][Yy]) echo "$value" ;;
                [Ii][Nn][Cc][Ll][Uu][Dd][Ee]) values "$value" ;;
            esac
        done || exit 1
    done
}

# A path may have spaces.
IFS=
process=$1
values "$2"
