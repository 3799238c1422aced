"""`rift check` and Porcupine must agree on 10,000 small histories, each of which is one key of a file."""

from __future__ import annotations

import itertools
import os
import random
import shutil
import subprocess
from pathlib import Path

import pytest
from checker import TOP, keyspaces, save
from random_histories import draw_history, small_shape

HISTORIES = 10_000
SEED = int(os.environ.get("RIFT_CHECK_SEED", 1))


def test_both_find_the_same_violations(tmp_path: Path) -> None:
    go = shutil.which("go") or shutil.which("go", path=TOP / "build/stores/go/bin")
    if not go:
        pytest.skip("needs Go, which `scripts/stores etcd` installs")
    rng, processes = random.Random(SEED), itertools.count()
    histories = [draw_history(rng, small_shape(rng), key, processes) for key in range(HISTORIES)]
    path = save(tmp_path / "all.jsonl", itertools.chain(*histories))
    with path.open() as lines:
        wrong = set(subprocess.check_output([go, "run", "."], cwd=Path(__file__).parent / "porcupine", stdin=lines,
                                            text=True).split())
    findings = keyspaces(path)[""]["findings"]
    print(f"Porcupine: {HISTORIES - len(wrong)} linearizable, {len(wrong)} not")
    assert 0.25 < len(wrong) / HISTORIES < 0.75
    assert [finding for finding in findings if finding["answer"] != "no"] == []
    assert {finding["key"] for finding in findings} == wrong
    searched = sum("no order of the concurrent" in finding["reason"] for finding in findings)
    print(f"rift check: the same, none undecided; the search found {searched} of the violations")
    assert searched > HISTORIES / 20

    # Stale reads and values from nowhere also decide the verdict, but are not listed by key.
    right = (event for key, history in enumerate(histories) if str(key) not in wrong for event in history)
    assert keyspaces(save(tmp_path / "right.jsonl", right))[""]["verdict"] == "PASS"
