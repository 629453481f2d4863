#compdef pawl
# Completion for pawl. The program itself names the commands, subcommands and options.

local -a candidates
candidates=(${(f)"$("${(Q)words[1]}" --complete "${(@Q)words[2,CURRENT]}" 2>/dev/null)"})
if (( $#candidates )); then
  compadd -- $candidates
else
  _files
fi
