"""Words the report of `rift check -o json` for a failed assertion."""
from __future__ import annotations

import json
from typing import Any, Iterator

FINDINGS_MAX = 5
WITNESSES_MAX = 10
UNRECORDED = "Only the SDKs and `rift` record their calls, and only with the cluster's RIFT_HISTORY; Redis clients do not."


def explain(keyspace: dict[str, Any], history: list[bytes]) -> Iterator[str]:
    """Says why a keyspace did not pass. `history` has the lines that were checked."""
    yield f"{keyspace['keyspace']}: {keyspace['verdict']}"
    for sentence in keyspace["missing"] + keyspace["errors"]:
        yield f"  {sentence}"
    if int(keyspace["stale"]):
        yield f"  stale reads: {keyspace['stale']}"
    if int(keyspace["phantoms"]):
        yield f"  reads of a value that no recorded client wrote: {keyspace['phantoms']}. {UNRECORDED}"
    for finding in keyspace["findings"][:FINDINGS_MAX]:
        yield f"  {finding['model']} {finding['key']}: {finding['reason']}"
        for number in sorted(map(int, finding["witness"][:WITNESSES_MAX])):
            yield f"    operation {number}: {_describe(history[number - 1:])}"
    omitted = len(keyspace["findings"]) - FINDINGS_MAX
    if omitted > 0:
        yield f"  and {omitted} more {'key' if omitted == 1 else 'keys'}"


def _describe(lines: list[bytes]) -> str:
    """Describes the operation that the first line invokes."""
    events = map(json.loads, lines)
    invoked = next(events)
    ended = next((event for event in events if event["process"] == invoked["process"]), invoked)
    seen = f", saw {json.dumps(ended['seen'])}" if "seen" in ended else ""
    level = f" at {invoked['level'].upper()}" if invoked.get("level", "default") != "default" else ""
    node = f" via {invoked['node']}" if invoked.get("node", "n0") != "n0" else ""
    return f"{ended['f']} {json.dumps(ended['value'])}{level}{node}: {ended.get('outcome', 'unknown')}{seen}"
