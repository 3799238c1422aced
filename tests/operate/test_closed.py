"""Who may come in: TLS, tokens and roles, on every port."""

from __future__ import annotations

import contextlib
import http.client
import os
import shutil
import socket
import ssl
import subprocess
from pathlib import Path
from typing import Any

import grpc
import pytest
import redis
import riftkv
from clusters import RIFT, Cluster, Node, Shell, eventually, running
from riftkv.v1 import admin_pb2, kv_pb2


def tls_context(cluster: Cluster, folder: str | None = None) -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=cluster.folder / "authority/ca.crt")
    context.set_alpn_protocols(["h2"])
    if folder:
        context.load_cert_chain(cluster.folder / folder / "tls.crt", cluster.folder / folder / "tls.key")
    return context


def handshake(context: ssl.SSLContext, port: int) -> tuple[str | None, Any]:
    with socket.create_connection(("127.0.0.1", port), 10) as plain, context.wrap_socket(plain, server_hostname="riftkv") as tls:
        return tls.version(), tls.getpeercert()


def channel_of(cluster: Cluster, port: int, folder: str | None = None) -> Any:
    own = [(cluster.folder / folder / name).read_bytes() for name in ("tls.key", "tls.crt")] if folder else []
    return grpc.secure_channel(
        f"127.0.0.1:{port}", grpc.ssl_channel_credentials((cluster.folder / "authority/ca.crt").read_bytes(), *own)
    )


def redis_of(cluster: Cluster, **options: Any) -> Any:
    return redis.Redis(
        port=cluster.nodes[0].port("redis_listen"),
        host="127.0.0.1",
        ssl=True,
        ssl_ca_certs=str(cluster.folder / "authority/ca.crt"),
        **options,
    )


@pytest.mark.parametrize("port", ["listen", "peer_listen", "redis_listen"])
def test_every_port_speaks_tls_1_3_and_nothing_older(closed: Cluster, port: str) -> None:
    context = tls_context(closed, "n2-tls")
    assert handshake(context, closed.nodes[0].port(port))[0] == "TLSv1.3"
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    with pytest.raises(OSError):
        handshake(context, closed.nodes[0].port(port))


def test_a_stranger_gets_the_same_refusal_from_every_call(closed: Cluster) -> None:
    channel = channel_of(closed, closed.nodes[0].port())
    refusal = "no valid token or certificate"
    for metadata in ([], [("authorization", "Bearer rift_" + "0" * 64)]):
        for method in admin_pb2.DESCRIPTOR.services_by_name["AdminService"].methods:
            with pytest.raises(grpc.RpcError) as error:
                channel.unary_unary(f"/riftkv.v1.AdminService/{method.name}")(b"", metadata=metadata)
            assert (error.value.code(), error.value.details()) == (grpc.StatusCode.PERMISSION_DENIED, "denied: " + refusal), (
                method.name
            )
        for keyspace in ("bank", "none", ""):
            request = kv_pb2.ExecuteRequest(operation=kv_pb2.Operation(keyspace=keyspace, key=b"k", get={})).SerializeToString()
            executed = channel.unary_unary("/riftkv.v1.KvService/Execute")(request, metadata=metadata)
            for answer in (executed, *channel.unary_stream("/riftkv.v1.KvService/Watch")(request, metadata=metadata)):
                assert kv_pb2.ExecuteResponse.FromString(answer).reply == kv_pb2.Reply(
                    code="denied", outcome=kv_pb2.OUTCOME_NOT_DONE, why=refusal, receipt={},
                    retry=kv_pb2.RETRY_USELESS,
                )
        pipe = channel.stream_stream("/riftkv.v1.KvService/Pipe")(iter([b""]), metadata=metadata)
        assert (pipe.code(), pipe.initial_metadata()) == (grpc.StatusCode.PERMISSION_DENIED, ())
    reflection = channel.stream_stream("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo")(iter([b""]))
    assert reflection.code() == grpc.StatusCode.PERMISSION_DENIED


def test_a_client_is_told_what_it_lacks(closed: Cluster) -> None:
    assert "RIFT_TOKEN" in closed.stranger.refused("get --ks bank a")
    assert "RIFT_TLS" in closed.stranger.setting(RIFT_TLS="").refused("get --ks bank a --deadline 1s", 5)
    assert "nowhere/ca.crt" in closed.stranger.setting(RIFT_TLS="nowhere").refused("get --ks bank a", 1)
    closed.rift("certs init --ca other")
    assert "not signed by the CA" in closed.stranger.setting(RIFT_TLS="other").refused("get --ks bank a --deadline 1s", 5)
    assert "cluster up" not in closed.stranger.setting(RIFT_TLS="other").refused("get --ks bank a --deadline 1s", 5)
    assert "token" in closed.stranger.refused("status")
    for via in ("n2", "east"):
        assert "token" in closed.stranger.refused(f"get --ks bank a --via {via}")


