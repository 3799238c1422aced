// `rift config check`, `explain` and `default`: a node's settings, without starting it.
#include <algorithm>

#include <fmt/format.h>

#include "base/memory.h"
#include "base/nearest.h"
#include "cli/admin/machine.h"
#include "cli/command/command.h"
#include "server/config_text.h"
#include "server/preflight.h"

namespace rift::cli {
namespace {

std::string default_config() { return server::config_text(loopback_settings(Machine())); }

Output print_default_config(const NoOptions&, const Console&) { return Output().text(default_config()); }

Output check_config(const std::string& path, const Console&) {
  const auto config = server::load_config({.path = path, .overrides = {}, .environment = server::rift_environment()});
  const auto checked = config ? server::check_before_start(*config) : Failed(config.error());
  if (!checked)
    return refusal(
        {Code::invalid, checked.error().detail},
        "`rift config check FILE` checks another file; `rift config default` shows all keys and their values");
  const Exposure exposure = checked->exposure;
  Output output(Json{{"schema", "rift.config_check/1"},
                     {"node", config->node.value()},
                     {"closed", exposure == Exposure::closed},
                     {"insecure", exposure == Exposure::insecure}});
  output.line("{} is valid: {} is {}", path, to_string(config->node),
              exposure == Exposure::closed     ? "secured by TLS and authentication"
              : exposure == Exposure::insecure ? "INSECURE: it accepts remote connections without TLS or authentication"
                                               : "reachable from this machine only, without authentication");
  return output.line("{}", server::describe_caches(*config, usable_memory()));
}

Output explain_key(const std::string& asked, const Console&) {
  if (asked == "dial" || asked.starts_with("dial.")) {
    const std::string all = default_config();
    return Output().text(all.substr(all.rfind("\n\n", all.find("# [dial]")) + 2));
  }
  const std::string name = asked.starts_with("node.") ? asked : "node." + asked;
  const auto keys = server::described_keys();
  const auto key = std::ranges::find(keys, name, &server::ConfigKey::name);
  if (key == keys.end())
    return refusal({Code::invalid, fmt::format("unknown configuration key '{}'; did you mean '{}'?", asked,
                                               nearest(name, server::config_keys()))},
                   "rift config default");
  Output output;
  output.text(server::key_text(*key));
  return output.line("# Also: --set {}=VALUE, or the environment variable {}", name, server::variable_of(name));
}

}  // namespace

Command config_command() {
  return Command({.name = "config",
                  .group = HelpGroup::run_a_cluster,
                  .position = 50,
                  .summary = "Check and explain a node's configuration",
                  .example = "rift config explain listen"});
}

Command config_default_command() {
  Command command({.name = "config default",
                   .summary = "Print a default configuration file, with every key explained",
                   .example = "rift config default > node.toml"});
  command.runs(print_default_config);
  return command;
}

Command config_check_command() {
  Command command({.name = "config check",
                   .summary = "Validate a configuration file: keys, addresses and certificate",
                   .example = "rift config check node.toml"});
  std::string& path = command.runs(check_config);
  path = Machine().config_path();
  command.add("file", path, "Configuration file").shows_default();
  command.add_format();
  return command;
}

Command config_explain_command() {
  Command command(
      {.name = "config explain", .summary = "Explain a configuration key", .example = "rift config explain node.tls"});
  command.add("key", command.runs(explain_key), "Key, such as node.listen or listen").required();
  return command;
}

}  // namespace rift::cli
