"""`rift check` on histories as other tools write them, with our advice, and on those of experiments."""

from __future__ import annotations

import itertools
import json
import random
import re
import subprocess
from pathlib import Path
from typing import Any

import pytest
from checker import RIFT, TOP, check, keyspaces, save
from random_histories import Event, Shape, draw_history

PASS, REFUSED, INCONCLUSIVE, FAIL = 0, 1, 2, 4


def sequence(text: str) -> list[Event]:
    """Turns 'write [0,1]; info cas [0,[1,2]]; nemesis start' into events, one operation after another."""
    events: list[Event] = []
    for process, step in enumerate(text.split("; ")):
        outcome, f, value = re.findall(r"^(info |fail |open |nemesis |)(\S+) ?(.*)", step)[0]
        if outcome == "nemesis ":
            events += [{"process": "nemesis", "type": "info", "f": f, "value": said}
                       for said in (None, ["isolated", {"n1": ["n2"]}])]
            continue
        result = json.loads(value)
        is_keyed = isinstance(result, list) and not text.startswith("add 1")
        asked = result if f != "read" else [result[0], None] if is_keyed else None
        events.append({"process": process, "type": "invoke", "f": f, "value": asked})
        if outcome in ("info ", "fail "):
            events.append({**events[-1], "type": outcome.strip(), "error": ["unavailable", None]})
        elif not outcome:
            events.append({**events[-1], "type": "ok", "value": result})
    return [{**event, "time": 1000 * number} for number, event in enumerate(events)]


CASES = [
    ("write [0,1]; write [1,2]; read [0,1]", PASS, "on 2 keys"),
    ("write [0,1]; write [1,2]; read [0,2]", FAIL, "no client had written"),
    ('write [1,1]; write ["1",2]; read [1,1]', REFUSED, "one key or two"),
    ("write 0; cas [0,1]; read 1", PASS, "on 1 key\n"),
    ("write 0; cas [0,1]; read 0", FAIL, "register: "),
    ("write 0; write [0,1]; read 1", REFUSED, "has a key, but the first one has none"),
    ("write [0,0]; cas [0,1]", REFUSED, "has no key, but the first one has one"),
    ("read 0; write 1; read 1", FAIL, "record an initial value as a write"),
    ("write 3; cas [3,2]; info cas [3,3]; read 3; write 3; write 3", FAIL, 'found "3", but the operations before it leave "2"'),
    ('add ["k",1]; add ["k",1]; read ["k",2]', PASS, "counter"),
    ('add ["k",1]; add ["k",1]; read ["k",1]', FAIL, "counter k"),
    ("add 1; info add 5; add -2; read 4", PASS, "counter"),
    ("add 1; add 2; read [2,1]", PASS, "set"),
    ("add 1; add 1; read [1]", PASS, "set"),
    ("add 1; add 2; read [3]", FAIL, "no client added"),
    ('add ["k","1"]; read ["k","1"]; add ["k","2"]', PASS, "set"),
    ('add ["k",1]; add ["k",1]; read ["k","1"]', REFUSED, "a set or a counter"),
    ('add ["k",1]; add ["k",2]; read ["k","3"]; add ["k",3]', REFUSED, "a set or a counter"),
    ("add 1; read 1; read [1]", REFUSED, "a set or a counter"),
    ('append ["k","a"]; append ["k","b"]; read ["k","ab"]', INCONCLUSIVE, "record a list"),
    ('txn [["w",1,2]]', REFUSED, "list-append"),
    ('write ["k",{"a":1}]', REFUSED, "a value must be"),
    ("fail write 1; fail read null", INCONCLUSIVE, '1 write failed: ["unavailable", null]'),
    ("info write 1; info read null", INCONCLUSIVE, "nothing was checked"),
    ("open write 1; open read null", INCONCLUSIVE, "no completion was recorded"),
    ("write 1; read 1; nemesis start; nemesis stop", INCONCLUSIVE, "no request met the fault 'start'"),
    ("write 1; nemesis start; read 1; nemesis stop; nemesis start", PASS, "PASS"),
    ("write 1; nemesis start" + "; read 1" * 10 + "; nemesis stop; nemesis start" + "; info read null" * 10, INCONCLUSIVE,
     "since the last fault began"),
    ('write ["\\u001b[2J",1]; write ["\\u001b[2J",2]; read ["\\u001b[2J",1]', FAIL, "[2J"),
    ("write 1; read 1; nemesis stop", PASS, "PASS"),
    ("write 1; read null; nemesis start; nemesis stop", FAIL, "FAIL"),
]


