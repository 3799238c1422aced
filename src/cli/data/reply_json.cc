#include "cli/data/reply_json.h"

#include <fmt/core.h>

#include "cli/common/json_parts.h"
#include "cli/data/context_text.h"
#include "client/collection.h"
#include "kv/map_age.h"
#include "kv/token.h"

namespace rift::cli {
namespace {

void put_collection(Json& object, const Collection& collection) {
  const bool is_set = client::is_set(collection);
  if (is_set && collection.values.empty()) return;
  const auto value_json = [](const Bytes& value) {
    Json element;
    put_bytes(element, "value", value.view());
    return element;
  };
  object.set(is_set ? "elements" : "siblings", Json::array_of(collection.values, value_json));
  if (!is_set) object.set("context", context_text(collection.context.view()));
}

Json item_json(const Item& item, bool with_token) {
  Json value = {{"found", item.found}, {"version", json_version(item.version)}};
  put_bytes(value, "key", item.key.view());
  if (item.found && client::is_one_value(item.collection)) put_bytes(value, "value", item.value.view());
  if (item.collection) put_collection(value, *item.collection);
  if (with_token && item.version.hlc != 0) value.set("token", token_text(item.version));
  return value;
}

Json part_json(const TxnPart& part) {
  return {{"partition", part.partition.value()},
          {"index", json_number(part.index.value())},
          {"revision", json_number(part.revision.value())}};
}

Json results_json(const Results& results, bool with_tokens) {
  Json value = {
      {"succeeded", results.succeeded},
      {"items", Json::array_of(results.items, [&](const Item& item) { return item_json(item, with_tokens); })},
      {"revision", json_number(results.revision.value())},
      {"compacted", json_number(results.compacted.value())},
      {"deleted", json_number(results.deleted)}};
  if (!results.next_key.empty()) put_bytes(value, "next_key", results.next_key.view());
  if (!results.parts.empty()) value.set("parts", Json::array_of(results.parts, part_json));
  return value;
}

std::string_view to_text(ReadPath path) {
  switch (path) {
    case ReadPath::none:
      return "none";
    case ReadPath::local:
      return "local";
    case ReadPath::read_index:
      return "read_index";
    case ReadPath::quorum:
      return "quorum";
    case ReadPath::quorum_repaired:
      return "quorum_repaired";
  }
  return "none";
}

std::vector<std::string> teaching_names(const Teaching& teaching) {
  std::vector<std::string> names;
  if (teaching.sloppy) names.emplace_back("sloppy");
  if (teaching.wall_clock) names.emplace_back("wall_clock");
  if (teaching.no_durability) names.emplace_back("no_durability");
  if (teaching.grace) names.emplace_back("grace");
  return names;
}

// Null if the node does not know the age, or if no node has answered.
Json age_of_map(const Receipt& receipt) {
  if (receipt.map_age == map_age_unknown || receipt.epoch == MapEpoch()) return nullptr;
  return to_milliseconds(receipt.map_age);
}

Json receipt_json(const Receipt& receipt) {
  Json value = {{"level_asked", to_string(receipt.asked)},
                {"level_reached", to_string(receipt.reached)},
                {"acknowledged_by", json_nodes(receipt.acknowledged_by)},
                {"served_by", receipt.served_by.value()},
                {"leader", receipt.leader.value()},
                {"term", json_number(receipt.term.value())},
                {"index", json_number(receipt.index.value())},
                {"read_path", to_text(receipt.read_path)},
                {"hints_left", receipt.hints_left},
                {"hinted", json_nodes(receipt.hinted)},
                {"superseded", receipt.superseded},
                {"degraded", receipt.degraded},
                {"stand_ins", json_nodes(receipt.stand_ins)},
                {"teaching", teaching_names(receipt.teaching)},
                {"duplicate", receipt.duplicate},
                {"wal_durability", receipt.wal_durability},
                {"refounded", receipt.refounded},
                {"map_epoch", json_number(receipt.epoch.value())},
                {"map_age_ms", age_of_map(receipt)}};
  if (!receipt.region.empty()) value.set("region", receipt.region);
  if (receipt.superseded_by != Version{}) value.set("superseded_by", json_version(receipt.superseded_by));
  if (receipt.read_path == ReadPath::local) value.set("staleness", receipt.staleness_bound ? "bounded" : "unbounded");
  if (receipt.staleness_bound) value.set("staleness_bound_ms", to_milliseconds(*receipt.staleness_bound));
  return value;
}

}  // namespace

Json reply_json(const Show& show, const Response& response) {
  Json value = {{"schema", fmt::format("rift.{}/1", show.name)},
                {"outcome", to_string(response.outcome)},
                {"code", to_string(response.code)},
                {"found", response.found},
                {"version", json_version(response.version)},
                {"receipt", receipt_json(response.receipt)},
                {"took_ms", to_milliseconds(show.took)}};
  if (response.version.hlc != 0) value.set("token", token_text(response.version));
  put_bytes(value, "key", show.key);
  const bool has_value = response.found && client::is_one_value(response.collection);
  if (show.value == ValueShown::always || (show.value == ValueShown::if_found && has_value))
    put_bytes(value, "value", response.value.view());
  if (response.collection) put_collection(value, *response.collection);
  if (response.results) value.set("results", results_json(*response.results, show.with_item_tokens));
  if (!response.why.empty()) value.set("why", response.why);
  if (!response.hint.empty()) value.set("hint", with_level_flags(response.hint));
  return value;
}

}  // namespace rift::cli
