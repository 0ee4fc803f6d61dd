# Finds Prometheus and the files for it. Skips the test if a program is missing.
# shellcheck shell=bash
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
deploy=$root/examples/deploy
PATH+=:$root/build/unpacked/prometheus/usr/bin
hash prometheus promtool jq curl || {
  echo "a program is missing; run tools/setup --tests"
  exit 77
}
