// `rift version`.
#include "cli/command/command.h"

namespace rift::cli {
namespace {

Output print_version(const NoOptions&, const Console&) {
  Output output(Json{{"schema", "rift.version/1"}, {"version", RIFT_VERSION}});
  output.line("rift {}", RIFT_VERSION);
  return output;
}

}  // namespace

Command version_command() {
  Command command({.name = "version",
                   .group = HelpGroup::about,
                   .position = 30,
                   .summary = "Print the version",
                   .example = "rift version"});
  command.runs(print_version);
  command.add_format();
  return command;
}

}  // namespace rift::cli
