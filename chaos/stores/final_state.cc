#include "chaos/stores/final_state.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printable.h"
#include "base/text.h"
#include "chaos/stores/probe.h"

namespace rift::chaos::stores {
namespace {

constexpr std::size_t named_writes_max = 3;
constexpr std::size_t named_bytes_max = 40;

check::FinalState final_state_of(const Reply& reply) {
  check::FinalState state;
  for (const auto& [key, value] : reply.dump) {
    if (!key.starts_with(probe_prefix)) state[key] = {check::Held(value)};
  }
  return state;
}

struct Lack {
  std::uint64_t count = 0;
  std::vector<std::string> examples;
};

Lack find_lack(std::span<const history::Operation> operations, const std::string& keyspace,
               const check::FinalState& state) {
  std::vector<std::uint64_t> lost = check::find_undone_writes(operations, keyspace, state).lost;
  for (const check::LostElement& one : check::find_lost_elements(operations, keyspace, state).lost)
    lost.push_back(one.added);
  std::ranges::sort(lost);
  Lack lack{.count = lost.size() + check::find_miscounts(operations, keyspace, state).lost, .examples = {}};
  for (const history::Operation& op : operations) {
    if (lack.examples.size() == named_writes_max || !std::ranges::binary_search(lost, op.index)) continue;
    lack.examples.push_back(
        fmt::format("'{}' in {} at {:.1f} s", printable(op.value ? op.value->view() : "", named_bytes_max),
                    printable(op.key.view(), named_bytes_max), to_seconds(op.complete.time_since_epoch())));
  }
  return lack;
}

std::size_t bytes_in(const Reply& reply) {
  std::size_t bytes = 0;
  for (const auto& [key, value] : reply.dump) bytes += value.size();
  return bytes;
}

// Of dumps that lack equally much, the smallest is the worst: it may lack elements of transactions.
const Reply* find_worst(const Dumps& dumps, const experiment::Inquiry& inquiry, std::vector<std::string>& notes) {
  std::vector<history::Operation> operations;
  std::ranges::copy_if(inquiry.history.operations, std::back_inserter(operations), [&](const history::Operation& op) {
    return op.keyspace == inquiry.keyspace.name && !inquiry.self_reported.contains(op.key.str());
  });
  const Reply* worst = nullptr;
  std::uint64_t most = 0;
  for (const auto& [node, reply] : dumps) {
    if (!reply.is_ok()) continue;
    const Lack lack = find_lack(operations, inquiry.keyspace.name, final_state_of(reply));
    if (lack.count > 0)
      notes.push_back(fmt::format("{} lacks {}{}{}", to_string(node), counted(lack.count, "acknowledged write"),
                                  lack.examples.empty() ? "" : ", such as ", fmt::join(lack.examples, ", ")));
    if (worst == nullptr || lack.count > most || (lack.count == most && bytes_in(reply) < bytes_in(*worst)))
      worst = &reply;
    most = std::max(most, lack.count);
  }
  return worst;
}

}  // namespace

std::string why_dumps_differ(const Dumps& dumps) {
  const auto& [first, expected] = *dumps.begin();
  for (const auto& [node, reply] : dumps) {
    if (!reply.is_ok()) return fmt::format("a dump failed ({}: {})", to_string(node), reply.response.why);
    if (reply.dump == expected.dump) continue;
    const auto [ours, theirs] = std::ranges::mismatch(expected.dump, reply.dump);
    const bool is_ours = theirs == reply.dump.end() || (ours != expected.dump.end() && ours->first < theirs->first);
    return fmt::format("its replicas differed ({} and {}, for example in the key {})", to_string(first),
                       to_string(node), printable(is_ours ? ours->first : theirs->first, named_bytes_max));
  }
  return {};
}

void add_final_state(const Dumps& dumps, bool are_replicas, const experiment::Inquiry& inquiry,
                     check::Evidence& evidence, check::RowFacts& facts) {
  const Reply& first = dumps.begin()->second;
  const Reply* chosen = why_dumps_differ(dumps).empty() ? &first : find_worst(dumps, inquiry, facts.notes);
  if (chosen != nullptr) evidence.final_state = final_state_of(*chosen);
  if (!are_replicas) return;
  evidence.owners = dumps.size();
  for (const auto& [node, reply] : dumps) {
    if (reply.is_ok()) evidence.digests.emplace_back(reply.dump == chosen->dump ? "equal" : "different");
  }
}

}  // namespace rift::chaos::stores
