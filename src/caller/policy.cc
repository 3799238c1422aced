#include "caller/policy.h"

#include <utility>

#include "kv/retry.h"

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

bool is_slow_to_pass(Code code) {
  return code == Code::level_unreachable || code == Code::disk_full || code == Code::clock_skewed ||
         code == Code::token_not_met;
}

}  // namespace

bool is_conclusive(Nature nature, const Response& response) {
  if (response.outcome == Outcome::done) return true;
  if (response.outcome == Outcome::unknown || nature == Nature::read) return false;
  if (nature == Nature::counted) return false;  // another owner may have counted an earlier copy
  return is_settled(response);
}

bool is_absent(Code code) { return code == Code::unreachable || code == Code::disconnected || code == Code::not_ready; }

Next judge(Nature nature, const Response& response) {
  const Code code = response.code;
  if (is_conclusive(nature, response) || is_permanent(code)) return Next::finish;
  // The client can mend these causes itself.
  if (code == Code::not_leader) return Next::redirect;
  if (code == Code::wrong_node || code == Code::unknown_keyspace) return Next::reload;
  if (code == Code::dedup_expired) return response.outcome == Outcome::not_done ? Next::renew : Next::finish;
  if (is_slow_to_pass(code)) return Next::elsewhere;
  return response.outcome == Outcome::not_done || took_no_effect(code) ? Next::back_off : after_unknown(nature);
}

Response refuse_unasked(RequestId id, Verb verb, Code code, std::string why) {
  Response response = refuse(id, code, std::move(why));
  if (verb == Verb::resolve) response.outcome = Outcome::unknown;
  return response;
}

}  // namespace rift::caller
