"""A split, a hot key, and clients that never read. With `pytest -s` it prints the figures."""
from __future__ import annotations

import contextlib
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from conftest import NODES, Cluster, wait_until
from resp import Connection, Reply, Words

MEBI = 1 << 20
# Each of ten connections may hold 16 replies and 1 MiB. The store's answers and a growing buffer
# each hold a reply once more for a moment.
GROWTH_BYTES_MAX = 3 * 10 * 17 * MEBI


def ask_alone(cluster: Cluster, node: str, words: Words) -> Reply:
    with cluster.connect(node) as client:
        return client.ask(*words)


def test_a_split(cluster: Cluster) -> None:
    cluster.lead("cp", "n1")
    with contextlib.ExitStack() as stack:
        def both_sides(keyspace: str) -> list[Connection]:
            return [stack.enter_context(cluster.connect(node, keyspace)) for node in ("n1", "n2")]

        (cut_off, majority), texts, sums, sets = map(both_sides, ("cp", "lww", "counter", "set"))
        cut_off.must("SET", "split:text", "old")
        sets[0].must("RIFT.LEVEL", "all")
        sets[0].must("SADD", "split", "kept", "removed")
        sets[0].must("RIFT.LEVEL", "default")
        cluster.rift("net cut n1 / n2,n3")
        try:
            # n1 still takes itself for the leader when these begin.
            doomed: list[Words] = [("SET", f"split:{n}", "x") for n in range(3)]
            doomed += [("INCR", "split:3"), ("SET", "split:4", "x", "NX", "PX", 600_000)]
            with ThreadPoolExecutor(len(doomed)) as pool:
                pending = [pool.submit(ask_alone, cluster, "n1", words) for words in doomed]
                wait_until("the majority has a leader", lambda: majority.ask("SET", "split:text", "new").value == "OK")
                assert cut_off.ask("GET", "split:text").is_error("REFUSED")
            replies = [each.result() for each in pending]
            assert all(reply.is_error("REFUSED", "UNKNOWN") for reply in replies), replies
            cut_off.must("RIFT.LEVEL", "one")
            assert cut_off.must("GET", "split:text") == "old"

            for side, (text, number, members) in enumerate(zip(texts, sums, sets)):
                text.must("SET", "split", f"side {side}")
                assert text.must("GET", "split") == f"side {side}"
                assert number.must("INCRBY", "split", 10 + side) == 10 + side
                assert members.must("SADD", "split", f"side {side}") == 1
            assert sets[0].must("SREM", "split", "kept", "removed") == 2
            sets[1].must("SADD", "split", "kept")
            for number in sums:
                number.must("RIFT.LEVEL", "majority")
            sums[0].send([("INCRBY", "split", 1000), ("GET", "split:other")])
            assert sums[0].read().is_error("REFUSED") and sums[0].read().is_error("REFUSED")
            assert sums[1].must("INCRBY", "split", 100) == 111
        finally:
            cluster.mend("net heal")

        for words, reply in zip(doomed, replies):
            assert reply.is_error("UNKNOWN") or majority.must("GET", words[1]) is None, words
        wait_until("n1 has caught up", lambda: cut_off.must("GET", "split:text") == "new")
        sums[0].must("RIFT.LEVEL", "one")
        sums[1].must("RIFT.LEVEL", "one")
        wait_until("both sides have merged", lambda: all(
            (text.must("GET", "split"), number.must("GET", "split"), sorted(members.must("SMEMBERS", "split")))
            == ("side 1", "121", ["kept", "side 0", "side 1"]) for text, number, members in zip(texts, sums, sets)))


def test_a_hot_key_is_exact_and_no_node_starves(cluster: Cluster) -> None:
    """A node that starves answers REFUSED. All go on until the slowest has had its turns."""
    sums: dict[str, list[int]] = {node: [] for node in NODES}
    has_failed = threading.Event()

    def increment(node: str) -> None:
        with cluster.connect(node) as client:
            while min(map(len, sums.values())) < 400 and not has_failed.is_set():
                client.send([("INCR", "hot")] * 4)
                replies = [client.read() for _ in range(4)]
                if any(reply.is_error() for reply in replies):
                    has_failed.set()
                    raise AssertionError(f"{node}: {replies}")
                sums[node].extend(reply.value for reply in replies)

    cluster.lead("cp", "n1")
    with ThreadPoolExecutor(4 * len(NODES)) as pool:
        list(pool.map(increment, 4 * NODES))
    print("increments of one key, with n1 as leader:", {node: len(each) for node, each in sums.items()})
    told = sorted(sum(sums.values(), []))
    assert told == list(range(1, len(told) + 1))
    assert ask_alone(cluster, "n3", ("GET", "hot")).value == str(len(told))


@pytest.mark.parametrize("keyspace, node", [("cp", "n3"), ("lww", "n2")])
def test_clients_that_never_read_cost_bounded_memory(cluster: Cluster, keyspace: str, node: str) -> None:
    process = Path(f"/proc/{cluster.pid(node)}")

    def memory(field: str) -> int:
        return 1024 * int(re.findall(rf"{field}:\s*(\d+)", (process / "status").read_text())[0])

    def commands() -> int:
        return int(re.findall(r"total_commands_processed:(\d+)", other.must("INFO", "stats"))[0])

    def is_held_up() -> bool:
        """While another client does 40 commands, the node begins no others."""
        before = commands()
        for number in range(20):
            other.must("SET", "served", number)
            assert other.must("GET", "served") == str(number)
        return commands() == before + 41

    large = "x" * (MEBI - 100)  # on cp, the key counts too
    with contextlib.ExitStack() as stack:
        other, subscriber, *deaf = [stack.enter_context(cluster.connect(node, keyspace)) for _ in range(12)]
        other.must("SET", "large", large)
        subscriber.must("SUBSCRIBE", "flood")
        before = memory("VmRSS")
        for client in deaf:
            client.send([("GET", "large")] * 1000)
        assert any(other.must("PUBLISH", "flood", large) == 0 for _ in range(64)), "the subscriber is still connected"
        wait_until("the node holds the ten clients up", is_held_up)
        growth = memory("VmHWM") - before
        print(f"{keyspace}: ten clients ask for 10,000 MiB and read nothing: the node grows by {growth // MEBI} MiB")
        assert growth < GROWTH_BYTES_MAX
        # A client that reads after all gets more than the node had begun.
        assert all(deaf[0].read().value == large for _ in range(50))
