"""The Python SDK against real nodes. The tests share a cluster, and each has keys of its own."""
from __future__ import annotations

import asyncio
import concurrent.futures
import datetime
import gc
import json
import pickle
import socket
import sys
import threading
import time
import uuid
from pathlib import Path
from typing import Callable, Iterator

import pytest

import riftkv
from clusters import BUILD, PATIENCE, Cluster, run
from conftest import GUIDE_PRINTS, guide, running
from riftkv import ConditionFailed, Level, NotDone, NoValue, Range, Unknown


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with running(3) as three:
        three.rift("keyspace create wide --mode cp --partitions 6 --copies 1")  # no node has all
        three.rift("keyspace create carts --mode ap")
        yield three


@pytest.fixture
def client(cluster: Cluster) -> Iterator[riftkv.Client]:
    with riftkv.connect(cluster.addresses, deadline=PATIENCE) as connected:
        yield connected


def pairs(prefix: str, count: int) -> dict[bytes, bytes]:
    return {f"{prefix}{i:04}".encode(): b"v" for i in range(count)}


def code_of(call: Callable[[], object]) -> str:
    try:
        call()
    except (NotDone, Unknown) as failure:
        return failure.code
    return "ok"


def changed(watch: riftkv.Watch, count: int) -> list[bytes]:
    keys: list[bytes] = []
    while len(keys) < count and (events := watch.next(PATIENCE).events):
        keys += [event.item.key for event in events]
    return sorted(keys)


def test_the_programs_of_the_guide_run(cluster: Cluster) -> None:
    assert [run(sys.executable, "-c", guide("python", i), env=cluster.environment) for i in (0, 2)] == GUIDE_PRINTS


def test_what_a_result_does_not_have_cannot_be_read(client: riftkv.Client) -> None:
    bank = client.keyspace("bank")
    absent = bank.get("absent")
    assert (bool(absent), absent.value_or(None), absent.number) == (False, None, 0)
    bank.put(b"\xff\0", "text")
    for read in (lambda: absent.value, lambda: bank.get(b"\xff\0").number,
                 lambda: next(bank.scan(b"\xff", keys_only=True)).value,
                 lambda: client.keyspace("carts").delete("a").existed):
        with pytest.raises(NoValue):
            read()
    assert [bank.delete(b"\xff\0").existed for _ in range(2)] == [True, False]


def test_misuse_is_refused_by_name(client: riftkv.Client) -> None:
    bank, carts = client.keyspace("bank"), client.keyspace("carts")
    for code, call in [("unknown_keyspace", lambda: client.keyspace("none").multi_get(["a"])),
                       ("invalid", lambda: bank.put("", "v")),
                       ("invalid", lambda: bank.delete_range(Range.prefix(""))),
                       ("invalid", lambda: bank.txn().commit()),
                       ("too_large", lambda: bank.put("k", bytes(2**20 + 1))),
                       ("too_large", lambda: bank.put("k", bytes(2**23))),
                       ("unsupported", lambda: carts.put("k", "v", sure=True)),
                       ("unsupported", lambda: carts.put("k", "v", request_id="1")),
                       ("unsupported", lambda: carts.watch("")),
                       ("invalid", lambda: (bank.put("i", "v", request_id="z"), bank.add("i", 1, request_id="z"))),
                       ("too_large", lambda: bank.put("i", "v", request_id="z" * 257)),
                       ("in_callback", lambda: bank.put_all({"k": "v"}, progress=lambda _: print(bank.get("k"))))]:
        with pytest.raises(NotDone) as refused:
            call()
        assert refused.value.code == code
    for advice, call in [("pass the Version", lambda: bank.txn().if_version("k", 7)),
                         ("pass the Lock", lambda: bank.txn().if_held("k")),
                         ("pass a dict", lambda: bank.put_all(["US", "DE"])),
                         ("request_id must be a str", lambda: bank.put("k", "v", request_id=uuid.uuid4())),
                         ("number of seconds", lambda: bank.put("k", "v", ttl=datetime.timedelta(hours=1))),
                         ("number of seconds", lambda: bank.get("k", deadline=datetime.timedelta(seconds=1)))]:
        with pytest.raises(TypeError, match=advice):
            call()
    with pytest.raises(ValueError):
        bank.put("k", "v", ttl=0)


