"""Uses each kind of call of the Python SDK in PYTHONPATH, and prints where that SDK is.

The argument is a prefix for its keys. RIFT_ENDPOINTS names the only node that it asks.
"""
import sys

import pytest
import riftkv

prefix = sys.argv[1]
a, b = prefix + "a", prefix + "b"
with riftkv.connect(pinned=True, deadline=60, read_own=True) as client:
    bank, lww, sets, counter, siblings = map(client.keyspace, ("bank", "lww", "set", "counter", "siblings"))
    with bank.watch(prefix) as watch:
        bank.put(a, "100", ttl=3600)
        assert watch.next(60).events[0].item.text == "100"
    seen = bank.get(a)
    with bank.lock("lock:" + prefix, lease=60) as lock:
        bank.txn().if_held(lock).if_unchanged(seen).add(a, -30).add(b, 30).commit(sure=True)
    with pytest.raises(riftkv.ConditionFailed):
        bank.txn().if_unchanged(seen).delete(a).commit()
    with pytest.raises(riftkv.ConditionFailed):
        bank.cas(seen, "0")
    for _ in range(2):
        bank.add(b, 1, request_id=prefix)
        counter.add(a, 1, request_id=prefix)
    assert [item.number for item in bank.multi_get([a, b])] == [item.number for item in bank.scan(prefix)] == [70, 31]
    assert counter.get(a).number == 1
    with pytest.raises(riftkv.NotDone, match="too_large"):
        bank.put(a, b"x" * 2**21)
    with pytest.raises(riftkv.NotDone, match="unsupported"):
        lww.put_if_absent(a, "1")
    assert bank.delete_range(riftkv.Range.prefix(prefix)) == 2
    lww.put_all([(a, "1"), (b, "2")])
    lww.delete(a)
    assert (lww.get(a).found, lww.get(b).text) == (False, "2")
    sets.add_elements(a, ["milk", "tea"])
    sets.remove_elements(a, ["tea"])
    assert sets.get(a).values == [b"milk"]
    siblings.put(a, "1")
    siblings.put(a, "2", context=siblings.get(a).context)
    assert siblings.get(a).text == "2"
print(riftkv.__file__)