@pytest.mark.parametrize("text, status, said", CASES)
def test_a_history_gets_its_verdict_or_a_way_out(text: str, status: int, said: str, tmp_path: Path) -> None:
    done = check(save(tmp_path / "history", sequence(text)))
    assert (done.returncode, said in done.stdout + done.stderr) == (status, True), done.stdout + done.stderr
    assert "deletes" not in done.stdout and "\x1b" not in done.stdout


def test_json_tells_what_is_missing(tmp_path: Path) -> None:
    judged = keyspaces(save(tmp_path / "history", sequence("fail write 1; fail write 2; fail read null")))[""]
    assert judged["verdict"] == "INCONCLUSIVE"
    assert "nothing was checked" in judged["missing"][0]
    assert judged["errors"][0] == '2 writes failed: ["unavailable", null]'


def test_a_register_may_pass_although_no_cas_matched(tmp_path: Path) -> None:
    events = sequence("write 1; read 1" + "; info cas [2,3]; fail cas [2,3]" * 6)
    bare = ({name: event[name] for name in event if name != "error"} for event in events)
    assert check(save(tmp_path / "history", bare)).returncode == PASS


@pytest.mark.parametrize("count, status", [(-2, FAIL), (-1, PASS), (0, PASS), (3, PASS), (4, FAIL)])
def test_a_counter_without_an_order_stays_within_its_adds(count: int, status: int, tmp_path: Path) -> None:
    events = sequence(f"add 1; info add 2; add -1; fail add 50; read {count}")
    assert check(save(tmp_path / "history", events), "--mode", "ap").returncode == status


def test_a_start_ends_a_kill(tmp_path: Path) -> None:
    events = sequence("nemesis kill; nemesis start; write 1; read 1")
    slow = ({**event, "time": event["time"] * 10**6} for event in events)
    assert "no request met the fault 'kill'" in check(save(tmp_path / "history", slow)).stdout


def test_reads_that_are_not_checked_are_no_evidence(tmp_path: Path) -> None:
    path = save(tmp_path / "history", ({**event, "level": "one"} for event in sequence("write 1; write 2; read 1")))
    assert check(path).returncode == INCONCLUSIVE
    assert check(path, "--mode", "cp").returncode == FAIL


def test_a_version_with_dots_does_not_excuse_a_violation(tmp_path: Path) -> None:
    events = [{**event, "version": "3.5"} for event in sequence("write 1; write 2; read 1")]
    assert check(save(tmp_path / "history", events)).returncode == FAIL


def test_the_reads_in_one_file_tell_what_the_adds_in_another_are(tmp_path: Path) -> None:
    events = sequence('add ["k",1]; add ["k",1]; read ["k",2]')
    assert check(save(tmp_path / "adds", events[:4]), save(tmp_path / "reads", events[4:])).returncode == PASS


def test_files_without_keys_or_times_are_not_joined(tmp_path: Path) -> None:
    paths = [save(tmp_path / str(value), sequence(f"write {value}; read {value}")) for value in (1, 2)]
    assert "Only a single file" in check(*paths).stderr
    assert "takes one file" in check(*paths, "--in-order").stderr


@pytest.mark.parametrize("last, status", [(2, PASS), (1, FAIL)])
def test_our_advice_keeps_the_verdict(last: int, status: int, tmp_path: Path) -> None:
    events = sequence(f"write [0,{2**62 + 1}]; write [0,{2**62 + 2}]; write [1,7]; read [0,{2**62 + last}]")
    untimed = save(tmp_path / "untimed", ({name: event[name] for name in event if name != "time"} for event in events))
    assert "use --in-order" in check(untimed).stderr
    assert check(untimed, "--in-order").returncode == status


def test_histories_like_jepsens_register_tests_are_decided(tmp_path: Path) -> None:
    rng, processes = random.Random(1), itertools.count()
    events = [event for key in range(100) for event in draw_history(
        rng, Shape(operations=170, clients=5, values=5, unknown=0.15, mistakes=key % 2 * 0.05), key, processes)]
    findings = keyspaces(save(tmp_path / "history", events))[""]["findings"]
    assert {(int(finding["key"]) % 2, finding["answer"]) for finding in findings} == {(1, "no")}


def test_the_manuals_example_is_stale(tmp_path: Path) -> None:
    page = (TOP / "docs/reference/history.md").read_text()
    (tmp_path / "history").write_text(re.findall(r"`stale.jsonl`:\n\n```json\n(.*?)```", page, re.S)[0])
    assert check(tmp_path / "history").returncode == FAIL