def test_errors_name_the_endpoint() -> None:
    with pytest.raises(NotDone, match="'127.0.0.1' is not a valid node address.*host:port"):
        riftkv.connect("127.0.0.1", deadline=3600)
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        with pytest.raises(NotDone, match=f"unreachable.*{address}: no connection") as refused:
            riftkv.connect(address, deadline=1)
    assert str(pickle.loads(pickle.dumps(refused.value))) == str(refused.value)


def test_a_failed_comparison_reads_the_same_for_cas_and_txn(client: riftkv.Client) -> None:
    bank = client.keyspace("bank")
    bank.put("c", "1")
    seen = bank.get("c")
    assert bank.add("c", 1) == 2
    named = "; it failed on the key b'c'"
    for write, hint in ((lambda: bank.cas(seen, "9"), ""), (lambda: bank.put_if_absent("c", "9"), ""),
                        (lambda: bank.txn().if_unchanged(seen).put("c", "9").commit(), named),
                        (lambda: bank.txn().if_version("c", seen.version).put("c", "9").commit(), named)):
        with pytest.raises(ConditionFailed) as failed:
            write()
        assert str(failed.value) == "not_done (condition_failed): the condition did not hold" + hint
        assert failed.value.current == [bank.get("c")]


def test_a_failed_transaction_names_the_key_of_its_false_condition(client: riftkv.Client) -> None:
    bank = client.keyspace("bank")
    bank.put_all({"true": "1", "false": "1"})
    stale = bank.get("false")
    bank.put("false", "2")

    def true():
        return bank.txn().if_unchanged(bank.get("true")).if_equals("true", "1").if_exists("true").if_absent("nothing")
    for txn in (true().if_unchanged(stale), true().if_equals("false", "1"), true().if_absent("false")):
        with pytest.raises(ConditionFailed, match="on the key b'false'$"):
            txn.commit()
    with pytest.raises(ConditionFailed, match="on the key b'missing'$"):
        true().if_exists("missing").commit()


@pytest.mark.parametrize("value, number", [
    (None, 0), ("10", 10), ("-007", -7), (str(2**63 - 1), 2**63 - 1), (str(-2**63), -2**63),
    ("", None), ("1.5", None), (" 1", None), ("+1", None), ("1_0", None), (str(2**63), None)])
def test_a_transaction_compares_numbers(client: riftkv.Client, value: str | None, number: int | None) -> None:
    bank = client.keyspace("bank")
    bank.delete("number") if value is None else bank.put("number", value)
    for other in (-2**63, -7, 0, 9, 10, 11, 2**63 - 1):
        for name, order in ("less_than", int.__lt__), ("at_most", int.__le__), ("greater_than", int.__gt__), \
                ("at_least", int.__ge__):
            txn = getattr(bank.txn(), f"if_{name}")("number", other).get("number")
            if number is not None and order(number, other):
                txn.commit()
                continue
            with pytest.raises(ConditionFailed, match="on the key b'number'$"):
                txn.commit()
    for wrong in (None, "10", 1.5):
        with pytest.raises(TypeError):
            bank.txn().if_at_least("number", wrong)
        with pytest.raises(TypeError):
            bank.txn().add("number", wrong)
        with pytest.raises(TypeError):
            bank.add("number", wrong)


def test_a_transaction_tells_what_its_steps_have_left(client: riftkv.Client) -> None:
    done = client.keyspace("bank").txn().if_absent("t:a").add("t:a", -30).put("t:b", "x").get("t:b").delete("t:b").commit()
    assert [done.step(i).value_or(None) for i in range(4)] == [b"-30", b"x", b"x", None]


