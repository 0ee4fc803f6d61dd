# shellcheck shell=bash
# Gives a test of the tools an empty working directory, and checks for exit status and output.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../../support/harness.bash"
root=$(realpath "$(dirname "${BASH_SOURCE[0]}")/../../..")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# ends STATUS PATTERN COMMAND...: runs a command, and keeps what it prints in `output`.
ends() {
  local status=0
  output=$("${@:3}" 2>&1) || status=$?
  [[ $status == "$1" && $output =~ $2 ]] || fail "${*:3}: status $status, but expected $1 and '$2'"
}

# script PATH CODE: writes a stand-in for a program.
script() {
  mkdir -p "$(dirname "$1")"
  printf '#!/bin/bash\n%s\n' "$2" >"$1"
  chmod +x "$1"
}

# copy FILE...: copies files of the project to the same paths below the working directory.
copy() { (cd "$root" && cp --parents "$@" "$work"); }
