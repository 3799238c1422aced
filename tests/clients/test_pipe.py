"""The Python SDK's stream of batches: step by step against a model, and then over gRPC with scripted nodes."""
from __future__ import annotations

import asyncio
import itertools
import queue
import random
import threading
import time
from typing import Any, Awaitable, Iterator

import grpc
import pytest

from clusters import PATIENCE, eventually
from riftkv import Failure, NotDone, Retry, _caller, _load, _pipe, _sender, aio
from riftkv._copy import Copy
from riftkv._nodes import refusal
from riftkv.v1 import kv_pb2 as kv
from scripted_nodes import Closing, ScriptedNodes, stay_silent

Status = grpc.StatusCode
BATCH, BATCH_BYTES, OPEN_BYTES = 3, 500, 3000
STEPS = 24


@pytest.fixture(autouse=True)
def thresholds(monkeypatch: pytest.MonkeyPatch) -> None:
    """A few requests cross the sizes, and no time runs out on a busy machine."""
    for name, value in dict(BATCH_OPERATIONS_MAX=BATCH, BATCH_BYTES_MAX=BATCH_BYTES, OPEN_BYTES_MAX=OPEN_BYTES,
                            EARLY_BATCH_MIN=2, OPEN_PATIENCE=5, IDLE_FOR=PATIENCE).items():
        monkeypatch.setattr(_pipe, name, value)
    for name, value in dict(BURST=1, BURST_TIME=PATIENCE, BULKY_FOR=PATIENCE, REOPEN_AFTER=PATIENCE).items():
        monkeypatch.setattr(_sender, name, value)
    monkeypatch.setattr(_caller, "ATTEMPT_TIMEOUT", PATIENCE)


class SteppedCall(grpc.RpcError):
    """A channel, its call and that call's error. The test takes each batch, and gives each response."""

    def __init__(self) -> None:
        self.status = Status.OK
        self._incoming: queue.SimpleQueue[Any] = queue.SimpleQueue()
        self._handled = threading.Semaphore(0)

    def stream_stream(self, method: str) -> SteppedCall:
        return self

    def __call__(self, batches: Iterator[bytes], metadata: object) -> SteppedCall:
        self.batches = batches
        return self

    def initial_metadata(self) -> Any:
        return self._incoming.get()

    def __iter__(self) -> Iterator[bytes]:
        self._handled.release()
        while (response := self._incoming.get()) is not None:
            yield response.SerializeToString()
            self._handled.release()
        if self.status != Status.OK:
            raise self

    def give(self, what: object) -> None:
        self._incoming.put(what)
        assert self._handled.acquire(timeout=PATIENCE)

    def add_callback(self, callback: object) -> None:
        pass

    def cancel(self) -> None:
        self._handled.release()

    def code(self) -> Any:
        return self.status

    def details(self) -> str:
        return "connection refused"


