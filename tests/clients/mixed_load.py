"""Programs for test_programs.py that use more of each protocol than those of the guide."""
from __future__ import annotations

import contextlib
import sys
import time
import uuid
from collections import Counter
from typing import Any, Callable

import grpc
import redis

from riftkv.v1 import kv_pb2 as kv


def by_redis(port: str) -> None:
    def connect(**options: Any) -> Any:
        return redis.Redis("127.0.0.1", int(port), socket_timeout=0.5, **options)

    bank, carts, sets, counters = connect(), connect(username="lww", password="any"), connect(db=2), connect(db=3)
    script = bank.register_script("redis.call('SET', KEYS[1], ARGV[1]) return redis.call('INCR', KEYS[1])")
    steps: list[Callable[[str], object]] = [
        lambda word: bank.pipeline().set("a", word).strlen("a").incr("n").get("a").hset("hash", "f", word).execute(),
        lambda word: bank.pipeline(False).mset({"b": word, b"\xff": word * 99}).mget("a", "b", b"\xff", "hash").execute(),
        lambda word: bank.pipeline(False).set("text", word).append("text", "!").get("text").execute(),
        lambda word: bank.pipeline(False).setnx(word, 1).setnx(word, 2).delete(word).get(word).execute(),
        lambda word: bank.pipeline(False).get("session").set("session", word, px=50).execute(),
        lambda word: script(["scripted"], [word]),  # writes, and then fails
        lambda word: bank.get("scripted"),
        lambda word: carts.pipeline(False).get("a").delete("a").set("a", word).incr("a").execute(),
        lambda word: carts.pipeline().set("a", word).execute(),
        lambda word: sets.pipeline(False).sadd("a", word).smembers("a").sadd("b", word).srem("b", word).execute(),
        lambda word: counters.pipeline(False).incr("a", 2).get("a").execute(),
    ]
    while True:
        for step in steps:
            with contextlib.suppress(redis.RedisError):
                step(uuid.uuid4().hex)
            time.sleep(0.01)


def by_pipe(address: str) -> None:
    channel = grpc.insecure_channel(address)
    watch = channel.unary_stream("/riftkv.v1.KvService/Watch", kv.ExecuteRequest.SerializeToString, kv.ExecuteResponse.FromString)
    pipe = channel.stream_stream("/riftkv.v1.KvService/Pipe", kv.PipeRequest.SerializeToString, kv.PipeResponse.FromString)
    events = watch(kv.ExecuteRequest(operation={"keyspace": "bank", "key": b"n", "watch": {}}))
    assert next(events).reply.more
    order = kv.Operation(keyspace="bank", key=b"n", increment={"delta": 1}, budget_ms=1000)
    counts: Counter[str] = Counter()
    end = time.monotonic() + 6
    while time.monotonic() < end:
        call = pipe(kv.PipeRequest(ids=[n, n + 1], operations=[order, order]) for n in (1, 3))
        assert "rift-pipe-accepted" in dict(call.initial_metadata())
        for batch in call:
            counts.update(kv.Outcome.Name(reply.outcome).removeprefix("OUTCOME_").lower() for reply in batch.replies)
        time.sleep(0.05)
    print(dict(counts))
    time.sleep(1000)  # the run must end although the watch is open


if __name__ == "__main__":
    by_redis(sys.argv[2]) if sys.argv[1] == "redis" else by_pipe(sys.argv[2])
