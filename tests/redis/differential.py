"""Runs the same commands on RiftKV and on Redis, and compares the replies."""
from __future__ import annotations

import re
import shlex
import threading
from dataclasses import dataclass, field
from typing import Any, Callable, Iterator, NamedTuple

from resp import PATIENCE, Connection, Reply


class Step(NamedTuple):
    words: list[str]
    difference: str = ""  # a key of DIFFERENCES
    inner: tuple[str, ...] = ()  # the commands whose replies an EXEC or EVAL passes on

    @property
    def name(self) -> str:
        return self.words[0].upper()

    @property
    def replies(self) -> int:
        return max(1, len(self.words) - 1) if self.name.endswith("SUBSCRIBE") else 1


#: The intended differences that a case can name, and what must hold of our reply and theirs.
DIFFERENCES: dict[str, Callable[[Reply, Reply], bool]] = {
    # The reply describes the server or the connection. Plain text is never a verbatim string.
    "server": lambda ours, theirs: not ours.is_error() and ours.kind == theirs.kind.replace("=", "$"),
    # The error has the same code, but may have other words.
    "wording": lambda ours, theirs: theirs.is_error() and ours.is_error(theirs.value.split()[0]),
    # A page of SCAN may end at another key.
    "pages": lambda ours, theirs: set(ours.plain()[1]) <= set(theirs.plain()[1]),
    # Redis can do it, and RiftKV cannot. Redis does not get the command.
    "lacking": lambda ours, theirs: ours.is_error("ERR"),
    # Redis lacks it.
    "added": lambda ours, theirs: theirs.is_error() and ours != theirs,
    # Redis 7.0 lacks it, and later versions have it.
    "later": lambda ours, theirs: not ours.is_error() and (theirs.is_error() or ours == theirs),
}
# Three more hold everywhere: the order of unordered elements, the spelling of scores, and the moment
# at which a time to live is read.
#: Replies in no particular order, with the number of elements that make up one entry.
UNORDERED = {"SMEMBERS": 1, "SUNION": 1, "SINTER": 1, "SDIFF": 1, "SPOP": 1, "SRANDMEMBER": 1, "SSCAN": 1, "KEYS": 1,
             "SCAN": 1, "HKEYS": 1, "HVALS": 1, "HGETALL": 2, "HSCAN": 2, "CONFIG": 2, "ZSCAN": 2, "HRANDFIELD": 1,
             "ZRANDMEMBER": 1}
TICKS_PER_SECOND = {"TTL": 1, "PTTL": 1000}


def read_cases(text: str) -> Iterator[list[Step]]:
    """The format is described in cases.txt."""
    def to_step(line: str) -> Step:
        command, _, difference = line.partition(" ~")
        words = [re.sub(r"\\x(..)", lambda code: chr(int(code[1], 16)), word) for word in shlex.split(command)]
        return Step(words, difference.strip())

    for paragraph in re.sub(r"(?m)^#.*\n", "", text).split("\n\n"):
        if paragraph.strip():
            yield [to_step(line) for line in re.split(r"\n| \| ", paragraph.strip())]


def normal(name: str, reply: Reply) -> Any:
    """Without the order that Redis does not promise, and without the spelling of scores."""
    if name.startswith(("Z", "BZ")) and reply.kind in "$," and re.fullmatch(r"-?[\d.]+(e[-+]\d+)?", reply.value or ""):
        return reply.kind, float(reply.value) + 0.0
    if not isinstance(reply.value, list):
        return reply
    elements = [normal(name, each) for each in reply.value]
    if name in UNORDERED and all(each.kind == "$" for each in reply.value):
        size = UNORDERED[name]
        elements = sorted((elements[i:i + size] for i in range(0, len(elements), size)), key=repr)
    return reply.kind, elements


def are_equal(name: str, ours: Reply, theirs: Reply, inner: tuple[str, ...] = ()) -> bool:
    if inner and name == "EVAL":
        return are_equal(inner[0], ours, theirs)
    if inner and ours.kind == theirs.kind == "*":
        return len(ours.value) == len(theirs.value) and all(map(are_equal, inner, ours.value, theirs.value))
    if ours.is_error("ERR") and theirs.is_error("ERR") and "would overflow" in theirs.value:  # ap counters have other words
        return "would overflow" in ours.value
    if name in TICKS_PER_SECOND and ours.kind == theirs.kind == ":" and min(ours.value, theirs.value) > 0:
        return bool(abs(ours.value - theirs.value) < PATIENCE * TICKS_PER_SECOND[name])
    return bool(normal(name, ours) == normal(name, theirs))


@dataclass
class Findings:
    """Of one keyspace. A command that ends in the same error on both sides is in neither set."""

    worked: set[str] = field(default_factory=set)
    refused: set[str] = field(default_factory=set)
    mismatches: list[str] = field(default_factory=list)

    def verdict(self, name: str) -> str:
        assert name in self.worked | self.refused, f"cases.txt has no case in which {name} works or is refused"
        return "no" if name not in self.worked else "partly" if name in self.refused else "yes"


def exchange(connection: Connection, steps: list[Step]) -> list[Reply]:
    """Sends all steps in one pipeline. Several replies to one step become one."""
    # RiftKV stops reading while many replies are unread.
    commands = [step.words for step in steps]
    threading.Thread(target=connection.send, args=[commands]).start() if len(steps) > 1 else connection.send(commands)
    found = []
    for step in steps:
        first = connection.read()
        rest = [connection.read() for _ in range(0 if first.is_error() else step.replies - 1)]
        found.append(Reply("*", [first, *rest]) if rest else first)
    return found


def compare(steps: list[Step], rift: Connection, redis: Connection, findings: Findings) -> None:
    """Redis gets an unknown command in place of one that RiftKV has refused.

    So both hold the same data unless a refusal has changed something, and a MULTI fails on both.
    """
    ours = exchange(rift, steps)
    is_left_out = [reply.is_error("UNSUPPORTED") or step.difference == "lacking" for step, reply in zip(steps, ours)]
    # One at a time: since 7.2, Redis drops the reply to a failed AUTH behind other commands.
    theirs = [exchange(redis, [Step(["left-out"]) if left_out else step])[0] for step, left_out in zip(steps, is_left_out)]
    for step, our, their in zip(steps, ours, theirs):
        if our.is_error("UNSUPPORTED"):
            named = our.value.split()[1]
            is_right = named in (step.name, "MULTI")
            findings.refused |= {"MULTI", "EXEC", "DISCARD"} if named == "MULTI" else {step.name}
        else:
            is_right = (DIFFERENCES[step.difference](our, their) if step.difference
                        else are_equal(step.name, our, their, step.inner))
            if not our.is_error() and our != Reply("+", "QUEUED"):
                findings.worked.add(step.name)
        if not is_right:
            findings.mismatches.append(f"{shlex.join(step.words):.300}: RiftKV {our!r:.300}, Redis {their!r:.300}")
    # On ap, MULTI itself is accepted, but no command within it.
    findings.worked -= findings.refused & {"MULTI", "EXEC", "DISCARD"}
