"""Both SDKs, `rift` and redis-py on a cluster with regions."""
from __future__ import annotations

import json
from typing import Any, Iterator

import jsonschema
import pytest
import redis

import riftkv
from clusters import BUILD, PATIENCE, RIFT, TOP, Shell, eventually, run
from riftkv import Level
from riftkv.testing import Cluster, local_cluster

HOUR = 3600
CPP = BUILD / "tests/clients/regions"


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("RIFT_BINARY", str(RIFT))
        with local_cluster(regions="us=1,eu=2,asia=1", round_trip=0.01) as one:
            assert one.regions == {"us": ("n1",), "eu": ("n2", "n3"), "asia": ("n4",)}
            one.heal()
            one.client().keyspace("bank").put("a", "1")
            far = one.client("asia").keyspace("bank")
            assert far.get("a").text == "1"
            eventually(lambda: far.get("a", max_staleness=HOUR).receipt.reached == Level.ONE, "n4 can prove a bound")
            yield one


@pytest.fixture
def rift(cluster: Cluster) -> Shell:
    return Shell(cluster.directory)


def receipt(rift: Shell, words: str) -> Any:
    reply = rift.json(words + " --deadline 60s")
    jsonschema.validate(reply, json.loads((TOP / "docs/schemas/reply.json").read_text()))
    return reply["receipt"]


def test_the_option_wins_over_the_variable_and_that_over_the_endpoint(
        cluster: Cluster, rift: Shell, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("RIFT_ENDPOINTS", cluster.endpoints.split(",")[2])
    for option, variable, expected in [("", "", "eu"), ("", "asia", "asia"), ("us", "asia", "us")]:
        monkeypatch.setenv("RIFT_REGION", variable)
        assert f"region {expected}" in rift("put --ks carts k v" + (f" --region {option}" if option else ""))
        assert run(CPP, option, "local_majority").startswith(f"{expected} local_majority\n")
        with riftkv.connect(region=option, deadline=PATIENCE) as client:
            assert client.keyspace("carts").put("k", "v").receipt.region == expected


def test_an_unknown_region_lists_the_known_ones(cluster: Cluster, rift: Shell) -> None:
    assert "asia, eu, us" in rift.refused("get --ks bank a --region mars", 1)
    assert "asia, eu, us" in run(CPP, "mars", "one")
    with pytest.raises(riftkv.NotDone, match="asia, eu, us"):
        cluster.client(region="mars")
    assert cluster.client("n2", region="mars").keyspace("carts").get("k").receipt.region == "eu"
    assert receipt(rift, "get --ks carts k --via n2 --region mars")["region"] == "eu"


@pytest.mark.parametrize("name, level", [("LOCAL_QUORUM", "local_majority"), ("Each_Quorum", "each_majority"),
                                         ("quorum", "majority")])
def test_levels_have_the_names_of_cassandra_too(cluster: Cluster, rift: Shell, name: str, level: str) -> None:
    assert receipt(rift, f"put --ks carts k v -c {name}")["level_asked"] == level
    assert run(CPP, "eu", name).startswith(f"eu {level}\n")
    assert cluster.client().keyspace("carts").get("k", level=Level.parse(name)).receipt.asked.name == level.upper()
    for db in (0, 1):  # cp, ap
        with redis.Redis.from_url(cluster.redis_url("n2", db), decode_responses=True) as port:
            port.execute_command("RIFT.LEVEL", name)
            assert port.set("redis", name) and port.get("redis") == name
            assert port.execute_command("RIFT.LEVEL") == level


def test_a_page_with_keys_of_earlier_answers_claims_only_the_bound(cluster: Cluster, rift: Shell) -> None:
    cluster.create_keyspace("wide", partitions=2)
    rift("mput --ks wide --deadline 60s " + " ".join(f"{{tag}}{number}=v" for number in range(1001)))
    # A replica within the bound may still lack keys. It would then need only one page.
    rift("converge wide")
    last = json.loads(rift("scan --ks wide --limit 0 --max-staleness 1h -o json --deadline 60s").splitlines()[-1])
    assert last["receipt"]["staleness_bound_ms"] == HOUR * 1000


def test_bad_bounds_are_refused(cluster: Cluster, rift: Shell) -> None:
    for flags in ("0s", "25h", "soon", "1s -c all"):
        assert "--max-staleness" in rift.refused(f"get --ks bank a --max-staleness {flags}", 1)
    assert "ap keyspace" in rift.refused("get --ks carts a --max-staleness 1s")
    bank = cluster.client().keyspace("bank")
    for bound in (0, -1, float("nan"), 25 * HOUR):
        with pytest.raises(ValueError, match="max_staleness"):
            bank.get("a", max_staleness=bound)
    with pytest.raises(riftkv.NotDone, match="only one of them"):
        bank.get("a", level=Level.ALL, max_staleness=1)


def test_a_region_that_is_cut_off_serves_what_it_can_promise(cluster: Cluster, rift: Shell) -> None:
    cluster.cut("asia")
    try:
        cluster.client(region="us").keyspace("bank").put("a", "2")
        recorded = len(cluster.history.read_text().splitlines())
        client = cluster.client(region="asia")
        bank, carts = client.keyspace("bank"), client.keyspace("carts")
        items = [bank.get("a", max_staleness=HOUR), *bank.multi_get(["a"], max_staleness=HOUR),
                 *bank.scan("a", max_staleness=HOUR)]
        assert [(item.text, item.receipt.region) for item in items] == [("1", "asia")] * 3
        for verb in ("get", "mget", "scan"):
            told = receipt(rift, f"{verb} --ks bank a --region asia --max-staleness 1h")
            assert (told["region"], told["staleness"]) == ("asia", "bounded")
        assert run(CPP, "asia", "local_quorum") == "asia local_majority\n" + "asia one\n" * 3
        lines = map(json.loads, cluster.history.read_text().splitlines()[recorded:])
        reads = [line for line in lines if (line["type"], line["f"]) == ("invoke", "read")]
        assert [(line["level"], line["max_staleness_ms"]) for line in reads] == [("one", HOUR * 1000)] * 7
        with redis.Redis.from_url(cluster.redis_url("n4")) as port:
            port.execute_command("RIFT.LEVEL", "1h")
            assert port.get("a") == b"1"

        assert bank.get("a", max_staleness=0.001).text == "2"
        assert rift("get --ks bank a --region asia --max-staleness 1ms --deadline 60s") == "2\n"
        assert carts.put("k", "cut").receipt.acknowledged_by == (4,)
        with pytest.raises(riftkv.NotDone):
            carts.get("k", level=Level.EACH_MAJORITY, deadline=1)
    finally:
        cluster.heal()


def test_only_other_levels_leave_a_region_that_is_down(cluster: Cluster, rift: Shell) -> None:
    cluster.kill("n4")
    carts = cluster.client(region="asia").keyspace("carts")
    with pytest.raises(riftkv.NotDone):
        carts.put("stays", "v", deadline=1)
    assert "in region asia" in rift.refused("put --ks carts stays v --region asia --deadline 2s")
    assert not list(carts.scan("stays"))
    assert not carts.get("stays", level=Level.MAJORITY)
    assert receipt(rift, "get --ks carts stays --region asia -c majority")["region"] != "asia"
