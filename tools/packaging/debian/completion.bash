# Completion for belfry. It asks belfry itself for commands and settings, so it knows all that the installed version has.
_belfry() {
    local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]} command=${COMP_WORDS[1]} words=
    if [ "$COMP_CWORD" -eq 1 ]; then
        words=$(belfry --help-all | awk '/^  [a-z]/ && !seen[$1]++ { print $1 }')
    elif [[ $word == -* && $command == serve ]]; then
        words=$(belfry serve --help-all | sed -nE 's/^  (--[a-z0-9-]+) .*/\1/p')
    elif [[ $word == -* ]]; then
        words=$(belfry "${COMP_WORDS[@]:1:2}" --help | grep -o -e '--[a-z0-9-]*' | sort -u)
    elif [ "$before" = -o ]; then
        words="table json"
    elif [ "$COMP_CWORD" -eq 2 ]; then
        words=$(belfry --help-all | sed -nE "s/^  $command ([a-z-]+) .*/\\1/p")
    fi
    [ -n "$words" ] || compopt -o default
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
}
complete -F _belfry belfry
