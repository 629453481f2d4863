# shellcheck shell=bash
# Completion for pawl, pawld, pawl-sim and pawl-check. pawl names its own candidates; those of the other programs come
# from their --help. To use this file in zsh, run `autoload -U bashcompinit && bashcompinit` and source it.

_pawl_complete_client() {
  local words
  # Unlike COMP_WORDS, the line is not split at the colons of addresses.
  read -ra words <<<"${COMP_LINE:0:COMP_POINT}"
  [[ ${COMP_LINE:COMP_POINT-1:1} != [[:space:]] ]] || words+=('')
  # shellcheck disable=SC2207 # zsh has no mapfile, and the candidates contain no spaces
  COMPREPLY=($("${COMP_WORDS[0]}" --complete "${words[@]:1}" 2>/dev/null))
}

_pawl_complete() {
  local program=${COMP_WORDS[0]} current=${COMP_WORDS[COMP_CWORD]} help commands command='' word candidates=''
  help=$("$program" --help 2>/dev/null)
  commands=$(sed -nE '/^(Subcommands|Commands)/I,/^$/ s/^  ([a-z][a-z-]*).*/\1/p' <<<"$help")
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [ -z "$command" ] && grep -qxF -- "$word" <<<"$commands"; then command=$word; fi
  done
  if [[ $current == -* ]]; then
    if [[ -n $command ]]; then help=$("$program" "$command" --help 2>/dev/null); fi
    candidates=$(grep -oE -- '--[a-z][a-z0-9-]*' <<<"$help")
  elif [[ -z $command && ${COMP_WORDS[COMP_CWORD - 1]} != -* ]]; then
    candidates=$commands
  fi
  # shellcheck disable=SC2207 # zsh has no mapfile, and the candidates contain no spaces
  COMPREPLY=($(compgen -W "$candidates" -- "$current" | sort -u))
}

complete -o default -F _pawl_complete_client pawl
complete -o default -F _pawl_complete pawld pawl-sim pawl-check