def test_a_request_id_holds_across_clients(cluster: Cluster) -> None:
    for address in cluster.addresses:
        with riftkv.connect(address, pinned=True) as one:
            assert one.keyspace("wide").add("once", 5, request_id="order-1") == 5


@pytest.mark.parametrize("name", ["bank", "wide", "carts"])
def test_loads_scans_and_reads_over_all_partitions(client: riftkv.Client, name: str) -> None:
    keyspace, written = client.keyspace(name), pairs("s:", 300)
    told: list[int] = []
    assert keyspace.put_all(written, level=Level.ALL, progress=told.append) == 300
    assert told == list(range(1, 301))
    scanned = [item.key for item in keyspace.scan("s:", page_keys=32)]
    assert (sorted(scanned) if name == "carts" else scanned) == list(written)
    assert [item.found for item in keyspace.multi_get(["s:0000", "s:none", "s:0299"])] == [True, False, True]
    if name != "carts":
        assert keyspace.delete_range(Range.between("s:0100", "s:0200")) == 100
        assert keyspace.delete_range(Range.prefix("s:")) == 200


def test_a_range_delete_has_its_deadline_for_each_step(client: riftkv.Client) -> None:
    wide = client.keyspace("wide")
    wide.put_all(pairs("steps:", 60))
    told: list[int] = []

    def outlast_the_deadline(deleted: int) -> None:
        time.sleep(0 if told else 3)
        told.append(deleted)

    assert wide.delete_range(Range.prefix("steps:"), deadline=3, progress=outlast_the_deadline) == 60
    assert len(told) == 6 and told[-1] == 60


def test_a_load_lists_the_pairs_that_are_not_written(client: riftkv.Client) -> None:
    with pytest.raises(Unknown) as failed:
        client.keyspace("bank").put_all([("l:1", "v"), ("", "v"), ("l:2", "v")])
    assert {index: one.code for index, one in failed.value.unwritten.items()} == {1: "invalid"}


def test_a_watch_goes_on_from_its_position(client: riftkv.Client) -> None:
    wide = client.keyspace("wide")
    with wide.watch("w:") as watch:
        assert watch.next(0.01).events == []
        wide.put_all(pairs("w:a", 30))
        assert changed(watch, 30) == list(pairs("w:a", 30))
        position = watch.position
    wide.put_all(pairs("w:b", 30))
    assert changed(wide.watch("w:", position=position), 30) == list(pairs("w:b", 30))
    with pytest.raises(NotDone, match="invalid"):
        client.keyspace("bank").watch("", position=position).next(PATIENCE)


def test_a_lock_is_renewed_and_fences_its_earlier_holder(client: riftkv.Client) -> None:
    bank = client.keyspace("bank")
    with bank.lock("lock", holder="first", lease=2) as first:
        with pytest.raises(ConditionFailed) as held:
            bank.lock("lock", wait=2.5)
        assert held.value.current[0].text == "first"
        bank.txn().if_held(first).put("guarded", "1").commit()
    with bank.lock("lock") as second, pytest.raises(ConditionFailed):
        assert first.is_lost and second.fence > first.fence
        bank.txn().if_held(first).put("guarded", "2").commit()


def test_a_second_release_frees_nothing(client: riftkv.Client) -> None:
    bank = client.keyspace("bank")
    with bank.lock("twice", holder="worker") as first:
        first.release()
        bank.lock("twice", holder="worker")
    assert bank.get("twice").found


def test_an_interrupted_watch_has_no_gap(client: riftkv.Client) -> None:
    bank = client.keyspace("bank")
    watch = bank.watch("gap")
    bank.put("gap", "1")
    client._loop.run(watch._aio.next())  # as if Ctrl-C had come before the caller got this
    assert changed(watch, 1) == [b"gap"]


