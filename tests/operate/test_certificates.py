"""Certificates that expire while they are in use, and files that a node or client cannot use."""

from __future__ import annotations

import contextlib
import os
import queue
import shutil
import socket
import ssl
import subprocess
import time
from pathlib import Path
from typing import Any

import grpc
import pytest
import riftkv
from clusters import PATIENCE, RIFT, Cluster, Shell, eventually, running
from grpc.experimental.session_cache import ssl_session_cache_lru
from riftkv.v1 import kv_pb2
from test_closed import channel_of, handshake, tls_context

PORTS = {"redis_listen": "127.0.0.1:0", "http": "0.0.0.0:0"}
LIFE = 20  # seconds; enough to connect on a busy machine
CATALOG = "/riftkv.v1.AdminService/Catalog"
SIGNER = """[ca]
default_ca = it
[it]
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
copy_extensions = copy
policy = names
[names]
commonName = supplied
"""


def sh(rift: Shell, script: str) -> None:
    done = rift.call("sh", "-ec", script)
    assert done.returncode == 0, done.stderr


def end_at(rift: Shell, stem: str, end: int, authority: str = "riftkv-ca") -> None:
    """Signs STEM.crt again. `rift certs` counts only whole days."""
    (rift.folder / "signer").write_text(SIGNER)
    (rift.folder / "index").write_text("")
    date = time.strftime("%y%m%d%H%M%SZ", time.gmtime(end))
    sh(
        rift,
        f"openssl x509 -in {stem}.crt -x509toreq -copy_extensions copy -key {stem}.key -out request\n"
        f"openssl ca -batch -notext -config signer -cert {authority}/ca.crt -keyfile {authority}/ca.key "
        f"-enddate {date} -in request -out signed; mv signed {stem}.crt",
    )


def make_authority(rift: Shell, name: str) -> None:
    sh(rift, f"mkdir {name}; openssl req -x509 -newkey ed25519 -nodes -subj /CN={name} -keyout {name}/ca.key -out {name}/ca.crt")


def connect(cluster: Cluster, port: str, folder: str) -> ssl.SSLSocket:
    plain = socket.create_connection(("127.0.0.1", cluster.nodes[0].port(port)), PATIENCE)
    return tls_context(cluster, folder).wrap_socket(plain, server_hostname="riftkv")


def exchange(connection: ssl.SSLSocket, request: bytes = b"") -> bytes:
    """Empty if the node has closed the connection."""
    try:
        connection.sendall(request)
        return connection.recv(4096)
    except (ConnectionError, ssl.SSLError):
        return b""


class Holder:
    """Every kind of open connection, with one certificate."""

    def __init__(self, cluster: Cluster, folder: str) -> None:
        self.cluster, self.folder = cluster, folder
        self.sessions = ssl_session_cache_lru(4)
        assert [self.call_in_old_session() for _ in range(2)] == [grpc.StatusCode.OK] * 2
        self.channel = channel_of(cluster, cluster.nodes[0].port(), folder)
        self.requests: queue.Queue[bytes | None] = queue.Queue()
        self.pipe = self.channel.stream_stream("/riftkv.v1.KvService/Pipe")(iter(self.requests.get, None), PATIENCE)
        assert self.pipe.initial_metadata()
        watch = kv_pb2.ExecuteRequest(operation=kv_pb2.Operation(keyspace="bank", watch={})).SerializeToString()
        self.watch = self.channel.unary_stream("/riftkv.v1.KvService/Watch")(watch, PATIENCE)
        assert kv_pb2.ExecuteResponse.FromString(next(self.watch)).reply.code == "ok"
        self.subscriber, self.blocked = (connect(cluster, "redis_listen", folder) for _ in range(2))
        assert b"subscribe" in exchange(self.subscriber, b"SUBSCRIBE news\r\n")
        self.blocked.sendall(b"BLPOP jobs 0\r\n")

    def call_in_old_session(self) -> Any:
        names = ("authority/ca.crt", f"{self.folder}/tls.key", f"{self.folder}/tls.crt")
        credentials = grpc.ssl_channel_credentials(*((self.cluster.folder / name).read_bytes() for name in names))
        options = [("grpc.ssl_session_cache", self.sessions), ("grpc.ssl_target_name_override", "riftkv")]
        with grpc.secure_channel(self.cluster.endpoints, credentials, options) as channel:
            return channel.unary_unary(CATALOG).future(b"").code()

    def check_that_all_have_ended(self) -> None:
        assert self.call_in_old_session() == grpc.StatusCode.UNAVAILABLE
        for stream in (self.pipe, self.watch):
            with contextlib.suppress(grpc.RpcError):
                list(stream)
            assert stream.code() == grpc.StatusCode.UNAVAILABLE
        assert self.channel.unary_unary(CATALOG).future(b"").code() == grpc.StatusCode.UNAVAILABLE
        assert exchange(self.subscriber) == exchange(self.blocked) == b""
        self.requests.put(None)
        self.channel.close()