class Model:
    """Knows which copies the stream was given, and so what each must be told."""

    def __init__(self, seed: int, reached: set[str]) -> None:
        self.rng, self.reached, self.call = random.Random(seed), reached, SteppedCall()
        self.diverted: list[Copy] = []
        self.pipe = _pipe.Pipe("n1", self.call, (), self.diverted.append)
        self.unsent: list[Copy] = []
        self.sent: dict[int, tuple[Copy, int]] = {}
        self.expected: dict[Copy, str] = {}
        self.batches = 0
        self.keys = itertools.count()

    def offer(self) -> None:
        for _ in range(self.rng.randint(1, 4)):
            size, until = self.rng.choice([0, 10, 118, 250, 600]), time.monotonic() + 3600
            operation = kv.Operation(key=b"%d" % next(self.keys), put={"value": bytes(size)})
            copy = Copy("n1", operation, operation.SerializeToString(), self.rng.random() < 0.8, until, until)
            held = [copy, *self.unsent, *(one for one, _ in self.sent.values())]
            has_room = sum(one.size + _pipe.OVERHEAD_BYTES for one in held) <= OPEN_BYTES
            assert self.pipe.offer(copy) == has_room
            self.unsent.append(copy) if has_room else self.reached.add("no room")

    def write(self) -> None:
        if not self.pipe.is_accepted:
            self.call.give([(_pipe.ACCEPTED, "1")])
        elif self.unsent:
            fitting = max(sum(size <= BATCH_BYTES for size in itertools.accumulate(one.size for one in self.unsent)), 1)
            count = min(fitting, BATCH)
            self.reached.add("all" if count == len(self.unsent) else "by count" if fitting > BATCH else "by bytes")
            batch = kv.PipeRequest.FromString(next(self.call.batches))
            assert [one.key for one in batch.operations] == [one.operation.key for one in self.unsent[:count]]
            assert all(0 < one.budget_ms <= 3_599_750 for one in batch.operations) and not set(batch.ids) & set(self.sent)
            self.batches += 1
            self.sent.update({number: (self.unsent.pop(0), self.batches) for number in batch.ids})

    def answer(self) -> None:
        if ids := self.rng.sample(list(self.sent), self.rng.randint(0, len(self.sent))):
            copies = [self.sent.pop(number)[0] for number in ids]
            replies = [kv.Reply(outcome=kv.OUTCOME_DONE, value=copy.operation.key) for copy in copies]
            self.call.give(kv.PipeResponse(ids=[2**40, *ids], replies=[kv.Reply(), *replies]))
            for copy in copies:
                self.expected.setdefault(copy, "DONE")

    def cancel(self) -> None:
        if copies := self.unsent + [copy for copy, _ in self.sent.values()]:
            (copy := self.rng.choice(copies)).cancel()
            self.reached.add("cancelled " + self.expected.setdefault(copy, "NOT_DONE" if copy in self.unsent else "UNKNOWN"))
            self.unsent = [one for one in self.unsent if one is not copy]

    def idle(self) -> None:
        if self.unsent or any(copy not in self.expected for copy, _ in self.sent.values()):
            self.pipe.end_if_idle()
            assert not self.pipe.has_ended

    def end(self, status: Any) -> None:
        """Without a status, as a stopping node does."""
        if not self.pipe.is_accepted:
            self.call.give(())
        taken = self.batches if status else max(self.batches - self.rng.randint(0, 2), 0)
        self.call.status = status
        self.call.give(None if status else kv.PipeResponse(closing={"requests_taken": taken}))
        self.pipe._reader.join()
        assert not list(self.call.batches)
        for copy, batch in (*self.sent.values(), *((copy, self.batches + 1) for copy in self.unsent)):
            is_refused = status == Status.UNAVAILABLE or (not status and batch > taken)
            fate = "UNKNOWN" if copy.is_write and batch <= taken else "NOT_DONE" if is_refused else "diverted"
            self.reached.add(self.expected.setdefault(copy, fate))

    async def run(self, steps: int, status: Any) -> None:
        for _ in range(steps):
            self.rng.choice([self.offer, self.offer, self.write, self.write, self.answer, self.cancel, self.idle])()
            await asyncio.sleep(0)
        self.end(status)
        await asyncio.sleep(0)
        for copy, fate in self.expected.items():
            assert self.diverted.count(copy) == (fate == "diverted")
            assert fate == (kv.Outcome.Name(copy.reply.outcome).removeprefix("OUTCOME_") if copy.reply else "diverted")
            assert fate != "DONE" or copy.reply.value == copy.operation.key


def test_a_stream_that_ends_after_any_step_agrees_with_the_model() -> None:
    async def main() -> None:
        endings = [None, Status.OK, Status.UNAVAILABLE, Status.PERMISSION_DENIED]
        for seed, steps, status in itertools.product(range(8), range(STEPS), endings):
            try:
                await Model(seed, reached).run(steps, status)
            except AssertionError as error:
                raise AssertionError(f"seed {seed}, {status} after {steps} steps") from error

    reached: set[str] = set()
    asyncio.run(main())
    assert reached == {"no room", "all", "by count", "by bytes", "cancelled UNKNOWN", "cancelled NOT_DONE",
                       "UNKNOWN", "NOT_DONE", "diverted"}


def test_a_request_is_not_sent_after_its_deadline() -> None:
    async def main() -> None:
        model = Model(0, set())
        model.write()
        late = [Copy("n1", kv.Operation(), b"", True, 0, 0) for _ in range(BATCH)]
        assert all(model.pipe.offer(copy) for copy in late)
        model.offer()
        model.write()
        late[0].cancel()
        assert late[0].reply.outcome == kv.OUTCOME_NOT_DONE and {copy.batch for copy, _ in model.sent.values()} == {1}
        await model.run(0, Status.OK)

    asyncio.run(main())


