// Reads what a node has stored and answered about its start and stop.
#pragma once

#include <gmock/gmock.h>

#include "tests/unit/node/node_world.h"
#include "wire/keys.h"
#include "wire/records.h"

namespace rift::node {

inline bool has_meta(Seat& seat, std::string_view name) {
  return MUST(seat.store.get(env::Table::meta, wire::node_meta_key(name))).has_value();
}

inline std::uint64_t incarnation_of(NodeWorld& world, std::uint32_t n = 1) {
  return world.status(n).identity.incarnation;
}

inline std::string told(const std::vector<Result<void>>& answers) {
  std::string text;
  for (const auto& answer : answers)
    text += (text.empty() ? "" : " ") + std::string(answer ? "ok" : to_string(answer.error().code));
  return text;
}

}  // namespace rift::node
