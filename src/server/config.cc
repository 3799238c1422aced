#include "server/config.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <toml++/toml.h>
#include <unistd.h>

#include "base/address.h"
#include "base/memory.h"
#include "base/nearest.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/units.h"
#include "topology/regions.h"

namespace rift::server {
namespace {

constexpr std::size_t file_bytes_max = 1 * limits::mebi;
constexpr std::size_t shards_max = 64;
// More do not pay, because one thread still routes the requests and writes the batch.
constexpr std::size_t default_shards_max = 8;
constexpr Duration period_min = std::chrono::milliseconds(1);
constexpr Duration period_max = std::chrono::days(365);
constexpr double repair_rate_min = 1e3;  // bytes per second
constexpr double repair_rate_max = 1e12;

using Settings = std::map<std::string, std::string>;  // dotted key to text

std::optional<NodeId> parse_node(std::string_view text) {
  if (text.starts_with('n')) text.remove_prefix(1);
  std::uint32_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id);
  if (error != std::errc() || end != text.data() + text.size() || id == 0) return std::nullopt;
  return NodeId(id);
}

// Returns the key as it stands in Settings. Users may write a node as n2, 2 or 02, and a later
// source must override an earlier one whichever they use.
Result<std::string> canonical_key(const std::string& key, const std::string& where) {
  const std::vector<std::string> known_keys = config_keys();
  if (std::find(known_keys.begin(), known_keys.end(), key) != known_keys.end()) return key;
  if (key.starts_with("dial.")) {
    if (const auto node = parse_node(std::string_view(key).substr(5))) return "dial." + to_string(*node);
    return fail(Code::invalid, fmt::format("{}: '{}' does not name a node; use [dial] n2 = \"host:port\"", where, key));
  }
  return fail(Code::invalid,
              fmt::format("{}: unknown key '{}'; did you mean '{}'?", where, key, nearest(key, known_keys)));
}

Result<void> flatten(const toml::table& table, const std::string& prefix, const std::string& path, Settings& settings) {
  for (const auto& [name, node] : table) {
    std::string key = prefix.empty() ? std::string(name.str()) : prefix + "." + std::string(name.str());
    const std::string where = fmt::format("{}:{}:{}", path, node.source().begin.line, node.source().begin.column);
    if (const auto* inner = node.as_table()) {
      if (key != "node" && key != "dial") {
        return fail(Code::invalid,
                    fmt::format("{}: unknown section [{}]; the valid sections are [node] and [dial]", where, key));
      }
      TRY(flatten(*inner, key, path, settings));
      continue;
    }
    key = TRY(canonical_key(key, where));
    if (const auto text = node.value_exact<std::string>()) {
      settings[key] = *text;
    } else if (const auto number = node.value_exact<std::int64_t>()) {
      settings[key] = std::to_string(*number);
    } else if (const auto flag = node.value_exact<bool>();
               flag && (key == "node.insecure" || key == "node.client_cert_auth")) {
      settings[key] = *flag ? "true" : "false";
    } else {
      return fail(Code::invalid, fmt::format("{}: '{}' must be a string or an integer", where, key));
    }
  }
  return {};
}

Result<void> read_file(const std::string& path, Settings& settings) {
  if (path.empty()) return {};
  try {
    return flatten(toml::parse(TRY(read_text(path, file_bytes_max)), path), "", path, settings);
  } catch (const toml::parse_error& e) {
    return fail(Code::invalid,
                fmt::format("{}:{}:{}: {}", path, e.source().begin.line, e.source().begin.column, e.description()));
  }
}

// Kubernetes describes neighbouring services to every container: for a service named rift-node, it
// sets RIFT_NODE_PORT=tcp://10.0.0.1:7001 and a dozen others.
bool is_from_kubernetes(const std::string& name, const std::string& value) {
  constexpr std::array names = {"_SERVICE_HOST", "_SERVICE_PORT", "_TCP_", "_UDP_", "_SCTP_"};
  constexpr std::array values = {"tcp://", "udp://", "sctp://"};
  return std::any_of(names.begin(), names.end(),
                     [&](const char* part) { return name.find(part) != std::string::npos; }) ||
         std::any_of(values.begin(), values.end(), [&](const char* start) { return value.starts_with(start); });
}

// Reads only the variables of node keys; others, such as RIFT_ENDPOINTS, are for clients. An
// unknown RIFT_NODE_* is an error, because it is probably misspelt.
Result<void> read_environment(const ConfigSource& source, Settings& settings, Config::Environment& report) {
  const std::vector<std::string> known_keys = config_keys();
  for (const auto& [name, value] : source.environment) {
    if (!name.starts_with("RIFT_NODE_")) continue;
    const auto key = std::find_if(known_keys.begin(), known_keys.end(),
                                  [&name = name](const std::string& k) { return variable_of(k) == name; });
    if (key != known_keys.end()) {
      settings[*key] = value;
      const std::string flag = *key + "=";
      const bool is_overridden = std::any_of(source.overrides.begin(), source.overrides.end(),
                                             [&](const std::string& text) { return text.starts_with(flag); });
      if (!is_overridden) report.taken.push_back(fmt::format("{}={}", name, value));
    } else if (is_from_kubernetes(name, value)) {
      report.ignored.push_back(name);
    } else {
      std::vector<std::string> known;
      known.reserve(known_keys.size());
      for (const std::string& one : known_keys) known.push_back(variable_of(one));
      return fail(Code::invalid,
                  fmt::format("environment: {} is not a known setting; did you mean {}?", name, nearest(name, known)));
    }
  }
  return {};
}

Result<void> read_overrides(const std::vector<std::string>& overrides, Settings& settings) {
  for (const std::string& text : overrides) {
    const auto equals = text.find('=');
    if (equals == std::string::npos)
      return fail(Code::invalid, fmt::format("--set {}: expected --set key=value", text));
    const std::string key = TRY(canonical_key(text.substr(0, equals), "--set"));
    settings[key] = text.substr(equals + 1);
  }
  return {};
}

Result<LogLevel> parse_log_level(const std::string& text) {
  const std::string level = ascii_lower(text);
  if (level == "debug") return LogLevel::debug;
  if (level == "info") return LogLevel::info;
  if (level == "warn") return LogLevel::warn;
  if (level == "error") return LogLevel::error;
  return fail(Code::invalid, fmt::format("node.log_level is '{}'; use debug, info, warn or error", text));
}

Result<std::size_t> parse_shards(const std::string& text) {
  if (ascii_lower(text) == "auto") return std::size_t{0};
  std::size_t shards = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), shards);
  if (error == std::errc() && end == text.data() + text.size() && shards >= 1 && shards <= shards_max) return shards;
  return fail(Code::invalid, fmt::format("node.shards is '{}'; use auto, or a number from 1 to {}", text, shards_max));
}