# Preloaded, this runs after the exit handlers, as a thread of gRPC may.
LATE_USER = """
#include <openssl/crypto.h>
#include <unistd.h>
__attribute__((destructor)) static void use_openssl() {
  if (OPENSSL_init_crypto(0, nullptr) != 1) _exit(99);
}
"""


def test_openssl_stays_usable_while_a_client_exits(closed: Cluster, tmp_path: Path) -> None:
    library = str(tmp_path / "late.so")
    subprocess.run(["g++", "-shared", "-fPIC", "-xc++", "-", "-lcrypto", "-o", library], input=LATE_USER, text=True, check=True)
    assert "RIFT_TOKEN" in closed.stranger.setting(LD_PRELOAD=library).refused("get --ks bank a")
    closed.rift.setting(LD_PRELOAD=library)("certs client late")  # uses OpenSSL before any channel


def test_roles_hold_for_each_keyspace(closed: Cluster) -> None:
    shop = closed.user("shop", "--write carts --read bank --admin scratch")
    for words in (
        "put --ks carts a 1",
        "get --ks bank a",
        "scan --ks bank",
        "export --ks bank",
        "status",
        "keyspace create scratch --mode cp",
        "keyspace drop scratch",
    ):
        shop(words)
    for words in (
        "put --ks bank a 1",
        "del --ks bank a",
        "txn --ks bank 'then put a 1'",
        "lock --ks bank job",
        "keyspace drop carts",
        "keyspace create more --mode cp",
        "members remove n3",
        "auth add friend --admin '*'",
        "txn --ks bank 'then get a' 'else put e 1'",
        "get --ks _system catalog",
    ):
        assert "shop lacks the role" in shop.refused(words), words
    assert "lacks the role admin" in closed.user("reader", "--read '*'").refused("get --ks _system catalog")
    assert [user["name"] for user in shop.json("auth ls")["users"]] == ["shop"]
    closed.rift("auth grant shop --write bank")
    shop("put --ks bank a 1")
    assert "users are skipped" in closed.user("copier", "--read '*'").attempt("backup create copied").stderr
    assert closed.rift.json("backup ls copied")["backups"][0]["users"] == 0
    closed.rift.setting(RIFT_ENDPOINTS="")(f"get --ks bank a --via {closed.nodes[0].address}")
    closed.rift("auth revoke shop bank")
    shop.refused("get --ks bank a")


def test_a_token_is_nowhere_on_the_nodes(closed: Cluster) -> None:
    user = closed.user("secretive", "--write bank")
    user("put --ks bank secret 1 --explain")
    token = user.variables["RIFT_TOKEN"].encode()
    for node in closed.nodes:
        for path in (node.log, *node.data.rglob("*")):
            with contextlib.suppress(FileNotFoundError, IsADirectoryError):
                assert token not in path.read_bytes(), path


def test_a_token_file_may_come_from_any_editor(closed: Cluster) -> None:
    token = closed.user("filed", "--read bank").variables["RIFT_TOKEN"]
    for encoding in ("utf-8", "utf-8-sig", "utf-16"):
        (closed.folder / "token").write_bytes(f"{token}\r\n".encode(encoding))
        closed.stranger.setting(RIFT_TOKEN_FILE="token")("get --ks bank a")


