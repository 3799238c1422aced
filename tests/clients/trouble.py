"""Writes until its standard input ends, and prints what it was told. trouble.cc is its twin."""
import itertools
import select
import sys
import time

import riftkv

bank = riftkv.connect(sys.argv[1]).keyspace("bank")
for i in itertools.count():
    key, outcome, was_unknown = f"python:{i}", "done", 0
    try:
        try:
            # Short deadlines make unknown outcomes. Every other write is one that must be sure.
            bank.txn().add(key, 1).add("python-total", 1).commit(deadline=None if i % 2 else 0.4, sure=bool(i % 2))
        except riftkv.Unknown as unknown:
            was_unknown = 1
            bank.resolve(unknown, deadline=60)
    except riftkv.Failure as failure:
        outcome = failure.outcome
    print(key, outcome, was_unknown, int(time.monotonic() * 1000), flush=True)
    if select.select([sys.stdin], [], [], 0.005)[0]:
        break
