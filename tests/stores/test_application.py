"""Setup, check and programs on the toy store and on RiftKV; explore and shrink in the simulator."""

import json
import os
import subprocess
import sys
from pathlib import Path

import jsonschema
import pytest
from runs import BUILD, TOP

TOY = Path(__file__).parent / "toy"


@pytest.fixture
def chaos(tmp_path):
    def run(verb, *words, text=None):
        if text:
            (tmp_path / "e.toml").write_text(text)
        done = subprocess.run([BUILD / "rift", "chaos", verb, *words, "-o", "json"], cwd=tmp_path, stdout=subprocess.PIPE,
                              env={**os.environ, "FLAW": "", "PYTHON": sys.executable, "RIFT": str(BUILD / "rift")}, timeout=300)
        value = json.loads(done.stdout)
        schema = value["schema"].removeprefix("rift.").removesuffix("/1")
        jsonschema.validate(value, json.loads((TOP / f"docs/schemas/{schema}.json").read_text()))
        return done.returncode, value
    return run


def test_a_failed_check_is_fail_with_its_output(chaos, tmp_path):
    status, results = chaos("run", "e.toml", text=f"store = '{TOY}'" + r"""
        nodes = 1
        length = "1s"
        setup = 'echo setup >$SHARED_DIR/log; printf "{\"sex\":\"f\"}"'
        check = 'cat $SHARED_DIR/log; printf "\074blink>" >&2; (exit 3); true'
        load = [{command = 'trap "echo {node} stops >>$SHARED_DIR/log; exit 0" TERM; sleep 600 & wait'}]""")
    assert (status, results["rows"], results["application"]["output"]) == (4, [], "setup\nn1 stops\n<blink>")
    assert int(results["leaders"][0]["end_ms"]) > 0
    for name in ("report.html", "junit.xml"):
        assert "&lt;blink" in (tmp_path / "rift-chaos" / name).read_text()


def test_a_printed_history_is_judged_by_its_own_final_read(chaos):
    status, results = chaos("run", "e.toml", text=f"store = '{TOY}'" + """
        nodes = 1
        length = "1s"
        [[load]]
        on_stores = true
        command = '''$PYTHON - <<END\nif True:
            import json, signal, sys, time
            def say(f, value):
                for kind in ("invoke", "ok"):
                    print(json.dumps({"type": kind, "f": f, "value": ["orders", value], "process": 1,
                                      "time": time.monotonic_ns()}))
            signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
            say("add", "tea")
            signal.sigwait([signal.SIGTERM])
            say("read", "tea")
            sys.exit("my own invariant broke")\nEND'''""")
    assert results["rows"][0]["verdict"] == "PASS", results["rows"][0]["reasons"]
    assert status == 4 and "my own invariant broke" in results["application"]["output"]


def test_a_run_without_a_verdict_leaves_none_of_an_earlier_run(chaos, tmp_path):
    text = "nodes = 1\nlength = '1s'\nload = [{command = 'sleep 600'}]\ncheck = 'true'\n"
    assert chaos("run", "e.toml", text=text)[0] == 0
    (tmp_path / "e.toml").write_text(text + "setup = 'false'")
    assert subprocess.run([BUILD / "rift", "chaos", "run", "e.toml"], cwd=tmp_path).returncode == 1
    for name in ("junit.xml", "results.json", "programs/check.out"):
        assert not (tmp_path / "rift-chaos" / name).exists()


def test_a_failed_setup_is_an_error(chaos):
    status, results = chaos("run", "e.toml",
                            text=f"store = '{TOY}'\nnodes = 1\ncheck = 'true'\nsetup = 'echo no table >&2; exit 9'")
    assert status == 1 and "no table" in results["application"]["output"]


def test_the_writes_of_setup_and_check_are_no_anomaly_on_riftkv(chaos):
    status, results = chaos("run", "e.toml", "--strict", text="""nodes = 1
        length = "1s"
        setup = "$RIFT put --ks bank tea 5"
        check = "$RIFT get --ks bank tea | grep 5 && $RIFT put --ks bank tea 6"
        load = [{keyspace = "bank"}]""")
    assert (status, [row["verdict"] for row in results["rows"]], results["application"]["verdict"]) == (0, ["PASS"], "PASS")


def test_explore_finds_a_loss_and_shrink_reduces_it(chaos):
    overwriting = """nodes = 3
        length = "12s"
        keyspace = [{name = "bank", mode = "ap", merge = "lww"}]
        load = [{workload = "cart", rate = 5}]
        expect.bank.lost = "never" """
    search = ("explore", "e.toml", "--on", "sim", "--seed", "1", "--failures", "1")
    status, found = chaos(*search, "--schedules", "50", text=overwriting)
    assert status == 4
    status, small = chaos("shrink", found["failures"][0]["file"], "--on", "sim")
    assert status == 0 and small["is_minimal"] and small["steps"] <= 2 and small["length_s"] < 12
    assert chaos("run", small["file"], "--on", "sim")[0] == 4
    status, mended = chaos(*search, "--schedules", str(found["schedules"]), text=overwriting.replace("lww", "set"))
    assert (status, mended["held"]) == (0, found["schedules"])
    assert chaos("shrink", "e.toml", "--on", "sim")[0] == 2


def test_a_store_that_exceeds_its_start_limit_is_an_error(chaos, tmp_path):
    (tmp_path / "mute.toml").write_text("""title = "Mute"
        version = "echo 1"
        ports = ["mute"]
        start = ["exec sleep 600"]
        start_limit = "1s"
        client = 'exec "$PYTHON" -c "import rift_client; rift_client.serve(object())"'
        level = [{name = "plain", promises = []}]""")
    status, results = chaos("run", "e.toml", text="store = './mute.toml'\nnodes = 1")
    assert status == 1 and "not ready after 1 s" in results["rows"][0]["reasons"][0]
