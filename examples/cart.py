"""A shopping cart (ap).

A customer must always be able to add something, so both sides of a network partition accept writes.
Of two writes to one key, only the later survives. So each item gets a key of its own, and the cart
is a scan. A cart in one value, shown beside it, loses an item.
"""
import lab
import riftkv
from riftkv import Level


def add(carts: riftkv.Keyspace, item: str) -> None:
    carts.put(f"cart:7:{item}", item, level=Level.ONE)
    whole = carts.get("whole:7", level=Level.ONE).value_or(b"").decode()
    carts.put("whole:7", f"{whole} {item}", level=Level.ONE)


def items(carts: riftkv.Keyspace) -> list[str]:
    return sorted(item.text for item in carts.scan("cart:7:"))  # an ap keyspace scans in no useful order


carts = lab.Keyspace("carts", "ap")
phone, laptop = carts.small_side(), carts.large_side()
add(laptop, "bread")
carts.converge()

lab.split()
add(phone, "milk")
add(laptop, "tea")
print("minority side:", *items(phone))
print("majority side:", *items(laptop))

lab.heal()
carts.converge()
print("a key for each item:", *items(phone))
print("one value:" + phone.get("whole:7", level=Level.ONE).text)
