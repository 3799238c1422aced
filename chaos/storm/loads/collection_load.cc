#include "chaos/storm/loads/collection_load.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace rift::chaos::storm {
namespace {

// {0} is a member, and {1} its score or position. The last two only read.
constexpr std::array collection_commands = {"RPUSH {{c}}list {0} {0}", "LPOP {{c}}list",       "ZADD {{c}}zset {1} {0}",
                                            "ZREM {{c}}zset {0}",      "LINDEX {{c}}list {1}", "ZRANK {{c}}zset {0}"};
constexpr std::uint64_t first_reading_verb = 4;

std::string member_for(std::uint64_t argument) { return fmt::format("{:x<900}", argument % 13); }
std::uint64_t number_for(std::uint64_t argument) { return argument % 7; }

struct CollectionModel {
  std::vector<std::string> list;
  std::map<std::string, std::uint64_t> scores;

  std::string run(std::uint64_t verb, std::uint64_t argument) {
    const std::string member = member_for(argument);
    const std::uint64_t number = number_for(argument);
    if (verb == 0) list.insert(list.end(), 2, member);
    if (verb == 0) return fmt::format(":{}", list.size());
    if (verb == 1 && !list.empty()) return std::exchange(list, {list.begin() + 1, list.end()}).front();
    if (verb == 2) return scores.insert_or_assign(member, number).second ? ":1" : ":0";
    if (verb == 3) return fmt::format(":{}", scores.erase(member));
    if (verb == 4 && number < list.size()) return list[number];
    if (verb != 5 || !scores.contains(member)) return "$-1";
    const auto is_lower = [&](const auto& it) {
      return std::pair(it.second, it.first) < std::pair(scores.at(member), member);
    };
    return fmt::format(":{}", std::ranges::count_if(scores, is_lower));
  }
};

}  // namespace

void CollectionLoad::act() {
  sim::World& world = cluster_.world();
  if (world.random().chance(0.3)) return use_queue();
  const std::size_t id = attempts_.size();
  const Attempt& attempt = attempts_.emplace_back(
      Attempt{world.random().below(collection_commands.size()), world.random().next(), world.now()});
  send_(fmt::format("MULTI\n{}\n{}\nEXEC",
                    attempt.verb < first_reading_verb ? fmt::format("RPUSH {{c}}ledger {}", id) : "LLEN {c}ledger",
                    fmt::format(fmt::runtime(collection_commands[attempt.verb]), member_for(attempt.argument),
                                number_for(attempt.argument))),
        [this, id](const Lines& reply) {
          if (reply.back().starts_with("-UNKNOWN")) return;
          attempts_[id].reply.assign(reply.begin() + 3, reply.end());
          attempts_[id].complete = cluster_.world().now();
        });
}

void CollectionLoad::use_queue() {
  if (cluster_.world().random().chance(0.5)) {
    const std::string job = fmt::format("job{}", ++pushes_);
    return send_("RPUSH {c}queue " + job, [this, job](const Lines& reply) {
      if (reply[0].starts_with(':')) pushed_.insert(job);
    });
  }
  ++pops_in_doubt_;
  send_("BLPOP {c}queue 1", [this](const Lines& reply) {
    if (!reply[0].starts_with("-UNKNOWN")) --pops_in_doubt_;
    if (reply[0] == "*2") popped_.insert(reply[2]);
  });
}

std::string CollectionLoad::replay(const Lines& ledger) const {
  // The number of writes so far, whether it only reads, and its id.
  std::set<std::tuple<std::size_t, bool, std::size_t>> order;
  for (std::size_t id = 0; id < attempts_.size(); ++id) {
    const Attempt& attempt = attempts_[id];
    const bool is_done = attempt.reply.size() == 3;
    const bool is_read = attempt.verb >= first_reading_verb;
    const auto times = std::ranges::count(ledger, std::to_string(id));
    if (times > 1 || (!is_read && !attempt.reply.empty() && (times == 1) != is_done))
      return fmt::format("command {} took effect {} times, which contradicts its reply", id, times);
    if (times == 1) order.emplace(std::ranges::find(ledger, std::to_string(id)) - ledger.begin(), false, id);
    if (is_read && is_done) order.emplace(std::stoul(attempt.reply[1].substr(1)), true, id);
  }
  CollectionModel model;
  Time latest_invoke{};
  for (const auto& [writes, is_read, id] : order) {
    const Attempt& attempt = attempts_[id];
    const Lines expected = {"*2", fmt::format(":{}", writes), model.run(attempt.verb, attempt.argument)};
    if (!attempt.reply.empty() && attempt.reply != expected) return fmt::format("command {} got a wrong reply", id);
    if (attempt.complete < latest_invoke) return fmt::format("command {} follows one that began after it ended", id);
    latest_invoke = std::max(latest_invoke, attempt.invoke);
  }
  if (model.list.size() > 10 && model.scores.size() > 5)
    MARK(&cluster_.world().recorder(), "sim.collections_have_pages");
  return {};
}

std::string CollectionLoad::check_queue(const Lines& left) const {
  std::multiset<std::string> found = popped_;
  found.insert(left.begin() + 1, left.end());
  if (const auto twice = std::ranges::adjacent_find(found); twice != found.end())
    return *twice + " was delivered twice";
  const auto lost = std::ranges::count_if(pushed_, [&](const std::string& job) { return !found.contains(job); });
  return static_cast<std::uint64_t>(lost) > pops_in_doubt_ ? "the queue has lost a job" : "";
}

void CollectionLoad::judge(std::vector<std::string>& failures) {
  const auto findings = std::make_shared<Lines>();
  const auto read = [&](const std::string& key, std::string (CollectionLoad::*check)(const Lines&) const) {
    send_("LRANGE {c}" + key + " 0 -1", [=, this](const Lines& reply) {
      findings->push_back(reply[0].starts_with('*') ? (this->*check)(reply) : reply[0]);
    });
  };
  read("ledger", &CollectionLoad::replay);
  read("queue", &CollectionLoad::check_queue);
  if (!cluster_.wait([&] { return findings->size() == 2; }, std::chrono::seconds(4))) findings->push_back("no reply");
  for (const std::string& finding : *findings) {
    if (!finding.empty()) failures.push_back("Redis collections: " + finding);
  }
}

}  // namespace rift::chaos::storm
