# Completion for tercet and its daemons: what the programs themselves say they take.
_tercet() {
  local program=$1 word=${COMP_WORDS[COMP_CWORD]} words
  if [[ ${program##*/} != tercet ]]; then
    words=$("$program" --list-options 2>/dev/null | awk -F'\t' 'NR > 1 { print "--" $1 }')
  elif ((COMP_CWORD == 1)); then
    words=$("$program" --help 2>/dev/null | awk '/^  [a-z]/ { print $1 }')
  else
    words=$("$program" "${COMP_WORDS[1]}" --help 2>/dev/null | grep -oE -- '--[a-z][a-z-]+|^  [a-z]+')
  fi
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
  if [[ $word != -* ]]; then
    compopt -o default
  fi
}
complete -F _tercet tercet tercet-{archiver,autoadmin,backup,canary,gac,memds,router,scrubber,storage}
