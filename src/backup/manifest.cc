#include "backup/manifest.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <stdexcept>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "base/hash.h"
#include "base/text_file.h"
#include "topology/region_copies.h"
#include "topology/regions.h"

namespace rift::backup {
namespace {

using json = nlohmann::ordered_json;

constexpr std::string_view manifest_schema = "rift.backup_manifest/1";
// For replicas per region. An earlier release would ignore them, and restore into any region.
constexpr std::string_view regional_manifest_schema = "rift.backup_manifest/2";
constexpr std::size_t manifest_bytes_max = 256 * limits::mebi;
constexpr int manifest_depth_max = 16;

// Enumerations are stored as their numbers in admin.proto, and 64-bit numbers as strings.
json to_json(const topology::KeyspaceSpec& spec) {
  return {
      {"name", spec.name},     {"mode", spec.mode},     {"copies", spec.copies},
      {"read", spec.read},     {"write", spec.write},   {"durability", spec.durability},
      {"atomic", spec.atomic}, {"sloppy", spec.sloppy}, {"wall_clock", spec.wall_clock},
      {"merge", spec.merge},   {"grace", spec.grace},   {"redis_db", spec.redis_db ? json(*spec.redis_db) : json()}};
}

json to_json(const SavedPartition& partition) {
  json layers = json::array();
  for (const Layer& layer : partition.layers)
    layers.push_back({{"path", layer.path}, {"bytes", std::to_string(layer.bytes)}, {"crc", layer.crc}});
  return {{"id", partition.id.value()},
          {"revision", std::to_string(partition.revision.value())},
          {"keys", std::to_string(partition.digest.keys)},
          {"hash", std::to_string(partition.digest.hash)},
          {"layers", layers}};
}

json to_json(const topology::User& user) {
  json grants = json::object();
  for (const topology::Grant& grant : user.grants) grants[grant.keyspace] = grant.role;
  return {{"name", user.name},
          {"token_hash", std::vector<std::uint8_t>(user.token_hash.begin(), user.token_hash.end())},
          {"grants", grants}};
}

// These throw what parse_manifest() catches. The node checks the enumerations.
std::uint64_t number_at(const json& object, const char* name) {
  return std::stoull(object.at(name).get<std::string>());
}

SavedPartition to_partition(const json& given) {
  SavedPartition partition{.id = PartitionId(given.at("id").get<std::uint32_t>()),
                           .revision = Revision(number_at(given, "revision")),
                           .digest = {.keys = number_at(given, "keys"), .hash = number_at(given, "hash")}};
  for (const json& layer : given.at("layers"))
    partition.layers.push_back({.path = layer.at("path"), .bytes = number_at(layer, "bytes"), .crc = layer.at("crc")});
  return partition;
}

SavedKeyspace to_keyspace(const json& given) {
  SavedKeyspace keyspace{.spec = {.name = given.at("name"),
                                  .mode = given.at("mode"),
                                  .copies = given.at("copies"),
                                  .read = given.at("read"),
                                  .write = given.at("write"),
                                  .durability = given.at("durability"),
                                  .atomic = given.at("atomic"),
                                  .sloppy = given.at("sloppy"),
                                  .wall_clock = given.at("wall_clock"),
                                  .merge = given.at("merge"),
                                  .grace = given.at("grace")}};
  keyspace.spec.leader_region = given.value("leader_region", "");
  for (const json& share : given.value("region_copies", json::array()))
    keyspace.spec.region_copies.push_back({.region = share.at("region"), .copies = share.at("copies")});
  if (!given.at("redis_db").is_null()) keyspace.spec.redis_db = given.at("redis_db").get<std::uint32_t>();
  for (const json& partition : given.at("partitions")) keyspace.partitions.push_back(to_partition(partition));
  for (const json& node : given.value("unread", json::array())) keyspace.unread.emplace_back(node.get<std::uint32_t>());
  keyspace.spec.partitions = static_cast<std::uint32_t>(keyspace.partitions.size());
  return keyspace;
}

topology::User to_user(const json& given) {
  const auto hash = given.at("token_hash").get<std::vector<std::uint8_t>>();
  topology::User user{.name = given.at("name"), .token_hash = std::string(hash.begin(), hash.end())};
  for (const auto& [keyspace, role] : given.at("grants").items())
    user.grants.push_back({.keyspace = keyspace, .role = role.get<topology::Role>()});
  return user;
}

// A manifest must not lead out of its folder, and its names are printed.
Result<void> check_names(const Manifest& manifest) {
  for (const SavedKeyspace& keyspace : manifest.keyspaces) {
    if (!topology::is_name(keyspace.spec.name)) return fail(Code::corruption, "it contains an invalid keyspace name");
    if (const std::string& region = keyspace.spec.leader_region;
        !region.empty() && !topology::check_region_name(region))
      return fail(Code::corruption, "it contains an invalid region name");
    if (const auto& shares = keyspace.spec.region_copies; !shares.empty() && !topology::check_region_copies(shares))
      return fail(Code::corruption, "it contains invalid replicas per region");
    for (const SavedPartition& partition : keyspace.partitions) {
      for (const Layer& layer : partition.layers) {
        if (layer.path != fmt::format("{}/{}.layer", layer.path.substr(0, layer.path.find_first_not_of("0123456789")),
                                      partition.id.value()) ||
            layer.path.starts_with('/'))
          return fail(Code::corruption, "it refers to a file outside the backup");
      }
    }
  }
  return {};
}

Result<Manifest> to_manifest(json given) {
  if (const std::string schema = given.at("schema"); schema != manifest_schema && schema != regional_manifest_schema)
    return fail(Code::unsupported, "it was written by a newer release of RiftKV; use that release");
  const std::uint32_t crc = given.at("crc");
  given.erase("crc");
  if (crc32c(given.dump()) != crc) return fail(Code::corruption, "checksum mismatch");
  Manifest manifest{.number = given.at("number"),
                    .cluster = given.at("cluster"),
                    .made_at = WallTime(std::chrono::milliseconds(number_at(given, "made_at_ms")))};
  for (const json& keyspace : given.at("keyspaces")) manifest.keyspaces.push_back(to_keyspace(keyspace));
  for (const json& user : given.at("users")) manifest.users.push_back(to_user(user));
  TRY(check_names(manifest));
  return manifest;
}

}  // namespace

Digest SavedKeyspace::digest() const {
  Digest sum;
  for (const SavedPartition& partition : partitions) {
    sum.keys += partition.digest.keys;
    sum.hash += partition.digest.hash;
  }
  return sum;
}

std::string to_text(const Manifest& manifest) {
  json made = {
      {"schema", manifest_schema},   {"number", manifest.number},
      {"cluster", manifest.cluster}, {"made_at_ms", std::to_string(manifest.made_at.time_since_epoch().count())},
      {"keyspaces", json::array()},  {"users", json::array()}};
  for (const SavedKeyspace& keyspace : manifest.keyspaces) {
    json one = to_json(keyspace.spec);
    if (!keyspace.spec.leader_region.empty()) one["leader_region"] = keyspace.spec.leader_region;
    if (!keyspace.spec.region_copies.empty()) made["schema"] = regional_manifest_schema;
    for (const auto& [region, copies] : keyspace.spec.region_copies)
      one["region_copies"].push_back({{"region", region}, {"copies", copies}});
    for (const SavedPartition& partition : keyspace.partitions) one["partitions"].push_back(to_json(partition));
    for (const NodeId node : keyspace.unread) one["unread"].push_back(node.value());
    made["keyspaces"].push_back(std::move(one));
  }
  for (const topology::User& user : manifest.users) made["users"].push_back(to_json(user));
  const std::uint32_t crc = crc32c(made.dump());
  made["crc"] = crc;
  return made.dump(1) + "\n";
}

Result<Manifest> parse_manifest(const std::string& text) {
  // The library copies and prints nested values by recursion.
  const auto is_shallow = [](int depth, json::parse_event_t, const json&) { return depth < manifest_depth_max; };
  try {
    return to_manifest(json::parse(text, is_shallow));
  } catch (const json::exception&) {
    return fail(Code::corruption, "it is not a backup manifest");
  } catch (const std::logic_error&) {  // from std::stoull
    return fail(Code::corruption, "it contains an invalid number");
  }
}

std::string subfolder_of(std::uint32_t number) { return fmt::format("{:06}", number); }

std::vector<std::uint32_t> numbers_in(const std::string& folder) {
  std::vector<std::uint32_t> numbers;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(folder, ignored)) {
    const std::string name = entry.path().filename();
    std::uint32_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (number != 0 && name == subfolder_of(number)) numbers.push_back(number);
  }
  std::ranges::sort(numbers);
  return numbers;
}

