"""Backups of a running cluster, and what comes back from them."""

from __future__ import annotations

import asyncio
import json
import os
import random
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any, Iterator

import grpc
import pytest
import riftkv
from clusters import PATIENCE, RIFT, Cluster, Shell, cluster_up, eventually, running
from riftkv import aio
from riftkv.v1 import admin_pb2


def content(rift: Shell, keyspace: str) -> list[tuple[str, str]]:
    """By a scan, which shares no code with backups."""
    lines = rift(f"scan --ks {keyspace} --limit 1000000").splitlines()
    return sorted((words[0], words[1] if len(words) > 1 else "") for words in map(str.split, lines))


def keyspace_in(answer: Any, name: str) -> Any:
    return next(keyspace for keyspace in answer["backups"][-1]["keyspaces"] if keyspace["name"] == name)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    with running(tmp_path_factory.mktemp("backup")) as nodes:
        yield nodes


async def write_during(cluster: Cluster, commands: list[str]) -> tuple[list[Any], list[tuple[int, str, str | None]], float]:
    """Runs the commands under 1,000 writes a second. Returns their answers, the writes, and the rate."""
    writes: list[tuple[int, str, str | None]] = []
    draw = random.Random(23)
    async with await aio.connect(cluster.endpoints, deadline=30) as client:

        async def write(number: int) -> None:
            txn, changes = client.keyspace("bank").txn(), {}
            for key in draw.sample(range(20_000), 20):
                changes[f"k{key}"] = None if draw.random() < 0.1 else f"v{number}"
                txn = txn.delete(f"k{key}") if changes[f"k{key}"] is None else txn.put(f"k{key}", f"v{number}")
            steps = await txn.commit()
            revision = max(steps.step(index).version.revision for index in range(20) if steps.step(index).found)
            writes.extend((revision, key, value) for key, value in changes.items())

        began, tasks = time.monotonic(), list[asyncio.Task[None]]()
        answers = asyncio.create_task(asyncio.to_thread(lambda: [cluster.rift.json(words) for words in commands]))
        while not answers.done():
            tasks.append(asyncio.create_task(write(len(tasks))))
            await asyncio.sleep(began + len(tasks) / 50 - time.monotonic())
        seconds = time.monotonic() - began
        await asyncio.gather(*tasks)
        return answers.result(), sorted(writes, key=lambda write: write[0]), len(writes) / seconds


def test_backups_under_load_survive_all_nodes_and_are_of_the_revision_they_name(tmp_path: Path) -> None:
    first = {f"k{number}": "first" + "." * 100 for number in range(20_000)}
    with running(tmp_path / "old") as old:
        old.rift("keyspace create bank --mode cp --redis-db 3")
        old.rift("mput --ks bank --file -", input="".join(f"{key}={value}\n" for key, value in first.items()))
        token = old.user("shop", "--read bank").variables["RIFT_TOKEN"]
        answers, writes, rate = asyncio.run(write_during(old, [f"backup create {tmp_path}/backups"] * 6))
    shutil.rmtree(tmp_path / "old")
    saved = [keyspace_in(answer, "bank") for answer in answers]
    print(f"{rate:.0f} writes a second; revisions and new bytes:", [(one["revisions"][0], one["new_bytes"]) for one in saved])
    assert int(saved[0]["revisions"][0]) < int(saved[-1]["revisions"][0]) < writes[-1][0] + 1
    assert int(saved[-1]["new_bytes"]) < int(saved[0]["new_bytes"]) / 4
    with running(tmp_path / "new") as new:
        for number, words, name in ((6, "", "bank"), (2, "--ks bank --as earlier", "earlier")):
            restored = keyspace_in(new.rift.json(f"backup restore ../backups --number {number} {words}"), name)
            changes = [(key, value) for revision, key, value in writes if revision <= int(restored["revisions"][0])]
            expected = dict([*first.items(), *changes])
            assert content(new.rift, name) == sorted((key, value) for key, value in expected.items() if value is not None)
            assert restored["hash"] == saved[number - 1]["hash"]
        new.rift.setting(RIFT_TOKEN=token)("get --ks bank k1")
        assert [keyspace["redis_db"] for keyspace in new.rift.json("keyspace ls")["keyspaces"]] == [None, 3, None]
        assert int(new.rift.json("put --ks bank fence 1")["version"]["modify_revision"]) > writes[-1][0]
        assert "keyspace bank already exists" in new.rift.refused("backup restore ../backups")


