#include "redis/hot_keys.h"

#include <algorithm>

#include "redis/ap_jobs.h"
#include "redis/limits.h"

namespace rift::redis {
namespace {

// Far below the limit of the store, so that no value makes the others of its job fail.
constexpr std::size_t value_bytes_max = 16 * limits::kibi;

}  // namespace

bool HotKeys::is_plain(const Words& words) {
  const bool is_get = words.size() == 2 && is_word(words[0], "get");
  const bool is_set = words.size() == 3 && is_word(words[0], "set") && words[2].size() <= value_bytes_max;
  return (is_get || is_set) && !words[1].empty() && words[1].size() <= limits::key_bytes_max;
}

void HotKeys::add(const Kind& kind, const Words& words, Done done) {
  const auto [first, last] = by_key_.equal_range(words[1]);
  auto found = std::find_if(first, last, [&](const auto& entry) { return groups_[entry.second].kind == kind; });
  if (found == last) {
    groups_.push_back({.kind = kind, .words = words});
    found = by_key_.emplace(words[1], groups_.size() - 1);
  }
  Group& group = groups_[found->second];
  if (kind.writes) group.words[2] = words[2];
  group.waiting.push_back(std::move(done));
}

void HotKeys::send(StoreCalls& store, Rng& random, ReplyBudget& budget) {
  if (groups_.empty()) return;
  ++round_;
  by_key_.clear();
  const Command* const get = find_command("get");
  const Command* const set = find_command("set");
  for (Group& group : groups_) {
    Job job{.protocol = group.kind.protocol,
            .level = group.kind.level,
            .deadline = store.now().steady + command_budget,
            .budget = &budget};
    job.add(invocation_of(group.kind.writes ? *set : *get, std::move(group.words)).value());
    job.done = [waiting = std::move(group.waiting)](const EncodedReply& reply) {
      for (const Done& done : waiting) done(reply);
    };
    run_on_ap(std::move(job), *group.kind.keyspace, store, random);
  }
  groups_.clear();
}

}  // namespace rift::redis
