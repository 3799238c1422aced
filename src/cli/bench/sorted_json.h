// The documents of `rift bench` list their members by name. Any thread.
#pragma once

#include <map>
#include <string>

#include "cli/command/json.h"

namespace rift::cli {

using SortedMembers = std::map<std::string, Json>;

inline Json sorted_json(const SortedMembers& members) {
  Json object = Json::object();
  for (const auto& [name, value] : members) object.set(name, value);
  return object;
}

}  // namespace rift::cli