def test_every_kind_of_keyspace_comes_back(cluster: Cluster) -> None:
    rift = cluster.rift
    kinds = {
        "ledger": "cp --partitions 3",
        "plain": "ap --partitions 2",
        "seats": "ap --atomic --partitions 1",
        **{merge: f"ap --partitions 2 --merge {merge}" for merge in ("siblings", "set", "counter")},
    }
    for name, mode in kinds.items():
        rift(f"keyspace create {name} --mode {mode}")
    for name in ("ledger", "plain"):
        for words in ("put {} stays ''", "put {} gone 1", "del {} gone", "put {} long 1 --ttl 60m", "put {} short 1 --ttl 3s"):
            rift(words.format(f"--ks {name} -c majority"))
    ends = time.monotonic() + 3
    for words in (
        "put --ks seats 12A ann",
        "put --ks siblings k a",
        "put --ks siblings k b",
        "add --ks set k a b c",
        "remove --ks set k b",
        "incr --ks counter k --by -7",
        "incr --ks counter zero --by 0",
    ):
        rift(words + " -c majority")
    rift("lock --ks ledger job --holder me --lease 10m")
    rift(f"backup create kinds --ks {','.join(kinds)}")
    eventually(lambda: time.monotonic() > ends + 1, "the short time to live ends")
    for name in kinds:
        rift(f"backup restore kinds --ks {name} --as {name}2")
    for name in ("ledger2", "plain2"):
        exported = {line["key"]: line for line in map(json.loads, rift(f"export --ks {name}").splitlines())}
        assert sorted(exported) == ["long", "stays"] and exported["stays"] == {"key": "stays", "value": ""}
        assert 3_400_000 < int(exported["long"]["ttl"].removesuffix("ms")) < 3_600_000
    assert rift("get --ks seats2 12A") == "ann\n"
    assert rift.json("get --ks siblings2 k")["siblings"] == [{"value": "a"}, {"value": "b"}]
    assert rift("get --ks set2 k") == "a\nc\n"
    assert content(rift, "counter2") == [("k", "-7"), ("zero", "0")]
    for name in kinds:
        assert "now in 5 partitions" in rift(f"backup restore kinds --ks {name} --as {name}5 --partitions 5")
        if name == "seats":  # it cannot be scanned
            assert rift("get --ks seats5 12A") == "ann\n"
        else:
            assert content(rift, f"{name}5") == content(rift, f"{name}2")
        rift(f"keyspace drop {name}5")


def test_a_keyspace_gets_other_partitions_and_its_fencing_tokens_keep_growing(cluster: Cluster) -> None:
    rift = cluster.rift
    rift("keyspace create narrow --mode cp")
    rift("mput --ks narrow --file -", input="".join(f"{{user{number % 50}}}:{number}={number}\n" for number in range(3000)))
    last = int(rift.json("put --ks narrow last 1")["version"]["modify_revision"])
    for old, new, partitions in ("narrow", "wide", 8), ("wide", "medium", 3):
        rift(f"backup create {old} --ks {old}")
        rift(f"backup restore {old} --as {new} --partitions {partitions}")
        assert [len(one["partitions"]) for one in rift.json("keyspace ls")["keyspaces"] if one["name"] == new] == [partitions]
        assert content(rift, new) == content(rift, old)
        with riftkv.connect(cluster.endpoints, deadline=PATIENCE) as client:
            fences = []
            for number in range(24):
                with client.keyspace(new).lock(f"job{number}") as lock:
                    fences.append(lock.fence)
        assert min(fences) > last
        last = max(fences)
    assert "at most 64 partitions" in rift.refused("backup restore narrow --as huge --partitions 65")
    rift("backup create both --ks narrow,wide")
    assert "choose it with --ks" in rift.refused("backup restore both --partitions 2")


