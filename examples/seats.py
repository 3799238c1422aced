"""Seat booking (cp).

A party gets all its seats or none, and no seat is sold twice. During a network partition, the
minority side cannot book: it cannot know what the other side has sold.
"""
import lab
import riftkv


def book(hall: riftkv.Keyspace, party: str, seats: list[str]) -> str:
    txn = hall.txn()
    for seat in seats:
        txn.if_absent(seat).put(seat, party)
    try:
        # The id makes a second click on the button harmless: it gets the first response.
        txn.commit(request_id=f"order of {party}")
        return "booked"
    except riftkv.ConditionFailed as failed:
        return "not confirmed" + "".join(f", {seat.key.decode()} belongs to {seat.text}" for seat in failed.current if seat)
    except riftkv.Failure:
        return "not confirmed"


hall = lab.Keyspace("hall", "cp")
small, large = hall.small_side(), hall.large_side()

lab.split()
print("majority side, the Reds:", book(large, "Reds", ["A1", "A2"]))
print("majority side, the Reds click again:", book(large, "Reds", ["A1", "A2"]))
print("minority side, the Blues:", book(small, "Blues", ["A2", "A3"]))

lab.heal()
hall.converge()
print("the Blues click again:", book(large, "Blues", ["A2", "A3"]))
for taken in large.scan("A"):
    print(f"{taken.key.decode()}: {taken.text}")
