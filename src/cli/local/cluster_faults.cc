// `rift cluster clock|disk|power-loss`: the faults inside the nodes of a local cluster that runs
// with `rift cluster up --faults`.
#include <fmt/core.h>

#include "base/units.h"
#include "chaos/fault/kind.h"
#include "cli/command/command.h"
#include "cli/local/cluster_command.h"
#include "cli/local/supervise.h"

namespace rift::cli {
namespace {

struct FaultOptions {
  ClusterChoice cluster;
  std::string node;
  std::string by;               // clock
  std::string trouble;          // disk
  std::string delay = "500ms";  // disk slow
};

Output inject(const FaultOptions& options, SupervisorRequest request, const std::string& what) {
  request.fields["node"] = options.node;
  const auto answer = ask_supervisor(options.cluster.folder(), request);
  if (!answer) return cluster_refusal(answer.error(), unreachable_hint(options.cluster, answer.error()));
  return Output(node_action_json(request.verb, options.node)).line("{}   {}", options.node, what);
}

Output set_clock(const FaultOptions& options, const Console&) {
  const auto by = chaos::fault::parse_offset(options.by);
  if (!by) return usage_error(by.error(), "rift cluster clock n3 +60s");
  const double ms = to_milliseconds(*by);
  return inject(options, {.verb = "clock", .numbers = {{"ms", ms}}},
                fmt::format("wall clock offset set to {:+g} s", ms / 1000));
}

Output disturb_disk(const FaultOptions& options, const Console&) {
  const auto delay = parse_duration(options.delay);
  if (!delay) return usage_error(delay.error(), "rift cluster disk n3 slow --by 500ms");
  return inject(
      options, {.verb = "disk", .fields = {{"trouble", options.trouble}}, .numbers = {{"ms", to_milliseconds(*delay)}}},
      "disk: " + options.trouble);
}

Output lose_power(const FaultOptions& options, const Console&) {
  return inject(options, {.verb = "power_loss"},
                "lost power, and its unsynced data was discarded; start it with: rift cluster restart " + options.node +
                    options.cluster.flag());
}

// The supervisor's name for a fault of a disk.
std::string disk_trouble_named(std::string_view word) {
  return std::string(word == "failing-sync" ? "failing sync" : word);
}

Result<void> is_disk_trouble(const std::string& word) {
  if (word == "full" || word == "slow" || word == "failing sync" || word == "none") return {};
  return fail(Code::invalid, "Check " + word +
                                 " value in {failing-sync->failing sync,full->full,none->none,slow->slow} OR "
                                 "{failing sync,full,none,slow} FAILED");
}

// Adds a subcommand with the flags that all faults have. Returns its options.
FaultOptions& add_node_fault(Commands& all, About about, Output (*run)(const FaultOptions&, const Console&)) {
  about.position = 70;
  about.details = "Needs:    rift cluster up --faults";
  Command& command = all.emplace_back(std::move(about));
  auto& options = command.runs(run);
  add_cluster_choice(command, options.cluster);
  command.add_format();
  add_cluster_node(command, options.node);
  return options;
}

}  // namespace

Commands cluster_fault_commands() {
  Commands all;
  auto& clock = add_node_fault(
      all, {.name = "cluster clock", .summary = "Skew a node's wall clock", .example = "rift cluster clock n3 +60s"},
      set_clock);
  all.back().add("by", clock.by, "Offset, such as +60s or -5s; 0s removes the skew").required();

  auto& disk = add_node_fault(
      all,
      {.name = "cluster disk", .summary = "Inject a disk fault into a node", .example = "rift cluster disk n3 full"},
      disturb_disk);
  Flag& trouble = all.back().add("trouble", disk.trouble, "full, slow or failing-sync; none clears the fault");
  trouble.required().checked_by(is_disk_trouble).respell = disk_trouble_named;
  all.back().add("--by", disk.delay, "Delay of each sync on a slow disk").shows_default();

  add_node_fault(all,
                 {.name = "cluster power-loss",
                  .summary = "Simulate a power loss: kill a node and discard its unsynced data",
                  .example = "rift cluster power-loss n3"},
                 lose_power);
  return all;
}

}  // namespace rift::cli
