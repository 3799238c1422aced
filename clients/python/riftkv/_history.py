"""Records what a program asks and is answered, in the file that RIFT_HISTORY names.

The lines are those of the C++ SDK (docs/reference/history.md). An operation is written before it is
sent, so that the program may end at any moment.
"""
from __future__ import annotations

import contextlib
import errno
import functools
import hashlib
import itertools
import json
import os
import secrets
import sys
import weakref
from pathlib import Path
from typing import Any

from riftkv._clock import monotonic_ns
from riftkv._errors import NotDone
from riftkv._nodes import Nodes, refusal
from riftkv._values import to_level
from riftkv.v1 import kv_pb2 as kv

VALUE_BYTES_MAX = 1024
IDLE_FILES_MAX = 4  # a test suite has a history for each test
LEVELS = ["default", "one", "majority", "all", "any", "local_majority", "each_majority"]
KINDS = {"get": "read", "put": "write", "delete": "delete", "increment": "incr", "lock": "lock", "unlock": "unlock"}
OTHERS = {"scan": "scan", "delete_range": "delete of a range", "add": "add to a set", "remove": "remove from a set"}
MAY_HAVE_EFFECT = {"timeout", "leadership_lost", "level_missed", "disconnected", "corruption", "io", "dedup_expired"}

Line = dict[str, Any]


def _text(data: bytes) -> str | None:
    try:
        return data.decode()
    except UnicodeDecodeError:
        return None


def _key(key: bytes) -> str:
    text = _text(key)
    return "hex:" + key.hex() if text is None or text.startswith("hex:") else text


def _value(value: bytes) -> str:
    text = _text(value) if len(value) <= VALUE_BYTES_MAX else None
    return text if text is not None else "hash:" + hashlib.blake2b(value, digest_size=8).hexdigest()


def _found(reply: kv.Reply) -> str | None:
    """Of a set or of siblings: all their words, each once, separated by spaces."""
    words = dict.fromkeys(word for value in reply.collection.values for word in value.split(b" ") if word)
    return _value(b" ".join(words) if reply.collection.values else reply.value) if reply.found else None


def _asked(step: kv.Operation | kv.Step) -> Line:
    """The fields of an invocation that depend on the verb."""
    verb = step.WhichOneof("verb") or ""
    message = getattr(step, verb)
    line: Line = {"f": KINDS.get(verb, "other"), "value": [_key(step.key), OTHERS.get(verb)]}
    if verb in ("put", "compare_and_set"):
        # Only the condition `absent` tells which value was replaced.
        is_cas = verb == "compare_and_set" and message.condition.HasField("absent")
        line["f"], line["value"][1] = ("cas", [None, _value(message.value)]) if is_cas else ("write", _value(message.value))
    elif verb in ("lock", "unlock"):
        line["value"][1] = _value(message.holder)
    elif verb == "increment":
        line["value"][1] = message.delta
    elif verb == "delete_range":
        # Binary keys are recorded in another order, so any key of the keyspace may be deleted.
        is_ordered = all(_key(bound) == _text(bound) for bound in (step.key, message.end))
        if is_ordered:
            line["base"] = _key(message.end)
        else:
            line["value"][0] = ""
    if getattr(message, "ttl_ms", 0):
        line["ttl"] = message.ttl_ms * 1_000_000
    return line


def _steps(operation: kv.Operation) -> list[kv.Operation | kv.Step]:
    """A transaction and a read of several keys are one record for each step."""
    if operation.HasField("txn"):
        return [*operation.txn.then_steps, *operation.txn.else_steps]
    if operation.HasField("multi_get"):
        return [kv.Step(key=key, get=kv.GetOperation()) for key in operation.multi_get.keys]
    return [operation]


def _reply_to_step(operation: kv.Operation, index: int, reply: kv.Reply) -> kv.Reply:
    # An earlier call with this id is recorded by itself.
    if operation.request_id and reply.receipt.duplicate:
        return refusal("timeout", "repeated", kv.OUTCOME_UNKNOWN)
    if reply.outcome != kv.OUTCOME_DONE or operation.WhichOneof("verb") not in ("txn", "multi_get"):
        return reply
    if operation.HasField("txn"):
        then_steps = len(operation.txn.then_steps)
        if (index < then_steps) != reply.results.succeeded:
            return refusal("condition_failed", "")
        index -= 0 if reply.results.succeeded else then_steps
    if index >= len(reply.results.items):  # a repeated answer may lack them
        return refusal("timeout", "", kv.OUTCOME_UNKNOWN)
    item = reply.results.items[index]
    return kv.Reply(code="ok", outcome=kv.OUTCOME_DONE, found=item.found, value=item.value, version=item.version,
                    collection=item.collection, receipt=reply.receipt)


def _version(version: kv.Version) -> str:
    if version.hlc:
        return f"{version.hlc:x}.{version.dot_node}.{version.dot_incarnation:x}.{version.dot_sequence}"
    return str(version.modify_revision or "")


