"""redis-cli, redis-benchmark, redis-py, ioredis and node-redis, with their default options."""
from __future__ import annotations

import contextlib
import csv
import select
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Iterator

import pytest
import redis

from conftest import DB, HERE, Cluster, run, wait_until
from resp import PATIENCE

#: The protocol that each package of package.json chooses by itself.
NPM_CLIENTS = {"ioredis5": 2, "ioredis": 3, "redis5": 2, "redis": 3}


@contextlib.contextmanager
def started(*command: object) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen([str(word) for word in command], bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT) as process:
        try:
            yield process
        finally:
            process.kill()


def next_line(process: subprocess.Popen[bytes]) -> str:
    assert process.stdout and select.select([process.stdout], [], [], PATIENCE)[0], f"{process.args!r} is silent"
    return process.stdout.readline().decode().strip()


def python_client(cluster: Cluster, node: str = "n1", **options: Any) -> Any:
    return redis.Redis("127.0.0.1", cluster.ports[node], decode_responses=True, **options)


@pytest.mark.parametrize("protocol", ["-2", "-3"])
def test_redis_cli(cluster: Cluster, protocol: str) -> None:
    def cli(words: str, **options: Any) -> str:
        return run("redis-cli", protocol, "-p", cluster.ports["n1"], *words.split(), **options).strip()

    key = f"cli{protocol}"
    assert cli(f"set {key}:brief x px 100") == cli(f"set {key} cp") == cli(f"-n {DB['lww']} set {key} ap") == "OK"
    assert (cli(f"get {key}"), cli(f"--user lww --pass any get {key}")) == ("cp", "ap")
    assert cluster.rift(f"get --ks cp {key}").split()[0] == "cp"
    assert cli("--pipe", input=f"INCR {key}:sum\r\n" * 1000).endswith("errors: 0, replies: 1000")
    assert cli(f"get {key}:sum") == "1000"
    wait_until("the key has expired", lambda: cli(f"exists {key}:brief") == "0")
    assert sorted(cli(f"--scan --pattern {key}*").split()) == [key, f"{key}:sum"]
    with started("redis-cli", protocol, "-p", cluster.ports["n2"], "subscribe", key) as subscriber:
        assert [next_line(subscriber) for _ in range(3)] == ["subscribe", key, "1"]
        cli(f"publish {key} hello")
        assert [next_line(subscriber) for _ in range(3)] == ["message", key, "hello"]


@pytest.mark.parametrize("depth", [1, 16])
def test_redis_benchmark(cluster: Cluster, depth: int) -> None:
    def tests_run(*flags: object) -> set[str]:
        command = ["redis-benchmark", "-p", cluster.ports["n1"], "-n", 320, "-c", 20, "-P", depth, "--csv", *flags]
        return {row["test"].split()[0] for row in csv.DictReader(run(*command).splitlines())}

    with cluster.connect("n2") as client:
        client.must("DEL", "counter:__rand_int__", "mylist")
        # The default of Redis 7.0. Later versions add XADD, and RiftKV has no streams.
        every = "ping,set,get,incr,lpush,rpush,lpop,rpop,sadd,hset,spop,zadd,zpopmin,lrange,mset"
        assert tests_run("-t", every) >= {
            "PING_INLINE", "SET", "GET", "INCR", "LPOP", "SPOP", "HSET", "ZPOPMIN", "LRANGE_600", "MSET"}
        assert client.must("GET", "counter:__rand_int__") == "320"
    assert tests_run("--dbnum", DB["lww"], "-t", "set,get", "-r", 100) == {"SET", "GET"}


def test_redis_py(cluster: Cluster) -> None:
    client = python_client(cluster, client_name="shop")
    assert client.client_getname() == "shop"
    assert client.set("py:brief", "x", px=100) and client.set("py:text", "grüß", ex=1000)
    assert client.get("py:text") == "grüß" and 900 < client.ttl("py:text") <= 1000
    plain = client.pipeline(transaction=False)
    for _ in range(500):
        plain.incr("py:sum")
    assert plain.execute() == list(range(1, 501))
    assert client.pipeline().decr("py:sum").hset("py:hash", "a", 1).hgetall("py:hash").execute() == [499, 1, {"a": "1"}]
    wait_until("the key has expired", lambda: client.get("py:brief") is None)
    assert sorted(client.scan_iter("py:*", count=2)) == ["py:hash", "py:sum", "py:text"]


def test_redis_py_chooses_the_keyspace(cluster: Cluster) -> None:
    python_client(cluster, db=DB["lww"]).set("chosen", "ap")
    assert redis.from_url(f"redis://lww:any@127.0.0.1:{cluster.ports['n1']}").get("chosen") == b"ap"
    assert python_client(cluster).get("chosen") is None
    with pytest.raises(redis.RedisError, match="there is no keyspace 'nobody'"):
        python_client(cluster, username="nobody", password="any").ping()
    with pytest.raises(redis.RedisError, match="--redis-db 9"):
        python_client(cluster, db=9).ping()


def test_redis_py_pipeline_on_ap_is_refused_whole(cluster: Cluster) -> None:
    client = python_client(cluster, db=DB["lww"])
    with pytest.raises(redis.ResponseError, match="UNSUPPORTED MULTI"):
        client.pipeline().set("whole:a", 1).set("whole:b", 1).execute()
    assert client.exists("whole:a", "whole:b") == 0


