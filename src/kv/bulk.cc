#include "kv/bulk.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/limits.h"

namespace rift {
namespace {

constexpr std::size_t value_with_rows_bytes_max = limits::kibi;
constexpr Duration earlier_ttl_max = std::chrono::hours(24 * 366);

bool is_bulk_step(Verb verb, const Step& step) {
  if (step.key.empty() || step.key.size() > limits::key_bytes_max || step.delta != 0 || step.tells_ttl) return false;
  if (verb == Verb::multi_get) return step.verb == Verb::get;
  const bool has_rows = !step.rows.empty() || !step.rows_of.empty();
  if (step.verb == Verb::get || step.verb == Verb::del)
    return !has_rows && step.value.empty() && step.ttl == Duration::zero() && !step.keeps_ttl;
  return step.verb == Verb::put && step.ttl >= Duration::zero() && step.ttl <= limits::ttl_max &&
         step.value.size() <= (has_rows ? value_with_rows_bytes_max : limits::value_bytes_max);
}

}  // namespace

std::size_t bulk_size(const Step& step) {
  const std::size_t row_bytes = step.rows.size() + step.rows_of.size();
  return step.key.size() + step.value.size() + 17 + (step.ttl != Duration::zero() ? 10 : 0) +
         (row_bytes > 0 ? row_bytes + 7 : 0);
}

Result<void> validate_bulk(Verb verb, ByteView value, const Operands& operands) {
  if (!operands.rows.empty() &&
      (verb != Verb::put || value.size() > value_with_rows_bytes_max || operands.rows.size() > limits::bulk_bytes_max))
    return fail(Code::invalid, "rows must come unchanged from a backup or export");
  if (!operands.is_bulk) return {};
  const std::vector<Step>& steps = operands.then_steps;
  std::size_t bytes = 0;
  for (const Step& step : steps) bytes += bulk_size(step);
  if (bytes > limits::bulk_bytes_max)
    return fail(Code::too_large, fmt::format("the changes take {} bytes, but one atomic write holds "
                                             "at most {}; use smaller batches",
                                             bytes, limits::bulk_bytes_max));
  const bool is_txn =
      verb == Verb::txn && std::ranges::adjacent_find(steps, std::greater_equal(), &Step::key) == steps.end();
  const bool is_read = verb == Verb::multi_get && steps.size() <= limits::batch_ops_max;
  if ((is_txn || is_read) && operands.compares.empty() && operands.else_steps.empty() &&
      std::ranges::all_of(steps, [&](const Step& step) { return is_bulk_step(verb, step); }))
    return {};
  return fail(Code::invalid, "the bulk request is malformed");
}

bool needs_bulk_protocol(const Request& request) {
  if (!request.operands) return false;
  const Operands& operands = *request.operands;
  const auto lives_long = [](const auto& write) { return write.ttl > earlier_ttl_max; };
  return operands.is_bulk || !operands.rows.empty() || lives_long(operands) ||
         std::ranges::any_of(operands.then_steps, lives_long) || std::ranges::any_of(operands.else_steps, lives_long);
}

}  // namespace rift
