"""The cluster of scripts/bench_regions, and the round trips that each level needs in it."""

from __future__ import annotations

from dataclasses import dataclass

REGIONS = ("us", "eu", "asia")
ROUND_TRIPS = {("us", "eu"): 90, ("eu", "asia"): 160, ("us", "asia"): 220}  # in ms
LEADER = "us"


def round_trip(a: str, b: str) -> int:
    return 0 if a == b else ROUND_TRIPS.get((a, b)) or ROUND_TRIPS[b, a]


def needed_ms(formula: str, region: str) -> int:
    """Evaluates a formula of CASES for a client in `region`. The manual prints the same text."""
    _, near, far = sorted(round_trip(region, other) for other in REGIONS)
    _, leader_near, leader_far = sorted(round_trip(LEADER, other) for other in REGIONS)
    leader = round_trip(region, LEADER)
    terms = {"0": 0, "near": near, "far": far, "leader": leader, "max(leader, near)": max(leader, near),
             f"near({LEADER})": leader_near, f"far({LEADER})": leader_far}
    return sum(terms[term] for term in formula.split(" + "))


@dataclass(frozen=True)
class Case:
    """One keyspace and its load."""

    keyspace: str
    label: str
    read: str  # this and the next: formulas
    write: str
    settings: str
    load: str = ""
    is_linearizable: bool = False

    @property
    def mode(self) -> str:
        return self.keyspace[:2]


def levels(read: str, write: str = "") -> str:
    return f'read = "{read}"\nwrite = "{write or read}"'


COMMIT = f"leader + near({LEADER})"
EVERY_VOTER = f"leader + far({LEADER})"
CASES = (
    Case("cp_one", "cp, reads at ONE", "0", COMMIT, levels("one", "majority")),
    Case("cp_bounded", "cp, max_staleness 1 s", "0", COMMIT, levels("majority"), load='max_staleness = "1s"'),
    Case("cp_majority", "cp MAJORITY", "max(leader, near)", COMMIT, levels("majority"), is_linearizable=True),
    Case("cp_all", "cp ALL", EVERY_VOTER, EVERY_VOTER, levels("all"), is_linearizable=True),
    Case("ap_one", "ap ONE", "0", "0", levels("one")),
    Case("ap_local", "ap LOCAL_MAJORITY", "0", "0", levels("local_majority")),
    Case("ap_majority", "ap MAJORITY", "near", "near", levels("majority")),
    Case("ap_mixed", "ap, read LOCAL, write EACH", "0", "far", levels("local_majority", "each_majority")),
    Case("ap_each", "ap EACH_MAJORITY", "far", "far", levels("each_majority")),
    Case("ap_all", "ap ALL", "far", "far", levels("all")),
    Case("ap_atomic", "ap, atomic", "near", "near + near", "atomic = true", is_linearizable=True),
)


def experiment() -> str:
    """The load is light, so that nine nodes on two cores wait only for the network."""
    parts = ['title = "Each mode and level on three continents"']
    parts += [f'round_trip.{a}.{b} = "{ms}ms"' for (a, b), ms in ROUND_TRIPS.items()]
    parts += [f'[[region]]\nname = "{name}"\nnodes = 3' for name in REGIONS]
    for case in CASES:
        placement = f'copies = 3\nleader_region = "{LEADER}"' if case.mode == "cp" else "copies = 9"
        parts += [f'[[keyspace]]\nname = "{case.keyspace}"\nmode = "{case.mode}"\n{placement}\n{case.settings}',
                  f'[[load]]\nkeyspace = "{case.keyspace}"\nclients = 1\nrate = 0.5\nkeys = 2\nwrites = 0.5\n{case.load}']
        if case.read == "0":
            # Local reads are cheap. These drift against the writers' rhythm, and sample every age.
            parts.append(f'[[load]]\nkeyspace = "{case.keyspace}"\nclients = 1\nrate = 1.309\nkeys = 2\nwrites = 0\n{case.load}')
    return "\n".join(parts) + "\n"