def test_redis_py_watch_sees_a_write_at_another_node(cluster: Cluster) -> None:
    other = python_client(cluster, "n2")
    with python_client(cluster).pipeline() as pipeline:
        pipeline.watch("watched")
        other.set("watched", "theirs")
        pipeline.multi()
        with pytest.raises(redis.WatchError):
            pipeline.set("watched", "ours").execute()
    assert other.get("watched") == "theirs"


def test_redis_py_lock(cluster: Cluster) -> None:
    client = python_client(cluster)
    ours, theirs = client.lock("lock", timeout=1000), python_client(cluster, "n2").lock("lock", timeout=0.2)
    assert ours.acquire() and ours.owned() and not theirs.acquire(blocking=False)
    assert ours.extend(1000) and 1900 < client.ttl("lock") <= 2000
    assert ours.reacquire() and 900 < client.ttl("lock") <= 1000
    ours.release()
    assert theirs.acquire(blocking=False)
    assert ours.acquire(blocking_timeout=PATIENCE)  # when theirs has expired
    with pytest.raises(redis.exceptions.LockNotOwnedError):
        theirs.release()
    assert ours.owned()


def test_redis_py_hears_and_pops_what_another_node_sends(cluster: Cluster) -> None:
    sender, receiver = python_client(cluster), python_client(cluster, "n3")
    with receiver.pubsub() as subscriber:
        subscriber.psubscribe("py.*")
        assert subscriber.get_message(timeout=PATIENCE)["type"] == "psubscribe"
        for number in range(50):
            sender.publish("py.news", number)
        assert [subscriber.get_message(timeout=PATIENCE)["data"] for _ in range(50)] == [str(number) for number in range(50)]
    with cluster.connect("n3") as waiting:
        waiting.send([("BLPOP", "jobs", 0)])
        assert receiver.blpop("jobs", 0.1) is None
        sender.rpush("jobs", "mail")
        assert waiting.read().plain() == ["jobs", "mail"]


@pytest.mark.parametrize("package", NPM_CLIENTS)
def test_npm_client(cluster: Cluster, package: str) -> None:
    assert (HERE / "node_modules").exists(), "run scripts/setup --test"
    printed = run("node", HERE / "clients.js", package, "tour", cluster.ports["n1"], cluster.ports["n2"])
    assert f"resp={NPM_CLIENTS[package]}" in printed


class Counter:
    """A client that increments a key of its own. `incr` returns the sum, or the text of an error."""

    def __init__(self, name: str, incr: Callable[[str], object]) -> None:
        self.key = f"count:{name}"
        self.replies: list[str] = []
        self._incr = incr

    def step(self) -> bool:
        self.replies.append(str(self._incr(self.key)))
        return self.replies[-1].isdigit()

    def run_until(self, end: threading.Event) -> None:
        while not end.is_set():
            self.step()


@pytest.fixture(scope="module")
def counters(cluster: Cluster) -> Iterator[list[Counter]]:
    """One of each client, all connected to n2."""
    def by_lines(process: subprocess.Popen[bytes]) -> Callable[[str], str]:
        def incr(key: str) -> str:
            assert process.stdin
            process.stdin.write(f"incr {key}\n".encode())
            return next_line(process)
        return incr

    commands: dict[str, list[object]] = {name: ["node", HERE / "clients.js", name, "count"] for name in NPM_CLIENTS}
    commands["cli"] = ["redis-cli", "-p"]
    with contextlib.ExitStack() as stack:
        each = [Counter(name, by_lines(stack.enter_context(started(*command, cluster.ports["n2"]))))
                for name, command in commands.items()]
        yield [*each, Counter("py", python_client(cluster, "n2").incr)]


def test_no_client_notices_that_the_leader_is_killed(cluster: Cluster, counters: list[Counter]) -> None:
    def await_progress() -> None:
        def sums() -> list[int]:
            return [len(each.replies) for each in counters] + [int(observer.must("GET", "count:benchmark") or 0)]
        with cluster.connect("n3") as observer:
            before = sums()
            wait_until("all clients are served", lambda: benchmark.poll() is not None or any(task.done() for task in tasks)
                       or all(now > old + 20 for now, old in zip(sums(), before)))

    cluster.lead("cp", "n1")
    end = threading.Event()
    # redis-benchmark exits at its first error.
    with started("redis-benchmark", "-p", cluster.ports["n2"], "-c", 4, "-n", 10**7, "--csv", "incr", "count:benchmark") \
            as benchmark, ThreadPoolExecutor(len(counters)) as pool:
        tasks = [pool.submit(each.run_until, end) for each in counters]
        try:
            await_progress()
            cluster.rift("cluster kill n1")
            await_progress()
            assert benchmark.poll() is None
        finally:
            end.set()
            cluster.mend("cluster restart n1")
    with cluster.connect("n1") as client:
        for task, each in zip(tasks, counters):
            task.result()
            assert each.replies == [str(number + 1) for number in range(len(each.replies))], each.key
            assert client.must("GET", each.key) == each.replies[-1]


def test_clients_reconnect_when_their_own_node_is_back(cluster: Cluster, counters: list[Counter]) -> None:
    assert all(each.step() for each in counters)
    before = [int(each.replies[-1]) for each in counters]
    cluster.rift("cluster kill n2")
    cluster.mend("cluster restart n2")
    for each, old in zip(counters, before):
        wait_until(f"{each.key} goes on", each.step)
        assert int(each.replies[-1]) == old + 1, each.key
