"""The command line as users of etcdctl, cqlsh and redis-cli type it."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
from pathlib import Path
from typing import Iterator

import pytest
from clusters import PATIENCE, RIFT, Shell, cluster_up, eventually, running


@pytest.fixture(scope="module")
def rift(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shell]:
    with running(tmp_path_factory.mktemp("habits")) as cluster:
        cluster.rift("keyspace create bank --mode cp")
        cluster.rift("keyspace create carts --mode ap --partitions 1")
        cluster.await_health()
        yield cluster.rift


def test_aliases_answer_as_their_commands(rift: Shell) -> None:
    assert rift.json("set --ks bank host -http=8080")["schema"] == "rift.put/1"
    assert rift("get --ks bank host") == "-http=8080\n"
    assert rift.json("delete --ks bank host")["schema"] == "rift.del/1"
    assert not rift.json("get --ks bank host")["found"]
    assert "n3" in rift("member ls")
    assert "carts" in rift("keyspace list")


def test_keys_and_values_are_not_taken_for_aliases(rift: Shell) -> None:
    rift("set delete QUORUM --ks bank")
    assert rift("scan --ks bank --prefix del") == "delete\tQUORUM\n"


def test_the_shell_accepts_commands_in_upper_case(rift: Shell) -> None:
    output = rift("shell", input="HELP GET\nUSE bank\nSET Name Ann\nGET Name\nEXIT\nfrob\n")
    assert "Usage: rift get" in output and output.endswith("\nAnn\n")


def test_quorum_means_majority_in_every_flag_for_a_level(rift: Shell) -> None:
    for flag in ("-c quorum", "-cQUORUM", "--level=Quorum"):
        assert rift.json(f"put --ks carts a 1 {flag}")["receipt"]["level_asked"] == "majority"

    def levels() -> list[tuple[str, str]]:
        return [(each["read"], each["write"]) for each in rift.json("keyspace ls")["keyspaces"] if each["name"] == "levels"]

    rift("keyspace create levels --mode ap --partitions 1 --read QUORUM --write ONE")
    eventually(lambda: levels() == [("majority", "one")], "the keyspace reads at MAJORITY")
    rift("keyspace alter levels --read One --write quorum")
    eventually(lambda: levels() == [("one", "majority")], "the keyspace writes at MAJORITY")
    rift("bench --ks carts --mode ap -c QUORUM --keys 10 --duration 200ms --warmup 0s")


def test_put_shows_its_timestamp_only_on_request(rift: Shell) -> None:
    output = rift("put --ks carts tea 1")
    token = re.search(r"read token (\S+)", output)
    assert token and "hlc" not in output
    assert rift(f"get --ks carts tea --seen {token[1]}") == "1\n"
    assert re.search(r"hlc \d+", rift("put --ks carts tea 2 --explain"))


@pytest.mark.parametrize("command", ["import", "mput"])
def test_an_unknown_keyspace_is_reported_once(rift: Shell, command: str) -> None:
    (rift.folder / "rows.txt").write_text("".join(f"k{number}=v\n" for number in range(30)))
    words = f"{command} --ks nowhere --file rows.txt"
    output = rift.refused(words)
    assert output.count("nowhere") == 1 and "30 not done" in output and "10 more" not in output
    assert len(json.loads(rift.attempt(words + " -o json").stdout)["keys"]) == 30


@pytest.mark.parametrize("words", ["get ann", "mget ann bob", "incr ann", "txn 'then incr ann 1'", "scan", "watch ann",
                                   "compact --revision 1", "lock job", "lock job -- true", "unlock job --holder me"])
def test_a_misspelt_keyspace_gets_the_correction(rift: Shell, words: str) -> None:
    verb, _, rest = words.partition(" ")
    assert "did you mean 'bank'?" in rift.attempt(f"{verb} --ks bnak {rest}").stderr


def test_an_unrelated_keyspace_name_gets_no_correction(rift: Shell) -> None:
    assert "did you mean" not in rift.attempt("get --ks orders ann").stderr


def test_a_keyspace_that_was_created_again_gets_no_correction(rift: Shell) -> None:
    for name in ("shelf", "shelf2"):
        rift(f"keyspace create {name} --mode cp --partitions 1")
    rift("put --ks shelf tea 1")
    with subprocess.Popen([RIFT, "watch", "--ks", "shelf", "tea", "--from", "1"], cwd=rift.folder, text=True,
                          env={**os.environ, **rift.variables}, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE) as watch:
        try:
            assert "tea" in watch.stdout.readline()
            watch.send_signal(signal.SIGSTOP)  # so it sees no map without the keyspace
            rift("keyspace drop shelf --yes")
            rift("keyspace create shelf --mode cp --partitions 1")
            watch.send_signal(signal.SIGCONT)
            errors = watch.communicate(timeout=PATIENCE)[1]
        finally:
            watch.kill()
    assert "unknown_keyspace" in errors and "did you mean" not in errors


def test_a_common_slip_gets_the_correction(rift: Shell) -> None:
    assert "rift converge KEYSPACE   (without --ks)" in rift.attempt("converge --ks bank").stderr
    assert "(cp: linearizable" in rift.attempt("keyspace create shop").stderr


def test_a_real_cluster_gets_no_advice_for_a_local_one(tmp_path: Path) -> None:
    def expect_no_local_advice(shell: Shell, words: str) -> None:
        done = shell.attempt(words + " --deadline 500ms")
        assert done.returncode in (2, 3, 5), done.stderr
        assert not re.search("rift (cluster|net) ", done.stdout + done.stderr), words

    with running(tmp_path) as cluster:
        cluster.rift("keyspace create bank --mode cp")
        cluster.await_health()
        for node in cluster.nodes[1:]:
            node.stop(kill=True)
        put = "put --ks bank a 1"
        eventually(lambda: cluster.rift.attempt(put + " --deadline 500ms").returncode == 2, "n1 has no quorum")
        expect_no_local_advice(cluster.rift, put)
        expect_no_local_advice(cluster.rift, put + " --via n1")
        cluster.nodes[0].stop(kill=True)
        for words in (put, "scan --ks bank", "status --via n2", "keyspace ls", "members list", "conflicts"):
            expect_no_local_advice(cluster.rift, words)
        expect_no_local_advice(Shell(tmp_path), f"{put} --via {cluster.nodes[0].address}")


def test_a_second_terminal_learns_of_the_running_cluster() -> None:
    with cluster_up("--nodes 1") as cluster:
        other = cluster.rift.setting(RIFT_CLUSTER="other")
        assert "or use a running cluster" in other.attempt("get --ks bank ann").stderr