Result<Manifest> read_manifest(const std::string& folder, std::uint32_t number) {
  const std::vector<std::uint32_t> numbers = numbers_in(folder);
  if (numbers.empty())
    return fail(Code::invalid,
                folder + " contains no backup; use the directory that you passed to `rift backup create`");
  if (number != 0 && !std::ranges::binary_search(numbers, number))
    return fail(Code::invalid,
                fmt::format("{} contains no backup {}; the latest is backup {}", folder, number, numbers.back()));
  const std::string path =
      fmt::format("{}/{}/manifest.json", folder, subfolder_of(number != 0 ? number : numbers.back()));
  const auto text = read_text(path, manifest_bytes_max);
  if (!text) return fail(Code::corruption, text.error().detail);
  auto manifest = parse_manifest(*text);
  if (!manifest) manifest.error().detail = fmt::format("{} cannot be used: {}", path, manifest.error().detail);
  return manifest;
}

Result<void> check_layers(const std::string& folder, const Manifest& manifest) {
  for (const SavedKeyspace& keyspace : manifest.keyspaces) {
    for (const SavedPartition& partition : keyspace.partitions) {
      for (const Layer& layer : partition.layers) {
        std::error_code error;
        if (std::filesystem::file_size(folder + "/" + layer.path, error) == layer.bytes) continue;
        return fail(Code::corruption, fmt::format("{} needs {}/{}: {}", keyspace.spec.name, folder, layer.path,
                                                  error ? error.message() : "the file has the wrong size"));
      }
    }
  }
  return {};
}

Records read_saved(const std::string& folder, Mode mode, const SavedPartition& partition) {
  std::vector<Records> layers;
  for (const Layer& layer : partition.layers) layers.push_back(read_layer(folder, layer));
  return overlay(mode, std::move(layers));
}

}  // namespace rift::backup
