# shellcheck shell=bash
# Completion for pawl, pawld, pawl-sim and pawl-check. Commands and flags come from the program's own --help.
# In zsh, run `autoload -U bashcompinit && bashcompinit` and source this file.

_pawl_complete() {
  local program=${COMP_WORDS[0]} current=${COMP_WORDS[COMP_CWORD]} help commands command='' word candidates=''
  help=$("$program" --help 2>/dev/null)
  commands=$(sed -nE '/^(Subcommands|Commands)/I,$ s/^  ([a-z][a-z-]*).*/\1/p' <<<"$help")
  if [[ $program == *pawld ]]; then commands=$(grep -oP '(`|^  )pawld \K[a-z]+' <<<"$help"); fi
  for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    if [ -z "$command" ] && grep -qxF -- "$word" <<<"$commands"; then command=$word; fi
  done
  if [[ $current == -* ]]; then
    # Only pawl and pawl-sim have separate help texts for their commands.
    if [[ -n $command && ($program == *-sim || $program == *pawl) ]]; then help=$("$program" "$command" --help 2>/dev/null); fi
    candidates=$(grep -oE -- '--[a-z][a-z0-9-]*' <<<"$help")
  elif [[ -z $command && ${COMP_WORDS[COMP_CWORD - 1]} != -* ]]; then
    candidates=$commands
  fi
  # shellcheck disable=SC2207 # zsh has no mapfile, and the candidates contain no spaces
  COMPREPLY=($(compgen -W "$candidates" -- "$current" | sort -u))
}

complete -o default -F _pawl_complete pawl pawld pawl-sim pawl-check
