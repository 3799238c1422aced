#include "chaos/lab/course/stage.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/printable.h"
#include "chaos/check/elements.h"

namespace rift::chaos::lab {
namespace {

constexpr std::size_t drawn_siblings_max = 4;
constexpr std::size_t drawn_letters_max = 40;

Stage::Values drawn_values(const Response& read, const Stage::Key& key) {
  Stage::Values values;
  if (!read.found) return values;
  for (const Bytes& value : read.collection ? read.collection->values : std::vector{read.value}) {
    const std::string text =
        key.is_cart ? fmt::format("{}", fmt::join(check::elements_of(value.view()), ", ")) : value.to_string();
    values.push_back(printable(text, drawn_letters_max));
  }
  // Replicas with the same siblings must look the same.
  std::ranges::sort(values);
  if (values.size() <= drawn_siblings_max) return values;
  values.resize(drawn_siblings_max);
  values.back() = "…";
  return values;
}

}  // namespace

const Stage::Key* Stage::find(const std::string& keyspace, const std::string& name) const {
  const auto found =
      std::ranges::find_if(keys, [&](const Key& key) { return key.keyspace == keyspace && key.name == name; });
  return found != keys.end() ? &*found : nullptr;
}

void Stage::note_copy(const Key& key, NodeId node, const Response* read) {
  for (Key& own : keys) {
    if (own.keyspace != key.keyspace || own.name != key.name) continue;
    own.held.erase(node);
    if (read != nullptr) own.held[node] = drawn_values(*read, own);
  }
}

Stage::Exchange* Stage::exchange(NodeId node, const Place& place, Time invoke) {
  for (Client& client : clients) {
    for (Exchange& it : client.exchanges) {
      if (it.invoke == invoke && client.node == node && Place(it.request.keyspace, it.request.key) == place) return &it;
    }
  }
  return nullptr;
}

void Stage::note_response(Exchange& exchange, const Response& response) const {
  const load::SingleRequest& request = exchange.request;
  exchange.outcome = response.outcome;
  const Key* key = find(request.keyspace, request.key);
  const bool has_read = response.outcome == Outcome::done && !request.value && !request.is_transfer();
  if (has_read && key != nullptr) exchange.values = drawn_values(response, *key);
}

}  // namespace rift::chaos::lab
