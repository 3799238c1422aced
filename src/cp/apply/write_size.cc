#include "cp/apply/write_size.h"

#include <algorithm>

#include "base/limits.h"
#include "rows/stored_pages.h"
#include "wire/keys.h"

namespace rift::cp {
namespace {

constexpr std::size_t stored_step_overhead_bytes = 64;
constexpr std::size_t tree_head_bytes_max = 8 * limits::kibi;

}  // namespace

bool changes_stored_rows(const Operands& operands) {
  if (!operands.is_bulk) return rows::first_position(operands.rows) > 0;
  return std::ranges::any_of(operands.then_steps, [](const Step& step) { return !step.rows_of.empty(); });
}

std::uint64_t WriteSize::of(const Bytes& key, const Operands& operands) const {
  if (operands.is_bulk) return of(operands.then_steps);
  if (!changes_stored_rows(operands)) return operands.rows.size();
  const Step step{.verb = Verb::put, .key = key, .rows = operands.rows, .rows_of = key};
  return of({&step, 1});
}

std::uint64_t WriteSize::of(std::span<const Step> steps) const {
  std::uint64_t bytes = 0;
  std::uint64_t heads = 0;
  for (const Step& step : steps) {
    if (step.verb == Verb::get) continue;
    // The record and the history hold key and value. The expiry index holds the key.
    bytes += 3 * step.key.size() + 2 * step.value.size() + step.rows.size() + stored_step_overhead_bytes;
    if (!step.rows_of.empty()) heads += tree_head_bytes_max;
  }
  if (heads == 0) return bytes;
  const std::uint64_t bound = bytes + heads + limits::bulk_page_bytes_max + limits::bulk_bytes_max;
  if (bound <= room_) return bound;
  // Applying the write meets the same error, and handles it.
  static_cast<void>(add_pages(steps, bytes));
  return bytes;
}

// A splice loads exactly the pages that it changes.
Result<void> WriteSize::add_pages(std::span<const Step> steps, std::uint64_t& bytes) const {
  const auto get = [&](const std::string& name) {
    const std::string key = wire::cp_page_key(space_.partition, space_.generation, name);
    auto page = turn_.get(env::Table::state_cp, key);
    if (page && *page) bytes += key.size() + (*page)->size();
    return page;
  };
  rows::StoredPages pages(get, limits::bulk_page_bytes_max);
  for (const Step& step : steps) {
    if (step.rows_of.empty()) continue;
    const Bytes head = TRY(read_value(space_, step.rows_of, turn_)).value_or(wire::CpValue()).rows;
    bytes += head.size();
    rows::Tree tree = pages.open(TRY(rows::decode_head(head)));
    const auto splices = TRY(rows::decode_splices(step.rows));
    for (const rows::Splice& splice : splices) TRY(tree.apply(splice));
  }
  return {};
}

}  // namespace rift::cp
