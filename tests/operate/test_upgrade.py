"""From the last release to this one by the lines of the guide, under load. scripts/upgrade runs it."""

import contextlib
import json
import os
import re
import shutil
import time

from clusters import RIFT, TOP
from conftest import local_cluster
from steady import SteadyLoad

LINK_MBIT = 40
KEYSPACES = ("bank", "carts")


def guide_commands():
    section = (TOP / "docs/guides/operate.md").read_text().partition("\n## Upgrade\n")[2]
    return re.split(r"(?: &&)?\n *", re.search(r"```sh\n# on .*?\n(.*?)\n```", section, re.S)[1])


def large_value(node, number):
    return f"{node}{number:08}" * 10_000


def restart_late(cluster, node):
    """The node misses 100 MB in each keyspace. Only their import has a fast link."""
    others = [other for other in cluster.by_name if other != node]
    cluster.control("stop", node=node)
    cluster.set_links("limit", among=others, mbit=0)
    for keyspace in KEYSPACES:
        for first in range(0, 1000, 50):
            pairs = "".join(f"large/{node}/{number}={large_value(node, number)}\n" for number in range(first, first + 50))
            cluster.rift(f"import --ks {keyspace} --file -", input=pairs)
    cluster.set_links("limit", mbit=LINK_MBIT)
    cluster.control("start", node=node)
    print(cluster.rift.refused(f"members safe-to-stop {others[0]}"))


def upgrade(cluster, node, program):
    for command in guide_commands():
        if command.startswith("apt-get install"):
            program.unlink()
            program.symlink_to(RIFT)
        elif command == "systemctl restart riftkv":
            restart_late(cluster, node)
        elif command != ". /etc/riftkv/env":
            done = cluster.rift.call("sh", "-c", command.replace("127.0.0.1:7001", cluster.by_name[node]["listen"]))
            print(done.stderr + done.stdout)
            assert done.returncode == 0, command


def test_no_request_is_refused_and_nothing_is_lost(tmp_path):
    program = tmp_path / "rift"
    shutil.copy(os.environ["RIFT_OLD"], program)
    with local_cluster(program=program) as cluster, contextlib.ExitStack() as stack:
        cluster.set_links("limit", mbit=LINK_MBIT)
        cluster.set_links("delay", ms=10)
        loads = [stack.enter_context(SteadyLoad(cluster, name, 100)) for name in KEYSPACES]
        for phase in ("before", "n3", "n2", "n1"):
            for load in loads:
                load.begin(phase)
            time.sleep(2) if phase == "before" else upgrade(cluster, phase, program)
        for found in [load.end() for load in loads]:
            print(found)
            assert found["during"]["operations"] > 1000
            assert found["during"]["refused"] + found["during"]["unknown"] + found["lost"] + found["stale"] == 0, found
        for node in cluster.rift.json("cluster status")["nodes"]:
            assert os.path.samefile(f"/proc/{node['pid']}/exe", RIFT)
        cluster.set_links("limit", mbit=0)
        for keyspace in KEYSPACES:
            cluster.rift(f"converge {keyspace}")
            stored = {row["key"]: row["value"] for row in map(json.loads, cluster.rift(f"export --ks {keyspace}").splitlines())}
            for node in cluster.by_name:
                assert all(stored[f"large/{node}/{number}"] == large_value(node, number) for number in range(1000))
