# Completion for pawl. The program itself names the commands, subcommands and options.

function __pawl_candidates
    set --local words (commandline --tokenize --cut-at-cursor --current-process)
    set --local prefix (commandline --current-token --cut-at-cursor)
    $words[1] --complete $words[2..] "$prefix" 2>/dev/null
end

complete --command pawl --arguments '(__pawl_candidates)'
complete --command pawl --no-files --condition '__pawl_candidates | string length --quiet'
