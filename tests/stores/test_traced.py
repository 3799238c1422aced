"""Power losses and wrong clocks on toy stores, and on installed ones: nobody is accused falsely."""

import os
import platform
import shutil
import sys
from pathlib import Path

import pytest
from runs import Run

MIRROR = str(Path(__file__).parent / "mirror")
TOY = """nodes = 3
load = [{workload = "register", clients = 1, rate = 10, keys = 4, timeout = "3s"}]
step = [{at = "2s", for = "%s", %s}]"""
POWER_LOSS = TOY % ("0.5s", 'disk = "all", trouble = "power loss"')
CLOCK = TOY % ("2s", 'clock = "n1", by = "-1h"')

REPEATED = """nodes = 3
length = "{length}s"
keyspace = [{{name = "bank", mode = "cp"}}]
load = [{{workload = "register", clients = 1, rate = {rate}, writes = 0.8, new_keys = 1.0, timeout = "3s"}}]
[[step]]
at = "10s"
for = "{dark}s"
disk = "all"
trouble = "power loss"
repeat = {{times = {times}, every = "{every}s"}}"""


# RiftKV always syncs, but with "wal" it does not wait for that. A slow disk makes the gap long.
UNWAITED = """nodes = 3
length = "12s"
keyspace = [{name = "carts", mode = "ap", durability = "%s"}]
load = [{workload = "register", clients = 1, rate = 20, writes = 0.8, new_keys = 1.0, timeout = "3s"}]
step = [{at = "3s", for = "1s", disk = "all", trouble = "slow", by = "2s"},
        {at = "3.7s", for = "0.5s", disk = "all", trouble = "power loss"}]
expect.carts = {lost = "never"}"""


def run_toy(folder, monkeypatch, flaw, experiment, store=MIRROR):
    monkeypatch.setitem(os.environ, "FLAW", flaw)
    monkeypatch.setitem(os.environ, "SYNCS", "" if flaw == "no sync" else "yes")
    monkeypatch.setitem(os.environ, "PYTHON", sys.executable)
    (folder / "e.toml").write_text(experiment)
    run = Run(folder, "e.toml", store)
    return run.rows["main"], run.faults[0]


def proofs_of(fault):
    return {proof["what"]: int(proof["count"]) for proof in fault["proofs"]}


def test_a_store_that_syncs_survives_a_power_loss(tmp_path, monkeypatch):
    row, fault = run_toy(tmp_path, monkeypatch, "", POWER_LOSS)
    assert row["verdict"] == "PASS", row["reasons"]
    assert proofs_of(fault)["writes and syncs followed"] > 0


def test_a_store_without_syncs_loses_writes(tmp_path, monkeypatch):
    row, fault = run_toy(tmp_path, monkeypatch, "no sync", POWER_LOSS)
    assert row["verdict"] == "FAIL" and int(row["losses"]["total"]) > 0
    assert proofs_of(fault)["unsynced bytes dropped"] > 0


def test_a_store_that_promises_nothing_may_lose_old_writes(tmp_path, monkeypatch):
    shutil.copytree(MIRROR, tmp_path / "mirror")
    recipe = tmp_path / "mirror/recipe.toml"
    recipe.write_text(recipe.read_text().replace('"linearizable", "durable"', ""))
    experiment = POWER_LOSS.replace('"2s"', '"5s"').replace("keys = 4", "new_keys = 1.0")
    row, _ = run_toy(tmp_path, monkeypatch, "no sync", experiment, str(tmp_path / "mirror"))
    assert row["verdict"] == "EXPECTED" and int(row["losses"]["total"]) > 0, row["reasons"]


@pytest.mark.parametrize("promises, verdict", [('"durable"', "INCONCLUSIVE"), ("", "PASS")])
def test_only_a_durable_level_needs_files_in_its_directory(tmp_path, monkeypatch, promises, verdict):
    shutil.copytree(MIRROR, tmp_path / "mirror")
    recipe = tmp_path / "mirror/recipe.toml"
    text = recipe.read_text().replace('"linearizable", "durable"', promises)
    recipe.write_text(text.replace("start = ['", "start = ['mkdir -p ../data$NODE; cd ../data$NODE; "))
    row, fault = run_toy(tmp_path, monkeypatch, "no sync", POWER_LOSS, str(tmp_path / "mirror"))
    assert (row["verdict"], proofs_of(fault)["writes and syncs followed"]) == (verdict, 0), row["reasons"]


def test_the_same_store_survives_a_kill(tmp_path, monkeypatch):
    row, _ = run_toy(tmp_path, monkeypatch, "no sync", TOY % ("0.5s", 'kill = "all"'))
    assert row["verdict"] == "PASS", row["reasons"]


def test_writes_that_cannot_be_followed_skip_the_power_loss(tmp_path, monkeypatch):
    row, fault = run_toy(tmp_path, monkeypatch, "asynchronous", POWER_LOSS)
    assert row["verdict"] == "SKIPPED"
    assert fault["skipped"] == "cannot follow the writes of n2, because it uses Linux's asynchronous I/O (io_submit)"


@pytest.mark.skipif(platform.machine() != "x86_64", reason="the clock moves only on x86-64")
@pytest.mark.parametrize("flaw, verdict", [("", "PASS"), ("last write wins", "FAIL")])
def test_a_wrong_clock_breaks_only_the_store_that_trusts_it(tmp_path, monkeypatch, flaw, verdict):
    row, fault = run_toy(tmp_path, monkeypatch, flaw, CLOCK)
    assert row["verdict"] == verdict, row["reasons"]
    assert proofs_of(fault)["readings of the wrong time"] > 0


def run_repeated(folder, store, times, every, *options):
    length = 10 + times * every + 10
    # At least ten requests must meet each fault.
    rate, dark = (5, 2) if times * every < 300 else (1, 6)
    (folder / "e.toml").write_text(REPEATED.format(length=length, times=times, every=every, rate=rate, dark=dark))
    return Run(folder, "e.toml", store, 1, *options, extra_seconds=length)


# A store gets the time to start again, and to serve, between two losses.
@pytest.mark.parametrize("store, level, every", [
    ("rift", "bank", 8), ("etcd", "linearizable", 8), ("postgres", "sync", 35), ("cassandra", "quorum", 50)])
def test_an_installed_store_that_syncs_survives_30_power_losses(tmp_path, store, level, every):
    run = run_repeated(tmp_path, store, 30, every)
    row = run.rows[level]
    assert (row["verdict"], row["losses"]["total"]) == ("PASS", "0"), row["reasons"]
    assert len(run.faults) == 30 and all(proofs_of(fault)["writes and syncs followed"] > 0 for fault in run.faults)


def test_installed_postgres_without_syncs_loses_writes(tmp_path):
    run = run_repeated(tmp_path, "postgres", 1, 30, "--set", "fsync=off")
    row = run.rows["sync"]
    assert row["verdict"] == "FAIL" and int(row["losses"]["total"]) > 0, row["reasons"]
    assert proofs_of(run.faults[0])["unsynced bytes dropped"] > 0


@pytest.mark.parametrize("durability, verdict", [("fsync", "PASS"), ("wal", "FAIL")])
def test_riftkv_loses_writes_only_if_it_does_not_wait_for_its_syncs(tmp_path, durability, verdict):
    (tmp_path / "e.toml").write_text(UNWAITED % durability)
    run = Run(tmp_path, "e.toml", "rift")
    row = run.rows["carts"]
    assert (row["verdict"], int(row["losses"]["total"]) > 0) == (verdict, verdict == "FAIL"), row["reasons"]
    assert proofs_of(run.faults[1])["unsynced bytes dropped"] > 0
