"""A blocking call beside the event loop, with scripted nodes."""
from __future__ import annotations

import gc
import itertools
import signal
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable, Iterator

import grpc
import pytest

import riftkv
from clusters import PATIENCE, eventually, run
from riftkv import NotDone, Retry, Unknown, _caller, _loop
from riftkv._back_off import BackOff
from riftkv._nodes import Nodes, refusal
from riftkv.v1 import kv_pb2 as kv
from scripted_nodes import ScriptedNodes, stay_silent


@pytest.fixture
def nodes() -> Iterator[ScriptedNodes]:
    with ScriptedNodes(3) as scripted:
        yield scripted


def connect_line(client: riftkv.Client, address: str) -> None:
    eventually(client._lines.to(address).connect, "the line has a connection", 0.001)


@pytest.fixture
def client(nodes: ScriptedNodes) -> Iterator[riftkv.Client]:
    with riftkv.connect(nodes.addresses[0], deadline=PATIENCE) as connected:
        connect_line(connected, nodes.addresses[0])
        yield connected


def test_a_lone_call_needs_no_event_loop_and_no_other_connection(nodes: ScriptedNodes, client: riftkv.Client) -> None:
    returned, loop_is_free = threading.Event(), threading.Event()
    client._loop.post(lambda: (returned.wait(PATIENCE), loop_is_free.set()))
    assert client.keyspace("cp").add("7", 1) == 7
    with ThreadPoolExecutor(1) as pool:
        assert pool.submit(client.keyspace("cp").add, "8", 1).result() == 8
    assert not loop_is_free.is_set() and len(nodes.peers) == 1
    returned.set()
    riftkv.connect(nodes.addresses[0], deadline=PATIENCE).close()
    assert len(nodes.peers) == 2


def test_a_channel_that_a_tracer_has_wrapped_works(nodes: ScriptedNodes, monkeypatch: pytest.MonkeyPatch) -> None:
    class Tracer(grpc.UnaryUnaryClientInterceptor):
        def intercept_unary_unary(self, proceed: Any, details: Any, request: Any) -> Any:
            return proceed(details, request)

    plain = grpc.insecure_channel
    monkeypatch.setattr(grpc, "insecure_channel", lambda *arguments: grpc.intercept_channel(plain(*arguments), Tracer()))
    with riftkv.connect(nodes.addresses, deadline=PATIENCE) as client:
        assert [client.keyspace("cp").add(str(i), 1) for i in range(20)] == list(range(20))


@pytest.mark.parametrize("read_own", [False, True], ids=["direct", "by the loop"])
def test_keys_may_come_from_other_calls(nodes: ScriptedNodes, read_own: bool) -> None:
    with riftkv.connect(nodes.addresses, deadline=PATIENCE, read_own=read_own) as client:
        ap = client.keyspace("ap")
        ap.multi_get(ap.get(key).value for key in "ab")
        ap.add_elements("a", elements=(ap.get(key).value for key in "ab"))


def test_a_lone_call_learns_of_a_new_map(nodes: ScriptedNodes, client: riftkv.Client) -> None:
    nodes.map.epoch = 5
    eventually(lambda: client.keyspace("cp").get("a") and client._aio._caller.nodes.map.epoch == 5, "a new map")


def test_another_node_answers_for_a_silent_one(nodes: ScriptedNodes, client: riftkv.Client) -> None:
    left: list[float] = []
    nodes.at = lambda _, node, context: node == 0 and (stay_silent(context), left.append(context.time_remaining()))
    assert client.keyspace("cp").add("7", 1, deadline=20) == 7
    assert nodes.applied[b"7"] == 1 and eventually(lambda: left, "the first copy ends")[0] > 1


