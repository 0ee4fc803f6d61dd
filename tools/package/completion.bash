# Bash completion for understudy-node and nodectl. It reads the commands and options from --help.
# shellcheck shell=bash

# Prints the type of an option's value, such as FILE, or nothing for a flag:  OPTION HELP
_understudy_value_of() {
  local row=$'\n'"  $1 "
  [[ $1 == --* && $2 =~ "$row"([^[:space:]=]+) ]] && echo "${BASH_REMATCH[1]}"
}

_understudy() {
  local program=${1/#\~\//$HOME/} current=$2 previous=$3 help words word kind i
  COMPREPLY=()
  help=$("$program" --help 2>/dev/null) || return 0
  words=$(sed -nE '/^Subcommands:/,/^$/ s/^  ([a-z][a-z-]*).*/\1/p' <<<"$help")

  for ((i = 1; i < COMP_CWORD; ++i)); do
    word=${COMP_WORDS[i]}
    [[ $'\n'$words$'\n' == *$'\n'"$word"$'\n'* && ${COMP_WORDS[i - 1]} != = ]] || continue
    _understudy_value_of "${COMP_WORDS[i - 1]}" "$help" >/dev/null && continue
    help+=$'\n'$("$program" "$word" --help 2>/dev/null)
    words=$(sed -nE '/^KEYS$/,/^$/ s/^  ([a-z_]+).*/\1=/p' <<<"$help")
    break
  done

  # Bash splits --option=value into three words.
  [[ $previous != = ]] || previous=${COMP_WORDS[COMP_CWORD - 2]}
  if kind=$(_understudy_value_of "$previous" "$help"); then
    words=
  elif [[ ${COMP_WORDS[COMP_CWORD]} == [=:] || $3 == [=:] ]]; then
    return 0
  elif [[ $current != -* ]] && grep -qE '^Usage: .*(FILE|PATH|DIR)' <<<"$help"; then
    kind=FILE
  elif [[ $current == -* || -z $words ]]; then
    words=$(sed -nE 's/^  (-.,)?(--[a-z0-9-]+).*/\2/p' <<<"$help" | sort -u)
  fi

  case $kind in
  FILE | PATH) compopt -o default ;;
  DIR) compopt -o dirnames ;;
  *) mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current") ;;
  esac
  [[ ${COMPREPLY[0]-} != *= ]] || compopt -o nospace
}

complete -F _understudy understudy-node nodectl
