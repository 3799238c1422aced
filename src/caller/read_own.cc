#include "caller/read_own.h"

#include <algorithm>

#include "kv/token.h"

namespace rift::caller {
namespace {

bool takes_token(Verb verb) { return is_single(verb) || is_update(verb); }

}  // namespace

void ReadOwn::demand(Request& request, const Call& call, Mode mode, bool supersedes) {
  if (!is_on_) return;
  if (mode == Mode::cp) {
    const auto seen = indexes_.find(request.partition);
    if (!is_write(request.verb) && seen != indexes_.end())
      request.token = std::max(request.token, seen->second.value());
    return;
  }
  if (!takes_token(request.verb)) return;
  request.mints_token = true;
  if (!call.read_own || (is_write(request.verb) && !supersedes)) return;
  const Version seen = versions_.seen(request.partition, request.key);
  if (is_newer(seen, request.seen)) request.seen = seen;
}

void ReadOwn::note(PartitionId partition, const Call& call, Mode mode, const Response& response) {
  if (!is_on_) return;
  const bool is_done = response.outcome == Outcome::done;
  // A failed condition has read the state too.
  if (mode == Mode::cp && (is_done || response.code == Code::condition_failed)) {
    LogIndex& seen = indexes_[partition];
    seen = std::max(seen, response.receipt.index);
    if (!response.results) return;
    for (const TxnPart& part : response.results->parts)
      indexes_[part.partition] = std::max(indexes_[part.partition], part.index);
  }
  if (mode == Mode::cp || !is_done || !takes_token(call.request.verb)) return;
  if (!call.read_own) versions_.forget(partition, call.request.key);
  versions_.note(partition, call.request.key, response.version);
}

}  // namespace rift::caller
