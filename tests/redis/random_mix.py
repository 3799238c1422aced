"""Random commands on a few keys, so that types collide and collections run empty."""
from __future__ import annotations

import random
import re

from differential import Step

# A capital letter stands for a word of WORDS, and a part in brackets is there half of the time.
# Each group has keys of its own, and sometimes takes one of another group.
SHAPES = {
    "string": "get K|set K V|set K V [nx] [get] [ex T]|set K V [xx] [keepttl]|setex K T V|setnx K V|getset K V|getdel K|"
              "getex K [persist]|getex K ex T|append K V|strlen K|getrange K I I|mget K K|mset K V [K V]|msetnx K V K V",
    "number": "incr K|decr K|incrby K I|decrby K I|incrbyfloat K F|get K|mget K K",
    "hash": "hset K M V [M V]|hsetnx K M V|hget K M|hmget K M M|hdel K M [M]|hexists K M|hlen K|hstrlen K M|hgetall K|"
            "hkeys K|hvals K|hincrby K M I|hincrbyfloat K M F|hscan K 0 [match P]",
    "set": "sadd K M [M] [M]|sadd K M|srem K M [M]|scard K|sismember K M|smismember K M M|smembers K|smove K K M|"
           "sunion K K|sinter K K [K]|sdiff K K|sscan K 0 [match P]|srandmember K 9",
    "list": "lpush K M [M]|rpush K M M [M]|lpop K [I]|rpop K [I]|llen K|lrange K I I|lrange K 0 -1|lindex K I|lset K I M|"
            "ltrim K I I|lrem K I M|lmove K K E E|rpoplpush K K",
    "zset": "zadd K S M [S M]|zadd K [O] [O] [ch] S M|zadd K [O] incr S M|zincrby K S M|zrem K M [M]|zcard K|zscore K M|"
            "zmscore K M M|zcount K B B|zrank K M|zrevrank K M|zrange K I I [rev] [withscores]|zrevrange K I I [withscores]|"
            "zrange K B B byscore [rev] [limit I I]|zrangebyscore K B B [withscores] [limit I I]|zrevrangebyscore K B B|"
            "zremrangebyscore K B B|zremrangebyrank K I I|zpopmin K [I]|zpopmax K [I]|zscan K 0 [match P]",
}
FOR_ANY_KEY = "del K [K]|exists K K|type K|ttl K|pttl K|expire K T [O]|expire K -1|persist K|rename K K|renamenx K K"
WORDS = {
    "V": ["", "a", "hello", "7", "-3", "2.5", "007", "\xffRIFTh", "\0\r\n"],
    "M": ["a", "b", "c", "ab", ""],
    "I": [*map(str, range(-5, 6)), "0", "1", "-1", "100", "-100", "x"],
    "F": ["0.5", "-1.25", "3", "1e2", "x"],
    "S": ["0", "1", "1", "2", "-1.5", "0.1", "1e20", "inf", "-inf", "x"],
    "B": ["-inf", "-inf", "+inf", "+inf", "0", "1", "(1", "2", "(2", "x"],
    "O": ["nx", "xx", "gt", "lt"],
    "E": ["left", "right"],
    "P": ["*", "a*", "?", "[ab]", "[^a]*"],
}


def random_steps(seed: int, count: int) -> list[Step]:
    rng = random.Random(seed)
    # Far apart and all different, so that GT and LT do not depend on when a command runs.
    lifetimes = rng.sample(range(1000, 30_000_000, 1000), count)

    def fill(word: str, group: str) -> str:
        if word == "K":
            return f"@{group if rng.random() < 0.9 else rng.choice(list(SHAPES))}{rng.randrange(2)}"
        return str(lifetimes.pop()) if word == "T" else rng.choice(WORDS.get(word, [word]))

    def step() -> Step:
        group = rng.choice(list(SHAPES))
        shape = rng.choice((SHAPES[group] if rng.random() < 0.85 else FOR_ANY_KEY).split("|"))
        chosen = re.sub(r"\[(.*?)\]", lambda part: rng.choice(["", part[1]]), shape)
        return Step([fill(word, group) for word in chosen.split()])

    return [step() for _ in range(count)]
