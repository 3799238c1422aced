// The JSON lines between this program and a store's client (docs/reference/recipes.md). Pure.
#pragma once

#include <optional>
#include <string>

#include "caller/operation.h"
#include "chaos/experiment/system.h"

namespace rift::chaos::stores {

using Dump = std::map<std::string, std::string>;  // the keys and values of one replica

struct Call {
  std::string f;
  Duration timeout{};
  std::string level{};
  std::optional<caller::Operation> request{};  // if it has a key
  bool is_final = false;                       // a read that takes the place of a dump
};
// Nothing if the protocol lacks the operation.
std::optional<Call> call_for(const caller::Operation& request, load::TxnForm form = load::TxnForm::compares);
std::string request_line(std::uint64_t id, const Call& call);

struct NodeState {
  bool is_ready = false;
  bool is_leader = false;
  std::uint64_t term = 0;
};

struct Reply {
  std::uint64_t id = 0;
  Response response{};
  bool has_value = false;  // null counts
  NodeState state{};       // of `status`
  Dump dump{};
  bool is_ok() const { return response.outcome == Outcome::done; }
};
// `function_of` returns the f of the request with this id, or "" if it needs no reply any more.
Result<Reply> parse_reply(std::string_view line, const std::function<std::string(std::uint64_t)>& function_of);

}  // namespace rift::chaos::stores
