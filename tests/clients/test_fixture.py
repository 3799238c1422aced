"""The pytest plugin: the examples of its guide, and the evidence that its assertion needs."""
from __future__ import annotations

import gc
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable, Iterator

import pytest
import redis
from clusters import RIFT, run
from conftest import guide
from user_project import new_project

import riftkv
from riftkv.testing import Cluster, ClusterError, local_cluster

os.environ["RIFT_BINARY"] = str(RIFT)


@pytest.fixture
def single() -> Iterator[Cluster]:
    with local_cluster(nodes=1) as cluster:
        yield cluster


def test_the_examples_of_the_guide_pass_and_fail_as_it_says() -> None:
    with new_project() as project:
        output = project.run(guide("python", 0, "pytest") + guide("python", 1, "pytest"))
        assert "1 failed, 1 passed" in output, output
        shown = [line[1:] for line in guide("console", 1, "pytest").splitlines() if line.startswith("E ")]
        assert shown and all(part.strip() in output for line in shown for part in line.split("...")), output
        assert not project.leftovers()


def test_the_plugin_imports_only_pytest() -> None:
    source = "import pytest, sys; known = set(sys.modules); import pytest_riftkv; print(*set(sys.modules) - known)"
    assert set(run(sys.executable, "-Bc", source).split()) - {"__future__"} == {"pytest_riftkv"}


def test_the_assertion_needs_evidence(single: Cluster) -> None:
    with pytest.raises(AssertionError, match="no operation was recorded"):
        single.assert_linearizable()
    bank = single.create_keyspace("bank")
    bank.put("ann", "1")
    with pytest.raises(AssertionError, match="bank: INCONCLUSIVE\n.*after an acknowledged write"):
        single.assert_linearizable()
    bank.get("ann")
    single.assert_linearizable()
    with pytest.raises(AssertionError, match="bnak: no operation"):
        single.assert_linearizable("bank", "bnak")
    single.kill("n1")
    single.heal()
    with pytest.raises(AssertionError, match="no request met the fault 'kill'"):
        single.assert_linearizable()
    bank.get("ann")
    single.assert_linearizable()
    single.control("clock", node="n1", ms=5)
    with pytest.raises(AssertionError, match="no read was served since the last fault"):
        single.assert_linearizable()


def test_the_cluster_takes_the_sdks_objects_and_names_what_it_cannot_do(single: Cluster) -> None:
    bank = single.create_keyspace("bank", read=riftkv.Level.ALL)
    single.create_keyspace("carts", mode="ap", merge="set").add_elements("ann", ["tea"])
    single.pause(["n1"])
    single.resume("n1")
    bank.put("ann", "1")
    assert bank.get("ann").receipt.reached == riftkv.Level.ALL
    with pytest.raises(AssertionError, match="carts: sets and siblings cannot be checked"):
        single.assert_linearizable()
    single.assert_linearizable(bank)
    for fault in (single.kill, single.cut):
        with pytest.raises(ClusterError, match="there is no node 'n9'; the nodes are n1"):
            fault("n9")


@pytest.mark.parametrize("partitions", [1, 4])
def test_range_deletes_and_counters_that_are_reset_pass_the_assertion(single: Cluster, partitions: int) -> None:
    bank = single.create_keyspace("bank", partitions=partitions)
    bank.put_all({f"cart:{number}": "tea" for number in range(10)})
    bank.add("cart:sum", 1)
    bank.delete("cart:0")
    assert bank.delete_range(riftkv.Range.prefix("cart:")) == 10
    assert not any(bank.multi_get(["cart:0", "cart:1", "cart:sum"]))
    bank.delete("cart:1")
    assert bank.put_if_absent("cart:2", "milk") and bank.add("cart:sum", 1) == 1
    for reset in (lambda: bank.put("n", "5"), lambda: bank.cas(bank.get("n"), "7"), lambda: bank.delete("n")):
        bank.add("n", 1)
        reset()
    assert bank.add("n", 1) == 1
    single.assert_linearizable()
    assert single.not_checked == []

    with bank.watch("hits") as watch:
        bank.add("hits", 1, ttl=0.05)
        next(change for changes in watch for change in changes.events if change.kind == "expired")
    assert bank.add("hits", 1, ttl=60) == 1
    single.assert_linearizable()
    assert single.not_checked == ["bank: whether counters outlive their TTL"]


