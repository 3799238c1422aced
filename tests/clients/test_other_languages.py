"""The programs of docs/guides/grpc.md. They need grpcurl, Node and Go, and their registries."""
from __future__ import annotations

import shutil
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from clusters import PATIENCE, TOP, Cluster, run
from conftest import guide


def needs(tool: str) -> pytest.MarkDecorator:
    return pytest.mark.skipif(shutil.which(tool) is None, reason=f"{tool} is not installed")


@needs("grpcurl")
def test_grpcurl(fresh: Cluster) -> None:
    fresh.lead("bank", "n1")  # these lines do not wait for the first election
    assert run("bash", "-e", "-c", guide("bash", 1, "grpc"), "guide", fresh.addresses[0]) == "booked\nbooked\ntaken\n"


@needs("npm")
def test_node(fresh: Cluster, tmp_path: Path) -> None:
    shutil.copy(TOP / "proto/riftkv/v1/kv.proto", tmp_path)
    (tmp_path / "hello.js").write_text(guide("js", page="grpc"))
    run("npm", "install", "--prefix", ".", "@grpc/grpc-js", "@grpc/proto-loader", cwd=tmp_path)
    assert [run("node", "hello.js", fresh.addresses[0], cwd=tmp_path) for _ in range(2)] == ["booked\n", "taken\n"]


@pytest.fixture(scope="module")
def transfer(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("go")
    shutil.copy(TOP / "proto/riftkv/v1/kv.proto", folder)
    (folder / "main.go").write_text(guide("go", page="grpc"))
    run("bash", "-e", "-c", guide("bash", page="grpc"), cwd=folder)
    assert run("gofmt", "-d", "main.go", cwd=folder) == ""
    return folder / "transfer"


@needs("go")
def test_a_go_program_chooses_the_name_of_its_stubs(transfer: Path, tmp_path: Path) -> None:
    protos = ["riftkv/v1/kv.proto", "riftkv/v1/admin.proto"]
    run("protoc", f"--plugin={transfer.parent}/bin/protoc-gen-go", f"-I{TOP}/proto", "--go_out=.",
        *(f"--go_opt=M{proto}=shop/stubs" for proto in protos), *protos, cwd=tmp_path)
    for name in ("kv.pb.go", "admin.pb.go"):
        assert "package stubs" in (tmp_path / "shop/stubs" / name).read_text().splitlines()


@needs("go")
def test_go_reports_what_was_not_done(transfer: Path, fresh: Cluster) -> None:
    fresh.rift("mput --ks bank ann=100 text=words --deadline 60s")
    for words in (["ann", "bob", "101"], ["ann", "text", "1"], ["ann", "k" * 70_000, "1"]):
        told = subprocess.run([str(transfer), ",".join(fresh.addresses), *words], capture_output=True, text=True)
        assert told.returncode == 1 and " not done: " in told.stderr
    assert fresh.rift("get --ks bank ann") == "100\n"


@needs("go")
def test_go_counts_exactly_through_kills_and_cuts(transfer: Path, fresh: Cluster) -> None:
    fresh.rift("put --ks bank ann 1000000 --deadline 60s")
    addresses, is_over = fresh.addresses, threading.Event()
    told: list[str] = []

    def pay(first: int) -> None:  # all from one account, so that compares fail
        while not is_over.is_set():
            told.append(run(transfer, ",".join(addresses[first:] + addresses[:first]), "ann", "bob", 1))

    def await_transfers() -> None:
        wanted, give_up = len(told) + 50, time.monotonic() + PATIENCE
        while len(told) < wanted:
            assert time.monotonic() < give_up, "no transfers"
            time.sleep(0.1)

    with ThreadPoolExecutor(6) as pool:
        payers = [pool.submit(pay, number % 3) for number in range(6)]
        try:
            for fault, mend in 2 * [("cluster kill n1", "cluster restart n1"), ("net cut n1 / n2,n3", "net heal")]:
                fresh.lead("bank", "n1")
                await_transfers()
                fresh.rift(fault)
                await_transfers()
                fresh.rift(mend)
        finally:
            is_over.set()
    for payer in payers:
        payer.result()
    assert fresh.rift("mget --ks bank ann bob --deadline 60s") == f"ann\t{1000000 - len(told)}\nbob\t{len(told)}\n"
    print(len(told), "transfers")
