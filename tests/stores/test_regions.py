"""Experiments across regions. Only the tests of etcd and Cassandra need an installed store."""

from __future__ import annotations

import shutil
import sys
from pathlib import Path
from typing import Any

import pytest
from runs import RECIPES, TOP, Run, assert_promises_kept, running

REGIONS = ("us", "eu", "asia")
# Round trips in ms, from each of the regions.
LOCAL, NEAREST, FARTHEST = (0, 0, 0), (90, 90, 160), (220, 160, 220)
PLACES = {"sim": ("--on", "sim"), "proxies": ("--network", "proxies"), "packets": ("--network", "packets")}


def edited(directory: Path, name: str, changes: dict[str, str], more: str = "") -> str:
    text = (TOP / f"chaos/experiment/files/{name}.toml").read_text()
    for old, new in changes.items():
        assert old in text
        text = text.replace(old, new)
    (directory / "e.toml").write_text(text + more)
    return "e.toml"


def served_in_fault(row: dict[str, Any], region: str) -> float:
    served, sent = (sum(int(one[key]) for one in row["by_region"] if one["region"] == region)
                    for key in ("served_in_fault", "requests_in_fault"))
    assert sent >= 20
    return served / sent


def medians(row: dict[str, Any], operation: str) -> list[float]:
    found = {one["region"]: one for one in row["by_region"] if one["operation"] == operation}
    return [int(found[region]["p50_us"]) / 1000 for region in REGIONS]


def assert_waits_for(found: list[float], round_trips: tuple[int, ...]) -> None:
    """A busy machine can only add time."""
    assert all(median >= time for median, time in zip(found, round_trips)), found


def cut_off(directory: Path, region: str, place: str, changes: dict[str, str]) -> None:
    run = Run(directory, edited(directory, "regions", {"asia / rest": f"{region} / rest", **changes}), "rift", 1, *PLACES[place])
    assert run.status == 0
    assert run.rows["bank"]["linearizable"]
    assert served_in_fault(run.rows["bank"], region) == 0
    assert min(served_in_fault(run.rows["bank"], other) for other in REGIONS if other != region) >= 0.99
    assert min(served_in_fault(run.rows["carts"], each) for each in REGIONS) >= 0.99
    assert_waits_for(medians(run.rows["bank"], "write"), NEAREST)


def test_a_simulated_cluster_survives_the_loss_of_a_region(tmp_path: Path) -> None:
    cut_off(tmp_path, "us", "sim", {'"35s"': '"18s"', '"5s"': '"1s"', '"20s"': '"10s"', "rate = 5": "rate = 10"})


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("region", REGIONS)
def test_each_region_is_cut_off_in_turn(tmp_path: Path, region: str, place: str) -> None:
    cut_off(tmp_path, region, place, {})


def test_each_median_is_the_round_trips_that_its_level_needs(tmp_path: Path) -> None:
    run = Run(tmp_path, "regions-calm", "rift", 1, *PLACES["sim"])
    assert run.status == 0
    commit = (90, 90 + 90, 220 + 90)  # the leaders are in us
    everywhere = (220, 90 + 220, 220 + 220)
    needs = {"cp_majority": ((90, 90, 220), commit), "cp_bounded": (LOCAL, commit), "cp_one": (LOCAL, commit),
             "cp_all": (everywhere, everywhere), "ap_atomic": (NEAREST, (180, 180, 320)),
             "ap_one": (LOCAL, LOCAL), "ap_local": (LOCAL, LOCAL), "ap_majority": (NEAREST, NEAREST),
             "ap_each": (FARTHEST, FARTHEST), "ap_all": (FARTHEST, FARTHEST)}
    for keyspace, both in needs.items():
        for operation, round_trips in zip(("read", "write"), both):
            for median, time in zip(medians(run.rows[keyspace], operation), round_trips):
                assert time <= median <= 1.1 * time + 5, (keyspace, operation)


def test_a_recipe_gets_the_regions_and_its_regional_levels(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHON", sys.executable)
    monkeypatch.setenv("FLAW", "")
    recipe = shutil.copytree(Path(__file__).parent / "toy", tmp_path / "toy") / "recipe.toml"
    text = recipe.read_text().replace("promises = []", "promises = [], needs_regions = true")
    recipe.write_text(text.replace("setsid", 'echo "$NODE_REGION of $NODE_REGIONS, $ROUND_TRIP_MS" >&2; setsid'))
    run = Run(tmp_path, edited(tmp_path, "regions-stores", {'"30s"': '"3s"'}), str(recipe))
    assert {one["region"] for one in run.rows["plain"]["by_region"] if int(one["served"])} >= set(REGIONS)
    assert "eu of us eu asia, 220" in (tmp_path / "out/logs/n2.log").read_text()
    with running(tmp_path, "no-fault", "--store", str(recipe)) as (rift, _):
        assert "needs regions" in rift.communicate()[0]


@pytest.mark.parametrize("network", ["proxies", "packets"])
def test_etcd_crosses_an_ocean_for_all_but_serializable_reads(tmp_path: Path, network: str) -> None:
    run = Run(tmp_path, "regions-stores", str(RECIPES / "etcd"), 1, *PLACES[network])
    assert_promises_kept(run, network)
    for operation in ("read", "write"):
        assert_waits_for(medians(run.rows["linearizable"], operation), NEAREST)
    assert max(medians(run.rows["serializable"], "read")) < min(medians(run.rows["linearizable"], "read"))


def test_cassandra_has_a_data_centre_in_each_region(tmp_path: Path) -> None:
    cut = '[[step]]\nat = "15s"\nfor = "15s"\ncut = "asia / rest"\n'
    run = Run(tmp_path, edited(tmp_path, "regions-stores", {'"30s"': '"45s"'}, cut), str(RECIPES / "cassandra"))
    assert_promises_kept(run, "packets")
    assert min(served_in_fault(run.rows["local_quorum"], region) for region in REGIONS) > 0.9
    assert max(served_in_fault(run.rows["each_quorum"], region) for region in REGIONS) == 0
    assert served_in_fault(run.rows["quorum"], "asia") == 0
    assert served_in_fault(run.rows["quorum"], "us") > 0.9
    assert_waits_for(medians(run.rows["quorum"], "write"), NEAREST)
    assert_waits_for(medians(run.rows["each_quorum"], "write"), FARTHEST)
