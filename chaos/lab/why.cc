#include "chaos/lab/why.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/node_list.h"
#include "base/printable.h"
#include "chaos/check/elements.h"
#include "chaos/lab/quorums.h"
#include "chaos/report/words.h"

namespace rift::chaos::lab {
namespace {

using history::Kind;
using history::Operation;

std::string deed_of(const Operation& op) {
  if (op.kind == Kind::add) return fmt::format("add {} to {}", check::item_name(*op.value), op.key.view());
  if (op.kind == Kind::increment) return fmt::format("add {} to {}", op.amount, op.key.view());
  return fmt::format("{} {}", op.kind == Kind::read ? "read" : "write", op.key.view());
}

bool is_at(Level regional, const Ended& ended, const Circumstances& around) {
  return ended.request.level == regional && !around.situation.geography.empty();
}

std::string moral_of_confirmed_read(const Circumstances& around) {
  if (around.owners.size() == 3)
    return "The leader and one follower are a majority. The leader first verified that one still follows it, so no "
           "newer value can exist. If a follower has the read, its own request to the leader is that proof.";
  return "The leader first verified that a majority of the replicas still follows it, so no newer value can exist.";
}

// Empty if regions do not explain the time.
std::string moral_of_distance(const Ended& ended, const Circumstances& around) {
  if (around.situation.geography.empty()) return {};
  const Level level = ended.request.level;
  if (level == Level::local_majority) return "LOCAL_MAJORITY waits for no other region.";
  if (level == Level::each_majority || level == Level::all)
    return "This level waits for the farthest region that has a replica.";
  if (around.mode == Mode::cp && is_write(ended.request.verb))
    return "A write takes a round trip to the leader, and another from there to the nearest majority.";
  return level == Level::majority ? "MAJORITY waits for the nearest regions that together hold most of the replicas."
                                  : "";
}

std::string moral_of_stale_read(const Ended& ended, const Circumstances& around) {
  const std::string cause = "The replicas that responded had not received that write yet. ";
  if (is_at(Level::local_majority, ended, around))
    return cause +
           "A read at LOCAL_MAJORITY is sure to see only the writes at that level in its own region, and those at "
           "EACH_MAJORITY or ALL.";
  const bool is_only_far = around.situation.is_whole() && !around.situation.geography.empty();
  return cause + "Stale reads are the price of " + (is_only_far ? "not waiting for other regions." : "availability.");
}

bool is_refusal(const Ended& ended) {
  return ended.op.outcome != Outcome::unknown && ended.response.code != Code::timeout;
}

std::string moral_of_failure(const Ended& ended, const Circumstances& around, bool reaches_enough) {
  const std::string node = to_string(ended.op.node);
  const Mark mark = mark_of(ended, around.situation);
  const bool may_have_written = ended.op.outcome == Outcome::unknown && ended.op.kind != Kind::read;
  if (mark == Mark::down) {
    return "This client connects only to " + node + ", which was down. " +
           (may_have_written ? "The write may still have happened." : "A real client would fail over to another node.");
  }
  if (mark == Mark::election) {
    return std::string("All requests go through the leader, and the majority was electing a new one. That takes ") +
           (around.situation.geography.empty() ? "up to about a second. " : "up to a second and a few round trips. ") +
           (may_have_written ? "The write may still take effect." : "A real client would try again.");
  }
  if (may_have_written)
    return "The write may have taken effect, or may do so later. The client has to read the key to find out.";
  if (mark == Mark::unknown) return "The request timed out after one second. Nothing was changed.";
  if (ended.response.code == Code::clock_skewed)
    return "The write with the latest timestamp wins, so a skewed clock would pick wrong winners. The node refuses "
           "writes instead.";
  if (reaches_enough && around.mode == Mode::cp)
    return "A quorum of replicas is reachable, but all requests go through the leader, and " + node +
           " could not reach it in time.";
  if (reaches_enough) return "Enough replicas are reachable, but they did not respond in time.";
  if (ended.request.level == Level::all)
    return "ALL needs every replica, so one unreachable node blocks these requests on both sides of a network "
           "partition.";
  if (is_at(Level::each_majority, ended, around))
    return "A single region can block EACH_MAJORITY. LOCAL_MAJORITY needs no other region, but allows stale reads.";
  if (is_at(Level::local_majority, ended, around))
    return "LOCAL_MAJORITY counts only the replicas in the region of " + node + ". Other regions cannot stand in.";
  return "Without a quorum, " + node +
         " could miss or contradict a write on the other side. It refuses the request to stay consistent.";
}

}  // namespace

Mark mark_of(const Ended& ended, const Situation& situation) {
  if (ended.missed != nullptr) return Mark::stale;
  if (history::is_answered(ended.op))
    return ended.op.complete - ended.op.invoke > slow_after(situation) ? Mark::waited : Mark::answered;
  if (holds(situation.stopped(), ended.op.node) || ended.response.code == Code::unreachable) return Mark::down;
  if (ended.met_election) return Mark::election;
  return is_refusal(ended) ? Mark::refused : Mark::unknown;
}

Why explain(const Ended& ended, const Circumstances& around) {
  const Operation& op = ended.op;
  const Mark mark = mark_of(ended, around.situation);
  const std::vector<Quorum> quorums = quorums_of(ended, around);
  const bool is_served = history::is_answered(op);
  Why why{.sentence = fmt::format("A client asked {} to {} in {}", to_string(op.node), deed_of(op), op.keyspace.view()),
          .owners = quorums.size() == 1 ? quorums.front().owners : around.owners,
          .answering =
              is_served ? ended.response.receipt.acknowledged_by : around.situation.reached_by(op.node, around.owners),
          .reason = printable(ended.response.why),
          .keyspace = op.keyspace.str(),
          .key = op.key.str()};
  std::sort(why.owners.begin(), why.owners.end());
  if (is_served && why.answering.empty()) why.answering = {ended.response.receipt.served_by};
  why.arithmetic = arithmetic_of(ended, quorums, why.answering);
  why.moral = moral_of_distance(ended, around);
  // The receipt of such a read does not name those who confirmed it.
  if (is_served && around.mode == Mode::cp && ended.request.verb == Verb::get &&
      ended.request.level == Level::majority) {
    why.owners.clear();
    why.moral = moral_of_confirmed_read(around);
  }
  if (mark == Mark::answered || mark == Mark::waited) {
    why.sentence += fmt::format(", and got a response after {}.", report::in_seconds(op.complete - op.invoke));
    const bool has_missed_all = ended.request.level == Level::all && ended.response.receipt.reached != Level::all;
    if (ended.response.receipt.degraded || has_missed_all)
      why.moral =
          "The request took effect, but at a lower consistency level than requested. The response reports this.";
  } else if (mark == Mark::stale) {
    why.sentence += fmt::format(", and got a stale value: {} had acknowledged a newer one {} earlier.",
                                to_string(ended.missed->node), report::in_seconds(op.invoke - ended.missed->complete));
    why.moral = moral_of_stale_read(ended, around);
  } else {
    why.sentence += !is_refusal(ended)   ? ", and the outcome is unknown."
                    : mark == Mark::down ? ", and could not connect."
                                         : ", and was refused.";
    const auto is_met = [&](const Quorum& quorum) { return quorum.count_among(why.answering) >= quorum.needed; };
    why.moral = moral_of_failure(ended, around, std::ranges::all_of(quorums, is_met));
  }
  return why;
}

Why explain(const LostWrite& lost) {
  const Operation& added = lost.write;
  if (lost.merges) {
    return {.sentence = added.kind == Kind::add
                            ? fmt::format("{} acknowledged {} in {}, but no replica has it.", to_string(added.node),
                                          check::item_name(*added.value), added.key.view())
                            : fmt::format("{} is missing an acknowledged increment.", added.key.view()),
            .moral =
                "This keyspace merges writes, so no other write replaced this one. A node must have lost data that it "
                "had acknowledged.",
            .keyspace = added.keyspace.str(),
            .key = added.key.str()};
  }
  const std::string other = lost.winner ? "A client of " + to_string(lost.winner->node) + "," : "Another client,";
  const std::string deed =
      added.kind != Kind::add ? "overwrote it"
      : lost.winner ? fmt::format("added {} and wrote the whole cart back", check::item_name(*lost.winner->value))
                    : "wrote the whole cart back";
  return {.sentence = fmt::format("{} acknowledged {} in {}. {} who had not seen it, {}.", to_string(added.node),
                                  check::item_name(*added.value), added.key.view(), other, deed),
          .moral =
              "Both writes were acknowledged, but the last write wins. In ap, that can happen at any level, even "
              "without a fault.",
          .keyspace = added.keyspace.str(),
          .key = added.key.str()};
}

}  // namespace rift::chaos::lab