Result<bool> parse_switch(const std::string& key, const std::string& text) {
  const std::string word = ascii_lower(text);
  if (word == "true" || word == "1") return true;
  if (word == "false" || word == "0") return false;
  return fail(Code::invalid, fmt::format("{} is '{}'; use true or false", key, text));
}

Result<std::uint32_t> parse_limit(const std::string& key, const std::string& text) {
  constexpr std::uint32_t most = 1'000'000'000;
  std::uint32_t limit = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), limit);
  if (error == std::errc() && end == text.data() + text.size() && limit <= most) return limit;
  return fail(Code::invalid, fmt::format("{} is '{}'; use a number from 1 to {}, or 0 for no limit", key, text, most));
}

// Accepts what parse_duration() does, and days: "7d".
Result<Duration> parse_period(const std::string& key, const std::string& text) {
  const bool is_days = text.ends_with('d');
  const int factor = is_days ? 24 : 1;
  const auto time = parse_duration(is_days ? text.substr(0, text.size() - 1) + "h" : text);
  if (time && *time <= period_max / factor && *time * factor >= period_min) return *time * factor;
  return fail(Code::invalid,
              fmt::format("{} is '{}'; use a duration from 1ms to 365d, such as 500ms, 10s, 2m or 24h", key, text));
}

// Returns the bytes of "16MiB", "500 kB" or "100mbit", or else 0. A bare number counts bytes.
double bytes_in(std::string_view text) {
  static const std::map<std::string, double> units = {{"", 1},       {"b", 1},        {"kb", 1e3},     {"mb", 1e6},
                                                      {"gb", 1e9},   {"kib", 0x1p10}, {"mib", 0x1p20}, {"gib", 0x1p30},
                                                      {"kbit", 125}, {"mbit", 125e3}, {"gbit", 125e6}};
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  std::string name = ascii_lower(std::string(end, text.data() + text.size()));
  if (name.starts_with(' ')) name.erase(0, 1);
  const auto unit = units.find(name);
  return error == std::errc() && unit != units.end() ? number * unit->second : 0;
}