def test_a_rotation_ends_an_open_watch(closed: Cluster) -> None:
    user = closed.user("watcher", "--read bank")
    watch = subprocess.Popen(
        [RIFT, "watch", "--ks", "bank", "seen", "--from", "1"],
        env={**os.environ, **user.variables},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
    try:
        assert watch.stdout is not None
        closed.rift("put --ks bank seen before")
        assert "before" in watch.stdout.readline()
        closed.rift("auth rotate watcher")
        closed.rift("put --ks bank seen afterwards")
        rest = watch.communicate(timeout=30)[0]
        assert "denied" in rest and "afterwards" not in rest
    finally:
        watch.kill()


def test_a_certificate_identifies_a_user_until_it_is_removed(closed: Cluster) -> None:
    closed.rift.json("certs client batch")
    batch = closed.stranger.setting(RIFT_TLS="batch-tls")
    batch.refused("get --ks bank a")
    closed.rift.json("auth add batch --read bank --no-token")
    batch("get --ks bank a")
    batch.refused("put --ks bank a 1")
    client = redis_of(closed, ssl_certfile=closed.folder / "batch-tls/tls.crt", ssl_keyfile=closed.folder / "batch-tls/tls.key")
    assert client.get("absent") is None
    closed.rift("auth rm batch")
    batch.refused("get --ks bank a")
    with pytest.raises(redis.AuthenticationError):
        client.get("absent")


def test_a_peer_must_be_the_node_that_it_says(closed: Cluster) -> None:
    def answer_to_n2(folder: str | None) -> str:
        hello = b"\x10\x02\x28\x01\x30\x01\x42\x05\x80\x80\x80\x80\x10"
        connect = channel_of(closed, closed.nodes[0].port("peer_listen"), folder).stream_stream(
            "/riftkv.internal.v1.PeerService/Connect"
        )
        call = connect(iter([b"\x0a" + bytes([len(hello)]) + hello]), metadata=[("rift-lane", "0")], timeout=10)
        return f"{call.code().name}: {call.details()}"

    assert answer_to_n2(None).startswith("UNAVAILABLE")
    assert answer_to_n2("root-tls") == "PERMISSION_DENIED: the peer's certificate is not a node certificate"
    assert answer_to_n2("n3-tls") == "PERMISSION_DENIED: the peer's certificate belongs to another node"
    # It has another disk.
    assert answer_to_n2("n2-tls") == "PERMISSION_DENIED: the node does not accept this peer"
    assert "is not a valid host" in closed.rift.refused("certs node n4 --host n1.riftkv")
    assert "not the certificate of n2" in closed.rift.refused("serve --set node.id=2 --set node.data=x --set node.tls=n3-tls", 1)


def test_redis_clients_log_in_with_a_token(closed: Cluster) -> None:
    token = closed.user("cache", "--write carts --read bank").variables["RIFT_TOKEN"]
    for command in ("PING", "INFO", "HELLO 2", "GET a", "SUBSCRIBE a", "AUTH bank wrong", "AUTH none wrong"):
        with pytest.raises(redis.RedisError, match="Authentication required|invalid username-password"):
            redis_of(closed).execute_command(*command.split())
    carts = redis_of(closed, password=token, db=1)
    assert carts.set("large", b"x" * 900_000) and carts.get("large") == b"x" * 900_000
    assert redis_of(closed, username="cache", password=token, db=1).exists("large")
    bank = redis_of(closed, username="bank", password=token)
    assert bank.get("absent") is None
    for command in ("SET a 1", "FLUSHDB", "EVAL return 0", "SCRIPT LOAD return", "BLPOP a 1", "PUBLISH a b", "SCRIPT FLUSH"):
        with pytest.raises(redis.exceptions.NoPermissionError):
            bank.execute_command(*command.split())
    with pytest.raises(redis.exceptions.NoPermissionError):
        bank.pipeline().get("a").set("a", 1).execute()


def test_the_python_sdk_takes_tls_and_a_token(closed: Cluster) -> None:
    token = closed.user("snake", "--write carts").variables["RIFT_TOKEN"]
    with riftkv.connect(closed.endpoints, tls=closed.folder / "authority", token=token) as client:
        client.keyspace("carts").put("snake", "1")
        with pytest.raises(riftkv.NotDone, match="lacks the role"):
            client.keyspace("bank").get("a")
    with pytest.raises(riftkv.NotDone, match="no valid token"):
        riftkv.connect(closed.endpoints, tls=closed.folder / "authority")


def test_a_renewed_certificate_needs_no_restart_and_its_end_is_announced(closed: Cluster) -> None:
    node = closed.nodes[1]
    for days, is_warned in ((10, True), (365, False)):
        ports = [node.port(key) for key in ("listen", "peer_listen", "redis_listen")]
        before = handshake(tls_context(closed, "n1-tls"), ports[0])[1]["serialNumber"]
        closed.rift(f"certs node n2 --days {days}")
        for port in ports:

            def is_renewed() -> bool:
                # gRPC may have read the key of one and the certificate of the other.
                with contextlib.suppress(OSError):
                    return bool(handshake(tls_context(closed, "n1-tls"), port)[1]["serialNumber"] != before)
                return False

            eventually(is_renewed, "the new certificate is shown")
        eventually(lambda: ("the certificate expires in 9 days" in closed.rift("status")) == is_warned, "status tells")
        assert ("the certificate of n2 expires in 9 days" in closed.rift("doctor")) == is_warned
    assert "the certificate expires in 9 days" in node.log.read_text()
    closed.nodes[0].stop()  # so that its peers dial it with the new files
    closed.nodes[0].start()
    closed.await_health()
    closed.rift("put --ks bank renewed 1 -c all")


def test_the_doctor_finds_files_with_which_a_node_could_not_start_again(tmp_path: Path) -> None:
    with running(tmp_path, 1, is_closed=True) as cluster:
        certificate = tmp_path / "n1-tls/tls.crt"
        right = certificate.read_bytes()
        certificate.unlink()
        eventually(lambda: "node.tls of n1 are invalid" in cluster.rift.attempt("doctor").stdout, "the doctor tells")
        certificate.write_bytes(right)
        cluster.await_health()


def test_a_renewal_keeps_the_hosts_and_a_second_authority(tmp_path: Path) -> None:
    rift = Shell(tmp_path)
    for words in ("certs init --ca old", "certs init --ca new", "certs node n1 --ca old --host kv1.example,10.0.0.1"):
        rift(words)
    assert "a different CA" in rift.refused("certs node n1 --ca new")
    assert "another node or user" in rift.refused("certs node n2 --ca old --out n1-tls")
    both = (tmp_path / "old/ca.crt").read_text() + (tmp_path / "new/ca.crt").read_text()
    (tmp_path / "n1-tls/ca.crt").write_text(both)
    rift("certs node n1 --ca new")
    assert (tmp_path / "n1-tls/ca.crt").read_text() == both
    for name in ("-verify_hostname kv1.example", "-verify_ip 10.0.0.1", "-verify_hostname n1.riftkv"):
        assert rift.call(*f"openssl verify -x509_strict -CAfile new/ca.crt {name} n1-tls/tls.crt".split()).returncode == 0


def test_open_calls_of_a_stranger_keep_no_message(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def resident_mib() -> int:
        return int(closed.rift.json("top")["nodes"][0]["resident_bytes"]) >> 20

    monkeypatch.setenv("MALLOC_CONF", "dirty_decay_ms:0")  # or freed pages stay resident for 30 s
    with running(tmp_path, 1, is_closed=True) as closed, channel_of(closed, closed.nodes[0].port()) as channel:
        before, name = resident_mib(), bytes([0x0A, 0x80, 0x80, 0x80, 0x02]) + b"x" * (4 << 20)
        watches = []
        for _ in range(60):
            watches.append(channel.unary_stream("/grpc.health.v1.Health/Watch")(name))
            next(watches[-1])
        assert resident_mib() - before < 120  # half of what was sent


def test_http_beyond_loopback_wants_a_token(tmp_path: Path) -> None:
    with running(tmp_path, 1, is_closed=True, http="0.0.0.0:0") as cluster:

        def get(path: str, token: str = "") -> tuple[int, str]:
            connection = http.client.HTTPSConnection("127.0.0.1", cluster.nodes[0].port("http"), context=tls_context(cluster))
            connection.request("GET", path, headers={"Authorization": f"Bearer {token}"} if token else {})
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

        assert [get("/livez"), get("/readyz")] == [(200, "alive\n"), (200, "ready\n")]
        assert get("/metrics") == get("/status") == get("/metrics", "wrong") == (401, "no valid token or certificate\n")
        assert (
            "rift_certificate_expiry_timestamp_seconds" in get("/metrics", cluster.user("metrics", "").variables["RIFT_TOKEN"])[1]
        )


def test_an_exposed_node_must_be_called_insecure_unless_it_is_upgraded(tmp_path: Path) -> None:
    rift = Shell(tmp_path)
    serve = "serve --set node.id=1 --set node.data=n1 --set node.http=0.0.0.0:0"
    assert "pass --insecure" in rift.refused(serve, 1)
    assert "experiments on one machine" in rift.refused(serve + " --insecure --set node.faults=board", 1)
    node = Node(tmp_path, 1, http="0.0.0.0:0", insecure="true")
    try:
        node.start()
        assert "INSECURE" in rift(f"status --endpoints {node.address}")
        node.stop()
        assert "pass --insecure" in rift.refused(serve, 1)
        (node.data / "format").unlink()  # as earlier releases have left it
        del node.settings["insecure"]
        for _ in range(2):
            node.start()
            assert rift.json(f"status --endpoints {node.address}")["nodes"][0]["insecure"]
            node.stop()
        (node.data / "format").write_text("99\n")
        assert "storage format 99 of a newer release" in rift.refused(serve + " --insecure", 1)
    finally:
        node.stop(kill=True)


def test_roles_can_be_tried_on_an_open_cluster_and_survive_a_restart(tmp_path: Path) -> None:
    with running(tmp_path, 1) as cluster:
        cluster.rift("keyspace create bank --mode cp")
        reader = cluster.user("reader", "--read bank")
        cluster.nodes[0].stop(kill=True)
        cluster.nodes[0].start()
        cluster.rift("put --ks bank a 1")
        assert reader("get --ks bank a") == "1\n"
        reader.refused("put --ks bank a 2")


def test_init_and_join_touch_nothing_that_is_set_up(closed: Cluster, tmp_path: Path) -> None:
    rift = Shell(tmp_path)
    (tmp_path / "etc").mkdir()
    (tmp_path / "etc/node.toml").write_text("[node]\nid = 7\ndata = 'd'\n")
    assert "contains a different configuration" in rift.refused("init --etc etc --data data")
    shutil.rmtree(tmp_path / "etc")
    assert "already contains a node's data" in rift.refused(f"init --etc etc --data {closed.nodes[0].data}")
    (tmp_path / "token").write_text('{"schema":"rift.invitation/1","key":"secret"')
    assert "secret" not in rift.refused("join token --etc etc --data data")
    assert "visible to other users" in rift.refused("join '{\"key\":1}' --etc etc --data data")
    assert [path.name for path in tmp_path.iterdir()] == ["token"]


def test_a_node_can_require_client_certificates(tmp_path: Path) -> None:
    with running(tmp_path, 1, is_closed=True, client_cert_auth="true") as cluster:
        for folder, code in ((None, grpc.StatusCode.UNAVAILABLE), ("root-tls", grpc.StatusCode.OK)):
            with channel_of(cluster, cluster.nodes[0].port(), folder) as channel:
                assert channel.unary_unary("/grpc.health.v1.Health/Check").future(b"").code() == code
    without_tls = "serve --set node.id=1 --set node.data=open --set node.client_cert_auth=true"
    assert "needs node.tls" in Shell(tmp_path).refused(without_tls, 1)


def test_a_forwarded_watch_tells_nothing_after_its_token_is_replaced(closed: Cluster) -> None:
    closed.rift("keyspace create far --mode cp --copies 1")
    (owner,) = closed.rift.json("put --ks far k before")["receipt"]["acknowledged_by"]
    user = closed.user("distant", "--read far").setting(RIFT_ENDPOINTS=closed.nodes[owner % 3].address)
    eventually(lambda: user.attempt(f"get --ks far k --via n{owner % 3 + 1}").returncode == 0, "the node knows the user")
    command = [str(RIFT), *f"watch --ks far k --from 1 --via n{owner % 3 + 1}".split()]
    with subprocess.Popen(command, env={**os.environ, **user.variables}, stdout=subprocess.PIPE, text=True) as watch:
        try:
            assert watch.stdout is not None and "before" in watch.stdout.readline()
            closed.rift(f"auth rotate distant --via n{owner % 3 + 1}")
            closed.rift("put --ks far k afterwards")
            assert "afterwards" not in watch.communicate(timeout=30)[0]
        finally:
            watch.kill()
    closed.rift("keyspace drop far --yes")


def test_unread_watch_calls_of_a_stranger_leave_room_for_users(closed: Cluster) -> None:
    """A receive window of one byte keeps each refusal unsent, and so its call open."""
    request = kv_pb2.ExecuteRequest(operation=kv_pb2.Operation(keyspace="bank", watch={})).SerializeToString()
    options = [("grpc.http2.lookahead_bytes", 1), ("grpc.http2.bdp_probe", 0)]
    credentials = grpc.ssl_channel_credentials((closed.folder / "authority/ca.crt").read_bytes())
    with grpc.secure_channel(closed.nodes[0].address, credentials, options) as channel:
        calls = [channel.unary_stream("/riftkv.v1.KvService/Watch")(request) for _ in range(2200)]
        eventually(lambda: sum(call.done() for call in calls) >= 2200 - 2048, "the calls above half of the limit end")
        assert {call.code() for call in calls if call.done()} == {grpc.StatusCode.PERMISSION_DENIED}
