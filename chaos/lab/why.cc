#include "chaos/lab/why.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/node_list.h"
#include "chaos/check/elements.h"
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

const char* level_name(Level level) {
  return level == Level::all ? "ALL" : level == Level::majority ? "MAJORITY" : "ONE";
}

// A cp write is committed by a majority, whatever its level.
std::size_t needed_by(const caller::Operation& request, const Circumstances& around) {
  if (request.level == Level::all) return around.owners.size();
  const bool is_cp_write = around.mode == Mode::cp && is_write(request.verb);
  return request.level == Level::majority || is_cp_write ? around.owners.size() / 2 + 1 : 1;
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
    return std::string(
               "All requests go through the leader, and the majority was electing a new one. That takes about a "
               "second. ") +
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
  return "Without a quorum, " + node +
         " could miss or contradict a write on the other side. It refuses the request to stay consistent.";
}

}  // namespace

Mark mark_of(const Ended& ended, const Situation& situation) {
  if (ended.missed != nullptr) return Mark::stale;
  if (history::is_answered(ended.op))
    return ended.op.complete - ended.op.invoke > slow_answer ? Mark::waited : Mark::answered;
  if (holds(situation.stopped(), ended.op.node) || ended.response.code == Code::unreachable) return Mark::down;
  if (ended.met_election) return Mark::election;
  return is_refusal(ended) ? Mark::refused : Mark::unknown;
}

Why explain(const Ended& ended, const Circumstances& around) {
  const Operation& op = ended.op;
  const Mark mark = mark_of(ended, around.situation);
  const std::size_t needed = needed_by(ended.request, around);
  const bool is_served = history::is_answered(op);
  Why why{.sentence = fmt::format("A client asked {} to {} in {}", to_string(op.node), deed_of(op), op.keyspace.view()),
          .owners = around.owners,
          .answering =
              is_served ? ended.response.receipt.acknowledged_by : around.situation.reached_by(op.node, around.owners),
          .reason = report::printable(ended.response.why),
          .keyspace = op.keyspace.str(),
          .key = op.key.str()};
  std::sort(why.owners.begin(), why.owners.end());
  if (is_served && why.answering.empty()) why.answering = {ended.response.receipt.served_by};
  why.arithmetic = fmt::format("{} of {} replicas {}. {} at {} needs {}.", why.answering.size(), around.owners.size(),
                               is_served ? "responded" : "can be reached from " + to_string(op.node),
                               is_write(ended.request.verb) ? "This write"
                               : op.kind == Kind::add       ? "Reading the cart first"
                                                            : "This read",
                               level_name(ended.request.level), needed);
  // The receipt of such a read does not name those who confirmed it.
  if (is_served && around.mode == Mode::cp && ended.request.verb == Verb::get &&
      ended.request.level == Level::majority) {
    why.owners.clear();
    why.moral =
        "The leader first verified that a majority of the replicas still follows it, so no newer value can exist.";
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
    why.moral =
        "The replicas that responded had not received that write yet. Stale reads are the price of availability.";
  } else {
    why.sentence += !is_refusal(ended)   ? ", and the outcome is unknown."
                    : mark == Mark::down ? ", and could not connect."
                                         : ", and was refused.";
    why.moral = moral_of_failure(ended, around, why.answering.size() >= needed);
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
              "Both writes were acknowledged, but the last write wins. Lost updates are the price of writing without "
              "coordination.",
          .keyspace = added.keyspace.str(),
          .key = added.key.str()};
}

}  // namespace rift::chaos::lab
