"""What a cluster tells: metrics in a real Prometheus, traces, top and doctor."""

from __future__ import annotations

import contextlib
import json
import os
import re
import signal
from pathlib import Path

import grpc
import pytest
from clusters import Cluster, eventually, run
from prometheus import DEPLOY, TOOLS, fetch, prometheus
from riftkv.v1 import kv_pb2

TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"
PARENT = f"00-{TRACE}-00f067aa0ba902b7-01"


def work(cluster: Cluster) -> None:
    for keyspace in ("bank", "carts"):
        cluster.rift(f"mput --ks {keyspace} " + " ".join(f"k{number}=v" for number in range(50)))


@pytest.mark.skipif(TOOLS.parent.name == "env", reason="conda-forge's Prometheus has no promtool")
def test_promtool_finds_nothing(closed: Cluster) -> None:
    work(closed)
    for node in closed.nodes:
        done = closed.rift.call(
            str(TOOLS / "promtool"), "check", "metrics", input=fetch(f"http://{node.settings['http']}/metrics")
        )
        assert (done.returncode, done.stdout + done.stderr) == (0, "")


@pytest.mark.skipif(TOOLS.parent.name == "env", reason="conda-forge's Prometheus has no promtool")
@pytest.mark.parametrize("is_heard", [0, 1])
def test_a_member_that_is_no_longer_scraped_is_down_if_no_peer_hears_it(tmp_path: Path, is_heard: int) -> None:
    links = {("n1", "n2"): 1, ("n2", "n1"): 1, ("n3", "n1"): 0, ("n3", "n2"): is_heard}
    series = [{"series": f'rift_link_up{{job="rift",from="{a}",to="{b}"}}', "values": f"{up}x5"} for (a, b), up in links.items()]
    firing = [] if is_heard else [{"labels": '{from="n3"}', "value": 1}]
    query = 'max by (from) (ALERTS{alertname="RiftNodeDown",alertstate="firing",severity="critical"})'
    test = {"input_series": series, "promql_expr_test": [{"expr": query, "eval_time": "4m", "exp_samples": firing}]}
    tests = {"rule_files": [str(DEPLOY / "alerts.yaml")], "tests": [{"interval": "1m", **test}]}
    (tmp_path / "test.yaml").write_text(json.dumps(tests))
    run(TOOLS / "promtool", "test", "rules", tmp_path / "test.yaml")


def test_prometheus_loads_the_rules_and_answers_every_panel(closed: Cluster, tmp_path: Path) -> None:
    with prometheus(tmp_path, [node.settings["http"] for node in closed.nodes]) as api, contextlib.ExitStack() as later:
        later.callback(closed.rift, "certs node n3")
        closed.rift("keyspace create ledger --mode cp --partitions 2")
        later.callback(closed.rift, "keyspace drop ledger")
        closed.rift("txn --ks ledger", input="".join(f"then put k{number} v\n" for number in range(20)))

        def has_numbers(expression: str) -> bool:
            if any(series["value"][1] != "NaN" for series in api("query", query=expression)["result"]):
                return True
            work(closed)  # a rate needs requests between two scrapes
            return False

        for panel in json.loads((DEPLOY / "dashboard.json").read_text())["panels"]:
            for target in panel["targets"]:
                eventually(lambda: has_numbers(target["expr"]), target["expr"])
        rules = api("rules")["groups"][0]["rules"]
        assert not [rule["name"] for rule in rules if rule.get("state") == "firing"]
        for name in {name for rule in rules for name in re.findall(r"rift_\w+", rule["query"])}:
            eventually(lambda: has_numbers(name), name)
        closed.rift("certs node n3 --days 10")
        eventually(
            lambda: [
                alert
                for alert in api("alerts")["alerts"]
                if (alert["labels"]["alertname"], alert["state"]) == ("RiftCertificateEnds", "firing")
            ],
            "the alert fires",
        )
        # Prometheus has now evaluated the rules with all their metrics.
        rules = api("rules")["groups"][0]["rules"]
        assert {rule["health"] for rule in rules} == {"ok"}
        assert [rule["name"] for rule in rules if rule.get("state") == "firing"] == ["RiftCertificateEnds"]


