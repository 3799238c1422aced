"""Whether to send an operation again. Nodes say so in Reply.retry, by the rule in src/kv/retry.cc."""
from __future__ import annotations

from riftkv.v1 import kv_pb2 as kv

READS = {"get", "multi_get", "scan"}
# For replies without the field: those of release 1.0.0, and those that this client makes.
USELESS = {"invalid", "too_large", "unsupported", "unknown_keyspace", "compacted", "dedup_expired", "denied", "already_exists"}


def is_settled(reply: kv.Reply) -> bool:
    """Whether the reply settles the outcome of a write, whatever has become of its other copies."""
    if reply.outcome != kv.OUTCOME_NOT_DONE:
        return reply.outcome == kv.OUTCOME_DONE
    if reply.retry != kv.RETRY_UNSPECIFIED:
        return reply.retry == kv.RETRY_SETTLED
    was_applied = reply.receipt.index > 0 and reply.code in ("invalid", "too_large")
    return reply.receipt.duplicate or reply.code in ("condition_failed", "refused") or was_applied


def may_pass(reply: kv.Reply) -> bool:
    """Whether another attempt may succeed. Advice that only newer nodes know means no."""
    if reply.retry != kv.RETRY_UNSPECIFIED:
        return reply.retry in (kv.RETRY_SAFE, kv.RETRY_IF_IDEMPOTENT)
    return not is_settled(reply) and reply.code not in USELESS
