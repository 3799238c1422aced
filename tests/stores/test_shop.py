"""examples/shop: each bug fails under the fault that brings it out, and the mended shop passes them all."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest
from runs import RECIPES, STORES, TOP, Run

SLOW_REPLIES = '{at = "1s", for = "9s", delay = "all > c", by = "200ms", jitter = "100ms"}'
FAULTS = {
    # Without its standbys, the primary holds every commit.
    "retry": '{at = "3s", for = "3s", pause = "follower, follower"}, {at = "5s", for = "1s", reset = "c / all"}',
    # n3 must lag far longer than a customer waits between two orders.
    # The delay also blocks the threads of the shop beside n3. Each heal frees them.
    "standby": '{at = "1s", for = "3s", delay = "rest > n3", by = "1500ms", repeat = {times = 3, every = "5s"}}',
    "crash": SLOW_REPLIES + ', {at = "3s", for = "1s", kill = "shop", repeat = {times = 2, every = "6s"}}',
}


@pytest.fixture(scope="module", autouse=True)
def venv(tmp_path_factory):
    folder = tmp_path_factory.mktemp("venv")
    subprocess.run([STORES / "bin/python3", "-m", "venv", folder], check=True)
    subprocess.run([folder / "bin/pip", "install", "--quiet", "-r", TOP / "examples/shop/requirements.txt"], check=True)
    os.environ["VIRTUAL_ENV"] = str(folder)


def run_shop(directory: Path, bug: str, fault: str) -> Run:
    shutil.copytree(TOP / "examples/shop", directory, dirs_exist_ok=True)
    text = (directory / "shop.toml").read_text().replace("retry standby crash", bug)
    (directory / "e.toml").write_text(f"step = [{FAULTS[fault]}]\n{text}")
    return Run(directory, "e.toml", str(RECIPES / "postgres"))


@pytest.mark.parametrize("bug, finding", [("retry", "was charged"), ("standby", "was used 2 times"), ("crash", "never paid")])
def test_each_bug_fails(tmp_path: Path, bug: str, finding: str) -> None:
    assert run_shop(tmp_path, bug, bug).status == 4
    assert finding in (tmp_path / "out/programs/check.out").read_text()


@pytest.mark.parametrize("fault", FAULTS)
def test_the_mended_shop_passes(tmp_path: Path, fault: str) -> None:
    assert run_shop(tmp_path, "", fault).status == 0