Result<std::uint64_t> parse_memory(const std::string& text) {
  if (ascii_lower(text) == "auto") return 0;
  const double bytes = ascii_lower(text).ends_with("bit") ? 0 : bytes_in(text);
  if (bytes >= cache_memory_min && bytes <= 0x1p40) return static_cast<std::uint64_t>(bytes);
  return fail(
      Code::invalid,
      fmt::format("node.memory is '{}'; use auto, or a size from 16MiB to 1024GiB, with the unit MiB, GiB, MB or GB",
                  text));
}

Result<std::uint64_t> parse_repair_rate(const std::string& text) {
  const double rate = bytes_in(ascii_lower(text).ends_with("/s") ? text.substr(0, text.size() - 2) : text);
  if (rate >= repair_rate_min && rate <= repair_rate_max) return static_cast<std::uint64_t>(rate);
  return fail(
      Code::invalid,
      fmt::format("node.repair_rate is '{}'; use a rate of at least 1kB per second, such as 16MiB or 100mbit", text));
}

// Whether gRPC can dial this name, although nobody can listen on it: "dns:///kv-1:7001" or
// "ipv6:[::1]:7001". It must end with a port.
bool is_grpc_name(const std::string& text) {
  constexpr std::array schemes = {"dns:", "ipv4:", "ipv6:"};
  return std::any_of(schemes.begin(), schemes.end(), [&](const char* scheme) { return text.starts_with(scheme); }) &&
         parse_address("host" + text.substr(text.rfind(':'))).has_value();
}

Result<std::string> read_address(const std::string& key, const std::string& text) {
  const bool is_dialled = key.ends_with("advertise") || key.starts_with("dial.");
  const auto address = parse_address(text);
  if (!address && is_dialled && is_grpc_name(text)) return text;
  if (!address) return fail(Code::invalid, fmt::format("{} is '{}'; {}", key, text, address.error().detail));
  // These listeners do not resolve names.
  if ((key == "node.http" || key == "node.redis_listen") && !is_ip_address(address->host)) {
    return fail(Code::invalid,
                fmt::format("{} is '{}'; use an IP address and a port, such as 127.0.0.1:8001", key, text));
  }
  return to_string(*address);
}

// Only a shell expands the tilde. An earlier release has made a folder of that name, which stays in
// use.
Result<std::string> read_data_path(const std::string& path) {
  std::error_code ignored;
  if ((path != "~" && !path.starts_with("~/")) || std::filesystem::exists(path, ignored)) return path;
  return fail(Code::invalid, fmt::format("node.data is '{}'; use the full path, because ~ is not expanded", path));
}

Result<std::string> read_region(const std::string& text) {
  const auto checked = topology::check_region_name(text);
  if (text.empty() || checked) return text;
  return fail(Code::invalid, fmt::format("node.region is '{}'; {}", text, checked.error().detail));
}

Result<Config> interpret(const Settings& settings, const std::string& path) {
  Config config;
  for (const auto& [key, value] : settings) {
    if (key == "node.id") {
      const auto node = parse_node(value);
      if (!node) return fail(Code::invalid, fmt::format("node.id is '{}'; use a positive integer", value));
      config.node = *node;
    } else if (key == "node.data") {
      config.data = TRY(read_data_path(value));
    } else if (key == "node.region") {
      config.region = TRY(read_region(value));
    } else if (key == "node.log") {
      config.log_path = value;
    } else if (key == "node.faults") {
      config.faults = value;
    } else if (key == "node.memory") {
      config.memory = TRY(parse_memory(value));
    } else if (key == "node.shards") {
      config.shards = TRY(parse_shards(value));
    } else if (key == "node.compare_every") {
      config.ap.compare_every = TRY(parse_period(key, value));
    } else if (key == "node.purge_after") {
      config.ap.purge_after = TRY(parse_period(key, value));
    } else if (key == "node.scrub_every") {
      config.ap.scrub_every = TRY(parse_period(key, value));
    } else if (key == "node.repair_rate") {
      config.ap.repair_bytes_per_second = TRY(parse_repair_rate(value));
    } else if (key == "node.tls") {
      config.tls.path = value;
    } else if (key == "node.insecure") {
      config.is_insecure = TRY(parse_switch(key, value));
    } else if (key == "node.client_cert_auth") {
      config.requires_client_certificate = TRY(parse_switch(key, value));
    } else if (key == "node.client_rate") {
      config.client_rate = TRY(parse_limit(key, value));
    } else if (key == "node.client_connections") {
      config.client_connections = TRY(parse_limit(key, value));
    } else if (key == "node.slow_after") {
      config.slow_after = TRY(parse_period(key, value));
    } else if (key == "node.log_level") {
      config.log_level = TRY(parse_log_level(value));
    } else {
      const std::string address = value.empty() ? value : TRY(read_address(key, value));
      if (key == "node.listen") config.listen = address;
      if (key == "node.peer_listen") config.peer_listen = address;
      if (key == "node.http") config.http = address;
      if (key == "node.redis_listen") config.redis_listen = address;
      if (key == "node.advertise") config.advertise = address;
      if (key == "node.peer_advertise") config.peer_advertise = address;
      if (key.starts_with("dial.") && !address.empty())
        config.dial[*parse_node(std::string_view(key).substr(5))] = address;
    }
  }
  const auto missing = [&](const std::string& key, const char* advice) {
    const std::string where = path.empty() || settings.contains(key) ? "" : " in " + path;
    return fail(Code::invalid, fmt::format("{} is missing{}; {}", key, where, advice));
  };
  if (config.node == NodeId()) return missing("node.id", "set it to a positive integer that is unique in the cluster");
  if (config.data.empty()) return missing("node.data", "set it to this node's data directory");
  if (config.listen.empty() || config.peer_listen.empty())
    return fail(Code::invalid, "node.listen and node.peer_listen cannot be empty");
  if (config.requires_client_certificate && !config.tls.is_set())
    return fail(Code::invalid, "node.client_cert_auth needs node.tls");
  if (const auto exposed = exposed_listeners(config); !config.faults.empty() && !exposed.empty())
    return fail(Code::invalid, fmt::format("node.faults is for experiments on one machine, but {} is not on loopback",
                                           exposed.front()));
  return config;
}

}  // namespace

