# Reports failures and awaits conditions for the tests in Bash. harness.py does so for Python.
# The logs of a test are the files *.log in `scratch`, and in the folders of `scratch`.
# shellcheck shell=bash
declare -A process=()

# fail TEXT...: ends the test with the last log lines, and the last `output` of a command.
fail() {
  [[ ! -d ${scratch-} ]] || find "$scratch" -maxdepth 2 -name '*.log' -exec tail -vn 20 {} + >&2
  printf '%s\n' ${output:+"$output"} "${0##*/}: $*" >&2
  exit 1
}

# within SECONDS WHAT COMMAND...: repeats the command until it succeeds.
within() {
  local until=$((SECONDS + $1)) what=$2
  shift 2
  until "$@"; do
    ((SECONDS < until)) || fail "time ran out in the wait for: $what"
    sleep 0.05
  done
}

# spawn NAME COMMAND...: runs the command in the background, with its output in NAME.log.
spawn() {
  : >"$scratch/$1.log"
  "${@:2}" >>"$scratch/$1.log" 2>&1 &
  process[$1]=$!
}

# lose NAME...: kills these processes.
lose() {
  local name
  for name; do
    kill -KILL "${process[$name]}" || true
    wait "${process[$name]}" || true
    unset "process[$name]"
  done
} 2>/dev/null

# until_exited NAME [SECONDS]: waits for the exit of this process, and returns its status.
until_exited() {
  local id=${process[$1]}
  within "${2:-120}" "the exit of $1" has_exited "$id"
  unset "process[$1]"
  wait "$id"
}
has_exited() { ! kill -0 "$1" 2>/dev/null; }

# until_logged NAME PATTERN: waits for a line of a spawned command, and stores it in `said`.
until_logged() { within 120 "'$2' in the log of $1" has_logged "$@"; }
has_logged() {
  local log=$scratch/$1.log runs=true # checked first, so that the last line counts
  kill -0 "${process[$1]}" 2>/dev/null || runs=false
  said=$(grep -m 1 -E "$2" < <(head -n "$(wc -l <"$log")" "$log")) && return # only whole lines
  $runs || fail "$1 exited in the wait for '$2'"
  return 1
}

# address_in NAME PORT: waits until the node serves. Stores the address of its port in `said`.
address_in() {
  until_logged "$1" "event=serving.* $2="
  said=${said#* "$2"=} said=${said%% *}
}
