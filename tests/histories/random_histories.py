"""Seeded histories of one register or counter in Jepsen's format, from a store that may make mistakes."""

from __future__ import annotations

import itertools
import random
from dataclasses import dataclass
from typing import Any, Iterator

Event = dict[str, Any]


@dataclass(frozen=True)
class Shape:
    operations: int
    clients: int
    values: int
    unknown: float  # the share of operations with an unknown outcome
    mistakes: float  # the share of operations that meet an old state
    is_counter: bool = False


def small_shape(rng: random.Random) -> Shape:
    operations = rng.randint(6, 28)
    return Shape(operations=operations, clients=rng.randint(2, 6), values=rng.randint(2, 5),
                 unknown=rng.choice([0.1, 0.2, 0.3]), mistakes=rng.choice([0, 4, 8]) / operations,
                 is_counter=rng.random() < 0.2)


def draw_request(rng: random.Random, shape: Shape, is_first: bool) -> tuple[str, Any]:
    if not is_first and rng.random() < 0.4:
        return "read", None
    if shape.is_counter:
        return "add", rng.randint(-1 if shape.values == 5 else 1, shape.values - 1)
    f = rng.choices(["write", "cas", "delete"], [5, 5, 1])[0]
    pair = [rng.randrange(shape.values), rng.randrange(shape.values)]
    return f, {"write": pair[0], "cas": pair, "delete": None}[f]


def apply(last: Event, state: Any) -> Any:
    """Completes the response, and returns the next state."""
    f, value = last["f"], last["value"][1]
    if f == "read":
        last["value"] = [last["value"][0], state]
        return state
    if f != "cas":
        return state + value if f == "add" else value
    if state != value[0] and last["type"] == "ok":
        last["type"] = "fail"
    return value[1] if state == value[0] else state


def draw_history(rng: random.Random, shape: Shape, key: int, processes: Iterator[int]) -> list[Event]:
    """Times are coarse, so that some are equal."""
    clients = [(0, process) for process in itertools.islice(processes, shape.clients)]
    events: list[Event] = []
    effects: list[tuple[float, Event]] = []
    for number in range(shape.operations):
        clients.sort()
        free, process = clients[0]
        begin = free + rng.randint(1, 12)
        end = begin + rng.randint(1, 12)
        f, value = draw_request(rng, shape, number == 0)
        outcome = "info" if rng.random() < shape.unknown else "fail" if rng.random() < 0.03 else "ok"
        first = {"process": process, "type": "invoke", "f": f, "value": [key, value], "time": begin}
        last = {**first, "type": outcome, "time": end}
        events += [first] if outcome == "info" and rng.random() < 0.2 else [first, last]
        if outcome == "ok" or (outcome == "info" and rng.random() < 0.6):
            effects.append((rng.uniform(begin, end + (40 if outcome == "info" else 0)), last))
        clients[0] = end, next(processes) if outcome == "info" else process
    states: list[Any] = [0 if shape.is_counter else None]
    for _, last in sorted(effects, key=lambda effect: effect[0]):
        states.append(apply(last, rng.choice(states) if rng.random() < shape.mistakes else states[-1]))
    return sorted(events, key=lambda event: int(event["time"]))
