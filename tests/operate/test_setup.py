"""Setting a cluster up when something goes wrong: flags, tokens and certificates."""

from __future__ import annotations

import contextlib
import json
import os
import random
import shutil
import signal
import socket
from pathlib import Path
from typing import Iterator

import pytest
import riftkv
from clusters import Cluster, Shell, cluster_up, eventually, reserve_port, running


def free_port() -> int:
    """With the two above it that a node takes. They lie below those that the kernel hands out."""
    while True:
        port = random.randrange(10_000, 30_000)
        with contextlib.suppress(OSError):
            for offset in (0, 100, 1000):
                reserve_port(port + offset)
            return port


def flags(number: int, port: int = 0) -> str:
    return f"--etc e{number} --data d{number} --host 127.0.0.1 --port {port or free_port()}"


@pytest.fixture
def first(tmp_path: Path) -> Iterator[Shell]:
    """The shell of n1, which has invited n2."""
    port = free_port()
    try:
        Shell(tmp_path)(f"init {flags(1, port)}")
        rift = Shell(tmp_path, RIFT_ENDPOINTS=f"127.0.0.1:{port}", RIFT_TLS="e1/tls")
        assert rift.call("sh", "-c", "umask 022; rift invite n2 --etc e1 > token").returncode == 0
        yield rift
    finally:
        for path in tmp_path.glob("d*/serve.pid"):
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(path.read_text()), signal.SIGKILL)


def expire(rift: Shell, certificate: str, authority: str) -> None:
    command = f"openssl x509 -in {certificate} -days 0 -key {authority}/ca.key"
    if not certificate.endswith("ca.crt"):
        command = (
            f"openssl x509 -in {certificate} -x509toreq -copy_extensions copy -key {certificate[:-3]}key | "
            f"openssl x509 -req -copy_extensions copy -days 0 -CA {authority}/ca.crt -CAkey {authority}/ca.key"
        )
    done = rift.call("sh", "-c", command)
    assert done.returncode == 0, done.stderr
    (rift.folder / certificate).write_text(done.stdout)


def test_a_repeated_join_uses_corrected_flags_until_it_is_a_member(first: Shell) -> None:
    taken, free = free_port(), free_port()
    with socket.create_server(("127.0.0.1", taken + 100)):
        assert f"port {taken + 100} is in use" in first.refused(f"join token {flags(2, taken)}")
    (first.folder / "d9").mkdir()
    (first.folder / "d9/format").write_text("99")
    assert "failed to start" in first.refused(f"join token {flags(2).replace('d2', 'd9')}")
    assert f"n2 serves at 127.0.0.1:{free}" in first(f"join token {flags(2, free)}")
    assert f":{free}" in first("join token --etc e2")
    assert "e2/node.toml" in first.refused(f"join token {flags(2)}")
    (first.folder / "token").write_text(first("invite n2 --etc e1"))
    twice = first.refused(f"join token {flags(3)}")
    assert "n2 already runs" in twice and "replace" not in twice


def test_a_refused_join_stops_its_node_and_advises_to_replace(first: Shell) -> None:
    first(f"join token {flags(2)}")
    first(f"join - {flags(3)}", input=first("invite n3 --etc e1"))
    healthy = "_system: 3 of 3 replicas available"
    eventually(lambda: healthy in first("status"), "all three vote")
    os.kill(int((first.folder / "d2/serve.pid").read_text()), signal.SIGKILL)
    (first.folder / "token").write_text(first("invite n2 --etc e1"))
    port = free_port()
    refused = first.refused(f"join token {flags(4, port)}")
    assert "rift join --replace" in refused and "was stopped" in refused
    assert "members replace" not in refused and "runs as process" not in refused
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", port))
    first.refused("join token --etc e4 --accept-loss", 1)
    assert f"n2 serves at 127.0.0.1:{port}" in first("join token --etc e4 --replace --accept-loss")


def test_the_key_of_a_node_counts_only_while_it_is_a_member(first: Shell) -> None:
    first.call("sh", "-c", "umask 022; rift auth add shop --read bank > shop")
    assert [(first.folder / name).stat().st_mode & 0o777 for name in ("token", "shop")] == [0o600, 0o600]
    first("certs node n2 --ca e1/ca")
    second = first.setting(RIFT_TLS="n2-tls")
    assert "not a member" in second.refused("keyspace create early --mode cp")
    first(f"join token {flags(2)}")
    assert sorted(path.name for path in (first.folder / "e2").iterdir()) == ["env", "node.toml", "tls"]
    second("members remove n2")
    assert "not a member" in second.refused("keyspace create late --mode cp")
    assert "is unreachable at" not in first.call("sh", "-c", ". e2/env; rift doctor 2>&1").stdout


