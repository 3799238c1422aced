// `rift serve`: runs one node in this process.
#include <sys/stat.h>

#include "cli/command/command.h"
#include "server/serve.h"

namespace rift::cli {
namespace {

struct ServeFlags {
  server::ServeOptions options;
  std::string region;
  bool is_insecure = false;
};

Output run_serve(const ServeFlags& flags, const Console&) {
  server::ServeOptions options = flags.options;
  if (!flags.region.empty()) options.overrides.push_back("node.region=" + flags.region);
  if (flags.is_insecure) options.overrides.emplace_back("node.insecure=true");
  return server::serve(options) == 0 ? Exit::done : Exit::usage;
}

Result<void> is_config_file(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return rift::fail(Code::invalid, "File does not exist: " + path);
  if (S_ISDIR(file.st_mode)) return rift::fail(Code::invalid, "File is actually a directory: " + path);
  return {};
}

}  // namespace

Command serve_command() {
  Command command({.name = "serve",
                   .group = HelpGroup::run_a_cluster,
                   .position = 40,
                   .summary = "Run one node",
                   .example = "rift serve --set node.id=1 --set node.data=n1 --set node.listen=127.0.0.1:7001"});
  auto& flags = command.runs(run_serve);
  command.add("--config", flags.options.config_path, "Configuration file (TOML)")
      .checked_by(is_config_file)
      .value_name = "TEXT:FILE";
  command.add("--set", flags.options.overrides, "Override a configuration key:  --set node.listen=127.0.0.1:7001")
      .one_word()
      .value_name = "KEY=VALUE";
  command
      .add("--region", flags.region, "Region with which this node enters a cluster; short for --set node.region=NAME")
      .not_empty("no region")
      .offers(Offer::regions);
  command.add("--insecure", flags.is_insecure,
              "Accept remote connections without TLS: anyone who can connect can read and delete all data");
  return command;
}

}  // namespace rift::cli
