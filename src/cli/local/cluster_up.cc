// `rift cluster up`: runs a local cluster as a background supervisor with child processes.
#include <sys/stat.h>

#include <algorithm>
#include <optional>

#include <fmt/core.h>

#include "admin/bootstrap.h"
#include "base/address.h"
#include "base/private_folder.h"
#include "base/text.h"
#include "chaos/live/local_cluster.h"
#include "cli/command/command.h"
#include "cli/common/progress.h"
#include "cli/local/cluster_command.h"
#include "cli/local/cluster_folders.h"
#include "cli/local/cluster_regions.h"
#include "cli/local/lab.h"
#include "cli/local/supervise.h"
#include "client/admin.h"
#include "cluster/ownership.h"

namespace rift::cli {
namespace {

// Each step of the start has a limit of its own. This one is for a supervisor that hangs.
constexpr auto up_limit = std::chrono::minutes(3);
constexpr auto new_cluster_patience = std::chrono::seconds(20);
constexpr auto resumed_cluster_patience = std::chrono::seconds(5);

struct UpOptions {
  ClusterChoice cluster;
  std::uint32_t nodes = 5;
  bool foreground = false;
  std::string log_level = "info";
  bool allow_teaching = false;
  bool new_ports = false;
  bool has_faults = false;
  bool has_lab = false;
  chaos::experiment::RegionOptions regions;
  chaos::fault::Geography geography;  // what `regions` asks for
};

std::vector<std::string> listen_addresses(const cluster::Plan& plan) {
  std::vector<std::string> addresses;
  for (const auto& node : plan.nodes) addresses.push_back(node.listen);
  return addresses;
}

// What `up --foreground -o json` prints once the cluster is up. Without --foreground, `up` starts
// such a process and reads this line.
Json ready_line(const chaos::live::LocalCluster& cluster, const admin::Founded& founded,
                const std::vector<std::string>& not_serving) {
  const cluster::Plan plan = cluster.plan();
  Json value = {{"schema", "rift.cluster_up/1"},
                {"event", "ready"},
                {"name", plan.name},
                {"dir", cluster.dir()},
                {"cluster", to_string(founded.cluster)}};
  if (!cluster.moved_ports().empty()) value.set("moved_ports", cluster.moved_ports());
  if (!founded.left_out.empty()) value.set("left_out", founded.left_out);
  if (!not_serving.empty()) value.set("not_serving", not_serving);
  Json nodes = Json::array();
  for (const auto& node : plan.nodes) {
    Json entry = {{"node", to_string(node.node)},
                  {"listen", node.listen},
                  {"http", node.http},
                  {"redis", node.redis},
                  {"pid", node.pid}};
    if (!node.region.empty()) entry.set("region", node.region);
    nodes.push(std::move(entry));
  }
  return value.set("nodes", nodes);
}

// Asks `node` which keyspaces exist.
void add_first_steps(Output& output, const ClusterChoice& cluster, const Json& node) {
  const auto map = AdminClient(node["listen"].text(), std::chrono::seconds(1)).catalog();
  const bool has_keyspaces = map && map->keyspaces.size() > 1;  // one is the cluster map's own
  const auto is_db_0 = [](const auto& keyspace) { return keyspace.second.redis_db == 0U; };
  const bool has_db_0 = map && std::any_of(map->keyspaces.begin(), map->keyspaces.end(), is_db_0);
  if (const auto redis = parse_address(node["redis"].text())) {
    output.line("redis    {}redis-cli -p {}",
                has_db_0 ? "" : fmt::format("rift keyspace create cache --mode cp --redis-db 0{} && ", cluster.flag()),
                redis->port);
  }
  output.line("next     rift keyspace {1}{0}   |   rift status{0}   |   rift cluster down{0}", cluster.flag(),
              has_keyspaces ? "ls" : "create bank --mode cp");
}

Output ready_output(const ClusterChoice& cluster, const Json& ready, const Console& console) {
  Output output(ready);
  if (console.is_json()) return output;  // the text costs a request to a node
  const std::string dir = ready["dir"].text();
  const std::vector<Json> nodes = ready["nodes"].elements();
  output.line("cluster {}   {}   {}", ready["name"].text(), counted(nodes.size(), "node"), dir);
  for (const Json& node : nodes) {
    output.line("  {:<4} {}   http {}   redis {}   pid {}", node["node"].text(), node["listen"].text(),
                node["http"].text(), node["redis"].text(), node["pid"].dump());
  }
  output.text(geography_text(dir));
  for (const Json& why : ready["left_out"].elements()) output.line("  excluded: {}", why.text());
  for (const Json& port : ready["moved_ports"].elements()) output.line("  {}", port.text());
  for (const Json& why : ready["not_serving"].elements()) output.line("  {}", why.text());
  if (!ready["not_serving"].is_null()) {
    return output.line(
        "hint     rift doctor{0}\n"
        "         If most nodes have lost their data, stop each with `rift cluster kill NODE{0}`,\n"
        "         and then run `rift members recover --lost NODES{0}`.",
        cluster.flag());
  }
  if (const std::string others = flags_of_other_clusters(dir); !others.empty()) output.line("also up  {}", others);
  add_first_steps(output, cluster, nodes.front());
  return output;
}

Output start_refusal(const Error& error, const ClusterChoice& cluster) {
  const auto foreign = error.code == Code::io ? cluster::why_foreign(cluster.folder()) : std::nullopt;
  if (foreign) return cluster_refusal({Code::invalid, *foreign});
  if (error.code != Code::already_exists) return cluster_refusal(error);
  return cluster_refusal(error, fmt::format("rift cluster status{0}   |   rift cluster down{0}", cluster.flag()));
}

Result<void> await_new_cluster(const std::vector<std::string>& endpoints, const ClusterChoice& cluster) {
  const bool is_connected = admin::wait_until_connected(endpoints, new_cluster_patience).empty();
  const auto serving =
      admin::wait_until_serving(endpoints, endpoints.size(), is_connected ? new_cluster_patience : Duration());
  if (serving) return {};
  return rift::fail(Code::not_ready,
                    fmt::format("{}. If this machine is too small or too busy, run `rift cluster rm{}`, and use "
                                "fewer nodes",
                                serving.error().detail, cluster.flag()));
}

// A damaged cluster must come up too, because it can be repaired only while it runs. Returns why
// the nodes that take part do not serve.
std::vector<std::string> await_resumed_cluster(admin::Founded& founded, const cluster::Plan& plan) {
  const std::vector<NodeId> alone = admin::wait_until_connected(founded.endpoints, resumed_cluster_patience);
  for (const NodeId node : alone) {
    founded.left_out.push_back(
        fmt::format("{0} is running, but the other nodes cannot reach it; see their logs in {1}/n*/log",
                    to_string(node), plan.dir));
  }
  std::vector<std::string> not_serving;
  const std::size_t nodes = founded.endpoints.size() - alone.size();
  const auto deadline = std::chrono::steady_clock::now() + resumed_cluster_patience;
  for (const cluster::NodePlan& node : plan.nodes) {
    if (std::ranges::count(founded.endpoints, node.listen) == 0 || std::ranges::count(alone, node.node) > 0) continue;
    const auto serving = admin::wait_until_serving({node.listen}, nodes, deadline - std::chrono::steady_clock::now());
    if (!serving) not_serving.push_back(fmt::format("{} at {}", to_string(node.node), serving.error().detail));
  }
  return not_serving;
}

Output run_foreground(const UpOptions& options, const Console& console) {
  StopSignal::block();
  auto starting = std::make_optional<StopDuringStart>();
  admin::Founded founded;
  std::vector<std::string> not_serving;
  const bool is_new = !cluster::read_plan(options.cluster.folder());
  // While `starting` exists, a stop signal ends this process at once. Nobody has been told yet that
  // the cluster is up.
  const auto found_or_resume_cluster = [&](const cluster::Plan& plan) -> Result<void> {
    // A node that has lost its disk is left out, not refused: `rift members replace` needs the
    // other nodes to run.
    founded = TRY(admin::found_or_resume(listen_addresses(plan), {.allow_teaching = options.allow_teaching}));
    TRY(admin::wait_until_ready(founded.endpoints));
    if (is_new) {
      TRY(await_new_cluster(founded.endpoints, options.cluster));
    } else {
      not_serving = await_resumed_cluster(founded, plan);
    }
    if (is_new && !options.geography.empty()) {
      TRY(create_regional_keyspaces(founded.endpoints.front(), options.geography));
      TRY(admin::wait_until_ready(founded.endpoints));
    }
    starting.reset();
    return {};
  };
  auto up = chaos::live::LocalCluster::up(
      {.name = options.cluster.name,
       .dir = options.cluster.dir,
       .nodes = options.nodes,
       .log_level = options.log_level,
       .node_faults = options.has_faults || options.has_lab,
       .client_ports = options.new_ports ? cluster::ClientPorts::move : cluster::ClientPorts::stay,
       .on_listening = found_or_resume_cluster,
       .on_down = [] { StopSignal::request(); },
       .geography = options.geography});
  if (!up) return start_refusal(up.error(), options.cluster);
  console.print(ready_output(options.cluster, ready_line(**up, founded, not_serving), console));
  std::fflush(stdout);
  if (options.has_lab) return run_lab({.cluster = options.cluster}, console);
  StopSignal::wait();
  return Exit::done;
}

// The command line of the supervisor that `up` starts in the background.
Words supervisor_words(const UpOptions& options) {
  Words words = {"cluster", "up", "--foreground", "-o", "json"};
  words.insert(words.end(), {"--name", options.cluster.name, "--dir", options.cluster.folder()});
  words.insert(words.end(), {"--nodes", std::to_string(options.nodes), "--log-level", options.log_level});
  if (options.allow_teaching) words.emplace_back("--allow-teaching");
  if (options.new_ports) words.emplace_back("--new-ports");
  if (options.has_faults || options.has_lab) words.emplace_back("--faults");
  if (!options.geography.empty()) words.push_back("--regions=" + options.regions.regions);
  for (const std::string& time : options.regions.round_trips) words.push_back("--round-trip=" + time);
  return words;
}

Output run_background(const UpOptions& options, const Console& console) {
  const std::string dir = options.cluster.folder();
  if (const auto plan = cluster::read_plan(dir);
      plan && options.regions.nodes && plan->nodes.size() != *options.regions.nodes)
    tell("--nodes has no effect, because this cluster exists; `rift cluster rm{}` removes it\n",
         options.cluster.flag());
  const std::string log = cluster::supervisor_log(dir);
  const auto line = [&] {
    const Progress progress(console, [] { return std::string("waiting until every node can serve"); });
    return start_detached(supervisor_words(options), log, up_limit);
  }();
  if (!line && cluster::why_foreign(dir)) return start_refusal(line.error(), options.cluster);
  if (!line) return cluster_refusal(line.error(), log);
  const Json answer = Json::parse(*line);
  if (answer["event"].text() != "ready") {
    const Code code = answer.is_object() ? code_named(answer["code"].text()) : Code::io;
    return start_refusal({code, answer["why"].is_null() ? *line : answer["why"].text()}, options.cluster);
  }
  if (!options.has_lab) return ready_output(options.cluster, answer, console);
  StopSignal::block();  // before the next line starts the threads of gRPC
  console.print(ready_output(options.cluster, answer, console));
  return run_lab({.cluster = options.cluster}, console);
}

Output start_local_cluster(const UpOptions& given, const Console& console) {
  UpOptions options = given;
  const std::string dir = options.cluster.folder();
  const auto geography = wanted_geography(options.regions, dir);
  if (!geography) return cluster_refusal(geography.error());
  options.geography = *geography;
  options.nodes =
      geography->empty() ? options.regions.nodes.value_or(options.nodes) : chaos::experiment::count_nodes(*geography);
  const auto is_shared = make_outer_folder(dir);
  if (!is_shared) return start_refusal(is_shared.error(), options.cluster);
  // If the folder is not shared, only its owner may read the cluster's files. The nodes inherit
  // this.
  if (!*is_shared) ::umask(S_IRWXG | S_IRWXO);
  return options.foreground ? run_foreground(options, console) : run_background(options, console);
}

void add_size_flags(Command& command, UpOptions& options) {
  Flag& nodes = command.add("--nodes", options.regions.nodes,
                            "Number of nodes in a new cluster; with --regions, the default is three in each");
  nodes.between(1, 64).default_text = std::to_string(options.nodes);
  const auto set_regions = [&options](const std::string& text) -> Result<void> {
    options.regions.regions = text.empty() ? "us,eu,asia" : text;
    return {};
  };
  Flag& regions =
      command.add_read("--regions", set_regions,
                       "Spread the nodes over distant regions: us, eu and asia, or a list such as home=3,far=2");
  regions.may_lack_value = true;
  command
      .add("--round-trip", options.regions.round_trips,
           "Round trip between two regions, such as home.far=80ms; a time alone applies to all other pairs")
      .comma_separated()
      .needs("--regions");
}

}  // namespace

Command cluster_up_command() {
  Command command({.name = "cluster up",
                   .position = 10,
                   .summary = "Start a local cluster in the background, and bootstrap it if it is new",
                   .example = "rift cluster up"});
  auto& options = command.runs(start_local_cluster);
  command.add_format();
  add_cluster_choice(command, options.cluster);
  add_size_flags(command, options);
  add_allow_teaching(command, options.allow_teaching);
  command.add("--new-ports", options.new_ports, "Choose a new client port for any node whose previous port is in use");
  command.add("--faults", options.has_faults,
              "Enable fault injection with `rift cluster clock`, `disk` and `power-loss`");
  command.add("--lab", options.has_lab, "Also serve the lab web page for this cluster until Ctrl-C; implies --faults");
  command.add("--foreground", options.foreground, "Stay in the foreground; Ctrl-C stops the cluster");
  command.add("--log-level", options.log_level, "debug, info, warn or error").shows_default();
  return command;
}

}  // namespace rift::cli
