#include "chaos/run/versions.h"
#include "history/record.h"

#include <algorithm>
#include <map>
#include <tuple>

#include <fmt/format.h>

namespace rift::chaos::run {
namespace {

auto order(const Version& version) {
  return std::tuple(version.hlc, version.dot_node, version.dot_incarnation, version.dot_sequence);
}

// Finds the largest version that was answered before a given time. The times must ascend from call
// to call.
class Seen {
 public:
  explicit Seen(std::vector<const Answered*> answers) : by_end_(std::move(answers)) {
    std::sort(by_end_.begin(), by_end_.end(),
              [](const Answered* a, const Answered* b) { return a->complete < b->complete; });
  }
  const Answered* largest_before(Time time) {
    for (; taken_ < by_end_.size() && by_end_[taken_]->complete < time; ++taken_) {
      if (largest_ == nullptr || is_older(largest_->version, by_end_[taken_]->version)) largest_ = by_end_[taken_];
    }
    return largest_;
  }

 private:
  std::vector<const Answered*> by_end_;
  std::size_t taken_ = 0;
  const Answered* largest_ = nullptr;
};

std::vector<const Answered*> by_start(std::vector<const Answered*> answers) {
  std::sort(answers.begin(), answers.end(), [](const Answered* a, const Answered* b) { return a->invoke < b->invoke; });
  return answers;
}

}  // namespace

bool is_older(const Version& a, const Version& b) { return order(a) < order(b); }

void judge_one_version_per_value(const std::vector<Answered>& answers, const std::vector<Answered>& held,
                                 std::vector<std::string>& failures) {
  std::map<std::tuple<std::string, std::string, std::string>, std::string> versions;
  for (const auto* group : {&answers, &held}) {
    for (const Answered& answer : *group) {
      const std::string version = history::version_text(answer.version);
      if (!answer.value || version.empty()) continue;
      const auto [it, is_new] = versions.emplace(std::tuple(answer.keyspace, answer.key, *answer.value), version);
      if (is_new || it->second == version) continue;
      failures.push_back(fmt::format("{}: the write of {} to {} was applied twice: it has the versions {} and {}",
                                     answer.keyspace, *answer.value, answer.key, it->second, version));
      return;
    }
  }
}

void judge_stamps(const std::vector<Answered>& answers, std::vector<std::string>& failures) {
  std::map<std::pair<NodeId, Time>, std::vector<const Answered*>> by_disk;
  std::map<std::tuple<NodeId, std::uint64_t, std::uint64_t>, const Answered*> dots;
  for (const Answered& answer : answers) {
    const Version& version = answer.version;
    if (!answer.is_write() || version.hlc == 0) continue;  // 0: no ap version
    if (!answer.is_beyond_drift && answer.invoke >= answer.wiped_at)
      by_disk[{version.dot_node, answer.wiped_at}].push_back(&answer);
    const auto [it, is_new] =
        dots.emplace(std::tuple(version.dot_node, version.dot_incarnation, version.dot_sequence), &answer);
    if (is_new) continue;
    failures.push_back(fmt::format("{}: the write id of version {} was used twice, for {} and for {}", answer.keyspace,
                                   history::version_text(version), it->second->key, answer.key));
    return;
  }
  for (const auto& [disk, writes] : by_disk) {
    Seen seen(writes);
    for (const Answered* write : by_start(writes)) {
      const Answered* before = seen.largest_before(write->invoke);
      if (before == nullptr || is_older(before->version, write->version)) continue;
      failures.push_back(
          fmt::format("{}: timestamps went backwards: {} wrote {} with version {} after {} with version {}",
                      write->keyspace, to_string(disk.first), write->key, history::version_text(write->version),
                      before->key, history::version_text(before->version)));
      return;
    }
  }
}

void judge_quorums(const std::vector<Answered>& answers, std::vector<std::string>& failures) {
  std::map<std::pair<std::string, std::string>, std::vector<const Answered*>> by_key;
  for (const Answered& answer : answers) {
    if (!is_weaker(answer.level, Level::majority)) by_key[{answer.keyspace, answer.key}].push_back(&answer);
  }
  for (const auto& [key, operations] : by_key) {
    Seen seen(operations);
    for (const Answered* read : by_start(operations)) {
      const Answered* before = seen.largest_before(read->invoke);
      if (before == nullptr || read->is_write() || !is_older(read->version, before->version)) continue;
      failures.push_back(fmt::format(
          "{}: a read of {} at {} returned version {}, although version {} had been returned before the read began",
          key.first, key.second, to_string(read->level), history::version_text(read->version),
          history::version_text(before->version)));
      return;
    }
  }
}

}  // namespace rift::chaos::run