def _completion(asked: Line, reply: kv.Reply) -> Line:
    is_done = reply.outcome == kv.OUTCOME_DONE
    is_refused = reply.outcome == kv.OUTCOME_NOT_DONE and reply.code not in MAY_HAVE_EFFECT
    kind, outcome = ("ok", "done") if is_done else ("fail", "not_done") if is_refused else ("info", "unknown")
    line: Line = {name: asked[name] for name in ("process", "f", "value", "ks", "node", "base") if name in asked}
    line.update(time=monotonic_ns(), type=kind, outcome=outcome, code=reply.code)
    found = _found(reply)
    has_failed = reply.code == "condition_failed"
    version = _version(reply.version) if is_done or has_failed else ""
    revision = reply.version.create_revision if asked["f"] == "lock" else reply.version.modify_revision
    optional = {"error": reply.why, "version": version, "revision": str(revision) if is_done and revision else "",
                "held": LEVELS[to_level(reply.receipt.reached)] if reply.receipt.degraded else ""}
    line.update({name: value for name, value in optional.items() if value})
    if is_done and asked["f"] == "read":
        line["value"] = [asked["value"][0], found]
        if reply.collection.values:
            line["seen"] = str(len(reply.collection.values))
    if (is_done and asked["f"] == "incr") or (has_failed and asked["f"] == "cas" and not reply.receipt.duplicate):
        line["seen"] = found
    if is_done and asked["f"] == "delete" and not version and not reply.found:  # nothing to delete
        line["seen"] = None
    if is_done and "base" in asked:  # tells the checker that the whole range was deleted
        line["seen"] = str(reply.results.deleted)
    return line


class _File:
    """All clients and threads of a process share one. Several processes may append.

    It has no lock, because a signal handler may make a call while its thread is recording one.
    """

    def __init__(self, path: str) -> None:
        try:
            self._fd: int | None = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        except OSError as error:
            raise NotDone("io", f"RIFT_HISTORY: cannot write {path}: {error.strerror}") from None
        # Daemon threads may still record while the program exits.
        setattr(weakref.finalize(self, os.close, self._fd), "atexit", False)
        self._numbers = itertools.count(secrets.randbits(29) << 24)  # no other process uses them
        self.idle: list[int] = []  # numbers of processes without an operation
        with contextlib.suppress(OSError):
            self.note("boot " + Path("/proc/sys/kernel/random/boot_id").read_text().strip())

    def number(self) -> int:
        try:
            return self.idle.pop()
        except IndexError:
            return next(self._numbers)

    def note(self, what: str) -> None:
        self.write([{"time": monotonic_ns(), "process": "nemesis", "type": "info", "f": what, "value": []}])

    def write(self, lines: list[Line]) -> None:
        data = "".join(json.dumps(line, separators=(",", ":")) + "\n" for line in lines).encode()
        try:
            if (fd := self._fd) is not None and os.write(fd, data) != len(data):
                raise OSError(errno.ENOSPC, "the disk is full")
        except OSError as error:
            if error.errno is None:  # a signal handler has raised it
                raise
            self._fd = None
            print(f"riftkv: cannot write to RIFT_HISTORY, so recording has stopped: {error}", file=sys.stderr)


@functools.lru_cache(maxsize=IDLE_FILES_MAX)
def _file(path: str, process: int) -> _File:
    return _File(path)


class History:
    def __init__(self, nodes: Nodes) -> None:
        path = os.environ.get("RIFT_HISTORY")
        self._file = _file(path, os.getpid()) if path else None
        self._node = os.environ.get("RIFT_HISTORY_NODE", f"n{nodes.first_source}") if nodes.is_pinned else "n0"
        self._session = f"c{secrets.randbits(52)}"
        if self._file:
            self._file.note(f"cluster {nodes.map.cluster.high:016x}{nodes.map.cluster.low:016x}")

    def begin(self, operation: kv.Operation) -> list[Line]:
        """Records the call. If this returns any lines, pass them to end()."""
        if not self._file:
            return []
        now = monotonic_ns()
        common: Line = {"time": now, "type": "invoke", "ks": operation.keyspace, "node": self._node, "side": "none",
                        "level": LEVELS[operation.level], "sess": self._session, "seq": 0, "scheduled": now}
        if operation.max_staleness_ms:
            common["level"] = "one"
            if not operation.HasField("scan"):
                common["max_staleness_ms"] = operation.max_staleness_ms
        asked = [{**common, "process": self._file.number(), **_asked(step)} for step in _steps(operation)]
        self._file.write(asked)
        return asked

    def end(self, operation: kv.Operation, asked: list[Line], reply: kv.Reply | None) -> None:
        assert self._file
        last = refusal("timeout", "the call was cancelled", kv.OUTCOME_UNKNOWN) if reply is None else reply
        ended = [_completion(line, _reply_to_step(operation, index, last)) for index, line in enumerate(asked)]
        self._file.write(ended)
        self._file.idle.extend([line["process"] for line in ended if line["type"] != "info"])
