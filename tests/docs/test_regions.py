"""The simulated latencies on three continents equal the round trips that docs/cp-or-ap.md derives."""

import os
import shutil
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

TOP = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "benchmarks"))
import regions  # noqa: E402


@pytest.fixture(scope="module")
def simulated(tmp_path_factory: pytest.TempPathFactory) -> regions.Measurement:
    build = Path(os.environ.get("RIFT_BUILD", TOP / "build/release"))
    return regions.measure(build / "rift", "sim", tmp_path_factory.mktemp("regions"), seeds=1)


def test_each_median_is_what_its_round_trips_need(simulated: regions.Measurement) -> None:
    assert list(simulated.misses()) == []


def test_a_further_round_trip_is_a_miss(simulated: regions.Measurement, monkeypatch: pytest.MonkeyPatch) -> None:
    entry = simulated.seeds(regions.CASES[2], "read", "asia")[0]
    monkeypatch.setitem(entry, "median_ms", entry["median_ms"] + 90)
    assert any("cp MAJORITY: a read in asia" in miss for miss in simulated.misses())


def test_only_reads_that_meet_no_write_quorum_are_stale(simulated: regions.Measurement) -> None:
    stale = {case.keyspace for case in regions.CASES if any(simulated.mark(case).stale)}
    assert {"ap_one", "ap_local"} <= stale <= {"ap_one", "ap_local", "cp_one", "cp_bounded"}


def test_the_script_rewrites_only_its_part_of_the_page(simulated: regions.Measurement, tmp_path: Path) -> None:
    (tmp_path / "results").mkdir()
    page = Path(shutil.copy(TOP / "docs/cp-or-ap.md", tmp_path))
    before = page.read_text()
    regions.rewrite(tmp_path, [simulated])
    after = page.read_text()
    assert regions.table([simulated]) in after and after.count("| Round trips |") == 1
    assert after.startswith(before.split(regions.BEGIN)[0]) and after.endswith(before.split(regions.END)[1])
    words = set(ElementTree.parse(tmp_path / "results/regions.svg").getroot().itertext())
    assert {case.label for case in regions.CASES} <= words
