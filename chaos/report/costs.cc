#include "chaos/report/costs.h"

#include <algorithm>
#include <set>
#include <tuple>

#include <fmt/core.h>

#include "base/difference.h"
#include "base/node_list.h"
#include "base/printable.h"
#include "chaos/check/elements.h"
#include "chaos/report/fault_words.h"
#include "chaos/report/leadership.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

std::string kept(std::string_view text) { return std::string(shortened(text, kept_bytes_max)); }

std::string excerpt_of(const check::Value& value, const check::Value& other) {
  return value ? kept(from_difference(*value, other ? other->view() : "")) : "";
}

bool is_element(const Deed& deed) { return deed.kind == check::Kind::add || deed.kind == check::Kind::append; }

bool is_during(const Deed& deed, const experiment::InjectedFault& fault) {
  return was_injected(fault) && deed.ended >= fault.begin && (fault.end == Time() || deed.began <= fault.end);
}

bool separates(const experiment::InjectedFault& cut, NodeId a, NodeId b) {
  return std::ranges::any_of(cut.effect.links, [&](const check::LinkProof& link) {
    return (link.from == a && link.to == b) || (link.from == b && link.to == a);
  });
}

// In a bridge or a ring, two connected nodes get their writes from different others.
bool splits_peers(const experiment::InjectedFault& cut, NodeId a, NodeId b) {
  return std::ranges::any_of(cut.effect.links, [&](const check::LinkProof& link) {
    return separates(cut, a, link.to) != separates(cut, b, link.to);
  });
}

// Nodes need a moment after a fault to reconnect and catch up. A writer that then misses a finished
// write has not raced with it.
bool is_in_aftermath(const Deed& by, const Deed& over, const experiment::InjectedFault& fault, Duration grace) {
  return was_injected(fault) && by.ended < over.began && by.began > fault.begin && over.began < fault.end + grace;
}

Cause cause_of(const Loss& loss, std::span<const experiment::InjectedFault> injected, Duration grace) {
  if (!loss.by) return Cause::unknown;
  const Deed &by = *loss.by, &over = loss.over ? *loss.over : by;
  Cause cause = loss.over ? Cause::race : Cause::unknown;
  // A client that misses its own earlier write has no rival: its node may have been cut off.
  const bool is_alone = !loss.over || (loss.is_overwritten && by.client == over.client && by.ended < over.began);
  for (const experiment::InjectedFault& fault : injected) {
    if (!is_during(by, fault) && !is_during(over, fault) && !is_in_aftermath(by, over, fault, grace)) continue;
    const bool has_sides = is_cut(fault) && by.node != check::any_node && over.node != check::any_node;
    if (has_sides && (separates(fault, by.node, over.node) || (is_alone && holds(fault.minority, by.node))))
      return Cause::partition;
    if (!has_sides || splits_peers(fault, by.node, over.node)) cause = Cause::unknown;
  }
  return cause;
}

class Finder {
 public:
  Finder(const check::Row& row, const experiment::Outcome& outcome)
      : row_(row),
        operations_(outcome.history.operations),
        injected_(outcome.injected),
        grace_(outcome.timeline.grace()),
        two_leaders_(find_two_leaders(outcome.claims, row.keyspace)) {}

  Costs find() {
    for (const check::LostElement& lost : row_.measured.elements.lost) add_element(lost);
    for (const check::Loss& loss : row_.measured.losses) add_row_of_ledger(loss);
    add_others(row_.measured.lost.lost);
    add_others(row_.measured.vanished.lost);
    for (const check::StaleRead& stale : row_.measured.staleness.offenders) add_old_read(stale);
    for (Loss& loss : costs_.elements) loss.cause = find_cause(loss);
    for (Loss& loss : costs_.writes) loss.cause = find_cause(loss);
    add_toll();
    add_refusal();
    return std::move(costs_);
  }

