"""Seeded list-append histories of a model store. As a program: LEVEL COUNT prints one."""

from __future__ import annotations

import collections
import itertools
import json
import random
import sys
from typing import Any, Iterator

from random_histories import Event

LEVELS = ["strict-serializable", "serializable", "snapshot-isolation", "read-committed"]
APPENDS_PER_KEY = 32


def draw_transactions(rng: random.Random, level: str, count: int, keys: int = 10) -> Iterator[Event]:
    """Transaction N commits at time N. The store keeps `level`, and no stronger one."""
    lists: dict[int, list[tuple[int, int]]] = collections.defaultdict(list)  # (time, element)
    live, fresh, elements = list(range(keys)), itertools.count(keys), itertools.count(1)
    for now in range(count):
        own: dict[int, list[int]] = {}
        steps: list[list[Any]] = []
        snapshot = now - (rng.randrange(4) if level == "snapshot-isolation" else 0)
        for key in rng.choices(live, k=rng.randint(1, 4)):
            if rng.random() < 0.5:
                own.setdefault(key, []).append(next(elements))
                steps.append(["append", key, own[key][-1]])
                continue
            until = now - rng.randrange(4) if level == "read-committed" and key not in own else snapshot
            steps.append(["r", key, [element for time, element in lists[key] if time < until] + own.get(key, [])])
        commits = rng.random() < 0.9 and not any(lists[key] and lists[key][-1][0] >= snapshot for key in own)
        for key in own if commits else ():
            lists[key] += [(now, element) for element in own[key]]
            if len(lists[key]) >= APPENDS_PER_KEY:
                live[live.index(key)] = next(fresh)
                del lists[key]
        kind = "info" if rng.random() < 0.15 else "ok" if commits else "fail"
        middle = 20 + now + (rng.randint(-4, 4) if level == "serializable" else 0) - (rng.randrange(6) if kind == "info" else 0)
        yield {"process": now, "type": kind, "f": "txn", "start": middle - rng.randrange(4), "time": middle + rng.randrange(4),
               "value": [step if kind == "ok" or step[0] == "append" else ["r", step[1], None] for step in steps]}


def damage(rng: random.Random, history: list[Event]) -> None:
    """Changes one outcome or one read. The history may stay valid."""
    reads = [step[2] for event in history for step in event["value"] if step[0] == "r" and step[2] is not None]
    if not reads or rng.random() < 0.15:
        rng.choice(history)["type"] = rng.choice(["ok", "fail"])
        return
    read, how = rng.choice(reads), rng.randrange(4)
    if how == 0 or not read:
        read.append(rng.randint(1, len(history) + 2))
    elif how == 1:
        rng.shuffle(read)
    else:
        read.pop(-1 if how == 2 else rng.randrange(len(read)))


if __name__ == "__main__":
    for line in draw_transactions(random.Random(1), sys.argv[1], int(sys.argv[2])):
        print(json.dumps(line))
