"""What TLS and tokens cost: an open and a closed cluster take turns under the same load."""

from __future__ import annotations

from pathlib import Path
from statistics import median

from clusters import running

ROUNDS = 5
RATIO_MIN = 0.5


def test_a_closed_cluster_is_at_least_half_as_fast(tmp_path: Path) -> None:
    with running(tmp_path / "plain") as plain, running(tmp_path / "tls", is_closed=True) as closed:
        shells = (plain.rift, closed.user("bench", "--admin '*'"))
        ratios = []
        for verb in ("put", "get"):
            for shape in ("unary", "pipe"):
                words = f"bench --verb {verb} --shape {shape} --in-flight 64 --warmup 500ms --duration 1s"
                rounds = [[shell.json(words)["ops_per_s"] for shell in shells] for _ in range(ROUNDS)]
                each = [with_tls / without for without, with_tls in rounds]
                ratios.append(median(each))
                without, with_tls = (median(rates) for rates in zip(*rounds))
                print(f"{verb} {shape}: {without:.0f} plain, {with_tls:.0f} TLS,", end=" ")
                print(f"ratio {median(each):.2f} ({min(each):.2f} to {max(each):.2f})")
        assert min(ratios) >= RATIO_MIN
