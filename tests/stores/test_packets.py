"""The packet network, as an ordinary user. Needs no installed store."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import jsonschema
import pytest
from runs import BUILD, TOP, processes_of

NOBODY = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
# Runs a command as an ordinary user of a machine that allows no further user namespace.
FORBIDDING = ["unshare", "-Ur", "sh", "-c",
              'echo 1 >/proc/sys/user/max_user_namespaces; exec unshare --map-user=7 --map-group=7 "$@"', "-"]
GOSSIP = "store = './gossip'\nnodes = 3\n"


@pytest.fixture(scope="module")
def home():
    with tempfile.TemporaryDirectory() as top:
        os.chmod(top, 0o777)
        shutil.copy(BUILD / "rift", top)
        shutil.copytree(Path(__file__).parent / "gossip", f"{top}/gossip")
        if subprocess.run(["unshare", "-Urn", sys.executable, "-c", ""], cwd=top, **NOBODY).returncode != 0:
            pytest.skip("an ordinary user cannot create namespaces here")
        yield Path(top)
        assert not processes_of(top)


def rift(home, *words, wrapper=(), account=NOBODY):
    done = subprocess.run([*wrapper, "./rift", *words, "-o", "json"], cwd=home, stdout=subprocess.PIPE, timeout=300,
                          env={**os.environ, "TMPDIR": str(home), "PYTHON": sys.executable}, **account)
    return json.loads(done.stdout)


def run(home, text, *flags, **how):
    shutil.rmtree(home / "out", ignore_errors=True)
    (home / "e.toml").write_text(text)
    results = rift(home, "chaos", "run", "e.toml", "--out", "out", *flags, **how)
    jsonschema.validate(results, json.loads((TOP / "docs/schemas/results.json").read_text()))
    return results


def test_tcp_times_out_during_a_cut_and_sees_a_reset(home):
    results = run(home, GOSSIP + """length = "8s"
        setup = "cut -f 1-3 /proc/net/route"
        check = "true"
        load = [{command = "$PYTHON gossip/sockets.py"}]
        step = [{at = "2s", for = "5s", cut = "n3 / rest"}, {at = "3s", for = "1s", reset = "n1 / n2"}]""")
    assert results["application"]["verdict"] == "PASS", results["application"]
    printed = [set((home / f"out/programs/program-{n}-n{n}.out").read_text().splitlines()) for n in (1, 2, 3)]
    # After the heal, no socket could time out any more.
    assert printed[2] == {"busy ETIMEDOUT", "idle ETIMEDOUT", "connect ETIMEDOUT"}
    assert printed[1] >= {"busy ECONNRESET", "idle ECONNRESET"}
    assert printed[0] == set()
    assert (home / "out/programs/setup.out").read_text().splitlines()[1:] == ["eth0\t00004D7F\t00000000"]


def test_a_leaderless_udp_store_meets_every_link_fault(home):
    results = run(home, GOSSIP + """length = "8s"
        load = [{workload = "cart", clients = 1, rate = 10}, {workload = "counter", clients = 1, rate = 5, keys = 1}]
        step = [{at = "1s", for = "3s", cut = "leader / rest"}, {at = "4.5s", for = "2s", cut = "n2 > n3"},
                {at = "4.5s", for = "2s", delay = "n1", by = "20ms"}, {at = "4.5s", for = "2s", loss = "n1", share = 0.3},
                {at = "4.5s", for = "2s", limit = "n1", to = "1mbit"}]
        expect.one = {lost_elements = "some", lost_additions = "some", stale = "some"}""")
    assert results["rows"][0]["verdict"] == "EXPECTED", results["rows"][0]["reasons"]
    dropping = [{link["from"] + link["to"] for link in fault["links"] if int(link["packets"])} for fault in results["faults"][:2]]
    assert dropping == [{"n1n2", "n1n3", "n2n1", "n3n1"}, {"n2n3"}]


def test_variants_run_side_by_side_and_never_as_root(home):
    if not rift(home, "chaos", "doctor", "--store", "./gossip", account={})["packets"]["is_available"]:
        pytest.skip("this account cannot create namespaces here")
    run(home, "store = './gossip'\nnodes = 1\nlength = '1s'", "--set", "round=20ms,0.1s", account={})
    for value in ("20ms", "0.1s"):
        assert f"A round every {value}." in (home / "out/comparison.md").read_text()
        # The node's own output follows the first line.
        user = (home / f"out/gossip@round={value}/logs/n1.log").read_text().splitlines()[0]
        assert int(user) == (os.geteuid() or 65534)


def test_riftkv_runs_on_packets(home):
    results = run(home, """network = "packets"
        nodes = 3
        length = "9s"
        load = [{clients = 1}]
        step = [{at = "1s", for = "3s", cut = "leader / rest"}, {at = "4s", for = "1s", cut = "n2 > c"},
                {at = "5s", for = "1s", kill = "n3"}]""")
    assert [row["verdict"] for row in results["rows"]] == ["PASS", "EXPECTED"], [row["reasons"] for row in results["rows"]]
    assert all(int(link["packets"]) > 0 for fault in results["faults"][:2] for link in fault["links"])


def test_proxies_remain_where_namespaces_are_forbidden(home):
    assert not rift(home, "chaos", "doctor", "--store", "rift", wrapper=FORBIDDING)["packets"]["is_available"]
    results = run(home, "network = 'packets'\nnodes = 1\nlength = '1s'\nload = [{}]", wrapper=FORBIDDING)
    assert results["rows"][0]["verdict"] == "PASS"
    assert results["subject"]["network"] == "proxies" and "max_user_namespaces" in results["subject"]["why_not_packets"]
    strict = subprocess.run([*FORBIDDING, "./rift", "chaos", "run", "e.toml", "--out", "out", "--strict"], cwd=home, text=True,
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={**os.environ, "TMPDIR": str(home)}, **NOBODY)
    assert strict.returncode == 2 and "<failure" in (home / "out/junit.xml").read_text(), strict.stdout
    assert all(words in strict.stdout.splitlines()[0] for words in ("runs on proxies", "on Ubuntu", "Docker"))
    row, = run(home, GOSSIP, wrapper=FORBIDDING)["rows"]
    assert row["verdict"] == "SKIPPED" and "needs the network 'packets'" in row["reasons"][0]


def test_the_demo_has_the_same_verdicts_on_both_networks(home):
    for network in ("packets", "proxies"):
        results = rift(home, "demo", "--auto", "--network", network)
        assert results["subject"]["network"] == network
        assert [row["verdict"] for row in results["rows"]] == ["PASS", "EXPECTED", "EXPECTED"]
