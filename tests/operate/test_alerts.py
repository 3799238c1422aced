"""The table of docs/results/alerts.md: what doctor, the log and Prometheus say about each fault."""

import collections
import contextlib
import itertools
import json
import random
import re
import threading
import time

import pytest
from clusters import PATIENCE, TOP, Shell, eventually
from conftest import local_cluster
from prometheus import prometheus

MINUTE = 3  # seconds
PAGE = (TOP / "docs/results/alerts.md").read_text()
Line = collections.namedtuple("Line", "fault rows finding exit event alerts")
CELLS = [[cell.strip(" `") for cell in text.replace("\\", "").split("|")] for text in re.findall(r"^\| (.*)\|$", PAGE, re.M)]
TABLE = {cells[0]: Line(*cells) for cells in CELLS[1:]}
CONSEQUENCES = {
    "RiftReplicaLags",
    "RiftHintsGrow",
    "RiftHintsWait",
    "RiftManyElections",
    "RiftNodeNotReady",
    "RiftSlowRequests",
    "RiftUnknownOutcomes",
}


def cut(*cuts, one_way=False):
    return lambda cluster: [cluster.control("cut", groups=groups, one_way=one_way) for groups in cuts]


def control(do, node, **fields):
    return lambda cluster: cluster.control(do, node=node, **fields)


def links(do, **fields):
    return lambda cluster: cluster.set_links(do, **fields)


def restart_all(cluster):
    for node in cluster.by_name:
        cluster.rift(f"members safe-to-stop {node} --wait")
        cluster.rift(f"cluster restart {node}")


def flap(cluster):
    chance = random.Random(1)
    for _ in range(6):
        nodes = chance.sample(list(cluster.by_name), 5)
        cluster.control("cut", groups=f"{','.join(nodes[:2])} / {','.join(nodes[2:])}")
        time.sleep(1)
        cluster.control("heal")
        time.sleep(1)


def lose_power(cluster):
    for _ in range(3):
        for do, node in itertools.product(("power_loss", "start"), cluster.by_name):
            cluster.control(do, node=node)
        time.sleep(5)