@pytest.mark.parametrize("is_alive", [True, False])
def test_a_transaction_across_partitions_is_sent_again_only_if_its_node_is_silent(
        nodes: ScriptedNodes, monkeypatch: pytest.MonkeyPatch, is_alive: bool) -> None:
    async def probe(_: object, address: str, timeout: float) -> Any:
        probed.append(address)
        is_silent = not is_alive and address in [nodes.addresses[node] for node in copies[:1]]
        return refusal("timeout", "no response") if is_silent else None

    def at(point: str, node: int, context: Any) -> None:
        copies.append(node)
        if len(copies) == 1 and is_alive:
            eventually(lambda: len(probed) > 5, "the client looks at the node", 0.01)
        elif len(copies) == 1:
            stay_silent(context)

    probed, copies, nodes.at = [], [], at
    nodes.reply = lambda *_: kv.Reply(code="ok", outcome=kv.OUTCOME_DONE, results={"succeeded": True, "items": [{}, {}]})
    for number in (1, 2):
        nodes.map.keyspaces[0].partitions.add(id=number)
    monkeypatch.setattr(_caller, "ATTEMPT_TIMEOUT", 0.02)
    monkeypatch.setattr(Nodes, "probe", probe)
    with riftkv.connect(nodes.addresses, deadline=PATIENCE) as client:
        client.keyspace("cp").txn().put("a", "").put("b", "").commit()
    assert (len(copies) == 1) == is_alive


@pytest.mark.parametrize("name", ["cp", "ap"])
def test_a_late_answer_to_the_first_copy_counts(nodes: ScriptedNodes, client: riftkv.Client, name: str) -> None:
    def is_taken_over() -> bool:
        return bool(client._aio._caller.nodes._avoided_until)

    nodes.at = lambda _, node, context: stay_silent(context) if node else eventually(is_taken_over, "the copy is due")
    assert client.keyspace(name).add("7", 1) == 7 and nodes.applied[b"7"] == 1


@pytest.mark.parametrize("failures, attempts_max, expected", [(2, 0, []), (4, 0, [3, 4]), (2, 9, [1, 2])])
def test_two_further_nodes_are_asked_without_a_pause(nodes: ScriptedNodes, client: riftkv.Client, monkeypatch: pytest.MonkeyPatch,
                                                     failures: int, attempts_max: int, expected: list[int]) -> None:
    async def pause(_: BackOff, call: object, sent: int, *more: object) -> None:
        paused_after.append(sent)

    paused_after, calls = [], itertools.count()
    monkeypatch.setattr(BackOff, "wait", pause)
    monkeypatch.setattr(_caller, "ATTEMPT_TIMEOUT", PATIENCE)
    nodes.at = lambda _, node, context: next(calls) < failures and context.abort(grpc.StatusCode.UNAVAILABLE, "")
    client.keyspace("cp").put("a", "", retry=Retry(attempts_max))
    assert paused_after == expected and nodes.applied[b"a"] == 1


@pytest.mark.parametrize("is_write", [True, False])
def test_close_ends_a_call_that_waits(nodes: ScriptedNodes, client: riftkv.Client, monkeypatch: pytest.MonkeyPatch,
                                      is_write: bool) -> None:
    monkeypatch.setattr(_loop, "CLOSE_PATIENCE", PATIENCE)
    nodes.at = lambda _, node, context: (client.close(), stay_silent(context))
    with pytest.raises(Unknown if is_write else NotDone, match="disconnected"):
        client.keyspace("cp").put("a", "") if is_write else client.keyspace("cp").get("a")


def test_another_client_may_be_asked_to_resolve(nodes: ScriptedNodes, client: riftkv.Client) -> None:
    nodes.at = lambda _, node, context: node == 0 and context.abort(grpc.StatusCode.UNAVAILABLE, "")
    with pytest.raises(Unknown) as unknown:
        client.keyspace("cp").add("7", 1, retry=Retry(1))
    with riftkv.connect(nodes.addresses, deadline=PATIENCE) as other:
        assert other.keyspace("cp").resolve(unknown.value) == 7


