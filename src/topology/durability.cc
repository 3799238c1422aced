#include "topology/durability.h"

namespace rift::topology {

std::string_view to_string(Durability durability) {
  switch (durability) {
    case Durability::fsync:
      return "fsync";
    case Durability::wal:
      return "wal";
    case Durability::none:
      return "none";
  }
  return "";
}

Result<Durability> parse_durability(const std::string& text) {
  for (const auto durability : {Durability::fsync, Durability::wal, Durability::none}) {
    if (text == to_string(durability)) return durability;
  }
  return fail(Code::invalid, "unknown durability '" + text + "'; use fsync, wal or none");
}

std::string_view to_string(Merge merge) {
  switch (merge) {
    case Merge::lww:
      return "lww";
    case Merge::siblings:
      return "siblings";
    case Merge::set:
      return "set";
    case Merge::counter:
      return "counter";
  }
  return "";
}

Result<Merge> parse_merge(const std::string& text) {
  for (const auto merge : {Merge::lww, Merge::siblings, Merge::set, Merge::counter}) {
    if (text == to_string(merge)) return merge;
  }
  return fail(Code::invalid, "unknown merge policy '" + text + "'; use lww, siblings, set or counter");
}

}  // namespace rift::topology
