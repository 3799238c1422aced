"""`rift chaos sweep`, in the simulator and on the toy store."""

import csv
import json
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import jsonschema
import pytest
from runs import BUILD, TOP

FILE = """title = "<b>\\u001b & more"
nodes = 3
length = "8s"
keyspace = [{name = "carts", mode = "ap"}]
load = [{clients = 1, rate = 10, keys = 2}]
step = [{at = "0.5s", for = "6s", delay = "all", by = "80ms"}]
"""
SWEEP = [str(BUILD / "rift"), "chaos", "sweep", "e.toml"]


@pytest.fixture(autouse=True)
def directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("e.toml").write_text(FILE)


def sweep(*words: str, on: str = "sim") -> subprocess.CompletedProcess[str]:
    return subprocess.run([*SWEEP, "--on", on, *words], capture_output=True, text=True, timeout=300)


def saved() -> tuple[dict[str, Any], list[dict[str, str]], str]:
    """Returns the JSON, the rows of the CSV file, and the words of the picture."""
    value = json.loads(Path("rift-sweep/sweep.json").read_text())
    jsonschema.validate(value, json.loads((TOP / "docs/schemas/chaos_sweep.json").read_text()))
    return (value, list(csv.DictReader(Path("rift-sweep/sweep.csv").read_text().splitlines())),
            " ".join(ElementTree.parse("rift-sweep/sweep.svg").getroot().itertext()))


def test_a_delay_costs_time_at_majority_and_freshness_at_one() -> None:
    done = sweep("--vary", "step.1.by=0ms,100ms", "--vary", "load.1.level=one,majority", "--seeds", "2")
    value, rows, words = saved()
    assert (done.returncode, value["runs_done"], len(rows)) == (0, 8, 16), done.stdout
    for row in rows:
        is_slow = row["step.1.by"] == "100ms"
        assert float(row["median_ms"]) == pytest.approx(200 if is_slow and row["level"] == "majority" else 0, abs=15)
        if is_slow and row["operation"] == "read":
            assert (int(row["stale"]) > 0) == (row["level"] == "one")
    stale = sorted(100 * int(row["stale"]) / int(row["served"]) for row in rows
                   if (row["step.1.by"], row["level"], row["operation"]) == ("100ms", "one", "read"))
    assert f"{sum(stale) / 2:.0f} ({stale[0]:.0f}-{stale[1]:.0f})" in done.stdout
    for text in (done.stdout, words):
        assert "simulated" in text and "e, by added delay and by consistency level" in text and "\x1b" not in text
    assert "<b>" in value["title"] and "<b>" not in words and "step.1.by" not in words


def test_a_failing_point_fails_the_sweep_and_can_be_replayed() -> None:
    Path("e.toml").write_text(FILE + 'expect.carts.stale = "never"')
    done = sweep("--vary", "load.1.level=one,majority", "--seeds", "1", "-o", "json")
    value, _, words = saved()
    assert done.returncode == 4 and json.loads(done.stdout) == value
    assert "FAIL with load.1.level=one" in words and "FAIL with load.1.level=majority" not in words
    again = subprocess.run([*SWEEP[:2], "run", value["points"][0]["runs"][0]["file"], "--on", "sim"],
                           stdout=subprocess.PIPE, text=True)
    assert again.returncode == 4 and "\nverdict  FAIL for " in again.stdout


def test_an_anomaly_must_show_at_every_point_unless_only_promises_count() -> None:
    Path("e.toml").write_text(FILE + 'expect.carts.stale = "some"')
    words = ("--vary", "load.1.level=one,majority", "--seeds", "1")
    assert (sweep(*words).returncode, saved()[0]["verdict"]) == (2, "NOT SHOWN")
    assert sweep(*words, "--promises-only").returncode == 0


def test_a_step_of_strength_zero_leaves_the_expectations_about_other_steps() -> None:
    Path("e.toml").write_text(FILE.replace('"80ms"}', '"80ms"}, {at = "1s", for = "5s", cut = "n3 / rest"}')
                              + 'expect.carts.minority = "refused"')
    assert sweep("--vary", "step.1.by=0ms", "--seeds", "1").returncode == 4


def test_unchecked_reads_do_not_dilute_the_stale_share() -> None:
    Path("e.toml").write_text(FILE.replace("load = [", 'load = [{workload = "counter", clients = 1}, '))
    done = sweep("--vary", "load.1.rate=20", "--seeds", "1")
    row = saved()[1][0]
    assert 0 < int(row["judged"]) < int(row["served"]) / 2
    assert f" {100 * int(row['stale']) / int(row['judged']):.0f} " in done.stdout


@pytest.mark.parametrize("words, message", [
    ("load.1.level=one,mojority", "did you mean 'majority'"), ("seed=1,2", "--seeds"), ("set.x=1", "no parameter 'x'"),
    ("nodes=3 --region mars", "no region 'mars'"), ("nodes=3..9 --seeds 1000", "fewer"),
    ("nodes=3 --vary length=9s --vary tokens=true", "one or two"), ("title=\x1b", "cannot be printed")])
def test_a_mistake_stops_it_before_the_first_run(words: str, message: str) -> None:
    done = sweep("--vary", *words.split())
    assert done.returncode == 1 and message in done.stderr and not Path("rift-sweep").exists()


def test_a_sweep_without_time_does_not_pass() -> None:
    assert (sweep("--vary", "nodes=3", "--for", "0s").returncode, saved()[0]["verdict"]) == (2, "INCONCLUSIVE")


def test_ctrl_c_keeps_the_finished_runs() -> None:
    with subprocess.Popen([*SWEEP, "--on", "sim", "--vary", 'title==1,"2";b', "--seeds", "1000"], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE) as running:
        assert running.stderr and any(line.startswith("run 2") for line in running.stderr)
        running.send_signal(signal.SIGINT)
        table, _ = running.communicate()
    value, rows, words = saved()
    assert (running.returncode, value["verdict"]) == (-signal.SIGINT, "INCONCLUSIVE")
    assert rows[0]["title"] == "'=1,\"2\"" and "carts read" in table and "of 2,000 runs" in words


def test_another_store_gets_each_value_of_its_parameter(monkeypatch: pytest.MonkeyPatch) -> None:
    recipe = next(Path(shutil.copytree(Path(__file__).parent / "toy", "toy")).glob("*.toml"))
    recipe.write_text(recipe.read_text().replace("setsid", 'echo $SET_colour >>"$RECIPE/seen"; setsid')
                      + '[parameters]\ncolour = "grey"\n')
    Path("e.toml").write_text('store = "./toy"\nnodes = 1\nlength = "1s"\nload = [{keys = 2}]')
    monkeypatch.setenv("PYTHON", sys.executable)
    monkeypatch.setenv("FLAW", "")
    assert "only to RiftKV" in sweep("--vary", "load.1.level=one,all", on="processes").stderr
    done = sweep("--vary", "set.colour=red,blue", "--seeds", "1", on="processes")
    assert Path("toy/seen").read_text().split() == ["red", "blue"], done.stderr
    assert {row["set.colour"] for row in saved()[1] if int(row["served"]) > 0} == {"red", "blue"}
    monkeypatch.setenv("FLAW", "missing")
    assert (sweep("--vary", "set.colour=red", on="processes").returncode, saved()[0]["verdict"]) == (2, "SKIPPED")
