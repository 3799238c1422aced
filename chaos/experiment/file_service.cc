// The tables [[service]].
#include "chaos/experiment/table.h"

namespace rift::chaos::experiment {
namespace {

constexpr std::size_t service_name_bytes_max = 32;

// The name becomes part of shell variables, file names and steps.
Result<void> check_service_name(Table& table, const std::string& name, const Experiment& experiment) {
  const bool is_plain = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
  if (name.empty() || name.size() > service_name_bytes_max || !is_plain)
    return table.wrong(
        fmt::format("a service needs a name of 1 to {} small letters, digits and '_', such as name = \"shop\"",
                    service_name_bytes_max));
  if (std::ranges::count(experiment.services, name, &ServicePlan::name) > 0)
    return table.wrong("there are two services called " + name);
  if (fault::is_selector_word(name) || std::ranges::count(experiment.geography.regions, name, &fault::Region::name) > 0)
    return table.wrong(fmt::format("in a step, '{}' already means nodes; give the service another name", name));
  return {};
}

Result<fault::Nodes> read_homes(Table& table, const Experiment& experiment) {
  std::string text = "n1";
  TRY(table.text("on", text));
  const auto where = fault::parse_where(text, experiment.geography);
  if (!where) return table.wrong(*table.find("on"), where.error().detail);
  const auto is_fixed = [&](const fault::Selector& one) {
    return one.role == fault::Role::all || one.role == fault::Role::region ||
           (one.role == fault::Role::node && one.node.value() <= experiment.nodes);
  };
  fault::Facts cluster;
  for (std::uint32_t n = 1; n <= experiment.nodes; ++n) cluster.nodes.emplace_back(n);
  if (where->groups.size() == 1 && std::ranges::all_of(where->groups.front(), is_fixed)) {
    Rng unused(0);
    if (const auto groups = fault::resolve(*where, cluster, unused)) return groups->front();
  }
  return table.wrong(*table.find("on"),
                     fmt::format(R"('on' must be "all", or list regions or nodes from n1 to n{})", experiment.nodes));
}

}  // namespace

Result<void> read_service(Table& table, Experiment& experiment) {
  ServicePlan service;
  TRY(table.text("name", service.name));
  TRY(read_command(table, "command", service.command));
  TRY(read_command(table, "ready", service.ready));
  TRY(table.duration("start_limit", service.start_limit));
  TRY(table.duration("stop_limit", service.stop_limit));
  const fault::Nodes homes = TRY(read_homes(table, experiment));
  TRY(table.end());
  TRY(check_service_name(table, service.name, experiment));
  if (service.command.empty()) return table.wrong("a service needs a 'command', which listens on $HOST and $PORT");
  if (service.ready.empty())
    return table.wrong(
        "a service needs a command that exits with 0 once it can work, such as "
        "ready = 'curl -fs http://$HOST:$PORT/health'");
  if (service.start_limit <= Duration::zero()) return table.wrong("'start_limit' must be greater than 0");
  auto count = static_cast<std::uint32_t>(experiment.instances().size());
  for (const NodeId home : homes)
    service.instances.push_back({.id = NodeId(fault::first_instance + count++),
                                 .home = home,
                                 .name = fmt::format("{}({})", service.name, to_string(home))});
  if (count > fault::instances_max)
    return table.wrong(
        fmt::format("the services have more than {} instances; name fewer nodes in 'on'", fault::instances_max));
  experiment.services.push_back(std::move(service));
  return {};
}

}  // namespace rift::chaos::experiment
