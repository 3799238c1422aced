#include "chaos/experiment/explain.h"

#include <algorithm>

#include <fmt/core.h>

#include "base/text.h"
#include "chaos/experiment/regions.h"
#include "topology/durability.h"

namespace rift::chaos::experiment {
namespace {

constexpr std::size_t columns = 78;
constexpr std::size_t plot_columns = 60;

std::string in_seconds(Duration duration) {
  const double seconds = to_seconds(duration);
  return std::abs(seconds) < 1 ? fmt::format("{:.0f} ms", seconds * 1000) : fmt::format("{:g} s", seconds);
}

std::string tell(const fault::Selector& selector) {
  const std::string of = selector.keyspace.empty() ? "" : " of " + selector.keyspace;
  switch (selector.role) {
    case fault::Role::node:
      return to_string(selector.node);
    case fault::Role::region:
      return "the region " + selector.region.name;
    case fault::Role::service:
      return "the service " + selector.region.name;
    case fault::Role::clients:
      return "the clients";
    case fault::Role::leader:
      return "the leader" + of;
    case fault::Role::follower:
      return "a follower" + of;
    case fault::Role::owner:
      return fmt::format("a replica of {} in {}", selector.key, selector.keyspace);
    case fault::Role::any:
      return "a random node";
    case fault::Role::cut_off:
      return "a node that is cut off";
    case fault::Role::minority:
      return "a random minority";
    case fault::Role::majority:
      return "a random majority";
    case fault::Role::rest:
      return "the others";
    case fault::Role::all:
      return "all nodes";
    case fault::Role::each:
    case fault::Role::ring:
      return "every node";
  }
  return "";
}

std::string tell(const std::vector<fault::Selector>& group) {
  std::string text;
  for (std::size_t i = 0; i < group.size(); ++i)
    text += (i == 0 ? "" : i + 1 == group.size() ? " and " : ", ") + tell(group[i]);
  return text;
}

std::string tell_sent(const std::vector<fault::Selector>& group) { return "traffic from " + tell(group); }

std::string tell_cut(const fault::Where& where) {
  const fault::Role shape = where.groups[0][0].role;
  if (shape == fault::Role::each) return "every node is cut off from all others";
  if (shape == fault::Role::ring) return "each node reaches only its neighbours in a ring";
  if (where.is_one_way) return fmt::format("{} does not reach {}", tell_sent(where.groups[0]), tell(where.groups[1]));
  if (where.groups.size() == 2)
    return fmt::format("a cut separates {} from {}", tell(where.groups[0]), tell(where.groups[1]));
  std::string text = "a cut separates these sides: " + tell(where.groups[0]);
  for (std::size_t i = 1; i < where.groups.size(); ++i) text += "; " + tell(where.groups[i]);
  return text;
}

std::string tell_links(const fault::Where& where) {
  if (where.is_one_way) return fmt::format("{} to {}", tell_sent(where.groups[0]), tell(where.groups[1]));
  std::string text = (where.groups.size() > 1 ? "the links between " : "the links of ") + tell(where.groups[0]);
  for (std::size_t i = 1; i < where.groups.size(); ++i)
    text += (i + 1 < where.groups.size() ? ", " : " and ") + tell(where.groups[i]);
  return text;
}

std::string tell_action(const Step& step) {
  const fault::Kind& kind = fault::kind_of(step);
  if (kind.hits == fault::Hits::sides) return tell_cut(step.where);
  const std::string who = kind.is_on_links() ? tell_links(step.where) : tell(step.where.groups[0]);
  return fault::say(kind.words.plan, step, {.who = who, .in_words = in_seconds});
}

bool is_instant(const Step& step) {
  const fault::Length length = fault::kind_of(step).length;
  return length == fault::Length::instant || length == fault::Length::brief;
}

// A row of the drawing: when the step lasts.
std::string bar(const Step& step, const Experiment& experiment) {
  const auto column = [&](Duration at) {
    const double share = to_seconds(at) / to_seconds(experiment.length);
    return std::min(plot_columns - 1, static_cast<std::size_t>(share * plot_columns));
  };
  std::string text(plot_columns, '.');
  const std::size_t from = column(step.at), to = std::max(column(experiment.end_of(step)), from + 1);
  std::fill(text.begin() + static_cast<std::ptrdiff_t>(from),
            text.begin() + static_cast<std::ptrdiff_t>(is_instant(step) ? from + 1 : std::min(to, plot_columns)), '#');
  return text;
}

std::string axis(const Experiment& experiment) {
  const std::string end = in_seconds(experiment.length);
  return "0 s" + std::string(plot_columns - 3 - std::min(end.size(), plot_columns - 3), ' ') + end;
}

std::string tell_regional(Level read, Level write) {
  if (is_regional(read) && read == write) return fmt::format(", at {}", to_string(read));
  return (is_regional(read) ? fmt::format(", reads at {}", to_string(read)) : "") +
         (is_regional(write) ? fmt::format(", writes at {}", to_string(write)) : "");
}

// The partitions matter where not every node has a copy.
std::string tell(const topology::KeyspaceSpec& spec, std::uint32_t nodes) {
  return fmt::format(
      "{} ({}, {} replica{}{}{}{}{}{}{}{}{})", spec.name, to_string(spec.mode), spec.copies,
      spec.copies == 1 ? "" : "s",
      spec.copies == nodes   ? ""
      : spec.partitions == 1 ? " of one partition"
                             : fmt::format(" of {} partitions", spec.partitions),
      spec.atomic ? ", atomic" : "", spec.sloppy ? ", sloppy" : "", spec.wall_clock ? ", wall clock" : "",
      spec.merge == topology::Merge::lww ? "" : fmt::format(", merge {}", to_string(spec.merge)),
      spec.grace ? ", purge after a grace period" : "",
      spec.leader_region.empty() ? "" : ", leaders in " + spec.leader_region, tell_regional(spec.read, spec.write));
}

std::string tell(const LoadPlan& load, const Experiment& experiment) {
  std::string where;
  for (const auto* keyspace : experiment.keyspaces_of(load)) where += (where.empty() ? "" : " and ") + keyspace->name;
  if (!load.command.empty())
    return fmt::format(
        "one program for each node: {}{}",
        std::ranges::count(load.command, '\n') > 1 ? "a script; see the experiment file, or `rift chaos show`"
                                                   : load.command,
        load.has_workload ? fmt::format("; in the simulator instead: {}", summary_of(load.workload)) : "");
  std::string span = load.at > Duration::zero() ? fmt::format(", starting at {:g} s", to_seconds(load.at)) : "";
  if (load.lasts) span += fmt::format(", for {:g} s", to_seconds(*load.lasts));
  const load::Clients& shape = load.shape;
  span += tell_regional(shape.read_level == Level::unspecified ? shape.level : shape.read_level, shape.level);
  if (shape.accounts > 0) span += fmt::format(", with {} accounts", shape.accounts);
  if (load.workload == load::Workload::guarded)
    span += fmt::format("; the lease is {}, {:g} % of the holders pause for {} before they write, {} fencing",
                        in_seconds(shape.guard.lease), shape.guard.pause_share * 100, in_seconds(shape.guard.pause),
                        shape.guard.fences ? "with" : "without");
  if (shape.txn_form == load::TxnForm::multi) span += ", as MULTI";
  if (shape.txn_form == load::TxnForm::script) span += ", as scripts";
  if (shape.max_staleness > Duration::zero())
    span += ", cp reads at most " + in_seconds(shape.max_staleness) + " stale";
  return fmt::format("{}: {}, in {}; {} on each node{}, {:g} operations per second each{}", to_string(load.workload),
                     summary_of(load.workload), where, load.clients,
                     load.roaming == 0 ? "" : fmt::format(" and {} that go to any node", load.roaming), load.rate,
                     span);
}

std::string labelled(const std::string& first, const std::string& text) {
  std::string out = first;
  std::size_t at = first.size();
  for (std::size_t from = 0; from < text.size();) {
    const std::size_t space = std::min(text.find(' ', from), text.size());
    const std::string word = text.substr(from, space - from);
    if (at > first.size() && at + 1 + word.size() > columns)
      out += '\n' + std::string(first.size(), ' '), at = first.size();
    if (at > first.size()) out += ' ', ++at;
    out += word;
    at += word.size();
    from = space + 1;
  }
  return out + '\n';
}

std::string tell_geography(const Experiment& experiment) {
  if (experiment.geography.empty()) return {};
  std::string text = labelled("regions    ", describe_regions(experiment.geography));
  if (experiment.geography.regions.size() == 1) return text;
  return text + labelled("round trip ", describe_round_trips(experiment.geography)) +
         labelled("limits     ", fmt::format("default timeout {}, grace period {}",
                                             in_seconds(experiment.default_timeout()), in_seconds(experiment.grace())));
}

}  // namespace

std::string tell(const Step& step, const Experiment& experiment) {
  const std::string text = tell_action(step);
  const bool has_length = fault::kind_of(step).length == fault::Length::lasting;
  return !has_length ? text : fmt::format("for {} {}", in_seconds(experiment.end_of(step) - step.at), text);
}

std::string explain(const Experiment& experiment) {
  std::string text = experiment.title + "\n\n";
  std::string keyspaces;
  for (const auto& spec : experiment.keyspaces) {
    keyspaces += keyspaces.empty() ? "" : ", ";
    if (experiment.protocol == Protocol::recipe) {
      keyspaces += "level " + spec.name;
      continue;
    }
    keyspaces += spec.name == experiment.redis_keyspace ? spec.name + " (Redis with Sentinel, in a second run)"
                                                        : tell(spec, experiment.nodes);
  }
  text += labelled(
      "cluster    ",
      fmt::format("{} nodes{}; {}", experiment.nodes,
                  experiment.spares == 0 ? "" : fmt::format(" and {} without clients", experiment.spares), keyspaces));
  text += tell_geography(experiment);
  if (experiment.protocol == Protocol::redis) text += labelled("protocol   ", "all clients use the Redis protocol");
  if (experiment.network) text += labelled("network    ", std::string(to_string(*experiment.network)));
  for (const ServicePlan& service : experiment.services) {
    text += labelled("service    ", fmt::format("{}, {}: {}", service.name,
                                                counted(service.instances.size(), "instance"), service.command));
  }
  if (!experiment.hooks.setup.empty()) text += labelled("setup      ", experiment.hooks.setup);
  if (!experiment.hooks.check.empty()) text += labelled("check      ", experiment.hooks.check);
  for (const LoadPlan& load : experiment.loads) text += labelled("clients    ", tell(load, experiment));
  if (!experiment.traffic.empty())
    text += labelled("clients    ",
                     fmt::format("those of the lab, at first with {:g} operations per second in each keyspace",
                                 experiment.traffic.front().settings.rate));
  if (!experiment.requests.empty())
    text += labelled("requests   ", fmt::format("{} at fixed times", experiment.requests.size()));
  text += '\n';
  Duration last = -Duration(1);
  std::size_t shown = 0;
  for (const Step& step : experiment.steps) {
    if (++shown > 20) {
      text += fmt::format("{:>8}   and {} more\n", "", experiment.steps.size() - 20);
      break;
    }
    const std::string at = step.at == last ? "" : in_seconds(step.at);
    text += labelled(fmt::format("{:>8}   ", at), tell(step, experiment));
    last = step.at;
  }
  if (experiment.steps.empty()) text += "           no faults\n";
  text += '\n';
  for (std::size_t i = 0; i < std::min<std::size_t>(experiment.steps.size(), 12); ++i)
    text += fmt::format("  {} {}\n", bar(experiment.steps[i], experiment), to_string(experiment.steps[i].action));
  return text + "  " + axis(experiment) + '\n';
}

}  // namespace rift::chaos::experiment
