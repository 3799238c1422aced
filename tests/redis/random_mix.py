"""Random commands on a few keys, so that types collide, and collections grow pages and run empty."""
from __future__ import annotations

import hashlib
import random
import re

from differential import Step

# A capital letter stands for a word of WORDS, and a part in brackets is there half of the time. A
# part in braces is repeated. Each group has keys of its own, and sometimes takes one of another group.
SHAPES = {
    "string": "get K|set K V|set K V [nx] [get] [ex T]|set K V [xx] [keepttl]|setex K T V|setnx K V|getset K V|getdel K|"
              "getex K [persist]|getex K ex T|append K V|strlen K|getrange K I I|mget K K|mset K V [K V]|msetnx K V K V|"
              "setrange K N V",
    "number": "incr K|decr K|incrby K I|decrby K I|incrbyfloat K F|get K|mget K K",
    "hash": "hset K {M V}|hsetnx K M V|hget K M|hmget K M M|hdel K {M}|hexists K M|hlen K|hstrlen K M|hgetall K|"
            "hkeys K|hvals K|hincrby K M I|hincrbyfloat K M F|hscan K 0 count 1000 [match P]|hrandfield K 9999",
    "set": "sadd K {M}|sadd K M|srem K {M}|scard K|sismember K M|smismember K M M|smembers K|smove K K M|"
           "sunion K K|sinter K K [K]|sdiff K K|sscan K 0 count 1000 [match P]|srandmember K 9999|sunionstore K K K|"
           "sinterstore K K K|sdiffstore K K K|sintercard C K K [limit I]",
    "list": "lpush K {M}|rpush K {M}|lpop K [I]|rpop K [I]|llen K|lrange K I I|lrange K 0 -1|lindex K I|lset K I M|"
            "ltrim K I I|lrem K I M|lmove K K E E|rpoplpush K K|lpushx K M|rpushx K {M}|linsert K A M M|"
            "lpos K M [rank R] [count I] [maxlen I]|lmpop C K K E [count I]",
    "zset": "zadd K {S M}|zadd K {N M}|zadd K [O] [O] [ch] S M|zadd K [O] incr S M|zincrby K S M|zrem K {M}|zcard K|zscore K M|"
            "zmscore K M M|zcount K B B|zrank K M|zrevrank K M|zrange K I I [rev] [withscores]|zrevrange K I I [withscores]|"
            "zrange K B B byscore [rev] [limit I I]|zrangebyscore K B B [withscores] [limit I I]|zrevrangebyscore K B B|"
            "zremrangebyscore K B B|zremrangebyrank K I I|zpopmin K [I]|zpopmax K [I]|zscan K 0 count 1000 [match P]|"
            "zmpop C K K G [count I]|zrangestore K K I I [rev]|zrandmember K 9999|zdiff C K K [withscores]|zdiffstore K C K K|"
            "zunion C K K [weights F F] [aggregate G] [withscores]|zinter C K K [weights F F] [aggregate G] [withscores]|"
            "zunionstore K C K K [weights F F]|zinterstore K C K K [aggregate G]|zintercard C K K [limit I]",
    "lex": "zadd @equal {0 M}|zrangebylex @equal L L [limit I I]|zrevrangebylex @equal L L|zlexcount @equal L L|"
           "zremrangebylex @equal L L|zrange @equal L L bylex [rev] [limit I I]",
    "stream": "xadd K Y {M V}|xadd K Y M V|xadd K [nomkstream] [maxlen I] Y M V|xadd K X M V|xlen K|xdel K X [X]|"
              "xrange K Z Z [count I]|xrevrange K Z Z [count I]|xtrim K maxlen [=] I|xtrim K minid X|"
              "xread [count I] streams K K X X",
}
FOR_ANY_KEY = ("del K [K]|exists K K|type K|ttl K|pttl K|expire K T [O]|expire K -1|persist K|rename K K|renamenx K K|"
               "copy K K [replace]|touch K|publish nobody V")
