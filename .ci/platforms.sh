# The programs that `.ci/run` takes from conda-forge, and the PostgreSQL servers that it starts.

# Not in the home folder, because the server's user cannot read root's.
tools="${TMPDIR:-/tmp}/sutra-tools-$(id -u)"

# conda_install FOLDER PACKAGE...: installs the packages into that folder of $tools, unless an earlier run has.
conda_install() {
  local folder="$tools/$1" packages="${*:2}"
  mkdir -p "$tools"
  if [ ! -O "$tools" ]; then
    echo "$tools belongs to another user" >&2
    return 1
  fi
  [ "$(cat "$folder/.packages" 2>/dev/null)" != "$packages" ] || return 0
  has micromamba || return 1
  rm -rf "$folder"
  micromamba create -q -y -p "$folder" -c conda-forge "${@:2}" && echo "$packages" >"$folder/.packages"
}

# PostgreSQL refuses to run as root.
as_database_owner() {
  if [ "$(id -u)" -eq 0 ]; then (cd / && runuser -u nobody -- "$@"); else "$@"; fi
}

# The tests create and drop thousands of databases, which is cheaper in memory.
cluster_parent() {
  local free_kib
  free_kib="$(df -Pk /dev/shm 2>/dev/null | awk 'NR == 2 { print $4 }')"
  if [ "${free_kib:-0}" -gt 8000000 ]; then echo /dev/shm; else echo "${TMPDIR:-/tmp}"; fi
}

# on_platform oldest|newest COMMAND...: runs the command with that platform's Node, and with a new server of its PostgreSQL
# in SUTRA_TEST_DATABASE_URL. The machine's own programs stand in for those that are not in $tools.
on_platform() (
  PATH="$tools/$1/bin:$PATH"
  unset SUTRA_TEST_DATABASE_URL
  echo "Node $(node --version)"
  if has initdb; then
    bin="$(dirname "$(command -v initdb)")"
    port="$(node -e 'const server = net.createServer().listen(0, "127.0.0.1", () => { console.log(`${server.address().port}`); server.close(); })')"
    cluster="$(as_database_owner mktemp -d "$(cluster_parent)/sutra-ci-XXXXXX")" || exit
    trap 'as_database_owner "$bin/pg_ctl" stop -s -m immediate -D "$cluster/data"; wait; rm -rf "$cluster"' EXIT
    trap 'exit 143' INT TERM
    "$bin/postgres" --version
    as_database_owner "$bin/initdb" -D "$cluster/data" -U postgres -A trust -E UTF8 --locale C.UTF-8 --no-sync >/dev/null || exit
    # The server is a child of this shell, so that its CPU time counts. Tests of durability and replication start servers of their own.
    as_database_owner "$bin/postgres" -D "$cluster/data" -p "$port" -k "$cluster" -h 127.0.0.1 -c max_connections=300 \
      -c fsync=off -c full_page_writes=off -c wal_level=minimal -c max_wal_senders=0 -c autovacuum=off >"$cluster/log" 2>&1 &
    until grep -qs ^ready "$cluster/data/postmaster.pid"; do
      kill -0 $! 2>/dev/null || { cat "$cluster/log" && exit 1; }
      sleep 0.2
    done
    export SUTRA_TEST_DATABASE_URL="postgres://postgres@127.0.0.1:$port/postgres"
  fi
  "${@:2}"
)
