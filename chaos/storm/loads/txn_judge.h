// Judges the requests of TxnLoad. Each put has a unique value, and a watch has delivered every
// change. So each key is the list of its changes: a write appends to it, and a read returns it up
// to the revision that it saw. The list-append checker thus also judges fences, expiry, range
// deletes and the watch itself. Only the accounts hold numbers, and are judged by their sums.
#pragma once

#include <deque>
#include <map>

#include "caller/operation.h"
#include "chaos/storm/runner.h"

namespace rift::chaos::storm {

constexpr std::int64_t first_balance = 1000;
std::vector<Bytes> bank_accounts();
// `balances` may have other keys too.
bool has_right_total(const std::map<Bytes, Bytes>& balances);

// One operation, with the responses to all its copies and to the resolves that asked about it.
struct Exchange {
  caller::Operation operation{};
  Time invoke{};
  Time done_at = Time::max();
  std::vector<Response> responses{};
  Bytes must_see{};  // a read with a token: this value of its key, or a later one
};
std::string describe(const Exchange& exchange);
// The keys in a response that is done, whatever the verb.
std::vector<Item> items_in(const caller::Operation& operation, const Response& response);

struct TxnEvidence {
  const std::deque<Exchange>& exchanges;
  const std::map<PartitionId, std::vector<Event>>& events;
  Time end{};
  bool has_true_clock_rates = true;  // otherwise bounds on staleness promise nothing
};
// Adds failures, marks and the history to `result`.
void judge_transactions(const TxnEvidence& evidence, RunResult& result);

}  // namespace rift::chaos::storm
