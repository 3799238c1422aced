"""`rift check` on EDN and JSON arrays, on Maelstrom's errors, and on the mutex, bank and set-full models."""

import itertools
import json
import random
import re

import pytest
from checker import check, keyspaces, save

PASS, REFUSED, INCONCLUSIVE, FAIL = 0, 1, 2, 4


def edn(text):
    """Turns 'write 1; info cas [1 2] ! :timeout; 7< read; 7> read 1' into EDN without times.

    A step is an operation of a new process, with its outcome and error. 7< and 7> are its halves in process 7."""
    lines = []
    for process, step in enumerate(text.split("; "), 100):
        number, half, outcome, f, value, error = re.fullmatch(
            r"(?:(\d+)([<>]) )?(?:(info|fail|nemesis) )?(\S+) ?(.*?)(?: ?! (.*))?", step).groups()
        if outcome == "nemesis":
            lines.append(f'{{:type :info, :f :{f}, :process :nemesis, :value {{"n1" #{{"n2"}}, :skew -3/2}}}}')
            continue
        key = re.match(r"\[(:\w+) ", value)
        asked = value if f != "read" else f"[{key[1]} nil]" if key else ""
        for kind, said, skipped_in in (("invoke", asked, ">"), (outcome or "ok", value, "<")):
            if half != skipped_in:
                lines.append(f"{{:type :{kind}, :f :{f}, :process {number or process}"
                             + (f", :value {said}" if said else "")
                             + (f", :error {error}" if error and kind != "invoke" else "") + "}")
    return "\n".join(lines) + "\n"


def write(tmp_path, text):
    (tmp_path / "history").write_text(text)
    return tmp_path / "history"


def move(source, target, amount):
    return f"transfer {{:from {source}, :to {target}, :amount {amount}}}"


OPEN = "read {0 10, 1 0}; "
NO_MATCH = '; fail cas [:k [2 3]] ! [:precondition-failed "it is 1"]'
NO_KEY = '[:key-does-not-exist "no such key"]'

