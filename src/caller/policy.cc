#include "caller/policy.h"

#include <utility>

namespace rift::caller {
namespace {

// The attempt may have taken effect. Repeat only operations that cannot take effect twice.
Next after_unknown(Nature nature) {
  switch (nature) {
    case Nature::read:
    case Nature::resolve:
    case Nature::deduplicated:
    case Nature::counted:
      return Next::back_off;
    case Nature::plain:
      return Next::finish;
  }
  return Next::finish;
}

}  // namespace

bool is_conclusive(Nature nature, const Response& response) {
  if (response.outcome == Outcome::done) return true;
  if (response.outcome == Outcome::unknown || nature == Nature::read) return false;
  if (nature == Nature::counted) return false;  // another owner may have counted an earlier copy
  // These are committed facts about the operation id, not about one copy of the request. A
  // duplicate is the recorded result, whatever its code.
  return response.receipt.duplicate || response.code == Code::condition_failed || response.code == Code::refused;
}

bool is_absent(Code code) { return code == Code::unreachable || code == Code::disconnected || code == Code::not_ready; }

Next judge(Nature nature, const Response& response) {
  if (is_conclusive(nature, response)) return Next::finish;
  switch (response.code) {
    case Code::ok:
    case Code::invalid:
    case Code::too_large:
    case Code::unsupported:
    case Code::condition_failed:
    case Code::compacted:
    case Code::denied:
    case Code::already_exists:
    case Code::refused:
      return Next::finish;
    case Code::not_leader:
      return Next::redirect;
    case Code::wrong_node:
    case Code::unknown_keyspace:
      return Next::reload;
    case Code::level_unreachable:
    case Code::disk_full:
    case Code::clock_skewed:
    case Code::token_not_met:
      return Next::elsewhere;
    case Code::no_leader:
    case Code::overloaded:
    case Code::not_ready:
    case Code::superseded_entry:
    case Code::unreachable:
      return Next::back_off;
    case Code::dedup_expired:
      return response.outcome == Outcome::not_done ? Next::renew : Next::finish;
    case Code::timeout:
    case Code::leadership_lost:
    case Code::level_missed:
    case Code::disconnected:
    case Code::corruption:
    case Code::io:
      return response.outcome == Outcome::not_done ? Next::back_off : after_unknown(nature);
  }
  return Next::finish;
}

Response refuse_unasked(RequestId id, Verb verb, Code code, std::string why) {
  Response response = refuse(id, code, std::move(why));
  if (verb == Verb::resolve) response.outcome = Outcome::unknown;
  return response;
}

}  // namespace rift::caller
