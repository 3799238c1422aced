"""Ride hailing, with both modes.

Positions are ap: a stale one is better than none, and the next report replaces it. Assignments are
cp: a car must never get two riders. During a network partition, cars on both sides report, and only
the majority side hands out rides.
"""
import lab
import riftkv
from riftkv import Level


def nearest(positions: riftkv.Keyspace, rider_at: int) -> str:
    """Positions are kilometres along one road."""
    return min(positions.scan(""), key=lambda car: abs(car.number - rider_at)).key.decode()


def assign(rides: riftkv.Keyspace, car: str, rider: str) -> str:
    try:
        try:
            rides.put_if_absent(car, rider)
        except riftkv.Unknown as unknown:
            rides.resolve(unknown)
        return f"{car} comes"
    except riftkv.ConditionFailed as failed:
        return f"{car} is taken by {failed.current[0].text}"
    except riftkv.Failure:
        return f"{car} is nearest, but cannot be confirmed"


positions, rides = lab.Keyspace("positions", "ap"), lab.Keyspace("rides", "cp")
small, large = positions.small_side(), positions.large_side()
large.put_all({"car 1": "10", "car 2": "50"}, level=Level.ONE)
positions.converge()

lab.split()
small.put("car 1", "12", level=Level.ONE)
large.put("car 2", "48", level=Level.ONE)
print("both sides accepted a position update")
print("majority side, Ann:", assign(rides.large_side(), nearest(large, 11), "Ann"))
print("minority side, Bob:", assign(rides.small_side(), nearest(small, 13), "Bob"))

lab.heal()
positions.converge()
print("Bob:", assign(rides.large_side(), nearest(large, 13), "Bob"))
print("car 1 is at", large.get("car 1", level=Level.ONE).number)