CASES = [
    # Maelstrom
    ("write [:k 1]; read [:k 1]" + NO_MATCH * 9, "", PASS, "register"),
    ("write [:k 1]; read [:k 1]" + f"; fail cas [:j [2 3]] ! {NO_KEY}" * 9, "", PASS, "register"),
    ("write [:k 1]; read [:k 1]" + '; fail cas [:k [2 3]] ! [:not-supported "no"]' * 9, "", INCONCLUSIVE, "0 of 9 'cas'"),
    (f"fail read [:k nil] ! {NO_KEY}; " * 12 + "write [:k 1]; read [:k 1]", "", PASS, "register"),
    (f"write [:k 1]; fail read [:k nil] ! {NO_KEY}", "", FAIL, "at line 3 returned the initial state"),
    ("write [:k 1]; fail read [:k nil] ! :net-timeout; read [:k 1]", "", PASS, "register"),
    ('info write [:k 2] ! [:crash "oops"]; write [:k 1]; read [:k 2]', "", PASS, "register"),
    ('fail write [:k 2] ! [:abort "no"]; write [:k 1]; read [:k 2]', "", FAIL, "reported as not done"),
    ('write 4; read "4"', "", PASS, 'clients wrote numbers, but reads returned strings; "4" counts as 4'),
    ("write 1/2", "", REFUSED, "fractions"),
    # A key without an add is still a set or a counter.
    ("add [:a 1]; read [:a #{1}]; read [:b #{}]", "", PASS, ": PASS"),
    ("add [:a 1]; read [:a 1]; read [:b 0]", "", PASS, ": PASS"),
    ("add [:a 1]; read [:a #{1}]; read [:b #{1}]", "", FAIL, "no client had written"),
    ("write [:a 1]; read [:a 1]; read [:b 0]", "", FAIL, "no client had written"),
    # mutex
    ("acquire; fail acquire ! :held; release; fail release ! :free; acquire", "", PASS, "lock"),
    ("acquire; 1< release; acquire; 1> release", "", PASS, "lock"),
    ("acquire; info release; acquire; release", "", PASS, "lock"),
    ("acquire [:a nil]; acquire [:b nil]; release [:a nil]; acquire [:a nil]", "", PASS, "on 2 keys"),
    ("acquire; acquire", "", FAIL, "granted twice: process 100 acquired it (line 2), and process 101 acquired it (line 4)"),
    ("1< acquire; 1> acquire; 1< release; 1> fail release; acquire", "", FAIL, "release by process 1 failed (line 4)"),
    ("acquire; info release; acquire; acquire", "", FAIL, "granted twice"),
    ("acquire; release; release", "", FAIL, "released twice"),
    ("release", "", FAIL, "nobody held the lock"),
    ("fail acquire; fail release", "", INCONCLUSIVE, "nothing was checked"),
    ("acquire; release; acquire; write 1", "", INCONCLUSIVE, "only acquire and release"),
    ('acquire "a"; acquire "b"', "", REFUSED, "the lock or its holder"),
    ('acquire "a"; acquire "b"', "--no-keys", FAIL, "granted twice"),
    # bank
    (OPEN + f"{move(0, 1, 3)}; read {{0 7, 1 3}}; read {{0 10}}", "", PASS, "began with the 10"),
    (OPEN + f"{move(0, 1, 3)}; info {move(0, 1, 1)}; read {{0 6, 1 4}}", "--total 10", PASS, "wallet"),
    (f"read [10 0]; {move(0, 1, 3)}; read [7 3]", "", PASS, "wallet"),
    ("read [:a {:x 1}]; read [:b {:x 2}]; transfer [:a {:from :x, :to :y, :amount 1}]; read [:a {:y 1}]; "
     "read [:b {:x 2}]", "", PASS, "on 2 keys"),
    (OPEN + f"{move(0, 1, 3)}; read {{0 7, 1 0}}", "", FAIL, "{0: 7, 1: 0}, a total of 7, but the first read had 10"),
    (OPEN + f"{move(0, 1, 3)}; read {{0 7, 1 0}}", "--mode ap", FAIL, "a total of 7"),
    (OPEN + f"{move(0, 1, 3)}; read {{0 7, 1 3}}", "--total 12", FAIL, "but the bank holds 12"),
    (OPEN + f"{move(0, 1, 3)}; read {{0 10, 1 nil}}", "", FAIL, "no balance for account 1"),
    (OPEN + f"{move(0, 1, 3)}; read {{}}", "", FAIL, "no accounts"),
    (OPEN + f"fail {move(0, 1, 3)}; read {{0 7, 1 3}}", "", FAIL, "no transfer can have changed it"),
    (OPEN + f"read {{0 7, 1 3}}; {move(0, 1, 3)}", "", FAIL, "no transfer can have changed it"),
    (OPEN + f"{move(0, 1, 3)}; read {{0 4, 1 6}}", "", FAIL, "can have moved only 3"),
    (OPEN + f"{move(1, 0, 3)}; read {{0 13, 1 -3}}", "", INCONCLUSIVE, "use --negative-balances"),
    (OPEN + f"{move(1, 0, 3)}; read {{0 13, 1 -3}}", "--negative-balances allowed", PASS, "wallet"),
    (OPEN + f"{move(1, 0, 3)}; read {{0 13, 1 -3}}", "--negative-balances forbidden", FAIL, "account 1 overdrawn, at -3"),
    (OPEN + f"fail {move(0, 1, 3)}; read {{0 10, 1 0}}", "--total 10", INCONCLUSIVE, "no write was acknowledged"),
    (f"{move(0, 1, 3)}; read {{0 7, 1 3}}", "", INCONCLUSIVE, "--total"),
    ("read {0 7, 1 3}", "--total 10", PASS, "transfers: the history has none"),
    ("info read", "--total 10", REFUSED, "need a bank"),
    (OPEN + "write 1; read 1", "", INCONCLUSIVE, "only reads and transfers"),
    ("transfer {:from 0, :amount 1}", "", REFUSED, 'needs the accounts "from" and "to"'),
    ("write 1; read 1", "--total 10", REFUSED, "need a bank"),
    # set-full
    ("add 1; info add 2; info add 3; read #{1 2}", "--set-full", PASS, ": PASS"),
    ("add 1; 1< read; add 2; 1> read #{1}", "--set-full", PASS, ": PASS"),
    ("add 1; read #{}; read #{1}", "--set-full", PASS, ": EXPECTED"),
    ("broadcast 1; read []; read [1]", "", PASS, ": EXPECTED"),
    ("add 1; read #{}; read #{1}", "--set-full --mode cp", FAIL, "added 1 (line 2), but the later read by process 101"),
    ("add 1; read #{}; read #{1}", "", FAIL, "use --set-full"),
    ("add 1; add 2; read #{1 2}; read #{2}", "--set-full --mode ap", FAIL, "(line 8) lacks it; 1 of 2 elements lost"),
    ("add 1; info add 2; read #{1 2}; read #{1}", "--set-full", FAIL, "process 102 read 2 (line 6), but the last read"),
    ("add 1; read [1 1]", "--set-full", FAIL, "returned 1 twice"),
    ("add 1; read [1 2]", "--set-full", FAIL, "2, which no client added"),
    ("add 1; fail add 2; read [1 2]", "--set-full", FAIL, "2, whose add had failed"),
    ("add 1; read [1 2]; add 2", "--set-full", FAIL, "before its add began"),
    ("read #{}; add 1", "--set-full", INCONCLUSIVE, "the check needs 1"),
    ("add [:a 1]; add [:b 2]; read [:a #{1}]; read [:b #{1}]", "--set-full", FAIL, "set b: "),
    ("add [0 1]; add [0 2]; add [1 1]; read #{[0 1] [0 2] [1 1]}", "", REFUSED, "use --no-keys"),
    ("add [0 1]; add [0 2]; add [1 1]; read #{[0 1] [0 2] [1 1]}", "--set-full --no-keys", PASS, ": PASS"),
    ("add [0 1]; add [0 2]; read #{[0 1]}", "--set-full --no-keys", FAIL, "added (0:2)"),
    ("add [:k 1]; 1< read [:k nil]; 1> read [1 2 3]", "", REFUSED, "use --no-keys"),
    ("write 1; read 1", "--set-full", REFUSED, "needs a set"),
    # Other messages that could name a time.
    ("write 1; write 2; read 2; read 1", "", FAIL, "1 stale read\n"),
    ("write 1; cas [1 2]; read 1", "", FAIL, "at line 5"),
    ("add 1; add 1; read 1", "", FAIL, "(line 5)"),
    ("write 1; read 1; nemesis start; nemesis stop", "", INCONCLUSIVE, "from line 5 to line 6"),
]