def test_damage_anywhere_is_found_before_anything_is_restored(cluster: Cluster) -> None:
    rift = cluster.rift
    rift("keyspace create small --mode cp")
    for value in ("1", "2"):
        rift(f"mput --ks small a={value} b{value}=x")
        rift("backup create damaged --ks small")
    assert len(rift.json("backup ls damaged")["backups"]) == 2
    for path in sorted(
        path for path in (cluster.folder / "damaged").glob("*/*") if path.parts[-2:] != ("000001", "manifest.json")
    ):
        whole = path.read_bytes()
        at = whole.index(b"small") if path.suffix == ".json" else len(whole) - 1
        for damaged in (whole[:at] + b"t" + whole[at:][1:], whole[: len(whole) // 2], b""):
            path.write_bytes(damaged)
            assert path.name in rift.refused("backup verify damaged")
            assert path.name in rift.refused("backup restore damaged --as never")
        path.write_bytes(whole)
    rift("backup verify damaged")
    assert "never" not in rift("keyspace ls")
    shutil.rmtree(cluster.folder / "damaged/000001")
    assert "--full" in rift.refused("backup create damaged --ks small")
    rift("backup create damaged --ks small --full")
    rift("backup verify damaged")


def test_no_old_value_wins_in_ap(tmp_path: Path) -> None:
    with running(tmp_path) as cluster:
        rift, (n1, _, n3) = cluster.rift, cluster.nodes
        rift("keyspace create carts --mode ap --partitions 2")
        rift("mput --ks carts -c all changed=old deleted=old")
        n3.stop()
        shutil.copytree(n3.data, tmp_path / "image")
        for words in ("put --ks carts changed new", "del --ks carts deleted"):
            rift(words + " -c majority")
        assert "n3 could not be read" in rift.attempt("backup create backups").stderr
        n3.start()
        rift("backup create backups")  # n3 may still hold the old values
        cluster.await_health()

        # One node alone from the old image of its disk.
        n3.stop()
        shutil.rmtree(n3.data)
        shutil.copytree(tmp_path / "image", n3.data)
        n3.start()
        eventually(lambda: "link_refused peer=n1" in n3.log.read_text(), "n1 refuses the old disk")
        assert rift(f"get --ks carts changed -c majority --via {n1.address}") == "new\n"
        assert rift.attempt(f"get --ks carts changed -c majority --via {n3.address}").returncode != 0

        # A restore that cannot reach an owner leaves its keyspace closed, and can be repeated.
        n3.stop()
        assert "Left to restore: copy" in rift.refused("backup restore backups --as copy")
        assert "being restored" in rift.refused("put --ks copy changed mine --deadline 1s")
        shutil.rmtree(n3.data)
        n3.start()
        rift("members replace n3")
        rift("converge carts")
        rift("backup restore backups --as copy")
        for node in cluster.nodes:
            via = rift.setting(RIFT_ENDPOINTS=node.address)
            for keyspace in ("carts", "copy"):
                assert via(f"mget --ks {keyspace} changed deleted -c one --via {node.address}").split()[:2] == ["changed", "new"]
                assert not via.json(f"get --ks {keyspace} deleted -c one --via {node.address}")["found"]


def test_a_dead_owner_is_waited_for_once_and_named_in_the_backup(tmp_path: Path) -> None:
    with running(tmp_path) as cluster:
        cluster.rift("keyspace create carts --mode ap --partitions 48")
        cluster.rift("put --ks carts k v -c all")
        cluster.nodes[2].stop(kill=True)
        begun = time.monotonic()
        cluster.rift("backup create backups")
        assert time.monotonic() - begun < 48 * 2 / 2, "the first wait for a node takes 2 s"
        assert cluster.rift.json("backup ls backups")["backups"][0]["keyspaces"][0]["unread"] == [3]
        assert "could not read n3" in cluster.rift("backup verify backups")


def test_a_backup_leaves_other_files_alone_and_ls_shows_the_sound_ones(cluster: Cluster) -> None:
    rift, folder = cluster.rift, cluster.folder / "mixed"
    (folder / "incomplete").mkdir(parents=True)
    (folder / "incomplete/mine").write_text("mine")
    rift("keyspace create listed --mode cp")
    rift("put --ks listed k v")
    for flag in ("", "", "--full"):
        rift(f"backup create mixed --ks listed {flag}")
    assert (folder / "incomplete/mine").read_text() == "mine"
    for path in (folder / "000001").iterdir():
        path.unlink()
    listed = json.loads(rift.refused("backup ls mixed -o json"))
    assert [[backup["number"] for backup in listed[kind]] for kind in ("backups", "damaged")] == [[3], [1, 2]]


def test_a_restore_names_what_only_earlier_backups_hold(tmp_path: Path) -> None:
    with running(tmp_path, 1) as cluster:
        rift = cluster.rift
        for words in ("keyspace create a --mode cp", "keyspace create b --mode cp", "auth add shop --read a"):
            rift(words)
        for words in ("backup create all", "backup create all --ks a", "keyspace drop a", "keyspace drop b", "auth rm shop"):
            rift(words + (" --yes" if "drop" in words else ""))
        assert "--number 1 for a backup that contains it" in rift.refused("backup restore all --ks b")
        warnings = rift.attempt("backup restore all").stderr
        assert "--number 1 --ks b" in warnings and "user shop was not restored" in warnings
        assert "restore only b (--skip-existing)" in rift.refused("backup restore all --number 1")
        assert rift.json("backup restore all --number 1 --skip-existing")["skipped"] == ["a"]
        assert "0 restored, 2 skipped" in rift("backup restore all --number 1 --skip-existing")
        rift("get --ks b k")
        assert "shop" in rift("auth ls")


def test_a_repeated_restore_goes_on_and_the_first_one_writes_no_more(tmp_path: Path) -> None:
    with running(tmp_path, 1) as cluster:
        rift, keys = cluster.rift, sorted((f"k{number}", "1") for number in range(100))
        for name in ("a", "likes", "z"):
            rift(f"keyspace create {name} --mode ap --merge counter --partitions 1")
        rift("import --ks likes --file -", input="".join(f"{key}={value}\n" for key, value in keys))
        rift("backup create all")
        for name in ("a", "likes", "z"):
            rift(f"keyspace drop {name} --yes")
        # The restore reads the layer twice: to verify it, and to write. A pipe holds it up there.
        (layer,) = (tmp_path / "all").glob("*/*.layer")
        content_of_layer, restores = layer.read_bytes(), []
        try:
            for name in ("first", "second"):
                shutil.copytree(tmp_path / "all", tmp_path / name)
                pipe = tmp_path / name / "000001" / layer.name
                pipe.unlink()
                os.mkfifo(pipe)
                before = rift.json("keyspace ls")["keyspaces"]
                command = [str(RIFT), "backup", "restore", name]
                restores.append((subprocess.Popen(command, cwd=tmp_path, env={**os.environ, **rift.variables}), pipe))
                pipe.write_bytes(content_of_layer)
                eventually(
                    lambda: [ks for ks in rift.json("keyspace ls")["keyspaces"] if ks["name"] == "likes" and ks not in before],
                    "the restore creates the keyspace",
                )
            for (restore, pipe), status in zip(restores, (2, 0)):
                pipe.write_bytes(content_of_layer)
                assert restore.wait(PATIENCE) == status
        finally:
            for restore, _ in restores:
                restore.kill()
                restore.wait()
        assert content(rift, "likes") == keys and content(rift, "z") == []


@pytest.fixture
def local() -> Iterator[Shell]:
    """A local cluster, whose links can be cut."""
    with cluster_up("--nodes 3") as cluster:
        yield cluster.rift


def test_a_backup_during_a_split_merges_all_sides(local: Shell) -> None:
    local("keyspace create likes --mode ap --merge counter --partitions 1")
    eventually(lambda: local.attempt("incr --ks likes k --by 0 -c all").returncode == 0, "all owners answer")
    local("net cut n1 / n2 / n3")
    for node, amount in (("n1", 1), ("n2", 10), ("n3", 100)):
        local(f"incr --ks likes k --by {amount} -c one --via {node}")
    assert json.loads(local("export --ks likes")) == {"key": "k", "value": "111"}
    assert keyspace_in(local.json("backup create backups"), "likes")["unread"] == []


def test_the_old_owner_of_a_moving_partition_is_not_enough(local: Shell) -> None:
    local("keyspace create one --mode ap --copies 1 --partitions 1")
    (owner,) = local.json("put --ks one k old")["receipt"]["acknowledged_by"]
    others = [f"n{number}" for number in (1, 2, 3) if number != owner]
    local(f"cluster kill {others[0]}")  # so the move cannot end
    move = f"keyspace alter one --copies 3 --wait --limit 1s --via n{owner}"
    eventually(lambda: "moving" in local.attempt(move).stderr, "the move begins")
    eventually(lambda: "old" in local.attempt(f"export --ks one --via n{owner}").stdout, "two of the next owners answer")
    local(f"cluster kill {others[1]}")
    assert "that it is moving to" in local.refused(f"export --ks one --via n{owner}")


def test_a_restore_cannot_drop_a_keyspace_that_was_opened_meanwhile(tmp_path: Path) -> None:
    with running(tmp_path, count=1) as cluster, grpc.insecure_channel(cluster.endpoints) as channel:
        cluster.rift("keyspace create bank --mode cp")
        cluster.rift("put --ks bank k v")
        request = admin_pb2.DropKeyspaceRequest(name="bank", only_if_restoring=True)
        with pytest.raises(grpc.RpcError, match="already_exists"):
            channel.unary_unary("/riftkv.v1.AdminService/DropKeyspace")(request.SerializeToString())
        assert cluster.rift("get --ks bank k") == "v\n"
