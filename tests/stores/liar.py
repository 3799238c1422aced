"""Runs the client command argv[1], but acknowledges some writes without passing them on.

At each level, it lies about every third write to a key that starts with argv[2].
"""

import collections
import itertools
import json
import subprocess
import sys

lies = collections.defaultdict(lambda: itertools.cycle([True, False, False]))
with subprocess.Popen(["sh", "-c", sys.argv[1]], stdin=subprocess.PIPE, text=True) as client:
    for line in sys.stdin:
        request = json.loads(line)
        if request["f"] in ("write", "cas") and request["key"].startswith(sys.argv[2]) and next(lies[request["level"]]):
            print(json.dumps({"id": request["id"], "type": "ok"}) + "\n", end="", flush=True)
        else:
            print(line, end="", file=client.stdin, flush=True)