 private:
  const check::Operation* find(std::uint64_t index) const {
    const auto found = std::lower_bound(operations_.begin(), operations_.end(), index,
                                        [](const check::Operation& op, std::uint64_t i) { return op.index < i; });
    return found == operations_.end() || found->index != index ? nullptr : &*found;
  }
  std::optional<Deed> deed(std::optional<std::uint64_t> index) const {
    const check::Operation* op = index ? find(*index) : nullptr;
    if (op == nullptr) return std::nullopt;
    return Deed{.index = op->index,
                .client = op->client,
                .node = op->node,
                .kind = op->kind,
                .began = op->invoke,
                .ended = op->complete,
                .value = op->value ? kept(*op->value) : std::string(),
                .is_absent = !op->value};
  }

  // Two leaders explain nothing unless the store has dropped writes: the deposed one may have
  // acknowledged none.
  Cause find_cause(const Loss& loss) const {
    const Cause cause = cause_of(loss, injected_, grace_);
    if (cause == Cause::partition || !loss.by || row_.measured.lost.lost.empty()) return cause;
    const auto covers = [at = loss.by->ended](const TwoLeaders& period) { return period.covers(at); };
    return std::ranges::any_of(two_leaders_, covers) ? Cause::two_leaders : cause;
  }

  void add_element(const check::LostElement& lost) {
    const check::Operation* added = find(lost.added);
    costs_.elements.push_back({.key = lost.key,
                               .value = kept(lost.element),
                               .value_bytes = lost.element.size(),
                               .version = added == nullptr ? "" : added->version.str(),
                               .by = deed(lost.added),
                               .over = deed(lost.overwritten_by),
                               .is_overwritten = lost.is_overwritten});
    const check::Operation* over = lost.overwritten_by ? find(*lost.overwritten_by) : nullptr;
    if (over != nullptr) costs_.elements.back().winner_version = over->version.str();
  }

  void add_row_of_ledger(const check::Loss& loss) {
    const check::LedgerRow& row = loss.row;
    if (loss.loser) named_.insert(*loss.loser);
    costs_.writes.push_back({.key = row.key,
                             .value = row.loser.value ? kept(*row.loser.value) : std::string(),
                             .value_bytes = row.loser.value ? row.loser.value->size() : 0,
                             .is_delete = !row.loser.value,
                             .is_acknowledged = loss.is_acknowledged,
                             .version = row.loser.version.str(),
                             .by = deed(loss.loser),
                             .over = deed(loss.winner),
                             .winner_version = row.winner.version.str(),
                             .winner_value = row.winner.value ? kept(*row.winner.value) : std::string(),
                             .is_winner_delete = !row.winner.value,
                             .excerpt = excerpt_of(row.loser.value, row.winner.value),
                             .winner_excerpt = excerpt_of(row.winner.value, row.loser.value)});
  }

  // Acknowledged writes that are gone, and that no ledger names.
  void add_others(const std::vector<std::uint64_t>& indexes) {
    for (const std::uint64_t index : indexes) {
      const check::Operation* op = find(index);
      if (op == nullptr || !named_.insert(index).second) continue;
      if (op->kind == check::Kind::txn) {
        const std::string what = "an append";
        costs_.writes.push_back({.key = fmt::format("transaction {}", index),
                                 .value = what,
                                 .value_bytes = what.size(),
                                 .version = "",
                                 .by = deed(index)});
        continue;
      }
      costs_.writes.push_back({.key = op->key.str(),
                               .value = op->value ? kept(*op->value) : std::string(),
                               .value_bytes = op->value ? op->value->size() : 0,
                               .is_delete = !op->value,
                               .version = op->version.str(),
                               .by = deed(index),
                               .excerpt = excerpt_of(op->value, {})});
    }
  }

  void add_old_read(const check::StaleRead& stale) {
    auto read = deed(stale.read), newer = deed(stale.newer);
    if (!read || !newer) return;
    const check::Operation &found = *find(stale.read), &missed = *find(stale.newer);
    if (!is_element(*newer)) {
      read->value = excerpt_of(found.value, missed.value);
      newer->value = excerpt_of(missed.value, found.value);
    }
    costs_.old_reads.push_back({found.key.str(), *read, *newer, stale.age});
  }

