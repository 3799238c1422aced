"""Large collections and many keys, through several nodes and through the tools."""
from __future__ import annotations

import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from conftest import NODES, Cluster, wait_until
from resp import Connection

MEMBERS = [f"member:{number:020}" for number in range(20_000)]


def test_ten_thousand_keys_are_written_and_deleted_at_once(cluster: Cluster) -> None:
    keys = MEMBERS[:10_000]
    with cluster.connect("n2") as client:
        client.must("MSET", *(word for key in keys for word in (key, key)))
        assert client.must("MGET", *keys) == keys
        assert client.must("DEL", *keys) == len(keys)
        assert "smaller batches" in client.ask("MSET", *(word for key in keys for word in (key, 4 * key))).value
        assert client.must("EXISTS", *keys) == 0


def test_an_oversized_command_fails_its_multi_but_not_its_connection(cluster: Cluster) -> None:
    with cluster.connect("n2") as client:
        for elements in ["x"] * 100_000, ["x" * 5_000_000]:
            client.must("MULTI")
            assert "at most" in client.ask("RPUSH", "oversized", *elements).value
            assert client.ask("EXEC").is_error("EXECABORT")


def test_a_cursor_misses_nothing_while_the_set_changes(cluster: Cluster) -> None:
    with cluster.connect("n1") as writer, cluster.connect("n2") as reader:
        writer.must("SADD", "paged", *MEMBERS)
        cursor, seen = "0", []
        while True:
            cursor, page = reader.must("SSCAN", "paged", cursor, "COUNT", 500)
            assert writer.must("SREM", "paged", *page) == 500
            seen += page
            if cursor == "0":
                break
        assert seen == MEMBERS and reader.must("EXISTS", "paged") == 0


def test_waiters_on_all_nodes_get_each_element_once(cluster: Cluster) -> None:
    def work(node: str) -> list[str]:
        with cluster.connect(node) as client:
            return list(iter(lambda: client.must("BLPOP", "work", 0)[1], "end"))

    jobs = [str(number).ljust(1000) for number in range(300)]
    with ThreadPoolExecutor(6) as pool, cluster.connect("n1") as client:
        taken = pool.map(work, 2 * NODES)
        wait_until("they wait", lambda: "blocked_clients:2" in client.must("INFO"))
        client.must("RPUSH", "work", *jobs, *["end"] * 6)
        assert sorted(job for some in taken for job in some) == sorted(jobs)


def test_the_tools_keep_a_collection_whole_and_count_one_key(cluster: Cluster, tmp_path: Path) -> None:
    def content(keyspace: str) -> list[Any]:
        with cluster.connect("n3") as reader:
            wait_until("n3 serves it",
                       lambda: not (reader.ask("AUTH", keyspace, "x").is_error() or reader.ask("DBSIZE").is_error()))
            return [reader.must(*words.split()) for words in ("LRANGE l 0 -1", "ZRANGE z 0 -1 WITHSCORES", "XRANGE x - +",
                                                              "KEYS *")] + [reader.must("TTL", "z") // 10**6]

    cluster.create("large", "cp", 8)
    with Connection(cluster.ports["n1"], 8) as client:
        client.must("RPUSH", "l", *MEMBERS)
        client.must("ZADD", "z", *(word for member in MEMBERS[:9000] for word in (member[-2:].lstrip("0") or "0", member)))
        client.must("XADD", "x", "*", "field", "v" * 900_000)
        client.must("EXPIRE", "z", 100_500_000)
        cluster.rift(f"backup create {tmp_path}/backup --ks large")
        client.must("LTRIM", "l", 0, 9999)
    cluster.rift(f"backup create {tmp_path}/backup --ks large")
    cluster.rift(f"backup restore {tmp_path}/backup --ks large --as restored")
    cluster.rift(f"export --ks large --file {tmp_path}/all.jsonl")
    cluster.create("imported", "cp", 9)
    (tmp_path / "cut.jsonl").write_text((tmp_path / "all.jsonl").read_text().splitlines()[0])
    with pytest.raises(AssertionError, match="ends within a Redis collection"):
        cluster.rift(f"import --ks imported --file {tmp_path}/cut.jsonl")
    cluster.rift(f"import --ks imported --file {tmp_path}/all.jsonl")
    assert {json.loads(line)["key"] for line in (tmp_path / "all.jsonl").read_text().splitlines()} == {"l", "x", "z"}
    assert content("large") == content("restored") == content("imported")
    assert content("large")[3:] == [["l", "x", "z"], 100]
