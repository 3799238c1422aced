"""Runs a load on three fresh nodes under perf, and shows where the servers spend their CPU time.

  scripts/profile put_pipe                   streamed puts, 64 in flight, one cp partition
  scripts/profile get_unary@1                one gRPC call at a time
  scripts/profile cp16_put_pipe@1024         16 cp partitions; ap16_... runs at level ONE
  scripts/profile mib_put                    values of 1 MiB; also: million_keys_put
  scripts/profile put_pipe --thread shard    only the threads that run the replicas
  scripts/profile idle1275                   1,275 cp partitions without clients

The figures are microseconds of CPU per operation, summed over the nodes. Those of an idle cluster
are per node and second, so 10,000 is 1% of a core. A function's time includes what was inlined into
it, but not what it calls. Read the threads first, because the busiest one limits the throughput.
The libraries then tell RiftKV's own code from the kernel's, gRPC's and RocksDB's.

Sampling slows the servers. To judge a change, use scripts/bench_compare --against.
"""
from __future__ import annotations

import argparse
import contextlib
import json
import re
import shutil
import subprocess
from collections import Counter
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Callable, Iterator, NamedTuple

import loads
import programs
import servers
from loads import Figures
from programs import Failed, positive, positive_seconds

# Virtual machines often lack the hardware's counters. An odd rate stays out of step with timers.
RECORD = ["perf", "record", "--event", "cpu-clock", "--freq", "1999", "--no-buildid-cache"]
SAMPLE = re.compile(r"\s*(?P<thread>.+?)\s+(?P<pid>\d+)\s+[0-9a-f]+ (?P<function>.*) \((?P<file>[/\[].*)\)")
#: Libraries that may be linked into the program, and how the names of their functions begin.
LINKED_IN = {"gRPC": r"grpc|gpr_|pollset_|cq_|tcp_", "protobuf": r"google::protobuf", "Abseil": r"absl::",
             "RocksDB": r"rocksdb::", "Asio": r"asio::", "C++ templates": r"std::"}


class Sample(NamedTuple):
    thread: str
    library: str
    function: str


def check_perf() -> None:
    if not shutil.which("perf"):
        raise Failed("perf is not installed. Run scripts/setup --dev, or install your distribution's package of it.")
    tried = subprocess.run([*RECORD, "--output", "-", "true"], capture_output=True)
    if tried.returncode != 0:
        raise Failed("perf cannot record here. It needs root or `sysctl kernel.perf_event_paranoid=1`, and in a container "
                     f"the capability PERFMON. perf says:\n{tried.stderr.decode(errors='replace').strip()}")


