// `rift manual`: the help of all commands as a man page.
#include <variant>

#include <fmt/format.h>

#include "cli/command/help.h"

namespace rift::cli {
namespace {

constexpr std::string_view manual_head = ".TH RIFT 1 \"\" \"RiftKV " RIFT_VERSION
                                         "\"\n"
                                         ".SH NAME\n"
                                         "rift \\- a replicated key\\-value store with built\\-in fault injection\n"
                                         ".SH SYNOPSIS\n"
                                         ".B rift\n"
                                         ".I command\n"
                                         ".RI [ options ]\n";

// Text stays text: no line is taken as a request to roff.
std::string roff(const std::string& text) {
  std::string out = "\\&";
  for (const char c : text) {
    out += c == '\\' ? "\\e" : c == '-' ? "\\-" : c == '\'' ? "\\(aq" : c == '\n' ? "\n\\&" : std::string(1, c);
  }
  return out + "\n";
}

std::string manual_of(const Command& command) {
  const bool is_root = command.about.name.empty();
  std::string page = is_root ? ".SH DESCRIPTION\n" : fmt::format(".SS \"{}\"\n", command.title());
  page += roff(command.about.summary);
  for (const Flag& flag : command.flags()) {
    const bool is_help = flag.name().starts_with("--help");
    if (flag.is_hidden || (is_help && !is_root)) continue;
    const std::string preset = flag.default_text.empty() ? "" : " (default: " + flag.default_text + ")";
    page += ".TP\n.B\n" + roff(flag.names) + roff(flag.help + preset);
  }
  if (const std::string footer = help_footer(command); !footer.empty()) page += ".PP\n.nf\n" + roff(footer) + ".fi\n";
  if (is_root) page += ".SH COMMANDS\n";
  for (const Command& below : command.subcommands) page += manual_of(below);
  return page;
}

Output print_manual(const NoOptions&, const Console&) {
  return Output().text(manual_head).text(manual_of(whole_program()));
}

}  // namespace

Command manual_command() {
  Command command({.name = "manual",
                   .group = HelpGroup::about,
                   .position = 10,
                   .summary = "Print the help of all commands as a man page",
                   .example = "rift manual | man -l -"});
  command.runs(print_manual);
  return command;
}

}  // namespace rift::cli
