"""The Python SDK under gevent, freezegun and time-machine. scripts/setup installs them into build/patchers."""
from __future__ import annotations

import os
import sys
import textwrap
from pathlib import Path

import pytest
from clusters import PATIENCE, RIFT, TOP, run, running

GEVENT = "from gevent import monkey; monkey.patch_all()\n"
INIT = "import grpc.experimental.gevent as g; g.init_gevent()\n"
MAIN = "import patched_program; patched_program.main"
PROGRAMS = {
    "gevent": f"{GEVENT}{MAIN}()",
    "gevent_with_init": f"{GEVENT}{INIT}{MAIN}()",
    "gevent_after_import": f"import riftkv.testing\n{GEVENT}{MAIN}()",
    "gevent_with_real_threads": f"from gevent import monkey; monkey.patch_all(thread=False); {INIT}{MAIN}()",
    "freezegun_before_import": f"import freezegun; freezegun.freeze_time('2001-01-01').start(); {MAIN}()",
    "freezegun_future": f"import freezegun; {MAIN}(lambda: freezegun.freeze_time('2101-01-01'))",
    "time_machine_past": f"import time_machine; {MAIN}(lambda: time_machine.travel(1e9, tick=False))",
    "time_machine_future": f"import time_machine; time_machine.travel(4e9).start(); {MAIN}()",
}


def run_patched(source: str, **variables: str) -> str:
    path = os.pathsep.join(str(TOP / folder) for folder in ("clients/python", "tests/clients", "build/patchers"))
    variables = {**os.environ, "PYTHONPATH": path, "RIFT_BINARY": str(RIFT), **variables}
    del variables["GRPC_ENABLE_FORK_SUPPORT"]  # as users have it
    return run(sys.executable, "-Bc", source, env=variables, timeout=2 * PATIENCE)


def on_one_node(source: str, before: str = "") -> str:
    return run_patched(before + "import asyncio, riftkv.testing\nwith riftkv.testing.local_cluster(nodes=1) as cluster:\n"
                       "    bank = cluster.create_keyspace('bank')\n" + textwrap.indent(textwrap.dedent(source), "    "))


@pytest.mark.parametrize("name", PROGRAMS)
def test_every_call_works_and_keeps_its_deadline(name: str) -> None:
    run_patched(PROGRAMS[name])


def test_greenlets_see_no_event_loop_and_may_time_out() -> None:
    on_one_node("""
        import gevent
        assert asyncio._get_running_loop() is None
        cluster.pause("n1")
        with gevent.Timeout(0.1, False):
            bank.get("ann")
            raise AssertionError("a paused node has answered")
        cluster.heal()
        assert gevent.get_hub().threadpool.apply(bank.add, ("sum", 1)) == 1
        """, GEVENT)


@pytest.mark.parametrize("before, call, remedy", [
    ("", GEVENT.strip() + "; bank.get('ann')", "before connect()"),
    (GEVENT, "import gevent; gevent.get_hub().threadpool.apply(riftkv.connect)", "connect in a greenlet"),
    ("import asyncio; loop = asyncio.new_event_loop()\n" + GEVENT, "loop.run_until_complete(riftkv.aio.connect())",
     "created after gevent")], ids=["patched_late", "other_thread", "blocking_loop"])
def test_what_cannot_work_under_gevent_is_refused_with_the_remedy(before: str, call: str, remedy: str) -> None:
    assert remedy in on_one_node(f"try:\n    {call}\nexcept riftkv.NotDone as refusal:\n    print(refusal.hint)", before)


def test_a_lock_of_an_asyncio_client_is_renewed_across_a_freeze() -> None:
    on_one_node("""
        import freezegun
        async def hold():
            bank = (await riftkv.aio.connect(deadline=60)).keyspace("bank")
            async with await bank.lock("door", lease=3) as lock, await bank.watch("door") as watch:
                with freezegun.freeze_time("2001-01-01"):
                    await watch.next(0.01)
                    waiting = asyncio.ensure_future(bank.lock("door", wait=3.2))
                    await asyncio.wait([waiting])
                assert isinstance(waiting.exception(), riftkv.ConditionFailed) and not lock.is_lost
        asyncio.run(hold())
        """)


def test_certificates_expire_by_the_real_time(tmp_path: Path) -> None:
    with running(tmp_path, 1, is_closed=True) as cluster:
        for travel in ("freezegun.freeze_time('2101-01-01')", "time_machine.travel(4e9)"):
            run_patched(f"import freezegun, riftkv, time_machine; {travel}.start(); riftkv.connect(deadline=60)",
                        RIFT_ENDPOINTS=cluster.endpoints, RIFT_TLS=str(tmp_path / "root-tls"))
