#include <algorithm>
#include <charconv>

#include <fmt/core.h>

#include "chaos/check/elements.h"
#include "chaos/check/objects.h"

namespace rift::chaos::check {
namespace {

std::optional<std::int64_t> sum_of(std::string_view balances) {
  std::int64_t sum = 0;
  for (const std::string_view text : elements_of(balances)) {
    std::int64_t balance = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), balance);
    if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
    sum += balance;
  }
  return sum;
}

}  // namespace

KeyFinding check_wallet(const ObjectKey& object) {
  std::optional<std::int64_t> total;
  const Operation* first = nullptr;
  const auto opened = std::find_if(object.operations.begin(), object.operations.end(),
                                   [](const Operation* op) { return op->kind == Kind::write && op->value; });
  if (opened != object.operations.end()) total = sum_of(*(*opened)->value), first = *opened;
  for (const Operation* read : object.reads) {
    if (!read->value) continue;
    const auto sum = sum_of(*read->value);
    if (!sum) return violated(object.key, describe(*read) + " returned no balances", {read});
    // An audit of a workload may know the total, so that even the first one can be wrong.
    if (!total) total = read->amount != 0 ? read->amount : *sum, first = read;
    if (sum != total)
      return violated(object.key,
                      fmt::format("{} returned a total balance of {} instead of {}: money was {}", describe(*read),
                                  *sum, *total, *sum > *total ? "created" : "lost"),
                      {first, read});
  }
  return {};
}

}  // namespace rift::chaos::check