@pytest.mark.parametrize("change, unrecorded", [
    (lambda bank: bank.delete_range(riftkv.Range.all()), ["put", "n", "1"]),
    (lambda bank: (bank.delete_range(riftkv.Range.all()), bank.add("n", 1)), ["del", "n"]),
    (lambda bank: bank.put("n", "5"), ["put", "n", "1"]),
    (lambda bank: bank.add("n", 1, ttl=600), ["del", "n"])], ids=["undeleted", "deleted_late", "overwritten", "expired_early"])
def test_a_wrong_answer_after_such_a_change_fails_it(single: Cluster, change: Callable[[riftkv.Keyspace], object],
                                                     unrecorded: list[str]) -> None:
    bank = single.create_keyspace("bank")
    bank.add("n", 1)
    change(bank)
    run(RIFT, *unrecorded, "--ks", "bank", "--deadline", "60s", env={"RIFT_ENDPOINTS": single.endpoints})
    bank.get("n")
    with pytest.raises(AssertionError, match=r'(?s)bank: FAIL\n.*operation \d+: read \["n"'):
        single.assert_linearizable()


def test_the_summary_names_what_a_passed_assertion_has_left_out() -> None:
    with new_project() as project:
        output = project.run("def test_scan(rift_cluster):\n    bank = rift_cluster.create_keyspace('bank')\n"
                             "    bank.put('ann', '1'), bank.get('ann'), list(bank.scan('a'))\n"
                             "    rift_cluster.assert_linearizable()\n")
    assert "1 passed" in output and output.count("test_scan: ") == 1, output
    assert "test_user.py::test_scan: 1 operation of kind 'scan'" in output, output


def test_threads_and_subprocesses_are_recorded_but_redis_clients_are_not(single: Cluster) -> None:
    bank = single.create_keyspace("bank")
    source = "import riftkv; riftkv.connect(deadline=60).keyspace('bank').add('n', 1)"
    with subprocess.Popen([sys.executable, "-Bc", source]), ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda _: single.client().keyspace("bank").add("n", 1), range(8)))
        single.rift("incr", "--ks", "bank", "n", "--deadline", "60s")
    assert bank.get("n").number == 10
    single.assert_linearizable()

    cache = single.create_keyspace("cache", redis_db=2)
    redis.Redis.from_url(single.redis_url(db=2)).set("ann", "1")
    with pytest.raises(AssertionError, match="cache: no operation was recorded.*Redis"):
        single.assert_linearizable()
    cache.get("ann")
    with pytest.raises(AssertionError, match="cache: FAIL\n.*no recorded client wrote"):
        single.assert_linearizable()
    single.assert_linearizable("bank")


def test_a_long_suite_does_not_keep_every_history_open(single: Cluster, tmp_path: Path) -> None:
    for number in range(20):
        os.environ["RIFT_HISTORY"] = str(tmp_path / str(number))
        riftkv.connect(deadline=60).close()
    gc.collect()
    assert sum(file.resolve().parent == tmp_path for file in Path("/proc/self/fd").iterdir()) < 15
    with pytest.raises(ClusterError, match="would not be recorded"):
        single.client()


@pytest.mark.parametrize("named, cause", [("", "`rift` was not found"), ("/no/rift", "RIFT_BINARY is /no/rift")])
def test_a_missing_program_names_the_remedy(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, named: str, cause: str) -> None:
    monkeypatch.setenv("RIFT_BINARY", named)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setattr(sys, "path", [])  # hides an installed wheel
    with pytest.raises(ClusterError, match=f"{cause}.*manylinux.*PATH.*RIFT_BINARY"), local_cluster():
        pass
