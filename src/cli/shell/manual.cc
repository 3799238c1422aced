// `rift manual` and `rift completion`: the help of all verbs as a man page, which is made from the
// parser and so cannot fall behind it, and the scripts for the shells.
#include <sstream>

#include <fmt/format.h>
#include <CLI/CLI.hpp>

#include "cli/commands.h"
#include "cli/common/printed.h"
#include "cli/shell/completion.h"
#include "cli/shell/help.h"

namespace rift::cli {
namespace {

// Calls `visit` with each verb and its whole command, such as "rift cluster up".
template <class Visit>
void walk(const CLI::App& app, const std::string& command, const Visit& visit) {
  visit(app, command);
  for (const CLI::App* verb : shown_verbs(app)) walk(*verb, command + " " + verb->get_name(), visit);
}

// Text stays text: no line is taken as a request to roff.
std::string roff(const std::string& text) {
  std::string out = "\\&";
  for (const char c : text) {
    out += c == '\\' ? "\\e" : c == '-' ? "\\-" : c == '\'' ? "\\(aq" : c == '\n' ? "\n\\&" : std::string(1, c);
  }
  return out + "\n";
}

std::string manual_of(const CLI::App& verb, const std::string& command) {
  std::string page = verb.get_parent() == nullptr ? ".SH DESCRIPTION\n" : fmt::format(".SS \"{}\"\n", command);
  page += roff(verb.get_description());
  for (const CLI::Option* option : shown_options(verb)) {
    const bool is_help = option == verb.get_help_ptr() || option == verb.get_help_all_ptr();
    if (is_help && verb.get_parent() != nullptr) continue;
    const std::string preset = option->get_default_str().empty() ? "" : " (default: " + option->get_default_str() + ")";
    page += ".TP\n.B\n" + roff(option->get_name(true, true)) + roff(option->get_description() + preset);
  }
  if (!verb.get_footer().empty()) page += ".PP\n.nf\n" + roff(verb.get_footer()) + ".fi\n";
  return verb.get_parent() == nullptr ? page + ".SH COMMANDS\n" : page;
}

std::string manual(const CLI::App& app) {
  std::string page = ".TH RIFT 1 \"\" \"RiftKV " RIFT_VERSION
                     "\"\n"
                     ".SH NAME\n"
                     "rift \\- a replicated key\\-value store with built\\-in fault injection\n"
                     ".SH SYNOPSIS\n"
                     ".B rift\n"
                     ".I command\n"
                     ".RI [ options ]\n";
  walk(app, "rift", [&page](const CLI::App& verb, const std::string& command) { page += manual_of(verb, command); });
  return page;
}

}  // namespace

void add_manual(CLI::App& app) {
  app.add_subcommand("manual", "Print the help of all commands as a man page")
      ->footer("Example:  rift manual | man -l -")
      ->callback([&app] { write_out("{}", manual(app)); });
  const auto shell = std::make_shared<std::string>("bash");
  app.add_subcommand("completion", "Print a completion script for bash, zsh or fish")
      ->footer("Example:  source <(rift completion bash)")
      ->callback([shell] { write_out("{}", completion_script(*shell)); })
      ->add_option("shell", *shell, "bash, zsh or fish")
      ->check(CLI::IsMember({"bash", "zsh", "fish"}))
      ->capture_default_str();
}

}  // namespace rift::cli
