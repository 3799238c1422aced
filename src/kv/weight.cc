#include "kv/weight.h"

#include <algorithm>

#include "base/limits.h"

namespace rift {
namespace {

constexpr std::size_t response_overhead_bytes = 256;
constexpr std::size_t part_overhead_bytes = 64;  // per item or event
constexpr std::size_t element_overhead_bytes = 8;

bool has_get(const std::vector<Step>& steps) {
  return std::any_of(steps.begin(), steps.end(), [](const Step& step) { return step.verb == Verb::get; });
}

bool answers_page(const Request& request) {
  if (request.verb == Verb::scan || request.verb == Verb::multi_get) return true;
  if (request.verb != Verb::txn || !request.operands || request.operands->is_bulk) return false;
  return has_get(request.operands->then_steps) || has_get(request.operands->else_steps);
}

}  // namespace

std::size_t weight(const Boxed<Collection>& collection) {
  if (!collection) return 0;
  std::size_t bytes = collection->context.size();
  for (const Bytes& value : collection->values) bytes += value.size() + element_overhead_bytes;
  return bytes;
}

std::size_t weight(const Response& response) {
  std::size_t bytes = response.value.size() + weight(response.collection) + response_overhead_bytes;
  if (!response.results) return bytes;
  for (const Item& item : response.results->items)
    bytes += item.key.size() + item.value.size() + item.rows.size() + weight(item.collection) + part_overhead_bytes;
  for (const Event& event : response.results->events)
    bytes += event.key.size() + event.value.size() + part_overhead_bytes;
  return bytes;
}

std::size_t weight_in_flight(const Request& request) {
  if (request.verb == Verb::watch) return 0;
  return footprint(request) + (answers_page(request) ? limits::scan_page_bytes_max : 0);
}

}  // namespace rift
