#include "chaos/lab_host/keys.h"

#include <future>

#include "chaos/lab/replicas.h"
#include "client/admin.h"

namespace rift::chaos::lab {
namespace {

constexpr auto key_call_limit = std::chrono::seconds(1);

}  // namespace

Result<Keys> Keys::connect(const std::map<NodeId, std::string>& endpoints) {
  Keys keys;
  keys.endpoints_ = endpoints;
  for (const auto& [node, endpoint] : endpoints) {
    keys.clients_[node] = TRY(Client::connect(
        {.endpoints = {endpoint}, .pin = endpoint, .deadline = key_call_limit, .exactly_once = false, .retry = false}));
  }
  return keys;
}

Result<Answer> Keys::ask(const load::SingleRequest& wish) const {
  const auto client = clients_.find(wish.node);
  if (client == clients_.end()) return fail(Code::invalid, "there is no " + to_string(wish.node));
  if (wish.value) return client->second->put(wish.keyspace, wish.key, *wish.value, {.level = wish.level});
  return client->second->get(wish.keyspace, wish.key, {.level = wish.level});
}

// Inspection shows only a hash of the value. A read at ONE shows the node's own copy, and repairs
// nothing.
Result<std::string> Keys::copies(const std::string& keyspace, const std::string& key) const {
  const auto catalog = clients_.begin()->second->catalog();
  const topology::Keyspace* found = catalog->find(keyspace);
  if (found == nullptr) return fail(Code::unknown_keyspace, "there is no such keyspace");
  if (key.empty()) return fail(Code::invalid, "a key is required");
  const auto look_at = [&](NodeId node) {
    auto view = AdminClient(endpoints_.at(node), key_call_limit).inspect_key(keyspace, key);
    if (!view) return Copy{.node = node, .view = std::nullopt};
    const Answer read = clients_.at(node)->get(keyspace, key, {.level = Level::one});
    const bool is_own = read.is_done() && read.found && read.receipt.served_by == node;
    if (is_own) view->version = read.version;  // it may have changed in between
    return Copy{
        .node = node, .view = std::move(*view), .value = is_own ? std::optional(quoted_values(read)) : std::nullopt};
  };
  std::map<NodeId, std::future<Copy>> asked;  // at once: a paused node takes the whole limit
  for (const NodeId node : topology::place(*found, key).owners) {
    if (endpoints_.contains(node)) asked[node] = std::async(std::launch::async, look_at, node);
  }
  std::vector<Copy> all;
  all.reserve(asked.size());
  for (auto& [node, copy] : asked) all.push_back(copy.get());
  return copies_json(all, *found);
}

}  // namespace rift::chaos::lab
