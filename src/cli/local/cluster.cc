// `rift cluster`: runs local clusters as a background supervisor with child processes, and
// bootstraps any cluster.
#include <sys/stat.h>

#include <algorithm>
#include <optional>

#include <fmt/core.h>
#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "admin/bootstrap.h"
#include "base/address.h"
#include "base/private_folder.h"
#include "base/text.h"
#include "chaos/live/local_cluster.h"
#include "cli/common/json_parts.h"
#include "cli/common/progress.h"
#include "cli/local/cluster_faults.h"
#include "cli/local/cluster_folders.h"
#include "cli/local/cluster_regions.h"
#include "cli/local/lab.h"
#include "cli/local/supervise.h"
#include "cluster/ownership.h"
#include "cluster/process_control.h"

namespace rift::cli {
namespace {

using json = nlohmann::ordered_json;

// Each step of the start has a limit of its own. This one is for a supervisor that hangs.
constexpr auto up_limit = std::chrono::minutes(3);
constexpr auto down_limit = std::chrono::seconds(60);
constexpr auto new_cluster_patience = std::chrono::seconds(20);
constexpr auto resumed_cluster_patience = std::chrono::seconds(5);

struct ClusterOptions {
  ClusterChoice cluster;
  std::uint32_t nodes = 5;
  bool foreground = false;
  std::string node;
  std::vector<std::string> endpoints;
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
json ready_line(const chaos::live::LocalCluster& cluster, const admin::Founded& founded,
                const std::vector<std::string>& not_serving) {
  const cluster::Plan plan = cluster.plan();
  json value = {{"schema", "rift.cluster_up/1"},
                {"event", "ready"},
                {"name", plan.name},
                {"dir", cluster.dir()},
                {"cluster", to_string(founded.cluster)}};
  if (!cluster.moved_ports().empty()) value["moved_ports"] = cluster.moved_ports();
  if (!founded.left_out.empty()) value["left_out"] = founded.left_out;
  if (!not_serving.empty()) value["not_serving"] = not_serving;
  value["nodes"] = json::array();
  for (const auto& node : plan.nodes) {
    value["nodes"].push_back({{"node", to_string(node.node)},
                              {"listen", node.listen},
                              {"http", node.http},
                              {"redis", node.redis},
                              {"pid", node.pid}});
    if (!node.region.empty()) value["nodes"].back()["region"] = node.region;
  }
  return value;
}

void print_ready(const Context& context, const ClusterChoice& cluster, const json& value) {
  if (context.format == Format::json) {
    write_json(value);
    return;
  }
  write_out("cluster {}   {}   {}\n", value.at("name").get<std::string>(), counted(value.at("nodes").size(), "node"),
            value.at("dir").get<std::string>());
  for (const json& node : value.at("nodes")) {
    write_out("  {:<4} {}   http {}   redis {}   pid {}\n", node.at("node").get<std::string>(),
              node.at("listen").get<std::string>(), node.at("http").get<std::string>(), node.value("redis", "-"),
              node.at("pid").get<int>());
  }
  print_geography(value.at("dir").get<std::string>());
  for (const json& why : value.value("left_out", json::array())) write_out("  excluded: {}\n", why.get<std::string>());
  for (const json& port : value.value("moved_ports", json::array())) write_out("  {}\n", port.get<std::string>());
  if (value.contains("not_serving")) {
    for (const json& why : value.at("not_serving")) write_out("  {}\n", why.get<std::string>());
    write_out(
        "hint     rift doctor{0}\n"
        "         If most nodes have lost their data, stop each with `rift cluster kill NODE{0}`,\n"
        "         and then run `rift members recover --lost NODES{0}`.\n",
        cluster.flag());
    return;
  }
  const std::string others = flags_of_other_clusters(value.at("dir").get<std::string>());
  if (!others.empty()) write_out("also up  {}\n", others);
  const auto map =
      AdminClient(value.at("nodes").front().at("listen").get<std::string>(), std::chrono::seconds(1)).catalog();
  const bool has_keyspaces = map && map->keyspaces.size() > 1;  // one is the cluster map's own
  const auto redis = parse_address(value.at("nodes").front().value("redis", ""));
  const auto is_db_0 = [](const auto& keyspace) { return keyspace.second.redis_db == 0U; };
  const bool has_db_0 = map && std::any_of(map->keyspaces.begin(), map->keyspaces.end(), is_db_0);
  if (redis) {
    write_out("redis    {}redis-cli -p {}\n",
              has_db_0 ? "" : fmt::format("rift keyspace create cache --mode cp --redis-db 0{} && ", cluster.flag()),
              redis->port);
  }
  write_out("next     rift keyspace {1}{0}   |   rift status{0}   |   rift cluster down{0}\n", cluster.flag(),
            has_keyspaces ? "ls" : "create bank --mode cp");
}

// Exits with `usage` where a data verb would exit with `not_done`: no client request has failed.
Exit show_cluster_error(const Context& context, const Error& error, std::string_view hint = {}) {
  show_error(context.format, error, hint);
  return error.code == Code::unreachable ? Exit::unreachable : Exit::usage;
}

Exit show_start_error(const Context& context, const Error& error, const ClusterChoice& cluster) {
  const bool is_up = error.code == Code::already_exists;
  const auto foreign = error.code == Code::io ? cluster::why_foreign(cluster.folder()) : std::nullopt;
  if (foreign) return show_cluster_error(context, {Code::invalid, *foreign});
  return show_cluster_error(
      context, error, is_up ? fmt::format("rift cluster status{0}   |   rift cluster down{0}", cluster.flag()) : "");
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

Exit run_foreground(const Context& context, const ClusterOptions& options) {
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
  if (!up) return show_start_error(context, up.error(), options.cluster);
  print_ready(context, options.cluster, ready_line(**up, founded, not_serving));
  std::fflush(stdout);
  if (options.has_lab) return run_lab(context, {.cluster = options.cluster});
  StopSignal::wait();
  return Exit::done;
}

Exit up(const Context& context, ClusterOptions options) {
  const std::string dir = options.cluster.folder();
  const auto geography = wanted_geography(options.regions, dir);
  if (!geography) return show_cluster_error(context, geography.error());
  options.geography = *geography;
  if (!geography->empty()) options.nodes = chaos::experiment::count_nodes(*geography);
  const auto is_shared = make_outer_folder(dir);
  if (!is_shared) return show_start_error(context, is_shared.error(), options.cluster);
  // If the folder is not shared, only its owner may read the cluster's files. The nodes inherit
  // this.
  if (!*is_shared) ::umask(S_IRWXG | S_IRWXO);
  if (options.foreground) return run_foreground(context, options);
  if (const auto plan = cluster::read_plan(dir);
      plan && options.regions.nodes && plan->nodes.size() != *options.regions.nodes)
    tell("--nodes has no effect, because this cluster exists; `rift cluster rm{}` removes it\n",
         options.cluster.flag());
  const std::string log = cluster::supervisor_log(dir);
  std::vector<std::string> words = {"cluster",
                                    "up",
                                    "--foreground",
                                    "-o",
                                    "json",
                                    "--name",
                                    options.cluster.name,
                                    "--dir",
                                    dir,
                                    "--nodes",
                                    std::to_string(options.nodes),
                                    "--log-level",
                                    options.log_level};
  if (options.allow_teaching) words.emplace_back("--allow-teaching");
  if (options.new_ports) words.emplace_back("--new-ports");
  if (options.has_faults || options.has_lab) words.emplace_back("--faults");
  if (!geography->empty()) words.push_back("--regions=" + options.regions.regions);
  for (const std::string& time : options.regions.round_trips) words.push_back("--round-trip=" + time);
  const auto line = [&] {
    const Progress progress(context.format, [] { return std::string("waiting until every node can serve"); });
    return start_detached(words, log, up_limit);
  }();
  if (!line && cluster::why_foreign(dir)) return show_start_error(context, line.error(), options.cluster);
  if (!line) return show_cluster_error(context, line.error(), log);
  const json value = json::parse(*line, nullptr, false);
  if (!value.is_object() || value.value("event", "") != "ready") {
    const std::string why = value.is_object() ? value.value("why", *line) : *line;
    const Code code = value.is_object() ? code_named(value.value("code", "")) : Code::io;
    return show_start_error(context, {code, why}, options.cluster);
  }
  if (options.has_lab) StopSignal::block();  // before the next line starts the threads of gRPC
  print_ready(context, options.cluster, value);
  return options.has_lab ? run_lab(context, {.cluster = options.cluster}) : Exit::done;
}

Exit down(const Context& context, const ClusterOptions& options) {
  const std::string dir = options.cluster.folder();
  const auto status = ask_supervisor(dir, {.verb = "status"});
  if (!status) return show_cluster_error(context, status.error(), "rift cluster ls");
  const auto plan = cluster::read_plan(dir);
  const auto answer = ask_supervisor(dir, {.verb = "down"});
  if (!answer) return show_cluster_error(context, answer.error());
  if (plan) cluster::wait_for_exit(plan->supervisor_pid, down_limit);
  if (context.format == Format::json) {
    write_out("{{\"schema\":\"rift.cluster_down/1\",\"dir\":{}}}\n", json_text(dir));
  } else {
    write_out("cluster stopped; its data remains in {}\n", dir);
    tell("to delete the data, run rift cluster rm{}\n", options.cluster.flag());
  }
  return Exit::done;
}

Exit show_processes(const Context& context, const ClusterOptions& options) {
  const auto answer = ask_supervisor(options.cluster.folder(), {.verb = "status"});
  if (!answer) return show_cluster_error(context, answer.error(), unreachable_hint(options.cluster, answer.error()));
  json value = json::parse(*answer);
  value.erase("ok");
  if (context.format == Format::json) {
    write_json(value);
    return Exit::done;
  }
  write_out("cluster {}   {}\n", value.at("name").get<std::string>(), value.at("dir").get<std::string>());
  for (const json& node : value.at("nodes")) {
    write_out("  {:<4} {:<8} {:<18} peers {:<18} http {:<18} {}\n", node.at("node").get<std::string>(),
              node.at("state").get<std::string>(), node.at("listen").get<std::string>(),
              node.at("peer_listen").get<std::string>(), node.at("http").get<std::string>(),
              node.at("pid").get<int>() != 0 ? fmt::format("pid {}", node.at("pid").get<int>())
                                             : node.at("exit").get<std::string>());
  }
  print_geography(options.cluster.folder());
  for (const json& cut : value.at("cuts")) {
    write_out("  {}   {}\n", cut.at("cut").get<std::string>(), cut.at("groups").get<std::string>());
  }
  return Exit::done;
}

// What to try after an action on a node has failed.
std::string next_step(const ClusterOptions& options, const Error& error) {
  if (error.code == Code::unreachable) return unreachable_hint(options.cluster, error);
  // These errors already say what to do. Repeating the command would fail again.
  if (error.code == Code::io || error.code == Code::not_ready) return {};
  const std::string remedy = restart_command_for(options.cluster, options.node);
  return remedy.empty() ? "rift cluster status" + options.cluster.flag() : remedy;
}

Exit act_on_node(const Context& context, const ClusterOptions& options, const std::string& verb) {
  const auto answer = ask_supervisor(options.cluster.folder(), {.verb = verb, .fields = {{"node", options.node}}});
  if (!answer) return show_cluster_error(context, answer.error(), next_step(options, answer.error()));
  if (context.format == Format::json) {
    write_out("{{\"schema\":\"rift.cluster_node/1\",\"did\":\"{}\",\"node\":{}}}\n", verb, json_text(options.node));
  } else {
    write_out("{}   {}\n", verb, options.node);
  }
  return Exit::done;
}

Exit init(const Context& context, const ClusterOptions& options) {
  const auto id = admin::found_cluster(options.endpoints, {.allow_teaching = options.allow_teaching});
  if (!id) return show_cluster_error(context, id.error());
  if (context.format == Format::json) {
    write_out("{{\"schema\":\"rift.cluster_init/1\",\"cluster\":\"{}\"}}\n", to_string(*id));
  } else {
    write_out("cluster {} bootstrapped on {} nodes\n", to_string(*id), options.endpoints.size());
  }
  return Exit::done;
}

void add_size_options(CLI::App& verb, ClusterOptions& options) {
  const auto set_nodes = [&options](std::uint32_t count) { options.regions.nodes = options.nodes = count; };
  verb.add_option_function<std::uint32_t>(
          "--nodes", set_nodes, "Number of nodes in a new cluster; with --regions, the default is three in each")
      ->check(CLI::Range(1, 64))
      ->default_str(std::to_string(options.nodes));
  const auto set_regions = [&options](const std::string& text) {
    options.regions.regions = text.empty() ? "us,eu,asia" : text;
  };
  CLI::Option* regions = verb.add_option_function<std::string>(
      "--regions", set_regions,
      "Spread the nodes over distant regions: us, eu and asia, or a list such as home=3,far=2");
  regions->expected(0, 1);
  verb.add_option("--round-trip", options.regions.round_trips,
                  "Round trip between two regions, such as home.far=80ms; a time alone applies to all other pairs")
      ->delimiter(',')
      ->needs(regions);
}

bool takes_node(std::string_view verb) { return verb != "up" && verb != "down" && verb != "status"; }

}  // namespace

void add_cluster(CLI::App& app, Context& context) {
  CLI::App* cluster = app.add_subcommand("cluster", "Run a local test cluster on this machine");
  cluster->require_subcommand(1);
  const auto add = [&](const char* name, const char* help,
                       std::function<Exit(const Context&, const ClusterOptions&)> run_verb) {
    // The parser applies RIFT_CLUSTER to every verb, not only to the chosen one. If the verbs
    // shared their options, that could overwrite the --name that the user has given.
    auto options = std::make_shared<ClusterOptions>();
    CLI::App* verb = cluster->add_subcommand(name, help);
    add_format(*verb, context);
    verb->callback([&context, options, run_verb = std::move(run_verb)] { context.exit = run_verb(context, *options); });
    return std::pair(verb, options);
  };
  const auto add_local = [&](const char* name, const char* help,
                             std::function<Exit(const Context&, const ClusterOptions&)> run_verb) {
    auto added = add(name, help, std::move(run_verb));
    add_cluster_choice(*added.first, added.second->cluster);
    added.first->footer(fmt::format("Example:  rift cluster {}{}", name, takes_node(name) ? " n2" : ""));
    return added;
  };
  const auto [up_verb, up_options] =
      add_local("up", "Start a local cluster in the background, and bootstrap it if it is new", up);
  add_size_options(*up_verb, *up_options);
  const auto add_teaching = [](CLI::App& verb, ClusterOptions& of) {
    verb.add_flag(
        "--allow-teaching", of.allow_teaching,
        "New cluster only: allow unsafe keyspace options that are meant for teaching and can lose acknowledged writes");
  };
  add_teaching(*up_verb, *up_options);
  up_verb->add_flag("--new-ports", up_options->new_ports,
                    "Choose a new client port for any node whose previous port is in use");
  up_verb->add_flag("--faults", up_options->has_faults,
                    "Enable fault injection with `rift cluster clock`, `disk` and `power-loss`");
  up_verb->add_flag("--lab", up_options->has_lab,
                    "Also serve the lab web page for this cluster until Ctrl-C; implies --faults");
  up_verb->add_flag("--foreground", up_options->foreground, "Stay in the foreground; Ctrl-C stops the cluster");
  up_verb->add_option("--log-level", up_options->log_level, "debug, info, warn or error")->capture_default_str();
  add_local("down", "Stop a local cluster and keep its data", down);
  add_local("status", "Show the processes and network partitions of a local cluster", show_processes);
  add_cluster_folders(*cluster, context);

  const std::pair<const char*, const char*> actions[] = {{"kill", "Kill a node's process (SIGKILL)"},
                                                         {"pause", "Pause a node's process (SIGSTOP)"},
                                                         {"resume", "Resume a paused node (SIGCONT)"},
                                                         {"restart", "Start or restart a node with its existing data"}};
  for (const auto& [name, help] : actions) {
    const auto [verb, options] = add_local(
        name, help,
        [name = std::string(name)](const Context& c, const ClusterOptions& o) { return act_on_node(c, o, name); });
    verb->add_option("node", options->node, "n1, n2, ..., or a region")->required();
  }
  add_cluster_faults(*cluster, context);
  const auto [init_verb, init_options] =
      add("init", "Bootstrap a cluster from nodes started with `rift serve`; safe to repeat", init);
  init_verb->footer("Example:  rift cluster init 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003");
  add_teaching(*init_verb, *init_options);
  init_verb->add_option("endpoints", init_options->endpoints, "Client addresses of all initial members")
      ->required()
      ->delimiter(',');
}

}  // namespace rift::cli
