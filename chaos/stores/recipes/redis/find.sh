# shellcheck shell=sh disable=SC2034
# Sets $server and $python for the commands of recipe.toml.

# Debian's redis-check-rdb is the whole server: the name by which it is called selects its role.
server=$(command -v redis-server || command -v valkey-server || command -v redis-check-rdb) ||
  { echo "neither redis-server nor valkey-server is on PATH" >&2; exit 1; }

# Debian's python3-redis is visible only to Debian's Python, which may not be the first on PATH.
python=/usr/bin/python3
if python3 -c 'import importlib.metadata as m; m.version("redis")' 2>/dev/null; then python=python3; fi