# A signal to another thread does not wake the main thread.
@pytest.mark.parametrize("receiver", [threading.main_thread, threading.current_thread], ids=["main", "another"])
def test_ctrl_c_ends_a_call_that_waits(nodes: ScriptedNodes, client: riftkv.Client, monkeypatch: pytest.MonkeyPatch,
                                       receiver: Callable[[], Any]) -> None:
    def at(point: str, node: int, context: Any) -> None:
        eventually(lambda: sys._current_frames()[threading.main_thread().ident].f_code.co_name == "result", "the call waits")
        signal.pthread_kill(receiver().ident, signal.SIGUSR1)
        stay_silent(context)
        ended.set()

    monkeypatch.setattr(_caller, "ATTEMPT_TIMEOUT", PATIENCE)
    ended, nodes.at, began = threading.Event(), at, time.monotonic()
    before = signal.signal(signal.SIGUSR1, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            client.keyspace("ap").put("a", "")
        assert time.monotonic() - began < PATIENCE / 2, "the handler ran only at the call's deadline"
    finally:
        signal.signal(signal.SIGUSR1, before)
    assert ended.wait(PATIENCE / 2)
    nodes.at = lambda *_: None
    assert client.keyspace("ap").add("7", 1) == 7


def test_an_interrupted_call_costs_no_connection(nodes: ScriptedNodes, client: riftkv.Client) -> None:
    client._aio._caller.nodes.avoid("ap", nodes.addresses[0])
    for _ in range(3):
        client.keyspace("ap").put("a", "")
        connect_line(client, nodes.addresses[1])
        client.keyspace("ap").put("a", "")
        client._lines.to(nodes.addresses[1]).close()
    assert len(nodes.peers) == 2


def test_the_end_of_an_interrupted_call_spares_the_next(nodes: ScriptedNodes, client: riftkv.Client) -> None:
    def at(point: str, node: int, context: Any) -> None:
        if b"7" in nodes.applied:
            ended.wait(PATIENCE)
        else:
            signal.pthread_kill(main, signal.SIGUSR1)
            stay_silent(context)
            ended.set()

    ended, main, loop = threading.Event(), threading.get_ident(), client._loop
    nodes.at = at
    loop.post(eventually, lambda: loop._inbox or b"7" in nodes.applied, "the next call has begun")
    before = signal.signal(signal.SIGUSR1, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            client.keyspace("ap").put("a", "")
        with ThreadPoolExecutor(1) as pool:
            assert pool.submit(client.keyspace("ap").add, "7", 1).result() == 7
    finally:
        ended.wait(PATIENCE)
        signal.signal(signal.SIGUSR1, before)


def test_the_main_thread_stays_out_of_grpc(client: riftkv.Client) -> None:
    modules: set[str] = set()
    gc.collect()  # the finalizers of earlier channels
    sys.setprofile(lambda frame, *_: modules.add(frame.f_globals["__name__"].partition(".")[0]))
    try:
        client.keyspace("cp").put("a", "")
        client.close()
    finally:
        sys.setprofile(None)
    assert "riftkv" in modules and "grpc" not in modules


def test_a_forgotten_client_leaves_no_thread(nodes: ScriptedNodes) -> None:
    before = set(threading.enumerate())
    with pytest.raises(NotDone, match="too_large"):
        riftkv.connect(nodes.addresses, deadline=PATIENCE).keyspace("cp").put("a", bytes(2**22))
    own = [thread for thread in set(threading.enumerate()) - before if thread.name.startswith("riftkv")]
    eventually(lambda: gc.collect() >= 0 and not any(thread.is_alive() for thread in own), "its threads end")


def test_a_call_keeps_its_pauses_near_the_deadline(nodes: ScriptedNodes, client: riftkv.Client,
                                                   monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_caller, "REFUSAL_TIME", 0.3)
    nodes.reply = lambda *_: refusal("no_leader", "")
    with pytest.raises(riftkv.Failure):
        client.keyspace("cp").put("a", "", deadline=0.7, retry=Retry(back_off_min=10, back_off_max=10))
    assert client.resends <= 1


def interrupted(call: Callable[[], object], index: int, handler: Callable[[], object]) -> str | None:
    """Runs the handler where a signal's could run: at the start of a function, or after a built-in one.

    Returns the outcome, or None if the call has fewer such points.
    """
    def profile(frame: Any, event: str, _: object) -> None:
        if event in ("call", "c_return") and next(points) == index:
            handler()

    points = itertools.count()
    try:
        sys.setprofile(profile)
        call()
        outcome = "done"
    except (riftkv.Failure, KeyboardInterrupt) as failure:
        outcome = getattr(failure, "outcome", "interrupted")
    finally:
        sys.setprofile(None)
    return outcome if next(points) > index else None


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited", "ignore::pytest.PytestUnraisableExceptionWarning")
@pytest.mark.parametrize("read_own", [False, True], ids=["direct", "by the loop"])
@pytest.mark.parametrize("action", ["raise", "call", "close"])
def test_a_signal_handler_may_run_anywhere_in_a_call(nodes: ScriptedNodes, tmp_path: Path, monkeypatch: pytest.MonkeyPatch,
                                                     action: str, read_own: bool) -> None:
    monkeypatch.setenv("RIFT_HISTORY", str(tmp_path / "history.jsonl"))
    for index in itertools.count():
        if action == "close" or not index:
            client = riftkv.connect(nodes.addresses, deadline=PATIENCE, read_own=read_own)
        cp, key = client.keyspace("cp"), b"key %d" % index
        assert cp.add("7", 1) == 7 and not client._loop._singles
        connect_line(client, nodes.addresses[0])
        handler = {"raise": lambda: signal.default_int_handler(0, None), "call": lambda: cp.add("8", 1), "close": client.close}
        if not (outcome := interrupted(lambda: cp.put(key, ""), index, handler[action])):
            break
        if action == "raise":  # the collector must not find a channel whose lock is held
            collected = threading.Event()
            client._loop.post(lambda: (gc.collect(1), collected.set()))
            assert collected.wait(PATIENCE)
        assert outcome in {"raise": ["interrupted", "done"], "call": ["done"], "close": ["done", "not_done", "unknown"]}[action]
        assert nodes.applied[key] in {"done": [1], "not_done": [0]}.get(outcome, [0, 1])
    client.close()
    assert index > 20 and nodes.applied[b"7"] == index + 1


def test_each_thread_gets_its_own_answers(nodes: ScriptedNodes, client: riftkv.Client) -> None:
    with ThreadPoolExecutor(16) as pool:
        assert list(pool.map(lambda i: client.keyspace("cp").add(str(i), 1), range(400))) == list(range(400))
    assert set(nodes.applied.values()) == {1}


def test_a_program_may_exit_amid_its_calls(nodes: ScriptedNodes) -> None:
    program = f"""
import threading, riftkv
cp = riftkv.connect("{nodes.addresses[0]}", deadline=60).keyspace("cp")
threading.Thread(target=lambda: [cp.get("a") for _ in range(10**6)], daemon=True).start()
print(cp.put_all((str(i), "") for i in range(100)))
"""
    assert run(sys.executable, "-B", "-c", program, timeout=PATIENCE) == "100\n"


def test_a_fork_finds_no_thread_of_an_idle_stream(nodes: ScriptedNodes, monkeypatch: pytest.MonkeyPatch) -> None:
    # For Debian 13's grpcio; see "fork" in docs/guides/clients.md.
    monkeypatch.setenv("GRPC_EXPERIMENTS", "-posix_event_engine_enable_polling")
    program = f"""
import os, threading, riftkv
riftkv._pipe.IDLE_FOR = riftkv._pipe.FORK_PATIENCE = riftkv._sender.BURST_TIME = 60
ap = riftkv.connect("{nodes.addresses[0]}", deadline=60).keyspace("ap")
for _ in range(2):
    ap.put_all((str(i), "") for i in range(20))
    before = threading.active_count()
    os.waitpid(os.fork() or os._exit(0), 0)
    print(before > 3, threading.active_count())
"""
    assert run(sys.executable, "-B", "-c", program, timeout=PATIENCE) == "True 3\n" * 2
