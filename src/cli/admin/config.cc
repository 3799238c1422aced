// `rift config check`, `explain` and `default`: a node's settings, without starting it.
#include <algorithm>

#include <fmt/format.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "base/memory.h"
#include "base/nearest.h"
#include "cli/admin/machine.h"
#include "cli/commands.h"
#include "cli/common/json_parts.h"
#include "server/config_text.h"
#include "server/preflight.h"

namespace rift::cli {
namespace {

Exit check_config(const Context& context, const std::string& path) {
  const auto config = server::load_config({.path = path, .overrides = {}, .environment = server::rift_environment()});
  const auto checked = config ? server::check_before_start(*config) : Failed(config.error());
  if (!checked)
    return show_error(
        context.format, {Code::invalid, checked.error().detail},
        "`rift config check FILE` checks another file; `rift config default` shows all keys and their values");
  const Exposure exposure = checked->exposure;
  if (context.format == Format::json) {
    write_json({{"schema", "rift.config_check/1"},
                {"node", config->node.value()},
                {"closed", exposure == Exposure::closed},
                {"insecure", exposure == Exposure::insecure}});
  } else {
    write_out("{} is valid: {} is {}\n", path, to_string(config->node),
              exposure == Exposure::closed     ? "secured by TLS and authentication"
              : exposure == Exposure::insecure ? "INSECURE: it accepts remote connections without TLS or authentication"
                                               : "reachable from this machine only, without authentication");
    write_out("{}\n", server::describe_caches(*config, usable_memory()));
  }
  return Exit::done;
}

Exit explain_key(const std::string& asked) {
  if (asked == "dial" || asked.starts_with("dial.")) {
    const std::string all = server::config_text(loopback_settings(Machine()));
    write_out("{}", all.substr(all.rfind("\n\n", all.find("# [dial]")) + 2));
    return Exit::done;
  }
  const std::string name = asked.starts_with("node.") ? asked : "node." + asked;
  const auto keys = server::described_keys();
  const auto key = std::ranges::find(keys, name, &server::ConfigKey::name);
  if (key == keys.end())
    return show_error(Format::text,
                      {Code::invalid, fmt::format("unknown configuration key '{}'; did you mean '{}'?", asked,
                                                  nearest(name, server::config_keys()))},
                      "rift config default");
  write_out("{}# Also: --set {}=VALUE, or the environment variable {}\n", server::key_text(*key), name,
            server::variable_of(name));
  return Exit::done;
}

}  // namespace

void add_config(CLI::App& app, Context& context) {
  CLI::App* group = app.add_subcommand("config", "Check and explain a node's configuration");
  group->require_subcommand(1);
  group->footer("Example:  rift config explain listen");
  group->add_subcommand("default", "Print a default configuration file, with every key explained")
      ->footer("Example:  rift config default > node.toml")
      ->callback([] { write_out("{}", server::config_text(loopback_settings(Machine()))); });

  const auto path = std::make_shared<std::string>(Machine().config_path());
  CLI::App* check_it = group->add_subcommand("check", "Validate a configuration file: keys, addresses and certificate");
  check_it->footer("Example:  rift config check node.toml");
  check_it->add_option("file", *path, "Configuration file")->capture_default_str();
  add_format(*check_it, context);
  check_it->callback([&context, path] { context.exit = check_config(context, *path); });

  const auto key = std::make_shared<std::string>();
  CLI::App* explain_it = group->add_subcommand("explain", "Explain a configuration key");
  explain_it->footer("Example:  rift config explain node.tls");
  explain_it->add_option("key", *key, "Key, such as node.listen or listen")->required();
  explain_it->callback([&context, key] { context.exit = explain_key(*key); });
}

}  // namespace rift::cli
