// Generates runs, takes them through the judge and the report, and compares what the sentences say
// with counts that are taken from the history.
#include <map>
#include <sstream>

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/text.h"
#include "chaos/report/words.h"
#include "example_story.h"

namespace rift::chaos::report {
namespace {

using check::Kind;
using check::Operation;

// What one side does with requests during the cut.
struct Behaviour {
  double read_share;  // that it serves
  double write_share;
  Time silent_until;
  bool holds_requests;  // and answers them after the heal
  bool is_stale;
};

Behaviour any_behaviour(Rng& rng) {
  constexpr std::array shares = {0.0, 0.63, 1.0, 1.0, 1.0, 1.0};
  const double reads = shares.at(rng.below(shares.size()));
  const double writes = rng.chance(0.7) ? reads : shares.at(rng.below(shares.size()));
  const Time silent_until = at_ms(rng.chance(0.25) ? 8000 : 0);
  const bool holds_requests = rng.chance(0.1);
  return {reads, writes, silent_until, holds_requests, rng.chance(0.2)};
}

// One register, written and read on each side every 250 ms.
experiment::Outcome generated_outcome(std::uint64_t seed) {
  Rng rng(seed);
  experiment::Outcome outcome;
  const check::Timeline timeline = outcome.timeline = example_timeline();
  outcome.injected = {example_cut()};
  const std::array behaviours{any_behaviour(rng), any_behaviour(rng)};
  const bool do_reads_fail = rng.chance(0.1);
  const std::int64_t end_ms = rng.chance(0.1) ? 4000 : 35'000;
  check::Value first, last;
  for (std::int64_t now = 15; now < end_ms; now += 250) {
    for (const std::size_t turn : {0U, 1U, 2U, 3U}) {
      const Behaviour& side = behaviours.at(turn / 2);
      Operation& op = outcome.history.operations.emplace_back();
      op.index = outcome.history.operations.size();
      op.keyspace = "shop";
      op.key = "k";
      op.node = NodeId(turn < 2 ? 2 : 1);
      op.kind = turn % 2 == 0 ? Kind::write : Kind::read;
      op.scheduled = op.invoke = at_ms(now + static_cast<std::int64_t>(turn));
      // The last one is in flight at the heal.
      op.complete = op.invoke + std::chrono::microseconds(turn == 3 ? 4000 : 500);
      const bool is_cut = timeline.is_cut_at(op.invoke), is_read = op.kind == Kind::read;
      const bool is_lucky = rng.chance(is_read ? side.read_share : side.write_share) && op.invoke > side.silent_until;
      op.outcome = (is_cut && !is_lucky) || (is_read && do_reads_fail) ? Outcome::not_done : Outcome::done;
      if (op.outcome != Outcome::done && is_read && rng.chance(0.5)) op.outcome = Outcome::unknown;
      if (is_cut && is_read && side.holds_requests) op.complete = at_ms(26'000);
      op.value = !is_read ? check::Value(std::to_string(op.index)) : is_cut && side.is_stale ? first : last;
      if (check::is_done_write(op)) last = op.value;
      if (!first) first = last;
    }
  }
  check::Evidence evidence;
  evidence.keyspace = "shop";
  evidence.operations = outcome.history.operations;
  evidence.timeline = timeline;
  evidence.faults = {{"cut", timeline.cut, timeline.heal, timeline.minority}};
  evidence.final_state = check::FinalState{{"k", {check::Held(last)}}};
  evidence.owners = 1;
  evidence.digests = {"same"};
  evidence.ledger.emplace();
  outcome.results.rows = {
      check::judge(evidence, {}, experiment::default_demands({{.name = "shop", .mode = Mode::cp}}).at("shop"))};
  // The same figures in the sentences of the other mode.
  if (seed % 2 == 0) outcome.results.rows[0].mode = Mode::ap;
  return outcome;
}

struct Counted {
  std::uint64_t sent = 0, served = 0, in_time = 0, waited_for_heal = 0, writes = 0, writes_in_time = 0;
  Duration gap{}, write_gap{};
};

// `node`: 0 for both.
Counted count_during_cut(const experiment::Outcome& outcome, std::uint32_t node) {
  Counted c;
  const check::Timeline& timeline = outcome.timeline;
  Time last = timeline.cut, last_write = timeline.cut;
  for (const Operation& op : outcome.history.operations) {
    if (!timeline.is_cut_at(op.invoke) || (node != 0 && op.node != NodeId(node))) continue;
    const bool is_served = op.outcome == Outcome::done, is_in_time = is_served && op.complete < timeline.heal;
    ++c.sent;
    c.served += is_served;
    c.in_time += is_in_time;
    c.waited_for_heal += is_served && op.complete == at_ms(26'000);
    c.writes += op.kind == Kind::write;
    if (is_in_time) c.gap = std::max(c.gap, op.complete - std::exchange(last, op.complete));
    if (!is_in_time || op.kind != Kind::write) continue;
    ++c.writes_in_time;
    c.write_gap = std::max(c.write_gap, op.complete - std::exchange(last_write, op.complete));
  }
  c.gap = std::max(c.gap, timeline.heal - last);
  c.write_gap = std::max(c.write_gap, timeline.heal - last_write);
  return c;
}

class Sentences : public testing::Test {
 protected:
  // Removes `words` from the start of the clause. If they are there, `is_true` must hold.
  bool take(std::string_view& clause, const char* name, const std::string& words, bool is_true = true) {
    if (!clause.starts_with(words)) return false;
    EXPECT_TRUE(is_true) << words;
    ++seen_[name];
    clause.remove_prefix(words.size());
    return true;
  }

  void take_service(std::string_view& clause, const Counted& c) {
    const bool is_all = c.served == c.sent && c.waited_for_heal == 0;
    if (take(clause, "idle", "got no requests", c.sent == 0)) return;
    EXPECT_TRUE(take(clause, "all", fmt::format("served all {} requests", c.sent), is_all) ||
                take(clause, "none", fmt::format("served none of {} requests", c.sent), c.in_time == 0) ||
                take(clause, "some", fmt::format("served {} of {} requests", c.in_time, c.sent), !is_all));
    if (clause.starts_with(" (")) {
      std::uint64_t others = 0, count = 0;
      std::istringstream list(std::string(clause.substr(2, clause.find(')') - 2)));
      for (std::string rest; list >> count && std::getline(list, rest, ',');) others += count;
      EXPECT_EQ(c.in_time + others, c.sent);
      clause.remove_prefix(clause.find(')') + 1);
    }
    take(clause, "writes", fmt::format(", among them {} of {} writes", c.writes_in_time, c.writes));
    take(clause, "write gap", ", with a pause of " + in_seconds(c.write_gap) + " in writes");
    take(clause, "gap", ", with a pause of " + in_seconds(c.gap));
  }

  // Fails for a clause that it does not know, so no sentence escapes the comparison.
  void check_clause(std::string_view clause, const experiment::Outcome& outcome) {
    SCOPED_TRACE(clause);
    const check::Row& row = outcome.results.rows[0];
    const check::Measured& m = row.measured;
    const bool is_shown = row.verdict != check::Verdict::inconclusive;
    for (const auto& [name, node] :
         {std::pair("both sides ", 0U), {"the 3-node side ", 2U}, {"the 2-node side ", 1U}}) {
      if (take(clause, name, name)) take_service(clause, count_during_cut(outcome, node));
    }
    const std::string waits = counted(m.waits.count, "served request") + " waited up to " + in_seconds(m.waits.longest);
    take(clause, "waits", waits, m.waits.count > 0);
    take(clause, "stale", counted(m.staleness.stale, "read was stale", "reads were stale"), m.staleness.stale > 0);
    take(clause, "age", fmt::format(" (by up to {})", in_seconds(m.staleness.worst)));
    take(clause, "right", "no response violated consistency", is_shown && m.order() == check::Linearizable::yes);
    take(clause, "fresh", "no read was stale", is_shown && m.staleness.stale == 0);
    take(clause, "kept", "no acknowledged write was lost", is_shown && m.lost.lost.empty());
    take(clause, "untested", "there is too little evidence to judge the responses", !is_shown);
    take(clause, "converged", "the replicas had converged by the end", m.digests_equal);
    EXPECT_EQ(clause, "");
  }

  std::map<std::string, int> seen_;
};

TEST_F(Sentences, FollowFromTheFigures) {
  for (std::uint64_t seed = 1; seed <= 120 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    const experiment::Outcome outcome = generated_outcome(seed);
    const Story story = make_story(example_experiment(), outcome);
    Summary::Part part = summarize(story).parts.at(0);
    part.text.pop_back();
    part.brief.push_back(part.text);
    for (const std::string& sentence : part.brief) {
      std::istringstream clauses(' ' + sentence);
      for (std::string clause; std::getline(clauses, clause, ';');) check_clause(clause.substr(1), outcome);
    }
    const check::Row& row = outcome.results.rows[0];
    const Counted minority = count_during_cut(outcome, 1);
    if (minority.sent > 0 && minority.served == minority.sent && minority.waited_for_heal == 0) {
      EXPECT_EQ(answered(row.measured.minority.all), "100 %");
    }
    if (row.verdict != check::Verdict::inconclusive) continue;
    EXPECT_THAT(table(story), ::testing::ContainsRegex("linearizable +not shown"));
    for (const Promise& promise : story.promises[0]) EXPECT_NE(promise.seen, Seen::held);
    EXPECT_THAT(html(story), Not(::testing::HasSubstr("No acknowledged write was lost")));
  }
  EXPECT_EQ(seen_.size(), 18U) << "every kind of clause occurs: " << ::testing::PrintToString(seen_);
}

}  // namespace
}  // namespace rift::chaos::report