def make_short_chains(rift: Shell) -> int:
    """Certificates of root, each named after the part of its chain that expires at the returned time."""
    for name in ("top", "middle", "short"):
        make_authority(rift, name)
    for folder, authority in (("leaf", "riftkv-ca"), ("renewed", "riftkv-ca"), ("intermediate", "middle"), ("anchor", "short")):
        rift(f"certs client root --ca {authority} --out {folder}")
    end = int(time.time()) + LIFE
    for stem, authority in (("leaf/tls", "riftkv-ca"), ("renewed/tls", "riftkv-ca"), ("middle/ca", "top"), ("short/ca", "short")):
        end_at(rift, stem, end, authority)
    sh(rift, "cat middle/ca.crt >> intermediate/tls.crt; cat top/ca.crt short/ca.crt >> n1-tls/ca.crt")
    return end


def test_access_ends_with_the_chain_unless_the_client_has_renewed(tmp_path: Path) -> None:
    with running(tmp_path, 1, True, RIFT, **PORTS) as cluster, contextlib.ExitStack() as stack:
        rift = cluster.rift
        rift("keyspace create bank --mode cp --redis-db 0")
        rift("put --ks bank seen before")
        quiet = connect(cluster, "redis_listen", "root-tls")
        end = make_short_chains(rift)
        bank = stack.enter_context(riftkv.connect(cluster.endpoints, tls=tmp_path / "renewed")).keyspace("bank")
        variables = {**os.environ, **rift.variables, "RIFT_TLS": str(tmp_path / "renewed")}
        command = ["timeout", "120", str(RIFT), *"watch --ks bank seen --from 1".split()]
        watch = stack.enter_context(subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, text=True))
        stack.callback(watch.terminate)
        assert watch.stdout is not None and "before" in watch.stdout.readline()
        rift("certs client root --out renewed")
        with channel_of(cluster, cluster.nodes[0].port(), "anchor") as channel:
            channel.unary_unary(CATALOG)(b"", PATIENCE, wait_for_ready=True)  # the node has reloaded ca.crt
        holders = [Holder(cluster, folder) for folder in ("leaf", "intermediate", "anchor")]
        unused = stack.enter_context(channel_of(cluster, cluster.nodes[0].port(), "leaf"))
        unused.unary_unary("/grpc.health.v1.Health/Check")(b"")
        eventually(lambda: time.time() > end - 2, "the end is near")  # HTTP connections are short
        scrapes = [connect(cluster, "http", holder.folder) for holder in holders]
        eventually(lambda: time.time() > end, "the end")

        assert [exchange(scrape, b"GET /metrics HTTP/1.1\r\n\r\n") for scrape in scrapes] == [b""] * 3
        assert unused.unary_unary(CATALOG).future(b"").code() == grpc.StatusCode.UNAVAILABLE
        for holder in holders:
            holder.check_that_all_have_ended()
        assert exchange(quiet, b"RPUSH jobs one\r\n") == exchange(quiet, b"LLEN jobs\r\n") == b":1\r\n"
        bank.put("seen", "afterwards")
        assert "afterwards" in watch.stdout.readline()


