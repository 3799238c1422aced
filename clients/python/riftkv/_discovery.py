"""Finds the cluster when connect() gets no endpoints, by the same rules as the `rift` command."""
from __future__ import annotations

import json
import os
import re
import sys
from pathlib import Path

from riftkv._errors import NotDone

CLUSTER_NAME = re.compile(r"(?!\.)[A-Za-z0-9._-]{1,64}")
HINT = ("run `rift cluster up`, choose a running cluster with RIFT_CLUSTER or RIFT_ENDPOINTS, "
        "or pass endpoints to connect()")


def _directory() -> Path:
    name = os.environ.get("RIFT_CLUSTER") or "default"
    if not CLUSTER_NAME.fullmatch(name):
        raise NotDone("invalid", f"RIFT_CLUSTER: '{name}' is not a valid cluster name")
    home = os.environ.get("HOME")
    return Path(os.environ.get("XDG_STATE_HOME") or ("/tmp" if home is None else home + "/.local/state"), "rift", name)


def _is_down(directory: Path) -> bool:
    """A running cluster holds its lock file. The ports of a stopped one may belong to another by now."""
    if sys.platform == "win32":
        return False
    import fcntl
    try:
        with open(directory / "lock", "rb") as lock:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError:
        return False
    return True


def local_endpoints() -> list[str]:
    """The client addresses of the cluster that `rift cluster up` started."""
    directory = _directory()
    path = directory / "cluster.json"
    try:
        endpoints = [node["listen"] for node in json.loads(path.read_bytes())["nodes"]]
    except FileNotFoundError:
        raise NotDone("unreachable", f"no endpoints given, and there is no local cluster in {directory}", HINT) from None
    except OSError as error:
        raise NotDone("unreachable", f"cannot read {path}: {error.strerror}", HINT) from None
    except (ValueError, KeyError, TypeError):
        endpoints = []
    if not endpoints or not all(isinstance(endpoint, str) for endpoint in endpoints):
        raise NotDone("unreachable", f"{path} is corrupt", HINT)
    if _is_down(directory):
        raise NotDone("unreachable", f"the local cluster in {directory} is down", HINT)
    return endpoints