@pytest.mark.parametrize("steps, flags, status, said", CASES)
def test_a_history_without_times_gets_its_verdict_and_no_seconds(steps, flags, status, said, tmp_path):
    done = check(write(tmp_path, edn(steps)), *flags.split())
    assert (done.returncode, said in done.stdout + done.stderr) == (status, True), done.stdout + done.stderr
    assert not re.search(r"\d s\b", done.stdout)


def test_a_read_without_a_result_does_not_confirm_the_total(tmp_path):
    path = write(tmp_path, "{:type :invoke, :f :read, :value {0 10}, :process 0}")
    assert check(path, "--total", "10").returncode == INCONCLUSIVE


def test_equal_spellings_get_no_remark(tmp_path):
    assert "types of values" not in check(write(tmp_path, edn("write 4; read 4"))).stdout


@pytest.mark.parametrize("last, status", [(2, PASS), (1, FAIL)])
def test_each_form_of_a_history_gets_the_same_verdict(last, status, tmp_path):
    big = 2**62
    steps = [("write", big + 1, big + 1), ("write", big + 2, big + 2), ("read", None, big + last)]
    events = [{"process": 0, "type": kind, "f": f, "value": [0, value]}
              for f, asked, got in steps for kind, value in (("invoke", asked), ("ok", got))]
    timed = [{**event, "time": 10**6 * number, "index": number} for number, event in enumerate(events)]
    maps = [re.sub(r'"(\w+)":?', r":\1", json.dumps(event)).replace("null", "nil") for event in timed]
    expected = keyspaces(save(tmp_path / "lines", timed))
    for text in (json.dumps(timed), json.dumps(timed, indent=1), "\n".join(maps), f"; all\n({' '.join(maps)})",
                 "\ufeff[" + "\r\n".join("#jepsen.history.Op" + one for one in maps) + "]"):
        assert keyspaces(write(tmp_path, text)) == expected, text
    untimed = check(write(tmp_path, json.dumps(events)), "-o", "json")
    assert (untimed.returncode, "read at event 5" in untimed.stdout) == (status, status == FAIL)


def test_an_array_may_be_longer_than_a_line_of_json_lines(tmp_path):
    noise = [{"process": "nemesis", "type": "info", "f": "stop", "trace": "x" * 2**20}] * 9
    events = [{"process": 0, "type": kind, "f": f, "value": 1} for f in ("write", "read") for kind in ("invoke", "ok")]
    assert check(write(tmp_path, json.dumps(noise + events))).returncode == PASS


def test_a_last_line_that_is_cut_off_gets_a_warning(tmp_path):
    done = check(write(tmp_path, edn("write 1; read 1; write 2")[:-9]))
    assert (done.returncode, "line 6 is cut off" in done.stderr) == (PASS, True)


def has_mutex_order(operations, is_held=False):
    """Tries every order. An operation is (f, begin, end), and an unknown one has no end."""
    ends = [end for _, _, end in operations if end is not None]
    return not ends or any(
        has_mutex_order(operations[:i] + operations[i + 1:], not is_held) for i, (f, begin, _) in enumerate(operations)
        if begin <= min(ends) and (f == "release") == is_held)


def test_the_mutex_agrees_with_trying_every_order(tmp_path):
    rng, processes, events, broken = random.Random(1), itertools.count(), [], set()
    for key in range(1500):
        operations = []
        for step in range(rng.randint(1, 8)):
            f = ("acquire", "release")[(step + (rng.random() < 0.2)) % 2]
            begin = 3 * step + rng.randint(0, 5)
            end, outcome = begin + rng.randint(0, 6), rng.choice(["ok"] * 5 + ["info", "info", "fail"])
            events.append({"process": next(processes), "type": outcome, "f": f, "value": [key, None], "start": begin,
                           "time": end})
            operations += [] if outcome == "fail" else [(f, begin, end if outcome == "ok" else None)]
        broken |= set() if has_mutex_order(operations) else {(str(key), "no")}
    findings = keyspaces(save(tmp_path / "history", events))[""]["findings"]
    assert {(one["key"], one["answer"]) for one in findings} == broken
    assert 300 < len(broken) < 1200
