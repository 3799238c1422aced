// The keys that say what an experiment tests: stores, their parameters, the network, and hooks.
#include <filesystem>

#include "chaos/experiment/table.h"

namespace rift::chaos::experiment {
namespace {

// The path of a recipe starts at the directory of the file.
Result<void> read_stores(Table& table, std::vector<std::string>& stores) {
  std::string list;
  TRY(table.text("store", list));
  if (!table.has("store") || !stores.empty()) return {};
  if (trimmed(list).empty()) return table.wrong(*table.find("store"), "'store' must name a store, such as \"etcd\"");
  for (const std::string_view name : split_list(list, ',')) {
    const bool is_path = name.find_first_of("./") != std::string_view::npos;
    stores.push_back(is_path ? (std::filesystem::path(table.file()).parent_path() / name).string() : std::string(name));
  }
  return {};
}

}  // namespace

// A shell takes an empty command for a success.
Result<void> read_command(Table& table, const std::string& key, std::string& command) {
  TRY(table.text(key, command));
  const bool is_blank = command.find_first_not_of(" \t\r\n") == std::string::npos;
  if (!table.has(key) || (!is_blank && command.find('\0') == std::string::npos)) return {};
  return table.wrong(*table.find(key), fmt::format("'{0}' must be a command, such as \"python3 {0}.py\"", key));
}

Result<void> read_subject(Table& table, Experiment& experiment) {
  TRY(read_stores(table, experiment.stores));
  std::map<std::string, std::string> settings;
  TRY(table.texts("set", settings));
  for (const auto& [name, list] : settings) {
    for (const std::string_view value : split_list(list, ',')) experiment.settings[name].emplace_back(value);
  }
  TRY(table.word("network", experiment.network, parse_network, {"packets", "proxies"}));
  TRY(read_command(table, "setup", experiment.hooks.setup));
  TRY(read_command(table, "check", experiment.hooks.check));
  TRY(table.duration("command_limit", experiment.hooks.limit));
  if (experiment.hooks.limit <= Duration::zero()) return table.wrong("'command_limit' must be greater than 0");
  return {};
}

}  // namespace rift::chaos::experiment