@pytest.mark.parametrize("size, deadline, most", [(10, 1e6, 256), (5000, 1e6, 64), (10, 0, 64)])
def test_a_load_widens_only_while_small_puts_are_quick(monkeypatch: pytest.MonkeyPatch, size: int, deadline: float,
                                                       most: int) -> None:
    async def put(key: bytes, _: bytes) -> None:
        monkeypatch.setattr(_load, "QUICK", 3600 if len(widths) < 3000 else -1)
        widths.append(len(widths) + 1 - len(written))
        for _ in range(rng.randint(1, 4)):
            await asyncio.sleep(0)
        written.append(int(key))

    rng, widths, written = random.Random(size), [], []
    assert asyncio.run(_load.load([(b"%d" % i, bytes(size)) for i in range(4000)], put, None, deadline)) == 4000
    assert sorted(written) == list(range(4000)) and (max(widths), max(widths[-200:])) == (most, 64)


def test_failures_do_not_widen_a_load() -> None:
    async def put(*_: bytes) -> None:
        workers.add(asyncio.current_task())
        raise NotDone("overloaded", "")

    workers = set()
    with pytest.raises(NotDone):
        asyncio.run(_load.load([(b"", b"")] * 1000, put, None, PATIENCE))
    assert len(workers) == 64


@pytest.fixture
def nodes() -> Iterator[ScriptedNodes]:
    with ScriptedNodes() as scripted:
        yield scripted


async def outcome(call: Awaitable[object]) -> str:
    try:
        await asyncio.wait_for(call, PATIENCE)
    except Failure as failure:
        return failure.outcome
    return "done"


@pytest.mark.parametrize("status", [None, Status.UNAVAILABLE, Status.PERMISSION_DENIED, Status.UNIMPLEMENTED])
def test_no_write_is_misreported_wherever_the_stream_breaks(nodes: ScriptedNodes, status: Any) -> None:
    async def break_at(index: int) -> bool:
        def strike(point: str, _: int, context: Any) -> None:
            if point != "call" and (status or point != "applied") and next(points) == index:
                struck.append(point)
                if not status:
                    raise Closing()
                context.abort(status, "broken")

        rng, points, struck, nodes.at = random.Random(index), itertools.count(), [], strike
        writes = {b"%d:%d" % (index, i): (rng.choice(["cp", "ap"]), rng.randint(0, 1)) for i in range(12)}
        async with await aio.connect(nodes.addresses, deadline=PATIENCE) as client:
            told = await asyncio.gather(*(
                outcome(client.keyspace(name).put(key, bytes(rng.choice([1, 1, 300])), retry=Retry(attempts, 0.001)))
                for key, (name, attempts) in writes.items()))
        is_clear = not status or struck in ([], ["accept"])
        for (key, (name, attempts)), one in zip(writes.items(), told):
            assert nodes.applied[key] in {"done": [1], "not_done": [0], "unknown": [] if is_clear else [0, 1]}[one], key
            assert one == "done" or attempts or (name, one) == ("ap", "unknown"), key
        return bool(struck)

    assert next(index for index in itertools.count() if not asyncio.run(break_at(index))) >= 3


def test_only_bursts_of_small_requests_take_the_stream(nodes: ScriptedNodes, monkeypatch: pytest.MonkeyPatch) -> None:
    async def main() -> None:
        async with await aio.connect(nodes.addresses, deadline=PATIENCE) as client:
            cp = client.keyspace("cp")
            for call in (cp.put("first", ""), cp.put("put", ""), cp.put("large", bytes(2**14)), cp.get("first get"),
                         cp.get("get"), cp.multi_get(["page"]), cp.txn().get("reads").commit(), cp.txn().put("txn", "").commit()):
                await outcome(call)

    monkeypatch.setattr(_sender, "BURST", 2)
    monkeypatch.setattr(_pipe, "OPEN_BYTES_MAX", 2**20)
    asyncio.run(main())
    assert len(nodes.ways) == 8 and {key for key, way in nodes.ways.items() if way == "pipe"} == {b"put", b"get", b"txn"}