  void add_toll() {
    Toll toll;
    const auto count = [&toll](const Loss& loss, std::uint64_t& kind) {
      ++kind;
      toll.to_partition += loss.cause == Cause::partition ? 1 : 0;
      toll.to_races += loss.cause == Cause::race ? 1 : 0;
      toll.to_two_leaders += loss.cause == Cause::two_leaders ? 1 : 0;
      toll.overwritten += loss.is_overwritten ? 1 : 0;
    };
    for (const Loss& loss : costs_.elements) count(loss, toll.items);
    for (const Loss* loss : costs_.values()) count(*loss, toll.values);
    const check::Measured& m = row_.measured;
    const bool has_looked = row_.mode == Mode::ap
                                ? m.coverage.checked > 0
                                : m.lost.judged + m.elements.judged + m.counters.judged + m.jobs.acknowledged > 0;
    if (toll.total() > 0 || (has_looked && m.knows_losses(row_.mode))) costs_.toll = toll;
  }

  // Takes the last refused write: by then the node knows the reason.
  void add_refusal() {
    const auto cut = std::ranges::find_if(injected_, is_cut);
    if (cut == injected_.end()) return;
    for (auto next = operations_.rbegin(); next != operations_.rend(); ++next) {
      const check::Operation& op = *next;
      const bool is_refused = op.outcome == Outcome::not_done && outcome_of(op.code) == Outcome::not_done &&
                              !check::is_answered(op) && op.code != Code::unsupported && op.code != Code::overloaded &&
                              op.code != Code::unreachable;
      const bool is_wanted = op.kind == check::Kind::add || op.kind == check::Kind::write;
      if (!is_refused || !is_wanted || op.keyspace != row_.keyspace || !holds(cut->minority, op.node)) continue;
      const auto write = deed(op.index);
      if (!write || op.invoke < cut->begin || (cut->end != Time() && op.complete > cut->end)) continue;
      costs_.refusal = {.write = *write, .error = op.error.empty() ? std::string(to_string(op.code)) : kept(op.error)};
      return;
    }
  }

  const check::Row& row_;
  const std::vector<check::Operation>& operations_;
  std::span<const experiment::InjectedFault> injected_;
  Duration grace_;
  std::vector<TwoLeaders> two_leaders_;
  std::set<std::uint64_t> named_;  // operations that `writes` has
  Costs costs_;
};

}  // namespace

std::vector<const Loss*> Costs::values() const {
  std::vector<const Loss*> found;
  for (const Loss& loss : writes) {
    if (loss.by && loss.is_acknowledged && (!is_element(*loss.by) || elements.empty())) found.push_back(&loss);
  }
  return found;
}

// Items are easiest to follow. The writes should be clearly apart, and early, so that both precede
// the heal.
const Loss* Costs::example() const {
  std::vector<const Loss*> all = values();
  for (const Loss& loss : elements) all.push_back(&loss);
  std::erase_if(all, [](const Loss* loss) { return !loss->by || loss->is_delete || loss->value.empty(); });
  const auto rank = [](const Loss* loss) {
    return std::tuple(loss->cause != Cause::race, loss->cause == Cause::partition, is_element(*loss->by),
                      loss->over && loss->over->began - loss->by->ended > std::chrono::milliseconds(500),
                      -loss->by->ended.time_since_epoch());
  };
  return all.empty() ? nullptr : std::ranges::max(all, {}, rank);
}

Costs find_costs(const check::Row& row, const experiment::Outcome& outcome) { return Finder(row, outcome).find(); }

std::string name_of(const Loss& loss) {
  if (loss.is_delete) return "a delete";
  if (!loss.excerpt.empty()) return printable(loss.excerpt, 60);
  // The elements of lists are numbers of two parts.
  const bool has_name = loss.by && loss.by->kind == check::Kind::add;
  return printable(has_name ? check::item_name(loss.value) : std::string_view(loss.value), 60);
}

std::string client_of(const Deed& deed) {
  return deed.node == check::any_node ? "a roaming client" : to_string(deed.node) + "'s client";
}

Headline headline(const Loss& loss) {
  Headline told{.place = printable(thing(loss.key), 60), .thing = name_of(loss), .rest = {}};
  if (loss.by) told.rest += fmt::format(", acknowledged to {} at {},", client_of(*loss.by), moment(loss.by->ended));
  told.rest += " is missing";
  if (loss.over) told.rest += fmt::format(": {} overwrote it without having seen it", client_of(*loss.over));
  return told;
}

}  // namespace rift::chaos::report
