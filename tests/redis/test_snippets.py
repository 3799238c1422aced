"""Ten everyday uses of Redis, written for redis-py with no thought of RiftKV."""
from __future__ import annotations

import json
import time
from typing import Any, Callable

import pytest
import redis

from conftest import DB, Cluster


def session(r: Any) -> None:
    r.setex("session:7f3a", 3600, json.dumps({"user": "ada"}))
    assert json.loads(r.get("session:7f3a")) == {"user": "ada"}
    assert 3000 < r.ttl("session:7f3a") <= 3600
    r.delete("session:7f3a")
    assert r.get("session:7f3a") is None


def cache(r: Any) -> None:
    rendered = []
    for _ in range(3):
        if r.get("page:/home") is None:
            rendered.append("<h1>Home</h1>")
            r.set("page:/home", rendered[-1], ex=300)
    assert rendered == [r.get("page:/home")]


def rate_limit(r: Any) -> None:
    def is_allowed() -> bool:
        calls = r.incr("rate:ada")
        if calls == 1:
            r.expire("rate:ada", 600)
        return bool(calls <= 3)
    assert [is_allowed() for _ in range(5)] == [True, True, True, False, False]
    assert r.ttl("rate:ada") > 0


def leaderboard(r: Any) -> None:
    r.zadd("board", {"ada": 30, "bob": 50, "cy": 10})
    r.zincrby("board", 25.5, "ada")
    assert r.zrevrange("board", 0, 1, withscores=True) == [("ada", 55.5), ("bob", 50)]
    assert r.zrevrank("board", "cy") == 2


def cart(r: Any) -> None:
    r.hset("cart:ada", mapping={"tea": 1, "milk": 2})
    r.hincrby("cart:ada", "tea", 2)
    r.hdel("cart:ada", "milk")
    assert r.hgetall("cart:ada") == {"tea": "3"}


def queue(r: Any) -> None:
    r.lpush("mails", "first", "second")
    assert [r.brpop("mails", timeout=1)[1] for _ in range(2)] == ["first", "second"]
    assert r.llen("mails") == 0


def lock(r: Any) -> None:
    with r.lock("invoice:7", timeout=600):
        assert not r.set("invoice:7", "other", nx=True, px=1000)
    assert not r.exists("invoice:7")


def unique_visitors(r: Any) -> None:
    for visitor in ("ada", "bob", "ada"):
        r.sadd("visitors:monday", visitor)
    assert r.scard("visitors:monday") == 2 and r.sismember("visitors:monday", "bob")


def last_seen(r: Any) -> None:
    now = int(time.time())
    r.set("seen:ada", now - 60)
    r.set("seen:ada", now)
    assert r.mget("seen:ada", "seen:bob") == [str(now), None]


def counter(r: Any) -> None:
    r.incr("views")
    r.incrby("views", 10)
    r.decr("views")
    assert r.get("views") == "10"


#: The command that lww, counter and set refuse. None: the snippet runs.
REFUSED: dict[Callable[[Any], None], tuple[str | None, ...]] = {
    session: (None, "SETEX", "SETEX"),
    cache: (None, "SET", "SET"),
    rate_limit: ("INCRBY", "EXPIRE", "INCRBY"),
    leaderboard: ("ZADD", "ZADD", "ZADD"),
    cart: ("HSET", "HSET", "HSET"),
    queue: ("LPUSH", "LPUSH", "LPUSH"),
    lock: ("SET", "SET", "SET"),
    unique_visitors: ("SADD", "SADD", None),
    last_seen: (None, "SET", "SET"),
    counter: ("INCRBY", None, "INCRBY"),
}


@pytest.mark.parametrize("keyspace", DB)
@pytest.mark.parametrize("snippet", REFUSED)
def test_it_runs_or_is_refused_by_name(cluster: Cluster, snippet: Callable[[Any], None], keyspace: str) -> None:
    refused = dict(zip(("lww", "counter", "set"), REFUSED[snippet])).get(keyspace)
    with redis.Redis("127.0.0.1", cluster.ports["n2"], DB[keyspace], decode_responses=True) as client:
        if refused is None:
            snippet(client)
            return
        with pytest.raises(redis.ResponseError, match=f"^UNSUPPORTED {refused} .* {keyspace}.* use a cp keyspace"):
            snippet(client)
