"""A sound toy store passes a crash of all its nodes. Each sabotage of it fails, for its own cause."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import jsonschema
import pytest
from runs import BUILD, TOP

CRASH = """nodes = 3
load = [{workload = "register", clients = 1, rate = 10, keys = 4, timeout = "3s"}]
step = [{at = "2s", for = "0.5s", kill = "all"}%s]"""


def run(folder, flaw, recipe="", steps="", promises='"linearizable", "durable"', limit="60s"):
    shutil.copytree(Path(__file__).parent / "mirror", folder / "mirror")
    file = folder / "mirror/recipe.toml"
    text = file.read_text().replace('"linearizable", "durable"', promises)
    file.write_text(f"recovery_limit = '{limit}'\n{recipe}\n{text}")
    (folder / "e.toml").write_text(CRASH % steps)
    done = subprocess.run([BUILD / "rift", "chaos", "run", "e.toml", "--store", "./mirror", "-o", "json"], cwd=folder,
                          env={**os.environ, "FLAW": flaw, "PYTHON": sys.executable}, stdout=subprocess.PIPE, timeout=300)
    results = json.loads(done.stdout)
    jsonschema.validate(results, json.loads((TOP / "docs/schemas/results.json").read_text()))
    row, = results["rows"]
    return done.returncode, row, "\n".join(row["reasons"])


def test_the_sound_twin_passes(tmp_path):
    status, row, reasons = run(tmp_path, "")
    assert (status, row["verdict"], row["digests_equal"]) == (0, "PASS", True), reasons


def test_a_forgetful_replica_is_named_with_its_writes(tmp_path):
    status, row, reasons = run(tmp_path, "forgetful replica", limit="10s")
    assert status == 4 and row["digests_equal"] is False
    assert reasons.startswith("the store did not recover, because its replicas differed")
    assert "n3 lacks " in reasons and ", such as 'c" in reasons
    assert "n1 lacks" not in reasons and int(row["losses"]["total"]) > 0


@pytest.mark.parametrize("flaw, cause", [
    ("wiped", "acknowledged writes lost"),
    ("rolled back", "acknowledged writes lost"),
    ("diverged", "its replicas differed (n1 and n2"),
    ("hanging", "a node was not ready (the status of n2"),
    ("exiting", "a server exited (n3, with exit status 1: cannot join the cluster)"),
    ("vanished", "a dump failed (n1"),
    ("read-only", "writes failed (n1"),
    ("read-only at one node", "writes failed (n3"),
    ("stale", "stale reads"),
    ("stale, then its client exits", "stale reads"),
    ("garbling", "matches no write"),
])
def test_each_sabotage_fails_for_its_cause(tmp_path, flaw, cause):
    status, _, reasons = run(tmp_path, flaw, limit="10s")
    assert status == 4 and cause in reasons, reasons


def test_a_later_fault_does_not_hide_a_loss(tmp_path):
    status, _, reasons = run(tmp_path, "wiped", steps=', {at = "6s", for = "0.5s", pause = "n2"}', promises='"durable"')
    assert status == 4 and reasons.startswith("acknowledged writes lost"), reasons


def test_a_later_kill_does_not_hide_an_exit(tmp_path):
    status, _, reasons = run(tmp_path, "exiting once", steps=', {at = "6s", for = "0.5s", kill = "n3"}')
    assert status == 4 and "a server exited (n3" in reasons, reasons


def test_a_replica_may_lag(tmp_path):
    status, row, reasons = run(tmp_path, "slow replica")
    assert (status, row["verdict"]) == (0, "PASS"), reasons


def test_a_recipe_can_restart_a_server_that_exits(tmp_path):
    status, row, reasons = run(tmp_path, "exiting once", 'restart_after = "0.2s"')
    assert (status, row["verdict"]) == (0, "PASS") and "n3 exited by itself 1 time" in reasons, reasons


def test_final_reads_say_nothing_about_the_replicas(tmp_path):
    status, row, reasons = run(tmp_path, "forgetful replica", 'final_state = "reads"')
    assert (status, row["digests_equal"]) == (0, None), reasons