def corrupt(cluster, keyspace, node="n2"):
    chance = random.Random(1)
    pairs = "".join(f"key{number}={chance.randbytes(200).hex()}\n" for number in range(3000))
    cluster.rift(f"import --ks {keyspace} --file - -c all", input=pairs)
    for do in ("stop", "start", "stop"):  # a start moves the log to table files
        cluster.control(do, node=node)
    for table in (cluster.folder / node / "data/store").glob("*.sst"):
        content = bytearray(table.read_bytes())
        if len(content) > 500_000:
            content[len(content) // 3] ^= 1
            table.write_bytes(content)
    cluster.control("start", node=node)
    cluster.rift.attempt(f"scan --ks {keyspace} --via {node} -c one --limit 5000")


def corrupt_only_replica(cluster):
    cluster.rift("keyspace create solo --mode ap --copies 1 --partitions 1")
    cluster.await_health()
    nodes = cluster.rift.json("status")["nodes"]
    corrupt(cluster, "solo", next(f"n{it['node']}" for it in nodes if "solo/0" in [each["name"] for each in it["replicas"]]))


FAULTS = {
    "none": lambda cluster: None,
    "rolling restart": restart_all,
    "3/2 partition": cut("n1,n2,n3 / n4,n5"),
    "leader in the minority": cut("n1,n2 / n3,n4,n5"),
    "isolated leader": cut("n1 / n2,n3,n4,n5"),
    "2/2 partition": cut("n1,n2 / n3,n4"),
    "all isolated": cut("n1 / n2 / n3 / n4 / n5"),
    "bridge": cut("n1,n2 / n4,n5"),
    "leader as the bridge": cut("n2,n3 / n4,n5"),
    "ring": cut("n1 / n3,n4", "n2 / n4,n5", "n3 / n5"),
    "leader receives nothing": cut("n2,n3,n4,n5 / n1", one_way=True),
    "leader cannot send": cut("n1 / n2,n3,n4,n5", one_way=True),
    "follower receives nothing": cut("n1,n3,n4,n5 / n2", one_way=True),
    "one link cut one way": cut("n2 / n3", one_way=True),
    "short cuts, repeated": flap,
    "100 ms delay to one node": links("delay", touching="n2", ms=100),
    "100 ms delay everywhere": links("delay", ms=100, jitter_ms=50),
    "5 % packet loss": links("loss", share=0.05),
    "20 % packet loss": links("loss", share=0.2),
    "killed leader": control("kill", "n1"),
    "paused leader": control("pause", "n1"),
    "clock a minute ahead": control("clock", "n2", ms=60_000),
    "three power losses": lose_power,
    "full disk": control("disk", "n1", trouble="full"),
    "syncs take 500 ms": control("disk", "n1", trouble="slow", ms=500),
    "failing sync": control("disk", "n1", trouble="failing sync"),
    "hanging disk": control("disk", "n2", trouble="slow", ms=60_000),
    "corrupt block in ap": lambda cluster: corrupt(cluster, "carts"),
    "corrupt block in cp": lambda cluster: corrupt(cluster, "bank"),
    "corrupt block in the only replica": corrupt_only_replica,
    "a node misses writes": control("kill", "n2"),
}


@contextlib.contextmanager
def light_load(cluster):
    over = threading.Event()

    def write():
        for number in itertools.takewhile(lambda _: not over.wait(0.5), itertools.count()):
            for keyspace in ("bank", "carts"):
                cluster.rift.attempt(f"put --ks {keyspace} load{number} v --via n3 --deadline 1s")

    writer = threading.Thread(target=write)
    writer.start()
    try:
        yield
    finally:
        over.set()
        writer.join()


@contextlib.contextmanager
def monitored(folder, nodes=5):
    with (
        local_cluster(nodes) as cluster,
        prometheus(folder, [node["http"] for node in cluster.by_name.values()], MINUTE) as api,
        light_load(cluster),
    ):
        yield cluster, api


def firing(api):
    return {it["labels"]["alertname"]: it["annotations"] for it in api("alerts")["alerts"] if it["state"] == "firing"}


def expect(line, cluster, api, tolerated):
    """Waits until doctor, the log and the alerts agree with the line. Returns doctor's problems."""
    wanted = set(re.findall(r"Rift\w+", line.alerts))
    give_up = time.monotonic() + PATIENCE
    while True:
        doctor = cluster.rift.attempt("doctor -o json")
        findings, alerts = json.loads(doctor.stdout)["findings"], set(firing(api))
        agrees = {
            "doctor": any(line.finding in it["cause"] for it in findings) and str(doctor.returncode) in line.exit,
            "log": line.event in cluster.logs(),
            "alerts": wanted <= alerts <= wanted | tolerated,
        }
        told = [f"{it['severity']}: {it['cause']}" for it in findings if it["severity"] != "ok"]
        if all(agrees.values()):
            print(line.fault, sorted(alerts), *told, sep="\n    ")
            return [it["cause"] for it in findings if it["severity"] == "problem"]
        assert time.monotonic() < give_up, f"{agrees} {alerts} {told}"
        time.sleep(1)


def test_the_table_has_every_row_of_the_matrix(tmp_path):
    listed = json.loads(Shell(tmp_path)("chaos list -o json"))["experiments"]
    # The field `name` holds an id only for the rows of the matrix.
    rows = [it["experiment"] for it in listed if it["name"] != it["experiment"]]
    named = re.findall(r"[\w-]+", " ".join(line.rows for line in TABLE.values()))
    assert sorted([*named, "duplicated-messages", "power-loss-lazy-sync"]) == sorted(rows)
    assert list(TABLE) == list(FAULTS)


def test_one_fault_is_one_problem(tmp_path):
    with monitored(tmp_path) as (cluster, api):
        for fault in ("isolated leader", "one link cut one way", "hanging disk"):
            FAULTS[fault](cluster)
            # Other tests share the machine, and may slow its disk and loopback.
            tolerated = CONSEQUENCES | {"RiftDiskSlow", "RiftLinkSlow", "RiftLinkFlaps"}
            eventually(lambda: len(expect(TABLE[fault], cluster, api, tolerated)) == 1, "doctor finds one problem")
            cluster.control("heal")
        cluster.control("kill", node="n2")


@pytest.mark.parametrize("fault", TABLE)
def test_each_line(fault, tmp_path):
    line = TABLE[fault]
    with monitored(tmp_path, 4 if fault == "2/2 partition" else 5) as (cluster, api):
        cluster.rift("members transfer bank n1")
        FAULTS[fault](cluster)
        expect(line, cluster, api, CONSEQUENCES)
        if "RiftNoLeader" in line.alerts:
            cluster.rift(re.search("`rift (why-leader .+/0)`", firing(api)["RiftNoLeader"]["remedy"])[1])
        if not line.alerts:
            time.sleep(6 * MINUTE)
            assert api("query", query='ALERTS{alertstate="firing"}[1h]')["result"] == []
            assert {rule["health"] for rule in api("rules")["groups"][0]["rules"]} == {"ok"}