#: These would wait outside a MULTI.
BLOCKING = {"list": "blpop K K 0|brpop K 0|blmove K K E E 0|blmpop 0 C K K E|blpop K -1",
            "zset": "bzpopmin K K 0|bzpopmax K 0|bzmpop 0 C K K G [count I]"}
WORDS = {
    "V": ["", "a", "hello", "7", "-3", "2.5", "007", "\xffRIFTh", "\xffRIFTH (Redis hash)", "\0\r\n", str(2**63 - 1), "v" * 700],
    "M": ["a", "b", "c", "ab", ""],
    "I": [*map(str, [*range(-5, 6), 0, 1, -1, 40, -40, 100, -100, 2**31, 2**63 - 1, 1 - 2**63, 2**63]), "x"],
    "N": [*map(str, range(-1, 30))],
    "R": ["1", "2", "-1", "-3", "x"],
    "C": ["2"] * 9 + ["1", "0", "-1", "99", "x"],
    "F": ["0.5", "-1.25", "3", "1e2", "0", "x"],
    "S": ["0", "1", "1", "2", "-1.5", "0.1", "1e20", "1e-300", "1.7e308", "inf", "-inf", "nan"],
    "B": ["-inf", "-inf", "+inf", "+inf", "0", "1", "(1", "2", "(2", "(20", "(inf", "x"],
    "L": ["-", "-", "+", "+", "[a", "(a", "[2", "(5", "[", "(c", "x"],
    "O": ["nx", "xx", "gt", "lt"],
    "E": ["left", "right"],
    "A": ["before", "after"],
    "G": ["min", "max"],
    "P": ["*", "a*", "?", "[ab]", "[^a]*"],
    "X": ["0", "1", "1-1", "2-0", "3-1", "5", "x", "1-x", str(2**64)],
    "Z": ["-", "-", "+", "+", "1", "(1", "2-1", "(3-0", "7", "(0-0", "x"],
}
CALL = "return redis.pcall(unpack(ARGV))"
#: Each gets a text and a pattern.
LIBRARY_CALLS = [
    "string.find(a, b)", "string.find(a, b, -3)", "string.match(a, b, 2)", "string.gsub(a, b, '<%1%%%0>')",
    "string.gsub(a, b, {a = 1}, 2)", "string.gsub(a, b, string.upper)",
    "(function() local t = {} for x, y in a:gmatch(b) do t[#t + 1] = {x, y} end return t end)()",
    "cjson.encode({a, {[b] = #a / 7}, true, cjson.null, {}})", "cjson.decode(cjson.encode({a, {b, -#a}}))",
    "cmsgpack.pack({a:rep(#b), {[b] = #a / 8}, (-9)^#a, #b / 7}, false)", "cmsgpack.unpack(cmsgpack.pack({a, {#b}}, b))",
    "bit.tohex(bit.rol(bit.bxor(7^#a, -#b), #b), #a - 6), bit.arshift(-5^#a, #b), bit.bswap(bit.bnot(9^#a))", "redis.sha1hex(a)",
]
PATTERN_PARTS = "a b* .- . %d+ %A? [a-c]+ [^%s1] []/-] (%w+) (.) () (a*(.)) %b() %f[%w] %p %( (.)%1 $ ^".split()
#: No signed integer above eight bytes: Redis takes its sign from the wrong byte.
STRUCT_FIELDS = [*"bBhHiIlLTfdxcs<>! ?", *"i0 i1 i3 I5 i7 i8 I9 I16 i33 c0 c3 !2 !4 !16 !3".split()]
STRUCT_NUMBERS = [*map(str, [0, 1, 2, -1, 127, 128, -129, 65536, 2**31, 2**53, 2**63, -2**63, 0.1, -2.5]), "x"]
STRUCT_CALLS = """
local function shown(ok, ...)
  local values = {...}
  for i, value in ipairs(values) do
    if type(value) == 'number' then values[i] = value ~= value and 'nan' or ('%.17g'):format(value) end
  end
  return ok and values
end
local format = ARGV[1]
local packed = shown(pcall(struct.pack, format, unpack(ARGV, 4)))
return {packed, packed and shown(pcall(struct.unpack, format, packed[1])), shown(pcall(struct.size, format)),
        shown(pcall(struct.unpack, format, ARGV[2], ARGV[3]))}"""


