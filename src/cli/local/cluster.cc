// `rift cluster`: stops and shows a local cluster, acts on the processes of its nodes, and
// bootstraps any cluster.
#include <chrono>
#include <string>
#include <utility>

#include "admin/bootstrap.h"
#include "base/plural.h"
#include "cli/command/command.h"
#include "cli/local/cluster_command.h"
#include "cli/local/cluster_regions.h"
#include "cli/local/reconnection.h"
#include "cli/local/supervise.h"
#include "cluster/plan.h"
#include "cluster/process_control.h"
#include "table/table.h"

namespace rift::cli {
namespace {

constexpr auto down_limit = std::chrono::seconds(60);

struct NodeActionOptions {
  ClusterChoice cluster;
  std::string action;  // the verb of the command
  std::string node;
};

struct BootstrapOptions {
  Words endpoints;
  bool allow_teaching = false;
};

Output stop_local_cluster(const ClusterChoice& cluster, const Console&) {
  const std::string dir = cluster.folder();
  const auto status = ask_supervisor(dir, {.verb = "status"});
  if (!status) return cluster_refusal(status.error(), "rift cluster ls");
  const auto plan = cluster::read_plan(dir);
  const auto answer = ask_supervisor(dir, {.verb = "down"});
  if (!answer) return cluster_refusal(answer.error());
  if (plan) cluster::wait_for_exit(plan->supervisor_pid, down_limit);
  Output output(Json{{"schema", "rift.cluster_down/1"}, {"dir", dir}});
  output.line("cluster stopped; its data remains in {}", dir);
  output.note("to delete the data, run rift cluster rm{}", cluster.flag());
  return output;
}

std::string processes_text(const Json& nodes) {
  table::Table rows{
      .columns = {{.width = 4}, {.width = 8}, {.width = 18}, {.width = 24}, {.width = 23}, {.width = 24}, {}},
      .indent = 2};
  for (const Json& node : nodes.elements()) {
    rows.add({node["node"].text(), node["state"].text(), node["listen"].text(), "peers " + node["peer_listen"].text(),
              "http " + node["http"].text(), node["redis"].text().empty() ? "" : "redis " + node["redis"].text(),
              node["pid"].number() != 0 ? "pid " + node["pid"].dump() : node["exit"].text()});
  }
  return table::terminal(rows);
}

Output show_processes(const ClusterChoice& cluster, const Console&) {
  const auto answer = ask_supervisor(cluster.folder(), {.verb = "status"});
  if (!answer) return cluster_refusal(answer.error(), unreachable_hint(cluster, answer.error()));
  const Json status = Json::parse(*answer).erase("ok");
  Output output(status);
  output.line("cluster {}   {}", status["name"].text(), status["dir"].text());
  output.text(processes_text(status["nodes"]));
  output.text(geography_text(cluster.folder()));
  for (const Json& cut : status["cuts"].elements()) output.line("  {}   {}", cut["cut"].text(), cut["groups"].text());
  return output;
}

// What to try after an action on a node has failed.
std::string next_step(const NodeActionOptions& options, const Error& error) {
  if (error.code == Code::unreachable) return unreachable_hint(options.cluster, error);
  // These errors already say what to do. Repeating the command would fail again.
  if (error.code == Code::io || error.code == Code::not_ready) return {};
  const std::string remedy = restart_command_for(options.cluster, options.node);
  return remedy.empty() ? "rift cluster status" + options.cluster.flag() : remedy;
}

bool brings_back(const std::string& action) { return action == "resume" || action == "restart"; }

Output act_on_node(const NodeActionOptions& options, const Console&) {
  const auto answer =
      ask_supervisor(options.cluster.folder(), {.verb = options.action, .fields = {{"node", options.node}}});
  if (!answer) return cluster_refusal(answer.error(), next_step(options, answer.error()));
  const Unconnected unconnected =
      brings_back(options.action) ? await_reconnection(options.cluster) : std::vector<NodePair>();
  Json document = node_action_json(options.action, options.node);
  set_unconnected(document, unconnected);
  Output output(document);
  output.line("{}   {}", options.action, options.node);
  note_unconnected(output, unconnected, options.cluster);
  return output;
}

Output bootstrap_cluster(const BootstrapOptions& options, const Console&) {
  const auto id = admin::found_cluster(options.endpoints, {.allow_teaching = options.allow_teaching});
  if (!id) return cluster_refusal(id.error());
  Output output(Json{{"schema", "rift.cluster_init/1"}, {"cluster", to_string(*id)}});
  output.line("cluster {} bootstrapped on {}", to_string(*id), counted_ungrouped(options.endpoints.size(), "node"));
  return output;
}

}  // namespace

Command cluster_command() {
  return Command({.name = "cluster",
                  .group = HelpGroup::learn,
                  .position = 30,
                  .summary = "Run a local test cluster on this machine",
                  .example = "rift cluster up && rift cluster status && rift cluster down"});
}

Command cluster_down_command() {
  Command command({.name = "cluster down",
                   .position = 20,
                   .summary = "Stop a local cluster and keep its data",
                   .example = "rift cluster down"});
  command.add_format();
  add_cluster_choice(command, command.runs(stop_local_cluster));
  return command;
}

Command cluster_status_command() {
  Command command({.name = "cluster status",
                   .position = 30,
                   .summary = "Show the processes and network partitions of a local cluster",
                   .example = "rift cluster status"});
  command.add_format();
  add_cluster_choice(command, command.runs(show_processes));
  return command;
}

Commands cluster_node_commands() {
  const std::pair<std::string, std::string> actions[] = {{"kill", "Kill a node's process (SIGKILL)"},
                                                         {"pause", "Pause a node's process (SIGSTOP)"},
                                                         {"resume", "Resume a paused node (SIGCONT)"},
                                                         {"restart", "Start or restart a node with its existing data"}};
  Commands all;
  for (const auto& [action, summary] : actions) {
    const std::string name = "cluster " + action;
    About about{.name = name, .position = 60, .summary = summary, .example = "rift " + name + " n2"};
    if (brings_back(action)) {
      about.details =
          reconnection_help() + "\nTo wait until the node's replicas have caught up: rift members caught-up n2 --wait";
    }
    Command command(std::move(about));
    auto& options = command.runs(act_on_node);
    options.action = action;
    command.add_format();
    add_cluster_choice(command, options.cluster);
    add_cluster_node(command, options.node);
    all.push_back(std::move(command));
  }
  return all;
}

Command cluster_init_command() {
  Command command({.name = "cluster init",
                   .position = 80,
                   .summary = "Bootstrap a cluster from nodes started with `rift serve`; safe to repeat",
                   .example = "rift cluster init 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003"});
  auto& options = command.runs(bootstrap_cluster);
  command.add_format();
  add_allow_teaching(command, options.allow_teaching);
  command.add("endpoints", options.endpoints, "Client addresses of all initial members").required().comma_separated();
  command.uses_credentials = [] { return true; };
  return command;
}

}  // namespace rift::cli