def test_explain_shows_each_replica_with_its_time(closed: Cluster) -> None:
    for words, step, nodes in (
        ("put --ks bank a 1 -c all", "has the log entry on disk", 3),
        ("get --ks bank a -c all", "confirmed the leader", 2),
        ("put --ks carts a 1 -c all", "(has|stored) the write", 3),
        ("get --ks carts a -c all", "reported its version", 2),
    ):
        told = closed.rift.attempt(words + " --explain").stderr
        times = [float(time) for time in re.findall(r"([\d.]+) ms  n", told)]
        assert times == sorted(times) and times[0] == 0 < times[-1], told
        assert len({match[1] for match in re.finditer(rf"ms  (n\d) +{step}", told)}) == nodes, told


def test_explain_finds_a_leader_that_has_moved(closed: Cluster) -> None:
    for node in ("n1", "n2", "n3"):
        closed.rift(f"members transfer bank {node}")
        told = closed.rift.attempt("put --ks bank a 1 -c all --explain").stderr
        assert told.count("received the request") == 1 and told.count("has the log entry on disk") == 3, told


def test_a_traceparent_comes_back_with_the_span_of_the_node(closed: Cluster) -> None:
    files = [(closed.folder / "root-tls" / name).read_bytes() for name in ("ca.crt", "tls.key", "tls.crt")]
    request = kv_pb2.ExecuteRequest(operation=kv_pb2.Operation(keyspace="carts", key=b"k", get={})).SerializeToString()
    with grpc.secure_channel(closed.nodes[0].address, grpc.ssl_channel_credentials(*files)) as channel:

        def answered(parent: str) -> str:
            call = channel.unary_unary("/riftkv.v1.KvService/Execute").with_call(request, metadata=[("traceparent", parent)])[1]
            return str(dict(call.trailing_metadata()).get("traceparent", ""))

        assert re.fullmatch(f"00-{TRACE}-(?!00f067aa0ba902b7)[0-9a-f]{{16}}-01", answered(PARENT))
        assert [answered(wrong) for wrong in (PARENT.upper(), PARENT + "x", PARENT.replace(TRACE, "0" * 32))] == [""] * 3


def test_a_slow_request_is_logged_with_its_trace(closed: Cluster) -> None:
    node = closed.nodes[0]

    def is_logged() -> bool:
        closed.rift.setting(TRACEPARENT=PARENT)(f"put --ks carts slow {'x' * 100_000} -c all --via {node.address}")
        return bool(re.search(f"slow_request.*verb=put mode=ap level=all.*{TRACE}", node.log.read_text()))

    # A node logs one slow request a second, and an earlier one may have taken that turn.
    eventually(is_logged, "it is logged", period=0.5)


def test_a_paused_node_shows_in_top_and_in_doctor(closed: Cluster) -> None:
    paused = closed.nodes[2].process
    assert paused is not None
    assert [node["state"] for node in closed.rift.json("top")["nodes"]] == ["ready"] * 3
    assert {finding["topic"] for finding in closed.rift.json("doctor")["findings"]} >= {
        "clocks",
        "disks",
        "ports",
        "limits",
        "versions",
        "certificates",
    }
    with contextlib.ExitStack() as later:
        later.callback(closed.await_health)
        later.callback(paused.send_signal, signal.SIGCONT)
        paused.send_signal(signal.SIGSTOP)
        # Wait until all its threads have stopped.
        os.waitid(os.P_PID, paused.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        assert re.search(r"problem +ports +n3 is unreachable.*\n +try ", closed.rift.refused("doctor"))
        lines = closed.rift("top").splitlines()
        assert lines[3].split() == ["n3", "down"] and max(map(len, lines)) < 80
