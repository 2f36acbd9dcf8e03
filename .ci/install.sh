# Installs the programs that .ci/run needs and the machine lacks, and adds them to the PATH.

# Some tests need a browser, PostgreSQL, curl, GnuPG, openssl, libfaketime, iproute2 or nftables. Without them they fail here; elsewhere they are skipped.
export PEKKO_RAFT_CI=1 PATH=$PATH:/usr/sbin
if ! command -v chromium > /dev/null || ! command -v chromedriver > /dev/null || ! command -v curl > /dev/null ||
  ! command -v ip > /dev/null || ! command -v nft > /dev/null || ! command -v gpg > /dev/null || ! command -v jq > /dev/null ||
  ! command -v openssl > /dev/null || ! compgen -G "/usr/lib/*/faketime" > /dev/null || ! compgen -G "/usr/lib/postgresql/*/bin/initdb" > /dev/null; then
  as_root=$([ "$(id -u)" = 0 ] || echo sudo)
  $as_root apt-get update -qq
  $as_root apt-get install -y -qq --no-install-recommends chromium chromium-driver curl gnupg iproute2 jq libfaketime nftables openssl postgresql
fi

# These packages of MariaDB start no server.
if ! command -v mariadbd > /dev/null || ! command -v mariadb-install-db > /dev/null; then
  as_root=$([ "$(id -u)" = 0 ] || echo sudo)
  $as_root apt-get update -qq
  $as_root apt-get install -y -qq --no-install-recommends mariadb-server-core mariadb-client-core
fi

# Only promtool is taken from Debian's prometheus, because installing the package would start a server.
if ! command -v promtool > /dev/null; then
  $([ "$(id -u)" = 0 ] || echo sudo) apt-get update -qq
  (cd "$tools" && apt-get download -qq prometheus && dpkg-deb --extract prometheus_*.deb .)
  export PATH=$PATH:$tools/usr/bin
fi

# Usage: from_conda PROGRAM PACKAGE VERSION, for programs that Debian lacks.
from_conda() {
  command -v "$1" > /dev/null && return
  local prefix=${XDG_CACHE_HOME:-$HOME/.cache}/pekko-raft/$2
  [ -x "$prefix/bin/$1" ] || micromamba create -y -q -p "$prefix" -c conda-forge "$2=$3"
  export PATH=$PATH:$prefix/bin
}
from_conda weed seaweedfs 4.18 # The S3 server on which the archive is tested.
from_conda duckdb duckdb-cli 1.5.1 # It runs the examples of the export, as jq does.
from_conda actionlint actionlint 1.7.12
mvn -B -ntp -q -f integration/cassandra # The server from which `migrate` copies.
# That server supports no Java after 17. Its runtime stays off the PATH.
cassandra_java=$HOME/.cache/pekko-raft/java-17
[ -x "$cassandra_java/bin/java" ] || micromamba create -y -q -p "$cassandra_java" -c conda-forge openjdk=17
record installation 0
