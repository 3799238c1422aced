#include "chaos/storm/loads/redis_multi_load.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "chaos/check/isolation.h"

namespace rift::chaos::storm {
namespace {

constexpr std::uint64_t multi_lists_in_use = 4;
constexpr std::uint64_t multi_elements_per_list = 12;

std::string multi_of(const std::vector<history::MicroOp>& steps) {
  std::string commands = "MULTI\n";
  for (const history::MicroOp& step : steps) {
    const int width = step.key.back() % 2 == 0 ? 1500 : 1;
    commands += step.kind == history::Kind::read ? fmt::format("LRANGE {} 0 -1\n", step.key)
                                                 : fmt::format("RPUSH {} {:x<{}}\n", step.key, step.element, width);
  }
  return commands + "EXEC";
}

void fill_from_exec(std::vector<history::MicroOp>& steps, const CollectionLoad::Lines& reply) {
  std::size_t line = steps.size() + 2;
  for (history::MicroOp& step : steps) {
    const std::size_t count = std::stoul(reply.at(line++).substr(1));
    step.list.resize(step.kind == history::Kind::read ? count : 0);
    for (std::string& element : step.list) element = std::to_string(std::stoul(reply.at(line++)));
  }
}

}  // namespace

void RedisMultiLoad::act() {
  Rng& random = cluster_.world().random();
  if (random.chance(0.25)) {
    send_(fmt::format("MSET m1 {0} m2 {0} m3 {0} m4 {0}", ++events_), [](const auto&) {});
    return compare_copies();
  }
  // The second one begins at the same moment, and often only reads.
  for (const double appends : {0.7, 0.2}) {
    std::vector<history::MicroOp> steps(1 + random.below(4));
    for (history::MicroOp& step : steps) {
      step.key = fmt::format("list{}", elements_ / multi_elements_per_list + random.below(multi_lists_in_use));
      if (!random.chance(appends)) continue;
      step.kind = history::Kind::append;
      step.element = std::to_string(++elements_);
    }
    run(std::move(steps));
  }
}

void RedisMultiLoad::compare_copies() {
  send_("MGET m1 m2 m3 m4", [this](const CollectionLoad::Lines& reply) {
    if (reply[0] != "*4") return;
    if (reply[1] != "$-1") MARK(&cluster_.world().recorder(), "sim.mget_saw_mset");
    if (std::ranges::count(reply, reply[1]) != 4) torn_ = fmt::format("{}", fmt::join(reply, " "));
  });
}

void RedisMultiLoad::run(std::vector<history::MicroOp> steps) {
  history::Operation& begun = operations_.emplace_back();
  begun.index = begun.process = ++events_;
  begun.keyspace = "cache";
  begun.kind = history::Kind::txn;
  begun.value = history::txn_value(steps);
  begun.invoke = cluster_.world().now();
  const std::string commands = multi_of(steps);
  send_(commands,
        [this, id = operations_.size() - 1, steps = std::move(steps)](const CollectionLoad::Lines& reply) mutable {
          if (reply.back().starts_with("-UNKNOWN")) return;
          history::Operation& ended = operations_[id];
          ended.completion_index = ++events_;
          ended.complete = cluster_.world().now();
          ended.outcome = reply.back().starts_with('-') ? Outcome::not_done : Outcome::done;
          if (ended.outcome == Outcome::done) fill_from_exec(steps, reply);
          ended.value = history::txn_value(steps);
        });
}

void RedisMultiLoad::judge(std::vector<std::string>& failures) {
  compare_copies();
  std::vector<history::MicroOp> all(elements_ / multi_elements_per_list + multi_lists_in_use);
  for (std::size_t list = 0; list < all.size(); ++list) all[list].key = fmt::format("list{}", list);
  run(std::move(all));
  if (!cluster_.wait([&] { return operations_.back().outcome == Outcome::done; }, std::chrono::seconds(4)))
    failures.push_back("Redis MULTI: the lists cannot be read at the end");
  if (!torn_.empty()) failures.push_back("MGET has seen a part of an MSET: " + torn_);
  const check::IsolationReport report = check::check_isolation(operations_, "cache");
  if (report.overlapping > 0) MARK(&cluster_.world().recorder(), "sim.multis_overlap");
  if (const check::Anomaly* anomaly = report.violation())
    failures.push_back("Redis MULTI: " + check::describe(*anomaly));
}

}  // namespace rift::chaos::storm
