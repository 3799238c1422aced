#include "chaos/check/coverage.h"

#include "chaos/check/model.h"

namespace rift::chaos::check {
namespace {

constexpr std::size_t command_bytes_max = 40;

std::string command_of(const Operation& op) {
  if (op.kind != Kind::other) return std::string(to_string(op.kind));
  const std::string_view name = op.value ? op.value->view() : op.error.view();
  return name.empty() ? "unnamed" : std::string(name.substr(0, command_bytes_max));
}

}  // namespace

Coverage find_coverage(std::span<const Operation> operations, std::string_view keyspace) {
  Coverage coverage;
  for (const auto& [key, ops] : by_key(operations, keyspace)) {
    const bool has_model = model_of(ops) != Model::none;
    for (const Operation* op : ops) {
      if (op->kind == Kind::run) continue;
      coverage.outcomes.add(op->outcome);
      if (has_model && op->kind != Kind::other) {
        coverage.checked += is_answered(*op) ? 1 : 0;
        continue;
      }
      const std::string name = command_of(*op);
      const bool fits = coverage.unchecked.size() < unchecked_names_max || coverage.unchecked.contains(name);
      ++coverage.unchecked[fits ? name : "others"];
    }
  }
  return coverage;
}

}  // namespace rift::chaos::check
