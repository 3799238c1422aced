"""[[service]] on real processes: a front that needs a back, beside a toy store or RiftKV."""

import json
import os
import subprocess
import sys
from pathlib import Path

import jsonschema
import pytest
from runs import BUILD, TOP

HERE = Path(__file__).parent
SERVICES = """
[[service]]
name = "back"
command = 'exec $RELAY serve'
ready = '$RELAY ask $HOST:$PORT'

[[service]]
name = "front"
on = "n2"
command = '%s'
ready = '$RELAY ask $HOST:$PORT'
%s

[[load]]
command = 'exec $RELAY load $SERVICE_front'
"""


def run(folder, top, front="exec $RELAY serve $SERVICE_back", more="", store=HERE / "mirror"):
    (folder / "e.toml").write_text(f"store = '{store}'\nnodes = 2\ncheck = '$RELAY ask $SERVICE_front'\n{top}\n"
                                   + SERVICES % (front, more))
    variables = {**os.environ, "FLAW": "", "PYTHON": sys.executable, "RELAY": f"{sys.executable} {HERE / 'relay.py'}",
                 "RIFT": str(BUILD / "rift")}
    done = subprocess.run([BUILD / "rift", "chaos", "run", "e.toml", "--out", "out", "-o", "json"], cwd=folder,
                          env=variables, stdout=subprocess.PIPE, timeout=300)
    results = json.loads(done.stdout)
    jsonschema.validate(results, json.loads((TOP / "docs/schemas/results.json").read_text()))
    return results, results["application"]["verdict"], "\n".join(results["application"]["reasons"])


def log(folder, name):
    return (folder / "out/programs" / name).read_text().split()


def activities(results, name):
    lane, = (lane for lane in results["application"]["lanes"] if lane["name"] == name)
    return [period["activity"] for period in lane["periods"] if period["activity"] != "idle"]


def test_the_clock_waits_for_a_slow_service_and_a_kill_restarts_it(tmp_path):
    results, verdict, reasons = run(tmp_path, "length = '4s'\nstep = [{at = '2s', for = '0.5s', kill = 'front'}]",
                                    front="SLOW=2.5 exec $RELAY serve $SERVICE_back")
    assert verdict == "PASS", reasons
    assert activities(results, "front(n2)")[:3] == ["working", "down", "starting"]
    assert log(tmp_path, "service-front-n2.log") == ["started", "started", "stopped"]
    assert "programs/service-front-n2.log" in (tmp_path / "out/report.html").read_text()


@pytest.mark.parametrize("network", ["proxies", "packets"])
@pytest.mark.parametrize("store", ["mirror", "rift"])
@pytest.mark.parametrize("step", ["cut = 'front / back'", "cut = 'back > front'", "cut = 'n1 / n2'", "cut = 'c / front'",
                                  "pause = 'back'", "delay = 'back', by = '1s'"])
def test_each_fault_reaches_the_services(tmp_path, store, network, step):
    results, verdict, reasons = run(tmp_path, f"network = '{network}'\nlength = '6s'\nstep = [{{at = '2s', for = '3s', {step}}}]",
                                    store=store if store == "rift" else HERE / store)
    if results["subject"].get("why_not_packets"):
        pytest.skip(results["subject"]["why_not_packets"])
    assert verdict == "PASS", reasons
    assert "unserved" in log(tmp_path, "program-2-n2.out")


def test_a_service_on_riftkv_has_a_link_of_its_own(tmp_path):
    front = '$RELAY serve $SERVICE_back & while :; do "$RIFT" put --ks bank k v --via {endpoint}; sleep 0.2; done'
    results, verdict, reasons = run(tmp_path, "length = '5s'\nstep = [{at = '1s', for = '3s', cut = 'front / all'}]", front,
                                    store="rift")
    assert verdict == "PASS", reasons
    assert results["faults"][0]["text"] == "cut front / n1, n2"


def test_an_idle_service_does_not_pass(tmp_path):
    _, verdict, reasons = run(tmp_path, "length = '3s'\nstep = [{at = '1s', for = '1s', pause = 'n1'}]", "exec $RELAY serve")
    assert verdict == "INCONCLUSIVE" and "the service back sent nothing during the fault" in reasons


def test_the_work_of_the_setup_is_no_evidence(tmp_path):
    top = "setup = '$RELAY ask $SERVICE_back'\nlength = '3s'\nstep = [{at = '1s', for = '1s', pause = 'n1'}]"
    _, verdict, reasons = run(tmp_path, top, "exec $RELAY serve")
    assert verdict == "INCONCLUSIVE" and "the service back sent nothing" in reasons


def test_an_unfinished_restart_does_not_pass(tmp_path):
    _, verdict, reasons = run(tmp_path, "length = '3s'\nstep = [{at = '1s', for = '0.5s', restart = 'front'}]",
                              "SLOW=3 exec $RELAY serve $SERVICE_back")
    assert verdict == "INCONCLUSIVE" and "finished in time: 0" in reasons


def test_a_service_that_stays_down_fails(tmp_path):
    once = 'mkdir "$SHARED_DIR/once" && exec $RELAY serve $SERVICE_back'
    _, verdict, reasons = run(tmp_path, "length = '3s'\nstep = [{at = '1s', for = '0.5s', kill = 'front(n2)'}]", once,
                              "start_limit = '10s'")
    assert verdict == "FAIL" and "a service did not recover: front(n2)" in reasons and "exited by itself" in reasons


def test_a_service_that_exits_at_once_is_an_error_with_its_output(tmp_path):
    results, verdict, reasons = run(tmp_path, "length = '3s'", "echo no such module; exit 3")
    assert verdict == "ERROR" and "front(n2) exited with status 3 before it was ready" in reasons
    assert "no such module" in results["application"]["output"]


def test_a_restart_kills_a_service_after_its_stop_limit(tmp_path):
    deaf = 'trap "" TERM; $RELAY serve $SERVICE_back; sleep 600'
    _, verdict, reasons = run(tmp_path, "length = '5s'\nstep = [{at = '2s', for = '2s', restart = 'front'}]", deaf,
                              "stop_limit = '0.3s'")
    assert verdict == "PASS" and "front(n2) still ran 0.3 s after SIGTERM" in reasons
    assert log(tmp_path, "service-front-n2.log").count("started") == 2