@contextlib.contextmanager
def recording(nodes: servers.Servers, options: argparse.Namespace) -> Iterator[None]:
    """perf starts its command when it is ready, and ends with it. So the echo of `cat` marks the start."""
    command = [*RECORD, "--output", str(options.data), "--pid", ",".join(str(node.pid) for node in nodes.processes),
               *(["--call-graph", "dwarf", "--freq", "199"] if options.callers else []), "cat"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as perf:
        assert perf.stdout
        print(file=perf.stdin, flush=True)
        if not perf.stdout.readline():
            raise Failed(f"perf did not start: {perf.communicate()[1].strip()}")
        yield
        complaint = perf.communicate()[1]
    if perf.returncode != 0:
        raise Failed(f"perf has failed: {complaint.strip()}")


def prepare_idle(partitions: int, nodes: servers.Servers, options: argparse.Namespace) -> Callable[[], Figures]:
    loads.create_idle_partitions(nodes, options.rift, partitions)
    return partial(loads.while_idle, nodes, options.seconds)


def prepare_load(load: loads.Load, nodes: servers.Servers, options: argparse.Namespace) -> Callable[[], Figures]:
    """Keeps the writing of the keys out of the profile."""
    load = replace(load, value_size=options.value_size or load.value_size, keys=options.keys or load.keys)
    loads.ensure_keyspace(nodes, options.rift, load)
    if load.verb == "get" or load.keys > loads.STREAM.keys:
        loads.write_keys(nodes, options.rift, load)
    return partial(loads.by_grpc, nodes, options.rift, "rift", replace(load, has_keys=load.verb == "get"), options.seconds)


def library_of(function: str, file: str, program: Path) -> str:
    if file == str(program):
        return next((name for name, start in LINKED_IN.items() if re.match(start, function)), "RiftKV")
    return "kernel" if "kernel" in file or ".ko" in file else Path(file).name.partition(".so")[0]


def samples_of(script: str, names: dict[int, str], program: Path) -> Counter[Sample]:
    """Counts the lines of `perf script`. `names` are those of the nodes, by process id."""
    samples: Counter[Sample] = Counter()
    for line, count in Counter(script.splitlines()).items():
        if (found := SAMPLE.fullmatch(line)) and int(found["pid"]) in names:
            library = library_of(found["function"], found["file"], program)
            thread = f"{names[int(found['pid'])]} {found['thread']}"
            samples[Sample(thread, library, f"[{library}] {found['function']}")] += count
    return samples


def tables_of(samples: Counter[Sample], cpu_us: float, threads: re.Pattern[str]) -> dict[str, dict[str, float]]:
    """Divides the measured CPU time in proportion to the samples."""
    total = sum(samples.values())
    if total == 0:
        raise Failed("perf took no sample. Run for more --seconds.")
    tables: dict[str, Counter[str]] = {field: Counter() for field in Sample._fields}
    for sample, count in samples.items():
        if threads.search(sample.thread):
            for field, name in zip(Sample._fields, sample):
                tables[field][name] += count
    if not tables["thread"]:
        raise Failed(f"no thread matches '{threads.pattern}'; there are {', '.join(sorted({one.thread for one in samples}))}")
    return {field: {name: cpu_us * count / total for name, count in table.most_common()} for field, table in tables.items()}


def print_profile(result: Figures, top: int) -> None:
    cpu_us = result["figures"]["servers_cpu_us"]
    rate = f", {result['figures']['ops_per_s']:.0f} ops/s" if "ops_per_s" in result["figures"] else ""
    print(f"{result['load']}: {cpu_us:.1f} us of the servers' CPU per {result['per']}{rate}, {result['samples']} samples")
    if not result["has_kernel"]:
        print("perf may not sample the kernel, so its time is spread over the rows. Try sysctl kernel.perf_event_paranoid=1.")
    for title, table in result["cpu_us_by"].items():
        print(f"\n{'us':>10}{'share':>8}  {title}")
        for name, us in list(table.items())[:top]:
            print(f"{us:>10.2f}{us / cpu_us:>8.1%}  {name[:140]}")
    print(f"\nFor more: perf report --input {result['data']}")


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser("scripts/profile", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("load", metavar="LOAD", help=f"{loads.NAMES}, or idleN")
    parser.add_argument("--rift", type=Path, help="the program (default: build/release/rift, built if missing)")
    parser.add_argument("--seconds", type=positive_seconds, default=4, help="of the run, without its warm-up; default: 4")
    parser.add_argument("--keys", type=positive, help="default: 10000")
    parser.add_argument("--value-size", type=positive, metavar="BYTES", help="default: 100")
    parser.add_argument("--thread", default="", metavar="REGEX", help="only these threads, such as 'n1 .*shard'")
    parser.add_argument("--top", type=positive, default=30, metavar="N", help="rows of each table; default: 30")
    parser.add_argument("--callers", action="store_true", help="record call stacks for perf report, with a tenth of the samples")
    parser.add_argument("--data", type=Path, default=programs.WORK / "perf.data", help="default: build/bench/perf.data")
    parser.add_argument("-o", dest="output", type=Path, help="write all rows as JSON")
    return parser.parse_args()


def main() -> int:
    options = parse()
    idle = re.fullmatch(r"idle(\d*)", options.load)
    prepare = partial(prepare_idle, int(idle[1] or 1)) if idle else partial(prepare_load, loads.named(options.load))
    threads = re.compile(options.thread)
    check_perf()
    options.rift = (options.rift or programs.built("rift")).resolve(strict=True)
    with servers.running(partial(servers.start_rift, rift=options.rift)) as nodes:
        measure = prepare(nodes, options)
        with recording(nodes, options):
            figures = measure()
    script = programs.run("perf", "script", "--input", options.data, "--hide-call-graph", "--fields", "comm,pid,ip,sym,dso")
    samples = samples_of(script, {node.pid: f"n{n}" for n, node in enumerate(nodes.processes, 1)}, options.rift)
    result = {"schema": "rift.profile/1", "load": options.load, "per": "node and second" if idle else "operation",
              "data": str(options.data), "samples": sum(samples.values()), "figures": figures,
              "has_kernel": any(sample.library == "kernel" for sample in samples),
              "cpu_us_by": tables_of(samples, figures["servers_cpu_us"], threads)}
    print_profile(result, options.top)
    if options.output:
        options.output.write_text(json.dumps(result, indent=1) + "\n")
    return 0


if __name__ == "__main__":
    programs.exit_with(main)
