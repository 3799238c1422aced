// The names of src/history that the checkers use, and what the owners held at the end of a run.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "history/history.h"

namespace rift::chaos::check {

using history::FaultRecord;
using history::History;
using history::is_answered;
using history::is_done_write;
using history::is_write;
using history::Kind;
using history::LinkProof;
using history::Operation;
using history::Side;
using history::Text;
using history::Value;

// The node of an operation whose client chooses its nodes itself. Such a client is on no side.
constexpr NodeId any_node{};
// For sentences such as "n1's read".
inline std::string sender_of(const Operation& op) { return op.node == any_node ? "a client" : to_string(op.node); }

// One version of a key on its owners.
struct Held {
  Held(Value held = {}, Text its_version = {}) : value(std::move(held)), version(std::move(its_version)) {}
  Held(const char* held) : value(held) {}
  Held(const std::string& held) : value(held) {}
  Value value;   // nullopt: a tombstone
  Text version;  // as in Operation; empty: unknown
  friend bool operator==(const Held&, const Held&) = default;
};

// What the owners held after the load had stopped and the cluster was quiet: all distinct versions
// of each key. A key that is missing here was absent everywhere, without a tombstone.
using FinalState = std::map<std::string, std::vector<Held>, std::less<>>;

}  // namespace rift::chaos::check
