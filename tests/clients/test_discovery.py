"""connect() without endpoints finds the same cluster as `rift`."""
from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Iterator

import pytest

import riftkv
from clusters import PATIENCE, Cluster, Shell
from conftest import running


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with running(1) as one:
        one.rift("put --ks bank found yes --deadline 60s")
        yield one


@pytest.fixture(autouse=True)
def empty_environment(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    for name in ("RIFT_ENDPOINTS", "RIFT_CLUSTER", "RIFT_TLS", "RIFT_TOKEN", "RIFT_TOKEN_FILE"):
        monkeypatch.delenv(name, raising=False)


@pytest.fixture
def local(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", cluster.environment["XDG_STATE_HOME"])


def is_found() -> bool:
    with riftkv.connect(deadline=PATIENCE) as client:
        return client.keyspace("bank").get("found").found


def test_both_clients_find_the_local_cluster(local: None) -> None:
    async def main() -> None:
        async with await riftkv.aio.connect(deadline=PATIENCE) as client:
            assert await client.keyspace("bank").get("found")
    asyncio.run(main())
    assert is_found()


def test_a_named_cluster_is_found_in_the_home_directory(cluster: Cluster, tmp_path: Path,
                                                        monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / ".local/state/rift").mkdir(parents=True)
    (tmp_path / ".local/state/rift/two").symlink_to(Path(cluster.environment["XDG_STATE_HOME"], "rift/default"))
    monkeypatch.delenv("XDG_STATE_HOME")
    monkeypatch.setenv("RIFT_CLUSTER", "two")
    assert is_found()
    monkeypatch.setenv("RIFT_CLUSTER", "../rift/two")
    with pytest.raises(riftkv.NotDone, match="invalid.*RIFT_CLUSTER"):
        riftkv.connect()


def test_endpoints_come_from_the_environment(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("RIFT_ENDPOINTS", ",".join(cluster.addresses * 2))
    assert is_found()


def test_bad_endpoints_never_fall_back_to_the_local_cluster(cluster: Cluster, local: None,
                                                            monkeypatch: pytest.MonkeyPatch) -> None:
    for empty in ("", ()):
        with pytest.raises(riftkv.NotDone, match="invalid"):
            riftkv.connect(empty)
    monkeypatch.setenv("RIFT_ENDPOINTS", "127.0.0.1")
    with pytest.raises(riftkv.NotDone, match="invalid.*host:port"):
        riftkv.connect()
    riftkv.connect(cluster.addresses, deadline=PATIENCE).close()


def test_the_local_cluster_does_not_get_the_credentials_of_a_secured_one(local: None, tmp_path: Path,
                                                                         monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("RIFT_TOKEN_FILE", str(tmp_path / "missing"))
    with pytest.raises(riftkv.NotDone, match="cannot read"):
        riftkv.connect()
    monkeypatch.setenv("RIFT_TLS", str(tmp_path))
    assert is_found()


def test_the_error_says_why_there_is_no_cluster(tmp_path: Path) -> None:
    with pytest.raises(riftkv.NotDone, match="unreachable.*no local cluster in .*rift cluster up"):
        riftkv.connect()
    stopped = Shell(tmp_path)
    stopped("cluster up --nodes 1")
    stopped("cluster down")
    with pytest.raises(riftkv.NotDone, match="unreachable.*is down"):
        riftkv.connect()
    for text in ("", "[]", '{"nodes": []}', '{"nodes": [{}]}', '{"nodes": [{"listen": 1}]}'):
        (tmp_path / "rift/default/cluster.json").write_text(text)
        with pytest.raises(riftkv.NotDone, match="cluster.json is corrupt"):
            riftkv.connect()
