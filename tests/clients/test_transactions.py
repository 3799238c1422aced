"""Transactions across partitions, from plain gRPC, Python and `rift`, which uses the C++ client."""
from __future__ import annotations

import asyncio
import json
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any, Iterator

import grpc
import jsonschema
import pytest

import riftkv
from clusters import PATIENCE, TOP, Cluster, LocalCluster, eventually
from conftest import running
from riftkv._read_own import ReadOwn
from riftkv.v1 import admin_pb2 as admin
from riftkv.v1 import kv_pb2 as kv


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with running(3, partitions=4) as one:
        one.rift("scan --ks bank --deadline 60s")
        yield one


@pytest.fixture
def bank(cluster: Cluster) -> Iterator[riftkv.Keyspace]:
    with riftkv.connect(cluster.addresses, deadline=PATIENCE, read_own=True) as client:
        yield client.keyspace("bank")


def execute(cluster: Cluster, node: int = 1, keyspace: str = "bank", **fields: Any) -> kv.Reply:
    request = kv.ExecuteRequest(operation=kv.Operation(keyspace=keyspace, **fields)).SerializeToString()
    with grpc.insecure_channel(cluster.addresses[node - 1]) as channel:
        return kv.ExecuteResponse.FromString(channel.unary_unary("/riftkv.v1.KvService/Execute")(request, PATIENCE)).reply


def spread(name: str) -> list[bytes]:
    """One key of each of four partitions, in ascending order."""
    return [f"{{{tag}}}{name}".encode() for tag in "ejlo"]


def increments(keys: list[bytes]) -> dict[str, Any]:
    return {"then_steps": [{"key": key, "increment": {"delta": 1}} for key in keys]}


def test_a_request_id_holds_in_any_order_of_the_steps(cluster: Cluster) -> None:
    keys = spread("id")
    first = execute(cluster, txn=increments(keys), request_id="once").results
    again = execute(cluster, 2, txn=increments(keys[::-1]), request_id="once")
    assert again.receipt.duplicate and again.receipt.index == first.parts[3].index
    assert [part.index for part in again.results.parts] == [part.index for part in first.parts]
    assert [part.revision for part in again.results.parts] == [first.parts[0].revision, 0, 0, 0]
    for key, part, item in zip(keys, first.parts, first.items):
        read = execute(cluster, 3, key=key, get={}, level=kv.LEVEL_ONE, partition=part.partition, token=part.index)
        assert (read.value, read.version, read.version.modify_revision) == (b"1", item.version, part.revision)


@pytest.mark.parametrize("p, q", [("{e}p", "{j}q"), ("{l}p", "{l}q")], ids=["two partitions", "one partition"])
def test_a_repeated_request_id_invents_no_values(cluster: Cluster, bank: riftkv.Keyspace, p: str, q: str) -> None:
    bank.txn().put(p, "1").put(q, "2").add(q, 1).commit(request_id="y")
    again = bank.txn().put(q, "2").add(q, 1).put(p, "1").commit(request_id="y")
    told = cluster.rift.json(f"txn --ks bank --request-id y 'then put {q} 2' 'then incr {q} 1' 'then put {p} 1'")
    expected = [(q, "2"), (q, "3"), (p, "1")]
    assert [(again.step(i).key.decode(), again.step(i).text) for i in range(3)] == expected
    assert [(item["key"], item["value"]) for item in told["results"]["items"]] == expected
    for keys in ([p], [p, q, q], [p, q, q + "2"]):
        other = bank.txn()
        for key in keys:
            other.put(key, "9")
        first = other.commit(request_id="y")
        assert first.receipt.duplicate
        with pytest.raises(riftkv.NoValue):
            first.step(0)
        steps = " ".join(f"'then put {key} 9'" for key in keys)
        assert not cluster.rift.json(f"txn --ks bank --request-id y {steps}")["results"].get("items")
    failing = f"txn --ks bank --request-id z 'if {p} absent' 'then del {q}'"
    assert [cluster.rift.json(failing)["results"]["succeeded"] for _ in range(2)] == [False, False]
    assert [item.text for item in bank.multi_get([p, q])] == ["1", "3"]