def test_an_exit_in_a_callback_reaches_the_caller(client: riftkv.Client) -> None:
    bank = client.keyspace("bank")
    with pytest.raises(SystemExit):
        bank.put_all({"exit": "1"}, progress=sys.exit)
    assert bank.get("exit").found


def test_a_new_map_wakes_the_calls_that_back_off(cluster: Cluster) -> None:
    async def main() -> None:
        async with await riftkv.aio.connect(cluster.addresses) as client:
            back_off, patient = client._caller.back_offs["bank"], riftkv.Retry(back_off_max=3600)
            waits = [asyncio.ensure_future(back_off.wait(call, 20, patient, time.monotonic() + 3600))
                     for call in ("scout", "other")]
            await waits[0]
            cluster.rift("keyspace create later --mode cp")
            await client.keyspace("later").get("k")
            await asyncio.wait_for(waits[1], PATIENCE)
    asyncio.run(main())


def test_a_keyspace_that_has_become_ap_gets_no_id(cluster: Cluster, client: riftkv.Client) -> None:
    cluster.rift("keyspace create again --mode cp")
    again = client.keyspace("again")
    again.put("a", "1")
    cluster.rift("keyspace drop again")
    cluster.rift("keyspace create again --mode ap")
    with pytest.raises(NotDone, match="unsupported"):
        again.put("a", "2", sure=True)
    again.put("a", "3")


def test_reading_own_writes_survives_a_deleted_range(cluster: Cluster) -> None:
    wide = riftkv.connect(cluster.addresses, read_own=True).keyspace("wide")
    for _ in range(100):
        wide.add("busy", 1)
    for key in "abcd":
        wide.delete_range(Range.key(key))
        assert not wide.get(key, level=Level.ONE)


def test_threads_share_a_client(client: riftkv.Client) -> None:
    bank = client.keyspace("bank")
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        assert sorted(pool.map(lambda _: bank.add("shared", 1), range(200))) == list(range(1, 201))


def test_asyncio_has_the_same_calls(cluster: Cluster) -> None:
    async def main() -> None:
        async with await riftkv.aio.connect(cluster.addresses, deadline=PATIENCE, read_own=True) as client:
            wide, carts = client.keyspace("wide"), client.keyspace("carts")
            async with await wide.watch(Range.key("aio")) as watch, await wide.lock("aio-lock"):
                assert sorted(await asyncio.gather(*(wide.add("aio", 1) for _ in range(50)))) == list(range(1, 51))
                assert (await watch.next()).events[0].item.number == 1
            assert [item.number async for item in wide.scan("aio")] == [50]
            await carts.put("aio", "1", level=Level.ONE)
            assert (await carts.get("aio", level=Level.ONE)).number == 1
    asyncio.run(main())


def test_a_client_ends_its_thread_and_its_calls(cluster: Cluster) -> None:
    before = set(threading.enumerate())
    bank = riftkv.connect(cluster.addresses).keyspace("bank")
    watch = bank.watch("never")
    (thread,) = [thread for thread in set(threading.enumerate()) - before if thread.name == "riftkv"]
    del bank, watch
    gc.collect()
    thread.join(PATIENCE)
    assert not thread.is_alive()
    client = riftkv.connect(cluster.addresses)
    threading.Timer(0.5, client.close).start()
    with pytest.raises(NotDone, match="closed"):
        client.keyspace("bank").watch("never", deadline=PATIENCE).next()


