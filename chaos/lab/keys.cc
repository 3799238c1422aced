#include "chaos/lab/keys.h"

#include <future>

#include <nlohmann/json.hpp>

#include "base/node_list.h"
#include "base/text.h"
#include "chaos/lab/judge.h"
#include "chaos/report/words.h"
#include "client/admin.h"

namespace rift::chaos::lab {
namespace {

using nlohmann::json;

constexpr auto key_call_limit = std::chrono::seconds(1);
constexpr std::size_t values_shown_max = 32;

struct Copy {
  NodeId node;
  std::optional<KeyView> view;         // nothing: the node does not answer
  std::optional<std::string> value{};  // in quotes
};

Version version_of(const Copy& copy) { return copy.view ? copy.view->version : Version{}; }

json to_json(const Copy& copy, const Copy& newest, const topology::Keyspace& keyspace) {
  json row = {
      {"node", to_string(copy.node)}, {"holds", "does not respond"}, {"written", ""}, {"hints", ""}, {"wins", false}};
  if (!copy.view) return row;
  const KeyView& view = *copy.view;
  row["holds"] = !view.found || view.deleted ? "nothing"
                 : copy.value                ? *copy.value
                                             : "a value that it cannot serve at the moment";
  if (!view.found) return row;
  row["written"] = keyspace.mode == Mode::cp ? "revision " + std::to_string(view.version.modify_revision.value())
                                             : "through " + to_string(view.version.dot_node);
  std::vector<NodeId> owed = view.hinted;
  std::ranges::copy_if(view.dirty, std::back_inserter(owed), [&](NodeId node) { return !holds(view.hinted, node); });
  std::sort(owed.begin(), owed.end());
  row["hints"] = names_of(owed);
  row["wins"] = !is_older(version_of(copy), version_of(newest));
  // Merged values may differ under the same version.
  if (keyspace.merge != topology::Merge::lww && copy.value != newest.value) row["wins"] = false;
  return row;
}

}  // namespace

std::string quoted_values(const Response& read) {
  std::vector<std::string> values;
  for (const Bytes& value : read.collection ? read.collection->values : std::vector{read.value}) {
    if (values.size() == values_shown_max) {
      values.push_back(grouped(read.collection->values.size() - values_shown_max) + " more");
      break;
    }
    values.push_back("“" + report::printable(value.view()) + "”");
  }
  return report::listed(values);
}

Result<Keys> Keys::connect(const std::map<NodeId, std::string>& endpoints) {
  Keys keys;
  keys.endpoints_ = endpoints;
  for (const auto& [node, endpoint] : endpoints) {
    keys.clients_[node] = TRY(Client::connect(
        {.endpoints = {endpoint}, .pin = endpoint, .deadline = key_call_limit, .exactly_once = false, .retry = false}));
  }
  return keys;
}

Result<Answer> Keys::ask(const Wish& wish) const {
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
  for (auto& [node, copy] : asked) all.push_back(copy.get());
  json rows = json::array();
  for (const Copy& copy : all)
    rows.push_back(to_json(copy, *std::ranges::max_element(all, is_older, version_of), *found));
  return json{{"copies", rows}, {"merges", found->merge != topology::Merge::lww}}.dump(-1, ' ', false,
                                                                                       json::error_handler_t::replace);
}

}  // namespace rift::chaos::lab
