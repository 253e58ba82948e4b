# Bash completion for tercet and its daemons. The candidates come from the programs' own help.
_tercet() {
  local program=$1 word=${COMP_WORDS[COMP_CWORD]} words
  if [[ ${program##*/} != tercet ]]; then
    words=$("$program" --list-options 2>/dev/null | awk -F'\t' 'NR > 1 { print "--" $1 }')
  elif ((COMP_CWORD == 1)); then
    words=$("$program" --help 2>/dev/null | awk '/^  [a-z]/ { print $1 }')
  else
    words=$("$program" "${COMP_WORDS[1]}" --help 2>/dev/null | awk '
      /^  --/ { print $1 }
      sub(/^(usage:|      ) tercet [a-z]+ /, "") && /^[a-z]/ { gsub(/\|/, " ", $1); print $1 }')
  fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
  if [[ $word != -* ]]; then
    compopt -o default
  fi
}
complete -F _tercet tercet tercet-{archiver,autoadmin,backup,canary,console,gac,memds,replicator,router,scrubber,storage,streams,trigger}
