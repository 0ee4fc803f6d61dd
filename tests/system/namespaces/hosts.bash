# Runs nodes on separate hosts, which are network namespaces with a common switch.
# The including script may add to `clean_up`.
#
# Needs root and iproute2. Each run has its own namespaces, also for the switch. So the real host's
# network is unchanged, and several runs can overlap.
. "$(dirname "${BASH_SOURCE[0]}")/../../support/harness.bash"

skip() {
  echo "${0##*/}: skipped: $*"
  exit 77
}
((EUID == 0)) || skip "network namespaces need root"
PATH=$PATH:/usr/sbin:/sbin
command -v ip >/dev/null || skip "there is no ip; apt-get install iproute2 brings it"

scratch=$(mktemp -d)
tag=understudy-${scratch##*.}
spaces=()
clean_up() {
  local id
  exec 2>/dev/null # the shell reports each process that is killed
  for id in "${process[@]}"; do kill -KILL "$id" || true; done
  wait || true
  for id in "${spaces[@]}"; do ip netns del "$id" || true; done
  rm -rf "$scratch"
}
trap clean_up EXIT
trap 'exit 1' INT TERM HUP

space_of() { echo "$tag-$1"; }
address_of() { echo "10.77.0.$1"; }

# make_space NAME: creates a namespace that lasts until this script ends.
make_space() {
  ip netns add "$1" 2>"$scratch/why" || skip "ip netns add: $(cat "$scratch/why")"
  spaces+=("$1")
  ip -n "$1" link set lo up
}

# lay_cables COUNT: connects COUNT hosts to one switch.
lay_cables() {
  local switch=$tag-switch i
  make_space "$switch"
  ip -n "$switch" link add switch type bridge 2>"$scratch/why" || skip "$(cat "$scratch/why")"
  ip -n "$switch" link set switch up
  for ((i = 1; i <= $1; ++i)); do
    make_space "$(space_of "$i")"
    ip -n "$switch" link add "port$i" type veth peer name cable netns "$(space_of "$i")"
    ip -n "$switch" link set "port$i" master switch up
    ip -n "$(space_of "$i")" address add "$(address_of "$i")/24" dev cable
    ip -n "$(space_of "$i")" link set cable up
  done
}

http_token=the-token-of-the-http-port metrics_token=the-token-for-metrics

# write_tokens FOLDER: creates the token files that the recipes in examples/deploy/ name.
write_tokens() {
  (umask 077 && echo $http_token >"$1/http.token" && echo $metrics_token >"$1/metrics.token")
}

# ask I METHOD PATH [BODY]: prints the head and the body of node I's response, if it sends any.
# The variable `token` replaces the token of the HTTP port.
ask() {
  timeout 30 ip netns exec "$(space_of "$1")" bash -c '
    exec 3<>/dev/tcp/127.0.0.1/8080
    printf "%s %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n" "$1" "$2" "$4" >&3
    printf "Connection: close\r\nContent-Length: %d\r\n\r\n%s" "${#3}" "$3" >&3
    cat <&3' - "$2" "$3" "${4-}" "${token-$http_token}" 2>/dev/null | tr -d '\r' || true
}

# write I KEY VALUE [TIMEOUT]: returns true if node I has acknowledged the write.
write() { [[ $(ask "$1" PUT "/kv/$2?timeout=${4-5}" "$3" | head -n 1) == *" 20"[01]" "* ]]; }

# control I ARGUMENT...: runs nodectl on host I.
control() { ip netns exec "$(space_of "$1")" "${program%/*}/nodectl" --admin 127.0.0.1:9080 "${@:2}"; }

# field JSON NAME: prints the value of a field of the outermost object.
field() { sed -n "s/^  \"$2\": \"\{0,1\}\([^\",]*\)\"\{0,1\},\{0,1\}$/\1/p" <<<"$1" | head -n 1; }

is_ready() { [[ $(ask "$1" GET /readyz | head -n 1) == *" 200 "* ]]; }

# holds I KEY VALUE: returns true if node I itself has this value.
holds() { [[ $(ask "$1" GET "/kv/$2?consistency=local" | tail -n 1) == "$3" ]]; }
