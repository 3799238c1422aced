"""examples/shop, while the primary's replies to one shop are lost."""

from __future__ import annotations

import shutil
from pathlib import Path

from runs import RECIPES, TOP, Run

LOST_REPLIES = '\n[[step]]\nat = "5s"\nfor = "6s"\ncut = "n1 > n3"\n'


def run_shop(directory: Path, experiment: str) -> Run:
    shutil.copytree(TOP / "examples/shop", directory, dirs_exist_ok=True)
    with open(directory / experiment, "a") as file:
        file.write(LOST_REPLIES)
    return Run(directory, experiment, str(RECIPES / "postgres"))


def test_the_shop_charges_an_order_twice(tmp_path: Path) -> None:
    assert run_shop(tmp_path, "shop.toml").status == 4
    assert "was charged 2 times" in (tmp_path / "out/report.html").read_text()


def test_the_mended_shop_retries_and_charges_once(tmp_path: Path) -> None:
    assert run_shop(tmp_path, "mended.toml").status == 0
    assert any("trying again" in log.read_text() for log in (tmp_path / "out/programs").iterdir())
