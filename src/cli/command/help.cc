#include "cli/command/help.h"

#include <algorithm>
#include <optional>
#include <type_traits>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/command/names.h"

namespace rift::cli {
namespace {

constexpr std::size_t name_columns = 30;

const char* title_of(HelpGroup group) {
  switch (group) {
    case HelpGroup::learn:
      return "Learn";
    case HelpGroup::test_and_compare:
      return "Test your application, and compare databases";
    case HelpGroup::use_the_store:
      return "Use the store";
    case HelpGroup::run_a_cluster:
      return "Run a cluster";
    case HelpGroup::diagnose:
      return "Diagnose";
    case HelpGroup::about:
      return "About this program";
  }
  return "";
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

// Of a list or an optional, it is the name of its element.
template <class Value>
const char* type_name() {
  if constexpr (requires { typename Value::value_type; } && !std::is_same_v<Value, std::string>) {
    return type_name<typename Value::value_type>();
  } else if constexpr (std::is_integral_v<Value>) {
    return std::is_signed_v<Value> ? "INT" : "UINT";
  } else {
    return std::is_floating_point_v<Value> ? "FLOAT" : "TEXT";
  }
}

// Such as `UINT:INT in [3 - 9]=5`.
std::string value_label(const Flag& flag) {
  const auto of_type = []<class Pointer>(Pointer) { return type_name<std::remove_pointer_t<Pointer>>(); };
  std::string label = flag.value_name.empty() ? std::visit(of_type, flag.destination) : flag.value_name;
  if (!flag.choices.empty()) label += fmt::format(":{{{}}}", fmt::join(flag.choices, ","));
  if (flag.range) label += fmt::format(":INT in [{} - {}]", flag.range->least, flag.range->most);
  if (!flag.default_text.empty()) label += "=" + flag.default_text;
  if (flag.is_list()) label += " ...";
  if (flag.is_required) label += " REQUIRED";
  return label;
}

// Two flags exclude each other if either says so.
Words excluded_by(const Command& command, const Flag& flag) {
  const auto excludes = [](const Flag& one, const Flag& other) {
    return std::ranges::count(one.excluded, other.name()) > 0;
  };
  Words names;
  for (const Flag& other : command.flags()) {
    if (excludes(flag, other) || excludes(other, flag)) names.push_back(other.name());
  }
  return names;
}

// Such as `--via TEXT=n1 (Env:RIFT_VIA)`.
std::string flag_label(const Command& command, const Flag& flag) {
  std::string label = flag.names;
  if (flag.takes_value()) label += " " + value_label(flag);
  if (!flag.variable.empty()) label += " (Env:" + flag.variable + ")";
  if (!flag.needed.empty()) label += fmt::format(" Needs: {}", fmt::join(flag.needed, " "));
  const Words excluded = excluded_by(command, flag);
  if (!excluded.empty()) label += fmt::format(" Excludes: {}", fmt::join(excluded, " "));
  return label;
}

std::string usage_line(const Command& command) {
  std::string line = "Usage: " + command.title() + " [OPTIONS]";
  for (const Flag& flag : command.flags()) {
    if (!flag.is_positional()) continue;
    const std::string word = flag.names + (flag.is_list() ? "..." : "");
    line += flag.is_required ? " " + word : " [" + word + "]";
  }
  if (!command.subcommands.empty()) line += command.can_run() ? " [SUBCOMMAND]" : " SUBCOMMAND";
  return line + "\n";
}

std::string help_section(const char* title, const std::string& rows) {
  return rows.empty() ? "" : fmt::format("\n{}:\n{}", title, rows);
}

// The titles are indented, so that scripts still find all commands in the section "Subcommands".
std::string command_rows(const Command& parent) {
  std::string rows;
  std::optional<HelpGroup> group;
  for (const Command& command : parent.subcommands) {
    if (parent.about.name.empty() && group != command.about.group)
      rows += fmt::format("\n {}:\n", title_of(command.about.group));
    group = command.about.group;
    const std::string alias = alias_of(command);
    rows += help_row(command.verb() + (alias.empty() ? "" : " (or " + alias + ")"), command.about.summary);
  }
  return rows;
}

}  // namespace

std::string help_footer(const Command& command) {
  const About& about = command.about;
  Words parts;
  if (!about.details.empty()) parts.push_back(about.details);
  if (!about.example.empty()) parts.push_back("Example:  " + about.example);
  if (about.name == command.verb() && command.find_flag("--ks") != nullptr)
    parts.emplace_back("Put -- before a key or value that begins with a dash. No flags may follow it.");
  return fmt::format("{}", fmt::join(parts, "\n"));
}

std::string help_page(const Command& command) {
  std::string positionals;
  std::string options;
  for (const Flag& flag : command.flags()) {
    if (!flag.is_hidden)
      (flag.is_positional() ? positionals : options) += help_row(flag_label(command, flag), flag.help);
  }
  std::string page = command.about.summary + "\n" + usage_line(command);
  page += help_section("Positionals", positionals);
  page += help_section("Options", options);
  page += help_section("Subcommands", command_rows(command));
  const std::string footer = help_footer(command);
  return footer.empty() ? page : page + "\n" + footer + "\n";
}

std::string help_pages(const Command& command) {
  std::string pages = help_page(command);
  for (const Command& below : command.subcommands) pages += "\n\n" + help_pages(below);
  return pages;
}

}  // namespace rift::cli