def test_an_empty_transaction_is_called_so(bank: riftkv.Keyspace) -> None:
    with pytest.raises(riftkv.NotDone, match="the transaction is empty"):
        bank.txn().commit()


@pytest.mark.parametrize("sequence", [1, 2**62 + 1], ids=["as in C++", "as in Python"])
def test_resolve_asks_the_partition_of_the_first_key(cluster: Cluster, sequence: int) -> None:
    keys = spread(f"resolve{sequence}")[::-1]
    op = kv.OpId(client_high=7, client_low=sequence, sequence=sequence, floor=sequence, first=True)
    assert execute(cluster, txn=increments(keys), op=op).code == "ok"
    assert len(execute(cluster, key=keys[0], resolve={}, op=op).results.parts) == 4
    assert execute(cluster, key=keys[1], resolve={}, op=op).outcome == kv.OUTCOME_UNKNOWN
    op.sequence += 1
    assert execute(cluster, key=keys[0], resolve={}, op=op).code == "refused"
    assert execute(cluster, txn=increments(keys), op=op).code == "refused"
    assert [item.value for item in execute(cluster, multi_get={"keys": keys}).results.items] == [b"1"] * 4


def test_a_lock_fences_other_partitions(bank: riftkv.Keyspace) -> None:
    name, key, *_ = spread("fence")
    with bank.lock(name) as lock:
        write = bank.txn().if_held(lock).put(key, "mine")
        done, replayed = write.commit(request_id="fence"), write.commit(request_id="fence")
    assert done.step(0).version == bank.get(key).version
    assert [part.revision for part in done.parts] == [0, done.step(0).version.revision]
    for stale in (bank.txn().if_held(lock), bank.txn().if_unchanged(replayed.step(0))):
        with pytest.raises(riftkv.ConditionFailed):
            stale.put(key, "late").commit(sure=True)
    assert bank.get(key).value == b"mine"


def test_an_audit_reads_1024_keys(cluster: Cluster, bank: riftkv.Keyspace) -> None:
    gets = [f"'then get audit:{number}'" for number in range(1025)]
    bank.put("audit:1023", "x" * 300_000)
    reply = cluster.rift.json("txn --ks bank " + " ".join(gets[:1024]))
    jsonschema.validate(reply, json.loads((TOP / "docs/schemas/reply.json").read_text()))
    told = reply["results"]
    assert (len(told["items"][1023]["value"]), [part["revision"] for part in told["parts"]]) == (300_000, ["0"] * 4)
    assert "the limit is 1024" in cluster.rift.refused("txn --ks bank " + " ".join(gets))
    audit = bank.txn()
    for number in range(1024):
        audit.get(f"audit:{number}")
    assert audit.commit(request_id="large").step(1023).found
    assert len(audit.commit(request_id="large").parts) == 4  # although the values were not kept
    bank.put("audit:1023", "7")
    assert [audit.commit(request_id="small").step(1023).number for _ in range(2)] == [7, 7]
    with pytest.raises(riftkv.NotDone, match="the limit is 1024"):
        audit.get("more").commit()
    assert "the limit is 128" in execute(cluster, txn=increments([b"k"] * 129)).why


def test_audits_of_concurrent_transfers_add_up(cluster: Cluster) -> None:
    keys = spread("hot")

    async def work(bank: riftkv.aio.Keyspace, payer: int) -> None:
        for _ in range(5):
            await bank.txn().add(keys[payer], -payer).add(keys[payer - 1], payer).commit(sure=True)
            found = await bank.txn().get(keys[0]).get(keys[1]).get(keys[2]).get(keys[3]).commit()
            assert sum(found.step(i).number for i in range(4)) == 0

    async def main() -> list[int]:
        async with await riftkv.aio.connect(cluster.addresses, deadline=PATIENCE) as client:
            await asyncio.gather(*(work(client.keyspace("bank"), payer) for payer in range(4)))
            return [item.number for item in await client.keyspace("bank").multi_get(keys)]

    assert asyncio.run(main()) == [5, 5, 5, -15]


def test_python_reads_its_own_transaction(bank: riftkv.Keyspace) -> None:
    first, second, *_ = spread("own")
    bank.txn().add(first, 1).add(second, 1).commit()
    reads = [bank.get(key, level=riftkv.Level.ONE) for key in (first, second, second)]
    assert [(read.number, read.receipt.asked.name) for read in reads] == [(1, "ONE"), (1, "MAJORITY"), (1, "ONE")]