class Mix:
    def __init__(self, seed: int, count: int) -> None:
        self.rng = random.Random(seed)
        self.is_large = seed % 4 >= 2
        self.groups = self.rng.sample(list(SHAPES), 2 if self.is_large else len(SHAPES))
        # Far apart and all different, so that GT and LT do not depend on when a command runs.
        self.lifetimes = self.rng.sample(range(1000, 3_000_000_000, 1000), 2 * count)
        self.stream_ids = 0

    def fill(self, word: str, group: str) -> str:
        rng = self.rng
        if word == "K":
            return f"@{group if rng.random() < 0.95 else rng.choice(self.groups)}{rng.randrange(2)}"
        if word == "M" and self.is_large and rng.random() < 0.9:
            number = rng.randrange(300)
            return str(number).ljust(1500 if number % 30 == 0 else number, "m")
        if word == "Y":
            self.stream_ids += 1
            return f"{self.stream_ids // 3}-*"
        return str(self.lifetimes.pop()) if word == "T" else rng.choice(WORDS.get(word, [word]))

    def command(self, may_block: bool = False) -> Step:
        rng = self.rng
        group = rng.choice(self.groups)
        shapes = BLOCKING[group] if may_block and group in BLOCKING else SHAPES[group] if rng.random() < 0.9 else FOR_ANY_KEY
        shape = re.sub(r"\[(.*?)\]", lambda part: rng.choice(["", part[1]]), rng.choice(shapes.split("|")))
        shape = re.sub(r"\{(.*?)\}", lambda part: f"{part[1]} " * rng.randint(1, 90 if self.is_large else 3), shape)
        return Step([self.fill(word, group) for word in shape.split()])

    def library_call(self) -> Step:
        text = "".join(self.rng.choices('aabc12 ()/"\n', k=self.rng.randrange(12)))
        pattern = "".join(self.rng.choices(PATTERN_PARTS, k=self.rng.randrange(4)))
        return Step(["eval", f"local a, b = unpack(ARGV) return {{{self.rng.choice(LIBRARY_CALLS)}}}", "0", text, pattern])

    def steps(self, is_cp: bool) -> list[Step]:
        dice = self.rng.random() if is_cp else 1
        if dice < 0.03:
            queued = [self.command(self.rng.random() < 0.3) for _ in range(self.rng.randrange(8))]
            return [Step(["multi"]), *queued, Step(["exec"], inner=tuple(step.name for step in queued))]
        if dice < 0.08:
            inner = self.command()
            return [Step(["eval", CALL, "0", *inner.words], inner=(inner.name,))]
        return [self.library_call() if dice < 0.12 else self.command()]


def struct_step(rng: random.Random) -> Step:
    """Packs and unpacks by a random format, which may be malformed. STRUCT_CALLS must be loaded."""
    fields = rng.choices(STRUCT_FIELDS, k=rng.randrange(7))
    values = [rng.choice(WORDS["V"] if field[0] in "cs" else STRUCT_NUMBERS) for field in fields if field[0] not in "<>! x"]
    record = "".join(rng.choices("\0\0\1\2a\x7f\x80\xff", k=rng.randrange(60)))
    return Step(["evalsha", hashlib.sha1(STRUCT_CALLS.encode()).hexdigest(), "0",
                 "".join(fields), record, str(rng.randrange(6)), *values])


def random_steps(seed: int, count: int, is_cp: bool) -> list[Step]:
    mix = Mix(seed, count)
    steps: list[Step] = []
    while len(steps) < count:
        steps += mix.steps(is_cp)
    return steps
