"""A rate limiter (ap).

Each gateway counts in a key that only it writes, and adds all counts up. During a network
partition, each side allows the whole limit. That is better than a cp keyspace, whose minority side
would turn everybody away. After the network heals, the sum is right again.
"""
import lab
import riftkv
from riftkv import Level

LIMIT = 5


def allow(counts: riftkv.Keyspace, window: str, gateway: int) -> bool:
    """`window` names the user and the minute. Its keys expire automatically."""
    both = counts.multi_get([f"{window}:0", f"{window}:1"], level=Level.ONE)
    if sum(count.number for count in both) >= LIMIT:
        return False
    own = both[gateway]
    counts.put(own.key, str(own.number + 1), level=Level.ONE, ttl=120)
    return True


def allowed(counts: riftkv.Keyspace, gateway: int, requests: int) -> int:
    return sum(allow(counts, "ann:12:00", gateway) for _ in range(requests))


counts = lab.Keyspace("limits", "ap")
small, large = counts.small_side(), counts.large_side()
print(f"the limit is {LIMIT}; allowed of 2:", allowed(large, 1, 2))
counts.converge()

lab.split()
print("minority side, allowed of 10:", allowed(small, 0, 10))
print("majority side, allowed of 10:", allowed(large, 1, 10))

lab.heal()
counts.converge()
print("allowed of 10:", allowed(small, 0, 10))
