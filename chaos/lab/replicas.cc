#include "chaos/lab/replicas.h"

#include <algorithm>

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "base/node_list.h"
#include "base/printable.h"
#include "base/text.h"
#include "chaos/report/words.h"

namespace rift::chaos::lab {
namespace {

using nlohmann::json;

// Orders two versions of one key, in either mode. That of an absent key is the oldest.
bool is_older(const Version& a, const Version& b) {
  const auto rank = [](const Version& v) {
    return std::tuple(v.modify_revision, v.hlc, v.dot_node, v.dot_incarnation, v.dot_sequence);
  };
  return rank(a) < rank(b);
}

constexpr std::size_t values_shown_max = 32;
constexpr std::uint32_t partitions_shown_max = 4;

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
    values.push_back("“" + printable(value.view()) + "”");
  }
  return report::listed(values);
}

std::string response_in_words(const load::SingleRequest& request, const Response& response) {
  if (response.outcome != Outcome::done)
    return (response.outcome == Outcome::unknown ? "Unknown: " : "Not done: ") + printable(response.why);
  if (request.is_transfer() && response.results && response.results->items.size() == 2)
    return fmt::format("Done: {} has {}, and {} has {}.", request.key,
                       printable(response.results->items[0].value.view()), request.to,
                       printable(response.results->items[1].value.view()));
  if (request.value) return "Done: acknowledged by " + report::listed(response.receipt.acknowledged_by) + ".";
  return fmt::format("{} returned: {}", to_string(request.node),
                     response.found ? quoted_values(response) : "there is no such key.");
}

std::string copies_json(const std::vector<Copy>& all, const topology::Keyspace& keyspace) {
  json rows = json::array();
  for (const Copy& copy : all)
    rows.push_back(to_json(copy, *std::ranges::max_element(all, is_older, version_of), keyspace));
  return json{{"copies", rows}, {"merges", keyspace.merge != topology::Merge::lww}}.dump(
      -1, ' ', false, json::error_handler_t::replace);
}

std::string replicas_json(const Scene& scene, NodeId node, const ReadRows& read_rows) {
  std::vector<std::pair<std::string, const ReplicaStatus*>> shown;  // with their titles
  for (const topology::KeyspaceSpec& keyspace : scene.keyspaces) {
    const std::uint32_t count =
        keyspace.mode == Mode::cp ? std::clamp(keyspace.partitions, 1U, partitions_shown_max) : 1;
    for (std::uint32_t i = 0; i < count; ++i) {
      const std::string name = fmt::format("{}/{}", keyspace.name, i);
      shown.emplace_back(count > 1 ? name : keyspace.name, scene.replica_of(name, node));
    }
  }
  json replicas = json::array();
  for (const auto& [title, replica] : shown) {
    if (replica == nullptr) continue;
    const ReplicaRows rows = read_rows ? read_rows(*replica) : ReplicaRows();
    json log = json::array();
    for (const auto& [index, term, words] : rows.log)
      log.push_back({{"index", index.value()}, {"term", term.value()}, {"words", words}});
    json hints = json::array();
    for (const auto& [owner, key] : rows.hints) hints.push_back({{"owner", to_string(owner)}, {"key", printable(key)}});
    replicas.push_back({{"keyspace", title},
                        {"mode", to_string(replica->mode)},
                        {"intents", replica->counters[Counter::intents]},
                        {"role", to_string(replica->role)},
                        {"term", replica->term.value()},
                        {"commit", replica->commit.value()},
                        {"last", replica->last.value()},
                        {"log", log},
                        {"hint_count", replica->hints},
                        {"hints", hints}});
  }
  return json{{"replicas", replicas}}.dump(-1, ' ', false, json::error_handler_t::replace);
}

}  // namespace rift::chaos::lab