def test_large_values_leave_the_stream_without_using_up_an_attempt(nodes: ScriptedNodes) -> None:
    async def main() -> None:
        async with await aio.connect(nodes.addresses, deadline=PATIENCE, retry=Retry(1)) as client:
            cp = client.keyspace("cp")
            await asyncio.gather(cp.get("a"), cp.get("b"))
            await asyncio.gather(cp.get("later"), cp.put("write", ""))

    replies = iter([kv.Reply(outcome=kv.OUTCOME_DONE, value=bytes(2**15)), refusal("overloaded", "")])
    nodes.reply = lambda *_: next(replies, None)
    asyncio.run(main())
    assert (nodes.ways[b"later"], nodes.ways[b"write"]) == ("call", "pipe")


def test_a_stream_that_is_never_accepted_holds_up_nothing(nodes: ScriptedNodes, monkeypatch: pytest.MonkeyPatch) -> None:
    async def main() -> None:
        async with await aio.connect(nodes.addresses, deadline=PATIENCE, retry=Retry(1)) as client:
            for key in "ab":
                await client.keyspace("ap").put(key, "", deadline=20)

    monkeypatch.setattr(_pipe, "OPEN_PATIENCE", 0.01)
    nodes.at = lambda point, _, context: point == "accept" and stay_silent(context)
    asyncio.run(main())


def test_a_stream_without_a_thread_leaves_requests_to_calls(nodes: ScriptedNodes, monkeypatch: pytest.MonkeyPatch) -> None:
    def start_others(thread: threading.Thread) -> None:
        if thread.name == "riftkv-pipe":
            raise RuntimeError("can't start new thread")
        start(thread)

    async def main() -> None:
        async with await aio.connect(nodes.addresses, deadline=PATIENCE, retry=Retry(1)) as client:
            await client.keyspace("ap").put_all({"a": "", "b": ""})

    start = threading.Thread.start
    monkeypatch.setattr(threading.Thread, "start", start_others)
    asyncio.run(main())


def test_the_request_of_a_cancelled_task_leaves_the_queue(nodes: ScriptedNodes) -> None:
    async def main() -> None:
        async with await aio.connect(nodes.addresses, deadline=PATIENCE) as client:
            puts = [asyncio.ensure_future(client.keyspace("ap").put(key, "")) for key in "ab"]
            await asyncio.sleep(0)
            puts[0].cancel()
            await asyncio.sleep(0)
            accepts.set()
            await puts[1]
            await client.keyspace("ap").put("c", "")

    accepts = threading.Event()
    nodes.at = lambda *_: accepts.wait(PATIENCE)
    asyncio.run(main())
    assert set(nodes.applied) == {b"b", b"c"}


def test_a_silent_stream_leaves_writes_unknown_at_their_deadline_or_at_close(nodes: ScriptedNodes) -> None:
    async def main() -> None:
        async with await aio.connect(nodes.addresses, deadline=PATIENCE) as client:
            ap = client.keyspace("ap")
            await asyncio.gather(ap.put("a", ""), ap.get("a"))
            nodes.at = lambda point, _, context: stay_silent(context)
            patient = asyncio.gather(outcome(ap.put("b", "")), outcome(ap.get("b")))
            hasty = asyncio.gather(outcome(ap.put("c", "", deadline=2)), outcome(ap.get("c", deadline=2)))
            assert await hasty == ["unknown", "not_done"] and not patient.done()
        assert await patient == ["unknown", "not_done"]

    asyncio.run(main())


def test_an_idle_stream_ends_its_threads(nodes: ScriptedNodes, monkeypatch: pytest.MonkeyPatch) -> None:
    async def main() -> None:
        async with await aio.connect(nodes.addresses, deadline=PATIENCE, retry=Retry(1)) as client:
            for key in "ab":
                await client.keyspace("ap").put(key, "")
                eventually(lambda: all(one.name != "riftkv-pipe" for one in threading.enumerate()), "the stream ends", 0.01)

    monkeypatch.setattr(_pipe, "IDLE_FOR", 0.1)
    asyncio.run(main())
    assert nodes.applied == {b"a": 1, b"b": 1}