def test_a_get_from_before_the_transaction_clears_no_mark() -> None:
    own, keyspace = ReadOwn(), admin.Keyspace(mode=admin.MODE_CP)
    txn, get = kv.Operation(key=b"a", txn=increments([b"a", b"b"])), kv.Operation(key=b"b", get={})
    committed = kv.Reply(outcome=kv.OUTCOME_DONE, receipt={"index": 99}, results={"parts": [{}, {}]})
    own.note(keyspace, txn, committed, 0)
    mark = own.demand(keyspace, get)
    own.note(keyspace, txn, committed, 0)
    own.note(keyspace, get, kv.Reply(outcome=kv.OUTCOME_DONE, receipt={"index": 5}), mark)
    assert own.demand(keyspace, get) and get.token == 5


def test_rift_txn_explains_the_phases(cluster: Cluster) -> None:
    guard, key, *_ = (key.decode() for key in spread("cli"))
    told = cluster.rift.attempt(f"txn --ks bank --explain 'if {guard} absent' 'then put {key} 1'")
    assert "the 'then' branch ran   across 2 partitions" in told.stdout
    phases = ["bank/1 has locked its keys", "bank/0 has committed", "bank/1 has applied"]
    assert sorted(phases, key=told.stderr.index) == phases


def cut_during_a_commit(cluster: LocalCluster, pool: ThreadPoolExecutor, home: int, other: int,
                        first: bytes, key: bytes) -> Future[kv.Reply] | None:
    """Returns the transaction if the cut leaves `key` locked. On a busy machine, the cut can miss the lock."""
    def is_locked(budget_ms: int) -> bool:
        return execute(cluster, other, "thin", key=key, get={}, budget_ms=budget_ms).code == "overloaded"

    # The delay leaves time to cut the link between the prepare and the finish.
    cluster.rift(f"net delay n{home}>n{other} 400ms")
    transfer = pool.submit(execute, cluster, home, "thin", txn=increments([first, key]))
    while not transfer.done() and not is_locked(50):
        pass
    # On a busy machine, starting `rift net cut` can take longer than the delay.
    cluster.control("cut", groups=f"n{home} / n{other}")
    if is_locked(1000):
        return transfer
    cluster.rift("net heal")
    transfer.result()
    eventually(lambda: execute(cluster, home, "thin", key=key, get={}).outcome == kv.OUTCOME_DONE, "the link is back")
    return None


def test_a_locked_key_names_the_partition_that_it_waits_for(cluster: LocalCluster) -> None:
    cluster.rift("keyspace create thin --mode cp --partitions 4 --copies 1")
    cluster.rift("scan --ks thin --deadline 60s")
    home, other = (execute(cluster, keyspace="thin", key=one, get={}).receipt.served_by for one in spread("locked")[:2])
    assert home != other
    with ThreadPoolExecutor() as pool, riftkv.connect(cluster.addresses[other - 1], pinned=True, deadline=4) as client:
        for attempt in range(10):
            first, key, *_ = spread(f"locked{attempt}")
            if transfer := cut_during_a_commit(cluster, pool, home, other, first, key):
                break
        assert transfer, "no cut left a key locked"
        thin = client.keyspace("thin")
        calls = [pool.submit(thin.get, key), pool.submit(thin.add, key, 10)]
        commands = [pool.submit(cluster.rift.refused, f"{words} --ks thin --via n{other} --deadline 4s")
                    for words in (f"get {key.decode()}", f"txn 'then incr {key.decode()} 10'")]
        assert thin.add(key + b"-free", 1) == 1
        for call in calls:
            with pytest.raises(riftkv.NotDone, match="locked the key in thin/1 .* waits for the decision of thin/0"):
                call.result()
        for told in (command.result() for command in commands):
            assert "NOT DONE" in told and "waits for the decision of thin/0" in told
        expected = int(transfer.result().outcome == kv.OUTCOME_DONE)
        cluster.rift("net heal")
        assert [thin.get(one, deadline=PATIENCE).number for one in (first, key)] == [expected] * 2