def holder_of(first: Shell, prefix: str) -> Shell:
    """A client with one of the three pairs of certificate and key in the token."""
    token, folder = json.loads((first.folder / "token").read_text()), first.folder / f"{prefix}held"
    folder.mkdir()
    for name, key in (("ca.crt", "authority"), ("tls.crt", prefix + "certificate"), ("tls.key", prefix + "key")):
        (folder / name).write_text(token[key])
    return first.setting(RIFT_TLS=str(folder))


def test_a_token_expires_within_a_day(first: Shell) -> None:
    for prefix in ("root_", "user_"):
        holder_of(first, prefix)
        assert "will expire" in first.call("openssl", "x509", "-in", f"{prefix}held/tls.crt", "-checkend", "86401").stdout
    expire(first, "user_held/tls.crt", "e1/ca")
    token, expired = json.loads((first.folder / "token").read_text()), (first.folder / "user_held/tls.crt").read_text()
    (first.folder / "token").write_text(json.dumps({**token, "root_certificate": expired, "user_certificate": expired}))
    assert "token has expired" in first.refused(f"join token {flags(2)}")
    first("auth add join-n7-until-1700000000000 --no-token")
    third = json.loads(first("invite n3 --etc e1"))
    assert [user["name"] for user in first.json("auth ls")["users"]] == [token["user"], third["user"]]


def test_a_used_or_revoked_token_opens_nothing(first: Shell) -> None:
    user = holder_of(first, "user_")
    user("keyspace ls")
    first("invite n2 --etc e1")
    first("keyspace create bank --mode cp")
    first("backup create saved")
    assert first.call("grep", "-r", "join-n2", "saved").returncode == 1
    first(f"join token {flags(2)}")
    eventually(lambda: not first.json("auth ls")["users"], "the token's user is gone")
    assert "no valid token" in user.refused("keyspace ls")
    for prefix in ("", "root_"):
        assert "no unencrypted private key" in holder_of(first, prefix).refused("get --ks bank a", 1)
    assert "already used or revoked" in first.refused(f"join token {flags(3)}")
    invited = first.attempt("invite n3 --etc e1")
    (first.folder / "token").write_text(invited.stdout)
    first(invited.stderr.partition("To revoke it: rift ")[2].splitlines()[0])
    assert "already used or revoked" in first.refused(f"join token {flags(3)}")


def test_the_doctor_asks_other_nodes_while_its_own_is_down(first: Shell) -> None:
    first(f"join token {flags(2)}")
    eventually(lambda: "," in first.call("sh", "-c", ". e1/env; echo $RIFT_ENDPOINTS").stdout, "n1 lists n2")
    os.kill(int((first.folder / "d1/serve.pid").read_text()), signal.SIGKILL)
    found = json.loads(first.call("sh", "-c", ". e1/env; rift doctor -o json").stdout)["findings"]
    assert [one for one in found if one["severity"] == "problem" and "n1" in one["cause"]]
    alone = first.refused("doctor", 5)
    assert first.variables["RIFT_ENDPOINTS"] in alone and "RIFT_TLS" not in alone


def test_a_machine_joins_while_the_ca_is_rotated(first: Shell) -> None:
    first("certs init --ca new")
    with (first.folder / "e1/tls/ca.crt").open("a") as trusted:
        trusted.write((first.folder / "new/ca.crt").read_text())
    for words in ("invite n3 --etc e1", "certs node n1 --ca e1/ca --out e1/tls"):
        assert "has a later CA" in first.attempt(words).stderr
    shutil.rmtree(first.folder / "e1/ca")
    (first.folder / "new").rename(first.folder / "e1/ca")
    invited = first.attempt("invite n2 --etc e1")
    assert "later CA" not in invited.stderr
    (first.folder / "token").write_text(invited.stdout)
    user = holder_of(first, "user_")
    eventually(lambda: user.attempt("keyspace ls").returncode == 0, "n1 trusts the new CA")
    first(f"join token {flags(2)}")