def test_its_history_is_judged(cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    history = tmp_path / "history.jsonl"
    monkeypatch.setenv("RIFT_HISTORY", str(history))
    with riftkv.connect(cluster.addresses) as client:
        bank = client.keyspace("bank")
        bank.put_if_absent("h:a", "1")
        bank.txn().if_unchanged(bank.get("h:a")).put("h:a", bytes(range(256))).add("h:n", 2).commit()
        bank.multi_get(["h:a", "h:n"])
        bank.put("h:a", "last")
        bank.get("h:a")
        bank.delete("h:a")
        bank.delete_range(Range.prefix("h:x"))
        bank.lock("h:lock").release()
        for key in (b"h:x\xff", b"\xfe", b"hex:fe", b"h:text"):
            bank.put(key, b"v" + key.hex().encode())
        with pytest.raises(NotDone):
            bank.add("h:text", 1)
        bank.delete_range(Range.prefix("h:x"))
        bank.multi_get([b"h:x\xff", b"\xfe", b"h:text"])
    monkeypatch.delenv("RIFT_HISTORY")
    run(BUILD / "rift", "check", history)
    lines = [json.loads(line) for line in history.read_text().splitlines()]
    next(line for line in lines if line["f"] == "read" and line["value"][1] == "last")["value"][1] = "1"
    history.write_text("".join(json.dumps(line) + "\n" for line in lines))
    with pytest.raises(AssertionError, match="ended with 4"):
        run(BUILD / "rift", "check", history)


def test_an_unknown_outcome_is_settled_by_resolve_or_by_sure(fresh: Cluster) -> None:
    old, new = (riftkv.connect(fresh.addresses, deadline=1).keyspace("bank") for _ in range(2))
    old.put("u", "0", deadline=PATIENCE)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        for node in ("n1", "n2", "n3"):
            fresh.rift(f"cluster pause {node}")
        sure = pool.submit(new.add, "u", 100, sure=True)
        doubts = []
        for bank, amount in ((old, 1), (new, 10)):  # only the first has written before
            with pytest.raises(Unknown) as unknown:
                bank.add("u", amount)
            doubts.append((bank, amount, unknown.value))
        for node in ("n1", "n2", "n3"):
            fresh.rift(f"cluster resume {node}")
        total = 0 if isinstance(sure.exception(), NotDone) else 100 * bool(sure.result())
    for bank, amount, doubt in doubts:
        try:
            total += amount * bool(bank.resolve(doubt, deadline=PATIENCE))
        except NotDone as refused:
            assert refused.code == "refused"
    assert old.get("u", deadline=PATIENCE).number == total


def test_writes_without_a_majority_are_not_done_and_back_off(fresh: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    # A write is rightly unknown if the refusal of its last copy misses the deadline. On a busy machine, 50 ms are too few.
    monkeypatch.setattr("riftkv._caller.REFUSAL_TIME", 1.0)
    fresh.lead("bank", "n3")
    client = riftkv.connect(fresh.addresses, deadline=5)
    fresh.rift("cluster kill n2")
    fresh.rift("cluster kill n3")
    # Until n1 has noticed, it may forward a write, whose outcome is then unknown.
    give_up = time.monotonic() + PATIENCE
    while code_of(lambda: client.keyspace("bank").get("k", retry=riftkv.Retry(attempts_max=3))) != "no_leader":
        assert time.monotonic() < give_up
    resends = client.resends
    with pytest.raises(NotDone) as refused:
        client.keyspace("bank").put_all(pairs("k", 50))
    assert {one.code for one in refused.value.unwritten.values()} == {"no_leader"}
    assert client.resends - resends < 50 * 16


def test_a_watch_moves_on_when_its_node_fails(fresh: Cluster) -> None:
    watch = riftkv.connect(fresh.addresses, deadline=PATIENCE).keyspace("bank").watch("")
    bank = riftkv.connect(fresh.addresses[2], pinned=True, deadline=PATIENCE).keyspace("bank")
    for fault, mend in (("kill n1", "restart n1"), ("pause n2", "resume n2")):
        idle = riftkv.connect(fresh.addresses[int(fault[-1]) - 1]).keyspace("bank")
        fresh.rift(f"cluster {fault}")
        idle.watch("").close()
        bank.put_all(pairs(fault, 10))
        assert changed(watch, 10) == list(pairs(fault, 10))
        fresh.rift(f"cluster {mend}")
