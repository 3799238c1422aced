"""Login sessions with a TTL (ap).

A network partition must not lock people out, so both sides stay available. The price: a logout on
one side reaches the other only after the network heals. The TTL bounds how long a session can be
wrong, because every node expires it independently.
"""
import time

import lab
import riftkv
from riftkv import Level


def log_in(sessions: riftkv.Keyspace, token: str, valid_for: float) -> None:
    sessions.put(token, "signed in", level=Level.ONE, ttl=valid_for)


def state(sessions: riftkv.Keyspace, token: str) -> str:
    return sessions.get(token, level=Level.ONE).value_or(b"signed out").decode()


sessions = lab.Keyspace("sessions", "ap")
small, large = sessions.small_side(), sessions.large_side()
log_in(large, "ann", 1800)
sessions.converge()

lab.split()
log_in(small, "bob", 1800)
print("minority side, Bob logs in:", state(small, "bob"))
large.delete("ann", level=Level.ONE)
print("majority side, Ann logs out:", state(large, "ann"))
print("minority side, Ann is still", state(small, "ann"))
log_in(small, "guest", 1)
while state(small, "guest") == "signed in":
    time.sleep(0.1)
print("minority side, a session of one second has expired")

lab.heal()
sessions.converge()
print(f"Ann is {state(small, 'ann')}, Bob is {state(large, 'bob')}")