// A block holds a record in less than half the memory, so blocks get the larger part.
CacheSizes caches_of(const Config& config, std::uint64_t usable) {
  const std::uint64_t bytes = config.memory != 0 ? config.memory : default_cache_memory(usable);
  return {.records = bytes / 3, .blocks = bytes - bytes / 3};
}

std::string describe_caches(const Config& config, std::uint64_t usable) {
  const CacheSizes caches = caches_of(config, usable);
  return fmt::format(
      "caches take up to {} MiB of the {} MiB that the node can use{}", (caches.records + caches.blocks) / limits::mebi,
      usable / limits::mebi,
      config.memory >= usable ? "; lower node.memory, or the node may run out of memory" : " (node.memory)");
}

// The other half of the cores is for clients, peers, syncs and RocksDB.
std::size_t shards_of(const Config& config, std::size_t cores) {
  return config.shards != 0 ? config.shards : std::clamp<std::size_t>(cores / 2, 1, default_shards_max);
}

std::vector<std::pair<const char*, std::string>> listeners_of(const Config& config) {
  std::vector<std::pair<const char*, std::string>> all = {{"node.listen", config.listen},
                                                          {"node.peer_listen", config.peer_listen},
                                                          {"node.http", config.http},
                                                          {"node.redis_listen", config.redis_listen}};
  std::erase_if(all, [](const auto& listener) { return listener.second.empty(); });
  return all;
}

std::vector<std::string> exposed_listeners(const Config& config) {
  std::vector<std::string> exposed;
  for (const auto& [key, address] : listeners_of(config)) {
    if (!is_loopback(address)) exposed.emplace_back(key);
  }
  return exposed;
}

std::vector<std::string> config_keys() {
  std::vector<std::string> names;
  for (const ConfigKey& key : described_keys()) names.emplace_back(key.name);
  return names;
}

std::string variable_of(std::string_view key) {
  std::string name = "RIFT_" + ascii_upper(key);
  std::ranges::replace(name, '.', '_');
  return name;
}

Result<Config> load_config(const ConfigSource& source) {
  Settings settings;
  Config::Environment environment;
  TRY(read_file(source.path, settings));
  TRY(read_environment(source, settings, environment));
  TRY(read_overrides(source.overrides, settings));
  auto config = interpret(settings, source.path);
  if (config) {
    config->environment = std::move(environment);
  } else if (!environment.taken.empty()) {
    // The wrong value may come from the environment, not from the file.
    config.error().detail += fmt::format(" (set in the environment: {})", fmt::join(environment.taken, " "));
  }
  return config;
}

std::map<std::string, std::string> rift_environment() {
  std::map<std::string, std::string> result;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const auto equals = text.find('=');
    if (text.starts_with("RIFT_") && equals != std::string_view::npos) {
      result.emplace(text.substr(0, equals), text.substr(equals + 1));
    }
  }
  return result;
}

}  // namespace rift::server
