#include "cli/shell/help.h"

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "cli/common/command_names.h"

namespace rift::cli {
namespace {

constexpr std::size_t name_columns = 30;

struct HelpGroup {
  const char* title;
  std::vector<std::string> commands;
};

// `rift --help` lists the commands in this order. A test fails if one is missing.
std::vector<HelpGroup> help_groups() {
  return {{.title = "Try it", .commands = {"demo", "lab", "cluster", "shell", "manual", "completion", "version"}},
          {.title = "Data",
           .commands = {"keyspace", "get", "put", "del", "scan", "mget", "mput", "cas", "incr", "txn", "add", "remove",
                        "watch", "lock", "unlock", "compact", "import", "export"}},
          {.title = "Run a cluster",
           .commands = {"init", "invite", "join", "serve", "config", "members", "certs", "auth", "backup", "reclaim"}},
          {.title = "Diagnose",
           .commands = {"status", "doctor", "top", "why-leader", "inspect", "hints", "converge", "conflicts",
                        "tombstones", "advise"}},
          {.title = "Break and check", .commands = {"net", "chaos", "check", "sim", "bench"}}};
}

// Indents every line but the first.
std::string indent_rest(const std::string& text, std::size_t columns) {
  std::string indented;
  for (const char c : text) indented += c == '\n' ? "\n" + std::string(columns, ' ') : std::string(1, c);
  return indented;
}

std::string help_row(const std::string& name, const std::string& description) {
  const std::string left = "  " + name;
  if (description.empty()) return left + "\n";
  const std::size_t gap = left.size() < name_columns ? name_columns - left.size() : 0;
  return left + indent_rest((gap > 0 ? std::string(gap, ' ') : "\n") + description, name_columns) + "\n";
}

// Such as `--via TEXT=n1 (Env:RIFT_VIA)`.
std::string option_label(const CLI::Option& option) {
  std::string label = option.get_positional() ? option.get_name(true, false) : option.get_name(false, true);
  if (option.get_items_expected_max() > 0) {
    if (!option.get_type_name().empty()) label += " " + option.get_type_name();
    if (!option.get_default_str().empty()) label += "=" + option.get_default_str();
    if (option.get_expected_max() > 1) label += " ...";
    if (option.get_required()) label += " REQUIRED";
  }
  if (!option.get_envname().empty()) label += " (Env:" + option.get_envname() + ")";
  if (!option.get_needs().empty()) label += " Needs:";
  for (const CLI::Option* other : option.get_needs()) label += " " + other->get_name();
  if (!option.get_excludes().empty()) label += " Excludes:";
  for (const CLI::Option* other : option.get_excludes()) label += " " + other->get_name();
  return label;
}

std::string usage_line(const CLI::App& app, const std::string& command) {
  std::string line = "Usage: " + command + " [OPTIONS]";
  for (const CLI::Option* option : shown_options(app)) {
    if (!option->get_positional()) continue;
    const std::string word = option->get_name(true, false) + (option->get_expected_max() > 1 ? "..." : "");
    line += option->get_required() ? " " + word : " [" + word + "]";
  }
  if (!shown_verbs(app).empty()) line += app.get_require_subcommand_min() > 0 ? " SUBCOMMAND" : " [SUBCOMMAND]";
  return line + "\n";
}

std::string help_section(const char* title, const std::string& rows) {
  return rows.empty() ? "" : fmt::format("\n{}:\n{}", title, rows);
}

std::string command_row(const CLI::App& verb) {
  const std::string alias = alias_of(verb);
  return help_row(verb.get_name() + (alias.empty() ? "" : " (or " + alias + ")"), verb.get_description());
}

// The titles are indented, so that scripts still find all commands in the section "Subcommands".
std::string command_rows(const CLI::App& app) {
  std::string rows;
  if (app.get_parent() != nullptr) {
    for (const CLI::App* verb : shown_verbs(app)) rows += command_row(*verb);
    return rows;
  }
  for (const HelpGroup& group : help_groups()) {
    rows += fmt::format("\n {}:\n", group.title);
    for (const std::string& name : group.commands) rows += command_row(*app.get_subcommand(name));
  }
  return rows;
}

std::string help_page(const CLI::App& app, const std::string& command, bool with_all_verbs) {
  std::string positionals;
  std::string options;
  for (const CLI::Option* option : shown_options(app))
    (option->get_positional() ? positionals : options) += help_row(option_label(*option), option->get_description());
  std::string page = app.get_description() + "\n" + usage_line(app, command) +
                     help_section("Positionals", positionals) + help_section("Options", options) +
                     help_section("Subcommands", command_rows(app));
  if (!app.get_footer().empty()) page += "\n" + app.get_footer() + "\n";
  if (!with_all_verbs) return page;
  for (const CLI::App* verb : shown_verbs(app))
    page += "\n\n" + help_page(*verb, command + " " + verb->get_name(), true);
  return page;
}

}  // namespace

void use_own_help(CLI::App& app) {
  app.formatter_fn([](const CLI::App* verb, const std::string& command, CLI::AppFormatMode mode) {
    return help_page(*verb, command, mode == CLI::AppFormatMode::All);
  });
}

std::vector<const CLI::App*> shown_verbs(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* verb) { return !verb->get_group().empty(); });
}

std::vector<const CLI::Option*> shown_options(const CLI::App& app) {
  return app.get_options([](const CLI::Option* option) { return !option->get_group().empty(); });
}

}  // namespace rift::cli