def test_a_peer_is_cut_off_unless_it_has_renewed(tmp_path: Path) -> None:
    with running(tmp_path, is_closed=True) as cluster:
        rift, (first, _, third) = cluster.rift, cluster.nodes
        rift("keyspace create bank --mode cp")
        end = int(time.time()) + LIFE
        for number, node in enumerate(cluster.nodes[1:], 2):
            node.stop()
            end_at(rift, f"n{number}-tls/tls", end)
            node.start()
        eventually(lambda: rift.attempt("put --ks bank a 1 -c all").returncode == 0, "all are connected")
        rift("certs node n2")
        eventually(lambda: time.time() > end, "the end")

        def has_link(log: Path, peer: str) -> bool:
            lines = [line for line in log.read_text().splitlines() if f"peer={peer} lane=" in line]
            last = {line.partition("lane=")[2].split()[0]: line for line in lines}
            return any("link_up" in line for line in last.values())

        eventually(lambda: not has_link(first.log, "n3") and not has_link(third.log, "n1"), "n3 is cut off both ways")
        rift("put --ks bank a 2 --deadline 30s")
        assert "node's certificate has expired" in rift.refused(f"keyspace ls --endpoints {third.address}", 5)
        rift("certs node n3")
        eventually(lambda: rift.attempt("put --ks bank a 3 -c all").returncode == 0, "n3 is back")


def test_a_failed_reload_gives_its_reason_and_every_port_keeps_serving(tmp_path: Path) -> None:
    with running(tmp_path, 1, True, RIFT, **PORTS) as cluster:
        rift, node = cluster.rift, cluster.nodes[0]
        (tmp_path / "node.toml").write_text(f"[node]\nid = 1\ndata = 'n1'\ntls = '{tmp_path}/n1-tls'\n")
        shutil.copytree(tmp_path / "n1-tls", tmp_path / "good")

        def shown() -> set[str]:
            ports = [node.port(key) for key in ("listen", "peer_listen", *PORTS)]
            return {handshake(tls_context(cluster, "good"), port)[1]["serialNumber"] for port in ports}

        before = shown()
        for script, reason in (
            ("head -n -1 good/ca.crt >> n1-tls/ca.crt; rift certs node n1", "certificate 2 in ca.crt is damaged"),
            ("openssl pkey -in good/tls.key -aes256 -passout pass:word >n1-tls/tls.key; cp good/ca.crt n1-tls", "unencrypted"),
        ):
            sh(rift, script)
            assert reason in rift.refused("config check node.toml")
            eventually(lambda: reason in node.log.read_text(), "the log tells")
            failures = cluster.counter("certificate_failures")
            eventually(lambda: cluster.counter("certificate_failures") > failures, "the next reload fails")
            assert shown() == before and "renewed" not in node.log.read_text()
        assert reason in rift.attempt("doctor").stdout
        rift("certs node n1")
        eventually(lambda: not shown() & before, "every port shows the new certificate")
        assert cluster.counter("certificate_failures") == 0


def test_a_certificate_that_tls_cannot_use_fails_the_check(tmp_path: Path) -> None:
    rift = Shell(tmp_path)
    (tmp_path / "node.toml").write_text(f"[node]\nid = 1\ndata = 'n1'\ntls = '{tmp_path}/n1-tls'\n")
    sh(rift, "rift certs init; rift certs node n1; openssl genrsa -out n1-tls/tls.key 512")
    end_at(rift, "n1-tls/tls", int(time.time()) + 3600)
    assert "key too small" in rift.refused("config check node.toml")
    sh(rift, "rm n1-tls/ca.crt; mkfifo n1-tls/ca.crt")
    assert "ca.crt is not a regular file" in rift.refused("config check node.toml")


def test_a_client_names_its_unusable_key(tmp_path: Path) -> None:
    rift = Shell(tmp_path, RIFT_TLS="n7-tls")
    sh(rift, "rift certs init; rift certs node n7")
    assert "another node or user" in rift.refused("certs client n7")
    with socket.create_server(("127.0.0.1", 0)) as silent:
        address = f"127.0.0.1:{silent.getsockname()[1]}"
        for option, reason in (("", "is the key of another"), ("-aes256 -passout pass:word", "contains no unencrypted")):
            sh(rift, f"openssl pkey -in riftkv-ca/ca.key {option} -out n7-tls/tls.key")
            assert f"tls.key {reason}" in rift.refused(f"get --ks bank a --endpoints {address}", 1)
            with pytest.raises(riftkv.NotDone, match="tls.key is not the unencrypted key"):
                riftkv.connect(address, tls=tmp_path / "n7-tls")