SHORT_RUN = """
nodes = 3
length = "7s"
[[keyspace]]
name = "bank"
{keyspace}
[[load]]
workload = "register"
rate = 20
[[load]]
workload = "register"
level = "majority"
rate = 5
[[step]]
at = "2s"
for = "2s"
{fault}
"""


@pytest.mark.parametrize("keyspace, fault, mode", [
    ('mode = "cp"', 'cut = "leader / rest"', "cp"),
    ('mode = "cp"\nread = "one"', 'cut = "leader / rest"', "cp"),
    ('mode = "ap"\nread = "one"\nwrite = "one"', 'cut = "n1 / rest"', "ap"),
])
def test_a_runs_history_does_not_contradict_its_report(keyspace: str, fault: str, mode: str, tmp_path: Path) -> None:
    (tmp_path / "short.toml").write_text(SHORT_RUN.format(keyspace=keyspace, fault=fault))
    assert agreed_modes(tmp_path / "short.toml", tmp_path) == [mode]


# The disks of C16-fsync-off lose writes, so its cp keyspace promises no order.
@pytest.mark.parametrize("name, modes", [("last-tea", ["cp", "ap"]), ("C16-fsync-off", ["ap"])])
def test_neither_does_that_of_a_built_in_experiment(name: str, modes: list[str], tmp_path: Path) -> None:
    assert agreed_modes(name, tmp_path) == modes


def agreed_modes(experiment: str | Path, out: Path) -> list[str]:
    done = subprocess.run([RIFT, "chaos", "run", experiment, "--on", "sim", "--out", out, "-o", "json"],
                          capture_output=True, text=True)
    assert done.returncode == PASS, done.stdout + done.stderr
    rows: list[dict[str, Any]] = json.loads(done.stdout)["rows"]
    judged = keyspaces(out / "history.jsonl")
    for row in rows:
        # Only the run sees the final state, so only it may find that something broke.
        assert judged[row["keyspace"]]["verdict"] in {row["verdict"], "PASS"}, judged
    return [judged[row["keyspace"]]["mode"] for row in rows]


def with_range_delete(steps: str, **completion: Any) -> list[Event]:
    """The step `clear` deletes the keys from "a" to "c", and ends as `completion` says."""
    events = sequence(steps.replace("clear", 'other ["a","delete of a range"]'))
    for event in events:
        if event["f"] == "other":
            event.update({"base": "c", **(completion if event["type"] == "ok" else {})})
    return events


WHOLE, STEP, UNKNOWN, REFUSAL = {"seen": 1}, {"code": "ok"}, {"type": "info"}, {"type": "fail"}
TEN_KEYS = "".join(f'write ["a{number}",1]; ' for number in range(10))


@pytest.mark.parametrize("steps, completion, verdict, is_named", [
    (TEN_KEYS + 'clear; read ["a1",null]', WHOLE, PASS, False),
    (TEN_KEYS + 'clear; read ["a1",null]', STEP, PASS, True),
    (TEN_KEYS + 'clear; read ["a1",null]', UNKNOWN, PASS, True),
    (TEN_KEYS + 'clear; read ["a1",null]', REFUSAL, FAIL, False),
    ('write ["b",1]; clear; read ["b",1]', WHOLE, FAIL, False),
    ('write ["b",1]; clear; read ["b",1]', STEP, PASS, True),
    ('write ["b",1]; clear; read ["b",null]; read ["b",1]', STEP, FAIL, True),
    ('clear; write ["b",1]; read ["b",null]', WHOLE, FAIL, False),
    ('write ["c",1]; clear; read ["c",1]', WHOLE, PASS, False),
    ('write ["c",1]; clear; read ["c",null]', WHOLE, FAIL, False),
    ('incr ["b",1]; clear; incr ["b",1]; read ["b",1]', WHOLE, PASS, False),
    ('incr ["b",1]; clear; incr ["b",1]; read ["b",2]', WHOLE, FAIL, False),
    ('incr ["b",1]; clear; incr ["b",1]; read ["b",2]', STEP, PASS, True),
    ('write ["b",1]; clear', WHOLE, INCONCLUSIVE, False)])
def test_a_range_delete_is_checked_if_it_was_whole(tmp_path: Path, steps: str, completion: dict[str, Any], verdict: int,
                                                   is_named: bool) -> None:
    done = check(save(tmp_path / "history", with_range_delete(steps, **completion)))
    assert done.returncode == verdict, done.stdout + done.stderr
    assert ("stay deleted" in done.stdout) == is_named and "'delete' request" not in done.stdout, done.stdout
