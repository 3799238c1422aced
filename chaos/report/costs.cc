#include "chaos/report/costs.h"

#include <algorithm>
#include <set>

#include <fmt/core.h>

#include "chaos/check/elements.h"
#include "chaos/report/words.h"

namespace rift::chaos::report {
namespace {

std::string kept(std::string_view text) { return std::string(shortened(text, kept_bytes_max)); }

class Finder {
 public:
  Finder(const check::Row& row, const check::History& history) : row_(row), operations_(history.operations) {}

  Costs find() {
    for (const check::LostElement& lost : row_.measured.elements.lost) add_element(lost);
    for (const check::Loss& loss : row_.measured.losses) add_row_of_ledger(loss);
    add_others(row_.measured.lost.lost);
    add_others(row_.measured.vanished.lost);
    for (const check::StaleRead& stale : row_.measured.staleness.offenders) add_old_read(stale);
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

  void add_element(const check::LostElement& lost) {
    const check::Operation* added = find(lost.added);
    costs_.elements.push_back({.key = lost.key,
                               .value = kept(lost.element),
                               .value_bytes = lost.element.size(),
                               .version = added == nullptr ? "" : added->version.str(),
                               .by = deed(lost.added),
                               .over = deed(lost.overwritten_by)});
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
                             .is_winner_delete = !row.winner.value});
  }

  // Acknowledged writes that are gone, and that no ledger names.
  void add_others(const std::vector<std::uint64_t>& indexes) {
    for (const std::uint64_t index : indexes) {
      const check::Operation* op = find(index);
      if (op == nullptr || !named_.insert(index).second) continue;
      costs_.writes.push_back({.key = op->key.str(),
                               .value = op->value ? kept(*op->value) : std::string(),
                               .value_bytes = op->value ? op->value->size() : 0,
                               .is_delete = !op->value,
                               .version = op->version.str(),
                               .by = deed(index)});
    }
  }

  void add_old_read(const check::StaleRead& stale) {
    const auto read = deed(stale.read), newer = deed(stale.newer);
    if (read && newer) costs_.old_reads.push_back({find(stale.read)->key.str(), *read, *newer, stale.age});
  }

  const check::Row& row_;
  const std::vector<check::Operation>& operations_;
  std::set<std::uint64_t> named_;  // operations that `writes` has
  Costs costs_;
};

}  // namespace

std::vector<const Loss*> Costs::registers() const {
  std::vector<const Loss*> found;
  for (const Loss& loss : writes) {
    const bool is_single = loss.by && (loss.by->kind == check::Kind::write || loss.by->kind == check::Kind::cas ||
                                       loss.by->kind == check::Kind::erase);
    if (is_single && loss.is_acknowledged) found.push_back(&loss);
  }
  return found;
}

Costs find_costs(const check::Row& row, const check::History& history) { return Finder(row, history).find(); }

std::string name_of(const Loss& loss) {
  if (loss.is_delete) return "a delete";
  // The elements of lists are numbers of two parts.
  const bool has_name = loss.by && loss.by->kind == check::Kind::add;
  return printable(has_name ? check::item_name(loss.value) : std::string_view(loss.value), 60);
}

std::string client_of(const Deed& deed) { return to_string(deed.node) + "'s client"; }

Headline headline(const Loss& loss) {
  Headline told{.place = printable(thing(loss.key), 60), .thing = name_of(loss), .rest = {}};
  if (loss.by) told.rest += fmt::format(", acknowledged to {} at {},", client_of(*loss.by), moment(loss.by->ended));
  told.rest += " is missing";
  if (loss.over) told.rest += fmt::format(": {} overwrote it without having seen it", client_of(*loss.over));
  return told;
}

}  // namespace rift::chaos::report
