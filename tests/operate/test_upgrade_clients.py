"""Clients of the last release and of this one, with nodes of either. scripts/upgrade runs it."""

from __future__ import annotations

import os
import shlex
import sys
from pathlib import Path

from clusters import RIFT, TOP, Shell, running


def use_python(shell: Shell, source: Path, prefix: str) -> None:
    sdk = str(source / "clients/python")
    told = shell.setting(PYTHONPATH=sdk).call(sys.executable, "-B", str(TOP / "tests/operate/every_call.py"), prefix)
    assert told.returncode == 0 and told.stdout.startswith(sdk), told.stdout + told.stderr


def use_rift(shell: Shell, program: Path, key: str) -> None:
    """`rift` is built on the C++ client."""
    for words, status, shown in [
        (f"put --ks bank {key} 1", 0, "DONE"),
        (f"txn --ks bank 'if {key} = 1' 'then incr {key} 1' -o json", 0, '"succeeded":true'),
        (f"txn --ks bank 'if {key} = 1' 'then incr {key} 1' -o json", 0, '"succeeded":false'),
        (f"scan --ks bank --prefix {key}", 0, f"{key}\t2"),
        (f"del --ks bank --prefix {key}", 0, "1 deleted"),
        (f"incr --ks counter {key}", 0, "1"),
        (f"incr --ks lww {key} -o json", 2, '"code":"unsupported"'),
        ("keyspace create bank --mode ap -o json", 2, "already_exists"),
        ("status", 0, "bank"),
    ]:
        told = shell.call(str(program), *shlex.split(words), "--deadline", "60s")
        assert told.returncode == status and shown in told.stdout, f"{program} {words}: {told.stdout}{told.stderr}"


def test_clients_and_nodes_may_be_one_release_apart(tmp_path: Path) -> None:
    old, old_source = Path(os.environ["RIFT_OLD"]), Path(os.environ["RIFT_OLD_SOURCE"])
    with running(tmp_path, program=old) as cluster:
        cluster.rift("keyspace create bank --mode cp")
        for merge in ("lww", "set", "counter", "siblings"):
            cluster.rift(f"keyspace create {merge} --mode ap --merge {merge} --partitions 1")
        for phase, upgraded in (("old", cluster.nodes[:0]), ("mixed", cluster.nodes[:1]), ("new", cluster.nodes[1:])):
            for node in upgraded:
                node.stop()
                node.start()
            cluster.await_health()
            for node in cluster.nodes[:2 if phase == "mixed" else 1]:
                shell = cluster.rift.setting(RIFT_ENDPOINTS=node.address)
                for release, program, source in (("old", old, old_source), ("new", RIFT, TOP)):
                    use_python(shell, source, f"python-{release}-{phase}-{node.port()}:")
                    use_rift(shell, program, f"rift-{release}-{phase}-{node.port()}")
