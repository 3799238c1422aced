"""`rift check` and Porcupine must agree on small histories, each of which is one key or keyspace of a file."""

from __future__ import annotations

import collections
import itertools
import os
import random
import shutil
import subprocess
from pathlib import Path

import pytest
from checker import TOP, keyspaces, save
from random_histories import draw_history, small_shape
from random_transactions import LEVELS, damage, draw_transactions

HISTORIES = 10_000
TXN_HISTORIES = 5_000
SEED = int(os.environ.get("RIFT_CHECK_SEED", 1))


def porcupine(path: Path, *program: str) -> set[str]:
    go = shutil.which("go") or shutil.which("go", path=TOP / "build/stores/go/bin")
    if not go:
        pytest.skip("needs Go, which `scripts/stores etcd` installs")
    with path.open() as lines:
        return set(subprocess.check_output([go, "run", *program], cwd=Path(__file__).parent / "porcupine", stdin=lines,
                                           text=True).split())


def test_both_find_the_same_violations(tmp_path: Path) -> None:
    rng, processes = random.Random(SEED), itertools.count()
    histories = [draw_history(rng, small_shape(rng), key, processes) for key in range(HISTORIES)]
    path = save(tmp_path / "all.jsonl", itertools.chain(*histories))
    wrong = porcupine(path, ".")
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


@pytest.mark.parametrize("level", LEVELS[:2])
def test_both_find_the_same_transactions_wrong(level: str, tmp_path: Path) -> None:
    rng, histories = random.Random(SEED), []
    for number in range(TXN_HISTORIES):
        drawn = draw_transactions(rng, rng.choice(LEVELS), rng.randint(3, 8), rng.randint(1, 4))
        histories.append([{**event, "ks": str(number)} for event in drawn])
        if rng.random() < 0.4:
            damage(rng, histories[-1])
    wrong = porcupine(save(tmp_path / "all.jsonl", itertools.chain(*histories)), "./lists", level)
    judged = {}
    for first in range(0, TXN_HISTORIES, 100):
        part = save(tmp_path / "part.jsonl", itertools.chain(*histories[first:first + 100]))
        judged.update(keyspaces(part, "--isolation", level))
    names = collections.Counter(anomaly["name"] for one in judged.values() for anomaly in one["isolation"]["anomalies"])
    print(f"Porcupine: {TXN_HISTORIES - len(wrong)} {level}, {len(wrong)} not; rift check: {dict(names)}")
    assert 0.25 < len(wrong) / TXN_HISTORIES < 0.75 and len(names) >= 14
    assert {name for name, one in judged.items() if one["verdict"] == "FAIL"} == wrong