@pytest.mark.parametrize("name", ["tls.crt", "ca.crt"])
def test_a_client_names_its_expired_certificate(closed: Cluster, tmp_path: Path, name: str) -> None:
    folder = shutil.copytree(closed.folder / "root-tls", tmp_path / "tls")
    expire(closed.rift, str(folder / name), "riftkv-ca")
    done = closed.rift.setting(RIFT_TLS=str(folder)).attempt("get --ks bank a")
    assert f"{name} has expired" in done.stdout + done.stderr
    with pytest.raises(riftkv.NotDone, match=f"{name} has expired"):
        riftkv.connect(closed.endpoints, tls=folder)


def test_an_authority_that_expires_first_is_named(tmp_path: Path) -> None:
    with running(tmp_path, 1, is_closed=True) as cluster:
        rift = cluster.rift
        short = rift.call(*"openssl x509 -in riftkv-ca/ca.crt -days 5 -key riftkv-ca/ca.key".split()).stdout
        for folder in ("riftkv-ca", "n1-tls"):
            (tmp_path / folder / "ca.crt").write_text(short)
        eventually(lambda: "the CA certificate of n1 expires in 4 days" in rift("doctor"), "the doctor tells")
        assert "change the CA" in rift("status")
        assert rift.json("certs node n2")["end_ms"] == rift.json("status")["nodes"][0]["certificate_end_ms"]
        expire(rift, "n1-tls/tls.crt", "riftkv-ca")
        eventually(lambda: "certificate has expired" in rift.attempt("doctor").stdout, "the node refuses the new file")


def test_del_all_refuses_a_stray_key(closed: Cluster) -> None:
    closed.rift("put --ks bank acct:1 100")
    for words in (f"--all --endpoints {closed.endpoints} acct:2", f"--endpoints {closed.endpoints} acct:2 --all"):
        assert "--all with a key" in closed.rift.refused(f"del --ks bank {words}", 1)
    closed.rift.refused(f"del --ks bank --prefix '' --all --endpoints {closed.endpoints} acct:2", 1)
    assert closed.rift("get --ks bank acct:1 -o raw") == "100"


def test_a_forked_worker_that_cannot_connect_says_why(closed: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    """Only the process id changes here: a real fork can hang the parent in grpcio 1.51."""
    with riftkv.connect(closed.endpoints, tls=closed.folder / "root-tls"), monkeypatch.context() as child:
        child.setenv("GRPC_ENABLE_FORK_SUPPORT", "0")
        child.setattr(os, "getpid", lambda: -1)
        with pytest.raises(riftkv.NotDone, match="GRPC_ENABLE_FORK_SUPPORT"):
            riftkv.connect(closed.endpoints)


def test_a_leaving_node_is_told_to_keep_its_data() -> None:
    with cluster_up("--nodes 3", RIFT_NODE_REPAIR_RATE="100kB") as cluster:
        rift = cluster.rift
        rift("keyspace create carts --mode ap --copies 2")
        rift("import --ks carts --file -", input="".join(f"k{number}=v\n" for number in range(5000)))
        interrupted = "timeout 2 rift members remove n3; rift members list"
        eventually(lambda: "leaving" in rift.call("sh", "-c", interrupted).stdout, "the removal begins")
        rift("cluster down")
        assert "n3 is still leaving" in str(rift.attempt("cluster up"))


def test_the_wildcard_address_serves_ipv6_on_every_port(tmp_path: Path) -> None:
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip("this machine has no IPv6")
    with running(tmp_path, 1, is_closed=True, http="0.0.0.0:0", redis_listen="0.0.0.0:0") as cluster:
        for key in ("http", "redis_listen"):
            for host in ("::1", "127.0.0.1"):
                socket.create_connection((host, cluster.nodes[0].port(key))).close()


def test_an_invitation_needs_the_ca_of_the_cluster(first: Shell) -> None:
    assert "with the same --etc" in first.refused("invite n3 --etc elsewhere")
    shutil.rmtree(first.folder / "e1/ca")
    first("certs init --ca e1/ca")
    assert "is not the CA" in first.refused("invite n3 --etc e1")


def test_a_machine_joins_a_cluster_with_regions_only_with_a_region(first: Shell) -> None:
    first("members label n1 --region us")
    join = f"join token {flags(2)}"
    assert "lowercase" in first.refused(f"{join} --region EU")
    assert "node.region" in first.refused(join)
    first(f"{join} --region eu")
    assert [member["region"] for member in first.json("members list")["members"]] == ["us", "eu"]
    assert "node.region is 'EU'" in first.refused("serve --config e2/node.toml --region EU", 1)
