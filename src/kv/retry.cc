#include "kv/retry.h"

#include "kv/map_age.h"

namespace rift {

bool is_settled(const Response& response) {
  if (response.outcome != Outcome::not_done) return response.outcome == Outcome::done;
  const Receipt& receipt = response.receipt;
  if (receipt.duplicate) return true;  // the recorded result, whatever its code
  if (response.code == Code::condition_failed || response.code == Code::refused) return true;
  // The state machine rejects a committed write only after it has looked for an earlier attempt.
  const bool is_committed = receipt.index != LogIndex() && receipt.reached != Level::unspecified;
  return is_committed && (response.code == Code::invalid || response.code == Code::too_large);
}

bool is_permanent(Code code) {
  switch (code) {
    case Code::invalid:
    case Code::too_large:
    case Code::unsupported:
    case Code::condition_failed:
    case Code::already_exists:
    case Code::refused:
    case Code::compacted:
    case Code::denied:
      return true;
    case Code::ok:
    case Code::unknown_keyspace:
    case Code::not_leader:
    case Code::no_leader:
    case Code::level_unreachable:
    case Code::overloaded:
    case Code::disk_full:
    case Code::wrong_node:
    case Code::not_ready:
    case Code::superseded_entry:
    case Code::clock_skewed:
    case Code::token_not_met:
    case Code::dedup_expired:
    case Code::timeout:
    case Code::leadership_lost:
    case Code::level_missed:
    case Code::disconnected:
    case Code::corruption:
    case Code::io:
    case Code::unreachable:
      return false;
  }
  return false;
}

RetryAdvice advise_retry(const Response& response) {
  if (is_settled(response)) return RetryAdvice::settled;
  // An expired operation id stays expired, and a fresh map has every keyspace.
  if (is_permanent(response.code) || response.code == Code::dedup_expired ||
      (response.code == Code::unknown_keyspace && response.receipt.map_age < map_age_fresh))
    return RetryAdvice::useless;
  return response.outcome == Outcome::not_done ? RetryAdvice::safe : RetryAdvice::if_idempotent;
}

}  // namespace rift
