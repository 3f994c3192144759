# What the checks need besides Node. `.ci/install-packages` and `.ci/run` both read this file.

# Each row has a need, the parts that cannot run without it (test/support/evidence.ts), and the Debian packages that bring it.
NEEDS='
chromium         browser,keycloak                                                         chromium-headless-shell
curl             programs                                                                 curl
etcd             patroni                                                                  etcd-server
go               go-worker                                                                golang-go
groovy           groovy                                                                   groovy
initdb           postgresql,initdb,tmpfs,pgbouncer,orms,python-orms,python-async,patroni  postgresql
java             kafka,keycloak,camunda-clients,java-worker,generators                    default-jdk-headless
jq               programs                                                                 jq
kcat             kafka                                                                    kcat
mosquitto        mqtt                                                                     mosquitto
mvn              kafka,keycloak,camunda-clients,java-worker,generators                    maven
mypy             -                                                                        mypy
nats-server      nats                                                                     nats-server
nginx            nginx                                                                    nginx
openssl          initdb,tmpfs                                                             openssl
patroni          patroni                                                                  patroni python3-etcd
pgbouncer        pgbouncer                                                                pgbouncer
pgrep            initdb,patroni,kafka,mqtt,nats,rabbitmq                                  procps
pip              python-async,camunda-clients                                             python3-pip
promtool         promtool                                                                 prometheus
psql             -                                                                        postgresql-client
python3          programs,python,keycloak                                                 python3
python-drivers   python-orms                                                              python3-asyncpg python3-psycopg python3-psycopg2 python3-sqlalchemy
rabbitmq-server  rabbitmq                                                                 rabbitmq-server
'

# Debian keeps its servers off a user's path.
for folder in /usr/sbin /usr/lib/postgresql/*/bin; do PATH="$PATH:$folder"; done

has() {
  local drivers='import asyncpg, psycopg, psycopg2, sqlalchemy'
  case "$1" in
    chromium) command -v chromium-headless-shell || command -v chromium || command -v chromium-browser || command -v google-chrome ;;
    java) command -v java && command -v javac ;;
    pip) python3 -m pip --version ;;
    python-drivers) python3 -c "$drivers" || /usr/bin/python3 -c "$drivers" ;;
    *) command -v "$1" ;;
  esac >/dev/null 2>&1
}

# has_go VERSION: tells whether this version of Go, or a later one, is on the path.
has_go() { has go && printf '%s\n' "go$1" "$(go env GOVERSION)" | sort -CV; }

# Prints the rows of NEEDS that this machine lacks.
unmet_needs() {
  local need rest
  while read -r need rest; do
    [ -z "$need" ] || has "$need" || echo "$need $rest"
  done <<<"$NEEDS"
}
