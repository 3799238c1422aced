#include "chaos/storm/loads/element_judge.h"

#include <algorithm>

#include <fmt/format.h>

namespace rift::chaos::storm {
namespace {

using Write = ElementJudge::Write;
using Read = ElementJudge::Read;

bool is_strong(const Write& write) {
  const Level asked = write.receipt.asked;
  return write.outcome == Outcome::done && !is_weaker(asked, Level::majority);
}

bool must_be_met(const Write& write, const Read& read, const Harmed& harmed) {
  if (write.outcome != Outcome::done || write.complete >= read.invoke || !write.has_seen) return false;
  if (is_strong(write)) return read.is_strong || read.is_final;
  const auto& holders = write.receipt.acknowledged_by;
  return read.is_final && std::none_of(holders.begin(), holders.end(),
                                       [&](NodeId n) { return harmed.contains(n) && write.invoke <= harmed.at(n); });
}

bool may_be_met(const Write& write, const Read& read) {
  return write.outcome != Outcome::not_done && write.invoke <= read.complete;
}

}  // namespace

std::set<std::string> increments_in(const std::string& value) {
  std::set<std::string> elements;
  auto total = static_cast<std::uint64_t>(std::stoll(value));
  for (int digit = 0; total != 0; ++digit, total /= 4) {
    if (total % 4 != 0) elements.insert(fmt::format("4^{}{}", digit, total % 4 > 1 ? " more than once" : ""));
  }
  return elements;
}

Write& ElementJudge::add(const std::string& key, const std::string& element, Time now) {
  return keys_[key].elements[element].adds.emplace_back(Write{.invoke = now});
}

Write& ElementJudge::remove(const std::string& key, const std::string& element, Time now) {
  return keys_[key].elements[element].removals.emplace_back(Write{.invoke = now});
}

bool ElementJudge::is_on_a_majority(const std::string& key, const std::string& element) const {
  const auto& adds = keys_.at(key).elements.at(element).adds;
  return std::any_of(adds.begin(), adds.end(), is_strong);
}

std::string ElementJudge::find_wrong(const Key& key, const Read& read, const Harmed& harmed) {
  const auto must = [&](const std::list<Write>& writes) {
    return std::any_of(writes.begin(), writes.end(), [&](const Write& w) { return must_be_met(w, read, harmed); });
  };
  const auto may = [&](const std::list<Write>& writes) {
    return std::any_of(writes.begin(), writes.end(), [&](const Write& w) { return may_be_met(w, read); });
  };
  for (const std::string& name : read.elements) {
    const auto found = key.elements.find(name);
    if (found == key.elements.end() || !may(found->second.adds)) return "has " + name + ", which no client added";
    if (must(found->second.removals)) return "has " + name + ", which was removed earlier";
  }
  for (const auto& [name, element] : key.elements) {
    if (!read.elements.contains(name) && must(element.adds) && !may(element.removals))
      return "lacks " + name + ", which was acknowledged";
  }
  return {};
}

void ElementJudge::judge(const Harmed& harmed, std::vector<std::string>& failures) const {
  for (const auto& [name, key] : keys_) {
    for (const Read& read : key.reads) {
      const std::string wrong = find_wrong(key, read, harmed);
      if (wrong.empty()) continue;
      failures.push_back(fmt::format("{}: {} at {:.3f} s {}", name, read.is_final ? "the last read" : read.name,
                                     to_seconds(read.invoke.time_since_epoch()), wrong));
      return;
    }
  }
}

}  // namespace rift::chaos::storm
