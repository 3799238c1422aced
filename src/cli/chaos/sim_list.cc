// `rift sim --list` (cli/chaos/sim_rows.h).
#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include "cli/chaos/sim_rows.h"

namespace rift::cli {

Exit list_rows(Format format) {
  nlohmann::ordered_json rows = nlohmann::ordered_json::array();
  for (const chaos::experiment::BuiltIn* row : all_rows()) {
    const chaos::experiment::Experiment experiment = parse(*row);
    const std::string mode(to_string(experiment.keyspaces.front().mode));
    if (format == Format::text) write_out("{:<14} {}  {}\n", row->name, mode, experiment.title);
    rows.push_back({{"row", row->name}, {"mode", mode}, {"title", experiment.title}});
  }
  const nlohmann::ordered_json value = {{"schema", "rift.sim_list/1"}, {"rows", std::move(rows)}};
  if (format == Format::json) write_out("{}\n", value.dump());
  return Exit::done;
}

}  // namespace rift::cli
